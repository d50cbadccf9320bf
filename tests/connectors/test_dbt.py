"""A dbt project, with the profile of docs/postgres-tools.md."""

import importlib
import json
import os
import re
from pathlib import Path
from unittest import mock

from support.node import NodeTest
from support.pins import require_pinned

MANUAL = Path(__file__).resolve().parents[2] / "docs/postgres-tools.md"
PROJECT = {
    "dbt_project.yml": """
name: shop
profile: weir
flags: {send_anonymous_usage_stats: false}
models:
  +persist_docs: {relation: true, columns: true}
""",
    "seeds/countries.csv": "code,name\nde,Germany\nfr,France\n",
    "models/revenue.sql": """
        {{ config(materialized='materialized_view', indexes=[{'columns': ['total']}]) }}
        select country, sum(total) as total from {{ source('shop', 'orders') }} -- a comment
        group by 1""",
    "models/named.sql": "select name, total from {{ ref('revenue') }} join {{ ref('countries') }} on code = country",
    "models/report.sql": "{{ config(materialized='table') }} select * from {{ ref('named') }}",
    "models/schema.yml": """
sources:
  - {name: shop, schema: public, tables: [{name: orders}]}
models:
  - name: revenue
    description: Sales by country
  - name: report
    columns:
      - {name: name, description: The country's name, data_tests: [unique, not_null]}
""",
    "tests/small.sql": "select * from {{ ref('revenue') }} where total > 100",
}


class DbtTest(NodeTest):
    def dbt(self, *words):
        """Returns the status of each node of the project."""
        folder = str(self.project)
        options = ["--project-dir", folder, "--profiles-dir", folder, "--quiet", "--no-version-check"]
        done = importlib.import_module("dbt.cli.main").dbtRunner().invoke([*words, *options])
        self.assertIsNone(done.exception)
        return {one.node.name: str(one.status) for one in getattr(done.result, "results", [])}

    def build(self, *options):
        statuses = self.dbt("build", *options)
        self.assertEqual((len(statuses), set(statuses.values())), (7, {"success", "pass"}), statuses)

    def test_project(self):
        """Property: a project builds repeatedly, and only --full-refresh rebuilds a materialized view.

        Fails if a statement of dbt is rejected, if a table or a seed keeps old rows, or if a relation is left behind.
        """
        require_pinned("dbt-postgres")
        self.enterContext(mock.patch.dict(os.environ, DO_NOT_TRACK="1", DBT_SEND_ANONYMOUS_USAGE_STATS="false"))
        node = self.start_node()
        self.project = node.work / "project"
        profile = re.search(r"```yaml\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1]
        profile = profile.replace("localhost", "127.0.0.1").replace("5433", str(node.port + 3))
        for name, text in {**PROJECT, "profiles.yml": profile}.items():
            (self.project / name).parent.mkdir(parents=True, exist_ok=True)
            (self.project / name).write_text(text)
        node.query("CREATE TABLE orders (country text, total int)", "INSERT INTO orders VALUES ('de', 10), ('de', 5), ('fr', 1)")
        report = "SELECT * FROM report ORDER BY name"

        self.build()
        self.assertEqual(node.query(report), ["France|1", "Germany|15"])
        index = node.query("SHOW INDEXES")  # dbt gives every new index another name
        node.query("INSERT INTO orders VALUES ('fr', 2)")
        self.build()
        self.assertEqual((node.query(report), node.query("SHOW INDEXES")), (["France|3", "Germany|15"], index))
        model = self.project / "models/revenue.sql"
        model.write_text(model.read_text().replace("sum(total)", "2 * sum(total)"))
        self.build("--full-refresh")
        self.assertEqual(node.query(report), ["France|6", "Germany|30"])
        self.assertEqual(node.query("SHOW TABLES", "SHOW VIEWS"), ["countries", "orders", "report", "named", "revenue"])
        node.query("INSERT INTO orders VALUES ('fr', 100)", "REFRESH MATERIALIZED VIEW revenue")
        self.assertEqual(self.dbt("test", "--select", "small"), {"small": "fail"})
        self.dbt("docs", "generate")
        nodes = json.loads((self.project / "target/catalog.json").read_text())["nodes"]
        metadata = nodes["model.shop.revenue"]["metadata"]
        self.assertEqual((metadata["type"], metadata["comment"]), ("MATERIALIZED VIEW", "Sales by country"))
        self.assertEqual(nodes["model.shop.report"]["columns"]["name"]["comment"], "The country's name")
