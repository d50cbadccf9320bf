"""Views of mirrored topics."""

import json
import signal

from mirrored import MirrorTest, wait

OBJECTS = """
CREATE SOURCE {0} (at timestamptz, WATERMARK FOR at AS at - INTERVAL '1 second')
  WITH (topic = '{0}', idle_timeout = '1 second');
CREATE MATERIALIZED VIEW {0}_total AS SELECT count(*) AS n FROM {0};
CREATE MATERIALIZED VIEW {0}_closed AS
  SELECT window_start, count(*) AS n FROM TUMBLE({0}, at, INTERVAL '1 minute') GROUP BY window_start EMIT ON WINDOW CLOSE
"""
READ_RELATIONS = ("rides", "rides_total", "topics.rides")


def ride(time):
    return json.dumps({"at": f"2024-01-01T00:{time}Z"})


class Views(MirrorTest):
    def test_frozen_source(self):
        """Fails if time counts as idle while the source does not respond, so that its next record is late."""
        source, target = self.start_weir(), self.start_weir()
        node = target.server
        source.create_topic("rides")
        target.create_topic("walks")
        source.append("rides", [ride("00:59")])
        self.create_mirror(source, target).wait_until_equal("rides")
        wait(lambda: node.psql("SELECT * FROM topics.rides").stderr, "")
        source.server.pause()
        for name in ("rides", "walks"):
            node.sql(OBJECTS.format(name))
        wait(lambda: node.query("SELECT n FROM rides_total"), ["1"])
        target.append("walks", [ride("00:57")])
        wait(lambda: node.query("SELECT n FROM walks_closed"), ["1"])
        self.assertEqual(node.query("SELECT n FROM rides_closed"), [])
        wait(lambda: "may be outdated" in node.psql("SELECT * FROM rides_total").stderr)
        node.pause()
        source.server.resume()
        source.append("rides", [ride("00:59")])
        node.resume()
        wait(lambda: node.query("SELECT n FROM rides_closed"), ["2"])

    def test_outdated_mirror(self):
        """Fails if a warning is missing, stays or names the source, or if a window closes during a pause."""
        source, target = self.start_weir(), self.start_weir()
        node = target.server

        def warning(relation):
            return node.psql(f"SELECT * FROM {relation}").stderr

        def wait_for_warning(text, relations=READ_RELATIONS):
            for name in relations:
                wait(lambda name=name: text in warning(name), what=lambda name=name: f"{text!r} in {warning(name)!r}")
                response = json.dumps(node.sql(f"SELECT * FROM {name}"))
                self.assertIn(text, response)
                self.assertNotIn(source.server.bootstrap, response)

        def wait_for_no_warning():
            wait(lambda: "".join(map(warning, READ_RELATIONS)), "")

        target.create_topic("walks")
        node.sql(OBJECTS.format("walks"))
        source.create_topic("rides")
        source.append("rides", [ride("00:59")])
        mirror = self.create_mirror(source, target)
        mirror.wait_until_equal("rides")
        mirror.command("pause")
        wait_for_warning("mirror is paused", ["topics.rides"])
        node.sql(OBJECTS.format("rides"))
        wait_for_warning("mirror is paused")

        # The idle clock of the local topic starts later, and has further to go.
        target.append("walks", [ride("00:57")])
        wait(lambda: node.query("SELECT n FROM walks_closed"), ["1"])
        wait(lambda: warning("walks_total"), "")
        self.assertEqual(node.query("SELECT n FROM rides_closed"), [])
        source.append("rides", [ride("00:59")])
        mirror.command("resume")
        wait(lambda: node.query("SELECT n FROM rides_closed"), ["2"])
        wait_for_no_warning()

        mirror.pause()
        source.append("rides", [ride("02:00")])
        source.delete_records("rides", 3)
        mirror.command("resume")
        wait_for_warning("mirror may have missed records", ["rides"])

        source.server.stop(signal.SIGKILL)
        wait_for_warning("mirror is retrying after an error", ["rides"])
        mirror.promote("--force")
        wait(lambda: warning("rides"), "")
