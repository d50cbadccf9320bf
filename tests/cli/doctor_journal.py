"""weir doctor reports a journal that was corrupt after a crash: doctor_journal.py WEIR."""

import json
import signal

from with_node import NodeTest, main


class DoctorJournal(NodeTest):
    def journal_findings(self):
        findings = map(json.loads, self.node.command("doctor", "--json").splitlines())
        return [finding for finding in findings if "journal" in finding["what"].replace(str(self.folder), "")]

    def test_corrupt_journal(self):
        for number in range(5):
            self.node.produce("readings", [{"value": number}])
        self.assertEqual(self.journal_findings(), [])
        self.node.stop(signal.SIGKILL)
        log_dir = self.folder / "data" / "log"
        with open(log_dir / "weir-journal", "r+b") as journal:
            journal.write(b"damaged!")
        self.node.start()

        (finding,) = self.journal_findings()
        self.assertEqual(finding["severity"], "warning")
        self.assertIn(f'"{log_dir}"', finding["what"])

        (log_dir / "weir-journal.corrupt").unlink()
        self.assertEqual(self.journal_findings(), [])


if __name__ == "__main__":
    main()
