"""Which node gets a request.

- Reads go round the nodes that are in use. All else goes to the first of them.
- A node that fails is left. It is in use again once it answers /readyz, which is asked in the background, so no caller waits for that.
- A node is silent if it lets a request wait, and /healthz as well. One that answers /healthz is only slow.

The clients for Go and TypeScript have the same rules and times.
"""

import errno
import math
import random
import threading
import time
from contextlib import closing
from http.client import HTTPException

from ._fork import reset_after_fork
from ._servers import Server

# Seconds.
PROBE_EVERY = 3  # while a request waits
PROBE_WITHIN = 3
HEARD_FOR = 1  # an answer to any request makes a probe needless for so long
AVOID_FOR = 5


def is_silence(error: Exception) -> bool:
    """Says whether nothing has come from the other machine. The network soon reports one without power as unreachable."""
    return isinstance(error, TimeoutError) or (isinstance(error, OSError) and error.errno in (errno.EHOSTUNREACH, errno.ENETUNREACH))


class Node:
    """A server, and what is known of it. Times are those of time.monotonic."""

    def __init__(self, server: Server) -> None:
        self.server = server
        self.left: float | None = None  # None while it is in use
        self.silent = False  # when it was last asked
        self.check_at = 0.0  # when a node that was left is asked whether it is ready
        self.checking = False  # that question is under way
        self.heard = -math.inf  # its last answer of any kind
        self.probing: threading.Event | None = None  # is set when the probe under way ends

    def hear(self) -> None:
        self.heard = time.monotonic()

    def ask(self, path: str) -> bool:
        """Sends a probe, and says whether it has succeeded. A node that refuses it is not silent: it may be finishing its requests."""
        try:
            with closing(self.server.dial(PROBE_WITHIN)) as connection:
                connection.request("GET", self.server.prefix + path)
                with connection.getresponse() as response:
                    status = response.status
        except (OSError, HTTPException) as error:
            self.silent = is_silence(error)
            return False
        self.hear()
        self.silent = False
        return status < 500  # a proxy that does not pass the path on must not keep its node out for good


class Nodes:
    def __init__(self, servers: list[Server]) -> None:
        self.all = [Node(server) for server in servers]
        self._round = list(self.all)  # those that have not had their read of this round
        self._lock = threading.Lock()
        reset_after_fork(self)

    def _after_fork(self) -> None:
        self._lock = threading.Lock()  # a thread of the parent may have held it
        for node in self.all:
            node.checking, node.probing = False, None  # their threads are the parent's

    def pick(self, spread: bool) -> Node:
        """Returns the node for an attempt."""
        with self._lock:
            for node in self.all:
                if node.left is not None and time.monotonic() >= node.check_at:
                    self._start_check(node)
            in_use = [node for node in self.all if node.left is None]
            if not in_use:  # silent ones come last, because they take seconds to fail again
                return min(self.all, key=lambda node: (node.silent, node.left))
            return self._next_of_round() if spread else in_use[0]

    def _next_of_round(self) -> Node:
        """Rounds are shuffled: in a fixed order, a program that repeats three statements would send its expensive one to the same node each time."""
        while True:
            if not self._round:
                self._round = random.SystemRandom().sample(self.all, len(self.all))  # the program's own generator may have a seed
            node = self._round.pop(0)
            if node.left is None:
                return node

    def leave(self, node: Node, silent: bool) -> None:
        with self._lock:
            node.left = time.monotonic()
            node.silent = silent
            node.check_at = node.left + AVOID_FOR

    def doubt(self, node: Node) -> None:
        """Avoids a node that a caller has stopped waiting for. It is checked at once, so a healthy one is back within a round trip."""
        with self._lock:
            node.left = time.monotonic()
            self._start_check(node)

    def use(self, node: Node) -> None:
        """Takes a node back that has carried out a request."""
        with self._lock:
            node.left, node.silent = None, False

    def _start_check(self, node: Node) -> None:
        if not node.checking and len(self.all) > 1:
            threading.Thread(target=self._check, args=(node,), name="muster check", daemon=True).start()
            node.checking = True

    def _check(self, node: Node) -> None:
        ready = node.ask("/readyz")
        with self._lock:
            node.checking = False
            node.check_at = time.monotonic() + AVOID_FOR
            if ready:
                node.left = None

    def is_silent(self, node: Node, since: float) -> bool:
        """Says whether a node that has let a request wait since some time lets /healthz wait too.

        Requests share a probe, because a server delays its answers to an address that sends many.
        """
        since = max(since, time.monotonic() - HEARD_FOR)
        with self._lock:
            if node.heard > since:
                return False
            probing = node.probing or self._start_probe(node)
        # The probe has a thread because its socket's timeout holds for each step, and not at all for looking up a name.
        ended = probing.wait(PROBE_WITHIN)
        return (node.silent or not ended) and node.heard <= since

    def _start_probe(self, node: Node) -> threading.Event:
        ended = threading.Event()

        def probe() -> None:
            node.ask("/healthz")
            with self._lock:
                node.probing = None
            ended.set()

        threading.Thread(target=probe, name="muster probe", daemon=True).start()
        node.probing = ended
        return ended
