"""Follows the page for developers as a reader would: in an empty folder, against `muster demo`. Arguments choose sections by their headings.

Blocks are marked as for TestDocs in cmd/muster. A section is skipped if a block `sh install` fails or a program is missing.
"""

import os
import re
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import MUSTER, ROOT

PAGE = ROOT / "docs" / "tutorial" / "from-your-program.md"
COMMAND_NOT_FOUND = 127
SECURE_ADDRESS = "127.0.0.1:7443"


def shape(output: str) -> list[str]:
    """Returns the words of an output with # for each number but 0, so that a count of nobody fails."""
    return re.sub(r"[1-9][0-9]*", "#", output).split()


def start(command: str, folder: Path, servers: ExitStack) -> str:
    """Runs a server until servers closes. Returns its address, or nothing if it does not start."""
    server = servers.enter_context(subprocess.Popen(["sh", "-c", "exec " + command], cwd=folder, stderr=subprocess.PIPE, text=True))
    servers.callback(server.kill)
    return next((found[1] for line in server.stderr or [] if (found := re.search(r"serves https?://(\S+)", line))), "")


def follow(blocks: list[tuple[str, str]], folder: Path, servers: ExitStack) -> str:
    begin, output, address = time.monotonic(), "", "127.0.0.1:0"
    for mark, body in blocks:
        body = body.replace(SECURE_ADDRESS, address)
        if " file=" in mark:
            (folder / mark.split("=")[1]).write_text(body)
        elif mark == "sh server":
            if not (address := start(body, folder, servers)):
                return f"FAILED: the server does not start: {body}"
        elif mark.startswith("sh "):
            done = subprocess.run(["sh", "-ec", body], cwd=folder, capture_output=True, text=True, timeout=600)
            output = done.stdout
            if done.returncode != 0:
                missing = mark == "sh install" or done.returncode == COMMAND_NOT_FOUND
                return f"{'SKIPPED' if missing else 'FAILED'}: {body}{(output + done.stderr)[-1500:]}"
        elif shape(body) != shape(output):
            return f"FAILED: the page says\n{body}and the program\n{output}"
    return f"ok after {time.monotonic() - begin:.0f} s"


def main() -> int:
    results = []
    os.environ["PATH"] = f"{ROOT}{os.pathsep}{os.environ['PATH']}"
    with subprocess.Popen([MUSTER, "demo", "--serve", "--contacts", "2000", "--http", "127.0.0.1:0"], stderr=subprocess.PIPE, text=True) as demo:
        try:
            address = next(found[1] for line in demo.stderr or [] if (found := re.search(r"served at http://(\S+)", line)))
            for section in PAGE.read_text().replace("127.0.0.1:7070", address).split("\n## ")[1:]:
                heading, blocks = section.split("\n")[0], re.findall(r"(?ms)^```([^\n]+)\n(.*?)^```$", section)
                if blocks and heading in (sys.argv[1:] or [heading]):
                    with TemporaryDirectory() as folder, ExitStack() as servers:
                        results.append(follow(blocks, Path(folder), servers))
                    print(f"{PAGE.name}, {heading}: {results[-1]}", flush=True)
        finally:
            demo.kill()
    return int(not results or any(result.startswith("FAILED") for result in results))


if __name__ == "__main__":
    sys.exit(main())
