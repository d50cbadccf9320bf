SELECT lcm(2147483647, 2147483646);
--> error: integer out of range
SELECT width_bucket(5.35, 0.024, 10.06, 5), width_bucket(-1, 0, 10, 5), width_bucket(10, 0, 10, 5), width_bucket(3, 10, 0, 5), width_bucket(0, 10, 0, 5), width_bucket(10, 10, 0, 5), width_bucket(2.5::float8, 0, 10, 4), width_bucket(9.99999::float8, 0, 10, 3);
--> 3|0|6|4|6|1|2|3
SELECT DATE '2026-02-30';
--> error: date/time field value out of range: "2026-02-30"
SELECT TIMESTAMP '2026-01-01 25:00:00';
--> error: date/time field value out of range: "2026-01-01 25:00:00"
SELECT 'abc'::date;
--> error: invalid input syntax for type date: "abc"
SELECT '2026-01-01 10:00'::timestamp, '2026-01-01T10:00:00Z'::timestamptz, 'Jan 5, 2026'::date, '20260105'::date, '2026-1-5'::date, '1/5/2026'::date, '5 Jan 2026'::date, '2026.01.05'::date;
--> 2026-01-01 10:00:00|2026-01-01 10:00:00+00|2026-01-05|2026-01-05|2026-01-05|2026-01-05|2026-01-05|2026-01-05
SELECT 'epoch'::timestamptz, '2026-01-01 24:00:00'::timestamp, '0044-03-15 BC'::date, '2026-01-01 10:00:00.1234567'::timestamp, '2026-01-01 10:00 PM'::timestamp;
--> 1970-01-01 00:00:00+00|2026-01-02 00:00:00|0044-03-15 BC|2026-01-01 10:00:00.123457|2026-01-01 22:00:00
SELECT TIMESTAMPTZ '2026-01-01 10:00:00+02', TIMESTAMPTZ '2026-01-01 10:00:00-05:30', TIMESTAMPTZ '2026-01-01 10:00:00 UTC', TIMESTAMP '2026-01-01 10:00:00+02';
--> 2026-01-01 08:00:00+00|2026-01-01 15:30:00+00|2026-01-01 10:00:00+00|2026-01-01 10:00:00
SELECT 1::int2 + 1, 32767::smallint, 2147483647, 9223372036854775807, -2147483648, 2147483648;
--> 2|32767|2147483647|9223372036854775807|-2147483648|2147483648
SELECT 32768::smallint;
--> error: smallint out of range
SELECT 2147483647 + 1;
--> error: integer out of range
SELECT 9223372036854775807 + 1;
--> error: bigint out of range
SELECT -9223372036854775808;
--> -9223372036854775808
SELECT 9223372036854775808, -9223372036854775808::bigint;
--> error: bigint out of range
SELECT 'abc'::int;
--> error: invalid input syntax for type integer: "abc"
SELECT ''::int;
--> error: invalid input syntax for type integer: ""
SELECT '12.5'::int;
--> error: invalid input syntax for type integer: "12.5"
SELECT '99999999999'::int;
--> error: value "99999999999" is out of range for type integer
SELECT 12.5::int, 13.5::int, -12.5::int, 2.5::float8::int, 3.5::float8::int;
--> 13|14|-13|2|4
SELECT 'maybe'::boolean;
--> error: invalid input syntax for type boolean: "maybe"
SELECT 'yes'::boolean, 'f'::boolean, 1::boolean, true::int, true::text, 'on'::boolean;
--> t|f|t|1|true|t
SELECT 1::float8 / 0;
--> error: division by zero
SELECT 0.1 + 0.2, 0.1::float8 + 0.2::float8, 1.10 + 2.2, 1.5 * 1.5, 1.50 * 2;
--> 0.3|0.30000000000000004|3.30|2.25|3.00
SELECT 123.456::numeric(5, 2), 999.999::numeric(6, 2), 1::numeric(3, 2);
--> 123.46|1000.00|1.00
SELECT 1000::numeric(5, 2);
--> error: numeric field overflow
SELECT 10::numeric(3, 2);
--> error: numeric field overflow
SELECT round(2.5), round(-2.5), round(2.5::float8), round(2.345, 2), round(1234.5, -2), trunc(2.9), trunc(-2.9), trunc(2.345, 2), ceil(2.1), floor(-2.1), ceil(-0.5), abs(-3.5), sign(-2), mod(17, 5), mod(-17, 5);
--> 3|-3|2|2.35|1200|2|-2|2.34|3|-3|0|3.5|-1|2|-2
SELECT '2026-02-30'::timestamp;
--> error: date/time field value out of range: "2026-02-30"
