-- WITH ORDINALITY after a scalar function.
SELECT * FROM string_to_array('a,b', ',') WITH ORDINALITY AS parts (part, n);
--> {a,b}|1
SELECT f, ordinality, pg_typeof(ordinality) FROM abs(NULL::int) WITH ORDINALITY AS f;
--> NULL|1|bigint
SELECT * FROM (VALUES (-1), (-2)) AS t (a) LEFT JOIN abs(a) WITH ORDINALITY AS f (b, n) ON true ORDER BY a;
--> -2|2|1
--> -1|1|1
SELECT * FROM upper('a') WITH ORDINALITY AS f, generate_series(5, 6) WITH ORDINALITY AS g ORDER BY g;
--> A|1|5|1
--> A|1|6|2
SELECT a, (SELECT b + n FROM abs(a) WITH ORDINALITY AS f (b, n)) FROM (VALUES (-1), (-2)) AS t (a) ORDER BY a;
--> -2|3
--> -1|2
-- The months of an interval can be zero or negative.
SELECT n, to_char(n * INTERVAL '1 month', '[RM] [FMrm]') FROM unnest(ARRAY[-13, -12, -11, -1, 0, 1, 11, 12, 13]) AS n ORDER BY n;
--> -13|[XII ] [xii]
--> -12|[I   ] [i]
--> -11|[II  ] [ii]
--> -1|[XII ] [xii]
--> 0|[] []
--> 1|[I   ] [i]
--> 11|[XI  ] [xi]
--> 12|[XII ] [xii]
--> 13|[I   ] [i]
-- Values beyond 64 bits.
SELECT date_part('year', DATE '5874897-12-31');
--> error: date out of range for timestamp
SELECT date_part('year', DATE '294246-12-31'), extract(year FROM DATE '5874897-12-31');
--> 294246|5874897
SELECT TIMESTAMPTZ '294247-01-09 20:00-03';
--> 294247-01-09 23:00:00+00
-- The estimate of a series' length allows for rounding.
SELECT count(*) FROM generate_series(99999999999999999999999999999999999997, 99999999999999999999999999999999999999);
--> 3
-- A sort key has no value in the rows that FILTER rejects.
SELECT array_agg(n ORDER BY j || j) FILTER (WHERE n > 1) FROM (VALUES (1, '[1]'::jsonb), (2, '[3]'), (3, '[2]')) AS t (n, j);
--> {3,2}
-- ours
SELECT 99999999999999999999999999999999999999 + 99999999999999999999999999999999999999;
--> error: value overflows numeric format
SELECT (-n - n) * n FROM (VALUES (1), (99999999999999999999999999999999999999)) AS t (n);
--> error: value overflows numeric format
SELECT make_timestamptz(294247, 1, 9, 23, 0, 0, '-15');
--> error: timestamp out of range
SELECT TRY_CAST('294247-01-09 23:00-15'::text AS timestamptz);
--> NULL
SELECT count(*) FROM generate_series(TIMESTAMP '2000-01-01', TIMESTAMP '9999-01-01', INTERVAL '1 second');
--> error: generate_series cannot return more than 10000000 values
SELECT to_date('9223372036854775807', 'Y,YYY');
--> error: value for "Y,YYY" in source string is out of range
SELECT length(format('%-2147483647s', 'a'));
--> error: requested length too large
