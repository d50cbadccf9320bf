"""Authenticates over TLS with two drivers:  log_in.py HOST PORT USER PASSWORD CA. Prints each one's user or error."""

import asyncio
import json
import ssl
import sys

import asyncpg
import psycopg

HOST, PORT, USER, PASSWORD, AUTHORITY = sys.argv[1:]
QUESTION = "SELECT current_user"


def with_psycopg() -> str:
    safe = {"sslmode": "verify-full", "sslrootcert": AUTHORITY}
    try:
        with psycopg.connect(host=HOST, port=PORT, user=USER, password=PASSWORD, dbname="weir", **safe) as session:
            return session.execute(QUESTION).fetchone()[0]
    except psycopg.OperationalError as error:
        return "refused" if "password authentication failed" in str(error) else str(error)


async def with_asyncpg() -> str:
    safe = ssl.create_default_context(cafile=AUTHORITY)
    try:
        session = await asyncpg.connect(host=HOST, port=PORT, user=USER, password=PASSWORD, database="weir", ssl=safe)
    except asyncpg.PostgresError as error:
        return error.sqlstate
    try:
        return await session.fetchval(QUESTION)
    finally:
        await session.close()


print(json.dumps({"psycopg": with_psycopg(), "asyncpg": asyncio.run(with_asyncpg())}))
