"""SQL sessions through psql and psycopg: error positions, prepared statements, settings, read-only transactions, cancellation."""

import base64
import contextlib
import http.client
import json
import os
import re
import socket
import ssl
import struct
import subprocess

from cases_security import SECURE, certificate
from cases_sql_access import PASSWORD, add_user, address, allow, ask
from harness import HERE, case
from sql_shop import door, psql, same

ENDLESS = "SELECT sum(a + b + c) FROM generate_series(1, 30000) a, generate_series(1, 30000) b, generate_series(1, 30000) c"
SLEEP = "SELECT pg_sleep(600)"


def results(t, *messages, options=""):
    """Sends each Query message in one session. Returns the rows and then the SQLSTATEs of errors and warnings."""
    arguments = [word for message in messages for word in ("-c", message)]
    done = psql(t, "-qAt", "-v", "VERBOSITY=sqlstate", *arguments, check=False, env={**os.environ, "PGOPTIONS": options})
    return done.out.split("\n")[:-1] + [line.split()[-1] for line in done.err.splitlines()]


@contextlib.contextmanager
def background(target, *arguments):
    """A psql that is killed at the end."""
    line = ["psql", "-XqAt", "-v", "VERBOSITY=sqlstate", "-d", target, *arguments]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(line, env={**os.environ, "PGPASSWORD": PASSWORD}, text=True, **pipes) as program:
        try:
            yield program
        finally:
            program.kill()


def named(t, application):
    host, port = door(t)
    return f"host={host} port={port} user=me dbname=weir application_name={application}"


def web(t):
    """A connection to the HTTP listener that the broker's log names."""
    with open(os.path.join(t.side.folder, "weir.log"), encoding="utf-8") as log:
        scheme, port = re.findall(r"SQL \S+, (https?)://\S*:(\d+)", log.read())[-1]
    if scheme == "http":
        return http.client.HTTPConnection("localhost", int(port), timeout=t.left())
    return http.client.HTTPSConnection(
        "localhost", int(port), timeout=t.left(), context=ssl.create_default_context(cafile=certificate(t))
    )


def active(t, application):
    """The queries that sessions of this application are running."""
    return results(t, f"SELECT query FROM pg_stat_activity WHERE application_name = '{application}' AND state = 'active'")


@case()
def sql_error_positions(t):
    """psql places its caret under the error, also in a later statement, after non-ASCII text, and in a nested query."""
    if t.is_kafka:
        return
    for message in (
        "SELECT oops",
        "SELECT 'żółć'; /* ż */ SELECT 1,\n  'ó', oops",
        "BEGIN; DECLARE c CURSOR FOR SELECT oops",
        "SELECT 1; COPY (SELECT oops) TO STDOUT",
        "COPY oops TO STDOUT",
        "PREPARE p (int) AS SELECT $1 + oops",
        "PREPARE p (int, oops) AS SELECT $1",
        "PREPARE p (int, int) AS SELECT $1; EXECUTE p(1, 2 + oops)",
        "SELECT 1; BEGIN READ ONLY oops",
    ):
        error = psql(t, "-c", message, check=False, env={**os.environ, "PGCLIENTENCODING": "UTF8"}).err
        shown = re.search(r"^(LINE \d+: .*)\n( *)\^$", error, re.MULTILINE)
        assert shown and shown[1][len(shown[2]) :].startswith("oops") and error.count("^") == 1, (message, error)
    assert re.search(r"^HINT: .*length", psql(t, "-c", "SELECT lenght('a')", check=False).err, re.MULTILINE)


@case()
def sql_protocol_negotiation(t):
    """A client that requests protocol 3.2 and an unknown extension is offered 3.0, as a full version number."""
    if t.is_kafka:
        return
    host, port = door(t)
    startup = struct.pack(">hh", 3, 2) + b"user\0me\0_pq_.new\0on\0\0"
    offer = b"v" + struct.pack(">ihhi", 21, 3, 0, 1) + b"_pq_.new\0"
    with socket.create_connection((host, int(port)), t.left()) as connection, connection.makefile("rb") as incoming:
        connection.sendall(struct.pack(">i", len(startup) + 4) + startup)
        assert incoming.read(len(offer) + 9) == offer + b"R" + struct.pack(">ii", 8, 0)


