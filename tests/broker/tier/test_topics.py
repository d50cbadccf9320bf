"""The options, offsets and records of a tiered topic on one node."""

import signal
import struct
import time

from broker.crash.protocol import OFFSET_OUT_OF_RANGE, array, string
from numbered import (
    BATCH_RECORDS,
    KIB,
    NO_ROLL,
    SMALL_SEGMENTS,
    TOPIC,
    NumberedTest,
    append,
    append_objects,
    append_segments,
    fetch,
    new_producer,
    send,
)
from placement import TwoDirectories
from support.waiting import WAIT_SECONDS, Failure, eventually
from tiered import (
    EARLIEST,
    EARLIEST_LOCAL,
    EARLIEST_PENDING,
    MAX_TIMESTAMP,
    alter_topic,
    connect,
    create_tiered_topic,
    marks,
    metric,
    offset_at,
    wait_until_tiered,
)

INVALID_CONFIG = 40
DAY_MS = 86_400_000
DISABLED = ("remote.storage.enable=false", "remote.log.delete.on.disable=true")


def days_from_now(days):
    return int(time.time() * 1000) + days * DAY_MS


class Options(NumberedTest):
    def test_offsets_are_those_of_kafka(self):
        """The first four states have the responses of Kafka 4.3.1 with LocalTieredStorage and the same segments."""
        node = self.start_tiered_node(NO_ROLL)
        create_tiered_topic(node, TOPIC, SMALL_SEGMENTS, "local.retention.bytes=2000000")
        self.assertEqual(marks(node, TOPIC), (0, 0, -1, -1, 0))
        for base in range(0, 6000, 980):
            append(node, range(base, min(base + 980, 6000)), KIB)
        eventually(lambda: marks(node, TOPIC), (0, 3920, 5879, 5880, 6000))
        self.assert_numbers(node, range(6000))

        node.command("topic", "delete-records", TOPIC, "--before", "1500")
        node.restart()
        eventually(lambda: marks(node, TOPIC), (1500, 3920, 5879, 5880, 6000))
        self.assertEqual(fetch(node, 1499), (OFFSET_OUT_OF_RANGE, []))
        self.assertEqual(offset_at(node, TOPIC, 0), 1500)
        self.wait_for_objects(range(980, 5880, 980))
        self.assert_numbers(node, range(1500, 6000))

        alter_topic(node, TOPIC, *DISABLED)
        eventually(lambda: marks(node, TOPIC), (3920, 3920, -1, -1, 6000))
        self.wait_for_objects([])
        self.assert_numbers(node, range(3920, 6000))

        alter_topic(node, TOPIC, "remote.storage.enable=true", "local.retention.bytes=0")
        eventually(lambda: marks(node, TOPIC), (3920, 6000, 5999, 6000, 6000))
        node.restart()
        self.assert_numbers(node, range(3920, 6000))

    def test_invalid_options(self):
        node = self.start_tiered_node()
        for options in (
            {"cleanup_policy": "compact"},
            {"retention_ms": 10, "local_retention_ms": 11},
            {"retention_bytes": 10, "local_retention_bytes": 11},
            {"retention_ms": 10, "remote_copy_lag_ms": 11},
            {"local_retention_bytes": 10, "remote_copy_lag_bytes": 11},
            {"remote_log_copy_disable": "true", "retention_ms": 10, "local_retention_ms": 9},
        ):
            with self.subTest(options), connect(node) as connection:
                self.assertEqual(connection.create_topic(TOPIC, remote_storage_enable="true", **options), INVALID_CONFIG)
        create_tiered_topic(node, TOPIC)
        with self.assertRaisesRegex(Failure, "remote.log.delete.on.disable"):
            alter_topic(node, TOPIC, "remote.storage.enable=false")

    def test_copy_lag_delays_uploads(self):
        node = self.start_tiered_node(NO_ROLL)
        lags = ("remote.copy.lag.ms=3600000", f"remote.copy.lag.bytes={1000 * KIB}")
        create_tiered_topic(node, TOPIC, SMALL_SEGMENTS, "local.retention.bytes=-2", *lags)
        append_segments(node, 4)
        self.wait_for_objects([0, 600])
        node.command("topic", "delete-records", TOPIC, "--before", "600")
        self.wait_for_objects([600])
        alter_topic(node, TOPIC, "remote.copy.lag.ms=1")
        self.wait_for_objects([600, 1200])

    def test_copy_disable_keeps_objects_readable_and_expires_them(self):
        node = self.start_tiered_node()
        create_tiered_topic(node, TOPIC, SMALL_SEGMENTS)
        append_objects(node, 2)
        alter_topic(node, TOPIC, "remote.log.copy.disable=true", "local.retention.bytes=-2")
        node.restart()
        end = append_segments(node, 3, first=20)
        self.assert_numbers(node, range(end))
        node.command("topic", "delete-records", TOPIC, "--before", "10")
        self.wait_for_objects([10])
        self.assertEqual(marks(node, TOPIC), (10, 20, 19, 20, end))
        alter_topic(node, TOPIC, "remote.log.copy.disable=false", "local.retention.bytes=0")
        wait_until_tiered(node, TOPIC)
        self.assert_numbers(node, range(10, end))

    def test_quiet_partition_is_uploaded(self):
        """Only weir.tier.roll.ms can roll this segment, whatever its timestamp."""
        node = self.start_tiered_node()
        create_tiered_topic(node, TOPIC, "local.retention.bytes=-2", f"message.timestamp.after.max.ms={2**62}")
        send(new_producer(node), [0], timestamp=days_from_now(1000))
        eventually(lambda: marks(node, TOPIC), (0, 0, 0, 1, 1))


