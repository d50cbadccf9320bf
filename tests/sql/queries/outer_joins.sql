SELECT * FROM (SELECT product, price FROM products) p FULL JOIN (SELECT product, id FROM events WHERE id > 6) e USING (product)
  ORDER BY 1, 3;
--> desk|249.99|NULL
--> lamp|49.00|NULL
--> mug|4.50|8
--> mug|4.50|9
--> pan|29.90|NULL
--> pen|1.25|10
--> rug|120.00|7
--> vase|NULL|11
--> NULL|NULL|12
SELECT id, s.id, e.id FROM shoppers s FULL JOIN (SELECT id::bigint FROM events WHERE id BETWEEN 4 AND 7) e USING (id) ORDER BY 1;
--> 1|1|NULL
--> 2|2|NULL
--> 3|3|NULL
--> 4|4|4
--> 5|5|5
--> 6|NULL|6
--> 7|NULL|7
SELECT * FROM (VALUES (1, 'a'), (NULL, 'b')) AS a (k, x) NATURAL FULL JOIN (VALUES (2, 'c'), (NULL, 'd')) AS b (k, y)
  NATURAL FULL JOIN (VALUES (2, 'e'), (3, 'f')) AS c (k, z) ORDER BY 1, 2, 3;
--> 1|a|NULL|NULL
--> 2|NULL|c|e
--> 3|NULL|NULL|f
--> NULL|b|NULL|NULL
--> NULL|NULL|d|NULL
SELECT k, count(*) FROM (VALUES (1), (2)) AS a (k) FULL JOIN (VALUES (2.0), (2.5)) AS b (k) USING (k) WHERE k > 1 GROUP BY k ORDER BY 1;
--> 2|1
--> 2.5|1
-- Conditions that are not keys.
SELECT s.id, e.id FROM shoppers s LEFT JOIN events e ON e.shopper = s.id AND e.id > s.id * 3 AND e.event = 'view' AND s.id > 0
  ORDER BY 1, 2;
--> 1|NULL
--> 2|NULL
--> 3|NULL
--> 4|NULL
--> 5|NULL
SELECT s.id, e.id FROM events e RIGHT JOIN shoppers s ON e.id BETWEEN s.id * 4 AND s.id * 4 + 1 ORDER BY 1, 2;
--> 1|4
--> 1|5
--> 2|8
--> 2|9
--> 3|12
--> 4|NULL
--> 5|NULL
SELECT s.id, e.id FROM shoppers s FULL JOIN (SELECT * FROM events WHERE id < 7) e ON e.shopper = s.id AND e.id > s.id * 2
  AND e.event <> 'cart' ORDER BY 1, 2;
--> 1|NULL
--> 2|6
--> 3|NULL
--> 4|NULL
--> 5|NULL
--> NULL|1
--> NULL|2
--> NULL|3
--> NULL|4
--> NULL|5
SELECT e.id, p.product FROM events e LEFT JOIN products p ON p.product = e.product AND p.stock <> 0 AND 100 / p.stock > 1 ORDER BY 1;
--> 1|NULL
--> 2|pan
--> 3|NULL
--> 4|NULL
--> 5|NULL
--> 6|NULL
--> 7|rug
--> 8|NULL
--> 9|NULL
--> 10|NULL
--> 11|NULL
--> 12|NULL
SELECT count(*) FROM shoppers s FULL JOIN events e ON e.id > s.id;
--> error: FULL JOIN is only supported with merge-joinable or hash-joinable join conditions
