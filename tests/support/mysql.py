"""A private MariaDB or MySQL server, for root or an ordinary user."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from .downloads import install_once, require_program
from .node import temporary_directory
from .pins import MYSQL, require_pinned
from .ports import free_ports
from .server import Server
from .waiting import WAIT_SECONDS, Failure, eventually

require_pinned("pymysql")

import pymysql  # noqa: E402

FLAVOR = os.environ.get("WEIR_TEST_MYSQL", "mariadb")  # or a key of pins.MYSQL
IS_MARIADB = FLAVOR == "mariadb"
CAPTURE_RIGHTS = "SELECT, REPLICATION SLAVE, REPLICATION CLIENT"
# Without fsync, commits still survive a kill of the server, though not of the machine.
SETTINGS = (
    "bind_address=127.0.0.1",
    "skip_name_resolve=ON",
    "log_bin=binlog",
    "relay_log=relay",
    "binlog_format=ROW",
    "binlog_row_image=FULL",
    "binlog_row_metadata=FULL",
    "sync_binlog=0",
    "innodb_flush_log_at_trx_commit=2",
    "innodb_buffer_pool_size=64M",
    "innodb_use_native_aio=OFF",
    "max_allowed_packet=256M",
    "character_set_server=utf8mb4",
    "performance_schema=OFF",
)
MARIADB_SETTINGS = ("log_slave_updates=ON", "innodb_log_file_size=16M", "innodb_flush_method=nosync")
MYSQL_SETTINGS = ("gtid_mode=ON", "enforce_gtid_consistency=ON", "mysqlx=OFF", "innodb_flush_method=nosync", "secure_file_priv=")

SESSION_OPTIONS = {
    "autocommit": True,
    "conv": pymysql.converters.encoders,
    "client_flag": pymysql.constants.CLIENT.MULTI_STATEMENTS,
}


def series(first, last):
    """A derived table whose column i has these integers."""
    places = range(len(str(last - first)))
    digits = " UNION ALL ".join(f"SELECT {digit} AS d" for digit in range(10))
    total = " + ".join(f"{10**place} * p{place}.d" for place in places)
    tables = ", ".join(f"({digits}) p{place}" for place in places)
    return f"(SELECT {first} + {total} AS i FROM {tables} HAVING i <= {last}) series"


def find_server(flavor=FLAVOR):
    if flavor != "mariadb":
        return require_program(*MYSQL[flavor])
    if program := shutil.which("mariadbd", path=f"{os.environ['PATH']}:/usr/sbin"):
        return Path(program)
    raise Failure("MariaDB is not installed; run apt-get install --no-install-recommends mariadb-server-core mariadb-client-core")


def version_of(flavor):
    return re.search(r"Ver ([\d.]+)", subprocess.check_output([find_server(flavor), "--version"], text=True))[1]


def empty_data_directory(flavor):
    """A data directory to copy, because its creation takes seconds. Its user root has no password."""

    def install(home):
        home.mkdir()
        if flavor == "mariadb":
            command = ["mariadb-install-db", "--no-defaults", "--auth-root-authentication-method=normal", "--skip-test-db"]
            command += ["--skip-name-resolve", "--innodb-log-file-size=16M"]
        else:
            (home / "root.sql").write_text("RENAME USER root@localhost TO root@'127.0.0.1';\n")
            command = [
                find_server(flavor),
                "--no-defaults",
                "--initialize-insecure",
                "--skip-log-bin",
                f"--init-file={home}/root.sql",
            ]
            command += ["--innodb-redo-log-capacity=8M"]
        done = subprocess.run([*command, f"--datadir={home}/data", *root_option()], capture_output=True, text=True)
        if done.returncode != 0:
            raise Failure(f"cannot create a data directory for {flavor}\n{done.stdout}{done.stderr}")
        (home / "data/auto.cnf").unlink(missing_ok=True)  # each copy generates its own server_uuid

    return install_once(f"data-of-{flavor}-{version_of(flavor)}", install) / "data"


def root_option():
    return ["--user=root"] if os.geteuid() == 0 else []


class Session:
    """A connection in autocommit mode. Values are text, as the server sends them; binary strings are bytes."""

    def __init__(self, port, database=None):
        address = {"host": "127.0.0.1", "port": port, "user": "root", "database": database, "ssl_disabled": True}
        limits = {"read_timeout": WAIT_SECONDS, "max_allowed_packet": 2**28}
        try:
            self.connection = pymysql.connect(**address, **limits, **SESSION_OPTIONS)
        except pymysql.Error as error:
            raise Failure(f"cannot connect to port {port}: {error}") from None

    def __enter__(self):
        return self

    def __exit__(self, *_error):
        self.connection.close()

    def rows(self, *statements):
        """Runs the statements and returns all their rows. Raises Failure on an error."""
        found = []
        with self.connection.cursor() as cursor:
            for statement in statements:
                try:
                    cursor.execute(statement)
                    found += cursor.fetchall()
                    while cursor.nextset():
                        found += cursor.fetchall()
                except pymysql.Error as error:
                    raise Failure(f"{statement:.300}: {error}") from None
        return found

    def query(self, *statements):
        """The rows as psql prints them, for comparisons with Node.query()."""

        def text(value):
            return f"\\x{value.hex()}" if isinstance(value, bytes) else value or ""

        return ["|".join(map(text, row)) for row in self.rows(*statements)]


class Mysql(Server):
    """A server on a loopback port whose binlog can be captured. The user root has no password.

    Its time zone is Europe/Berlin, so that a client which relies on UTC fails.
    """

    def __init__(self, directory, settings=(), flavor=FLAVOR):
        """Creates the data directory, and does not start the server. Each setting is "name=value" or "name"."""
        self.flavor, self.is_mariadb = flavor, flavor == "mariadb"
        self.directory = Path(directory)
        self.data = self.directory / "data"
        self.port = free_ports(1)
        self.settings = [
            *SETTINGS,
            *(MARIADB_SETTINGS if self.is_mariadb else MYSQL_SETTINGS),
            f"server_id={self.port}",
            *settings,
        ]
        super().__init__(self.directory / "log", cwd=directory, env=os.environ | {"TZ": "Europe/Berlin"})
        shutil.copytree(empty_data_directory(flavor), self.data)

    @property
    def version(self):
        return version_of(self.flavor)

    def command_line(self):
        places = [f"datadir={self.data}", f"port={self.port}", "socket=socket", "pid_file=pid", f"tmpdir={self.directory}"]
        return [find_server(self.flavor), "--no-defaults", *root_option(), *(f"--{line}" for line in (*places, *self.settings))]

    def is_ready(self):
        return self.query("SELECT 1")

    def kill(self):
        self.stop(signal.SIGKILL)

    def restart(self, how=signal.SIGTERM):
        self.stop(how)
        self.start()

    def url(self, database, user="cdc"):
        return f"mysql://{user}@127.0.0.1:{self.port}/{database}"

    def session(self, database=None):
        return Session(self.port, database)

    def query(self, *statements, database=None):
        """Runs the statements in one session, and returns their rows as psql prints them."""
        with self.session(database) as session:
            return session.query(*statements)

    def create_user(self, name="cdc", identified="BY ''", rights=CAPTURE_RIGHTS):
        """By default, a user with only the rights that a source needs."""
        self.query(f"CREATE USER {name} IDENTIFIED {identified}", f"GRANT {rights} ON *.* TO {name}")

    def gtids(self):
        """The transactions in the binlog: a GTID set of MySQL, or a position of MariaDB."""
        return self.query("SELECT @@gtid_binlog_pos" if self.is_mariadb else "SELECT @@global.gtid_executed")[0]

    def binlog_events(self):
        """The lines of SHOW BINLOG EVENTS for the newest file."""
        return self.query(f"SHOW BINLOG EVENTS IN '{self.query('SHOW BINARY LOGS')[-1].partition('|')[0]}'")

    def purge_binlog(self):
        """Starts a new file, and deletes all others. A file stays while it is read, or needed for crash recovery."""

        def purge():
            self.query(f"PURGE BINARY LOGS TO '{newest}'")
            return len(self.query("SHOW BINARY LOGS"))

        newest = self.query("FLUSH BINARY LOGS", "SHOW BINARY LOGS")[-1].partition("|")[0]
        eventually(purge, 1, what="the old binlog files to be deleted")

    def follow(self, primary):
        """Makes this server, which must be empty, a read-only replica."""
        if self.is_mariadb:
            change = f"MASTER TO master_host = '127.0.0.1', master_port = {primary.port}, master_user = 'root'"
            change += ", master_use_gtid = slave_pos"
        else:
            change = f"REPLICATION SOURCE TO source_host = '127.0.0.1', source_port = {primary.port}, source_user = 'root'"
            change += ", source_auto_position = 1"
        self.query("SET GLOBAL read_only = ON", f"CHANGE {change}", "START REPLICA")

    def promote(self):
        self.query("STOP REPLICA", "RESET REPLICA ALL", "SET GLOBAL read_only = OFF")


@contextlib.contextmanager
def running_mysql(*settings, flavor=FLAVOR):
    with temporary_directory() as directory:
        server = Mysql(directory, settings, flavor)
        try:
            server.start()
            yield server
        finally:
            server.kill()
