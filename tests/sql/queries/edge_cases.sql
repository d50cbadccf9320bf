-- to_char keeps all digits of integers and numerics.
SELECT to_char(1234567890123456789, 'FM00000000000000000000'), to_char(-9223372036854775808, '9999999999999999999.00');
--> 01234567890123456789|-9223372036854775808.00
SELECT to_char(2147483647, '9999999999.0000000'), to_char(9007199254740993, 'FM9999999999999999V99'), to_char(0, '9V9');
-->  2147483647.0000000|900719925474099300|  0
SELECT to_char(-0.0456, '9V999'), to_char(-0.001, '0.99'), to_char(1.5, '9.' || repeat('0', 40)), to_char(2.0, '9V' || repeat('9', 40));
-->   -46| 0.00| 1.5000000000000000000000000000000000000000| 20000000000000000000000000000000000000000
SELECT to_char(2.5, '9EEEE'), to_char(-0.00125, '9.9EEEE'), to_char(0.00, '9.9EEEE'), to_char(25, '9EEEE'), to_char(25::bigint, '9EEEE');
-->  3e+00|-1.3e-03| 0.0e+00| 2e+01| 3e+01
SELECT to_char(1234567890123456789, '9.999999999999999999EEEE');
-->  1.234567890123456789e+18
SELECT to_char(2.5, 'FMRN'), to_char(14, 'FM"Part "RN" or "rn'), to_char(1, '9 Th');
--> III|Part XIV or xiv| 1 Th
SELECT to_char(x, '999'), to_char(x, '99999999'), to_char(x, '9.9EEEE') FROM unnest('{-Infinity,Infinity,NaN}'::float8[]) AS x ORDER BY x;
--> -###|-Infinity| #.#####
-->  ###| Infinity| #.#####
-->  NaN|      NaN| #.#####
SELECT to_char(INTERVAL '1234 years 61.0789 seconds', 'Y,YYY SSSSS.FF3'), to_char(INTERVAL '-0.001 seconds', 'FF4');
--> 1,234 61.078|-010
-- to_number reads one character for each position of its pattern.
SELECT to_number('-7,120,455.25', '9G999G999D99'), to_number('7120', '9,999'), to_number('$ 18.50', 'L999.999'), to_number('98765', '99');
--> -7120455.25|7120|18.50|98
SELECT to_number('<3.5>', '9.9PR'), to_number('3.5-', '9.9S'), to_number('35-', '99MI'), to_number('35-', '99'), to_number('+35', 'SG99');
--> -3.5|-3.5|-35|35|35
SELECT to_number('3.789', '9.99'), to_number('.50', '9.99'), to_number('né 3rd 4', '"né" 9th 9'), to_number('375', '9V99'), to_number('1', '');
--> 3.78|0.50|34|3.7500000000000000|NULL
SELECT to_number('375.5', '99.9');
--> error: numeric field overflow
SELECT to_number('X', 'RN');
--> error: "RN" not supported for input
-- ISO 8601's alternative format of intervals.
SELECT INTERVAL 'P0003-07-21T08:15:02.5', INTERVAL 'P00030721T081502', INTERVAL 'P3-7', INTERVAL 'PT08:15', INTERVAL 'P3';
--> 3 years 7 mons 21 days 08:15:02.5|3 years 7 mons 21 days 08:15:02|3 years 7 mons|08:15:00|3 years
SELECT INTERVAL 'P3-7-21-4';
--> error: invalid input syntax for type interval: "P3-7-21-4"
-- Statistics with NaN.
SELECT covar_pop(y, x), regr_sxx(y, x), regr_syy(y, x), corr(y, x) FROM (VALUES (2::float8, 'NaN'::float8)) AS t (y, x);
--> NaN|NaN|0|NULL
-- The fields of to_timestamp and to_date.
SELECT to_timestamp('09/Jul/2025:22:40:07 -0330', 'DD/Mon/YYYY:HH24:MI:SS TZHTZM');
--> 2025-07-10 02:10:07+00
SELECT to_timestamp('2025-07-09T01:00+05:45', 'YYYY-MM-DD"T"HH24:MITZH:TZM'), to_timestamp('2025 -00:30', 'YYYY TZH:TZM');
--> 2025-07-08 19:15:00+00|2025-01-01 00:30:00+00
SELECT to_date('2025-07-09 +14', 'YYYY-MM-DD TZH'), to_date('2025-07 3', 'YYYY-MM W'), to_date('2024 366', 'YYYY DDD');
--> 2025-07-09|2025-07-15|2024-12-31
SELECT to_timestamp('2025 1.2345', 'YYYY SS.FF3'), to_timestamp('1995 1.2345', 'YYYY SS.FF3'), to_timestamp('2025 1.020.001230', 'YYYY SS.MS.US');
--> 2025-01-01 00:00:01.235+00|1995-01-01 00:00:01.234+00|2025-01-01 00:00:01.02123+00
SELECT to_timestamp('36002025', 'SSSSYYYY'), to_timestamp('863992025', 'SSSSSYYYY'), to_timestamp('86399 2025', 'SSSS YYYY');
--> 2025-01-01 01:00:00+00|2025-01-01 23:59:59+00|2025-01-01 23:59:59+00
SELECT to_timestamp('112', 'JHH24'), to_timestamp('2460000 12', 'J HH24');
--> 4714-11-25 12:00:00+00 BC|2023-02-24 12:00:00+00
SELECT to_date('2025 366', 'YYYY DDD');
--> error: date/time field value out of range: "2025 366"
SELECT to_date('38', 'DDD');
--> error: cannot calculate day of year without year information
SELECT to_timestamp('-38', 'US');
--> error: date/time field value out of range: "-38"
-- Overflow and infinity.
SELECT degrees(1e308::float8);
--> error: value out of range: overflow
SELECT covar_pop(x, x) FROM (VALUES (1e308::float8), (1)) AS t (x);
--> error: value out of range: overflow
SELECT regr_sxx(1, x), regr_syy(1, x), regr_avgx(1, x) FROM (VALUES (1), ('Infinity'::float8)) AS t (x);
--> NaN|0|Infinity
SELECT count(*) FROM generate_series(0.5, 1, 99999999999999999999999999999999999999);
--> 1
-- A RANGE bound after the latest timestamp is finite.
SELECT t, count(*) OVER (ORDER BY t RANGE BETWEEN CURRENT ROW AND INTERVAL '1 year' FOLLOWING), count(*) OVER (ORDER BY t DESC RANGE INTERVAL '1 year' PRECEDING), count(*) OVER (ORDER BY t RANGE BETWEEN INTERVAL '1 year' FOLLOWING AND UNBOUNDED FOLLOWING) FROM unnest('{294246-12-31,infinity,NULL}'::timestamp[]) AS t ORDER BY t;
--> 294246-12-31 00:00:00|1|1|2
--> infinity|1|1|2
--> NULL|1|1|1
-- min and max of jsonb[] use the order of jsonb.
SELECT min(a), max(a), max(DISTINCT a) FILTER (WHERE n < 3) FROM (VALUES (1, '{10}'::jsonb[]), (2, '{9}'), (3, '{true}'), (4, '{"[]"}'), (5, NULL)) AS t (n, a);
--> {[]}|{true}|{10}
-- Identifiers.
SELECT parse_ident(' A$1 . "b""C" '), parse_ident('s.f(int)', false);
--> {a$1,"b\"C"}|{s,f}
SELECT parse_ident('s.f(int)');
--> error: string is not a valid identifier: "s.f(int)"
SELECT parse_ident('1a', false);
--> error: string is not a valid identifier: "1a"
-- ours
SELECT to_date('2025 03 Apr', 'YYYY MM Mon');
--> error: conflicting values for a date/time field: "2025 03 Apr"
SELECT to_date('2025 03 001', 'YYYY MM DDD');
--> error: conflicting values for a date/time field: "2025 03 001"
SELECT to_date('-1', 'J');
--> error: date/time field value out of range: "-1"
SELECT to_timestamp('2025 +16', 'YYYY TZH');
--> error: date/time field value out of range: "2025 +16"
SELECT to_timestamp('2025 1.123456789', 'YYYY SS.US');
--> 2025-01-01 00:00:01.123456+00
SELECT count(*) FROM generate_series(0.9999999999999999999999999999999999999, 20);
--> error: value overflows numeric format
SELECT count(*) OVER (ORDER BY x RANGE 100 PRECEDING) FROM (VALUES (-500), (0.9999999999999999999999999999999999999)) AS t (x);
--> error: value overflows numeric format
SELECT date_trunc('year', TIMESTAMPTZ '294247-01-09 23:00+00', 'Asia/Tokyo');
--> error: timestamp out of range
SELECT TRY_CAST('294247-01-09 23:00 America/Adak'::text AS timestamptz);
--> NULL
SELECT ntile(n) OVER () FROM (VALUES (1)) AS t (n);
--> error: this argument of ntile must be a constant
SELECT lag(n, n) OVER () FROM (VALUES (1)) AS t (n);
--> error: this argument of lag must be a constant
-- min_by and max_by of the same arguments do not share their input.
SELECT min_by(a, b), max_by(a, b) FROM (VALUES (1, 1), (2, 2)) AS t (a, b);
--> 1|2
-- NULLIF keeps the type of a date that it compares with a timestamp.
SELECT nullif(DATE '1969-12-31', TIMESTAMP '2026-03-29 02:30'), nullif(DATE '2026-03-29', TIMESTAMP '2026-03-29');
--> 1969-12-31|NULL
SELECT count(*) OVER (ROWS -0 PRECEDING) FROM (VALUES (1)) AS t (n);
--> 1
