"""The session token, which lets a read see what the client has written."""

import base64
import re
import threading

from ._fork import reset_after_fork

VERSION = b"\x01"
VARINT = re.compile(rb"[\x80-\xff]*[\x00-\x7f]")


class Session:
    """Answers of requests that run side by side come in any order, so their tokens are joined, not replaced."""

    def __init__(self) -> None:
        self.token = ""
        self._lock = threading.Lock()
        reset_after_fork(self)

    def _after_fork(self) -> None:
        self._lock = threading.Lock()  # a thread of the parent may have held it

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
