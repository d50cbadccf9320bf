-- Forms that ORMs and SQL editors send. tool_steps.py covers those that need tables or event time.

-- Casts that are written as calls.
SELECT date(at), count(*) FROM events GROUP BY date(at) ORDER BY 1;
--> 2026-03-01|8
--> 2026-03-02|3
--> NULL|1
SELECT date('2025-03-01') + 1, int4('7') + 1, int8(2.5), int2(true::int), float8(1) / 4, text(12) || 'a', bool('yes');
--> 2025-03-02|8|3|1|0.25|12a|t
SELECT int4(price), text(stock), timestamptz(DATE '2026-01-01') FROM products WHERE kind = 'living' ORDER BY 1;
--> 49|0|2026-01-01 00:00:00+00
--> 120|3|2026-01-01 00:00:00+00
SELECT pg_catalog.text(1.50), jsonb('{"a":1}'), pg_typeof(float4(1));
--> 1.50|{"a": 1}|real
SELECT int4('x');
--> error: invalid input syntax for type integer: "x"

-- * in a grouped query.
SELECT s.*, count(e.id) FROM shoppers s LEFT JOIN events e ON e.shopper = s.id GROUP BY 1, 2, 3, s.city, s.since ORDER BY 1;
--> 1|Ada|ada@shop.example|Berlin|2024-01-31|4
--> 2|Ben|ben@shop.example|Paris|2024-02-29|3
--> 3|Cem|NULL|Berlin|2025-06-01|3
--> 4|Dora|dora@shop.example|NULL|2025-12-31|0
--> 5|Eli|NULL|NULL|NULL|0
SELECT s.*, count(*) FROM (SELECT id, name FROM shoppers) s JOIN events e ON e.shopper = s.id GROUP BY s.id, s.name ORDER BY 1;
--> 1|Ada|4
--> 2|Ben|3
--> 3|Cem|3
SELECT s.* FROM shoppers s JOIN events e ON e.shopper = s.id GROUP BY s.id;
--> error: column "s.name" must appear in the GROUP BY clause or be used in an aggregate function
SELECT c.relname, count(*) > 5 FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid WHERE c.relname = 'pg_type' GROUP BY c.oid;
--> pg_type|t

-- Outer references in ON.
SELECT name, (SELECT count(*) FROM events e JOIN products p ON p.product = e.product AND e.shopper = s.id) FROM shoppers s ORDER BY 1;
--> Ada|4
--> Ben|3
--> Cem|2
--> Dora|0
--> Eli|0
SELECT name FROM shoppers s WHERE EXISTS (SELECT FROM events e JOIN products p ON p.product = e.product AND e.shopper = s.id
  JOIN products q ON q.kind = p.kind AND q.stock < s.id) ORDER BY 1;
--> Ben
--> Cem
SELECT name, (SELECT count(*) || '/' || count(e.id) FROM products p LEFT JOIN events e ON p.product = e.product AND e.shopper = s.id)
  FROM shoppers s ORDER BY 1;
--> Ada|8/4
--> Ben|8/3
--> Cem|6/2
--> Dora|6/0
--> Eli|6/0
SELECT name, (SELECT count(*) || '/' || count(e.id) FROM events e RIGHT JOIN products p ON p.product = e.product AND e.shopper = s.id)
  FROM shoppers s ORDER BY 1;
--> Ada|8/4
--> Ben|8/3
--> Cem|6/2
--> Dora|6/0
--> Eli|6/0
SELECT s.name, x.product FROM shoppers s, LATERAL (SELECT p.product FROM events e JOIN products p
  ON p.product = e.product AND e.shopper = s.id ORDER BY p.price DESC LIMIT 1) AS x ORDER BY 1;
--> Ada|pan
--> Ben|lamp
--> Cem|rug

-- Subqueries in ON.
SELECT s.name, e.id FROM shoppers s JOIN events e ON e.id = (SELECT max(id) FROM events WHERE shopper = s.id) ORDER BY 1;
--> Ada|8
--> Ben|6
--> Cem|11
SELECT s.name, e.id FROM shoppers s LEFT JOIN events e ON e.id = (SELECT max(id) FROM events WHERE shopper = s.id) ORDER BY 1;
--> Ada|8
--> Ben|6
--> Cem|11
--> Dora|NULL
--> Eli|NULL
SELECT s.name, e.id FROM events e RIGHT JOIN shoppers s ON e.id = (SELECT max(id) FROM events WHERE shopper = s.id) ORDER BY 1;
--> Ada|8
--> Ben|6
--> Cem|11
--> Dora|NULL
--> Eli|NULL
SELECT s.name, e.id FROM shoppers s LEFT JOIN events e ON e.shopper = s.id AND s.id IN (SELECT shopper FROM events WHERE quantity = 2)
  AND EXISTS (SELECT FROM products p WHERE p.product = e.product AND p.price < 10) ORDER BY 1, 2;