@case()
def sql_prepared_statements(t):
    """PREPARE, EXECUTE and DEALLOCATE, with declared and inferred types; arguments cannot see the statement's columns."""
    if t.is_kafka:
        return
    series = "PREPARE p (int) AS SELECT n * $1, $2 || '!' FROM generate_series(1, 2) n"
    assert results(t, series, "EXECUTE p(2 + 1, 'it''s')", "EXECUTE p(NULL, '$1')") == ["3|it's!", "6|it's!", "|$1!", "|$1!"]
    assert results(t, series, "SELECT name, from_sql, parameter_types[1]::regtype FROM pg_prepared_statements") == ["p|t|integer"]
    mistakes = [series, "EXECUTE p(1)", "EXECUTE p('x', 'y')", "EXECUTE p(n, 'y')", "DEALLOCATE p", "EXECUTE p(1, 'y')"]
    assert results(t, series, *mistakes, "PREPARE q AS DROP TABLE t") == ["42P05", "42601", "22P02", "42703", "26000", "42601"]
    table = ["CREATE TABLE prepared (id int, note text)", "PREPARE add AS INSERT INTO prepared VALUES ($1, $2)"]
    assert results(t, *table, "EXECUTE add(1, 'a')", "SELECT * FROM prepared", "DROP TABLE prepared") == ["1|a"]


@case()
def sql_read_only(t):
    """Every way to make a transaction read-only rejects every kind of change, and still allows queries."""
    if t.is_kafka:
        return
    psql(t, "-c", "CREATE TABLE guarded (id int PRIMARY KEY, n int)", "-c", "INSERT INTO guarded VALUES (1, 1)")
    for way in (
        "BEGIN READ ONLY",
        "START TRANSACTION ISOLATION LEVEL READ COMMITTED, READ ONLY",
        "BEGIN; SET TRANSACTION READ ONLY",
        "BEGIN; SET transaction_read_only = on",
        "BEGIN READ ONLY; COMMIT AND CHAIN",
        "BEGIN READ ONLY; RESET ALL; SET default_transaction_read_only = off",
        "SET default_transaction_read_only TO true",
        "SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY",
        "SELECT 1 WHERE set_config('default_transaction_read_only', 'on', false) = ''",
    ):
        assert results(t, way, "SELECT n FROM guarded", "DELETE FROM guarded") == ["1", "25006"], way
    changes = ["INSERT INTO guarded VALUES (2, 2)", "UPDATE guarded SET n = 2", "DROP TABLE guarded", "CREATE TABLE more (a int)"]
    changes += ["PREPARE d AS DELETE FROM guarded; EXECUTE d", "SHOW TABLES; DROP TABLE guarded"]
    assert results(t, *changes, options="-c default_transaction_read_only=on") == ["25006"] * len(changes)
    assert results(t, "BEGIN READ ONLY", "SELECT 1", "SET TRANSACTION READ WRITE") == ["1", "25001"]
    assert results(t, "BEGIN READ ONLY", "COMMIT", "UPDATE guarded SET n = n + 1", "SELECT * FROM guarded") == ["1|2"]
    assert results(t, "BEGIN READ WRITE", "DROP TABLE guarded", "ROLLBACK", options="-c default_transaction_read_only=on") == [
        "01000"
    ]


