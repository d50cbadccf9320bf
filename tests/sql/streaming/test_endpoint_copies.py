"""The endpoints in the schema of a copy never reach the listener of endpoints."""

import base64
import copy
import json
import subprocess

import test_endpoints
from support.secure_node import AuthenticatingNode
from support.server import PSQL
from support.waiting import WAIT_SECONDS

REVENUE = "CREATE TABLE revenue (n int PRIMARY KEY); INSERT INTO revenue VALUES (7)"
READ = "AS SELECT * FROM public.revenue"
PUBLIC = f"WITH (access = 'public') {READ}"
LOGIN = {"Authorization": "Basic " + base64.b64encode(b"ann:secret").decode(), "Host": "localhost"}


class CopyTest(test_endpoints.EndpointTest):
    def setUp(self):
        self.start("SELECT 1", node_class=AuthenticatingNode)
        for statement in REVENUE.split(";"):
            self.node.query(statement)
        (self.node.work / "password").write_text("secret")
        self.node.command("user", "add", "ann", "--password-file", self.node.work / "password")
        self.node.query("CREATE SCHEMA dev; CREATE SCHEMA team")
        self.node.query("GRANT ALL ON SCHEMA dev TO ann; GRANT ALL ON SCHEMA team TO ann; GRANT SELECT ON revenue TO ann")
        self.eventually(lambda: self.errors_of("SELECT * FROM revenue"), "")
        self.developer = copy.copy(self.listener)
        self.developer.port = self.node.port + 2

    def errors_of(self, sql):
        address = f"host=127.0.0.1 port={self.node.port + 3} dbname=weir user=ann password=secret"
        return subprocess.run([PSQL, "-XAtq", address, "-c", sql], capture_output=True, text=True, timeout=WAIT_SECONDS).stderr

    def load(self, sql, parameters):
        """The response to what weir sql load -e sends."""
        url = f"http://localhost:{self.developer.port}/sql?{parameters}"
        command = ["curl", "-sS", "-w", " %{http_code}", "-u", "ann:secret", url, "-d", sql]
        return subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS).stdout

    def test_no_live_endpoint_among_copies(self):
        """Fails if a statement puts a live endpoint into a schema of copies, or a copy beside a live endpoint."""
        self.assertRegex(self.load(f"CREATE ENDPOINT draft {READ}", "schema=dev"), " 200$")
        self.assertEqual(self.errors_of(f"CREATE ENDPOINT team.live {READ}"), "")
        for statement in (
            f"CREATE ENDPOINT dev.direct {READ}",
            f"CREATE OR REPLACE ENDPOINT dev.direct {READ}",
            "ALTER ENDPOINT team.live SET SCHEMA dev",
        ):
            self.assertRegex(self.errors_of(statement), '(?s)schema "dev" holds a copy.*weir sql load --schema dev')
        self.assertIn("has the live endpoint", self.load(f"CREATE VIEW v {READ}", "schema=team"))
        self.assertEqual(self.errors_of(f"CREATE OR REPLACE ENDPOINT dev.draft {READ} WHERE n > 0"), "")
        self.assertEqual(self.errors_of("ALTER ENDPOINT dev.draft RENAME TO renamed"), "")
        self.assertEqual(self.developer.call("/endpoints/dev.renamed", headers=LOGIN), (200, {"rows": [{"n": 7}]}))
        for name in "direct", "live", "draft", "renamed":
            self.assertEqual(self.call(f"/dev/{name}", user=1), test_endpoints.NOT_FOUND)
        self.assertEqual(self.rows("/team/live", user=1), [{"n": 7}])
        self.assertNotIn("dev", json.dumps(self.call("/openapi.json", user=1)[1]))

    def test_public_endpoint_of_a_copy(self):
        """Fails if a developer cannot load a copy of a public endpoint, or can publish it."""
        self.assertRegex(self.load(f"CREATE ENDPOINT top {PUBLIC}", "schema=dev"), " 200$")
        self.assertEqual(self.developer.call("/endpoints/dev.top", headers=LOGIN), (200, {"rows": [{"n": 7}]}))
        self.assertEqual(self.developer.call("/endpoints/dev.top")[0], 401)
        self.assertIn("alter the cluster", self.load(f"CREATE ENDPOINT top {PUBLIC}", "schema=team&live=true"))
        self.assertIn("alter the cluster", self.errors_of("ALTER ENDPOINT dev.top SET SCHEMA team"))
        self.assertEqual([self.call(f"/{schema}/top") for schema in ("dev", "team")], [test_endpoints.NOT_FOUND] * 2)
        self.node.query("ALTER ENDPOINT dev.top SET SCHEMA team")
        self.assertEqual(self.rows("/team/top"), [{"n": 7}])