--> Ada|1
--> Ada|3
--> Ada|8
--> Ben|NULL
--> Cem|NULL
--> Dora|NULL
--> Eli|NULL
SELECT count(*), count(s.id), count(e.id) FROM shoppers s FULL JOIN events e
  ON e.shopper = s.id AND e.product IN (SELECT product FROM products WHERE kind = 'living');
--> 15|7|12
SELECT s.name, p.product FROM shoppers s JOIN products p
  ON EXISTS (SELECT FROM events e WHERE e.shopper = s.id AND e.product = p.product AND e.event = 'cart') ORDER BY 1;
--> Ada|mug
--> Ben|lamp
SELECT s.name, x.n FROM shoppers s LEFT JOIN LATERAL (SELECT s.id + 1 AS n) x ON x.n IN (SELECT shopper FROM events) ORDER BY 1;
--> Ada|2
--> Ben|3
--> Cem|NULL
--> Dora|NULL
--> Eli|NULL
SELECT name, (SELECT count(*) FROM products p JOIN events e
  ON e.product = p.product AND e.id IN (SELECT id FROM events WHERE shopper = s.id)) FROM shoppers s ORDER BY 1;
--> Ada|4
--> Ben|3
--> Cem|2
--> Dora|0
--> Eli|0

-- OID alias types.
SELECT 'table ' || 'pg_class'::regclass, concat('int4'::regtype, '!'), format('%s', 'pg_type'::regclass);
--> table pg_class|integer!|pg_type
SELECT '{int4,int8,NULL}'::regtype[], '{int4}'::regtype[]::oid[], '{int4,text}'::regtype[]::text, '{bool}'::regtype[]::text[];
--> {integer,bigint,NULL}|{23}|{integer,text}|{boolean}
SELECT typname FROM pg_type WHERE oid = ANY ('{integer,int8}'::regtype[]) ORDER BY 1;
--> int4
--> int8
SELECT 'int4'::regtype <> ALL ('{integer}'::regtype[]), 'text'::regtype = ANY (ARRAY['int2', 'text']::regtype[]);
--> f|t
SELECT '{nothing}'::regtype[];
--> error: type "nothing" does not exist

-- ANY and ALL.
SELECT product FROM products WHERE price >= ALL (SELECT price FROM products);
--> desk
SELECT id, id > ALL (SELECT quantity FROM events), id < ANY (SELECT quantity FROM events), id = ALL (SELECT 1 WHERE false),
  id <> ANY (SELECT 1 WHERE false), id = ALL (SELECT 2), id <> ANY (VALUES (1), (1)) FROM shoppers ORDER BY 1;
--> 1|f|t|t|f|f|f
--> 2|f|t|t|f|t|t
--> 3|f|NULL|t|f|f|t
--> 4|NULL|NULL|t|f|f|t
--> 5|NULL|NULL|t|f|f|t
SELECT name, 1 = ALL (SELECT quantity FROM events WHERE shopper = s.id), 2.5 < SOME (SELECT id FROM events WHERE shopper = s.id)
  FROM shoppers s ORDER BY 1;
--> Ada|f|t
--> Ben|t|t
--> Cem|t|t
--> Dora|t|f
--> Eli|t|f
SELECT true > ALL (SELECT id > 9 FROM shoppers), NULL::int > ALL (SELECT id FROM shoppers), 'b' > ANY (SELECT name FROM shoppers);
--> t|NULL|t
SELECT shopper FROM events GROUP BY 1 HAVING count(*) >= ALL (SELECT count(*) FROM events GROUP BY shopper);
--> 1
SELECT name, name LIKE ANY (ARRAY['A%', '%n']), name NOT ILIKE ALL ('{a%,B%}'), city ILIKE ANY (SELECT left(name, 1) || '%' FROM shoppers)
  FROM shoppers ORDER BY 1;
--> Ada|t|f|t
--> Ben|t|f|f
--> Cem|f|t|t
--> Dora|f|t|NULL
--> Eli|f|t|NULL

-- OVERLAPS.
SELECT (DATE '2026-01-01', DATE '2026-02-01') OVERLAPS (DATE '2026-01-31', INTERVAL '1 day'),
  (DATE '2026-01-01', DATE '2026-02-01') OVERLAPS ('2026-02-01', '2026-03-01'), (TIME '10:00', INTERVAL '2 hours') OVERLAPS ('11:00', TIME '09:00');
--> t|f|t
WITH t (v) AS (VALUES (TIME '01:00'), ('02:00'), ('03:00'), (NULL))
  SELECT string_agg(coalesce(left(((a.v, b.v) OVERLAPS (c.v, d.v))::text, 1), '-'), '' ORDER BY b.v, c.v, d.v)
  FROM t a, t b, t c, t d GROUP BY a.v ORDER BY a.v;
