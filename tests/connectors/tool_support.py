"""Runs a client program against PostgreSQL and against Weir, which have the same objects."""

import os
import subprocess
from pathlib import Path

from support.node import Node
from support.postgres import PostgresTest
from support.waiting import WAIT_SECONDS

TOOLS = Path(__file__).resolve().parent / "tools"
TABLES = (
    "CREATE TABLE authors (id int PRIMARY KEY, name text NOT NULL, born date, active boolean NOT NULL DEFAULT true)",
    """CREATE TABLE posts (id bigint PRIMARY KEY, author_id int, title text NOT NULL, price numeric(10,2) DEFAULT 0,
        at timestamptz, tags text[], meta jsonb, token uuid, reading interval, score float8)""",
    "COMMENT ON TABLE posts IS 'Published posts'",
    "COMMENT ON COLUMN posts.price IS 'In euros'",
    "INSERT INTO authors VALUES (1, 'Ann', '1980-02-29', true), (2, 'Bob', NULL, false), (3, 'Çem', '2001-12-31', true)",
    """INSERT INTO posts VALUES
        (1, 1, 'Kafka basics', 10.50, '2026-03-28 23:30:00.25Z', '{kafka,sql}', '{"lang": "en", "stars": 5}',
            'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '5 minutes', 1.5),
        (2, 1, 'Joins', 4.25, '2026-03-29 12:00Z', '{sql}', '{"lang": "de", "stars": 2}', NULL, '1 day 2 hours', 0.25),
        (3, 2, E'50% off\\t"Streams"', 0, '2025-12-31 23:59:59Z', '{}', '{}', NULL, '30 seconds', -2),
        (4, NULL, 'Sinks', NULL, NULL, NULL, NULL, NULL, NULL, NULL)""",
    "CREATE VIEW paid_posts AS SELECT id, title, price FROM posts WHERE price > 0",
)
PER_AUTHOR = """VIEW per_author AS
    SELECT author_id, count(*) AS posts, sum(price)::numeric(12,2) AS total FROM posts WHERE author_id > 0 GROUP BY author_id"""
CONTENTS = ("SELECT * FROM authors ORDER BY id", "SELECT * FROM posts ORDER BY id", "SELECT * FROM per_author ORDER BY 1")


class ToolTest(PostgresTest):
    maxDiff = None
    node_class = Node

    def setUp(self):
        self.postgres = self.start_postgres()
        self.postgres.query("CREATE DATABASE weir", "CREATE ROLE me LOGIN SUPERUSER")
        # In PostgreSQL, only a plain view stays up to date.
        self.postgres.query("SET ROLE me", *TABLES, f"CREATE {PER_AUTHOR}", database="weir")
        self.node = self.start_node(node_class=self.node_class)
        self.node.query(*TABLES, f"CREATE MATERIALIZED {PER_AUTHOR}", "REFRESH MATERIALIZED VIEW per_author")
        self.ports = (self.postgres.port, self.node.port + 3)

    def output(self, *command, directory=None, **variables):
        """The lines that a program prints. It must report no failed step."""
        environment = os.environ | {"TZ": "UTC", "PYTHONDONTWRITEBYTECODE": "1"} | variables
        options = {"env": environment, "cwd": directory or self.node.work, "timeout": 5 * WAIT_SECONDS}
        done = subprocess.run(list(map(str, command)), capture_output=True, text=True, **options)
        self.assertTrue(done.returncode == 0 and "FAILED" not in done.stderr, f"{command}\n{done.stdout[-2000:]}\n{done.stderr}")
        return done.stdout.splitlines()

    def assert_same_rows(self, *queries):
        self.assertEqual(self.node.query(*queries), self.postgres.query(*queries, database="weir"))

    def compare(self, interpreter, program, **variables):
        """The program prints the same for both servers, and leaves the same rows."""
        expected, actual = (self.output(interpreter, TOOLS / program, port, "me", **variables) for port in self.ports)
        self.assertTrue(expected)
        self.assertEqual(actual, expected)
        self.node.query("REFRESH MATERIALIZED VIEW per_author")
        self.assert_same_rows(*CONTENTS)