class Retention(NumberedTest):
    def test_by_time(self):
        node = self.start_tiered_node()
        create_tiered_topic(node, TOPIC)
        producer = new_producer(node)
        for number, age in enumerate([9, 8, 2, 9]):
            send(producer, [number], timestamp=days_from_now(-age))
            wait_until_tiered(node, TOPIC)
        alter_topic(node, TOPIC, f"retention.ms={5 * DAY_MS}")
        self.wait_for_objects([2, 3])
        self.assert_numbers(node, [2, 3])
        alter_topic(node, TOPIC, f"retention.ms={DAY_MS}")
        self.wait_for_objects([])
        node.restart()
        self.assertEqual(marks(node, TOPIC), (4, 4, -1, -1, 4))
        append_objects(node, 1, first=4)
        self.assert_numbers(node, range(4, 14))

    def test_by_size_counts_each_byte_once(self):
        """The segments are both local and tiered (KAFKA-20732)."""
        node = self.start_tiered_node()
        create_tiered_topic(node, TOPIC, SMALL_SEGMENTS, "local.retention.bytes=-2")
        end = append_segments(node, 5)
        wait_until_tiered(node, TOPIC, mark=EARLIEST_PENDING)
        alter_topic(node, TOPIC, f"retention.bytes={3 * BATCH_RECORDS * KIB}")
        self.wait_for_objects(range(2 * BATCH_RECORDS, end, BATCH_RECORDS))
        self.assert_numbers(node, range(2 * BATCH_RECORDS, end))

    def test_delete_records_inside_a_batch_before_its_upload(self):
        node = self.start_tiered_node(NO_ROLL)
        create_tiered_topic(node, TOPIC, "local.retention.bytes=-2")
        append(node, range(10))
        node.command("topic", "delete-records", TOPIC, "--before", "5")
        alter_topic(node, TOPIC, "local.retention.bytes=0")
        wait_until_tiered(node, TOPIC)
        node.restart()
        self.assert_numbers(node, range(5, 10))

    def test_wrong_timestamps_neither_fill_the_disk_nor_lose_records(self):
        node = self.start_tiered_node()
        create_tiered_topic(
            node, TOPIC, "local.retention.bytes=-2", "local.retention.ms=1", f"message.timestamp.after.max.ms={2**63 - 1}"
        )
        producer = new_producer(node)
        for number, timestamp in enumerate([1, days_from_now(1000), 2**63 - 1, -1, days_from_now(0)]):
            send(producer, [number], timestamp=timestamp)
            wait_until_tiered(node, TOPIC)
        self.assert_numbers(node, range(5))
        self.assertEqual([offset_at(node, TOPIC, timestamp) for timestamp in (0, 2, MAX_TIMESTAMP)], [0, 1, 2])
        alter_topic(node, TOPIC, f"retention.ms={DAY_MS}")
        self.wait_for_objects(range(1, 5))


