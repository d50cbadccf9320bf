"""A client for PostgreSQL's protocol. Unlike psql it shows column types and the SQLSTATE, and distinguishes NULL."""

import socket
import struct
from collections.abc import Sequence
from dataclasses import dataclass, field

from support.waiting import WAIT_SECONDS

PROTOCOL_3_0 = 196608

Row = tuple[str | None, ...]


class ConnectionLostError(Exception):
    """The server closed the connection, or did not respond in time."""


@dataclass
class Outcome:
    """The result of the last statement of a query: rows, or an error."""

    types: list[int] = field(default_factory=list)  # OIDs
    rows: list[Row] = field(default_factory=list)
    tag: str = ""
    state: str = ""  # the SQLSTATE of an error
    message: str = ""
    notices: list[str] = field(default_factory=list)

    def __str__(self) -> str:
        """For a report."""
        if self.state:
            return f"error {self.state}: {self.message.splitlines()[0]}"
        return f"{self.tag}, types {self.types}: {self.rows}" + "".join(f"\n    notice: {text}" for text in self.notices)


def fields_of(body: bytes) -> dict[str, str]:
    """The fields of an ErrorResponse or NoticeResponse."""
    return {chr(part[0]): part[1:].decode(errors="replace") for part in body.split(b"\0") if part}


def types_of(body: bytes) -> list[int]:
    """The type OIDs of a RowDescription."""
    types, at = [], 2
    while at < len(body):
        at = body.index(b"\0", at) + 1
        types.append(struct.unpack_from("!I", body, at + 6)[0])
        at += 18
    return types


def row_of(body: bytes) -> Row:
    """The values of a DataRow."""
    values: list[str | None] = []
    at = 2
    while at < len(body):
        (size,) = struct.unpack_from("!i", body, at)
        values.append(None if size < 0 else body[at + 4 : at + 4 + size].decode(errors="backslashreplace"))
        at += 4 + max(size, 0)
    return tuple(values)


def message(kind: bytes, body: bytes = b"") -> bytes:
    """A message with its type and length."""
    return kind + struct.pack("!I", len(body) + 4) + body


def parse_message(sql: str, types: Sequence[int] = (), name: str = "") -> bytes:
    """Parse. `types` are the OIDs of the first parameters."""
    return message(b"P", f"{name}\0{sql}\0".encode() + struct.pack(f"!H{len(types)}I", len(types), *types))


def bind_message(values: Sequence[str | bytes | None], name: str = "") -> bytes:
    """Bind, for the unnamed portal. Bytes are sent in the binary format."""
    count = len(values)
    body = f"\0{name}\0".encode() + struct.pack(f"!{count + 2}H", count, *(isinstance(one, bytes) for one in values), count)
    for value in values:
        data = value.encode() if isinstance(value, str) else value
        body += struct.pack("!i", -1 if data is None else len(data)) + (data or b"")
    return message(b"B", body + bytes(2))


DESCRIBE_PORTAL = message(b"D", b"P\0")
EXECUTE_PORTAL = message(b"E", bytes(5))


class Connection:
    """A session with a server that requires no password."""

    def __init__(self, port: int, user: str, database: str) -> None:
        """Connects to a loopback port."""
        self.socket = socket.socket()
        self.socket.settimeout(WAIT_SECONDS)
        self.reader = self.socket.makefile("rb")
        try:
            self.socket.connect(("127.0.0.1", port))
            self.exchange(b"", struct.pack("!I", PROTOCOL_3_0) + f"user\0{user}\0database\0{database}\0\0".encode())
        except (OSError, ConnectionLostError) as error:
            self.close()
            raise ConnectionLostError(str(error)) from error

    def close(self) -> None:
        """Ends the session."""
        self.reader.close()
        self.socket.close()

    def run(self, sql: str) -> Outcome:
        """Sends a query and waits for its result."""
        try:
            return self.exchange(b"Q", sql.encode() + b"\0")
        except OSError as error:
            raise ConnectionLostError(str(error)) from error

    def run_with(self, sql: str, values: Sequence[str | bytes | None], types: Sequence[int] = ()) -> Outcome:
        """Runs an unnamed statement with parameters, as libpq does."""
        return self.sync(parse_message(sql, types), bind_message(values), DESCRIBE_PORTAL, EXECUTE_PORTAL)

    def sync(self, *messages: bytes) -> Outcome:
        """Sends messages of the extended protocol, and Sync."""
        try:
            return self.exchange(b"S", b"", before=b"".join(messages))
        except OSError as error:
            raise ConnectionLostError(str(error)) from error

    def exchange(self, kind: bytes, request: bytes, before: bytes = b"") -> Outcome:
        """Sends a message and reads until ReadyForQuery."""
        self.socket.sendall(before + message(kind, request))
        outcome = Outcome()
        while len(head := self.reader.read(5)) == 5:
            body = self.reader.read(struct.unpack("!I", head[1:])[0] - 4)
            match head[:1]:
                case b"T":
                    outcome.types, outcome.rows = types_of(body), []
                case b"D":
                    outcome.rows.append(row_of(body))
                case b"C":
                    outcome.tag = body[:-1].decode()
                case b"N":
                    outcome.notices.append(fields_of(body)["M"])
                case b"E":
                    outcome.state, outcome.message = fields_of(body)["C"], fields_of(body)["M"]
                case b"Z":
                    return outcome
        raise ConnectionLostError(outcome.message or "the server closed the connection")
