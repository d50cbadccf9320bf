"""asyncpg:  with_asyncpg.py HOST PORT. Everything is sent and read in binary. Prints the results as JSON."""

import asyncio
from decimal import Decimal

import asyncpg
from questions import COPY, HOST, LONG, MISTAKES, PORT, tell

# Omits numeric arrays: asyncpg looks up their type with WITH RECURSIVE, which is not supported.
KNOWN_TYPES = """SELECT small, whole, big, exact, price, float, words, yes, nothing, day, local, moment, length, document, texts
    FROM every_type"""


async def state_of(session, sql):
    try:
        await session.fetch(sql)
    except asyncpg.PostgresError as error:
        return error.sqlstate
    return "none"


async def ask(pool):
    answers = {}
    async with pool.acquire() as session:
        answers["every type"] = [*await session.fetchrow(KNOWN_TYPES)]
        query = await session.prepare(
            "SELECT customer FROM per_customer WHERE sales >= $1 AND worth > $2 AND last_sale < $3 AND customer <> $4 ORDER BY 1"
        )
        answers["types of parameters"] = [one.name for one in query.get_parameters()]
        answers["types of columns"] = [one.type.name for one in (await session.prepare(KNOWN_TYPES)).get_attributes()]
        answers["parameters"] = [
            row[0] for row in await query.fetch(2, Decimal("25.5"), await session.fetchval("SELECT max(at) FROM sales"), "bob")
        ]
        answers["array"] = [
            row[0]
            for row in await session.fetch(
                "SELECT customer FROM per_customer WHERE customer = ANY($1::text[]) ORDER BY 1", ["bob", "dan", None]
            )
        ]
        answers["values"] = await session.fetchrow(
            "SELECT $1::jsonb, $2::numeric, $3::float8, $4::bool", '{"a": 1}', Decimal("-12345.678"), 0.1, None
        )
        answers["mistakes"] = [await state_of(session, sql) for sql in MISTAKES]
        block = session.transaction()
        await block.start()
        answers["aborted"] = [await state_of(session, "SELECT 1 / 0"), await state_of(session, "SELECT 1")]
        await block.rollback()
        async with session.transaction():
            answers["one by one"] = [row[0] async for row in session.cursor("SELECT id FROM sales ORDER BY id", prefetch=4)]
            pages = await session.cursor("SELECT id FROM sales ORDER BY id")
            answers["pages"] = [[row[0] for row in await pages.fetch(4)] for _ in range(4)]
        lines = []

        async def keep(part):
            lines.append(part)

        await session.copy_from_query(COPY.split("(", 1)[1].split(") TO")[0], output=keep, format="csv", header=True)
        answers["copy"] = b"".join(lines).decode()
        try:
            await session.execute(LONG, timeout=1)
        except TimeoutError:
            answers["cancelled"] = await session.fetchval("SELECT 'and goes on'")
    # released to the pool and acquired again
    answers["afterwards"] = await pool.fetchval("SELECT count(*) FROM sales")
    return answers


async def main():
    async with asyncpg.create_pool(host=HOST, port=PORT, user="me", database="weir", min_size=1, max_size=1) as pool:
        tell(await ask(pool))


asyncio.run(main())
