"""Each way of recovery once, on single nodes."""

import drill


class QuickDrill(drill.Drill):
    def test_clean_promotion_and_failback(self):
        self.clean_promotion(1, 1, fails_back=True)

    def test_forced_promotion_with_state_ahead_of_the_records(self):
        self.forced_promotion(2, 1, ["records", "outputs"], fails_back=False)

    def test_backup(self):
        self.backup(3, 1)

    def test_snapshot(self):
        self.snapshot(4)

    def test_bucket(self):
        self.bucket(5, 1)
