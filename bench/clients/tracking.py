"""Sends the same visit through six real tracking SDKs, two of them in Chromium, and checks what the base has of each.

Arguments choose SDKs by a part of their names.
"""

import os
import re
import shutil
import socket
import subprocess
import sys
from collections.abc import Callable

from harness import CACHE, HERE, Server, Skipped, install, python, serve, tool

SDKS = HERE / "sdks"

# A visitor sees a page and a screen on two devices, is identified, orders two products at a time of its own, and joins a group.
QUESTION = """SELECT plan, address_city, group_id, last(page).name, last(screen).name, count(page), sum(order_completed.total),
  last(order_completed).time = TIMESTAMP '2026-01-02 03:04:05Z', sum(order_completed_products.price), last(order_completed_products).order_id
  FROM contacts WHERE id = '{}'"""
ANSWER = "pro,Oslo,g1,Home,Cart,1,27.50,true,27.50,o1"
WITHOUT_SCREENS = ("xhr", "beacon")  # the contacts of an SDK that has no such call


def node(script: str) -> list[str]:
    """Returns the command that runs a script beside the packages that it needs."""
    folder = CACHE / "sdks"
    shutil.copytree(SDKS, folder, dirs_exist_ok=True)
    install(tool("npm"), "install", "--silent", "--no-audit", "--no-fund", cwd=folder)
    return [tool("node"), str(folder / script)]


def go() -> list[str]:
    program = str(CACHE / "gosdk")
    install(tool("go"), "build", "-o", program, ".", cwd=SDKS / "gosdk")
    return [program]


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def visit(server: Server, key: str, contact: str, command: list[str]) -> str:
    """Returns what is wrong after a visit, or nothing."""
    trust = dict.fromkeys(("NODE_EXTRA_CA_CERTS", "REQUESTS_CA_BUNDLE", "SSL_CERT_FILE"), server.ca)
    direct = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    done = subprocess.run([*command, server.url, key], env=direct | trust, cwd=CACHE / "sdks", capture_output=True, text=True, timeout=600)
    if done.returncode != 0:
        return done.stderr[-500:]
    question, answer = QUESTION, ANSWER
    if contact in WITHOUT_SCREENS:
        question, answer = question.replace(" last(screen).name,", ""), answer.replace("Cart,", "")
    got = server.ask(question.format(contact)).split()[-1]
    visitors = server.ask("COUNT id STARTS WITH 'anon:'").split()[-1]
    parked = server.ask("SHOW PARKED OF SOURCE web").splitlines()[1:]
    return "" if (got, visitors, parked) == (answer, "0", []) else f"{got}; {visitors} visitors are left; parked: {parked}"


def main() -> int:
    (CACHE / "sdks").mkdir(parents=True, exist_ok=True)
    port, failed = free_port(), False

    def browser(contact: str) -> list[str]:
        return [*node("browser.mjs"), contact, tool("chromium", "chromium-browser"), str(port)]

    sdks: list[tuple[str, str, Callable[[], list[str]]]] = [
        ("@segment/analytics-node", "segment", lambda: [*node("server.mjs"), "segment"]),
        ("@rudderstack/rudder-sdk-node", "rudder", lambda: [*node("server.mjs"), "rudder"]),
        ("segment-analytics-python", "python", lambda: [python("sdks/requirements.txt"), str(SDKS / "visit.py")]),
        ("analytics-go", "go", go),
        ("@segment/analytics-next in Chromium", "browser", lambda: browser("browser")),
        ("@rudderstack/analytics-js in Chromium", "xhr", lambda: browser("xhr")),
        ("@rudderstack/analytics-js in Chromium, with beacons", "beacon", lambda: browser("beacon")),
    ]
    sdks = [sdk for sdk in sdks if any(part in sdk[0] for part in sys.argv[1:] or [""])]
    with serve() as server:
        server.ask("CREATE BASE shop")
        key = re.findall(r"msk_\w+", server.ask(f"CREATE SOURCE web TRACKING WITH (origins = ('http://127.0.0.1:{port}'))"))[0]
        for name, contact, command in sdks:
            try:
                fault = visit(server, key, contact, command())
            except Skipped as why:
                print(f"{name}: SKIPPED: {why}")
                continue
            print(f"{name}: {'FAILED: ' + fault if fault else 'ok'}", flush=True)
            failed = failed or bool(fault)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
