-- CREATE FUNCTION. Arguments are values, not text.
CREATE FUNCTION net(gross numeric, percent integer) RETURNS numeric LANGUAGE sql IMMUTABLE RETURN round(gross * 100 / (100 + percent), 2);
CREATE FUNCTION net(numeric) RETURNS numeric AS 'SELECT net($1, 19) AS result;' LANGUAGE sql;
SELECT product, net(price), public.net(price + 1, 7) FROM products WHERE net(price) > 40 ORDER BY net(price);
--> lamp|41.18|46.73
--> rug|100.84|113.08
--> desk|210.08|234.57
SELECT net(sum(price)), sum(net(price)), net((SELECT 119)), net(max(count(*)) OVER ()) FROM products;
--> 382.05|382.06|100.00|5.04
SELECT net(price) > 30, count(*) FROM products GROUP BY net(price) > 30 ORDER BY 1;
--> f|3
--> t|3
CREATE FUNCTION difference_of(x double precision) RETURNS double precision RETURN x - difference_of.x;
SELECT max(abs(difference_of(random()))), difference_of(random()) FROM events;
--> 0|0
CREATE FUNCTION dice() RETURNS float8 RETURN random();
CREATE FUNCTION dice_differ() RETURNS boolean RETURN dice() <> dice();
SELECT count(DISTINCT dice()), bool_and(dice_differ()), max(difference_of(dice())) FROM events;
--> 12|t|0
CREATE FUNCTION or_none(t text) RETURNS text STRICT RETURN coalesce(t, 'none');
CREATE FUNCTION or_unknown(t text) RETURNS text CALLED ON NULL INPUT RETURN coalesce(t, 'unknown');
SELECT or_none(city), or_unknown(city), or_none(NULL) FROM shoppers WHERE id IN (1, 4) ORDER BY id;
--> Berlin|Berlin|NULL
--> NULL|unknown|NULL
CREATE FUNCTION unrounded(x numeric(4,1), t varchar(2)) RETURNS numeric(4,1) RETURN x + length(t);
SELECT unrounded(12345.678, 'long');
--> 12349.678
CREATE FUNCTION half(x numeric) RETURNS integer RETURN x / 2;
SELECT half(7), half('9'), pg_typeof(half(NULL)) FROM shoppers LIMIT half(2);
--> 4|5|integer
CREATE FUNCTION share(a int, b int) RETURNS int RETURN CASE WHEN b <> 0 THEN a / b END;
SELECT share(1, 0), share(id, id - 1) FROM shoppers WHERE id < 3 ORDER BY id;
--> NULL|NULL
--> NULL|2
CREATE FUNCTION answer() RETURNS int LANGUAGE sql AS $$SELECT 42$$;
SELECT * FROM answer();
--> 42
-- Overloads
CREATE FUNCTION type_of(bigint) RETURNS text RETURN 'bigint';
CREATE FUNCTION type_of(numeric) RETURNS text RETURN 'numeric';
SELECT type_of(1);
--> error: function type_of(integer) is not unique
CREATE FUNCTION type_of(double precision) RETURNS text RETURN 'float8';
CREATE FUNCTION type_of(text) RETURNS text RETURN 'text';
CREATE FUNCTION type_of(bigint[]) RETURNS text RETURN 'bigint[]';
CREATE FUNCTION type_of(text[]) RETURNS text RETURN 'text[]';
CREATE FUNCTION type_of(timestamp with time zone) RETURNS text RETURN 'timestamptz';
SELECT type_of(1), type_of(1::int8), type_of(1.5), type_of('1'), type_of(NULL), type_of(ARRAY[1]), type_of(ARRAY['a']), type_of(DATE '2026-01-01');
--> float8|bigint|numeric|text|text|bigint[]|text[]|timestamptz
SELECT type_of(true);
--> error: function type_of(boolean) does not exist
DROP FUNCTION type_of;
--> error: function name "type_of" is not unique
DROP FUNCTION type_of(boolean);
--> error: function type_of(boolean) does not exist
DROP FUNCTION nothing_of_that_name;
--> error: could not find a function named "nothing_of_that_name"
DROP FUNCTION IF EXISTS type_of(boolean), type_of(x float8), type_of(numeric(3));
SELECT type_of(1);
--> bigint
-- Catalogs
COMMENT ON FUNCTION net(numeric, int) IS 'without tax';
SELECT proname, proargnames, provolatile, proisstrict, pg_get_function_arguments(oid), pg_get_function_result(oid) FROM pg_proc WHERE proname IN ('net', 'or_none') ORDER BY 1, pronargs;
--> net|NULL|v|f|numeric|numeric
--> net|{gross,percent}|i|f|gross numeric, percent integer|numeric
--> or_none|{t}|v|t|t text|text
SELECT routine_schema, data_type, routine_definition, 'answer'::regproc::regprocedure FROM information_schema.routines WHERE routine_name = 'answer';
--> public|integer|SELECT 42|answer()
-- Dependents
CREATE VIEW net_prices AS SELECT net(price) FROM products WHERE product = 'rug';
CREATE OR REPLACE FUNCTION net(gross numeric, percent integer) RETURNS numeric RETURN gross - percent;
SELECT net FROM net_prices;
--> 101.00
DROP FUNCTION net(numeric) CASCADE;
SELECT net FROM net_prices;
--> error: relation "net_prices" does not exist
-- Invalid definitions
CREATE FUNCTION answer() RETURNS int RETURN 1;
--> error: function "answer" already exists with same argument types
CREATE OR REPLACE FUNCTION answer() RETURNS text RETURN 'a';
--> error: cannot change return type of existing function
CREATE FUNCTION wrong(a int, a int) RETURNS int RETURN 1;
--> error: parameter name "a" used more than once
CREATE FUNCTION wrong(a text) RETURNS int RETURN a;
--> error: return type mismatch in function declared to return integer
CREATE FUNCTION wrong(a int) RETURNS int RETURN b;
--> error: column "b" does not exist
CREATE FUNCTION wrong(a int) RETURNS int RETURN wrong(a);
--> error: function wrong(integer) does not exist
CREATE FUNCTION wrong(a int) RETURNS int AS 'SELECT a';
--> error: no language specified
CREATE FUNCTION wrong(a int) RETURNS int LANGUAGE sql;
--> error: no function body specified
CREATE FUNCTION wrong(a int) RETURNS int STABLE IMMUTABLE RETURN a;
--> error: conflicting or redundant options
-- A name that resembles json_each does not make a function return pairs.
CREATE FUNCTION json_price_each(total integer) RETURNS integer LANGUAGE sql RETURN total / 2;
SELECT * FROM json_price_each(8) WITH ORDINALITY;
--> 4|1
DROP FUNCTION json_price_each;
-- ours
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql AS 'SELECT id FROM events';
--> error: the body of a function must be one expression
CREATE FUNCTION wrong() RETURNS int RETURN (SELECT 1);
--> error: subqueries are not supported in a function
CREATE FUNCTION wrong(a int) RETURNS int RETURN sum(a);
--> error: aggregate functions are not allowed in a function
CREATE FUNCTION wrong() RETURNS int LANGUAGE plpgsql AS 'BEGIN END';
--> error: language "plpgsql" is not supported
CREATE FUNCTION round(float8, int) RETURNS int RETURN 1;
--> error: "round" is a built-in function
CREATE OR REPLACE FUNCTION dice() RETURNS float8 RETURN dice_differ()::int;
--> error: "dice()" would depend on itself through dice_differ()
CREATE VIEW halves AS SELECT half(id) FROM shoppers;
CREATE FUNCTION half(integer) RETURNS integer RETURN 0;
--> error: function half(integer) would change the meaning of the call half(integer) in view "halves"
DROP FUNCTION half;
--> error: cannot drop function half(numeric) because view halves depends on it
CREATE VIEW wrong AS SELECT dice_differ() FROM events;
--> error: function dice_differ(), which calls random(), can only be used in ad hoc queries and endpoints
CREATE FUNCTION this_year() RETURNS int RETURN extract(year FROM now());
SELECT this_year() = extract(year FROM now());
--> t
CREATE MATERIALIZED VIEW wrong AS SELECT id FROM events WHERE id < this_year();
--> error: function this_year() reads the current time, so it cannot be used in a continuous query
CREATE TABLE wrong (a int DEFAULT answer());
--> error: invalid default for column "a": user-defined functions are not supported in DEFAULT
DROP VIEW halves;
