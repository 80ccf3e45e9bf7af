"""Addresses, credentials and connections."""

import base64
import ipaddress
import os
import re
import selectors
import ssl
import threading
import time
from http.client import HTTPConnection, HTTPSConnection
from urllib.parse import urlsplit

from ._fork import reset_after_fork

IDLE_SECONDS = 50  # less than the server's minute
MAX_IDLE_CONNECTIONS = 8


def authorization(token: str, user: str, password: str) -> str:
    if token and user:
        raise ValueError("there is both a token and a user; give one of them")
    if re.search(r"[^!-~]", token):
        raise ValueError("the token has a blank or another character that no token has; strip the line break, or copy it again")
    if user:
        return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()
    return f"Bearer {token}" if token else ""


def is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


class Server:
    """One address, with the connections to it that are idle."""

    def __init__(self, url: str, ca: str) -> None:
        if "@" in url:  # messages show the URL
            raise ValueError("an address has a user in it; give user and password beside it")
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.query or parts.fragment:
            raise ValueError(f"{url!r} is not the address of a server; write it like http://127.0.0.1:7070")
        if ca and "-----BEGIN CERTIFICATE-----" not in ca:
            raise ValueError("ca has no certificate; give the text of ca.crt, not its path")
        self.url, self.prefix = url.rstrip("/"), parts.path.rstrip("/")
        self.exposed = parts.scheme == "http" and not is_loopback(parts.hostname)
        self._tls = ssl.create_default_context(cadata=ca or None) if parts.scheme == "https" else None
        self._host, self._port = parts.hostname, parts.port or (443 if self._tls else 80)
        self._lock = threading.Lock()
        self._idle: list[tuple[HTTPConnection, float, int]] = []  # since when, and of which process
        reset_after_fork(self)

    def _after_fork(self) -> None:
        self._lock = threading.Lock()  # a thread of the parent may have held it

    def connect(self, within: float) -> HTTPConnection:
        """Returns an idle connection, or else a new one."""
        with self._lock:
            while self._idle:
                connection, since, process = self._idle.pop()
                if process == os.getpid() and time.monotonic() - since < IDLE_SECONDS and not was_closed(connection):
                    return connection
                connection.close()
        return self.dial(within)

    def dial(self, within: float) -> HTTPConnection:
        connection: HTTPConnection
        if self._tls:
            connection = HTTPSConnection(self._host, self._port, timeout=within, context=self._tls)
        else:
            connection = HTTPConnection(self._host, self._port, timeout=within)
        connection.connect()
        return connection

    def release(self, connection: HTTPConnection) -> None:
        """Takes a connection back whose answer was read to its end."""
        with self._lock:
            if connection.sock and len(self._idle) < MAX_IDLE_CONNECTIONS:
                self._idle.append((connection, time.monotonic(), os.getpid()))
            else:
                connection.close()

    def close(self) -> None:
        with self._lock:
            while self._idle:
                self._idle.pop()[0].close()


def was_closed(idle: HTTPConnection) -> bool:
    with selectors.DefaultSelector() as selector:
        selector.register(idle.sock, selectors.EVENT_READ)
        return bool(selector.select(0))
