"""Waits for conditions. The time limit only detects a hang, so it is the same everywhere."""

import time

WAIT_SECONDS = 180
POLL_SECONDS = (0.01, 0.2)  # the first and the longest interval
_ANY_TRUE_VALUE = object()


class Failure(AssertionError):
    """A node returned an error, or a condition did not occur."""


def eventually(read, expected=_ANY_TRUE_VALUE, *, what=None, ignoring=(), poll_seconds=POLL_SECONDS):
    """Calls read() until it returns `expected`, or any true value if that is omitted, and returns the value.

    An exception of the types in `ignoring` counts as a wrong value. `what` names the condition in the failure: a string, or a
    function that returns one.
    """
    deadline = time.monotonic() + WAIT_SECONDS
    interval, longest = poll_seconds
    while True:
        try:
            actual = read()
        except ignoring as error:
            actual = error
        else:
            if actual if expected is _ANY_TRUE_VALUE else actual == expected:
                return actual
        if time.monotonic() > deadline:
            condition = what() if callable(what) else what or "a condition"
            wanted = "" if expected is _ANY_TRUE_VALUE else f"\nexpected: {expected!r:.3000}"
            raise Failure(f"timed out after {WAIT_SECONDS} s waiting for: {condition}{wanted}\n  actual: {actual!r:.3000}")
        time.sleep(interval)
        interval = min(interval * 1.3, longest)
