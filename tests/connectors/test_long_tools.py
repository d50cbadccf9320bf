"""Further PostgreSQL tools, compared with PostgreSQL."""

import re
from pathlib import Path

from support.downloads import node_modules
from support.pins import python_with
from support.secure_node import AuthenticatingNode
from tool_support import TOOLS, ToolTest

MANUAL = Path(__file__).resolve().parents[2] / "docs/postgres-tools.md"
DBT = {
    "dbt_project.yml": """
name: blog
profile: weir
flags: {send_anonymous_usage_stats: false}
seeds: {+schema: raw}
""",
    "seeds/cities.csv": "author_id,city\n1,Köln\n2,Lyon\n",
    "models/paid.sql": "{{ config(schema='staging') }} select * from public.posts where price >= 0",
    "models/live.sql": """
        {{ config(schema='marts', materialized='materialized_view', grants={'select': ['finance']}) }}
        select author_id, max(price) as highest from public.posts group by 1""",
    "models/report.sql": """
        {{ config(schema='marts', materialized='table', grants={'select': var('readers')}) }}
        select city, sum(price) as total from {{ ref('paid') }} join {{ ref('cities') }} using (author_id) group by 1""",
}
SQLMESH = {
    "seeds/cities.csv": DBT["seeds/cities.csv"],
    "models/cities.sql": "MODEL (name blog.cities, kind SEED (path '../seeds/cities.csv'), columns (author_id int, city text));",
    "models/dated.sql": """
        MODEL (name blog.dated, kind INCREMENTAL_BY_TIME_RANGE (time_column posted), start '2025-12-01');
        SELECT id::bigint, author_id::int, price::numeric(10,2), at::timestamptz AS posted FROM public.posts
        WHERE at BETWEEN @start_tstz AND @end_tstz""",
    "models/report.sql": """
        MODEL (name blog.report, kind FULL, description 'Sales by city', audits (unique_values(columns := (city))));
        SELECT c.city, sum(d.price)::numeric(12,2) AS total FROM blog.dated d JOIN blog.cities c USING (author_id) GROUP BY 1""",
    "models/best.sql": "MODEL (name blog.best, kind VIEW); SELECT city, total FROM blog.report WHERE total > 1",
}
NEW_POST = "INSERT INTO posts (id, author_id, title, price, at) VALUES (5, 2, 'Late', 7, '2026-03-30 08:00Z')"


class LibraryTest(ToolTest):
    """Property: each one describes, reads and writes as on PostgreSQL. Fails if a statement is rejected or a value differs."""

    def compare_node(self, program):
        self.compare("node", program, NODE_PATH=str(node_modules("data-tools", TOOLS)))

    def test_ibis(self):
        self.compare(python_with("ibis"), "with_ibis.py")

    def test_pandas(self):
        self.compare(python_with("pandas"), "with_pandas.py")

    def test_typeorm(self):
        self.compare_node("with_typeorm.js")

    def test_drizzle(self):
        self.compare_node("with_drizzle.js")

    def test_sequelize(self):
        self.compare_node("with_sequelize.js")


class NodeWithAdministrator(AuthenticatingNode):
    """Roles need authentication."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.overrides.append("super.users=User:ANONYMOUS;User:me")


class ProjectTest(ToolTest):
    node_class = NodeWithAdministrator

    def write_projects(self, files, configuration):
        """A folder for each server. The file `configuration` is the manual's example."""
        example = re.search(rf"`{configuration}`:\n\n```yaml\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1]
        (self.node.work / "password").write_text("secret")
        self.node.command("user", "add", "me", "--password-file", self.node.work / "password")
        self.projects = [self.node.work / str(port) for port in self.ports]
        for project in self.projects:
            settings = example.replace("localhost", "127.0.0.1").replace("5433", project.name).replace('""', "secret")
            for name, text in {**files, configuration: settings}.items():
                (project / name).parent.mkdir(parents=True, exist_ok=True)
                (project / name).write_text(text)

    def execute(self, *statements):
        self.postgres.query(*statements, database="weir")
        self.node.query(*statements)

    def test_dbt_schemas_and_grants(self):
        """Property: models are built in custom schemas, and the second run changes their rows and their grants.

        Fails if dbt cannot list a schema or read the grants, or if a relation is left behind.
        """
        self.write_projects(DBT, "profiles.yml")
        self.execute("CREATE ROLE finance", "CREATE ROLE sales")
        objects = "SELECT schemaname, tablename FROM pg_tables WHERE schemaname LIKE 'public\\_%' ORDER BY 1, 2"
        grants = """SELECT grantee FROM information_schema.role_table_grants
            WHERE table_name = 'report' AND privilege_type = 'SELECT' AND grantee NOT IN ('me', 'weir')"""
        for reader in ("finance", "sales"):
            for project in self.projects:
                options = ("--project-dir", project, "--profiles-dir", project, "--vars", f"readers: [{reader}]")
                self.output(
                    python_with("dbt-postgres").with_name("dbt"), "build", "--no-version-check", *options, DO_NOT_TRACK="1"
                )
            self.execute("REFRESH MATERIALIZED VIEW public_marts.live")
            self.assertEqual(self.node.query(grants), [reader])
            self.assert_same_rows(
                objects, grants, *(f"SELECT * FROM public_marts.{name} ORDER BY 1" for name in ("live", "report"))
            )
            self.execute(NEW_POST.replace("(5,", f"({len(reader)},"))

    def test_sqlmesh_environments(self):
        """Property: a changed model reaches `dev` first and `prod` with the next plan, and later runs add new rows to both.

        Fails if a statement is rejected, if a run keeps replaced rows, or if an environment reads the other's tables.
        """

        def sqlmesh(day, *words):
            for project in self.projects:
                program = python_with("sqlmesh").with_name("sqlmesh")
                variables = {"HOME": str(project), "SQLMESH__DISABLE_ANONYMIZED_ANALYTICS": "true", "MAX_FORK_WORKERS": "1"}
                variables["PGOPTIONS"] = "-c weir.default_append_only=off"
                time = ("--execution-time", day, "--auto-apply", "--no-prompts")
                self.output(program, "--paths", project, "plan", *words, *time, directory=project, **variables)

        def totals(schema):
            self.assert_same_rows(*(f"SELECT * FROM {schema}.{name} ORDER BY 1" for name in ("report", "best")))
            return self.node.query(f"SELECT total FROM {schema}.report ORDER BY city")

        self.write_projects(SQLMESH, "config.yaml")
        sqlmesh("2026-03-30")
        for project in self.projects:
            (project / "models/report.sql").write_text(SQLMESH["models/report.sql"].replace("sum(d.price)", "sum(2 * d.price)"))
        sqlmesh("2026-03-30", "dev")
        self.assertEqual((totals("blog"), totals("blog__dev")), (["14.75", "0.00"], ["29.50", "0.00"]))
        self.execute(NEW_POST)
        sqlmesh("2026-03-31", "dev", "--run")
        self.assertEqual((totals("blog"), totals("blog__dev")), (["14.75", "0.00"], ["29.50", "14.00"]))
        self.execute("UPDATE posts SET price = 1 WHERE id = 2")
        sqlmesh("2026-03-31")
        sqlmesh("2026-03-31", "--restate-model", "blog.dated")
        self.assertEqual(totals("blog"), ["23.00", "14.00"])
