"""The session token, which lets a read see what the client has written."""

import base64
import math
import re
import threading
import time

from ._fork import reset_after_fork

VERSION = b"\x01"
VARINT = re.compile(rb"[\x80-\xff]*[\x00-\x7f]")
FOLLOW_WRITE_FOR = 2  # seconds


class Session:
    """Answers of requests that run side by side come in any order, so their tokens are joined, not replaced."""

    def __init__(self, level: str) -> None:
        self.token = ""
        self.incomplete = False  # the token does not cover some write
        self._level = level.strip().lower()
        self._last_write = -math.inf
        self._lock = threading.Lock()
        reset_after_fork(self)

    def _after_fork(self) -> None:
        self._lock = threading.Lock()  # a thread of the parent may have held it

    def note_write(self) -> None:
        """Is called when a write has ended, in whatever way."""
        self._last_write = time.monotonic()

    def consistency(self) -> str:
        """Returns the level to ask for. Without a token for each write, only linearizable reads are sure to see them on any node."""
        return "linearizable" if self.incomplete and self._level == "session" else self._level

    def follows_write(self) -> bool:
        """Says whether a read should go where the writes go. These levels ignore the token, and another node may lag further."""
        return time.monotonic() - self._last_write < FOLLOW_WRITE_FOR and self._level.startswith(("bounded", "local"))

    def join(self, token: str) -> None:
        if not token:
            return
        with self._lock:
            ours, theirs = indexes(self.token), indexes(token)
            if ours and len(ours) == len(theirs):
                newest = (max(pair, key=lambda varint: (len(varint), varint[::-1])) for pair in zip(ours, theirs, strict=True))
                token = base64.urlsafe_b64encode(VERSION + b"".join(newest)).decode().rstrip("=")
            self.token = token


def indexes(token: str) -> list[bytes]:
    """Returns the log index of each group as a varint, or nothing for a token of another form."""
    try:
        raw = base64.urlsafe_b64decode(token + "==")
    except ValueError:
        return []
    return VARINT.findall(raw[1:]) if raw.startswith(VERSION) else []
