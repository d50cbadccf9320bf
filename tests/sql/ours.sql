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
SELECT 'infinity'::timestamptz > TIMESTAMPTZ '2026-01-01';
--> error: date/time value "infinity" is not supported; use a distant date such as 9999-12-31
SELECT jsonb_agg(city) FROM shoppers;
--> ["Berlin", "Berlin", "Paris", null, null]
SELECT 'aa' ~ '(a)\1';
--> error: invalid regular expression: invalid escape \ sequence
SELECT encode('abc', 'hex');
--> error: function encode(unknown, unknown) does not exist
