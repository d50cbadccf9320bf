-- The order of functions, VALUES and subqueries reaches the aggregates and window functions that read them.
SELECT jsonb_agg(e) FROM jsonb_array_elements('[3, 1, 2]') AS e;
--> [3, 1, 2]
SELECT ARRAY(SELECT e FROM unnest(ARRAY[3, 1, 2]) AS e WHERE e > 1), ARRAY(SELECT jsonb_array_elements_text('["b", "a"]'));
--> {3,2}|{b,a}
SELECT string_agg(w, ' '), array_agg(n) FROM unnest(ARRAY['z', 'a']) WITH ORDINALITY AS u (w, n);
--> z a|{1,2}
SELECT array_agg(n), jsonb_agg(a) FROM (VALUES (3, ARRAY[2]), (1, ARRAY[1]), (2, ARRAY[3])) AS v (n, a);
--> {3,1,2}|[[2], [1], [3]]
WITH w AS (SELECT n * 2 AS n FROM generate_series(3, 1, -1) AS n) SELECT *, row_number() OVER (), lag(n) OVER () FROM w;
--> 6|1|NULL
--> 4|2|6
--> 2|3|4
SELECT ARRAY(SELECT m[1] FROM regexp_matches('cab', '.', 'g') AS m), ARRAY(VALUES (2), (1));
--> {c,a,b}|{2,1}
SELECT id, ARRAY(SELECT upper(c) FROM regexp_split_to_table(name, '') AS c) FROM shoppers WHERE id IN (1, 4) ORDER BY id;
--> 1|{A,D,A}
--> 4|{D,O,R,A}
SELECT id, string_agg(c, '-') FROM shoppers, regexp_split_to_table(name, '') AS c WHERE id = 4 GROUP BY id;
--> 4|D-o-r-a
SELECT s.id, array_agg(e.product) FROM shoppers AS s,
  LATERAL (SELECT product FROM events WHERE shopper = s.id ORDER BY at DESC LIMIT 2) AS e GROUP BY s.id ORDER BY 1;
--> 1|{mug,mug}
--> 2|{lamp,lamp}
--> 3|{vase,mug}
SELECT * FROM (SELECT DISTINCT ON (kind) product FROM (SELECT * FROM products ORDER BY kind, price DESC) AS p) AS d ORDER BY 1;
--> desk
--> pan
--> pen
--> rug
-- The elements at one position belong to one row.
SELECT array_agg(id), array_agg(product), string_agg(event, ',') FROM events WHERE shopper = 1;
--> {1,2,3,8}|{mug,pan,mug,mug}|view,view,cart,purchase
-- A subquery in FROM can refer to the query around its own.
SELECT id, (SELECT jsonb_agg(r) FROM (SELECT id, event FROM events WHERE shopper = s.id ORDER BY at DESC LIMIT 2) AS r)
FROM shoppers AS s ORDER BY id;
--> 1|[{"id": 8, "event": "purchase"}, {"id": 3, "event": "cart"}]
--> 2|[{"id": 6, "event": "purchase"}, {"id": 5, "event": "cart"}]
--> 3|[{"id": 11, "event": "cart"}, {"id": 9, "event": "view"}]
--> 4|NULL
--> 5|NULL
SELECT id, (SELECT n + s.id FROM (SELECT count(*) AS n FROM events WHERE shopper = s.id) AS c) FROM shoppers AS s ORDER BY id;
--> 1|5
--> 2|5
--> 3|6
--> 4|4
--> 5|5
SELECT s.id, l.* FROM shoppers AS s LEFT JOIN LATERAL (SELECT count(*), sum(price)
  FROM (SELECT DISTINCT product FROM events WHERE shopper = s.id) AS e JOIN products USING (product)) AS l ON true ORDER BY 1;
