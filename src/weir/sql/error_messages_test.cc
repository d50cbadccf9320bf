// Property: a typical mistake is reported at its position, with a hint. Each row has the statement with » before the offending
// token, the summary and the hint.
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

constexpr std::string_view kQualifyHint =
    "filter a subquery: SELECT * FROM (SELECT *, row_number() OVER (...) AS place FROM ...) AS ranked WHERE place = 1";

constexpr Mistake kMistakes[] = {
    {"CREATE VIEW v AS SELECT »usr_id FROM events", "column \"usr_id\" does not exist", "did you mean \"user_id\"?"},
    {"CREATE VIEW v AS SELECT »\"userId\" FROM events", "column \"userId\" does not exist", "did you mean \"user_id\"?"},
    {"CREATE VIEW v AS SELECT »lenght(product) FROM events", "function lenght(text) does not exist",
     "did you mean \"length(text)\"?"},
    {"CREATE VIEW v AS SELECT »length(user_id) FROM events", "function length(bigint) does not exist",
     "did you mean \"length(text)\"?"},
    {"CREATE VIEW v AS SELECT a FROM »event", "relation \"event\" does not exist", "did you mean \"events\"?"},
    {"CREATE VIEW v AS SELECT user_id »count(*) FROM events GROUP BY user_id", "syntax error at or near \"count\"",
     "expected \",\" before it"},
    {"CREATE MATERIALIZED VIEW v AS SELECT user_id product »event FROM events", "syntax error at or near \"event\"",
     "expected \",\" or FROM"},
    {"CREATE VIEW v AS SELECT user_id», FROM events", "unexpected comma before FROM", "remove the comma"},
    {"CREATE VIEW v AS SELECT sum(quantity »FROM events", "syntax error at or near \"FROM\"", "expected \",\" or \")\""},
    {"CREATE VIEW v AS SELECT (quantity + 1 »FROM events", "syntax error at or near \"FROM\"", "expected \")\""},
    {"CREATE VIEW v AS SELECT quantity FROM events WHERE (quantity > 1 AND price > 2»", "syntax error at end of input",
     "expected \")\""},
    {"CREATE VIEW v AS SELECT user_id, »product, count(*) FROM events GROUP BY user_id",
     "column \"events.product\" must appear in the GROUP BY clause or be used in an aggregate function",
     "add product to GROUP BY, or use an aggregate such as max(product)"},
    {"CREATE VIEW v AS SELECT »user_id, count(*) FROM events",
     "column \"events.user_id\" must appear in the GROUP BY clause or be used in an aggregate function",
     "add user_id to GROUP BY, or use an aggregate such as max(user_id)"},
    {"CREATE VIEW v AS SELECT »* FROM events GROUP BY user_id",
     "column \"events.event\" must appear in the GROUP BY clause or be used in an aggregate function",
     "add event to GROUP BY, or use an aggregate such as max(event)"},
    {"CREATE VIEW v AS SELECT user_id, »price * count(*) FROM events GROUP BY user_id",
     "column \"events.price\" must appear in the GROUP BY clause or be used in an aggregate function",
     "add price to GROUP BY, or use an aggregate such as max(price)"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event »= 5", "operator does not exist: text = integer",
     "quote strings but not numbers, or add an explicit type cast: value::text"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE quantity = »'many'", "invalid input syntax for type integer: \"many\"",
     ""},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event = »\"view\"", "column \"view\" does not exist",
     "use single quotes for a string: 'view'"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event »== 'view'", "operator does not exist: ==", "use ="},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event = 'view' »&& quantity > 1", "operator && applies only to arrays",
     "use AND"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event »= NULL", "a comparison with NULL is never true", "use IS NULL"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE »quantity", "argument of WHERE must be type boolean, not type integer",
     ""},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE »count(*) > 5", "aggregate functions are not allowed in WHERE",
     "move the condition to HAVING"},
    {"CREATE VIEW v AS SELECT quantity * 2 AS twice FROM events WHERE »twice > 5", "column \"twice\" does not exist",
     "an output column name cannot be used here; repeat its expression"},
    {"CREATE VIEW v AS SELECT user_id FROM events GROUP »user_id", "syntax error at or near \"user_id\"", "expected BY"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE quantity > 1 »price > 2", "syntax error at or near \"price\"",
     "expected AND, OR, GROUP BY or end of statement"},
    {"CREATE MATERIALIZED VIEW v AS SELECT user_id »FORM events", "syntax error at or near \"FORM\"",
     "expected \",\" or FROM; did you mean \"from\"?"},
    {"CREATE VIEW v AS SELECT user_id FROM events »WEHRE quantity > 1", "syntax error at or near \"WEHRE\"",
     "expected WHERE, GROUP BY or end of statement; did you mean \"where\"?"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE event = »'view", "unterminated quoted string", "expected '"},
    {"CREATE VIEW v AS SELECT user_id, »user_id FROM events", "column \"user_id\" specified more than once",
     "rename one of them with AS"},
    {"CREATE SINK v AS SELECT user_id FROM events »ORDER BY user_id", "ORDER BY without LIMIT is not supported in this query",
     "remove it, or add LIMIT to keep the top rows"},
    {"CREATE VIEW v AS SELECT max(»sum(quantity)) FROM events", "aggregate function calls cannot be nested",
     "compute the inner aggregate in a subquery or a view"},
    {"CREATE VIEW v AS SELECT »string_agg(product) FROM events", "function string_agg requires a value and a delimiter",
     "for example: string_agg(name, ', ')"},
    {"CREATE VIEW v AS SELECT »count() FROM events", "function count requires exactly one argument",
     "use count(*) to count rows"},
    {"CREATE MATERIALIZED VIEW v AS SELECT »now() FROM events", "a view cannot use the current time here",
     "use the event time column, or compare it in WHERE or HAVING: at > now() - INTERVAL '5 minutes'"},
    {"CREATE VIEW v AS SELECT »random() FROM events", "random() can only be used in ad hoc queries and endpoints",
     "sample by a column, as in WHERE user_id % 100 = 0"},
    {"SELECT * FROM carts ORDER BY items FETCH FIRST 3 ROWS »WITH TIES", "FETCH ... WITH TIES is not supported",
     "use ONLY, or filter on rank() OVER (ORDER BY ...) in a subquery"},
    {"SELECT sum(items) OVER (»w ORDER BY items) FROM carts WINDOW w AS (PARTITION BY user_id)",
     "a window definition cannot refer to a named window", "use OVER name without parentheses, or repeat the definition"},
    {"CREATE VIEW v AS SELECT quantity::»string FROM events", "type \"string\" does not exist", "use text"},
    {"CREATE VIEW v AS SELECT quantity::»bigit FROM events", "type \"bigit\" does not exist", "did you mean \"bigint\"?"},
    {"CREATE VIEW v AS SELECT »'abc'::int FROM events", "invalid input syntax for type integer: \"abc\"", ""},
    {"CREATE VIEW v AS SELECT CAST(product AS») FROM events", "syntax error at or near \")\"", "expected a type"},
    {"CREATE VIEW v AS SELECT CASE WHEN quantity > 1 THEN »'many' ELSE 0 END FROM events",
     "invalid input syntax for type integer: \"many\"", ""},
    {"CREATE VIEW v AS SELECT CASE WHEN quantity > 1 THEN 'many' »FROM events", "syntax error at or near \"FROM\"",
     "expected WHEN, ELSE or END"},
    {"CREATE VIEW v AS SELECT events.»usr FROM events", "column events.usr does not exist",
     "available names: event, user_id, product, price, quantity, at"},
    {"CREATE VIEW v AS SELECT »e.user_id FROM events", "missing FROM-clause entry for table \"e\"",
     "the FROM clause contains events"},
    {"CREATE VIEW v AS SELECT user_id FROM »full_cart", "cannot select from \"full_cart\" because it is an alert",
     "create a view with the same query"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(carts, »last_look, '1 hour') GROUP BY window_start",
     "column \"last_look\" is not an event time column of \"carts\"",
     "add WATERMARK FOR last_look AS last_look to the source, or use GROUP BY date_trunc('hour', last_look)"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(events, »price, INTERVAL '1 hour') GROUP BY window_start",
     "column \"price\" must be of type timestamptz or timestamp, not type numeric(10,2)",
     "choose the column that holds the event time"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM SESSION(events, at, »INTERVAL '1 month') GROUP BY window_start",
     "duration cannot contain months or years", "use days instead: INTERVAL '30 days'"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(events, at, »'1 huor') GROUP BY window_start",
     "invalid input syntax for type interval: \"1 huor\"", "for example: INTERVAL '1 hour', 'week' or 'month'"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(events, at, »60) GROUP BY window_start",
     "duration must be of type interval", "for example: INTERVAL '1 hour'"},
    {"CREATE VIEW v AS SELECT window_start, count(*) FROM TUMBLE(events, »INTERVAL '1 hour') GROUP BY window_start",
     "missing event time column", "use TUMBLE(relation, time_column, INTERVAL '1 hour')"},
    {"CREATE VIEW v AS SELECT »window_start, count(*) FROM events GROUP BY window_start",
     "column \"window_start\" does not exist", "window columns require FROM TUMBLE(relation, time_column, INTERVAL '1 hour')"},
    {"CREATE VIEW v AS SELECT count(*) FROM events GROUP BY »3", "GROUP BY position 3 is not in select list",
     "number of columns: 1"},
    {"CREATE VIEW »carts AS SELECT 1 AS a FROM events", "relation \"carts\" already exists",
     "choose another name, or DROP MATERIALIZED VIEW carts first"},
    {"CREATE VIEW v »SELECT user_id FROM events", "syntax error at or near \"SELECT\"", "expected AS"},
    {"CREATE FUNCTION f(a int »DEFAULT 1) RETURNS int RETURN a", "parameter defaults are not supported",
     "create an overload with fewer parameters"},
    {"CREATE »MATERIALISED VIEW v AS SELECT user_id FROM events", "syntax error at or near \"MATERIALISED\"",
     "expected SOURCE, TABLE, VIEW, MATERIALIZED VIEW, INDEX, SINK, ALERT, DASHBOARD, ENDPOINT or FUNCTION; did you mean "
     "\"materialized\"?"},
    {"CREATE OR REPLACE TABLE t »AS SELECT * FROM carts", "CREATE OR REPLACE TABLE AS is not supported",
     "create the table with another name, then use ALTER TABLE ... RENAME TO"},
    {"CREATE TABLE t (a int, PRIMARY KEY (»b))", "column \"b\" named in key does not exist", "available names: a"},
    {"CREATE TABLE t (a int PRIMARY KEY, b int »PRIMARY KEY)", "multiple primary keys for table \"t\" are not allowed",
     "list all key columns in one table constraint: PRIMARY KEY (a, b)"},
    {"CREATE TABLE t (»a numeric PRIMARY KEY)",
     "type numeric cannot be used in a primary key because equal values can have different representations",
     "specify a precision and scale, such as numeric(10,2)"},
    {"CREATE TABLE t (a int »UNIQUE)", "UNIQUE is not supported in CREATE TABLE",
     "supported constraints: PRIMARY KEY, NOT NULL, DEFAULT"},
    {"CREATE TABLE t (»a int DEFAULT 'x')", "invalid default for column \"a\": invalid input syntax for type integer: \"x\"", ""},
    {"CREATE TABLE t (a int) WITH (partitions = »0)", "invalid value for parameter \"partitions\": \"0\"",
     "expected an integer from 1 to 100000"},
    {"CREATE TABLE »\"my table\" (a int)", "invalid topic name \"my table\"",
     "a topic name has at most 249 ASCII letters, digits, '.', '_' and '-'; set one using WITH (topic = '...')"},
    {"INSERT INTO »events VALUES (1)", "cannot change source \"events\"",
     "create a table on the same topic: CREATE TABLE name (column type, ...) WITH (topic = '...')"},
    {"INSERT INTO »carts VALUES (1)", "cannot change materialized view \"carts\"",
     "its rows are computed by its query; change a table that it reads"},
    {"INSERT INTO »good VALUES ('a')", "relation \"good\" does not exist", "did you mean \"goods\"?"},
    {"INSERT INTO goods (»prize) VALUES (1)", "column \"prize\" of relation \"goods\" does not exist", "did you mean \"price\"?"},
    {"INSERT INTO goods VALUES (»'a', 1, NULL, 2)", "INSERT has more expressions than target columns", "expected 3, found 4"},
    {"INSERT INTO goods (product, price) VALUES (»'a')", "INSERT has more target columns than expressions",
     "expected 2, found 1; use DEFAULT to omit a value"},
    {"INSERT INTO goods VALUES ('a', »'cheap')", "invalid input syntax for type numeric: \"cheap\"", ""},
    {"INSERT INTO goods VALUES ('a', »true)", "column \"price\" is of type numeric(10,2) but expression is of type boolean",
     "cast the expression: CAST(value AS numeric(10,2))"},
    {"INSERT INTO goods VALUES ('a', 1), (»NULL, 2)",
     "null value in column \"product\" of relation \"goods\" violates not-null constraint", "provide a value for the column"},
    {"INSERT INTO goods VALUES ('a', 1) »ON CONFLICT DO UPDATE SET a = 1",
     "ON CONFLICT DO UPDATE requires inference specification or constraint name",
     "name the columns of the primary key: ON CONFLICT (id)"},
    {"CREATE SINK s FROM »full_cart", "cannot select from \"full_cart\" because it is an alert",
     "create a view with the same query"},
    {"CREATE SINK s AS »SELECT items FROM carts", "a sink requires a key because its query is not append-only",
     "add \"user_id\" to the select list to complete the record key"},
    {"SELECT user_id FROM events »QUALIFY row_number() OVER () = 1", "QUALIFY is not supported", kQualifyHint},
    {"SELECT user_id FROM events WHERE price > 1 »QUALIFY rank() OVER () = 1", "QUALIFY is not supported", kQualifyHint},
    {"SELECT * FROM events a LEFT »ASOF JOIN events b ON a.at >= b.at", "ASOF must precede the join type",
     "write ASOF JOIN or ASOF LEFT JOIN"},
    {"CREATE TABLE t (a »ROW(b int))", "nested fields are not supported in CREATE TABLE",
     "use jsonb, or declare the fields in a source: CREATE SOURCE name (column ROW(field type, ...))"},
    {"CREATE MATERIALIZED VIEW v AS SELECT price FROM events »WITH (ttl = '1 day')",
     "WITH (...) cannot follow the query of a view",
     "write the options before AS: CREATE MATERIALIZED VIEW name WITH (ttl = '30 days') AS SELECT ..."},
    {"»CREATE SINK s FROM carts WITH (topic = 'shop.events')",
     "a sink cannot write to its own input: \"events\" reads topic \"shop.events\"",
     "choose another topic: WITH (topic = '...')"},
    {"CREATE SINK s FROM carts WITH (transactional = »'yes')", "invalid value for parameter \"transactional\": \"yes\"",
     "expected true or false"},
    {"CREATE SINK s FROM carts WITH (format = »'xml')", "invalid value for parameter \"format\": \"xml\"",
     "supported formats: json, avro, protobuf, registry, debezium, csv, text"},
    {"CREATE SINK s FROM carts WITH (format = »'text')", "format 'text' requires exactly one non-key column, of type text",
     "concatenate the columns: SELECT concat_ws(',', a, b) AS line"},
    {"CREATE TABLE t (a int, b int) WITH (format = »'text')", "format text requires exactly one column besides the key",
     "compute other columns from it: name AS expression"},
    {"CREATE SINK s »INTO prices FROM carts", "CREATE SINK ... INTO is not supported",
     "use CREATE SINK name FROM view WITH (topic = '...')"},
    {"»CREATE OR REPLACE VIEW big AS SELECT * FROM big", "\"big\" would depend on itself",
     "drop it first, or choose another name"},
    {"»SELCT * FROM events", "syntax error at or near \"SELCT\"",
     "expected SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, SHOW or EXPLAIN; did you mean \"select\"?"},
    {"DROP VIEW »carts", "\"carts\" is not a view", "use DROP MATERIALIZED VIEW carts"},
    {"DROP MATERIALIZED VIEW »carts", "cannot drop materialized view carts because view big depends on it",
     "use DROP ... CASCADE to drop the dependent objects too"},
    {"DROP MATERIALIZED VIEW »cart", "materialized view \"cart\" does not exist", "did you mean \"carts\"?"},
    {"DROP TABLE »carts", "\"carts\" is not a table", "use DROP MATERIALIZED VIEW carts"},
    {"SHOW »TRIGGERS", "syntax error at or near \"TRIGGERS\"",
     "expected SOURCES, TABLES, VIEWS, MATERIALIZED VIEWS, INDEXES, SINKS, ALERTS, DASHBOARDS, ENDPOINTS, FUNCTIONS, CONNECTORS, "
     "JOBS, "
     "WATERMARKS, "
     "WAITING FIRINGS, STATISTICS or "
     "CREATE "
     "and a name"},
    {"SHOW CREATE »cart", "object \"cart\" does not exist", "did you mean \"carts\"?"},
    {"EXPLAIN (»BUFFERS) SELECT 1", "EXPLAIN option \"buffers\" is not supported",
     "supported options: ANALYZE, VERBOSE, COSTS, FORMAT"},
    {"»\\d", "psql meta-commands are not supported", "expected an SQL statement"},
    {"CREATE SOURCE s (a text »b int) WITH (topic = 't')", "syntax error at or near \"b\"", "expected \",\" or \")\""},
    {"CREATE SOURCE s (a text, b») WITH (topic = 't')", "column \"b\" has no type",
     "expected a type such as text, bigint, numeric or timestamptz"},
    {"CREATE SOURCE s (a text, »a int) WITH (topic = 't')", "column \"a\" specified more than once", ""},
    {"CREATE SOURCE s (a text, »_key text) WITH (topic = 't')", "column name \"_key\" conflicts with a system column name",
     "rename the column"},
    {"CREATE SOURCE s (a »string) WITH (topic = 't')", "type \"string\" does not exist", "use text"},
    {"CREATE SOURCE s (a text »NOT NULL) WITH (topic = 't')", "constraints are not supported on sources",
     "remove the constraint; a missing field is read as NULL"},
    {"CREATE SOURCE s (a text)»", "syntax error at end of input", "expected WITH (topic = '...', format = 'json')"},
    {"CREATE SOURCE s (a text) »WITH (format = 'json')", "parameter \"topic\" is required",
     "use WITH (topic = '...', format = 'json')"},
    {"CREATE SOURCE s (a text) WITH (»topik = 't')", "unrecognized parameter \"topik\"", "did you mean \"topic\"?"},
    {"CREATE SOURCE s (a text) WITH (topic = 't', format = »'xml')", "invalid value for parameter \"format\": \"xml\"",
     "supported formats: json, avro, protobuf, registry, debezium, csv, text"},
    {"CREATE SOURCE s »WITH (topic = 't')", "missing column list", "add (column type, ...) before WITH"},
    {"CREATE SOURCE s (a text) WITH (topic = 't', format = »'debezium')", "format debezium requires a primary key",
     "add PRIMARY KEY (column, ...) to the column list"},
    {"CREATE SOURCE s (a text) WITH (topic = 't', »delimiter = ';')", "parameter \"delimiter\" requires format = 'csv'",
     "remove it, or change the format"},
    {"CREATE SOURCE s (a text) WITH (topic = 't', time_unit = »'minutes')",
     "invalid value for parameter \"time_unit\": \"minutes\"", "expected seconds, milliseconds or microseconds"},
    {"CREATE SOURCE s (a text) WITH (topic »'t')", "syntax error at or near \"'t'\"", "expected \"=\""},
    {"CREATE SOURCE s (a text, WATERMARK FOR »a AS a) WITH (topic = 't')",
     "column \"a\" must be of type timestamptz or timestamp, not type text", "choose the column that holds the event time"},
    {"CREATE SOURCE s (a timestamptz, WATERMARK FOR »b AS a) WITH (topic = 't')", "column \"b\" does not exist",
     "available names: a"},
    {"CREATE SOURCE s (a timestamptz, WATERMARK FOR a AS a - »5) WITH (topic = 't')", "cannot cast type integer to interval",
     "for example: INTERVAL '5 seconds'"},
    {"CREATE SOURCE s (a timestamptz, WATERMARK FOR a AS »a + INTERVAL '1 second') WITH (topic = 't')",
     "a watermark must be the event time column minus an interval", "for example: a - INTERVAL '5 seconds'"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 KEY (»usr_id)",
     "column \"usr_id\" named in key does not exist", "did you mean \"user_id\"?"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 DELAY »'20 secnds'",
     "invalid input syntax for type interval: \"20 secnds\"", "for example: '20 seconds' or '1 day'"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 DELAY »20", "syntax error at or near \"20\"",
     "expected an interval in single quotes, such as '20 seconds'"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 »DELAI '20 seconds'",
     "syntax error at or near \"DELAI\"", "expected KEY, DELAY, COOLDOWN, NOTIFY (at most once each) or end of statement"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 NOTIFY »mail(to => 'a@b.example')",
     "unrecognized notification channel \"mail\"", "did you mean \"email\"?"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 NOTIFY email(»too => 'a@b.example')",
     "notification channel email has no argument \"too\"", "did you mean \"to\"?"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 NOTIFY »email(subject => 'a')",
     "notification channel email requires argument \"to\"", "add to => 'user@example.com'"},
    {"CREATE ALERT a AS SELECT user_id, items FROM carts WHERE items > 1 NOTIFY email(»'a@b.example')",
     "notification arguments must be named", "for example: to => 'sales@shop.example'"},
    {"CREATE ALERT »a AS SELECT count(*) AS n FROM events GROUP BY user_id HAVING count(*) > 1",
     "alert has no key: the select list omits a GROUP BY column", "select all GROUP BY columns, or add KEY (column, ...)"},
    {"CREATE VIEW v AS SELECT quantity * 2 AS twice, »twice + 1 AS more FROM events", "column \"twice\" does not exist",
     "an output column name cannot be used here; repeat its expression"},
    {"CREATE VIEW v AS SELECT user_id FROM events GROUP BY user_id, »count(*)", "aggregate functions are not allowed in GROUP BY",
     ""},
    {"CREATE VIEW v AS SELECT product »+ 1 FROM events", "operator does not exist: text + integer",
     "quote strings but not numbers, or add an explicit type cast: value::text"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE product »LIKE 5", "operator does not exist: text ~~ integer",
     "quote strings but not numbers, or add an explicit type cast: value::text"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE quantity IN (1, »'two')",
     "invalid input syntax for type integer: \"two\"", ""},
    {"CREATE VIEW v AS SELECT price FROM events WHERE at > »'2026-13-01'", "date/time field value out of range: \"2026-13-01\"",
     ""},
    {"CREATE VIEW v AS SELECT »1x FROM events", "trailing junk after numeric literal at or near \"1x\"",
     "use double quotes for an identifier that starts with a digit"},
    {"CREATE VIEW v AS SELECT »‘a’ FROM events", "invalid character \"‘\" (curly quote)",
     "use straight quotes: ' for strings, \" for identifiers"},
    {"CREATE MATERIALIZED VIEW v AS SELECT user_id, count(*) FROM events »WINDOW TUMBLING (SIZE 1 HOUR) GROUP BY user_id",
     "this WINDOW clause is ksqlDB syntax and is not supported",
     "use FROM TUMBLE(relation, time_column, INTERVAL '1 hour') GROUP BY window_start"},
    {"CREATE VIEW v AS WITH »RECURSIVE a AS (SELECT 1 AS x FROM events) SELECT * FROM a", "WITH RECURSIVE is not supported",
     "a query cannot refer to itself"},
    {"CREATE VIEW v AS SELECT * FROM »shop.events", "schema \"shop\" does not exist",
     "use an unqualified name, or topics.NAME for a topic"},
    {"CREATE VIEW »v AS SELECT * FROM topics.shop.events", "the columns that \"v\" reads are not known without a server",
     "declare a source with a column list"},
    {"SELECT * FROM topics.shop»-events", "a topic name that contains \"-\" must be quoted", "for example: topics.\"my-topic\""},
    {"ALTER JOB »1.5 MOVE TO 2", "invalid job number", "SHOW JOBS lists the jobs"},
    {"ALTER JOB 1 MOVE TO »''", "the node name is empty", ""},
    {"»ALTER VIEW big SET (a = 1)",
     "ALTER supports only the columns and keys of tables, RENAME TO, SET SCHEMA, OWNER TO, PAUSE, RESUME, RESEND, ACCEPT, "
     "REVERT, "
     "REBUILD, DISCARD, "
     "REFRESH and SNAPSHOT",
     "use CREATE OR REPLACE ..."},
    {"DELETE FROM »events", "cannot change source \"events\"",
     "create a table on the same topic: CREATE TABLE name (column type, ...) WITH (topic = '...')"},
    {"DELETE FROM »notes WHERE a = 1", "cannot update or delete from table \"notes\" because it has no primary key",
     "a table without a PRIMARY KEY is append-only; declare one, or create it WITH (append_only = false)"},
    {"»BEGIN", "transactions are not supported", "statements sent in one request are applied together"},
    {"CREATE VIEW v AS SELECT e.user_id FROM events e JOIN carts c ON »usr_id = 1", "column \"usr_id\" does not exist",
     "did you mean \"user_id\"?"},
    {"CREATE VIEW v AS SELECT »user_id FROM events e JOIN carts c ON e.user_id = c.user_id",
     "column reference \"user_id\" is ambiguous", "qualify it, as in e.user_id"},
    {"CREATE VIEW v AS SELECT 1 AS a FROM events JOIN »events ON true", "table name \"events\" specified more than once",
     "add an alias: events AS other"},
    {"CREATE VIEW v AS SELECT e.user_id FROM events e JOIN carts c »WHERE true", "syntax error at or near \"WHERE\"",
     "expected ON condition, or USING (column, ...)"},
    {"CREATE VIEW v AS SELECT user_id FROM events UNION »SELECT user_id, items FROM carts",
     "each UNION query must have the same number of columns", "this query has 2, the first has 1"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE user_id = »(SELECT user_id, items FROM carts)",
     "subquery must return only one column", "number of columns: 2"},
    {"CREATE VIEW v AS SELECT user_id FROM events WHERE »row_number() OVER () = 1", "window functions are not allowed in WHERE",
     "compute it in a subquery in FROM"},
    {"CREATE VIEW v AS SELECT count(*) AS n FROM HOP(events, at, '7 minutes', »'1 hour') GROUP BY window_start",
     "window size must be a multiple of the slide", "use HOP(relation, time_column, INTERVAL '5 minutes', INTERVAL '1 hour')"},
    {"SELECT 1 FROM CUMULATE(events, at, '1 hour'»)", "missing window size",
     "use CUMULATE(relation, time_column, INTERVAL '1 hour', INTERVAL '1 day')"},
    {"SELECT 1 FROM TUMBLE(events, at, '1 day', »'Mars/Olympus')", "time zone \"Mars/Olympus\" not recognized",
     "use a name such as 'Europe/Berlin'"},
    {"SELECT 1 FROM TUMBLE(events, at, '1 day', »'2 hours')", "time zone \"2 hours\" not recognized",
     "for an offset, write INTERVAL '2 hours'"},
    {"SELECT 1 FROM »TABLE(SESSION(TABLE events, DESCRIPTOR(at), INTERVAL '1' HOUR))",
     "TABLE(...) is Flink syntax and is not supported", "use FROM TUMBLE(relation, time_column, INTERVAL '1 hour')"},
    {"SELECT * FROM »SESSION(events, at, '1 hour')", "SESSION requires GROUP BY window_start or window_end",
     "the other GROUP BY columns separate the sessions: GROUP BY user_id, window_start, window_end"},
    {"SELECT user_id FROM »SESSION(events, at, '1 hour') GROUP BY user_id",
     "SESSION requires GROUP BY window_start or window_end",
     "the other GROUP BY columns separate the sessions: GROUP BY user_id, window_start, window_end"},
    {"SELECT 1 FROM SESSION(events, at, '1 hour') WHERE »window_end > at GROUP BY window_end",
     "the bounds of a session are not allowed in WHERE", "WHERE is applied before sessions are formed; use HAVING"},
    {"SELECT max(window_end) FROM »SESSION(events, at, '1 hour') GROUP BY window_start",
     "the bounds of a session are not allowed in aggregates or in GROUP BY expressions",
     "group by window_start and window_end, and compute from them in the select list"},
    {"SELECT 1 FROM goods, »SESSION(events, at, '1 hour') GROUP BY window_start", "SESSION must be the only relation in FROM",
     "form the sessions in a subquery in FROM, and join its result"},
    {"SELECT 1 FROM events a ASOF JOIN events b ON »a.user_id = b.user_id",
     "ASOF JOIN requires exactly one inequality between its two sides; all other comparisons must use =",
     "for example: ON a.key = b.key AND a.time >= b.time"},
    {"SELECT 1 FROM events a ASOF FULL »JOIN events b ON a.at >= b.at", "RIGHT JOIN and FULL JOIN are not supported with ASOF",
     "use JOIN or LEFT JOIN"},
    {"SELECT 1 FROM events e JOIN »carts FOR SYSTEM_TIME AS OF e.at USING (user_id)",
     "FOR SYSTEM_TIME AS OF a column requires a table with a primary key",
     "use ASOF JOIN for a source, or FOR SYSTEM_TIME AS OF now() for the current rows"},
    {"SELECT 1 FROM events e JOIN goods FOR SYSTEM_TIME AS OF e.at g ON »g.price = e.price",
     "the condition of a FOR SYSTEM_TIME join must cover the table's primary key",
     "compare column \"product\" with a value of type text from the left side, using ="},
    {"SELECT 1 FROM goods FOR SYSTEM_TIME AS OF »now()",
     "FOR SYSTEM_TIME AS OF a column or now() must be on the right side of a join",
     "use FROM a JOIN b FOR SYSTEM_TIME AS OF a.time ON ..."},
    {"CREATE VIEW v AS SELECT * FROM goods AS OF »'2026-01-01'", "AS OF can only be used in ad hoc queries",
     "to join the version of a row at an event's time, use JOIN b FOR SYSTEM_TIME AS OF a.time"},
    {"CREATE MATERIALIZED VIEW v AS SELECT * FROM events WHERE at = »now()", "a view cannot use the current time here",
     "use an inequality in WHERE or HAVING, outside of OR and NOT: at > now() - INTERVAL '5 minutes'"},
    {"CREATE MATERIALIZED VIEW v AS SELECT * FROM events WHERE at IS NULL OR at > »now()",
     "a view cannot use the current time here",
     "use an inequality in WHERE or HAVING, outside of OR and NOT: at > now() - INTERVAL '5 minutes'"},
    {"CREATE MATERIALIZED VIEW v AS SELECT * FROM events WHERE at > date_trunc('day', »now())",
     "a view cannot use the current time here",
     "compare with now() itself; for the rows of today: date_trunc('day', at) + INTERVAL '1 day' > now()"},
    {"CREATE MATERIALIZED VIEW v AS SELECT * FROM events WHERE at::date = »current_date",
     "a view cannot use the current time here",
     "compare with now() itself; for the rows of today: date_trunc('day', at) + INTERVAL '1 day' > now()"},
    {"CREATE MATERIALIZED VIEW v AS SELECT »statement_timestamp() FROM events", "a view cannot use the current time here",
     "use an inequality in WHERE or HAVING, outside of OR and NOT: at > now() - INTERVAL '5 minutes'"},
    {"CREATE MATERIALIZED VIEW v AS SELECT * FROM events WHERE at > now() - »INTERVAL '1 month'",
     "an interval that is applied to now() must be a constant without months or years",
     "apply it to the other side instead: at + INTERVAL '1 month' > now()"},
    {"CREATE MATERIALIZED VIEW v AS SELECT * FROM events WHERE »quantity < now()",
     "expected a timestamp or an interval next to now(), not type integer", "for example: at > now() - INTERVAL '5 minutes'"},
    {"SELECT 1 FROM carts c RIGHT »JOIN LATERAL (SELECT c.items) l ON true",
     "the combining JOIN type must be INNER or LEFT for a LATERAL reference", "use JOIN or LEFT JOIN"},
    {"UPDATE goods SET »product = 'hat'", "cannot update primary key column \"product\"", "delete the row and insert a new one"},
    {"UPDATE goods SET price = »product", "column \"price\" is of type numeric(10,2) but expression is of type text",
     "cast the expression: CAST(value AS numeric(10,2))"},
};

std::string error_of(std::string_view text) {
  Catalog catalog;
  EXPECT_TRUE(prepare(kShop, catalog));
  const auto prepared = prepare(text, catalog);
  return prepared ? "" : prepared.error().message();
}

// The expected message for a statement that contains the » marker.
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

// Property: each row above gives its summary, position and hint. Fails if a mistake is detected later or loses its hint.
TEST(SqlErrorMessages, have_position_and_hint) {
  for (const Mistake& mistake : kMistakes) {
    EXPECT_EQ(error_of(unmarked(mistake.text)), expected_message(mistake.text, mistake.summary, mistake.hint));
  }
}

// Property: each error has a SQLSTATE, and its summary, hint and position as separate fields.
TEST(SqlErrorMessages, have_fields) {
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
