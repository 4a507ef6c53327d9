"""The commands of the manual, so that a check runs what a reader would type."""

import re

from .hosts import ROOT, require


def commands(page: str, heading: str) -> list[str]:
    """The blocks of shell commands between a heading and the next one."""
    text = (ROOT / "Sources/apus/apus.docc" / page).read_text()
    section = re.search(rf"^##+ {re.escape(heading)}\n(.*?)(?=^##+ |\Z)", text, re.M | re.S)
    blocks = re.findall(r"^```sh\n(.*?)^```$", section[1] if section else "", re.M | re.S)
    require(blocks, f"{page} has no commands under the heading {heading}")
    return blocks
