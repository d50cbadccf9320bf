"""The registry of cases, in execution order."""

CASES = []


class Case:
    def __init__(self, function, made, smoke, seconds):
        self.function, self.made, self.smoke, self.seconds = function, made, smoke, seconds
        self.name, self.says = function.__name__, function.__doc__.splitlines()[0]


def case(*, made=None, smoke=True, seconds=5):
    """Registers a function as a case, called as function(cluster, is_short). `made` is the cluster type that it needs; by default
    it runs on either side. `smoke` includes it in the short run. `seconds` is its usual duration there, which only
    balances the slices."""

    def mark(function):
        CASES.append(Case(function, made, smoke, seconds))
        return function

    return mark


def split(cases, count):
    """Divides the cases into `count` lists of similar duration."""
    slices = [[] for _ in range(count)]
    for one in sorted(cases, key=lambda one: -one.seconds):
        min(slices, key=lambda part: sum(other.seconds for other in part)).append(one)
    return [sorted(part, key=cases.index) for part in slices]