--> 1|2|34.40
--> 2|1|49.00
--> 3|2|124.50
--> 4|0|NULL
--> 5|0|NULL
SELECT id FROM shoppers AS s
WHERE EXISTS (SELECT FROM (SELECT s.city UNION ALL SELECT 'Rome') AS c (name) WHERE c.name = 'Paris');
--> 2
SELECT (SELECT n FROM (SELECT absent.id AS n) AS c) FROM shoppers;
--> error: missing FROM-clause entry for table "absent"
-- Whole rows as JSON.
SELECT to_jsonb(s), row_to_json(s.*)::jsonb = to_jsonb(s) FROM shoppers AS s WHERE id = 3;
--> {"id": 3, "city": "Berlin", "name": "Cem", "email": null, "since": "2025-06-01"}|t
SELECT e.id, to_jsonb(p) FROM events AS e LEFT JOIN products AS p USING (product) WHERE e.id IN (10, 11) ORDER BY 1;
--> 10|{"kind": "office", "price": 1.25, "stock": 900, "product": "pen"}
--> 11|NULL
SELECT jsonb_object_agg(product, p) FROM (SELECT product, stock FROM products WHERE stock < 5) AS p;
--> {"rug": {"stock": 3, "product": "rug"}, "lamp": {"stock": 0, "product": "lamp"}}
SELECT to_jsonb(name) FROM shoppers AS name WHERE id = 1;
--> "Ada"
SELECT e.id, to_jsonb(c) FROM events AS e LEFT JOIN LATERAL (SELECT city FROM shoppers WHERE id = e.shopper + 1) AS c ON true
WHERE e.id IN (9, 10) ORDER BY 1;
--> 9|{"city": null}
--> 10|NULL
SELECT to_jsonb(a), jsonb_build_array(b) FROM (SELECT NULL::int AS n) AS a FULL JOIN (SELECT 1 AS n) AS b USING (n) ORDER BY n;
--> NULL|[{"n": 1}]
--> {"n": null}|[null]
SELECT count(e), count(s.*), count(p) FROM shoppers AS s RIGHT JOIN events AS e ON s.id = e.shopper LEFT JOIN products AS p USING (product);
--> 12|10|10
SELECT to_jsonb(l) FROM shoppers LEFT JOIN LATERAL (SELECT city) AS l ON true WHERE id = 5;
--> {"city": null}
SELECT jsonb_agg(x) FROM unnest(ARRAY[3, 1]) AS x (e);
--> [3, 1]
SELECT (SELECT to_jsonb(id) FROM (SELECT 5 AS a) AS id) FROM shoppers WHERE id = 1;
--> 1
-- Nested functions, and limits in subqueries.
SELECT string_agg(e, ' ') FROM unnest(ARRAY['d b', 'c a']) AS l, regexp_split_to_table(l, ' ') AS e;
--> d b c a
SELECT (SELECT e FROM unnest(ARRAY[3, 1, 2]) AS e LIMIT 1), (SELECT unnest(ARRAY[3, 1, 2]) OFFSET 2);
--> 3|2
(SELECT unnest(ARRAY[3, 1]) LIMIT 1) UNION (SELECT n FROM (VALUES (9), (8)) AS v (n) LIMIT 1) ORDER BY 1;
--> 3
--> 9
-- An earlier aggregate that does not read the lateral relation.
SELECT array_agg(id), string_agg(c, '') FROM shoppers, regexp_split_to_table(name, '') AS c WHERE id IN (1, 4);
--> {1,1,1,4,4,4,4}|AdaDora
-- The elements of a JSON array are named value.
SELECT value FROM jsonb_array_elements('[3, 1]') ORDER BY 1;
--> 1
--> 3
SELECT e, e.value, value, to_jsonb(e) FROM jsonb_array_elements_text('["a"]') AS e;
--> a|a|a|"a"
SELECT value FROM jsonb_array_elements('[3]') AS value;
--> 3
SELECT jsonb_agg(x), jsonb_agg(x.*) FROM jsonb_array_elements('[3, 1]') WITH ORDINALITY AS x;
--> [{"value": 3, "ordinality": 1}, {"value": 1, "ordinality": 2}]|[{"value": 3, "ordinality": 1}, {"value": 1, "ordinality": 2}]
SELECT b.value, count(*) FROM jsonb_array_elements('[[1, 1]]') AS a, jsonb_array_elements(value) AS b GROUP BY b.value;
--> 1|2
SELECT value FROM jsonb_array_elements('[1]') AS a, jsonb_array_elements('[2]') AS b;
--> error: column reference "value" is ambiguous
SELECT value FROM jsonb_array_elements('[1]') AS a (n);
--> error: column "value" does not exist
SELECT (SELECT sum(value::int) FROM jsonb_array_elements_text(t.value)) FROM (SELECT '[1, 2]'::jsonb AS value) AS t;
--> 3
SELECT (SELECT sum(value::int) FROM jsonb_array_elements_text(value)) FROM (SELECT '[1, 2]'::jsonb AS value) AS t;
--> 3
SELECT id, value FROM shoppers JOIN jsonb_array_elements_text('[1, 2]') AS e ON value::int = id ORDER BY 1;
--> 1|1
--> 2|2
-- Outer values that are equal but print differently.
SELECT (SELECT v::text FROM shoppers WHERE id = 1) FROM (VALUES (1.0), (1.00), (NULL)) AS a (v) ORDER BY 1;
--> 1.0
--> 1.00
--> NULL
SELECT n, (SELECT count(*) FROM shoppers WHERE id <= scale(v)) FROM (VALUES (1, 1.0), (2, 1.00)) AS a (n, v) ORDER BY 1;
--> 1|1
--> 2|2
SELECT l.* FROM (VALUES (interval '1 month'), ('30 days')) AS a (v),
  LATERAL (SELECT date '2026-02-01' + v FROM shoppers WHERE id = 1) AS l ORDER BY 1;
--> 2026-03-01 00:00:00
--> 2026-03-03 00:00:00
SELECT v FROM (VALUES ('[1.0]'::jsonb), ('[1.00]')) AS a (v) WHERE EXISTS (SELECT FROM jsonb_array_elements_text(v) AS e WHERE e = '1.00');
--> [1.00]
SELECT (SELECT (SELECT v::text)) FROM (VALUES (ARRAY[1.0]), (ARRAY[1.00])) AS a (v) ORDER BY 1;
--> {1.00}
--> {1.0}