--> ttt-tff-tff-----ttt-tff-tff-----ttt-ttttttf--t------------------
--> ttt-tff-tff-----fft-ftt-ttf-----fft-ftt-ttf-------t-----t-------
--> ttt-ttttttf--t--fft-ftt-ttf-----fff-fff-fft---------------------
--> ------------------t-----t---------------------------------------

-- age() counts from the start of the current day.
SELECT count(*) FROM events WHERE age(at) = age(current_date, at) AND age(at::timestamp) = age(current_date::timestamp, at::timestamp);
--> 11

-- INTERSECT ALL and EXCEPT ALL.
SELECT shopper FROM events INTERSECT ALL SELECT quantity FROM events ORDER BY 1;
--> 1
--> 1
--> 1
--> 1
--> 2
--> 2
--> 3
--> NULL
SELECT shopper FROM events EXCEPT ALL SELECT id FROM shoppers ORDER BY 1;
--> 1
--> 1
--> 1
--> 2
--> 2
--> 3
--> 3
--> 9
--> NULL
SELECT count(*) FROM (SELECT event FROM events EXCEPT ALL SELECT 'view' EXCEPT ALL VALUES ('cart'), ('none')) AS rest;
--> 10
SELECT id, (SELECT count(*) FROM (SELECT shopper FROM events EXCEPT ALL SELECT s.id) AS rest) FROM shoppers s ORDER BY 1;
--> 1|11
--> 2|11
--> 3|11
--> 4|12
--> 5|12

-- unnest() of several arrays.
SELECT * FROM unnest(ARRAY[1, 2, 3], ARRAY['a'], NULL::date[]) WITH ORDINALITY ORDER BY 4;
--> 1|a|NULL|1
--> 2|NULL|NULL|2
--> 3|NULL|NULL|3
SELECT s.id, u.n, u.word FROM shoppers s LEFT JOIN unnest(ARRAY[s.id], string_to_array(s.email, '@')) AS u (n, word) ON true
  WHERE s.id IN (2, 3) ORDER BY 1, 2;
--> 2|2|ben
--> 2|NULL|shop.example
--> 3|3|NULL

-- Equal items are different keys of grouping sets.
SELECT g AS a, g AS b FROM generate_series(1, 2) AS g GROUP BY a, ROLLUP (b) ORDER BY 1, 2;
--> 1|1
--> 1|NULL
--> 2|2
--> 2|NULL
SELECT g AS a, g AS b, count(*) FROM generate_series(1, 2) AS g GROUP BY GROUPING SETS (2, g) ORDER BY 1, 2;
--> 1|NULL|1
--> 2|NULL|1
--> NULL|1|1
--> NULL|2|1
SELECT g + 1, count(*) FROM generate_series(1, 2) AS g GROUP BY g + 1, ROLLUP (g + 1, 1) ORDER BY 1;
--> 2|1
--> 2|1
--> 2|1
--> 3|1
--> 3|1
--> 3|1
SELECT x, y FROM (SELECT id AS x, id AS y FROM shoppers WHERE id < 3) AS t GROUP BY GROUPING SETS (x, y) ORDER BY 1, 2;
--> 1|NULL
--> 2|NULL
--> NULL|1
--> NULL|2

-- DISTINCT ON precedes the set-returning functions that the sort does not need.
SELECT * FROM (SELECT DISTINCT ON (kind) kind, product, generate_series(1, 2) FROM products ORDER BY kind, price) AS d ORDER BY 1, 3;
--> kitchen|mug|1
--> kitchen|mug|2
--> living|lamp|1
--> living|lamp|2
--> office|pen|1
--> office|pen|2
--> NULL|desk|1
--> NULL|desk|2
SELECT DISTINCT ON (kind) kind, generate_series(1, 2) AS n FROM products ORDER BY kind, n DESC;
--> kitchen|2
--> living|2
--> office|2
--> NULL|2
SELECT DISTINCT ON (kind) kind, generate_series(1, 2) FROM products WHERE kind = 'office';
--> office|1
SELECT * FROM (SELECT DISTINCT ON (event) event, shopper, generate_series(1, count(*)) FROM events WHERE event <> 'view'
  GROUP BY 1, 2 ORDER BY 1, count(*), 2) AS d ORDER BY 1, 3;
--> cart|1|1
--> purchase|1|1

-- Weir neither numbers transactions nor counts scans.
-- ours
SELECT txid_current() = (extract(epoch FROM now()) * 1000000)::bigint, pg_stat_get_numscans(1);
--> t|NULL
SELECT bool_and(age(xmin) <= age((txid_current() % 4294967296)::text::xid)) FROM pg_namespace;
--> t
