"""The manual as the package has it: one directory, without the marks of the tests and without links that leave it."""

import re
import shutil
from pathlib import Path

from parts.hosting.hosts import ROOT

from .page import COMMENT, FENCE, SPAN

MANUAL = ROOT / "Sources/apus/apus.docc"
PAGES_OF_MODULES = (
    ROOT / "Sources/SQL/Sessions/Sessions.docc/Missing.md",
    ROOT / "Sources/Fronts/SQLShell/SQLShell.docc/SQLShell.md",
)
LINK = r"!?\[(?P<label>(?:[^\[\]`]|`[^`\n]*`)*)\]\((?P<file>[^)\s#:]+)(?:#[^)\s]*)?\)"
PART = re.compile(rf"{FENCE}|{SPAN}|{LINK}|(?P<indent>^[ ]*)?[ ]?{COMMENT}(?(indent)\n?)", re.M | re.S)


def assemble(directory: Path) -> None:
    files = [*MANUAL.iterdir(), *PAGES_OF_MODULES]
    directory.mkdir(parents=True, exist_ok=True)
    for file in files:
        if file.suffix == ".md":
            (directory / file.name).write_text(packaged_text(file, files))
        else:
            shutil.copyfile(file, directory / file.name)


def packaged_text(page: Path, packaged: list[Path]) -> str:
    def replacement(part: re.Match[str]) -> str:
        if part["comment"] is not None:
            return ""
        if part["file"] is None:
            return part[0]
        target = (page.parent / part["file"]).resolve()
        return part[0].replace(f"]({part['file']}", f"]({target.name}") if target in packaged else part["label"]

    return PART.sub(replacement, page.read_text()).lstrip("\n")
