"""A disk of 256 MiB that fills, or passes on 2 GiB under power failures. Needs root. WEIR_TEST_SCALE multiplies the volume."""

import os
import random
import signal
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "broker/crash"))

from broker.crash.protocol import STORAGE_ERROR, batch
from machine import Disk, Skip, isolate_mounts
from numbered import KIB, NO_ROLL, TOPIC, NumberedTest, new_producer, value_of
from support.node import temporary_directory
from support.waiting import WAIT_SECONDS, eventually
from tiered import Bucket, alter_topic, connect, create_tiered_topic, wait_until_tiered

RECORD_BYTES, RECORDS_PER_ROUND = 64 * KIB, 1024
ROUNDS = round(32 * float(os.environ.get("WEIR_TEST_SCALE", "1")))

isolate_mounts()


class SmallDisk(NumberedTest):
    def new_disk(self, folder, mebibytes, name):
        try:
            disk = Disk(folder, mebibytes, name)
        except Skip as reason:
            self.skipTest(str(reason))
        self.addCleanup(disk.destroy)
        return disk

    def test_every_record_is_stored_once(self):
        """The disk of the bucket loses power at the same time, so an object must be durable before its segment is deleted."""
        work = self.enterContext(temporary_directory())
        disks = [self.new_disk(work, 256, "local"), self.new_disk(work, 256 + 80 * ROUNDS, "tier")]
        node = self.new_node(*Bucket(disks[1].place).overrides)
        (node.work / "data").symlink_to(disks[0].place)
        for disk in disks:
            disk.restart()  # makes the directories durable
        node.start()
        create_tiered_topic(node, TOPIC, f"segment.bytes={8 << 20}")
        producer, draw, errors = new_producer(node, {"enable.idempotence": True}), random.Random(1), []
        for first in range(0, ROUNDS * RECORDS_PER_ROUND, RECORDS_PER_ROUND):
            for number in range(first, first + RECORDS_PER_ROUND):
                producer.produce(TOPIC, value_of(number, RECORD_BYTES), on_delivery=lambda error, _: errors.append(error))
            goal = first + draw.randrange(RECORDS_PER_ROUND)
            eventually(lambda goal=goal: producer.poll(0) >= 0 and len(errors) > goal, what="acknowledgements")
            node.process.kill()  # first, because ext4 can report success for a sync that the cut interrupts
            for disk in draw.sample(disks, 2):
                disk.cut_power()
            node.stop(signal.SIGKILL)
            for disk in disks:
                disk.restart()
            node.start()
        self.assertEqual(producer.flush(WAIT_SECONDS), 0)
        self.assertEqual([error for error in errors if error], [])
        wait_until_tiered(node, TOPIC)
        self.assert_numbers(node, range(ROUNDS * RECORDS_PER_ROUND))

    def test_full_disk_is_emptied_after_an_outage(self):
        """All records are in the active segment, which must roll although appends are rejected."""
        disk = self.new_disk(self.enterContext(temporary_directory()), 256, "local")
        node = self.new_node(*self.bucket.overrides, NO_ROLL)
        (node.work / "data").symlink_to(disk.place)
        node.start()
        create_tiered_topic(node, TOPIC, "local.retention.bytes=-2")
        self.bucket.set_available(False)

        def produce(number):
            with connect(node) as connection:
                return connection.produce(TOPIC, [(0, batch([value_of(number, 900 * KIB)]))])[0][1]

        rejected = next(number for number in range(300) if produce(number) == STORAGE_ERROR)
        node.restart()
        alter_topic(node, TOPIC, "local.retention.bytes=0")
        self.bucket.set_available(True)
        eventually(lambda: produce(rejected), 0)
        self.assert_numbers(node, range(rejected + 1))
