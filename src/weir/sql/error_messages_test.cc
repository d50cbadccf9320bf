// Property: a typical mistake is shown where it is, with what to write instead. Each row has the text with » before the wrong
// token, the sentence, and what stands behind the caret.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

constexpr std::string_view kShop = R"(
CREATE SOURCE events (event text, user_id bigint, product text, price numeric(10,2), quantity int, at timestamptz,
  WATERMARK FOR at AS at - INTERVAL '5 seconds') WITH (topic = 'shop.events', format = 'json');
CREATE MATERIALIZED VIEW carts AS SELECT user_id, sum(quantity) AS items, max(at) AS last_look
  FROM events GROUP BY user_id;
CREATE VIEW big AS SELECT * FROM carts WHERE items > 10;
CREATE TABLE goods (product text PRIMARY KEY, price numeric(10,2) NOT NULL DEFAULT 1, since date);
CREATE TABLE notes (a int);
CREATE SINK carts_out FROM carts;
CREATE ALERT full_cart AS SELECT user_id, items FROM carts WHERE items > 100 NOTIFY email(to => 'sales@shop.example');)";

struct Mistake {
  std::string_view text;
  std::string_view summary;
  std::string_view hint;
};

constexpr Mistake kMistakes[] = {
    {"CREATE VIEW v AS SELECT »usr_id FROM events", "column \"usr_id\" does not exist", "nearest: user_id"},
    {"CREATE VIEW v AS SELECT »\"userId\" FROM events", "column \"userId\" does not exist", "nearest: user_id"},
    {"CREATE VIEW v AS SELECT »lenght(product) FROM events", "function lenght(text) does not exist", "nearest: length(text)"},
    {"CREATE VIEW v AS SELECT »length(user_id) FROM events", "function length(bigint) does not exist", "nearest: length(text)"},
    {"CREATE VIEW v AS SELECT a FROM »event", "relation \"event\" does not exist", "nearest: events"},
    {"CREATE VIEW v AS SELECT user_id »count(*) FROM events GROUP BY user_id", "syntax error at \"count\"",
     "expected \",\" before it"},
    {"CREATE VIEW v AS SELECT user_id product »event FROM events", "syntax error at \"event\"", "expected \",\" or FROM"},
    {"CREATE VIEW v AS SELECT user_id», FROM events", "nothing stands between this comma and FROM", "leave the comma out"},
    {"CREATE VIEW v AS SELECT sum(quantity »FROM events", "syntax error at \"FROM\"", "expected \",\" or )"},
    {"CREATE VIEW v AS SELECT (quantity + 1 »FROM events", "syntax error at \"FROM\"", "expected )"},
    {"CREATE VIEW v AS SELECT quantity FROM events WHERE (quantity > 1 AND price > 2»", "the statement ends too early",
     "expected )"},
    {"CREATE VIEW v AS SELECT user_id, »product, count(*) FROM events GROUP BY user_id",
     "column \"events.product\" must appear in the GROUP BY clause or be used in an aggregate function",
     "write GROUP BY ..., product, or max(product)"},
    {"CREATE VIEW v AS SELECT »user_id, count(*) FROM events",
     "column \"events.user_id\" must appear in the GROUP BY clause or be used in an aggregate function",
     "write GROUP BY ..., user_id, or max(user_id)"},
    {"CREATE VIEW v AS SELECT »* FROM events GROUP BY user_id",
     "column \"events.event\" must appear in the GROUP BY clause or be used in an aggregate function",
     "write GROUP BY ..., event, or max(event)"},
    {"CREATE VIEW v AS SELECT user_id, »price * count(*) FROM events GROUP BY user_id",
     "column \"events.price\" must appear in the GROUP BY clause or be used in an aggregate function",
     "write GROUP BY ..., price, or max(price)"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event »= 5", "operator does not exist: text = integer",
     "text stands in quotes, a number does not; or cast one side: value::text"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE quantity = »'many'", "invalid input syntax for type integer: \"many\"",
     ""},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event = »\"view\"", "column \"view\" does not exist",
     "text stands in single quotes: 'view'"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event »== 'view'", "there is no operator ==", "write ="},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event = 'view' »&& quantity > 1", "&& compares arrays", "write AND"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event »= NULL", "a comparison with NULL is never true", "write IS NULL"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE »quantity", "argument of WHERE must be type boolean, not type integer",
     ""},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE »count(*) > 5", "aggregate functions are not allowed in WHERE",
     "write the condition in HAVING"},
    {"CREATE VIEW v AS SELECT quantity * 2 AS twice FROM events WHERE »twice > 5", "column \"twice\" does not exist",
     "SELECT gives this name: write here what it stands for"},
    {"CREATE VIEW v AS SELECT user_id FROM events GROUP »user_id", "syntax error at \"user_id\"", "expected BY"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE quantity > 1 »price > 2", "syntax error at \"price\"",
     "expected AND, OR, GROUP BY or the end"},
    {"CREATE VIEW v AS SELECT user_id »FORM events", "syntax error at \"FORM\"", "expected \",\" or FROM; nearest: from"},
    {"CREATE VIEW v AS SELECT user_id FROM events »WEHRE quantity > 1", "syntax error at \"WEHRE\"",
     "expected WHERE, GROUP BY or the end; nearest: where"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event = »'view", "this text does not end", "expected '"},
    {"CREATE VIEW v AS SELECT user_id, »user_id FROM events", "column \"user_id\" is there twice",
     "give one of them another name with AS"},
    {"CREATE VIEW v AS SELECT user_id FROM events »ORDER BY user_id", "a view has no order",
     "order when you read, or write LIMIT too: the first rows of an order"},
    {"CREATE VIEW v AS SELECT max(»sum(quantity)) FROM events", "aggregates cannot stand in one another",
     "make a view of the inner one"},
    {"CREATE VIEW v AS SELECT »string_agg(product) FROM events", "string_agg takes a value and what stands between",
     "write string_agg(name, ', ')"},
    {"CREATE VIEW v AS SELECT »count() FROM events", "count takes one argument", "write count(*) to count rows"},
    {"CREATE VIEW v AS SELECT »now() FROM events", "a view cannot ask the clock",
     "a view changes with its records only; for a time that goes on take the column of event time"},
    {"CREATE VIEW v AS SELECT quantity::»string FROM events", "type \"string\" does not exist", "write text"},
    {"CREATE VIEW v AS SELECT quantity::»bigit FROM events", "type \"bigit\" does not exist", "nearest: bigint"},
    {"CREATE VIEW v AS SELECT »'abc'::int FROM events", "invalid input syntax for type integer: \"abc\"", ""},
    {"CREATE VIEW v AS SELECT CAST(product AS») FROM events", "syntax error at \")\"", "expected a type"},
    {"CREATE VIEW v AS SELECT CASE WHEN quantity > 1 THEN »'many' ELSE 0 END FROM events",
     "invalid input syntax for type integer: \"many\"", ""},
    {"CREATE VIEW v AS SELECT CASE WHEN quantity > 1 THEN 'many' »FROM events", "syntax error at \"FROM\"",
     "expected WHEN, ELSE or END"},
    {"CREATE VIEW v AS SELECT events.»usr FROM events", "column events.usr does not exist",
     "there are event, user_id, product, price, quantity, at"},
    {"CREATE VIEW v AS SELECT »e.user_id FROM events", "missing FROM-clause entry for table \"e\"", "the query reads events"},
    {"CREATE VIEW v AS SELECT user_id FROM »full_cart", "\"full_cart\" is an alert, which cannot be read",
     "make a view of its query"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(carts, »last_look, '1 hour') GROUP BY window_start",
     "\"last_look\" is not the event time of \"carts\", by which windows close",
     "write WATERMARK FOR last_look AS last_look into the source, or GROUP BY date_trunc('hour', last_look)"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(events, »price, INTERVAL '1 hour') GROUP BY window_start",
     "\"price\" is no time but numeric(10,2)", "windows need a column of type timestamptz or timestamp"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(events, at, »INTERVAL '1 month') GROUP BY window_start",
     "months and years have no fixed length", "write days: INTERVAL '30 days'"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(events, at, »'1 huor') GROUP BY window_start",
     "invalid input syntax for type interval: \"1 huor\"", "write INTERVAL '1 hour'"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(events, at, »60) GROUP BY window_start",
     "this is no length of time", "write INTERVAL '1 hour'"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(events, »INTERVAL '1 hour') GROUP BY window_start",
     "the column of event time is missing", "write TUMBLE(relation, time_column, INTERVAL '1 hour')"},
    {"CREATE VIEW v AS SELECT »window_start, count(*) FROM events GROUP BY window_start",
     "column \"window_start\" does not exist", "windows come from FROM TUMBLE(relation, time_column, INTERVAL '1 hour')"},
    {"CREATE VIEW v AS SELECT count(*) FROM events GROUP BY »3", "GROUP BY position 3 is not in select list", "it has 1"},
    {"CREATE VIEW »carts AS SELECT 1 AS a FROM events", "there is a materialized view \"carts\" already",
     "choose another name, or DROP MATERIALIZED VIEW carts first"},
    {"CREATE VIEW v »SELECT user_id FROM events", "syntax error at \"SELECT\"", "expected AS"},
    {"CREATE VIEW v »(a) AS SELECT user_id FROM events", "columns are named in the query", "write SELECT ... AS name"},
    {"CREATE »MATERIALISED VIEW v AS SELECT user_id FROM events", "syntax error at \"MATERIALISED\"",
     "expected SOURCE, TABLE, VIEW, MATERIALIZED VIEW, SINK or ALERT; nearest: materialized"},
    {"CREATE TABLE t »AS SELECT * FROM carts", "a table is not made of a query",
     "write CREATE MATERIALIZED VIEW name AS SELECT ..., which stays up to date"},
    {"CREATE TABLE t (a int, PRIMARY KEY (»b))", "column \"b\" does not exist", "there are a"},
    {"CREATE TABLE t (a int PRIMARY KEY, b int »PRIMARY KEY)", "a table has one PRIMARY KEY",
     "name all of its columns in one, behind them: PRIMARY KEY (a, b)"},
    {"CREATE TABLE t (»a numeric PRIMARY KEY)", "numeric cannot be a key: equal values may look different",
     "write how many digits it has: numeric(10,2)"},
    {"CREATE TABLE t (a int »UNIQUE)", "there is no UNIQUE here", "a column has PRIMARY KEY, NOT NULL and DEFAULT"},
    {"CREATE TABLE t (»a int DEFAULT 'x')", "DEFAULT of \"a\": invalid input syntax for type integer: \"x\"", ""},
    {"CREATE TABLE t (a int) WITH (partitions = »0)", "partitions cannot be '0'", "expected a number from 1 to 100000"},
    {"CREATE TABLE »\"my table\" (a int)", "no topic can be called \"my table\"",
     "it has letters, digits, '.', '_' and '-': write WITH (topic = '...')"},
    {"INSERT INTO »events VALUES (1)", "\"events\" is a source, which cannot be written to",
     "write CREATE TABLE name (column type, ...) WITH (topic = '...') over the same topic"},
    {"INSERT INTO »carts VALUES (1)", "\"carts\" is a materialized view, which cannot be written to",
     "its rows come from its query: write to a table that it reads"},
    {"INSERT INTO »good VALUES ('a')", "table \"good\" does not exist", "nearest: goods"},
    {"INSERT INTO goods (»prize) VALUES (1)", "column \"prize\" of \"goods\" does not exist", "nearest: price"},
    {"INSERT INTO goods VALUES (»'a', 1, NULL, 2)", "there are 4 values for 3 columns", "leave some out"},
    {"INSERT INTO goods (product, price) VALUES (»'a')", "there are 1 values for 2 columns",
     "write DEFAULT for one that is to have none"},
    {"INSERT INTO goods VALUES ('a', »'cheap')", "invalid input syntax for type numeric: \"cheap\"", ""},
    {"INSERT INTO goods VALUES ('a', »true)", "column \"price\" is of type numeric(10,2) but expression is of type boolean",
     "cast it: CAST(value AS numeric(10,2))"},
    {"INSERT INTO goods VALUES ('a', 1), (»NULL, 2)", "column \"product\" of \"goods\" cannot be NULL", "give it a value"},
    {"INSERT INTO goods VALUES ('a', 1) »ON CONFLICT DO NOTHING",
     "ON CONFLICT is not needed: a row with a key that is there takes the place of the old one", "leave it out"},
    {"CREATE SINK s FROM »full_cart", "\"full_cart\" is an alert, which cannot be read", "make a view of its query"},
    {"CREATE SINK s AS »SELECT items FROM carts", "rows of this query change, and no columns tell which is which",
     "show all columns of GROUP BY, or of the view's key: they become the key of the records"},
    {"»CREATE SINK s FROM carts WITH (topic = 'shop.events')",
     "the sink would read what it writes: \"events\" reads topic \"shop.events\"",
     "write WITH (topic = '...') with another topic"},
    {"CREATE SINK s FROM carts WITH (transactional = »'yes')", "transactional cannot be 'yes'", "it is true or false"},
    {"CREATE SINK s FROM carts WITH (format = »'avro')", "format cannot be 'avro'", "there are json and text"},
    {"CREATE SINK s FROM carts WITH (format = »'text')",
     "a record of text is made of one column of type text, besides those of the key",
     "put them together: SELECT concat_ws(',', a, b) AS line"},
    {"CREATE TABLE t (a int) WITH (format = »'text')", "format cannot be 'text'", "there is json"},
    {"CREATE SINK s »INTO prices FROM carts", "a sink writes to a topic",
     "write CREATE SINK name FROM view WITH (topic = '...')"},
    {"»CREATE OR REPLACE VIEW big AS SELECT * FROM big", "\"big\" would read itself", "DROP it first, or choose another name"},
    {"»SELCT * FROM events", "syntax error at \"SELCT\"",
     "expected SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, SHOW or EXPLAIN; nearest: select"},
    {"DROP VIEW »carts", "\"carts\" is a materialized view", "write DROP MATERIALIZED VIEW carts"},
    {"DROP MATERIALIZED VIEW »carts", "view \"big\" reads \"carts\"", "write CASCADE at the end to drop it too"},
    {"DROP MATERIALIZED VIEW »cart", "materialized view \"cart\" does not exist", "nearest: carts"},
    {"DROP TABLE »carts", "\"carts\" is a materialized view", "write DROP MATERIALIZED VIEW carts"},
    {"SHOW »INDEXES", "syntax error at \"INDEXES\"",
     "expected SOURCES, TABLES, VIEWS, MATERIALIZED VIEWS, SINKS, ALERTS or CREATE and a name"},
    {"SHOW CREATE »cart", "object \"cart\" does not exist", "nearest: carts"},
    {"EXPLAIN »ANALYZE SELECT 1", "EXPLAIN option \"analyze\" is not supported", "supported options: VERBOSE, COSTS, FORMAT"},
    {"»\\d", "commands with \\ are psql's own", "expected a statement of SQL"},
    {"CREATE SOURCE s (a text »b int) WITH (topic = 't')", "syntax error at \"b\"", "expected \",\" or )"},
    {"CREATE SOURCE s (a text, b») WITH (topic = 't')", "column \"b\" has no type",
     "expected a type: text, bigint, numeric, timestamptz"},
    {"CREATE SOURCE s (a text, »a int) WITH (topic = 't')", "column \"a\" is there twice", ""},
    {"CREATE SOURCE s (a text, »_key text) WITH (topic = 't')", "there is a column _key already, which every record has",
     "give this one another name"},
    {"CREATE SOURCE s (a »string) WITH (topic = 't')", "type \"string\" does not exist", "write text"},
    {"CREATE SOURCE s (a text »PRIMARY KEY) WITH (topic = 't')", "a source has no constraints: its records are as they are",
     "leave it out; a field that is missing is NULL"},
    {"CREATE SOURCE s (a text)»", "the statement ends too early", "expected WITH (topic = '...', format = 'json')"},
    {"CREATE SOURCE s (a text) »WITH (format = 'json')", "the topic is missing", "write WITH (topic = '...', format = 'json')"},
    {"CREATE SOURCE s (a text) WITH (»topik = 't')", "there is no option topik", "nearest: topic"},
    {"CREATE SOURCE s (a text) WITH (topic = 't', format = »'avro')", "format cannot be 'avro'",
     "there is json; other formats come later"},
    {"CREATE SOURCE s (a text) WITH (topic = 't', time_unit = »'minutes')", "time_unit cannot be 'minutes'",
     "expected seconds, milliseconds or microseconds"},
    {"CREATE SOURCE s (a text) WITH (topic »'t')", "syntax error at \"'t'\"", "expected ="},
    {"CREATE SOURCE s (a text, WATERMARK FOR »a AS a) WITH (topic = 't')", "\"a\" is no time but text",
     "event time has type timestamptz or timestamp"},
    {"CREATE SOURCE s (a timestamptz, WATERMARK FOR »b AS a) WITH (topic = 't')", "column \"b\" does not exist", "there are a"},
    {"CREATE SOURCE s (a timestamptz, WATERMARK FOR a AS a - »5) WITH (topic = 't')", "cannot cast type integer to interval",
     "write INTERVAL '5 seconds'"},
    {"CREATE SOURCE s (a timestamptz, WATERMARK FOR a AS »a + INTERVAL '1 second') WITH (topic = 't')",
     "a watermark is the time column, less a length of time", "write a - INTERVAL '5 seconds'"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 KEY (»usr_id)",
     "column \"usr_id\" is not in the alert's SELECT", "nearest: user_id"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 DELAY »'20 secnds'", "'20 secnds' is no length of time",
     "write '20 seconds' or '1 day'"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 DELAY »20", "syntax error at \"20\"",
     "expected a time in single quotes: '20 seconds'"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 »DELAI '20 seconds'", "syntax error at \"DELAI\"",
     "expected KEY, DELAY, COOLDOWN, NOTIFY (each once) or the end"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 NOTIFY »mail(to => 'a@b.example')",
     "\"mail\" is nothing to notify with", "nearest: email"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 NOTIFY email(»too => 'a@b.example')",
     "email has no argument too", "nearest: to"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 NOTIFY »email(subject => 'a')",
     "email needs the argument to", "write to => 'somebody@shop.example'"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 NOTIFY email(»'a@b.example')",
     "the argument has no name", "write name => 'text': to => 'sales@shop.example'"},
    {"CREATE ALERT »a AS SELECT count(*) AS n FROM events GROUP BY user_id HAVING count(*) > 1",
     "the rows of this alert cannot be told apart: SELECT lacks columns of GROUP BY",
     "add them to SELECT, or write KEY (column, ...)"},
    {"CREATE VIEW v AS SELECT quantity * 2 AS twice, »twice + 1 AS more FROM events", "column \"twice\" does not exist",
     "SELECT gives this name: write here what it stands for"},
    {"CREATE VIEW v AS SELECT user_id FROM events GROUP BY user_id, »count(*)", "aggregate functions are not allowed in GROUP BY",
     ""},
    {"CREATE VIEW v AS SELECT product »+ 1 FROM events", "operator does not exist: text + integer",
     "text stands in quotes, a number does not; or cast one side: value::text"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE product »LIKE 5", "operator does not exist: text ~~ integer",
     "text stands in quotes, a number does not; or cast one side: value::text"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE quantity IN (1, »'two')",
     "invalid input syntax for type integer: \"two\"", ""},
    {"CREATE VIEW v AS SELECT price FROM events WHERE at > »'2026-13-01'", "date/time field value out of range: \"2026-13-01\"",
     ""},
    {"CREATE VIEW v AS SELECT »1x FROM events", "\"1x\" is no number", "a name that begins with a digit stands in double quotes"},
    {"CREATE VIEW v AS SELECT »‘a’ FROM events", "‘ is a curly quote", "type ' (a straight quote) around text, \" around names"},
    {"CREATE MATERIALIZED VIEW v AS SELECT user_id, count(*) FROM events »WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY user_id",
     "WINDOW is ksqlDB's", "write FROM TUMBLE(relation, time_column, INTERVAL '1 hour') GROUP BY window_start"},
    {"CREATE VIEW v AS WITH »RECURSIVE a AS (SELECT 1 AS x FROM events) SELECT * FROM a", "WITH RECURSIVE is not there",
     "a view cannot read itself"},
    {"CREATE VIEW v AS SELECT * FROM shop».events", "there is no schema shop",
     "write the name alone, or topics.NAME for a topic"},
    {"CREATE VIEW v AS SELECT * FROM »topics.shop.events", "only a query that is asked once reads a topic by its name",
     "a view reads a source: SHOW CREATE topics.shop.events proposes one"},
    {"SELECT * FROM topics.shop»-events", "a name with this sign stands in quotes", "write topics.\"my-topic\""},
    {"»ALTER VIEW big RENAME TO small", "ALTER supports only OWNER TO, PAUSE and RESUME", "write CREATE OR REPLACE ..."},
    {"DELETE FROM »events", "\"events\" is a source, which cannot be written to",
     "write CREATE TABLE name (column type, ...) WITH (topic = '...') over the same topic"},
    {"DELETE FROM »notes WHERE a = 1", "\"notes\" has no PRIMARY KEY: each of its records is a row for ever",
     "declare the table with a PRIMARY KEY"},
    {"»BEGIN", "there are no transactions", "statements sent together are done together"},
    {"CREATE VIEW v AS SELECT e.user_id FROM events e JOIN carts c ON »usr_id = 1", "column \"usr_id\" does not exist",
     "nearest: user_id"},
    {"CREATE VIEW v AS SELECT »user_id FROM events e JOIN carts c ON e.user_id = c.user_id",
     "column reference \"user_id\" is ambiguous", "write e.user_id"},
    {"CREATE VIEW v AS SELECT 1 AS a FROM events JOIN »events ON true", "table name \"events\" specified more than once",
     "give one of them another name: events AS other"},
    {"CREATE VIEW v AS SELECT e.user_id FROM events e JOIN carts c »WHERE true", "syntax error at \"WHERE\"",
     "expected ON condition, or USING (column, ...)"},
    {"CREATE VIEW v AS SELECT user_id FROM events UNION »SELECT user_id, items FROM carts",
     "each UNION query must have the same number of columns", "this one has 2, the first one 1"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE user_id = »(SELECT user_id, items FROM carts)",
     "subquery must return only one column", "it has 2"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE »row_number() OVER () = 1", "a window function cannot stand in WHERE",
     "compute it in a query within FROM, then ask for it"},
    {"CREATE VIEW v AS SELECT count(*) AS n FROM HOP(events, at, '7 minutes', »'1 hour') GROUP BY window_start",
     "the length of a window must be a multiple of how often one begins", "at most 1000 times as long"},
    {"UPDATE goods SET »product = 'hat'", "\"product\" belongs to the key, which tells the rows apart",
     "DELETE the row, and INSERT another one"},
    {"UPDATE goods SET price = »product", "column \"price\" is of type numeric(10,2) but expression is of type text",
     "cast it: CAST(value AS numeric(10,2))"},
};

