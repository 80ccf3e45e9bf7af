"""Follows a section of a page of the manual as a reader would, in an empty folder: examples.py PAGE CLONE SECTION."""

import os
import re
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import serve


def follow(section: str, folder: Path, environment: dict[str, str]) -> None:
    output, compared = "", False
    for mark, body in re.findall(r"(?ms)^```([^\n]+)\n(.*?)^```$", section):
        if " file=" in mark:
            (folder / mark.partition("=")[2]).write_text(body)
        elif mark == "sh run":
            output = subprocess.run(["sh", "-ec", body], cwd=folder, env=environment, stdout=subprocess.PIPE, text=True, check=True, timeout=300).stdout
        elif compared := body == output:
            continue
        else:
            sys.exit(f"the page says\n{body}and the program\n{output}")
    if not compared:
        sys.exit("the section shows no output")


def main(page: str, clone: str, heading: str) -> None:
    text = Path(page).read_text()
    with serve() as server, TemporaryDirectory() as name:
        for statement in re.findall(r"(?ms)^```sql\n(.*?)^```$", text)[0].split(";"):
            if not statement.strip().startswith("USE "):
                server.ask("shop", statement)
        (Path(name) / "ca.crt").write_text(server.ca)
        section = text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0].replace("https://127.0.0.1:7443", server.url)
        follow(section, Path(name), os.environ | {"CLONE": clone, "MUSTER_TOKEN": server.token})


if __name__ == "__main__":
    main(*sys.argv[1:])
