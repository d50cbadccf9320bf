"""DuckDB, polars, ConnectorX and ADBC, through the SQL listener."""

import datetime
import importlib
from decimal import Decimal
from pathlib import Path

from support.node import NodeTest
from support.pins import require_pinned

AT = datetime.datetime(2026, 3, 29, 12, 30, 0, 250000, tzinfo=datetime.UTC)
SETUP = """
    CREATE TABLE sales (id bigint PRIMARY KEY, shop text, total numeric(10,2), at timestamptz, day date,
        weight float8, paid boolean);
    CREATE MATERIALIZED VIEW per_shop AS
        SELECT shop, count(*) AS sales, sum(total)::numeric(12,2) AS total FROM sales GROUP BY shop;
    CREATE VIEW "Paid Sales" AS SELECT id, at, day, weight FROM sales WHERE paid"""
ROWS = """INSERT INTO sales VALUES (1, 'Köln', 10.50, '2026-03-29 12:30:00.25+00', '2026-03-29', 1.5, true),
    (2, 'Köln', 4.25, NULL, NULL, NULL, false), (3, NULL, NULL, NULL, NULL, NULL, NULL)"""
PER_SHOP = "SELECT * FROM per_shop ORDER BY shop NULLS LAST"
EXPECTED = [("Köln", 2, Decimal("14.75")), (None, 1, None)]


def load(package, module=None):
    require_pinned(package)
    return importlib.import_module(module or package)


class PostgresToolsTest(NodeTest):
    def setUp(self):
        self.node = self.start_node()
        self.node.query(SETUP, ROWS, "REFRESH MATERIALIZED VIEW per_shop")
        self.url = f"postgresql://me@127.0.0.1:{self.node.port + 3}/weir"
        self.pyarrow = load("pyarrow")

    def test_duckdb_attaches_the_database(self):
        """Property: DuckDB's extension lists and reads views. Fails if its catalog queries or its binary COPY are rejected."""
        extension = load("duckdb", "duckdb_extension_postgres_scanner")
        duckdb = importlib.import_module("duckdb")
        offline = {"autoinstall_known_extensions": False, "autoload_known_extensions": False}
        database = self.enterContext(duckdb.connect(config=offline))
        database.load_extension(str(next(Path(extension.__path__[0]).rglob("*.duckdb_extension"))))
        database.execute(f"ATTACH '{self.url}' AS weir (TYPE postgres, READ_ONLY); USE weir.public")
        self.assertEqual(database.sql("SHOW TABLES").fetchall(), [("Paid Sales",), ("per_shop",), ("sales",)])
        self.assertEqual(database.sql(PER_SHOP).fetchall(), EXPECTED)
        self.assertEqual(database.sql("SELECT count(*) FROM sales").fetchall(), [(3,)])
        self.assertEqual(database.sql("SELECT id FROM sales WHERE shop = 'Köln' AND total > 5").fetchall(), [(1,)])
        paid = database.sql('SELECT id, epoch_us("at"), day, weight FROM "Paid Sales"').fetchall()
        self.assertEqual(paid, [(1, int(AT.timestamp() * 1e6), AT.date(), 1.5)])
        self.assertEqual(database.sql(f"FROM postgres_query('weir', '{PER_SHOP}')").fetchall(), EXPECTED)

    def test_polars_reads_views(self):
        """Property: both engines of read_database_uri return a view's rows. Fails if a binary value or a type OID is wrong."""
        require_pinned("connectorx")
        require_pinned("adbc-driver-postgresql")
        polars = load("polars")
        for engine in ("connectorx", "adbc"):
            with self.subTest(engine):
                rows = polars.read_database_uri(PER_SHOP, self.url, engine=engine).rows()
                self.assertEqual([(shop, count, total and Decimal(total)) for shop, count, total in rows], EXPECTED)
                paid = polars.read_database_uri('SELECT * FROM "Paid Sales"', self.url, engine=engine)
                self.assertEqual(paid.rows(), [(1, AT, AT.date(), 1.5)])
                self.assertEqual(polars.read_database_uri("SELECT id FROM sales WHERE id < 0", self.url, engine=engine).height, 0)
        frame = polars.DataFrame({"id": [1, 2], "word": ["a", None]})
        frame.write_database("words", self.url, engine="adbc")
        self.assertEqual(self.node.query("SELECT * FROM words ORDER BY id"), ["1|a", "2|"])

    def test_adbc_writes_a_table(self):
        """Property: adbc_ingest creates, appends and replaces. Fails if a value changes, or a replaced table keeps rows."""
        adbc = load("adbc-driver-postgresql", "adbc_driver_postgresql.dbapi")
        arrow = self.pyarrow
        columns = {
            "id": arrow.array([1, 2], arrow.int64()),
            "Small": arrow.array([-3, None], arrow.int16()),
            "word": ["tab\tquote' ü", ""],
            "ratio": arrow.array([0.1, float("-inf")], arrow.float32()),
            "exact": [0.1 + 0.2, None],
            "flag": [True, None],
            "bytes": [b"\x00\xff", b""],
            "day": [AT.date(), None],
            "moment": arrow.array([AT, None], arrow.timestamp("us", "UTC")),
            "local": arrow.array([AT.replace(tzinfo=None), None], arrow.timestamp("us")),
            "clock": arrow.array([AT.time(), None], arrow.time64("us")),
            "numbers": arrow.array([[1, None], []], arrow.list_(arrow.int32())),
        }
        table = arrow.table(columns)
        connection = self.enterContext(adbc.connect(self.url))
        cursor = self.enterContext(connection.cursor())

        def stored():
            cursor.execute("SELECT * FROM loaded ORDER BY id")
            return cursor.fetch_arrow_table().to_pylist()

        first, second = table.to_pylist()
        self.assertEqual(cursor.adbc_ingest("loaded", table, mode="create"), 2)
        self.assertEqual(stored(), [first, second])
        cursor.adbc_ingest("loaded", table.slice(1), mode="append")
        cursor.adbc_ingest("loaded", table.slice(1), mode="create_append")
        self.assertEqual(stored(), [first, second, second, second])
        for _ in range(2):
            cursor.adbc_ingest("loaded", table.slice(0, 1), mode="replace", db_schema_name="public")
            self.assertEqual(stored(), [first])
        connection.commit()
        self.assertEqual(connection.adbc_get_table_schema("per_shop").names, ["shop", "sales", "total"])
        objects = connection.adbc_get_objects(db_schema_filter="public").read_all().to_pylist()
        names = [
            one["table_name"]
            for catalog in objects
            for schema in catalog["catalog_db_schemas"]
            for one in schema["db_schema_tables"]
        ]
        self.assertEqual(sorted(names), ["Paid Sales", "loaded", "per_shop", "sales"])
