"""Files from Debian's source packages. The system's apt configuration stays as it is."""

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from .servers import ROOT, run


def unpack_source(package: str, members: list[str], depth: int, target: Path) -> None:
    """Replaces `target` by the members of the package's original archive, without their first `depth` directories."""
    target.parent.mkdir(exist_ok=True)
    run(ROOT / "tools/install-dependencies", "bzip2")
    with tempfile.TemporaryDirectory(dir=target.parent) as name:
        home = Path(name)
        for directory in ("sources", "lists/partial", "cache", "members"):
            (home / directory).mkdir(parents=True)
        for path in [*Path("/etc/apt").glob("sources.list"), *Path("/etc/apt/sources.list.d").glob("*")]:
            entries = re.sub(r"(?m)^deb-src\s.*", "", path.read_text())
            if "bookworm" in entries and "debian" in entries:
                entries = re.sub(r"(?m)^deb\s", "deb-src ", re.sub(r"(?m)^Types:.*", "Types: deb-src", entries))
                (home / "sources" / path.name).write_text(entries)
        places = {"Etc::SourceList": "/dev/null", "Etc::SourceParts": home / "sources"}
        places |= {"State::Lists": home / "lists", "Cache": home / "cache"}
        options = [f"-oDir::{key}={value}" for key, value in places.items()]
        run("apt-get", *options, "update")
        listed = run("apt-cache", *options, "showsrc", "--only-source", package)
        # A mirror may list a version whose files it lacks.
        for version in re.findall(r"(?m)^Version: (\S+)", listed):
            command = ["apt-get", *options, "source", "--download-only", f"{package}={version}"]
            if subprocess.run(command, cwd=home, capture_output=True, check=False).returncode == 0:
                break
        else:
            sys.exit(f"error: apt cannot download the source of {package}\nhint: name the files with --source")
        archive = next(home.glob("*.orig.tar.*"))
        run("tar", "-xf", archive, "-C", home / "members", f"--strip-components={depth}", "--wildcards", *members)
        shutil.rmtree(target, ignore_errors=True)
        shutil.move(home / "members", target)
