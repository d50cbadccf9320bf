"""The two sides of a comparison: PostgreSQL through psql, and Weir in one process through weir_answer."""

import os
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent
TABLES = HERE / "tables.sql"
ANSWER = HERE.parents[2] / "build/release/tests/sql/queries/weir_answer"
END = "\x1e"  # terminates a result


def psql(database: str, script: str) -> str:
    """The output of psql for a script, in time zone UTC. PGHOST, PGPORT and PGUSER select the server."""
    command = ["psql", "-X", "-q", "-At", "-F", "|", "-P", "null=NULL", "-d", database]
    done = subprocess.run(command, input=script, capture_output=True, text=True, env={**os.environ, "PGTZ": "UTC"}, check=False)
    if done.returncode != 0:
        raise SystemExit(f"sql: no PostgreSQL answers: {done.stderr.strip()}")
    return done.stdout


class Postgres:
    """A private database with the tables, until `close`."""

    def __init__(self, database: str) -> None:
        """Creates the database again."""
        self.database = database
        psql("postgres", f"DROP DATABASE IF EXISTS {database};\nCREATE DATABASE {database};\n")
        psql(database, TABLES.read_text(encoding="utf-8"))

    def ask(self, queries: list[str]) -> list[str]:
        """The rows of each query, one per line, or "error: " and its message."""
        after = f"\n\\if :ERROR\n\\echo 'error: ' :LAST_ERROR_MESSAGE\n\\endif\n\\echo '{END}'\n"
        answers = psql(self.database, "".join(query + after for query in queries)).split(END + "\n")[:-1]
        return [answer.replace("error:  ", "error: ", 1) for answer in answers]

    def close(self) -> None:
        """Drops the database."""
        psql("postgres", f"DROP DATABASE {self.database};\n")


def ask_weir(program: Path, queries: list[str]) -> list[str]:
    """The same from Weir. The result of a query that crashes the process is "ended"."""
    answers: list[str] = []
    while len(answers) < len(queries):
        rest = "".join(query + "\0" for query in queries[len(answers) :])
        done = subprocess.run(
            [program, TABLES], input=rest.encode(), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False
        )
        answers += done.stdout.decode(errors="replace").split("\0")[:-1]
        if len(answers) < len(queries):
            answers.append("ended\n")
    return answers
