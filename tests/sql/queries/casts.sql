SELECT 1::text, 1.50::text, true::text, DATE '2026-01-02'::text, TIMESTAMP '2026-01-02 03:04:05.60'::text, TIMESTAMPTZ '2026-01-02 03:04:05+00'::text, INTERVAL '1 day 2 hours'::text, ARRAY[1, 2]::text, '{"a":1}'::jsonb::text;
--> 1|1.50|true|2026-01-02|2026-01-02 03:04:05.6|2026-01-02 03:04:05+00|1 day 02:00:00|{1,2}|{"a": 1}
SELECT '1'::int + 1, '1.5'::numeric + 1, '1.5'::float8 + 1, ' 42 '::int, '+7'::int, '-0'::int, '1e3'::float8, '1e3'::numeric, 'NaN'::float8;
--> 2|2.5|2.5|42|7|0|1000|1000|NaN
SELECT 1.5::int, 2.5::int, -1.5::int, 1.4999::int, 1.5::bigint, 2.5::float8::int, 70000::bigint::int;
--> 2|3|-2|1|2|2|70000
SELECT 70000::smallint;
--> error: smallint out of range
SELECT 3000000000::int;
--> error: integer out of range
SELECT 1e20::float8::bigint;
--> error: bigint out of range
SELECT 'NaN'::float8::int;
--> error: integer out of range
SELECT '1,5'::numeric;
--> error: invalid input syntax for type numeric: "1,5"
SELECT '1 2'::int;
--> error: invalid input syntax for type integer: "1 2"
SELECT 'x'::float8;
--> error: invalid input syntax for type double precision: "x"
SELECT ' '::numeric;
--> error: invalid input syntax for type numeric: " "
SELECT DATE '2026-01-02'::timestamp, TIMESTAMP '2026-01-02 23:59:59'::date, TIMESTAMPTZ '2026-01-02 23:59:59+00'::timestamp, '2026-01-02'::timestamptz::date;
--> 2026-01-02 00:00:00|2026-01-02|2026-01-02 23:59:59|2026-01-02
SELECT 't'::boolean, 'true'::boolean, 'TRUE'::boolean, 'y'::boolean, 'no'::boolean, '0'::boolean, 'off'::boolean, 0::boolean, 5::boolean;
--> t|t|t|t|f|f|f|f|t
SELECT ''::boolean;
--> error: invalid input syntax for type boolean: ""
SELECT true::int, false::int, true::text || 'x';
--> 1|0|truex
SELECT 1::date;
--> error: cannot cast type integer to date
SELECT DATE '2026-01-01'::int;
--> error: cannot cast type date to integer
SELECT INTERVAL '1 day'::int;
--> error: cannot cast type interval to integer
SELECT '1 day'::interval, '1 year 2 months 3 days 04:05:06'::interval, 'P1Y2M3DT4H5M6S'::interval, '90 minutes'::interval, '-1 day'::interval, '1 day ago'::interval, '1.5 days'::interval, '2 weeks'::interval, '12:34'::interval;
--> 1 day|1 year 2 mons 3 days 04:05:06|1 year 2 mons 3 days 04:05:06|01:30:00|-1 days|-1 days|1 day 12:00:00|14 days|12:34:00
SELECT INTERVAL '5' MINUTE, INTERVAL '1' YEAR, INTERVAL '36' HOUR, INTERVAL '1.5' SECOND;
--> 00:05:00|1 year|36:00:00|00:00:01.5
SELECT '{1,2,3}'::int[], '{}'::text[], '{"a b",c,NULL,"null"}'::text[], ARRAY['1', '2']::int[], ARRAY[1.5, 2.5]::int[], '{1,2}'::text[]::int[];
--> {1,2,3}|{}|{"a b",c,NULL,"null"}|{1,2}|{2,3}|{1,2}
SELECT '{1,2'::int[];
--> error: malformed array literal: "{1,2"
SELECT '{a}'::int[];
--> error: invalid input syntax for type integer: "a"
SELECT ARRAY[1, 2.5], ARRAY[1, NULL], ARRAY['a', 'b'], ARRAY[]::int[], ARRAY[DATE '2026-01-01'], ARRAY[true, false], ARRAY[INTERVAL '1 day'];
--> {1,2.5}|{1,NULL}|{a,b}|{}|{2026-01-01}|{t,f}|{"1 day"}
SELECT '5'::jsonb::int, '"5"'::jsonb, '5.5'::jsonb::numeric, 'true'::jsonb::boolean, '5.5'::jsonb::int, 'null'::jsonb;
--> 5|"5"|5.5|t|6|null
SELECT '"5"'::jsonb::int;
--> error: cannot cast jsonb string to type integer
SELECT CAST('12' AS int), CAST(12 AS text), CAST('2026-01-01' AS date), CAST(NULL AS int), int '5', float8 '1.5', numeric '2.50', boolean 'yes', text 'x';
--> 12|12|2026-01-01|NULL|5|1.5|2.50|t|x
SELECT pg_typeof(1), pg_typeof(1.5), pg_typeof('a'), pg_typeof(1::bigint), pg_typeof(now() - now()), pg_typeof(ARRAY[1]), pg_typeof(1 / 2.0), pg_typeof(count(*)), pg_typeof(sum(1)), pg_typeof(avg(1)), pg_typeof(NULL);
--> integer|numeric|unknown|bigint|interval|integer[]|numeric|bigint|bigint|numeric|unknown
SELECT 1 = 1.0, 1 = 1.0::float8, '1' = 1, 0.1::float8 = 0.1, 1::bigint = 1::smallint, DATE '2026-01-01' = TIMESTAMP '2026-01-01', DATE '2026-01-01' < '2026-01-02';
--> t|t|t|t|t|t|t
SELECT 100::numeric(5, 2), 1.005::numeric(10, 2), 0.5::numeric(1), 12345.678::numeric(7, 1), 5::numeric(3, 0), 0.00009::numeric(3, 3);
--> 100.00|1.01|1|12345.7|5|0.000
SELECT CASE WHEN true THEN 1 ELSE 2.5 END, CASE WHEN false THEN 1 ELSE 2.5 END, coalesce(1, 2.5), greatest(1, 2::bigint), ARRAY[1, 2::bigint], 1 UNION SELECT 1, 2.5, 1, 2, NULL, 1 ORDER BY 5;
--> 1|2.5|1|2|{1,2}|1
--> 1|2.5|1|2|NULL|1
SELECT CASE WHEN true THEN 1 ELSE 'a' END;
--> error: invalid input syntax for type integer: "a"
SELECT CASE WHEN true THEN 1 ELSE true END;
--> error: CASE types boolean and integer cannot be matched
SELECT coalesce(1, 'x'::text);
--> error: COALESCE types integer and text cannot be matched
SELECT ARRAY[1, 'a'];
--> error: invalid input syntax for type integer: "a"
SELECT 1 IN ('1', '2'), '1' IN (1, 2), 'a' IN ('a', NULL);
--> t|t|t