@case()
def sql_settings(t):
    """statement_timeout in each spelling; the scope of SET and SET LOCAL; unsupported settings are reported."""
    if t.is_kafka:
        return
    for way in (
        "SET statement_timeout = 200",
        "SET SESSION statement_timeout TO '0.2 s'",
        "BEGIN; SET LOCAL statement_timeout = '200ms'",
        "SELECT 1 WHERE set_config('statement_timeout', '200', false) = ''",
    ):
        assert results(t, way, SLEEP) == ["57014"], way
    assert results(t, SLEEP, ENDLESS, options="--statement-timeout=200") == ["57014", "57014"]
    show = "SELECT current_setting('statement_timeout')"
    local = ["SET statement_timeout = '1h'", "BEGIN", "SET LOCAL statement_timeout = '2h'", show, "COMMIT", show]
    undone = ["BEGIN", "SET statement_timeout = '3h'", "ROLLBACK", show, "RESET statement_timeout", show]
    assert results(t, *local, *undone, options="-c statement_timeout=4h") == ["2h", "1h", "1h", "4h"]
    zones = ["SET timezone = 'UTC'", "SET TIME ZONE 'Europe/Berlin'", "SHOW timezone"]
    rejected = ["SET statement_timeout = 'soon'", "SET DateStyle = 'German'", "SET statment_timeout = 1"]
    assert results(t, *zones, *rejected) == ["Europe/Berlin", "22023", "0A000", "42704"]
    with background(named(t, "idler") + " options=--idle_in_transaction_session_timeout=200") as idler:
        idler.stdin.write("BEGIN;\n\\echo begun\n")
        idler.stdin.flush()
        assert idler.stdout.readline() == "begun\n"
        t.until(lambda: results(t, "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'idler'") == ["0"])


@case()
def sql_statement_size(t):
    """The size limit applies to each statement, not to the message that carries them."""
    if t.is_kafka:
        return
    large = f"SELECT length('{'x' * (3 << 20)}')"
    assert psql(t, "-At", input=f"{large} \\; {large};").out.split() == [str(3 << 20)] * 2
    assert "54000" in psql(t, "-v", "VERBOSITY=sqlstate", input=f"SELECT length('{'x' * (5 << 20)}');").err


@case()
def sql_query_ends_with_client(t):
    """A query and an INSERT ... SELECT end when their psql or HTTP client disconnects, and no row is written."""
    if t.is_kafka:
        return
    psql(t, "-c", "CREATE TABLE abandoned (n bigint)")
    for sql in (ENDLESS, f"INSERT INTO abandoned {ENDLESS}", "INSERT INTO abandoned SELECT 1 FROM pg_sleep(600)"):
        with background(named(t, "leaver"), "-c", sql):
            t.until(lambda sql=sql: active(t, "leaver") == [sql])
        t.until(lambda: active(t, "leaver") == [])
        for path in ("/sql", "/api/query"):
            with contextlib.closing(web(t)) as connection:
                connection.request("POST", path, sql)
                t.until(lambda sql=sql: active(t, "HTTP") == [sql])
            t.until(lambda: active(t, "HTTP") == [])
    assert results(t, "SELECT count(*) FROM abandoned", "DROP TABLE abandoned") == ["0"]


@case()
def sql_cancel_and_terminate(t):
    """pg_cancel_backend ends the query, pg_terminate_backend the session; only rows that the query returns are signalled."""
    if t.is_kafka:
        return
    theirs = "FROM pg_stat_activity WHERE application_name = 'sleeper'"
    with background(named(t, "sleeper"), "-c", SLEEP, "-c", "SELECT 'alive'", "-c", "SELECT pg_sleep(601)") as sleeper:
        t.until(lambda: active(t, "sleeper") == [SLEEP])
        harmless = [
            f"SELECT pg_terminate_backend(pid) {theirs} AND pid NOT IN (SELECT pid FROM pg_stat_activity)",
            f"SELECT CASE WHEN pid < 0 THEN pg_terminate_backend(pid) END {theirs}",
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity ORDER BY pid DESC LIMIT 1",
            "CREATE VIEW killer AS SELECT pg_terminate_backend(1)",
        ]
        found = results(t, *harmless)
        assert found[:2] == ["", "0A000"] and len(found) == 3, found
        assert results(t, f"SELECT pg_cancel_backend(pid) {theirs}", "SELECT pg_cancel_backend(0)") == ["t", "f", "01000"]
        t.until(lambda: active(t, "sleeper") == ["SELECT pg_sleep(601)"])
        assert results(t, f"SELECT count(*) FROM (SELECT pg_terminate_backend(pid) {theirs}) AS ended") == ["1"]
        said = sleeper.communicate(timeout=t.left())[0]
        assert re.search(r"57014.*57P01", said, re.DOTALL) and "alive" in said, said
    assert results(t, "SELECT pg_cancel_backend(pg_backend_pid())", "SELECT pg_sleep(0.01), 1") == ["|1", "57014"]


