"""Users of the SQL listener: authentication, permissions, and views that run with their owner's permissions."""

import json
import os
import subprocess

from cases_security import SECURE, certificate
from harness import HERE, case
from sql_shop import door

PASSWORD = "of-the-user"


def add_user(t, name):
    t.weir("user", "add", name, "--password-file", "-", input=PASSWORD)


def allow(t, name, right, what):
    t.weir("acl", "allow", name, right, "topic", what)


def address(t, **options):
    """The connection settings for PostgreSQL clients. These brokers accept remote SQL clients, so they use TLS."""
    wanted = {"host": "localhost", "port": door(t)[1], "dbname": "weir", "sslmode": "verify-full", "sslrootcert": certificate(t)}
    return " ".join(f"{key}={value}" for key, value in {**wanted, **options}.items())


def ask(t, user, sql, password=PASSWORD, **options):
    """What psql prints, or its error."""
    environment = {**os.environ, "PGPASSWORD": password}
    line = ["psql", "-X", "-At", "-v", "VERBOSITY=verbose", "-d", address(t, user=user, **options), "-c", sql]
    done = t.run(line, env=environment, check=False)
    return done.out.strip() if done.returncode == 0 else done.err


@case(settings=SECURE)
def sql_login(t):
    """psql with verify-full, with and without channel binding; wrong password and unknown user look alike; the owner's socket."""
    if t.is_kafka:
        return
    add_user(t, "ann")
    for options in ({"channel_binding": "require"}, {"channel_binding": "disable"}, {"sslmode": "disable"}):
        assert ask(t, "ann", "SELECT current_user, session_user", **options) == "ann|ann", options
    wrong, nobody = ask(t, "ann", "SELECT 1", password="wrong"), ask(t, "eva", "SELECT 1")
    assert 'password authentication failed for user "ann"' in wrong, wrong
    assert nobody == wrong.replace("ann", "eva"), nobody
    owned = os.path.join(t.side.data, "state", "access")
    done = t.run(["psql", "-XAt", "-h", owned, "-p", door(t)[1], "-U", "me", "-d", "weir", "-w", "-c", "SELECT current_user"])
    assert done.out == "me\n", done.out
    done = t.run([t.side.program, "sql", "--data-dir", t.side.data, "-c", "SELECT 1 AS one"])
    assert done.out.split() == ["1"], done.out


@case(settings=SECURE)
def sql_session_ends(t):
    """An open psql session is terminated when its user is deleted."""
    if t.is_kafka:
        return
    add_user(t, "lou")
    line = ["psql", "-X", "-At", "-d", address(t, user="lou")]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(line, env={**os.environ, "PGPASSWORD": PASSWORD}, text=True, **pipes) as program:

        def answer():
            program.stdin.write("SELECT 'in';\n")
            program.stdin.flush()
            return program.stdout.readline().strip()

        assert answer() == "in"
        t.weir("user", "remove", "lou")
        t.until(lambda: answer() != "in")
        program.kill()


@case(settings=SECURE)
def sql_rights(t):
    """Users see and do only what their ACLs allow. A view pauses when its owner loses a permission, and resumes with it."""
    if t.is_kafka:
        return
    topic, hidden = t.topic("open"), t.topic("hidden")
    for name in (topic, hidden):
        t.kcat("-P", "-t", name, input='{"id": 1}\n{"id": 2}\n')
    for name in ("mia", "noa"):
        add_user(t, name)
    allow(t, "mia", "read", topic)
    allow(t, "mia", "all", "mia_*")
    assert ask(t, "mia", f'SELECT count(*) FROM topics."{topic}"') == "2"
    unseen = ask(t, "mia", f'SELECT * FROM topics."{hidden}"')
    absent = ask(t, "mia", f'SELECT * FROM topics."{hidden[:-1]}m"')
    assert "42P01" in unseen and unseen == absent.replace(f"{hidden[:-1]}m", hidden), (unseen, absent)
    assert "42501" in ask(t, "mia", "CREATE TABLE somebodys (id int)")
    made = f"""CREATE SOURCE mia_source (id int) WITH (topic = '{topic}');
        CREATE MATERIALIZED VIEW mia_count AS SELECT count(*) AS n FROM mia_source;"""
    assert ask(t, "mia", made) == "CREATE SOURCE\nCREATE MATERIALIZED VIEW"
    t.until(lambda: ask(t, "mia", "SELECT n FROM mia_count") == "2")

    assert ask(t, "noa", r"\d") == "" and ask(t, "noa", "SHOW VIEWS") == "SHOW"  # only the command tag
    assert "42P01" in ask(t, "noa", "SELECT * FROM mia_count")
    allow(t, "noa", "read", "mia_count")
    assert ask(t, "noa", "SELECT n FROM mia_count") == "2"
    assert topic not in ask(t, "noa", "SHOW CREATE mia_count")

    t.weir("acl", "remove", "mia", "read", "topic", topic)
    t.until(lambda: "-- paused: permission denied" in ask(t, "mia", "SHOW CREATE mia_count"))
    t.kcat("-P", "-t", topic, input='{"id": 3}\n')
    assert ask(t, "noa", "SELECT n FROM mia_count") == "2"
    allow(t, "mia", "read", topic)
    t.until(lambda: ask(t, "noa", "SELECT n FROM mia_count") == "3")


@case(smoke=False, settings=SECURE, needs="python")
def sql_login_python(t):
    """psycopg 3 and asyncpg authenticate over TLS; a wrong password has the right SQLSTATE."""
    if t.is_kafka:
        return
    add_user(t, "pia")
    program = [t.clients.get("python"), os.path.join(HERE, "clients", "sql", "log_in.py"), "localhost", door(t)[1]]
    found = json.loads(t.run([*program, "pia", PASSWORD, certificate(t)]).out)
    assert found == {"psycopg": "pia", "asyncpg": "pia"}, found
    found = json.loads(t.run([*program, "pia", "wrong", certificate(t)]).out)
    assert found == {"psycopg": "refused", "asyncpg": "28P01"}, found


@case(smoke=False, settings=SECURE, needs="jdbc")
def sql_login_jdbc(t):
    """pgjdbc authenticates over TLS with channel binding; a wrong password has the right SQLSTATE."""
    if t.is_kafka:
        return
    add_user(t, "jon")
    line = [*t.clients.get("jdbc"), "localhost", door(t)[1]]
    safe = ["sslmode=verify-full", "sslrootcert=" + certificate(t), "channelBinding=require"]
    assert t.run([*line, "user=jon", "password=" + PASSWORD, *safe]).out.strip() == "jon"
    assert t.run([*line, "user=jon", "password=wrong", *safe]).out.strip() == "28P01"
