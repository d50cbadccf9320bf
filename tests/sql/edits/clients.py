"""Persistent connections to Weir's HTTP API and to PostgreSQL."""

import http.client
import json
import threading
from decimal import Decimal
from urllib.parse import urlencode

from sql.queries.wire import Connection
from support.waiting import WAIT_SECONDS, Failure


class UnavailableError(Failure):
    """The request may or may not have been executed."""


class RejectedError(Failure):
    pass


def parse_json(text):
    return json.loads(text, parse_float=Decimal)


class WeirClient:
    """For one thread at a time. `choose_node` returns the node for the next connection."""

    def __init__(self, choose_node):
        self.choose_node, self.connection = choose_node, None

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def request(self, method, path, body=None, **parameters):
        if not self.connection:
            self.connection = http.client.HTTPConnection("127.0.0.1", self.choose_node().port + 2, timeout=WAIT_SECONDS)
        query = urlencode({name: "true" if value is True else value for name, value in parameters.items() if value is not False})
        headers = {"Content-Type": "application/sql" if path == "/sql" else "application/json"}
        try:
            self.connection.request(method, f"{path}?{query}", body and body.encode(), headers)
            response = self.connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise UnavailableError(f"{path}: {error!r}") from error
        if response.status >= 400:
            raise (UnavailableError if response.status >= 500 else RejectedError)(f"{path}: {response.status} {text}")
        return text and parse_json(text)

    def sql(self, text, **parameters):
        return self.request("POST", "/sql", text, **parameters)

    def rows(self, view):
        return self.request("GET", f"/views/{view}")["rows"]


class Oracle:
    """Has every record that was ever sent, and the tables of sinks. For any thread."""

    def __init__(self, postgres):
        self.url = postgres.url()
        self.connection, self.lock = Connection(postgres.port, postgres.superuser, "postgres"), threading.Lock()

    def close(self):
        self.connection.close()

    def sql(self, text):
        with self.lock:
            outcome = self.connection.run(text)
        if outcome.state:
            raise RejectedError(f"PostgreSQL: {outcome}\n{text}")
        return outcome.rows

    def insert(self, table, rows):
        self.sql(f"INSERT INTO {table} SELECT * FROM json_populate_recordset(NULL::{table}, '{json.dumps(rows)}')")

    def rows(self, query):
        return parse_json(self.sql(f"SELECT coalesce(json_agg(result), '[]') FROM ({query}) AS result")[0][0])
