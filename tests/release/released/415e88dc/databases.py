"""The captured tables, and their changes in each round."""

from release.released.a1ebaf20.rounds import time_of
from release.released.common.database import Database
from support.mysql import Mysql


class Shop(Database):
    slots = ("shop",)

    def create_tables(self):
        self.define(
            1,
            "CREATE TABLE stock (code char(4), id int, amount int)",
            "ALTER TABLE stock ADD PRIMARY KEY (code, id)",
            "CREATE PUBLICATION shop FOR TABLE stock WITH (publish_via_partition_root = true)",
        )
        self.query("INSERT INTO stock VALUES ('a', 100, 1), ('bb', 100, 2)")

    def change(self, round_):
        self.query(
            f"UPDATE stock SET amount = amount + 10 WHERE code = 'a'; DELETE FROM stock WHERE code = 'bb' AND id = {round_ - 1};"
            f"INSERT INTO stock VALUES ('a', {round_}, 3), ('bb', {round_}, 4)"
        )

    def replace_slot(self):
        """After a promotion, the source has created its slot again, one WAL segment earlier than this."""
        self.query("SELECT pg_drop_replication_slot('shop')", "SELECT pg_create_logical_replication_slot('shop', 'pgoutput')")
        self.skip_wal_segments(2)


class Store(Mysql):
    """A MariaDB server that is rebuilt for each run.

    The position of a source has GTIDs and the time of the last transaction. Both depend only on the round.
    """

    def __init__(self, directory):
        super().__init__(directory, ["server_id=1"], "mariadb")

    def create_tables(self):
        self.query(
            f"SET timestamp = {time_of(0, -20).timestamp()}",
            "CREATE USER cdc; GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdc",
            "CREATE DATABASE store COLLATE utf8mb4_bin; USE store",
            "CREATE TABLE carts (id bigint unsigned PRIMARY KEY, state enum('open', 'paid'), total decimal(8,2),"
            " due datetime(3), email text)",
            "CREATE TABLE coupons (code varchar(20), cart bigint unsigned, PRIMARY KEY (code, cart))",
            "INSERT INTO carts VALUES (100, 'open', 1.5, '2025-02-01 08:00:00.250', 'secret')",
            "INSERT INTO coupons VALUES ('żółty', 100)",
        )

    def change(self, round_):
        """An XA transaction is prepared in round 1, before another transaction, and is committed in round 2."""

        def query(*statements):
            self.query(f"SET timestamp = {time_of(round_).timestamp()}", *statements, database="store")

        if round_ == 1:
            query("XA START 'x'; INSERT INTO carts (id, total) VALUES (200, 7); XA END 'x'; XA PREPARE 'x'")
        if round_ == 2:
            query("XA COMMIT 'x'")
        first = 10 * round_
        query(
            "BEGIN",
            "UPDATE carts SET total = total + 1.25, state = 'paid' WHERE id = 100",
            f"DELETE FROM carts WHERE id = {first - 9}",
            *(f"INSERT INTO carts VALUES ({id_}, 'open', {id_} + 0.5, NULL, 'secret')" for id_ in (first, first + 1)),
            f"INSERT INTO coupons VALUES ('spring', {first}), ('spring', {first + 1})",
            "COMMIT",
        )
