"""The drill with many seeds, also on three nodes."""

import drill


class LongDrill(drill.Drill):
    pass


for seed in drill.seeds("1-24"):
    setattr(LongDrill, f"test_seed_{seed:03}", lambda self, seed=seed: self.run_seed(seed))
