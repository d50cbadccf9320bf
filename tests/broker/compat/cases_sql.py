"""psql against Weir's SQL listener, and queries of undeclared topics. Kafka has no equivalent."""

import signal
import subprocess

from harness import case
from sql_shop import COPIED, door, psql, shop

# Each psql listing command, with a line of its expected output if it has anything to list.
EMPTY = ["Af", "Ao", "Ap", "C", "D", "F", "Fd", "Fp", "Ft", "L", "O", "P", "Rp", "Rs", "X"]
EMPTY += ["c", "d", "dp", "et", "es", "ew", "eu", "l", "o", "x", "y"]
LISTS = {
    r"\l": "weir|weir|UTF8|C|C||libc|",
    r"\dn": "public|weir",
    r"\du": "weir|Superuser, Create role, Create DB, Replication, Bypass RLS|{}",
    r"\d": "public|per_customer|view|weir",
    r"\d+": "public|per_customer|view|weir|permanent||0 bytes|",
    r"\dv": "public|every_type|view|weir",
    r"\dv *.per_*": "public|per_customer|view|weir",
    r"\dp": "public|sales|view|||",
    r"\z sales": "public|sales|view|||",
    r"\d sales": "price|numeric(12,2)|||",
    r"\d per_customer": "last_sale|timestamp with time zone|||",
    r"\d+ every_type": "numbers|integer[]||||extended|",
    r"\sv per_customer": "CREATE OR REPLACE VIEW public.per_customer AS",
    r"\dS pg_class": "relname|name||not null|",
    r"\df now": "pg_catalog|now|timestamp with time zone||func",
    r"\da sum": "pg_catalog|sum|numeric|bigint|",
    r"\dTS numeric": "pg_catalog|numeric|",
    r"\dconfig timezone": "TimeZone|UTC",
    r"\db": "pg_default|weir|",
    r"\dA": "heap|Table",
    r"\dAc": "btree|bigint||int8_ops|yes",
    **dict.fromkeys((r"\d nothing", r"\dt", r"\dm", r"\di", r"\ds", r"\dE", r"\drds")),
    **dict.fromkeys(rf"\d{letters}" for letters in EMPTY),
}
LONG = "SELECT sum(a + b + c) FROM generate_series(1, 9999) a, generate_series(1, 9999) b, generate_series(1, 9999) c;\n"


@case()
def sql_psql_lists(t):
    r"""psql: every \d command lists the expected objects."""
    if t.is_kafka:
        return
    with shop(t):
        done = psql(t, "-At", input="".join(f"\\echo ==\n{command}\n" for command in LISTS))
    for (command, line), shown in zip(LISTS.items(), done.out.split("==\n")[1:], strict=True):
        assert shown == "" if line is None else line in shown.split("\n"), f"{command}: {shown}"
    others = [line for line in done.err.splitlines() if "Did not find any" not in line]
    assert not others, others


@case()
def sql_psql_tables(t):
    """psql: a table's description shows its PRIMARY KEY, DEFAULT and NOT NULL."""
    if t.is_kafka:
        return
    psql(t, "-c", "CREATE TABLE listed (id bigint, shop text, name text NOT NULL DEFAULT 'none', PRIMARY KEY (shop, id))")
    assert psql(t, "-Atc", r"\dt").out == "public|listed|table|weir\n"
    assert psql(t, "-Atc", r"\di").out == "public|listed_pkey|index|weir|listed\n"
    shown = psql(t, "-Ac", r"\d listed").out
    assert "name|text||not null|'none'\n" in shown, shown
    assert '"listed_pkey" PRIMARY KEY, btree (shop, id)\n' in shown, shown
    psql(t, "-c", "DROP TABLE listed")


@case()
def sql_psql_queries(t):
    """psql: FETCH_COUNT paging, \\gdesc, COPY, an aborted transaction, error codes, Ctrl-C."""
    if t.is_kafka:
        return
    with shop(t):
        pages = psql(t, "-At", "-v", "FETCH_COUNT=3", "-c", "SELECT id FROM sales ORDER BY id").out
        assert pages.split() == [str(number) for number in range(1, 11)], pages
        assert (
            psql(t, "-At", input="SELECT price, at FROM sales \\gdesc").out
            == "price|numeric(12,2)\nat|timestamp with time zone\n"
        )
        copy = "COPY (SELECT customer, worth, NULL AS nothing FROM per_customer ORDER BY 1) TO STDOUT WITH (FORMAT csv, HEADER)"
        assert psql(t, "-c", copy).out == COPIED
        script = "BEGIN;\nSELECT 1 / 0;\nSELECT 1;\nROLLBACK;\nSELECT 'goes on';\n"
        done = psql(t, "-At", "-v", "VERBOSITY=sqlstate", input=script)
        assert done.out.split("\n") == ["BEGIN", "ROLLBACK", "goes on", ""], done.out
        assert [line.split()[-1] for line in done.err.splitlines()] == ["22012", "25P02"], done.err
        t.until(lambda: "canceling statement due to user request" in said_after_interrupt(t))
        assert psql(t, "-Atc", "SELECT count(*) FROM sales").out.strip() == "10"


