"""The servers that the tests start for themselves, each in a temporary directory: a PostgreSQL and a `weir serve`."""

import contextlib
import os
import signal
from collections.abc import Iterator

from support.node import NO_RETENTION, Node
from support.postgres import running_postgres
from support.waiting import WAIT_SECONDS
from wire import Connection, ConnectionLostError

USER = "weir"


@contextlib.contextmanager
def postgres_server() -> Iterator[Connection]:
    """A session with a new PostgreSQL. PGHOST, PGPORT and PGUSER point psql to it."""
    # PostgreSQL cancels a statement that hangs before the session gives up on it.
    with running_postgres("autovacuum=off", f"statement_timeout={WAIT_SECONDS - 10}s", superuser=USER) as server:
        os.environ.update(PGHOST="127.0.0.1", PGPORT=str(server.port), PGUSER=USER)
        yield Connection(server.port, USER, "postgres")


class Weir(Node):
    """A node with one SQL session. The session ends if the node or its SQL process crashes."""

    default_overrides = NO_RETENTION
    session: Connection | None = None

    def is_ready(self) -> bool:
        """Opens the session."""
        try:
            self.session = Connection(self.port + 3, USER, "weir")
        except ConnectionLostError:
            return False
        return True

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int:
        """Returns the node's exit code."""
        code = super().stop(how)
        if self.session:
            self.session.close()
        return code

    def log_end(self) -> str:
        """The last lines of the log: after a crash, the backtrace."""
        return "\n".join(self.log.splitlines()[-60:])
