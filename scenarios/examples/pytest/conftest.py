"""Tells Synod when the suite cannot judge the server, because it could not reach it."""

import os

import pytest
import redis

UNREACHABLE = (redis.ConnectionError, redis.TimeoutError)


class Outcomes:
    def __init__(self) -> None:
        self.errors: list[BaseException] = []

    def pytest_runtest_makereport(self, call: "pytest.CallInfo[None]") -> None:
        if call.excinfo is not None and not call.excinfo.errisinstance(pytest.skip.Exception):
            self.errors.append(call.excinfo.value)

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        # Any other error is a failure, also beside these.
        if self.errors and all(isinstance(error, UNREACHABLE) for error in self.errors):
            session.exitstatus = os.EX_TEMPFAIL


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(Outcomes())
