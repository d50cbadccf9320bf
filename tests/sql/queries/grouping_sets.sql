SELECT kind, count(*), sum(price) FROM products GROUP BY ROLLUP (kind) ORDER BY 1, 2;
--> kitchen|2|34.40
--> living|2|169.00
--> office|1|1.25
--> NULL|1|249.99
--> NULL|6|454.64
SELECT event, shopper, grouping(event, shopper), grouping(shopper), count(*) FROM events WHERE id < 8
  GROUP BY CUBE (event, shopper) ORDER BY 3, 1, 2;
--> cart|1|0|0|1
--> cart|2|0|0|1
--> purchase|2|0|0|1
--> view|1|0|0|2
--> view|2|0|0|1
--> view|3|0|0|1
--> cart|NULL|1|1|2
--> purchase|NULL|1|1|1
--> view|NULL|1|1|4
--> NULL|1|2|0|3
--> NULL|2|2|0|3
--> NULL|3|2|0|1
--> NULL|NULL|3|1|7
SELECT city, email IS NULL AS anonymous, count(*) FROM shoppers GROUP BY GROUPING SETS ((city), (2), ()) ORDER BY 1, 2, 3;
--> Berlin|NULL|2
--> Paris|NULL|1
--> NULL|f|3
--> NULL|t|2
--> NULL|NULL|2
--> NULL|NULL|5
SELECT event, shopper, product, count(*) FROM events WHERE id < 6 GROUP BY event, ROLLUP ((shopper, product)) ORDER BY 1, 2, 3;
--> cart|1|mug|1
--> cart|2|lamp|1
--> cart|NULL|NULL|2
--> view|1|mug|1
--> view|1|pan|1
--> view|2|lamp|1
--> view|NULL|NULL|3
SELECT count(*) FROM (SELECT 1 FROM events GROUP BY GROUPING SETS (ROLLUP (event, shopper), CUBE (product), event)) AS s;
--> 25
-- Equal sets repeat their rows, unless DISTINCT is given.
SELECT kind, count(*) FROM products WHERE stock > 10 GROUP BY ROLLUP (kind), ROLLUP (kind) ORDER BY 1;
--> kitchen|2
--> kitchen|2
--> kitchen|2
--> office|1
--> office|1
--> office|1
--> NULL|3
SELECT kind, count(*) FROM products WHERE stock > 10 GROUP BY DISTINCT ROLLUP (kind), ROLLUP (kind) ORDER BY 1;
--> kitchen|2
--> office|1
--> NULL|3
-- The empty set has a row even without input.
SELECT kind, count(*), max(price) FROM products WHERE false GROUP BY ROLLUP (kind);
--> NULL|0|NULL
SELECT count(*) FROM products WHERE false GROUP BY ();
--> 0
SELECT 1 FROM products GROUP BY GROUPING SETS ((), ());
--> 1
--> 1
SELECT kind FROM products GROUP BY ROLLUP (kind) ORDER BY grouping(kind), kind;
--> kitchen
--> living
--> office
--> NULL
--> NULL
-- Conditions on keys see the NULLs of the omitted ones, and aggregates see the values.
SELECT kind, count(*) FROM products GROUP BY ROLLUP (kind) HAVING kind IS NULL ORDER BY 2;
--> NULL|1
--> NULL|6
SELECT * FROM (SELECT kind, count(kind) AS n FROM products GROUP BY CUBE (kind)) AS s WHERE kind = 'living' OR n > 4 ORDER BY n;
--> living|2
--> NULL|5
SELECT kind, sum(stock) FROM products GROUP BY ROLLUP (kind) HAVING grouping(kind) = 1;
--> NULL|1038
SELECT shopper + 1, coalesce(shopper, -1), count(*) FROM events WHERE shopper < 3 GROUP BY GROUPING SETS (shopper, shopper + 1)
  ORDER BY 1, 2;
--> 2|-1|4
--> 3|-1|3
--> NULL|1|4
--> NULL|2|3
SELECT kind, grouping(kind), count(DISTINCT stock > 10) FROM products GROUP BY kind ORDER BY 1;
--> kitchen|0|1
--> living|0|1
--> office|0|1
--> NULL|0|0
SELECT kind, sum(price), rank() OVER (PARTITION BY grouping(kind) ORDER BY sum(price)) FROM products GROUP BY ROLLUP (kind)
  ORDER BY 2;
--> office|1.25|1
--> kitchen|34.40|2
--> living|169.00|3
--> NULL|249.99|4
--> NULL|454.64|1
SELECT name, (SELECT count(*) FROM (VALUES (1), (2)) AS v (n) WHERE n <= s.id - 3 GROUP BY ROLLUP (n) ORDER BY 1 DESC LIMIT 1)
  FROM shoppers s ORDER BY 1;
--> Ada|0
--> Ben|0
--> Cem|0
--> Dora|1
--> Eli|2
SELECT grouping(kind) FROM products;
--> error: arguments to GROUPING must be grouping expressions of the associated query level
SELECT grouping(price) FROM products GROUP BY ROLLUP (kind);
--> error: arguments to GROUPING must be grouping expressions of the associated query level
SELECT kind FROM products WHERE grouping(kind) = 0 GROUP BY kind;
--> error: grouping operations are not allowed in WHERE
SELECT 1 FROM shoppers GROUP BY CUBE (id, id, id, id, id, id, id, id, id, id, id, id, id);
--> error: CUBE is limited to 12 elements
SELECT 1 FROM shoppers GROUP BY CUBE (id, id, id, id, id, id, id), CUBE (id, id, id, id, id, id);
--> error: too many grouping sets present (maximum 4096)
