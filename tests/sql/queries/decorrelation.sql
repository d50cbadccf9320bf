-- Equalities alone correlate these subqueries.
SELECT name, (SELECT count(*) + s.id FROM events WHERE shopper = s.id), (SELECT max(id) FROM events WHERE shopper = s.id)
  FROM shoppers s ORDER BY 1;
--> Ada|5|8
--> Ben|5|6
--> Cem|6|11
--> Dora|4|NULL
--> Eli|5|NULL
SELECT id, (SELECT count(*) FROM events o WHERE o.shopper = e.shopper AND o.product = e.product) FROM events e ORDER BY 1;
--> 1|3
--> 2|1
--> 3|3
--> 4|3
--> 5|3
--> 6|3
--> 7|1
--> 8|3
--> 9|1
--> 10|1
--> 11|1
--> 12|0
SELECT id FROM events e WHERE id = (SELECT max(id) FROM events WHERE shopper = e.shopper) ORDER BY 1;
--> 6
--> 8
--> 10
--> 11
SELECT id FROM events e WHERE (id = (SELECT max(id) FROM events WHERE shopper = e.shopper)) IS NOT FALSE ORDER BY 1;
--> 6
--> 8
--> 10
--> 11
--> 12
SELECT id FROM events e WHERE EXISTS (SELECT FROM events WHERE shopper = e.shopper AND event = 'purchase') AND id > 2 ORDER BY 1;
--> 3
--> 4
--> 5
--> 6
--> 8
SELECT id FROM events e WHERE NOT EXISTS (SELECT FROM products WHERE product = e.product) ORDER BY 1;
--> 11
--> 12
SELECT id, product IN (SELECT product FROM events WHERE shopper = e.shopper AND event = 'cart') FROM events e ORDER BY 1;
--> 1|t
--> 2|f
--> 3|t
--> 4|t
--> 5|t
--> 6|t
--> 7|f
--> 8|t
--> 9|f
--> 10|f
--> 11|t
--> 12|f
SELECT name, ARRAY(SELECT id FROM events WHERE shopper = s.id ORDER BY id DESC LIMIT 2) FROM shoppers s ORDER BY 1;
--> Ada|{8,3}
--> Ben|{6,5}
--> Cem|{11,9}
--> Dora|{}
--> Eli|{}
SELECT name, EXISTS (SELECT max(id) FROM events WHERE shopper = s.id), (SELECT sum(id) FROM events WHERE shopper = s.id HAVING count(*) < 4)
  FROM shoppers s ORDER BY 1;
--> Ada|t|NULL
--> Ben|t|15
--> Cem|t|27
--> Dora|t|NULL
--> Eli|t|NULL
SELECT shopper FROM events e GROUP BY shopper HAVING count(*) = (SELECT max(id) FROM shoppers WHERE id = e.shopper) AND shopper > 0;
--> 3
SELECT name FROM shoppers s WHERE EXISTS (SELECT FROM events a, events b WHERE a.shopper = s.id AND b.id = s.id AND b.event = 'view')
  ORDER BY 1;
--> Ada
--> Ben
SELECT name FROM shoppers s WHERE EXISTS (SELECT id FROM events WHERE shopper = s.id EXCEPT SELECT id FROM events WHERE id > s.id * 2)
  ORDER BY 1;
--> Ada
--> Ben
-- The outer value keeps its own representation.
SELECT n, (SELECT max(o.n::text || m) FROM (VALUES (1.000)) AS i (m) WHERE m = o.n) FROM (VALUES (1.0)) AS o (n);
--> 1.0|1.01.000
-- Rows that no outer row refers to cause no error.
SELECT (SELECT 900 / stock FROM products WHERE product = e.product) FROM events e WHERE id < 3 ORDER BY 1;
--> 7
--> 60
SELECT (SELECT sum(900 / stock) FROM products WHERE product = e.product) FROM events e WHERE id < 3 ORDER BY 1;
--> 7
--> 60
SELECT (SELECT 900 / sum(stock) FROM products WHERE product = e.product) FROM events e WHERE id < 3 ORDER BY 1;
--> 7
--> 60
SELECT product FROM products p WHERE stock <> 0 AND EXISTS (SELECT FROM events WHERE id > 100 / p.stock) ORDER BY 1;
--> mug
--> pan
--> pen
SELECT (SELECT id FROM events WHERE product = p.product) FROM products p WHERE kind = 'office';
--> 10
-- Conjuncts that all branches of an OR share, and filters between joins.
SELECT e.id FROM events e, products p WHERE (e.product = p.product AND price > 100) OR (e.product = p.product AND quantity = 2) ORDER BY 1;
--> 3
--> 7
--> 8
SELECT id FROM events WHERE (shopper = 1 AND quantity = 2) OR shopper = 1 ORDER BY 1;
--> 1
--> 2
--> 3
--> 8
SELECT e.id FROM shoppers s, products p, events e WHERE s.id < p.stock AND e.shopper = s.id AND e.product = p.product ORDER BY 1;
--> 1
--> 2
--> 3
--> 8
--> 9
-- Unlike an aggregate without GROUP BY, a group has no row for empty input.
SELECT name, (SELECT count(*) FROM events WHERE shopper = s.id GROUP BY s.id) FROM shoppers s ORDER BY 1;
--> Ada|4
--> Ben|3
--> Cem|3
--> Dora|NULL
--> Eli|NULL
-- ours
SELECT name, (SELECT approx_count_distinct(product) FROM events WHERE shopper = s.id) FROM shoppers s WHERE id IN (2, 4) ORDER BY 1;
--> Ben|1
--> Dora|0