def said_after_interrupt(t):
    """psql's output after Ctrl-C. The signal may arrive before the query starts."""
    host, port = door(t)
    line = ["psql", "-X", "-h", host, "-p", port, "-U", "me", "-d", "weir"]
    with subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as program:
        program.stdin.write("\\echo ready\n" + LONG)
        program.stdin.flush()
        assert program.stdout.readline() == "ready\n"
        while program.poll() is None:
            program.send_signal(signal.SIGINT)
            try:
                program.wait(0.3)
            except subprocess.TimeoutExpired:
                assert t.left() > 1
        return program.stderr.read()


@case()
def sql_topics(t):
    """Undeclared topics by name: columns inferred from JSON, plain text, skipped records, LIMIT."""
    if t.is_kafka:
        return
    shop, notes = t.topic("shop", partitions=2), t.topic("notes")
    lines = [f'{{"userId": {user}, "price": {user}.50, "tags": ["a"]}}' for user in range(1, 6)]
    t.kcat("-P", "-t", shop, "-p", "1", input="\n".join([*lines, "no JSON"]))
    t.kcat("-P", "-t", notes, input="one\ntwo")
    asked = psql(t, "-Atc", f'SELECT * FROM topics."{shop}" LIMIT 2')
    assert asked.out.split("\n")[:2] == ['1|1.50|["a"]', '2|2.50|["a"]'], asked.out
    asked = psql(t, "-Atc", f'SELECT sum(price), max(userid) FROM topics."{shop}" AS s WHERE s.userid < 5')
    assert asked.out.strip() == "12.00|4", asked.out
    assert "skipped 1 record that does not match the source's schema; " in asked.err, asked.err
    assert psql(t, "-Atc", f'SELECT _offset, _value FROM topics."{notes}"').out.split() == ["0|one", "1|two"]
    part = (
        f"SELECT _offset FROM topics.\"{shop}\" WHERE _partition = 1 AND _offset >= 3 AND _timestamp > now() - INTERVAL '1 hour'"
    )
    assert psql(t, "-Atc", part).out.split() == ["3", "4"]
    assert psql(t, "-Atc", part.replace(">= 3", ">= 99")).out.split() == []
    declared = psql(t, "-Atc", f'SHOW CREATE SOURCE topics."{shop}"').out
    psql(t, "-Atc", declared)
    assert psql(t, "-Atc", f'SELECT count(*) FROM "{shop}"').out.strip() == "5"
    psql(t, "-Atc", f'DROP SOURCE "{shop}"')
    missing = psql(t, "-Atc", f'SELECT * FROM topics."{shop}s"', check=False)
    assert f'does not exist; did you mean "{shop}"' in missing.err, missing.err


@case()
def sql_catalog(t):
    """Quoted identifiers in psql's listings and information_schema; names as OIDs."""
    if t.is_kafka:
        return
    made = f"""
        CREATE SOURCE events (user_id bigint, price numeric(10,2)) WITH (topic = '{t.topic("shop")}', format = 'json');
        CREATE VIEW looks AS SELECT user_id, price FROM events WHERE price > 1;
        CREATE MATERIALIZED VIEW "price per user" AS SELECT user_id, sum(price) AS price FROM looks GROUP BY user_id;"""
    psql(t, "-Atc", made)
    assert "public|price per user|view|weir" in psql(t, "-Atc", r"\dv").out.split("\n")
    assert psql(t, "-Atc", r'\d "price per user"').out == "user_id|bigint|||\nprice|numeric|||\n"
    columns = "SELECT column_name, data_type FROM information_schema.columns WHERE table_name = 'price per user' ORDER BY 1"
    assert psql(t, "-Atc", columns).out.split() == ["price|numeric", "user_id|bigint"]
    missing = psql(t, "-Atc", "SELECT 'nope'::regclass", check=False)
    assert 'relation "nope" does not exist' in missing.err
    psql(t, "-Atc", "DROP SOURCE events CASCADE")
