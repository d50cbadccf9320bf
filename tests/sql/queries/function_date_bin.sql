-- The bin of a row does not depend on the rows before it, whose stride and origin may differ.
SELECT count(*) FROM (SELECT i * 7 % 23 - 11 AS at, 4 + i / 9 % 3 AS stride, i / 13 % 2 AS origin FROM generate_series(1, 500) AS i) AS s
WHERE date_bin(stride * INTERVAL '1 second', to_timestamp(at), to_timestamp(origin)) = to_timestamp(at - (at - origin + 60) % stride);
--> 500
-- An interval without days is scaled like the time of one with days.
SELECT count(*) FROM generate_series(-50, 49) AS i
WHERE i / 8.0::float8 * INTERVAL '1.000003 seconds' = i / 8.0::float8 * INTERVAL '8 days 1.000003 seconds' - i * INTERVAL '1 day';
--> 100
