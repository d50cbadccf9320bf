"""The registry of cases, in execution order."""

CASES = []


class Case:
    def __init__(self, function, made, smoke):
        self.function, self.made, self.smoke = function, made, smoke
        self.name, self.says = function.__name__, function.__doc__.splitlines()[0]


def case(*, made=None, smoke=True):
    """Registers a function as a case, called as function(cluster, is_short). `made` is the cluster type that it needs; by default
    it runs on either side. `smoke` includes it in the short run."""

    def mark(function):
        CASES.append(Case(function, made, smoke))
        return function

    return mark
