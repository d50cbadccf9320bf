"""What makes a function of a Context a case; its docstring says what must hold."""

CASES = []


def case(smoke=None):
    """`smoke` is the number of rounds in the short run, None: not in it."""
    def mark(function):
        function.smoke = smoke
        CASES.append(function)
        return function
    return mark
