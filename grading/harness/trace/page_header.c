// page_header.c - writes the parts of a run's HTML page that are prose. page.c
// calls it, and adds the diagram of messages.
//
//     page_put_header       the test's name, and why it failed
//                           the rule of the assignment that was broken
//                           folded sections, such as the whole report
//     page_put_explanation  the top of the side panel: where to look in the
//                           code, hints, what the test saw, and the calls that
//                           were stuck when a wait timed out
//
// `dir` is the directory in which the test has saved its run. Nodes and tests
// supply most of the text, so all of it is escaped, by words_put or words_xml.
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/words.h"
#include "grading/harness/trace/chain.h"
#include "grading/harness/trace/diagnosis.h"
#include "grading/harness/trace/page_private.h"

enum {
    LINE_BYTES = 500, // a longer line is truncated
};

static struct slice first_line(const char *text)
{
    return slice_of(text, strcspn(text, "\n"));
}

// Writes escaped text, and keeps its tabs and line breaks.
static void put_lines(FILE *out, const char *text)
{
    while (*text != '\0') {
        size_t size = strcspn(text, "\t\n");
        words_put(out, slice_of(text, size), LINE_BYTES);
        fputc(text[size] == '\t' ? '\t' : '\n', out);
        text += size + (text[size] != '\0');
    }
}

// Writes escaped text between two pieces of HTML.
static void put_tagged(FILE *out, const char *open, struct slice text,
                       const char *close)
{
    fputs(open, out);
    words_put(out, text, LINE_BYTES);
    fputs(close, out);
}

// Embeds the assignment's section on the violated rule (check/rule.h), so that
// the page needs no other file. In the file `rule`, line 1 is the assignment's
// path, line 2 is the section's heading, and the rest is its text. A heading
// that begins with a number gets the prefix "section".
static void put_rule(FILE *out, const char *dir)
{
    char *rule = timeline_read_file(dir, "rule");
    const char *heading = strchr(rule, '\n');
    if (heading != NULL) {
        heading++;
        fputs("<details id=rule><summary>the assignment, ", out);
        put_tagged(out, isdigit((unsigned char)*heading) ? "section " : "",
                   first_line(heading), "</summary><pre>");
        put_lines(out, strchrnul(heading, '\n'));
        fputs("</pre></details>\n", out);
    }
    free(rule);
}

// Embeds the linearizability checker's page, if there is one, in a frame. The
// header has no room for it, so a button lays it over the whole page.
static void put_history(FILE *out, const char *dir)
{
    char *html = timeline_read_file(dir, "log/history.html");
    if (html[0] != '\0') {
        fputs("<button popovertarget=history>why the history is not "
              "linearizable</button><div popover id=history>"
              "<button popovertarget=history autofocus>back to the diagram"
              "</button><iframe sandbox title=\"the history\" srcdoc=\"",
              out);
        words_xml(out, html);
        fputs("\"></iframe></div>\n", out);
    }
    free(html);
}

// Begins the document, with the style sheet `style`, and writes its header. The
// test has saved a *verdict*: its name (`title`), the failed check's `message`,
// and perhaps the assignment's `rule` that was broken, or else the test's
// `aim`. A missing part is "".
void page_put_header(const struct page *page, const char *dir,
                     struct slice style)
{
    FILE *out = page->out;
    const struct saved_verdict *v = &page->run.verdict;
    // A run that an earlier release saved has only the whole report, `text`.
    // The title then comes from that report, which is shown unfolded.
    bool is_old = v->title[0] == '\0';
    struct slice title = first_line(is_old ? page->run.text : v->title);
    words_begin_page(out, title, style);
    bool passes = timeline_has(&page->run, FOCUS_PASSED);
    put_tagged(out, "<header><p class=dim>", title, "</p>\n");
    put_tagged(
        out, passes ? "<h1 class=passes>" : "<h1>",
        first_line(page->run.crash != NULL ? page->diagnosis : v->message),
        "</h1>\n");
    // A crash takes the headline, and is not blamed on a rule or an aim.
    bool has_rule = v->rule[0] != '\0';
    if ((has_rule || v->aim[0] != '\0') && !passes && page->run.crash == NULL)
        put_tagged(out,
                   has_rule ? "<p><span class=dim>Must hold:</span> "
                            : "<p><span class=dim>The test's aim:</span> ",
                   slice_text(has_rule ? v->rule : v->aim), "</p>\n");
    fputs("<div class=more>", out);
    put_rule(out, dir);
    put_history(out, dir);
    fprintf(out,
            "<details%s><summary>the whole report, and commands</summary>"
            "<pre>",
            is_old ? " open" : "");
    put_lines(out, page->run.text);
    fputs("</pre></details></div></header>\n", out);
}

