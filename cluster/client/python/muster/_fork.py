"""Resets objects in a forked process, which inherits their locks and their work but none of their threads."""

import os
import weakref
from typing import Protocol


class Resettable(Protocol):
    def _after_fork(self) -> None: ...


registered: weakref.WeakSet[Resettable] = weakref.WeakSet()


def reset_after_fork(target: Resettable) -> None:
    """Has target._after_fork called in each child process, while that has only one thread."""
    registered.add(target)


def reset_all() -> None:
    for target in list(registered):
        target._after_fork()


if hasattr(os, "register_at_fork"):  # Windows cannot fork
    os.register_at_fork(after_in_child=reset_all)
