"""The settings with which `make site` has Sphinx build the manual. The pages stay the Markdown that a forge shows."""

import re
import shutil
from pathlib import Path

from pygments.lexers.special import TextLexer

ROOT = Path(__file__).resolve().parents[2]

project = html_title = "Muster"
extensions = ["myst_parser"]
root_doc = "README"
include_patterns = ["README.md", "CONTRIBUTING.md", "docs/*.md", "docs/*/*.md"]
myst_heading_anchors = 4  # links name headings as on GitHub, and one that names none is a warning
highlight_language = "none"
smartquotes = False  # they would make a dash of the -- of a flag
suppress_warnings = ["misc.highlighting_failure"]  # Muster's statements are not all SQL

html_theme = "furo"  # it takes fonts from the system and has all its scripts with it
html_copy_source = False
html_show_copyright = False
html_use_index = False
html_search_scorer = str(ROOT / ".ci" / "site" / "scorer.js")


def navigation():
    """Returns the side bar: the pages in the order in which docs/README.md links to them, under its headings."""
    index = (ROOT / "docs" / "README.md").read_text(encoding="utf-8")
    sections = {"": ["docs/README.md"]}
    listed = set()
    for section in index.split("\n## ")[1:]:
        pages = sections[section.splitlines()[0]] = []
        for link in re.findall(r"\]\(([^)#]+\.md)", section):
            page = (ROOT / "docs" / link).resolve().relative_to(ROOT).as_posix()
            if page not in listed:
                listed.add(page)
                pages.append(page)
    return "".join(toctree(pages, caption) for caption, pages in sections.items())


def toctree(pages, caption=""):
    options = ":hidden:\n" + (f":caption: {caption}\n" if caption else "")
    return "\n```{toctree}\n" + options + "\n" + "".join(f"/{page}\n" for page in pages) + "```\n"


def add_navigation(app, name, source):
    """A page that is in no side bar is a warning, so each new page must be linked from docs/README.md or the list of decisions."""
    if name == root_doc:
        source[0] += navigation()
    elif name == "docs/decisions/README":
        source[0] += toctree(f"docs/decisions/{link}" for link in re.findall(r"\]\((\d[^)#]+\.md)", source[0]))


def add_front_page(app, error):
    if error is None:
        shutil.copy(Path(app.outdir, "README.html"), Path(app.outdir, "index.html"))


def setup(app):
    for language in ("seg", "csv", "ndjson"):
        app.add_lexer(language, TextLexer)
    app.connect("source-read", add_navigation)
    app.connect("build-finished", add_front_page)