class Reads(NumberedTest):
    def test_lookups_by_time(self):
        """Unordered timestamps in compressed batches, in an object of several blocks, and in the local log."""
        node = self.start_tiered_node(NO_ROLL)
        create_tiered_topic(node, TOPIC, "segment.bytes=3000000", "local.retention.bytes=1")
        timestamps = [1000 + 10 * number + number * 37 % 90 for number in range(80)]
        timestamps[70] = 5000
        for codec, numbers in (("zstd", range(10)), ("none", range(10, 80))):
            producer = new_producer(node, {"compression.type": codec, "batch.num.messages": 4})
            for number in numbers:
                producer.produce(TOPIC, bytes(100 * KIB), timestamp=timestamps[number])
            self.assertEqual(producer.flush(WAIT_SECONDS), 0)
        targets = [0, *range(1000, 1900, 13), 5000, 5001]
        expected = [next((offset for offset, found in enumerate(timestamps) if found >= target), -1) for target in targets]
        eventually(lambda: offset_at(node, TOPIC, EARLIEST_LOCAL) > 50)
        for _ in ("partly local", "only tiered"):
            self.assertEqual([offset_at(node, TOPIC, target) for target in [*targets, MAX_TIMESTAMP]], [*expected, 70])
            alter_topic(node, TOPIC, "local.retention.bytes=0")
            wait_until_tiered(node, TOPIC)

    def test_aborted_transaction_over_three_objects(self):
        """Its marker is first only local, then in a fourth object."""
        node = self.start_tiered_node(NO_ROLL, "transaction.state.log.num.partitions=1")
        create_tiered_topic(node, TOPIC, SMALL_SEGMENTS, "local.retention.bytes=1")
        producer = new_producer(node, {"transactional.id": "test"})
        producer.init_transactions(WAIT_SECONDS)
        producer.begin_transaction()
        for number in range(0, 8, 2):
            send(producer, [number], 600 * KIB)
            append(node, [number + 1])
        self.assertEqual(self.bucket.segments(), [])
        producer.abort_transaction(WAIT_SECONDS)
        producer.begin_transaction()
        send(producer, [9])
        producer.commit_transaction(WAIT_SECONDS)
        eventually(lambda: marks(node, TOPIC), (0, 6, 5, 6, 11))
        for _ in ("local marker", "tiered marker"):
            self.assert_numbers(node, [1, 3, 5, 7, 9])
            self.assert_numbers(node, [5, 7, 9], start=4)
            alter_topic(node, TOPIC, "local.retention.bytes=0")
            wait_until_tiered(node, TOPIC)
        self.assert_numbers(node, [*range(8), 9], options={"isolation.level": "read_uncommitted"})

    def test_gaps_at_the_ends_of_objects(self):
        """The topic was compacted before it was tiered (KAFKA-15388)."""
        node = self.start_tiered_node("log.cleaner.backoff.ms=50")
        create_tiered_topic(node, TOPIC, SMALL_SEGMENTS, "remote.storage.enable=false")
        for number, key in enumerate("axxbxxxxxcxxd"):
            append(node, [number], 300 * KIB, keys=[key.encode()])
        alter_topic(node, TOPIC, "cleanup.policy=compact", "min.compaction.lag.ms=0", "min.cleanable.dirty.ratio=0")
        eventually(lambda: fetch(node, 10)[1][:1], [11])
        alter_topic(node, TOPIC, "cleanup.policy=delete", "remote.storage.enable=true")
        wait_until_tiered(node, TOPIC)
        for start in (0, 2, 5, 7):
            self.assert_numbers(node, [number for number in (0, 3, 9, 11, 12) if number >= start], start)

    def test_cold_partition_does_not_delay_a_live_one(self):
        """At one byte per second, the second download does not start. Shutdown does not wait for a lookup that needs it."""
        node = self.start_tiered_node(
            NO_ROLL,
            "remote.log.manager.fetch.max.bytes.per.second=1",
            f"remote.fetch.max.wait.ms={DAY_MS}",
            f"remote.list.offsets.request.timeout.ms={DAY_MS}",
        )
        create_tiered_topic(node, TOPIC, SMALL_SEGMENTS, "local.retention.bytes=1", partitions=2)
        append_segments(node, 3)
        eventually(lambda: offset_at(node, TOPIC, EARLIEST_LOCAL), 2 * BATCH_RECORDS)
        self.assertEqual(fetch(node, BATCH_RECORDS)[0], 0)
        append(node, [0], partition=1)
        self.enterContext(connect(node)).send(2, 1, struct.pack(">i", -1) + array([string(TOPIC) + array([bytes(12)])]))
        with connect(node) as connection:
            response = connection.fetch(TOPIC, {0: 0, 1: 0})
        self.assertEqual([(error, bool(content)) for error, _, content in response.values()], [(0, False), (0, True)])
        self.assertEqual(node.stop(), 0)

    def test_more_partitions_than_fit_in_memory(self):
        budget, partitions = 16 << 20, 32
        node = self.start_tiered_node(f"weir.tier.memory.bytes={budget}")
        create_tiered_topic(node, TOPIC, "max.message.bytes=20000000", partitions=partitions)
        for partition in range(partitions):
            append(node, [partition], 900 * KIB, partition)
        append(node, [partitions], budget, partitions - 1)  # a batch that exceeds the budget
        wait_until_tiered(node, TOPIC, partitions)
        self.assert_numbers(node, range(partitions + 1), partitions=partitions)
        self.assertLessEqual(metric(node, "weir_tier_cache_bytes"), budget)

    def test_reads_during_local_deletion(self):
        """No fetch gets OFFSET_OUT_OF_RANGE (KAFKA-16073)."""
        node = self.start_tiered_node("weir.tail.cache.bytes=0")
        create_tiered_topic(node, TOPIC)
        for number in range(5):
            append(node, [number])

            def is_deleted(number=number):
                self.assertEqual(fetch(node, number), (0, [number]))
                return offset_at(node, TOPIC, EARLIEST_LOCAL) > number

            eventually(is_deleted, poll_seconds=(0.001, 0.001))


