"""Makes MkDocs render pages as GitHub does, and search without a server."""
import json
import re
from pathlib import Path
from typing import Any

import markdown_it
import pygments.formatters
import pygments.lexers

from handout.manual import markdown


def highlighted(code: str, language: str, _attributes: str) -> str:
    if language != "c":
        return ""
    spans = pygments.highlight(
        code, pygments.lexers.CLexer(), pygments.formatters.HtmlFormatter(nowrap=True)
    )
    return f'<pre class="highlight"><code>{spans}</code></pre>'


def on_config(config: Any) -> None:
    config["mdx_configs"]["toc"]["slugify"] = markdown.slug


def on_page_content(_html: str, page: Any, **_: Any) -> str:
    """Replaces MkDocs' rendering, which merges and renumbers nested lists.
    Repeated headings are numbered as in its table of contents."""
    parser = markdown_it.MarkdownIt("commonmark", {"highlight": highlighted}).enable(
        "table"
    )
    tokens = parser.parse(page.markdown)
    seen: list[str] = []
    for opening, title in zip(tokens, tokens[1:]):
        if opening.type == "heading_open":
            name = markdown.slug(title.content)
            count = seen.count(name)
            opening.attrSet("id", f"{name}_{count}" if count else name)
            seen.append(name)
    html = parser.renderer.render(tokens, parser.options, {})
    html = re.sub(r'<img src="([^"]*)"[^>]*>', r'<a href="\1">\g<0></a>', html)
    return re.sub(
        r'(href="[^":#]*)\.md',
        lambda link: re.sub("README$", "index", link[1]) + ".html",
        html,
    )


def on_post_build(config: Any) -> None:
    """A file:// page cannot load JSON or a worker, so wrap both as scripts."""
    site = Path(config["site_dir"])
    index = (site / "search/search_index.json").read_text("utf-8")
    worker = next(site.glob("assets/javascripts/workers/search*.js"))
    # Material 9 loads this file by itself; version 8 looks for __search.
    (site / "search/search_index.js").write_text(f"var __index = {index};", "utf-8")
    (site / "search/offline.js").write_text(
        f"var __worker = {json.dumps(worker.read_text('utf-8'))};", "utf-8"
    )
