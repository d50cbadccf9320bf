"""weir doctor reports damage to a log directory: doctor_log_directories.py WEIR."""

import json
import shutil
import signal

from with_node import CommandTest, main


class DoctorLogDirectories(CommandTest):
    def findings_about(self, text):
        findings = map(json.loads, self.node.command("doctor", "--json").splitlines())
        return [finding for finding in findings if text in finding["what"].replace(str(self.folder), "")]

    def test_corrupt_journal(self):
        for number in range(5):
            self.node.produce("readings", [{"value": number}])
        self.assertEqual(self.findings_about("journal"), [])
        self.node.stop(signal.SIGKILL)
        log_dir = self.folder / "data" / "log"
        with open(log_dir / "weir-journal", "r+b") as journal:
            journal.write(b"damaged!")
        self.node.start()

        (finding,) = self.findings_about("journal")
        self.assertEqual(finding["severity"], "warning")
        self.assertIn(f'"{log_dir}"', finding["what"])

        (log_dir / "weir-journal.corrupt").unlink()
        self.assertEqual(self.findings_about("journal"), [])

    def test_deleted_journal(self):
        for number in range(5):
            self.node.produce("readings", [{"value": number}])
        self.node.stop(signal.SIGKILL)
        (self.folder / "data" / "log" / "weir-journal").unlink()
        self.node.start()
        self.assertEqual(len(self.findings_about("journal")), 1)
        self.assertEqual(len(self.findings_about("could not be fully recovered")), 1)

    def stop_and_delete_a_log(self):
        for topic in ("readings", "alarms"):
            self.node.command("topic", "create", topic, "--partitions", "1")
            self.node.produce(topic, [{"value": topic}])
        self.assertEqual(self.findings_about("high watermark"), [])
        self.node.stop(signal.SIGTERM)
        log = self.folder / "data" / "log" / "readings-0"
        shutil.rmtree(log)
        return log

    def test_deleted_log(self):
        log = self.stop_and_delete_a_log()
        self.node.start()
        (finding,) = self.findings_about("high watermark")
        self.assertEqual(finding["severity"], "warning")
        self.assertIn(f'"{log.parent}"', finding["what"])

    def test_broken_link_affects_only_its_partition(self):
        log = self.stop_and_delete_a_log()
        log.symlink_to(self.folder / "unmounted")
        self.node.start()
        self.node.produce("alarms", [{"value": "accepted"}])
        self.assertIn("accepted", self.node.command("consume", "alarms", "--from", "beginning"))
        self.assertTrue(log.is_symlink())


if __name__ == "__main__":
    main()
