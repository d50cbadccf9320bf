SELECT length(repeat('abc', 100000)), length(repeat('ä', 100000)), octet_length(repeat('ä', 100000)), md5(repeat('x', 100000));
--> 300000|100000|200000|d5816f35916d1d9482fb0f1ec201101d
SELECT right(repeat('a', 100000) || 'end', 5), position('end' IN repeat('a', 100000) || 'end'), length(replace(repeat('a', 10000), 'a', 'bb'));
--> aaend|100001|20000
SELECT length(string_agg(repeat('x', 1000), ',')) FROM generate_series(1, 1000);
--> 1000999
SELECT count(*), sum(n), min(n), max(n) FROM generate_series(1, 100000) AS n;
--> 100000|5000050000|1|100000
SELECT count(DISTINCT n % 1000), sum(n::bigint * n) FROM generate_series(1, 10000) AS n;
--> 1000|333383335000
SELECT cardinality(array_agg(n)), (array_agg(n ORDER BY n))[10000] FROM generate_series(1, 10000) AS n;
--> 10000|10000
SELECT n, count(*) OVER (), sum(n) OVER (ORDER BY n) FROM generate_series(1, 10000) AS n ORDER BY n DESC LIMIT 2;
--> 10000|10000|50005000
--> 9999|10000|49995000
SELECT a.n FROM generate_series(1, 1000) AS a(n) JOIN generate_series(990, 2000) AS b(n) ON a.n = b.n ORDER BY 1 OFFSET 9;
--> 999
--> 1000
SELECT DATE '0001-01-01', DATE '9999-12-31', DATE '4713-01-01 BC', DATE '5874897-12-31', DATE '0001-01-01' - 1;
--> 0001-01-01|9999-12-31|4713-01-01 BC|5874897-12-31|0001-12-31 BC
SELECT DATE '5874897-12-31' + 1;
--> error: date out of range
SELECT TIMESTAMP '0001-01-01 00:00:00' - INTERVAL '1 second', TIMESTAMP '9999-12-31 23:59:59.999999' + INTERVAL '1 microsecond';
--> 0001-12-31 23:59:59 BC|10000-01-01 00:00:00
SELECT DATE '2024-02-29' + INTERVAL '1 year', DATE '2024-01-31' + INTERVAL '1 month', DATE '2024-03-31' - INTERVAL '1 month', DATE '2023-12-31' + 60;
--> 2025-02-28 00:00:00|2024-02-29 00:00:00|2024-02-29 00:00:00|2024-02-29
SELECT INTERVAL '178000000 years';
--> 178000000 years
SELECT INTERVAL '2147483647 days', INTERVAL '-2147483648 days', INTERVAL '1 year 1 month 1 week 1 day 1 hour 1 minute 1.000001 seconds';
--> 2147483647 days|-2147483648 days|1 year 1 mon 8 days 01:01:01.000001
SELECT '' = '', '' IS NULL, length(''), '' || 'a', ' ' = '', 'a ' = 'a', E'\t' < ' ', 'Z' < 'a', 'z' < 'ä', 'é' > 'e';
--> t|f|0|a|f|f|t|t|t|t
SELECT 'ß' = 'ss', upper('ß'), lower('ÀÉÎ'), upper('àéî'), initcap('o''neil mc-donald'), length('👍🏽'), reverse('añb'), left('日本語', 2);
--> f|ß|àéî|ÀÉÎ|O'Neil Mc-Donald|2|bña|日本
SELECT 12345678901234567890, 1234567890123456789012345678901234567, 0.1234567890123456789012345678901234567, -0, 00012, .5, 5., 1.5e3, 1E-3;
--> 12345678901234567890|1234567890123456789012345678901234567|0.1234567890123456789012345678901234567|0|12|0.5|5|1500|0.001
SELECT sum(n) FROM (VALUES (9223372036854775807), (9223372036854775807)) AS v(n);
--> 18446744073709551614
SELECT sum(n) FROM (VALUES (2147483647), (2147483647)) AS v(n);
--> 4294967294
SELECT avg(n) FROM (VALUES (9223372036854775807), (9223372036854775807)) AS v(n);
--> 9223372036854775807
SELECT id FROM shoppers LIMIT 0;
SELECT id FROM shoppers ORDER BY id LIMIT NULL OFFSET 3;
--> 4
--> 5
SELECT id FROM shoppers ORDER BY id OFFSET 100;
SELECT count(*) FROM shoppers WHERE false;
--> 0
SELECT max(id), sum(id), count(id) FROM shoppers WHERE false;
--> NULL|NULL|0
SELECT max(id) FROM shoppers WHERE false GROUP BY city;
SELECT count(*) FROM shoppers HAVING count(*) > 10;
SELECT generate_series(1, 0), 1;
SELECT generate_series(3, 1, -1), generate_series(1, 2);
--> 3|1
--> 2|2
--> 1|NULL
SELECT generate_series(1, 3, 0);
--> error: step size cannot equal zero
SELECT generate_series(DATE '2026-01-30', DATE '2026-02-02', INTERVAL '1 day')::date;
--> 2026-01-30
--> 2026-01-31
--> 2026-02-01
--> 2026-02-02
SELECT generate_series(TIMESTAMP '2026-01-31', TIMESTAMP '2026-05-01', INTERVAL '1 month');
--> 2026-01-31 00:00:00
--> 2026-02-28 00:00:00
--> 2026-03-28 00:00:00
--> 2026-04-28 00:00:00
SELECT generate_series(1.0, 2.0, 0.4);
--> 1.0
--> 1.4
--> 1.8
SELECT id FROM events WHERE (shopper, id) > (1, 3) ORDER BY shopper, id LIMIT 4;
--> 8
--> 4
--> 5
--> 6
SELECT id, (quantity, id) <= (2, 4) FROM events ORDER BY id;
--> 1|t
--> 2|t
--> 3|t
--> 4|t
--> 5|t
--> 6|t
--> 7|t
--> 8|f
--> 9|t
--> 10|NULL
--> 11|t
--> 12|f
SELECT id FROM events WHERE (event, shopper) IN (('view', 1), ('purchase', 2)) ORDER BY id;
--> 1
--> 2
--> 6
SELECT id FROM events WHERE (event, shopper) NOT IN (('view', 1), ('purchase', 2)) ORDER BY id;
--> 3
--> 4
--> 5
--> 7
--> 8
--> 9
--> 10
--> 11
SELECT (1, 2) = (1, 2), (1, NULL::integer) = (2, 1), (1, NULL::integer) <> (2, 1), (NULL::integer, 1) < (1, 1), (1, 2, 3) >= (1, 2, 4);
--> t|f|t|NULL|f
SELECT (1, 2) = (1, 2, 3);
--> error: unequal number of entries in row expressions
SELECT event, shopper, count(*) FROM events GROUP BY (event, shopper) ORDER BY 1, 2;
--> cart|1|1
--> cart|2|1
--> cart|3|1
--> purchase|1|1
--> purchase|2|1
--> view|1|2
--> view|2|1
--> view|3|2
--> view|9|1
--> view|NULL|1
