"""The PostgreSQL server of the connectors. It is rebuilt for each run, because a data directory fits only one major version.

The position of a source names the system identifier, a range of the WAL, and the OIDs and transaction IDs of its table.
All of them are fixed here, so the source continues from its position instead of taking a new snapshot.
"""

import struct
import subprocess

from support.postgres import Postgres

SYSTEM_IDENTIFIER = 7_000_000_000_000_000_030
IDS_PER_STEP = 1000


def prefix_checksums(data):
    """The CRC-32C of data[:1], data[:2] and so on."""
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 * (crc & 1))
        yield struct.pack("I", crc ^ 0xFFFFFFFF)


class Database(Postgres):
    """A subclass defines create_tables(), change(round_), and `slots`, the names of the sources' replication slots."""

    def __init__(self, directory):
        super().__init__(directory, ["autovacuum=off", "max_prepared_transactions=1", "max_slot_wal_keep_size=1GB"])

    def create(self):
        self.set_system_identifier()
        self.call("pg_resetwal", "-o", "20000", "-x", "2000", "-l", "000000010000000000000010", self.data)
        self.start()
        self.create_tables()

    def set_system_identifier(self):
        """pg_control begins with the identifier. The offset of its checksum depends on the version."""
        path = self.data / "global/pg_control"
        control = bytearray(path.read_bytes())
        end = next(size for size, crc in enumerate(prefix_checksums(control), 1) if control[size : size + 4] == crc)
        control[:8] = struct.pack("Q", SYSTEM_IDENTIFIER)
        control[end : end + 4] = list(prefix_checksums(control[:end]))[-1]
        path.write_bytes(control)

    def define(self, step, *statements):
        """Runs DDL with a transaction ID and OIDs that depend only on `step`, because the position of a source has them.

        The connectors use a varying number of both, and so do the versions of PostgreSQL.
        """
        first = 20_000 + step * IDS_PER_STEP
        next_oid = "pg_nextoid('pg_class', 'oid', 'pg_class_oid_index')::bigint"
        body = "".join(f"WHILE {next_oid} < {first + 50 * i} LOOP END LOOP; {one};" for i, one in enumerate(statements))
        transaction, wanted = "pg_current_xact_id()::text::bigint", 2000 + step * IDS_PER_STEP
        self.query(
            f"DO $$ BEGIN WHILE {transaction} < {wanted} LOOP COMMIT; END LOOP; ASSERT {transaction} = {wanted}; {body} END $$"
        )

    def skip_wal_segments(self, count):
        self.query(*["SELECT pg_current_xact_id()", "SELECT pg_switch_wal()"] * count)

    def hold_slot(self):
        """Keeps the slot's restart_lsn in the first WAL segment, and continues in the third."""
        self.query("BEGIN", "SELECT pg_current_xact_id()", "PREPARE TRANSACTION 'hold'")
        self.skip_wal_segments(2)

    def dump_sink_tables(self):
        dump = subprocess.check_output(self.command("pg_dump", "-n", "mart", "-O", "--inserts", "postgres"), text=True)
        return "\n".join(line for line in dump.splitlines() if line and not line.startswith(("--", "\\", "SET ")))

    def restore(self, sink_tables):
        """The slot begins in the second segment and still has round 1, which the source skips only if it knows its position."""
        self.change(0)
        self.query(sink_tables)
        self.skip_wal_segments(1)
        self.query(*(f"SELECT pg_create_logical_replication_slot('{slot}', 'pgoutput')" for slot in self.slots))
        self.change(1)
        self.skip_wal_segments(2)
