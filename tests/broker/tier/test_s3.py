"""Tiered storage in MinIO and SeaweedFS, through a proxy that injects failures."""

import re
from pathlib import Path

from broker.crash.protocol import STORAGE_ERROR, batch
from numbered import KIB, NO_ROLL, SMALL_SEGMENTS, NumberedTest, append, append_objects, append_segments, fetch, value_of
from support.fault_proxy import FaultProxy
from support.node import temporary_directory
from support.ports import free_ports
from support.s3 import Minio, SeaweedFs
from support.waiting import Failure, eventually
from tiered import (
    EARLIEST_LOCAL,
    SHORT_INTERVALS,
    TOPIC,
    alter_topic,
    connect,
    create_tiered_topic,
    metric,
    offset_at,
    wait_until_tiered,
)

MIB = 1 << 20
PUT_SEGMENT, PUT_MANIFEST, GET_SEGMENT = r"PUT .*\.segment", "PUT .*/manifest", r"GET .*\.segment"


def memory_bytes(node, field):
    return int(re.search(rf"{field}:\s*(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[1]) * KIB


class S3Cases:
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(cls.server_class(cls.enterClassContext(temporary_directory())))

    def setUp(self):
        self.proxy = self.enterContext(FaultProxy(self.server.port))
        self.prefix = f"a b/é+{self.id()}"
        self.node = self.start_node(*self.server.tier_overrides(self.prefix, self.proxy), *SHORT_INTERVALS, NO_ROLL)

    def segment_sizes(self):
        return [size for key, size in self.server.objects(self.prefix).items() if key.endswith(".segment")]

    def test_failed_writes(self):
        """Property: each record is tiered once despite failed requests. Fails if a retry sent other bytes, a damaged body were
        stored, or a lost response left an orphan."""
        create_tiered_topic(self.node, TOPIC)
        cases = [(pattern, effect) for pattern in (PUT_SEGMENT, PUT_MANIFEST) for effect in (409, 503, "lost", "corrupt")]
        for index, (pattern, effect) in enumerate(cases):
            fault = self.proxy.inject(pattern, effect, 1)
            append_objects(self.node, 1, 10 * index)
            self.assertEqual(fault.hits, 1)
        self.proxy.inject(PUT_MANIFEST, 409, 7)  # more than the attempts of one request
        append_objects(self.node, 1, 10 * len(cases))
        self.assertGreater(metric(self.node, "kafka_server_brokertopicmetrics_remotecopyerrors_total"), 0)
        self.node.restart()
        self.assert_numbers(self.node, range(10 * len(cases) + 10))
        eventually(lambda: len(self.segment_sizes()), len(cases) + 1)
        alter_topic(self.node, TOPIC, "retention.ms=1")
        eventually(self.segment_sizes, [])
        eventually(lambda: metric(self.node, "kafka_server_brokertopicmetrics_remotedeleterequests_total") > len(cases))

    def test_failed_reads(self):
        """Property: a failed read is retriable. Fails if it caused OFFSET_OUT_OF_RANGE, or half a response were used."""
        create_tiered_topic(self.node, TOPIC, SMALL_SEGMENTS)
        end = append_segments(self.node, 5)
        wait_until_tiered(self.node, TOPIC)
        self.proxy.inject(GET_SEGMENT, 503)
        self.assertEqual(fetch(self.node, 0), (STORAGE_ERROR, []))
        self.proxy.clear()
        faults = [self.proxy.inject(GET_SEGMENT, effect, 2) for effect in ("truncated", "lost")]
        self.assert_numbers(self.node, range(end))
        self.assertEqual([fault.hits for fault in faults], [2, 2])

    def test_shutdown_while_requests_hang(self):
        """Property: SIGTERM cancels transfers. Fails if the node waited for their attempts, which outlast the harness's limit."""
        create_tiered_topic(self.node, TOPIC)
        append_objects(self.node, 1)
        faults = [self.proxy.inject(pattern, "hang") for pattern in (PUT_SEGMENT, GET_SEGMENT)]
        self.proxy.inject("/cluster$", "hang")
        append(self.node, range(10, 20))
        with connect(self.node) as connection:
            connection.fetch(TOPIC, {0: 0})
        eventually(lambda: all(fault.hits for fault in faults))
        self.assertEqual(fetch(self.node, 10), (0, list(range(10, 20))))
        self.assertEqual(offset_at(self.node, TOPIC, EARLIEST_LOCAL), 10)
        self.assertEqual(self.node.stop(), 0)
        self.proxy.clear()
        self.node.start()
        wait_until_tiered(self.node, TOPIC)
        self.assert_numbers(self.node, range(20))

    def test_large_segment(self):
        """Property: a segment of 1 GiB is written and read within the default memory limit. Fails if a body were held in memory,
        or each range needed a connection."""
        count, content = 1074, batch([value_of(7, 1_000_000)])
        self.node.command("topic", "create", TOPIC, "--partitions", "1", "--config", f"segment.bytes={1100 * MIB}")
        append(self.node, [7])
        with connect(self.node) as connection:
            for offset in range(1, count + 1):
                self.assertEqual(connection.produce(TOPIC, [(0, content)]), [(0, 0, offset)])
        before = memory_bytes(self.node, "VmHWM")
        alter_topic(self.node, TOPIC, "remote.storage.enable=true", "local.retention.bytes=0")
        wait_until_tiered(self.node, TOPIC)
        self.assertGreater(max(self.segment_sizes()), 1024 * MIB)
        self.assert_numbers(self.node, [7] * (count + 1))
        self.assertLess(memory_bytes(self.node, "VmHWM") - before, 64 * MIB)
        self.assertLess(self.proxy.connections, len(self.proxy.requests) / 3)


class WithMinio(S3Cases, NumberedTest):
    server_class = Minio


class WithSeaweedFs(S3Cases, NumberedTest):
    server_class = SeaweedFs


class Options(NumberedTest):
    def test_invalid_options(self):
        """Property: the node does not start, and names the option. Fails if one were ignored."""
        s3 = ["weir.tier.url=s3://b", f"weir.tier.endpoint=http://127.0.0.1:{free_ports(1)}", "weir.tier.access.key.id=a"]
        cases = {
            "requires weir.tier.url": ["remote.log.storage.system.enable=true"],
            "conflicts with": [*self.bucket.overrides, "remote.log.storage.system.enable=false"],
            "invalid weir.tier.url": ["weir.tier.url=relative/path"],
            "invalid weir.tier.encryption": [*self.bucket.overrides, "weir.tier.encryption=s3"],
            "invalid weir.tier.ca.file": [*s3, "weir.tier.ca.file=ca.pem"],
            "no credentials": s3,
        }
        for message, overrides in cases.items():
            with self.subTest(message), self.assertRaisesRegex(Failure, message):
                self.start_node(*overrides)
