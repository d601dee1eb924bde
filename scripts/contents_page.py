"""Generate the list of pages for readers on a Git host: python scripts/contents_page.py docs/contents.md

The site has its own navigation, so it leaves this page out.
"""

import sys
from pathlib import Path
from typing import Final

import yaml
from site_pages import ROOT, ROOT_PAGES

_SOURCES: Final = {site_name: f"../{name}" for name, site_name in ROOT_PAGES.items()}


def page() -> str:
    """List the sections of `nav` in mkdocs.yml."""
    lines = ["# All pages"]
    for item in yaml.safe_load((ROOT / "mkdocs.yml").read_text(encoding="utf-8"))["nav"]:
        ((section, pages),) = item.items()
        if isinstance(pages, str):
            continue  # The overview is the README, which links here.
        lines += ["", f"## {section}", ""]
        for entry in pages:
            ((title, name),) = entry.items()
            lines.append(f"- [{title}]({_SOURCES.get(name, name)})")
    return "".join(f"{line}\n" for line in lines)


if __name__ == "__main__":
    Path(sys.argv[1]).write_text(page(), encoding="utf-8")
