// output.c - a simulated node's output goes to that of the test, where the
// lines of all nodes stand in order, and to the node's own file.
#include "common/runtime/output.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/runtime/sim/sim.h"

static bool skips_files;
static bool is_shared = true;
static struct process *in_line; // its last text has no newline yet; or NULL
static size_t stored;           // bytes, of all nodes

void sim_output_skip_files(void)
{
    skips_files = true;
}

void output_end_sharing(void)
{
    is_shared = false;
}

static void copy_to_file(struct process *node, struct slice head,
                         struct slice text)
{
    if (node->output == NULL || skips_files)
        return;
    if (node->output_fd == 0) // only a node that prints has a file
        node->output_fd =
            open(node->output, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    if (node->output_fd > 0)
        output_write(node->output_fd, head, text);
}

static bool store(int fd, struct slice head, struct slice text)
{
    struct process *node = sim_thread()->node;
    copy_to_file(node, head, text);
    if (!is_shared && node->self.on_print != NULL)
        return true;
    if (in_line != NULL && in_line != node)
        output_write(fd, slice_text(""), slice_text("\n"));
    bool is_unfinished = text.size > 0 && text.data[text.size - 1] != '\n';
    in_line = is_unfinished && node->self.on_print != NULL ? node : NULL;
    return output_write(fd, head, text);
}

bool output_store(int fd, struct slice head, struct slice text)
{
    const size_t most = (size_t)OUTPUT_KEPT_MIB << 20;
    if (stored >= most)
        return true;
    stored += head.size + text.size;
    if (stored < most)
        return store(fd, head, text);
    char note[128];
    snprintf(note, sizeof note,
             "\n(the nodes have printed %d MiB; further output is dropped)\n",
             OUTPUT_KEPT_MIB);
    return store(fd, slice_text(""), slice_text(note));
}

void sim_output_node_ended(struct process *node)
{
    if (node->self.is_in_line)
        copy_to_file(node, slice_text(""), slice_text("\n"));
    if (node->output_fd > 0)
        close(node->output_fd);
    node->output_fd = -1;
}
