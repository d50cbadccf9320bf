-- ours
-- Results that differ from PostgreSQL's; docs/sql-differences.md explains why.
SELECT id FROM events WHERE (id, 1) IS NULL;
--> error: row values are not supported
SELECT kind, (SELECT count(*) FROM events e WHERE e.quantity = max(p.stock)) FROM products p GROUP BY kind ORDER BY 1;
--> error: aggregate functions are not allowed in WHERE
SELECT +1, + 1.5, +(-2), - -3, 1e300 * 10, 1e-60;
--> 1|1.5|-2|3|1e+301|1e-60
SELECT json_build_object('name', name, 'city', city) FROM shoppers ORDER BY id;
--> {"city": "Berlin", "name": "Ada"}
--> {"city": "Paris", "name": "Ben"}
--> {"city": "Berlin", "name": "Cem"}
--> {"city": null, "name": "Dora"}
--> {"city": null, "name": "Eli"}
SELECT extract(year FROM DATE 'infinity');
--> error: cannot convert infinity to numeric; use date_part() or isfinite()
SELECT jsonb_agg(city) FROM shoppers;
--> ["Berlin", "Berlin", "Paris", null, null]
SELECT 'aa' ~ '(a)\1';
--> error: invalid regular expression: invalid escape \ sequence
SELECT convert_from('abc', 'LATIN1');
--> error: encoding "LATIN1" is not supported; use UTF8
SELECT pg_typeof(1::float(10)), TIME '12:00:00.75'::time(0);
--> double precision|12:00:00.75
SELECT (SELECT max((SELECT e.id FROM events e WHERE e.id = s.id))) FROM shoppers s;
--> error: an aggregate of the outer query's columns is not supported in a subquery
-- PostgreSQL rejects it too, with another message.
SELECT 1, 2 UNION SELECT 3, 4 ORDER BY 99999999999999999999999;
--> error: ORDER BY position 99999999999999999999999 is not in select list
