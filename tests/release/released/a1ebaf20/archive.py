"""The database, the queries and the base class of the tests that are specific to these archives."""

import os
from pathlib import Path

from release.released.common.archive_case import ArchiveCase
from release.released.common.database import Database
from release.released.common.deployment import Deployment
from rounds import CONNECTOR_TOPICS, JOURNALED_VALUES, SOURCE_TOPICS, play, time_of

QUERIES = {
    "index": "SELECT id FROM latest WHERE k = 1",
    "comments": "SELECT description FROM pg_description WHERE objoid = 'items'::regclass",
    # After a restart, a view with a ttl on its keys may count too many late rows (docs/sql-streaming.md).
    "issues": "SELECT name, skipped_records, late_rows, failed_rows FROM weir.views"
    " WHERE skipped_records + late_rows + failed_rows > 0 AND name NOT IN ('expiring_groups', 'expiring_top')",
    "stopped": "SELECT name FROM weir.views WHERE state IN ('paused', 'stopped')",
    "spilled": "SELECT name FROM weir.views WHERE spilled_bytes > 0",
    "connectors": "SELECT name, state FROM weir.connectors",
}


class Shop(Database):
    slots = ("shop",)

    def create_tables(self):
        self.query(
            "CREATE TABLE orders (id bigint PRIMARY KEY, country text, total numeric(10,2))",
            "CREATE PUBLICATION shop FOR TABLE orders WITH (publish_via_partition_root = true)",
        )

    def change(self, round_):
        self.query(
            f"UPDATE orders SET total = total + 1.25, country = 'c' || (id + {round_}) % 3 WHERE id % 2 = 0;"
            f"DELETE FROM orders WHERE id % 10 = {round_};"
            f"INSERT INTO orders SELECT n, 'c' || n % 3, n * 1.5 FROM generate_series({round_}0, {round_}5) AS n"
        )


class Release(Deployment):
    folder = Path(__file__).resolve().parent
    database_class = Shop
    queries = QUERIES
    play = play


class ReleaseCase(ArchiveCase):
    def setUp(self):
        self.empty_topics = SOURCE_TOPICS + CONNECTOR_TOPICS

    def open(self, name, node_count):
        deployment = self.unpack(Release(node_count), name, time_of(1, 3))
        # tar rounds times down, and a file source does not recognize a copy that is older than its position.
        log = deployment.work / "files/app.log"
        os.utime(log, (0, log.stat().st_mtime + 1))
        return deployment

    def check_journal(self):
        self.assertEqual([value for _, value in self.records("journaled")], JOURNALED_VALUES)
