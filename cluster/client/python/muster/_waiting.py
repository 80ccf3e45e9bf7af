"""Waiting for a node, which ends when the node turns out to be silent."""

import io
import math
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, Literal

from ._nodes import HEARD_FOR, PROBE_EVERY, Node, Nodes

# Seconds.
LAST_LOOK = 0.001
EARLY = 0.1  # by so much a coarse clock may end a socket's timeout early


@contextmanager
def doubting(nodes: Nodes, node: Node) -> Iterator[None]:
    """A caller's own deadline comes as an exception from outside, such as that of a signal's handler."""
    try:
        yield
    except BaseException as error:
        if not isinstance(error, OSError):
            nodes.doubt(node)
        raise


class Waiter:
    """Bounds the waits of one attempt. Only these count as silence, not the time that the caller takes for a line."""

    def __init__(self, nodes: Nodes, node: Node, silence: float, marks_every: float) -> None:
        self._nodes, self._node, self._silence, self._marks_every = nodes, node, silence, marks_every
        self._first_probe: float = PROBE_EVERY
        self.began = 0.0  # the last wait
        self.gave_up: Literal["", "silent", "timed out"] = ""

    def answer_begins(self) -> None:
        self._first_probe = max(PROBE_EVERY, self._marks_every + HEARD_FOR)

    def wait(self, sock: socket.socket, step: Callable[[], int]) -> int:
        """Repeats a step on a socket until it moves some bytes, with probes in between."""
        self.began = time.monotonic()
        end = self.began + self._silence
        until_probe = self._first_probe if len(self._nodes.all) > 1 else math.inf  # without another node, waiting is the best chance
        with doubting(self._nodes, self._node):
            while (moved := try_for(sock, step, min(until_probe, end - time.monotonic()))) is None:
                if time.monotonic() >= end:
                    self.gave_up = "timed out"
                    raise TimeoutError("nothing has come for too long")
                if self._nodes.is_silent(self._node, self.began):
                    return self._last_look(sock, step)
                until_probe = PROBE_EVERY
            return moved

    def _last_look(self, sock: socket.socket, step: Callable[[], int]) -> int:
        """The answer may have come during the probe."""
        moved = try_for(sock, step, LAST_LOOK)
        if moved is None:
            self.gave_up = "silent"
            raise TimeoutError("the server is silent")
        return moved


def try_for(sock: socket.socket, step: Callable[[], int], seconds: float) -> int | None:
    """Returns None if the time has passed."""
    seconds = max(seconds, LAST_LOOK)
    sock.settimeout(seconds)
    began = time.monotonic()
    try:
        return step()
    except TimeoutError:
        if time.monotonic() - began < seconds - EARLY:  # it is the kernel's, or that of a signal's handler
            raise
        return None


class PatientSocket:
    """What http.client uses of a socket. The files of a real one cannot be read again after a timeout."""

    def __init__(self, sock: socket.socket, waiter: Waiter, node: Node) -> None:
        self._sock, self._waiter, self._node = sock, waiter, node

    def sendall(self, data: bytes) -> None:
        rest = memoryview(data)

        def send_some() -> int:
            return self._sock.send(rest)

        while rest:
            rest = rest[self._waiter.wait(self._sock, send_some) :]

    def makefile(self, _mode: str) -> io.BufferedReader:
        return io.BufferedReader(PatientReader(self._sock, self._waiter, self._node))

    def close(self) -> None:
        self._sock.close()


class PatientReader(io.RawIOBase):
    def __init__(self, sock: socket.socket, waiter: Waiter, node: Node) -> None:
        self._sock, self._waiter, self._node = sock, waiter, node
        self._holder = sock.makefile("rb", buffering=0)  # http.client may close the socket before the body is read, and a file delays that

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        received = self._waiter.wait(self._sock, lambda: self._sock.recv_into(buffer))
        if received:
            self._node.hear()
        return received

    def close(self) -> None:
        self._holder.close()
        super().close()
