"""The generator of migrations on MariaDB or MySQL. With even seeds, the server compresses its binlog."""

from collections import Counter
from decimal import Decimal

import migration_support
from mysql_migration_generator import KINDS, MysqlGenerator
from support.mysql import IS_MARIADB, running_mysql

COMPRESSION = "log_bin_compress=ON" if IS_MARIADB else "binlog_transaction_compression=ON"


def as_in_target(kind, text):
    """The text of comparable() for a value of MySQL."""
    if text is None or kind in ("text", "date"):
        return text or ""
    return text.rstrip("0").rstrip(".") if kind == "timestamp" else f"{Decimal(text).normalize():f}"


class Migrations(migration_support.MigrationTest):
    schema = "shop"

    def prepare(self, seed):
        self.generator, self.target = MysqlGenerator(seed), self.start_postgres()
        self.server = self.show_log_on_failure(self.enterContext(running_mysql(*[COMPRESSION] * (seed % 2 == 0))))
        self.server.create_user()
        self.server.query("CREATE DATABASE shop")
        self.connector = f"connector = 'mysql', url = '{self.server.url('shop')}'"

    def run_in_origin(self, sql):
        self.server.query(f"SET autocommit = OFF, sql_mode = ''; {sql}; COMMIT", database="shop")

    def target_type(self, kind):
        return KINDS[kind].in_weir

    def origin_rows(self, tables):
        lines = Counter()
        with self.server.session("shop") as session:
            for table in tables:
                kinds = [self.target_type(kind) for kind in table.captured().values()]
                rows = session.rows(f"SELECT {', '.join(table.captured())} FROM {table.name}")
                lines.update("|".join([table.name, *map(as_in_target, kinds, row, strict=True)]) for row in rows)
        return lines


Migrations.add_seeds(long_count=8)
