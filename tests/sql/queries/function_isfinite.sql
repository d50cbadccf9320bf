SELECT ' Infinity '::date, '-INFINITY'::timestamp, to_timestamp('-Infinity'::float8), DATE '2026-01-01' < TIMESTAMPTZ 'infinity';
--> infinity|-infinity|-infinity|t
SELECT x, isfinite(x), x::date, x::timestamp, x::timestamptz, x::text, to_jsonb(x), x + INTERVAL '1 mon 1 day', x - INTERVAL '1 hour' FROM unnest('{-infinity,2026-03-29,infinity}'::date[]) x ORDER BY x + INTERVAL '0';
--> -infinity|f|-infinity|-infinity|-infinity|-infinity|"-infinity"|-infinity|-infinity
--> 2026-03-29|t|2026-03-29|2026-03-29 00:00:00|2026-03-29 00:00:00+00|2026-03-29|"2026-03-29"|2026-04-30 00:00:00|2026-03-28 23:00:00
--> infinity|f|infinity|infinity|infinity|infinity|"infinity"|infinity|infinity
SELECT to_char(x, 'YYYY'), extract(month FROM x), date_part('dow', x), date_part('year', x), date_part('epoch', x), date_trunc('week', x) FROM unnest('{-infinity,2026-03-29,infinity}'::date[]) x ORDER BY x + INTERVAL '0';
--> NULL|NULL|NULL|-Infinity|-Infinity|-infinity
--> 2026|3|0|2026|1774742400|2026-03-23 00:00:00+00
--> NULL|NULL|NULL|Infinity|Infinity|infinity
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN INTERVAL '1 day' PRECEDING AND INTERVAL '1 day' FOLLOWING) FROM unnest('{-infinity,2026-03-29,infinity}'::date[]) x ORDER BY x + INTERVAL '0';
--> -infinity|1
--> 2026-03-29|1
--> infinity|1
SELECT x + 1, 1 + x, x - 1, x + TIME '12:00' FROM unnest('{-infinity,2026-03-29,infinity}'::date[]) x ORDER BY x + INTERVAL '0';
--> -infinity|-infinity|-infinity|-infinity
--> 2026-03-30|2026-03-30|2026-03-28|2026-03-29 12:00:00
--> infinity|infinity|infinity|infinity
SELECT x, isfinite(x), x::date, x::timestamp, x::timestamptz, x::text, to_jsonb(x), x + INTERVAL '1 mon 1 day', x - INTERVAL '1 hour' FROM unnest('{-infinity,2026-03-29,infinity}'::timestamp[]) x ORDER BY x + INTERVAL '0';
--> -infinity|f|-infinity|-infinity|-infinity|-infinity|"-infinity"|-infinity|-infinity
--> 2026-03-29 00:00:00|t|2026-03-29|2026-03-29 00:00:00|2026-03-29 00:00:00+00|2026-03-29 00:00:00|"2026-03-29T00:00:00"|2026-04-30 00:00:00|2026-03-28 23:00:00
--> infinity|f|infinity|infinity|infinity|infinity|"infinity"|infinity|infinity
SELECT to_char(x, 'YYYY'), extract(month FROM x), date_part('dow', x), date_part('year', x), date_part('epoch', x), date_trunc('week', x) FROM unnest('{-infinity,2026-03-29,infinity}'::timestamp[]) x ORDER BY x + INTERVAL '0';
--> NULL|NULL|NULL|-Infinity|-Infinity|-infinity
--> 2026|3|0|2026|1774742400|2026-03-23 00:00:00
--> NULL|NULL|NULL|Infinity|Infinity|infinity
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN INTERVAL '1 day' PRECEDING AND INTERVAL '1 day' FOLLOWING) FROM unnest('{-infinity,2026-03-29,infinity}'::timestamp[]) x ORDER BY x + INTERVAL '0';
--> -infinity|1
--> 2026-03-29 00:00:00|1
--> infinity|1
SELECT x::time, x AT TIME ZONE 'Asia/Tokyo', x AT TIME ZONE INTERVAL '-2 hours', date_bin('1 hour', x, '2026-01-01') FROM unnest('{-infinity,2026-03-29,infinity}'::timestamp[]) x ORDER BY x + INTERVAL '0';
--> NULL|-infinity|-infinity|-infinity
--> 00:00:00|2026-03-28 15:00:00+00|2026-03-29 02:00:00+00|2026-03-29 00:00:00
--> NULL|infinity|infinity|infinity
SELECT x, isfinite(x), x::date, x::timestamp, x::timestamptz, x::text, to_jsonb(x), x + INTERVAL '1 mon 1 day', x - INTERVAL '1 hour' FROM unnest('{-infinity,2026-03-29,infinity}'::timestamptz[]) x ORDER BY x + INTERVAL '0';
--> -infinity|f|-infinity|-infinity|-infinity|-infinity|"-infinity"|-infinity|-infinity
--> 2026-03-29 00:00:00+00|t|2026-03-29|2026-03-29 00:00:00|2026-03-29 00:00:00+00|2026-03-29 00:00:00+00|"2026-03-29T00:00:00+00:00"|2026-04-30 00:00:00+00|2026-03-28 23:00:00+00
--> infinity|f|infinity|infinity|infinity|infinity|"infinity"|infinity|infinity
SELECT to_char(x, 'YYYY'), extract(month FROM x), date_part('dow', x), date_part('year', x), date_part('epoch', x), date_trunc('week', x) FROM unnest('{-infinity,2026-03-29,infinity}'::timestamptz[]) x ORDER BY x + INTERVAL '0';
--> NULL|NULL|NULL|-Infinity|-Infinity|-infinity
--> 2026|3|0|2026|1774742400|2026-03-23 00:00:00+00
--> NULL|NULL|NULL|Infinity|Infinity|infinity
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN INTERVAL '1 day' PRECEDING AND INTERVAL '1 day' FOLLOWING) FROM unnest('{-infinity,2026-03-29,infinity}'::timestamptz[]) x ORDER BY x + INTERVAL '0';
--> -infinity|1
--> 2026-03-29 00:00:00+00|1
--> infinity|1
SELECT x::time, x AT TIME ZONE 'Asia/Tokyo', x AT TIME ZONE INTERVAL '-2 hours', date_bin('1 hour', x, '2026-01-01') FROM unnest('{-infinity,2026-03-29,infinity}'::timestamptz[]) x ORDER BY x + INTERVAL '0';
--> NULL|-infinity|-infinity|-infinity
--> 00:00:00|2026-03-29 09:00:00|2026-03-28 22:00:00|2026-03-29 00:00:00+00
--> NULL|infinity|infinity|infinity
SELECT min(x), max(x), count(DISTINCT x), array_agg(x ORDER BY x DESC) FROM unnest('{-infinity,2026-03-29,infinity}'::timestamp[]) x;
--> -infinity|infinity|3|{infinity,"2026-03-29 00:00:00",-infinity}
SELECT date_trunc('day', x, 'America/New_York') FROM unnest('{-infinity,2026-03-29,infinity}'::timestamptz[]) x ORDER BY 1;
--> -infinity
--> 2026-03-28 04:00:00+00
--> infinity
SELECT x FROM unnest('{-infinity,2026-03-29,infinity}'::date[]) x WHERE isfinite(x) AND x - DATE '2026-01-01' > 0;
--> 2026-03-29
SELECT x, y FROM unnest('{-infinity,2026-03-29,infinity}'::timestamp[]) x JOIN unnest('{-infinity,2026-03-29,infinity}'::timestamp[]) y ON y BETWEEN x - INTERVAL '1 day' AND x + INTERVAL '1 day' ORDER BY 1;
--> -infinity|-infinity
--> 2026-03-29 00:00:00|2026-03-29 00:00:00
--> infinity|infinity
SELECT DATE 'infinity' - DATE '2026-01-01';
--> error: cannot subtract infinite dates
SELECT TIMESTAMP 'infinity' - TIMESTAMP '2026-01-01';
--> error: cannot subtract infinite timestamps
SELECT date_bin('1 hour', TIMESTAMP '2026-01-01', 'infinity');
--> error: origin out of range
