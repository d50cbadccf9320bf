"""The captured tables, and their changes in each round."""

from release.released.common.database import Database

# It is stored out of line, so the WAL omits it from an update of another column.
LARGE_TEXT = "(SELECT string_agg(md5({} || '-' || i), '') FROM generate_series(1, 100) AS i)"
TABLES = {
    "orders": "id bigint, country text, total numeric(10,2), email text",
    "prices": "id int, price numeric(10,2), memo text",
    "stock": "id int, amount int",
    "limits": "id int, credit int",
    "accounts": "id int, balance int, memo text",
}


class Shop(Database):
    slots = ("shop", "ledger")

    def create_tables(self):
        self.define(
            1,
            *(f"CREATE TABLE {name} ({columns})" for name, columns in TABLES.items()),
            *(f"ALTER TABLE {name} ADD PRIMARY KEY (id)" for name in TABLES),
            "CREATE TABLE clicks (page text); ALTER TABLE clicks REPLICA IDENTITY FULL",
            "CREATE PUBLICATION shop FOR TABLE orders, prices, stock, limits, clicks WITH (publish_via_partition_root = true)",
            "CREATE PUBLICATION ledger FOR TABLE accounts WITH (publish_via_partition_root = true)",
        )
        self.query(
            "INSERT INTO orders VALUES (100, 'c0', 1, 'secret')",
            f"INSERT INTO prices SELECT n, n + 0.5, {LARGE_TEXT.format('n')} FROM generate_series(0, 2) AS n",
            "INSERT INTO stock SELECT n, n + 1 FROM generate_series(0, 2) AS n",
            "INSERT INTO limits VALUES (1, 10), (2, 10)",
            f"INSERT INTO accounts SELECT n, n, {LARGE_TEXT.format('n')} FROM generate_series(0, 2) AS n",
        )

    def change(self, round_):
        if round_ == 1:
            self.define(3, "ALTER TABLE stock RENAME amount TO hidden")
        if round_ == 2:
            self.define(4, "ALTER TABLE stock RENAME hidden TO amount")
        self.query(
            f"UPDATE orders SET total = total + 1.25, country = 'c' || (id + {round_}) % 3 WHERE id % 2 = 0;"
            f"DELETE FROM orders WHERE id % 10 = {round_} AND id < 100;"
            f"INSERT INTO orders SELECT n, 'c' || n % 3, n * 1.5, 'secret' FROM generate_series({round_}0, {round_}5) AS n;"
            f"DELETE FROM clicks WHERE ctid = (SELECT min(ctid) FROM clicks WHERE page = 'page {round_ - 1}');"
            f"INSERT INTO clicks VALUES ('home'), ('page {round_}'), ('page {round_}');"
            f"INSERT INTO stock VALUES ({round_} + 10, 1);"
            "UPDATE accounts SET balance = balance + 1 WHERE id = 0; UPDATE prices SET price = price WHERE id = 0",
            *(f"UPDATE {table} SET memo = {LARGE_TEXT.format(round_ + 10)} WHERE id = 0" for table in ("accounts", "prices")),
        )

    def migrate(self):
        """Changes rows without events."""
        self.define(
            2,
            "ALTER TABLE prices ALTER price TYPE numeric(10,2) USING price * 2",
            "ALTER TABLE accounts ADD note text DEFAULT 'new'",
        )

    def restore(self, sink_tables):
        self.migrate()
        super().restore(sink_tables)
