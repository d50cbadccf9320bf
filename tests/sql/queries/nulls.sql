SELECT NULL IS NULL, NULL IS NOT NULL, 1 IS NULL, NULL IS DISTINCT FROM 1, NULL IS NOT DISTINCT FROM NULL, 1 IS DISTINCT FROM 1;
--> t|f|f|t|t|f
SELECT true AND NULL, false AND NULL, true OR NULL, false OR NULL, NOT NULL::boolean, NULL AND NULL, NULL OR false;
--> NULL|f|t|NULL|NULL|NULL|NULL
SELECT NULL::boolean IS TRUE, NULL::boolean IS NOT TRUE, NULL::boolean IS FALSE, NULL::boolean IS UNKNOWN, true IS NOT UNKNOWN;
--> f|t|f|t|t
SELECT 1 + NULL, 'a' || NULL, length(NULL), upper(NULL), NULL::int * 0, abs(NULL::int);
--> NULL|NULL|NULL|NULL|NULL|NULL
SELECT 1 IN (1, NULL), 2 IN (1, NULL), 2 NOT IN (1, NULL), 1 NOT IN (1, NULL), NULL::int IN (1, 2), NULL::int IN (NULL);
--> t|NULL|NULL|f|NULL|NULL
SELECT coalesce(NULL, NULL, 3), coalesce(NULL::int, NULL), nullif(NULL::int, 1), nullif(1, NULL), greatest(NULL, 2, NULL), least(NULL::int, NULL);
--> 3|NULL|NULL|1|2|NULL
SELECT CASE WHEN NULL THEN 1 ELSE 2 END, CASE NULL::int WHEN NULL THEN 1 ELSE 2 END, CASE WHEN NULL IS NULL THEN 1 END, CASE WHEN false THEN 1 END;
--> 2|2|1|NULL
SELECT count(*), count(city), count(DISTINCT city), count(NULL), min(city), max(email) FROM shoppers;
--> 5|3|2|0|Berlin|dora@shop.example
SELECT sum(stock), avg(stock), min(stock), bool_and(stock > 0), string_agg(kind, ','  ORDER BY kind), array_agg(kind ORDER BY kind) FROM products WHERE product = 'desk';
--> NULL|NULL|NULL|NULL|NULL|{NULL}
SELECT city, count(*) FROM shoppers GROUP BY city ORDER BY city;
--> Berlin|2
--> Paris|1
--> NULL|2
SELECT city, count(*) FROM shoppers GROUP BY city ORDER BY city DESC;
--> NULL|2
--> Paris|1
--> Berlin|2
SELECT DISTINCT city FROM shoppers ORDER BY city NULLS FIRST;
--> NULL
--> Berlin
--> Paris
SELECT name, city FROM shoppers ORDER BY city DESC NULLS LAST, name;
--> Ben|Paris
--> Ada|Berlin
--> Cem|Berlin
--> Dora|NULL
--> Eli|NULL
SELECT name FROM shoppers WHERE city <> 'Berlin' ORDER BY name;
--> Ben
SELECT name FROM shoppers WHERE NOT (city = 'Berlin') ORDER BY name;
--> Ben
SELECT name FROM shoppers WHERE city IS DISTINCT FROM 'Berlin' ORDER BY name;
--> Ben
--> Dora
--> Eli
SELECT name FROM shoppers WHERE city NOT IN ('Berlin') ORDER BY name;
--> Ben
SELECT name FROM shoppers WHERE city NOT IN (SELECT city FROM shoppers WHERE id > 3);
SELECT s.name, t.name FROM shoppers s JOIN shoppers t ON s.city = t.city AND s.id < t.id;
--> Ada|Cem
SELECT s.name, t.name FROM shoppers s JOIN shoppers t ON s.city IS NOT DISTINCT FROM t.city AND s.id < t.id ORDER BY 1;
--> Ada|Cem
--> Dora|Eli
SELECT city FROM shoppers WHERE id > 3 UNION SELECT NULL ORDER BY 1;
--> NULL
SELECT 1, 1.5, DATE '2020-01-02' UNION ALL SELECT count(*), NULL, '2020-1-3' FROM shoppers ORDER BY 2;
--> 1|1.5|2020-01-02
--> 5|NULL|2020-01-03
SELECT city, NULL FROM shoppers GROUP BY city UNION SELECT city, id FROM shoppers ORDER BY 2, 1;
--> Berlin|1
--> Paris|2
--> Berlin|3
--> NULL|4
--> NULL|5
--> Berlin|NULL
--> Paris|NULL
--> NULL|NULL
SELECT city FROM shoppers INTERSECT SELECT NULL;
--> NULL
SELECT NULL::int + 1 > 0, (NULL::int > 1) IS NULL, NULL::text LIKE 'a', 'a' LIKE NULL, NULL::int BETWEEN 1 AND 2, 5 BETWEEN 1 AND NULL, 0 BETWEEN 1 AND NULL;
--> NULL|t|NULL|NULL|NULL|NULL|f
SELECT ARRAY[1, NULL] = ARRAY[1, NULL], 1 = ANY (ARRAY[NULL, 1]), 2 = ANY (ARRAY[NULL, 1]), 2 <> ALL (ARRAY[NULL, 1]), 1 = ANY (ARRAY[]::int[]), 1 = ALL (ARRAY[]::int[]), 1 = ANY (NULL::int[]);
--> t|t|NULL|NULL|f|t|NULL
SELECT concat(NULL), concat_ws(',', NULL, NULL), concat_ws(NULL, 'a', 'b'), format('%s', NULL), quote_nullable(NULL::text);
--> ||NULL||NULL
SELECT lag(city) OVER (ORDER BY id), lead(city, 1, 'none') OVER (ORDER BY id), first_value(city) OVER (ORDER BY city NULLS FIRST, id) FROM shoppers ORDER BY id;
--> NULL|Paris|NULL
--> Berlin|Berlin|NULL
--> Paris|NULL|NULL
--> Berlin|NULL|NULL
--> NULL|none|NULL
SELECT extract(week FROM span), jsonb_set('[1]', '{a}', '1', creates) FROM (VALUES (NULL::interval, NULL::boolean), (NULL, NULL)) AS v (span, creates);
--> NULL|NULL
--> NULL|NULL
SELECT extract(week FROM span) FROM (VALUES (NULL), (INTERVAL '1 day')) AS v (span);
--> error: unit "week" not supported for type interval