// Writes the calls that were stuck when a wait timed out (chain.h). Each *link*
// is a request and its outcome, and is indented below the link that waits for
// it. A link with `beside` is the previous link's request to another node, so
// only its outcome is written. A request links to "#v0-ITEM", where ITEM has
// sent it. On a click, page.js selects the row that shows that item.
static void put_chain(const struct page *page)
{
    const struct timeline *run = &page->run;
    if (run->link_count == 0) {
        if (run->has_waited)
            fprintf(page->out, "<p>%s</p>\n", chain_title(run));
        return;
    }
    fprintf(page->out, "<details%s><summary>%s</summary>\n",
            page->diagnosis[0] == '\0' ? " open" : "", chain_title(run));
    for (size_t i = 0; i < run->link_count; i++) {
        const struct chain_link *link = &run->links[i];
        fprintf(page->out, "<div class=link style=\"margin-left:%dem\">",
                link->depth);
        if (!link->beside) {
            fprintf(page->out, "<a href=\"#v0-%zu\">", link->last->send);
            char *call = chain_call_text(run, &page->printer, link);
            put_tagged(page->out, "", slice_text(call), "</a><br>");
            free(call);
        }
        char *outcome = chain_outcome_text(run, &page->printer, link);
        put_tagged(page->out, "", slice_text(outcome), "</div>\n");
        free(outcome);
    }
    fputs("</details>\n", page->out);
}

// Writes a text's paragraphs. The first and the last are prose, which may wrap.
// Any between them draw the clients' operations as text art, so they scroll
// instead.
static void put_paragraphs(FILE *out, const char *text)
{
    for (const char *at = text; at != NULL;) {
        const char *end = strstr(at, "\n\n");
        char *paragraph =
            end != NULL ? xasprintf("%.*s", (int)(end - at), at) : xstrdup(at);
        fputs(at == text || end == NULL ? "<pre class=wraps>"
                                        : "<pre tabindex=0>",
              out);
        put_lines(out, paragraph);
        fputs("</pre>", out);
        free(paragraph);
        at = end != NULL ? end + 2 : NULL;
    }
}

// Writes a foldable section for each kind of explanation that the run has. The
// *diagnosis* names the suspect source lines (diagnosis.h). If there is one,
// the last two sections start out folded.
void page_put_explanation(const struct page *page)
{
    if (page->diagnosis[0] != '\0') {
        fputs("<details open><summary>where to look in the code</summary>"
              "<div class=diagnosis>",
              page->out);
        // Indented lines keep their layout, and the others are prose.
        for (const char *at = page->diagnosis; *at != '\0';
             at += strcspn(at, "\n") + 1) // every line ends in a newline
            put_tagged(page->out, *at == ' ' ? "<pre>" : "<p>", first_line(at),
                       *at == ' ' ? "</pre>" : "</p>");
        fputs("</div></details>\n", page->out);
    }
    char *hints = diagnosis_hints(&page->run);
    if (hints[0] != '\0') {
        fputs("<details open><summary>hints</summary>", page->out);
        put_paragraphs(page->out, hints);
        fputs("</details>\n", page->out);
    }
    free(hints);
    // The header has the message's first line, so only the rest goes here.
    const char *rest = strchrnul(page->run.verdict.message, '\n');
    if (rest[0] != '\0' && rest[1] != '\0') {
        fprintf(page->out, "<details%s><summary>what the test saw</summary>",
                page->diagnosis[0] != '\0' ? "" : " open");
        put_paragraphs(page->out, rest + 1);
        fputs("</details>\n", page->out);
    }
    put_chain(page);
}
