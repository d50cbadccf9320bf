"""The fixtures `weir`, `weir_session` and `weir_options`. pytest loads this module through an entry point."""

from collections.abc import Generator, Iterator
from typing import TYPE_CHECKING

import pytest

from ._server import Options, Server, start

if TYPE_CHECKING:
    from pluggy import Result

_REPORTED_LINES_MAX = 200

_servers: dict[str, Server] = {}  # by fixture


@pytest.fixture(scope="session")
def weir_options() -> Options:
    """Broker options for `weir` and `weir_session`. Override this fixture to set them."""
    return {}


@pytest.fixture
def weir(request: pytest.FixtureRequest, weir_options: Options) -> Iterator[Server]:
    """A new, empty Weir node for this test, with bootstrap_servers, sql_url and http_url."""
    options = dict(weir_options)
    for marker in reversed(list(request.node.iter_markers("weir"))):
        if marker.kwargs or len(marker.args) > 1:
            raise TypeError('the marker takes one dictionary, as in @pytest.mark.weir({"num.partitions": 3})')
        options.update(*marker.args)
    with start(options) as server:
        _servers["weir"] = server
        yield server


@pytest.fixture(scope="session")
def weir_session(weir_options: Options) -> Iterator[Server]:
    """One Weir node for all tests; with pytest-xdist, one for each worker."""
    with start(weir_options) as server:
        _servers["weir_session"] = server
        yield server


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "weir(options): a dictionary of broker options for the fixture `weir`")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Result[pytest.TestReport]]:
    report = (yield).get_result()
    for fixture, server in _servers.items():
        if report.failed and (fixture == "weir" or fixture in getattr(item, "fixturenames", ())):
            lines = server.log().splitlines()[-_REPORTED_LINES_MAX:]
            report.sections.append((f"Captured log of {fixture}", "\n".join(lines)))
    if report.when == "teardown":
        _servers.pop("weir", None)
