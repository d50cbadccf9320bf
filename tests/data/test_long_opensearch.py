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

    def documents(self, index):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        opener.open(urllib.request.Request(f"{self.url}/{index}/_refresh", method="POST")).close()
        with opener.open(f"{self.url}/{index}/_search?size=10000") as response:
            return {hit["_id"]: hit["_source"] for hit in json.load(response)["hits"]["hits"]}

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
        self.assertEqual([key for key, _ in node.sink_records("search.dead")], ["5000"])