std::string error_of(std::string_view text) {
  Catalog catalog;
  EXPECT_TRUE(prepare(kShop, catalog));
  const auto prepared = prepare(text, catalog);
  return prepared ? "" : prepared.error().message();
}

// The message for a text with a mark.
std::string expected_message(std::string_view marked, std::string_view summary, std::string_view hint) {
  constexpr std::string_view kMark = "»";
  const size_t at = marked.find(kMark);
  std::string text(marked);
  text.erase(at, kMark.size());
  const size_t begin = text.rfind('\n', at) == std::string::npos || at == 0 ? 0 : text.rfind('\n', at - 1) + 1;
  const size_t end = std::min(text.find('\n', at), text.size());
  const size_t line = 1 + static_cast<size_t>(std::count(text.begin(), text.begin() + static_cast<ptrdiff_t>(begin), '\n'));
  const std::string label = fmt::format("line {}: ", line);
  return fmt::format("{}\n{}{}\n{:{}}^{}{}", summary, label, text.substr(begin, end - begin), "", label.size() + at - begin,
                     hint.empty() ? "" : " ", hint);
}

std::string unmarked(std::string_view marked) {
  std::string text(marked);
  text.erase(text.find("»"), std::string_view("»").size());
  return text;
}

// Property: the sentence, the place and the hint of each row above. Fails when a mistake is noticed later, or a hint is lost.
TEST(SqlMistakes, are_shown_where_they_are) {
  for (const Mistake& mistake : kMistakes) {
    EXPECT_EQ(error_of(unmarked(mistake.text)), expected_message(mistake.text, mistake.summary, mistake.hint));
  }
}

// Property: each mistake has a SQLSTATE, and its sentence, hint and position as separate fields.
TEST(SqlMistakes, have_fields) {
  Catalog shop;
  ASSERT_TRUE(prepare(kShop, shop));
  for (const Mistake& mistake : kMistakes) {
    SCOPED_TRACE(mistake.text);
    Catalog catalog = shop;
    const auto prepared = prepare(unmarked(mistake.text), catalog);
    ASSERT_FALSE(prepared);
    const SqlDetail* const detail = prepared.error().sql_detail();
    ASSERT_NE(detail, nullptr);
    EXPECT_NE(code_of(prepared.error().sql_state()), "XX000");
    EXPECT_EQ(detail->summary, mistake.summary);
    EXPECT_EQ(detail->hint, mistake.hint);
    EXPECT_EQ(detail->position, mistake.text.find("»") + 1);
  }
}

}  // namespace
}  // namespace weir::sql
