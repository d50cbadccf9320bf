"""An HTTP sink with format = 'bulk', and OpenSearch."""

import json
import os
import re
import shutil
import urllib.request
from pathlib import Path

from support.downloads import require_program
from support.node import NodeTest, temporary_directory
from support.pins import OPENSEARCH
from support.ports import free_ports
from support.server import ROOT

BULK_EXAMPLE = re.findall(r"^```sql\n(.*?)^```$", (ROOT / "docs/http-sink.md").read_text(), re.MULTILINE | re.DOTALL)[1]


class OpenSearch(NodeTest):
    def setUp(self):
        prefix = require_program(*OPENSEARCH).parents[1]
        home = next(prefix.rglob("config/opensearch.yml")).parents[1]
        work, port = Path(self.enterContext(temporary_directory())), free_ports(2)
        shutil.copytree(home / "config", work / "config")
        (work / "config/jvm.options").write_text(
            re.sub(r"(?m)^.*logs/.*$", "", (home / "config/jvm.options").read_text()).replace("1g", "512m")
        )
        options = {"path.data": work / "data", "path.logs": work / "logs", "http.port": port, "transport.port": port + 1}
        options |= {"discovery.type": "single-node", "cluster.routing.allocation.disk.threshold_enabled": "false"}
        environment = {"PATH": os.environ["PATH"], "OPENSEARCH_PATH_CONF": str(work / "config")}
        environment["OPENSEARCH_JAVA_HOME"] = str(prefix / "lib/jvm")
        # OpenSearch refuses to run as root.
        user = ["unshare", "--user", "--map-user=1000"] if os.getuid() == 0 else []
        command = [*user, home / "bin/opensearch", *(f"-E{name}={value}" for name, value in options.items())]
        self.start_program(command, port, env=environment)
        self.url = f"http://127.0.0.1:{port}"

    def call(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"{self.url}/{path}", data, {"Content-Type": "application/json"}, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)

    def documents(self, index, query="*"):
        self.call("POST", f"{index}/_refresh")
        found = self.call("POST", f"{index}/_search", {"size": 10000, "query": {"query_string": {"query": query}}})
        return {hit["_id"]: hit["_source"] for hit in found["hits"]["hits"]}

    def test_index_follows_a_table(self):
        """Fails if an update, a deletion or a document that OpenSearch rejects within a successful response is lost."""
        node = self.start_node()
        node.query(BULK_EXAMPLE.replace("http://search:9200", self.url))
        node.query("""INSERT INTO products SELECT n, 'hat', '{"size": 1}' FROM generate_series(1, 2000) n""")
        self.eventually(lambda: len(self.documents("products")), 2000, ignoring=OSError)
        node.query(
            "DELETE FROM products WHERE id > 2",
            "UPDATE products SET name = 'cap' WHERE id = 2",
            """INSERT INTO products VALUES (5000, 'bad', '{"size": "large"}'), (5001, 'good', NULL)""",
        )
        expected = {"1": "hat", "2": "cap", "5001": "good"}
        self.eventually(lambda: {key: one["name"] for key, one in self.documents("products").items()}, expected)
        self.eventually(
            lambda: [node.objects()["search"]["connector"][name] for name in ("state", "lag_records")], ["retrying", 1]
        )
        self.call("POST", "products/_close")
        node.query("""UPDATE products SET details = '{"size": 4.9}' WHERE id = 5000""", "DELETE FROM products WHERE id = 1")
        self.eventually(lambda: "index_closed_exception" in node.objects()["search"]["connector"]["last_error"])
        self.call("POST", "products/_open")
        self.eventually(lambda: set(self.documents("products")), {"2", "5000", "5001"}, ignoring=OSError)
        self.assertEqual(set(self.documents("products", "details.size:>4.5")), {"5000"})
        self.check_data_stream(node)

    def check_data_stream(self, node):
        """Fails if a data stream gets no rows, or if a fraction is cut off, also after a rollover or in an integer field."""
        self.call("PUT", "_index_template/logs", {"index_patterns": ["logs"], "data_stream": {}})
        self.call("PUT", "narrow", {"mappings": {"properties": {"rating": {"type": "long"}}}})
        node.query('CREATE TABLE ratings ("@timestamp" timestamptz, rating float8)')
        for name in ("logs", "narrow"):
            node.query(
                f"CREATE SINK {name} FROM ratings WITH (connector = 'http', url = '{self.url}/{name}/_bulk', format = 'bulk')"
            )
        for count, rating in enumerate((5, 4.9, 5, 4.9), 1):
            node.query(f"INSERT INTO ratings VALUES (now(), {rating})")
            self.eventually(lambda: len(self.documents("logs", "rating:>4.5")), count, ignoring=OSError)
            if count == 2:
                self.call("POST", "logs/_rollover")
        self.eventually(lambda: "cut off the fraction of 4.9" in (node.objects()["narrow"]["connector"]["last_error"] or ""))
