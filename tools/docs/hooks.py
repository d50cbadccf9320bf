"""MkDocs hooks for pages that are written for a Git host. Every warning fails `mkdocs build --strict`.

Pages are rendered as CommonMark with tables, because MkDocs' own dialect breaks their nested lists. A linked file outside docs/,
or a linked folder without a README, becomes a page too.
"""
# The libraries are in the environment of tools/docs/mkdocs, not in mypy's.
# mypy: disable-error-code="import-not-found, import-untyped"

import json
import logging
import os
import re
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

import pygments
from markdown_it import MarkdownIt
from markdown_it.token import Token
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page
from mkdocs.structure.toc import get_toc
from pygments.formatters import HtmlFormatter
from pygments.lexers import get_lexer_by_name
from pygments.util import ClassNotFound

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
HOME = ROOT / "README.md"
INDEX = DOCS / "README.md"  # only for a Git host: the site has the same table on its home page
URL_ATTRIBUTES = {"link_open": "href", "image": "src"}

log = logging.getLogger("mkdocs.plugins.weir")


def warn(path: Path, problem: str) -> None:
    log.warning("%s: %s", path.relative_to(ROOT), problem)


def highlight(code: str, language: str, _attributes: str) -> str:
    try:
        spans = pygments.highlight(code, get_lexer_by_name(language), HtmlFormatter(nowrap=True))
    except ClassNotFound:
        return ""
    return f'<pre class="highlight"><code>{spans}</code></pre>'


parser = MarkdownIt("commonmark", {"highlight": highlight}).enable(["table", "strikethrough"])


def entries_of(folder: Path) -> list[Path]:
    return sorted(path for path in folder.iterdir() if not path.name.startswith((".", "__")))


def title_of(path: Path) -> str:
    heading = re.search(r"^# (.+)", path.read_text(encoding="utf-8"), re.MULTILINE) if path.suffix == ".md" else None
    return heading[1].replace("`", "") if heading else str(path.relative_to(ROOT))


def markdown_of(path: Path) -> str:
    if path.is_dir():
        return f"# {title_of(path)}\n\n" + "".join(f"- [{title_of(entry)}](<{entry.name}>)\n" for entry in entries_of(path))
    text = path.read_text(encoding="utf-8", errors="replace")
    return text if path.suffix == ".md" else f"# {title_of(path)}\n\n``````{path.suffix[1:]}\n{text.rstrip()}\n``````\n"


def uri_of(path: Path) -> str:
    """The name by which MkDocs knows the page for a path of the repository."""
    if path in (HOME, INDEX):
        return "index.md"
    uri = path.relative_to(DOCS) if path.is_relative_to(DOCS) and path != DOCS else "repository" / path.relative_to(ROOT)
    return str(uri) if path.suffix == ".md" else f"{uri}.md"


class Document:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.tokens = parser.parse(markdown_of(path))
        self.anchors: set[str] = set()
        self.contents: list[dict[str, Any]] = []
        for opening, inline in pairwise(self.tokens):
            if opening.type == "heading_open":
                self.add_heading(opening, inline)

    def add_heading(self, opening: Token, inline: Token) -> None:
        """Gives the heading the anchor that GitHub gives it, and an entry in the table of contents."""
        name = "".join(child.content for child in inline.children)
        anchor = stem = re.sub(r"[^\w\- ]", "", name.lower()).replace(" ", "-")
        repeats = 0
        while anchor in self.anchors:
            repeats += 1
            anchor = f"{stem}-{repeats}"
        self.anchors.add(anchor)
        opening.attrSet("id", anchor)
        level, siblings = int(opening.tag[1]), self.contents
        while siblings and siblings[-1]["level"] < level:
            siblings = siblings[-1]["children"]
        siblings.append({"level": level, "id": anchor, "name": name, "children": []})

    def inline_tokens(self) -> Iterator[Token]:
        return (child for token in self.tokens for child in token.children or [])

    def local_links(self) -> Iterator[tuple[Token, Path, str]]:
        """Each link or image within the repository, with its target and anchor."""
        folder = self.path if self.path.is_dir() else self.path.parent
        for token in self.inline_tokens():
            if token.type in URL_ATTRIBUTES:
                url = urlsplit(token.attrs[URL_ATTRIBUTES[token.type]])
                if not url.scheme and not url.netloc:
                    yield token, (folder / unquote(url.path)).resolve() if url.path else self.path, unquote(url.fragment)