class LocalLog(NumberedTest):
    def test_restart_keeps_the_log_start_and_the_producers(self):
        """The log start offset must not become the local start offset (KAFKA-15351)."""
        node = self.start_tiered_node()
        create_tiered_topic(node, TOPIC)
        append_objects(node, 1)
        append(node, [10], producer=(7, 0), sequence=0)
        append_objects(node, 1, first=11)
        for how in (signal.SIGKILL, signal.SIGTERM, signal.SIGKILL):
            node.restart(how)
            self.assertEqual(offset_at(node, TOPIC, EARLIEST), 0)
            self.assertEqual(append(node, [10], producer=(7, 0), sequence=0), 10)
        self.assert_numbers(node, range(21))

    def test_move_between_log_directories(self):
        """Once without local records, and once with some."""
        node = self.start_node(*self.bucket.overrides, node_class=TwoDirectories)
        create_tiered_topic(node, TOPIC)
        append(node, [0], producer=(7, 0), sequence=0)
        append_objects(node, 1, first=1)
        node.move_replica()
        self.assert_numbers(node, range(11))
        alter_topic(node, TOPIC, "local.retention.bytes=-2")
        append(node, range(11, 20))
        node.move_replica()
        alter_topic(node, TOPIC, "local.retention.bytes=0")
        append_objects(node, 1, first=20)
        node.restart()
        self.assertEqual(append(node, [0], producer=(7, 0), sequence=0), 0)
        self.assert_numbers(node, range(30))
