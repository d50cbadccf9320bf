"""The generator of migrations on PostgreSQL. Even seeds use version 18."""

import migration_support
from migration_generator import Generator


class Migrations(migration_support.MigrationTest):
    schema = "public"

    def prepare(self, seed):
        self.generator = Generator(seed)
        self.server = self.target = self.start_postgres(major=None if seed % 2 else 18)
        self.connector = f"connector = 'postgres', url = '{self.server.url()}'"

    def run_in_origin(self, sql):
        self.server.query(f"BEGIN; {sql}; COMMIT")

    def origin_rows(self, tables):
        return self.rows(tables, "postgres")


Migrations.add_seeds(long_count=24)