@case(settings=SECURE)
def sql_session_permissions(t):
    """Users see and signal only their own sessions unless they may alter the cluster; a cursor ends with its permission."""
    if t.is_kafka:
        return
    topic = t.topic("paged")
    t.kcat("-P", "-t", topic, input='{"id": 1}\n{"id": 2}\n')
    for name in ("uma", "vic"):
        add_user(t, name)
    allow(t, "uma", "read", topic)
    hers = "FROM pg_stat_activity WHERE application_name = 'hers'"
    with background(address(t, user="uma", application_name="hers")) as session:

        def reply(sql):
            session.stdin.write(sql + "\n")
            session.stdin.flush()
            return session.stdout.readline().split()[-1]

        assert reply(f'DECLARE c CURSOR WITH HOLD FOR SELECT id FROM topics."{topic}" ORDER BY id; FETCH c;') == "1"
        assert ask(t, "uma", f"SELECT usename, state, query {hers}") == "uma|idle|FETCH c;"
        assert ask(t, "vic", f"SELECT usename, state, query {hers}") == "uma||<insufficient privilege>"
        for function in ("pg_cancel_backend", "pg_terminate_backend"):
            assert "42501" in ask(t, "vic", f"SELECT {function}(pid) {hers}")
        t.weir("acl", "remove", "uma", "read", "topic", topic)
        t.until(lambda: "ERROR" in ask(t, "uma", f'SELECT id FROM topics."{topic}"'))
        assert [reply("FETCH c;"), reply("FETCH c;")] == ["42501", "55000"]
        t.weir("acl", "allow", "vic", "alter", "cluster")
        t.until(lambda: ask(t, "vic", f"SELECT query {hers}") == "FETCH c;")
        assert ask(t, "vic", f"SELECT pg_terminate_backend(pid) {hers}") == "t"
        t.until(lambda: ask(t, "vic", f"SELECT count(*) {hers}") == "0")


@case(settings=SECURE)
def sql_http_query_ends_with_permission(t):
    """A running POST /api/query fails once its user may no longer read the topic."""
    if t.is_kafka:
        return
    topic = t.topic("streamed")
    t.kcat("-P", "-t", topic, input='{"id": 1}\n')
    add_user(t, "wes")
    allow(t, "wes", "read", topic)
    assert ask(t, "wes", f'SELECT id FROM topics."{topic}"') == "1"
    login = {"Authorization": "Basic " + base64.b64encode(f"wes:{PASSWORD}".encode()).decode()}
    with contextlib.closing(web(t)) as connection:
        connection.request("POST", "/api/query", f'{SLEEP} FROM topics."{topic}"', login)
        response = connection.getresponse()
        assert "columns" in json.loads(response.readline())
        t.weir("acl", "remove", "wes", "read", "topic", topic)
        assert json.loads(response.read().splitlines()[-1])["sqlstate"] == "42501"


@case(smoke=False, needs="python")
def sql_sessions_psycopg(t):
    """psycopg 3: 65,535 parameters, error positions with parameters, read-only connections, PREPARE by the extended protocol."""
    if t.is_kafka:
        return
    done = t.run([t.clients.get("python"), os.path.join(HERE, "clients", "sql", "sessions.py"), *door(t)])
    wanted = {
        "rows": [21845, 65535],
        "in": [21844],
        "positions": ["oops", "$2"],
        "read-only": "25006",
        "prepared": [42],
        "timeout": "57014",
    }
    same(json.loads(done.out), wanted)
