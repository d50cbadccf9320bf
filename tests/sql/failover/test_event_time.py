"""Watermarks while a broker is failing."""

import time

from support.cluster import ClusterTest, retry

SETUP = """
CREATE SOURCE rides (at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 second')
  WITH (topic = 'rides', format = 'json', idle_timeout = '1 second');
CREATE MATERIALIZED VIEW counts AS
  SELECT window_start, count(*) AS n FROM TUMBLE(rides, at, INTERVAL '1 minute') GROUP BY window_start EMIT ON WINDOW CLOSE
"""


def ride(partition, at):
    return {"partition": partition, "value": {"at": f"2026-01-01T{at}Z"}}


class EventTimeTest(ClusterTest):
    def test_a_window_waits_for_producers_of_a_frozen_broker(self):
        """Fails if a partition counts as idle while its producers may be waiting for the frozen broker."""
        cluster = self.start_cluster()
        cluster[0].create_topic("rides", 2)
        cluster[0].sql(SETUP)
        owner = cluster.owner("counts")
        frozen = cluster.standby("counts")
        frozen.pause()
        retry(lambda: f"broker {frozen.name} does not respond" in owner.log)
        retry(lambda: "waits for the producers" in owner.psql("SELECT * FROM counts").stderr)
        owner.produce("rides", [ride(0, "00:00:01"), ride(1, "00:00:01"), ride(0, "00:05:00")])
        time.sleep(2.5)  # longer than a partition normally takes to become idle
        owner.produce("rides", [ride(1, "00:00:02"), ride(1, "00:05:00")])
        self.expect(lambda: owner.sql("SELECT n FROM counts ORDER BY window_start LIMIT 1")["rows"], [[3]])
