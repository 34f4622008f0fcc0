#include "lab2-pbservice/view.h"

#include <string.h>

struct node_name node_name_of(const char *text)
{
    struct node_name n = {""};
    if (strlen(text) <= NODE_NAME_MAX)
        strcpy(n.text, text);
    return n;
}

bool node_name_is_none(const struct node_name *n)
{
    return n->text[0] == '\0';
}

bool node_name_equal(const struct node_name *a, const struct node_name *b)
{
    return strcmp(a->text, b->text) == 0;
}

void view_to_message(const struct view *view, Pb__View *out)
{
    *out = (Pb__View)PB__VIEW__INIT;
    out->number = view->number;
    out->primary = (char *)view->primary.text;
    out->backup = (char *)view->backup.text;
}

struct view view_from_message(const Pb__View *message)
{
    if (message == NULL)
        return (struct view){.number = 0};
    return (struct view){message->number, node_name_of(message->primary),
                         node_name_of(message->backup)};
}

const char *view_role_text(Pb__ServerStatusReply__State state)
{
    static const char *const texts[] = {"idle", "backup, empty", "backup",
                                        "primary, syncing", "primary"};
    // The number may come from another node.
    return (size_t)state < sizeof texts / sizeof *texts ? texts[state] : "?";
}