# By URI. on_files refills it for each build of `mkdocs serve`.
documents: dict[str, Document] = {}


def navigation() -> list[Any]:
    """The rows of the README's table under "Documentation". A folder stands for its pages."""
    table = HOME.read_text(encoding="utf-8").partition("\n## Documentation\n")[2]
    unlisted = set(DOCS.rglob("*.md")) - {INDEX}
    groups: list[Any] = [{"Overview": uri_of(HOME)}]
    for group, links in re.findall(r"^\| (\w[^|]*) \| (\[.*) \|$", table, re.MULTILINE):
        entries: list[Any] = []
        for label, target in re.findall(r"\[(.+?)\]\((.+?)\)", links):
            path = ROOT / target
            pages = sorted(path.glob("*.md"), key=lambda page: (page.name != INDEX.name, page)) if path.is_dir() else [path]
            entries.append({label.capitalize(): [uri_of(page) for page in pages]} if path.is_dir() else uri_of(path))
            unlisted -= set(pages)
        groups.append({group: entries})
    for path in sorted(unlisted):
        warn(path, 'not in the navigation; add it to the table under "Documentation" in README.md')
    return groups


def add_page(path: Path, files: Files, config: MkDocsConfig) -> Document:
    uri = uri_of(path)
    if uri not in documents:
        documents[uri] = Document(path)
        if not files.get_file_from_path(uri):
            file = File(uri, config.docs_dir, config.site_dir, config.use_directory_urls)
            file.abs_src_path = str(path)
            files.append(file)
    return documents[uri]


def resolve_links(document: Document, files: Files, config: MkDocsConfig) -> None:
    source = files.get_file_from_path(uri_of(document.path))
    for token, target, anchor in document.local_links():
        attribute = URL_ATTRIBUTES[token.type]
        if not target.is_relative_to(ROOT) or not target.exists():
            warn(document.path, f"broken link: {token.attrs[attribute]}")
            continue
        shown = target / INDEX.name if (target / INDEX.name).exists() else target
        file = files.get_file_from_path(os.path.relpath(shown, DOCS))
        if not file or shown.suffix in (".md", ".sql"):
            page = add_page(shown, files, config)
            file = files.get_file_from_path(uri_of(shown))
            if anchor and anchor not in page.anchors:
                warn(document.path, f"broken anchor: {token.attrs[attribute]}")
        token.attrSet(attribute, file.url_relative_to(source) + (f"#{anchor}" if anchor else ""))


def check_images(document: Document) -> None:
    for token in document.inline_tokens():
        if token.type == "image":
            url = token.attrs["src"]
            if urlsplit(url).netloc or not (document.path.parent / url).resolve().is_relative_to(DOCS):
                warn(document.path, f"image outside docs/: {url}")


def on_files(files: Files, config: MkDocsConfig) -> Files:
    config.nav = navigation()
    documents.clear()
    if index := files.get_file_from_path(INDEX.name):
        files.remove(index)
    for path in [HOME, *sorted(set(DOCS.rglob("*.md")) - {INDEX})]:
        add_page(path, files, config)
    resolved: set[str] = set()
    while pending := sorted(documents.keys() - resolved):  # resolving a link can add a page
        for uri in pending:
            check_images(documents[uri])
            resolve_links(documents[uri], files, config)
        resolved.update(pending)
    return files


def on_page_read_source(page: Page, **_: object) -> str:
    """MkDocs parses only the title; on_page_content supplies the page."""
    return f"# {title_of(documents[page.file.src_uri].path)}\n"


def on_page_content(_html: str, page: Page, **_: object) -> str:
    document = documents[page.file.src_uri]
    page.toc = get_toc(document.contents)
    return str(parser.renderer.render(document.tokens, parser.options, {}))


def on_post_build(config: MkDocsConfig) -> None:
    """Labels the search results from folders, which are for developers, and ranks them below the manual's."""
    path = Path(config.site_dir, "search/search_index.json")
    index = json.loads(path.read_text(encoding="utf-8"))
    for entry in index["docs"]:
        folder, slash, _ = entry["location"].partition("/")
        if slash and "CHANGELOG" not in entry["location"]:
            entry["title"] += f" (development: {folder})"
            entry["boost"] = 0.1
    path.write_text(json.dumps(index), encoding="utf-8")
