"""The status of connector sinks in SQL, over HTTP and in the metrics, and who may see it."""

import base64
import json
import re
import urllib.error
import urllib.request

from support.node import NodeTest
from support.ports import free_ports
from support.secure_node import OwnedNode
from support.waiting import WAIT_SECONDS


def fetch(url, body=None, login=None):
    request = urllib.request.Request(url, body and body.encode())
    if login:
        request.add_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
    try:
        response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=WAIT_SECONDS)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.read().decode()


def unreachable_sink(port):
    """The tests reserve `port`, and nothing listens on it."""
    return f"CREATE SINK down FROM t WITH (connector = 'postgres', url = 'postgres://etl@127.0.0.1:{port}/reports')"


class SinkStatus(NodeTest):
    def test_status(self):
        """Property: SHOW CONNECTORS, GET /views and the metrics agree on the state, the lag, the counts and the error of each
        sink. Fails if one omits a value, or calls a sink that retries stopped."""
        node, port = self.start_node(), free_ports(1)
        lake = f"connector = 'lake', url = 'file://{node.work.resolve()}/lake', commit_interval = '10 ms'"
        lake += ", on_error = 'dead_letter'"
        node.query("CREATE TABLE t (at time)", unreachable_sink(port), f"CREATE SINK up FROM t WITH ({lake})")
        node.query("INSERT INTO t VALUES ('01:00'), ('02:00'), ('24:00')")  # Iceberg cannot store the last
        expected = [
            rf"down\|sink\|postgres\|retrying\|\d*\|\|3\|0\|0\|[^|]*{port}[^|]*\|20[^|]+\|20[^|]+",
            r"up\|sink\|lake\|running\|0\|\|0\|2\|1\|[^|]*24:00[^|]*\|20[^|]+\|",
        ]
        self.eventually(lambda: re.sub("\n".join(expected), "", "\n".join(node.query("SHOW CONNECTORS"))), "")
        warnings = node.psql("SHOW SINKS").stderr
        self.assertIn('sink "down" is retrying after an error: ', warnings)
        self.assertNotIn("stopped", warnings)
        self.assertIn('rows that the target has rejected: 1; see topic "up.dead"', warnings)

        objects = node.objects()
        fields = ("name", "state", "lag_records", "records")
        self.assertEqual([objects["down"]["connector"][field] for field in fields], ["postgres", "retrying", 3, 0])
        self.assertEqual([objects["up"]["connector"][field] for field in fields], ["lake", "running", 0, 2])
        self.assertEqual([objects[name]["dead_letters"] for name in ("down", "up")], [0, 1])
        self.assertIn(str(port), objects["down"]["connector"]["last_error"])

        metrics = fetch(node.url + "/metrics")
        for family, values in {
            "connector_up": "0 1",
            "connector_lag_records": "3 0",
            "connector_records_total": "0 2",
            "connector_errors_total": r"[1-9]\d* 1",
            "dead_letters_total": "0 1",
        }.items():
            found = [re.search(rf'^weir_{family}\{{.*"{name}".*}} (.*)', metrics, re.MULTILINE)[1] for name in ("down", "up")]
            self.assertRegex(" ".join(found), f"^{values}$", family)
        self.assertRegex(metrics, r'weir_connector_state\{name="down".*state="retrying"} 1')
        node.query("ALTER SINK down PAUSE")
        self.assertEqual(node.objects()["down"]["connector"]["state"], "paused")

    def test_redaction(self):
        """Property: a user who may not see a sink's definition learns neither its URL nor its errors, not even by causing a
        rebuild. Fails if any statement or route shows them."""
        server, port = self.new_node("super.users=User:admin", node_class=OwnedNode), free_ports(1)
        server.require_login()
        server.start()
        password = server.work / "password"
        password.write_text("a long test password")
        for user, *grants in (["admin"], ["alice", "--read", "t"]):
            server.command("user", "add", user, "--password-file", password, *grants)

        def call(user, path, body=None):
            return fetch(f"http://localhost:{server.port + 2}{path}", body, f"{user}:{password.read_text()}")

        def seen_by(user):
            statements = ("SHOW CONNECTORS", "SHOW SINKS", "SHOW CREATE down", "SHOW STATISTICS FOR down", "DESCRIBE down")
            return "".join([*(call(user, "/sql", text) for text in statements), call(user, "/views"), call(user, "/metrics")])

        self.assertIn("CREATE SINK", call("admin", "/sql", f"CREATE TABLE t (n int); {unreachable_sink(port)}"))
        self.eventually(lambda: "retrying" in call("admin", "/sql", "SHOW CONNECTORS"), True)
        self.assertEqual(json.loads(call("alice", "/sql", "SHOW CONNECTORS"))["results"][0]["rows"], [])
        self.assertNotIn(f":{port}", seen_by("alice"))
        server.command("acl", "allow", "alice", "read", "topic", "down")
        self.eventually(lambda: "retrying" in call("alice", "/sql", "SHOW CONNECTORS"), True)
        self.assertNotIn(f":{port}", seen_by("alice"))
        for permission in ("create", "delete"):
            server.command("acl", "allow", "alice", permission, "topic", "t")
        rebuilt = call("alice", "/sql", "CREATE OR REPLACE TABLE t (n int, note text)")
        self.assertIn("is rebuilt, and may delete", rebuilt)
        self.assertNotIn(f":{port}", rebuilt)
        server.command("acl", "allow", "alice", "alter", "topic", "down")
        self.eventually(lambda: f":{port}" in call("alice", "/sql", "SHOW CONNECTORS"), True)
