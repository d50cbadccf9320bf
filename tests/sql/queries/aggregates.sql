SELECT count(*), count(shopper), count(DISTINCT shopper), sum(quantity), avg(quantity), min(quantity), max(quantity) FROM events;
--> 12|11|4|15|1.3636363636363636|1|3
SELECT sum(price), avg(price), min(price), max(price) FROM products;
--> 454.64|75.7733333333333333|1.25|249.99
SELECT event, count(*) FROM events GROUP BY event ORDER BY 2 DESC, 1;
--> view|7
--> cart|3
--> purchase|2
SELECT event, product, count(*) FROM events GROUP BY event, product ORDER BY 1, 2;
--> cart|lamp|1
--> cart|mug|1
--> cart|vase|1
--> purchase|lamp|1
--> purchase|mug|1
--> view|lamp|1
--> view|mug|2
--> view|pan|1
--> view|pen|1
--> view|rug|1
--> view|NULL|1
SELECT count(*) FROM events WHERE false;
--> 0
SELECT sum(quantity), max(event), bool_and(true) FROM events WHERE false;
--> NULL|NULL|NULL
SELECT event FROM events WHERE false GROUP BY event;
SELECT string_agg(name, ', ' ORDER BY name DESC) FROM shoppers;
--> Eli, Dora, Cem, Ben, Ada
SELECT string_agg(DISTINCT city, '/' ORDER BY city) FROM shoppers;
--> Berlin/Paris
SELECT city, array_agg(name ORDER BY name) FROM shoppers GROUP BY city ORDER BY city;
--> Berlin|{Ada,Cem}
--> Paris|{Ben}
--> NULL|{Dora,Eli}
SELECT array_agg(email ORDER BY id) FROM shoppers;
--> {ada@shop.example,ben@shop.example,NULL,dora@shop.example,NULL}
SELECT array_agg(DISTINCT event ORDER BY event) FROM events;
--> {cart,purchase,view}
SELECT json_agg(id ORDER BY id) FROM shoppers;
--> [1, 2, 3, 4, 5]
SELECT jsonb_agg(name ORDER BY id) FROM shoppers;
--> ["Ada", "Ben", "Cem", "Dora", "Eli"]
SELECT jsonb_object_agg(product, stock) FROM products;
--> {"mug": 120, "pan": 15, "pen": 900, "rug": 3, "desk": null, "lamp": 0}
SELECT bool_and(quantity > 0), bool_or(quantity > 2), every(quantity > 1) FROM events;
--> t|t|f
SELECT stddev(quantity), variance(quantity), stddev_pop(quantity), var_pop(quantity) FROM events;
--> 0.67419986246324208624|0.45454545454545454545|0.64282434653322502219|0.41322314049586776860
SELECT stddev(price), var_pop(price) FROM products;
--> 95.6684214705493438|7627.0390555555555556
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY price), percentile_disc(0.5) WITHIN GROUP (ORDER BY price) FROM products;
--> 39.45|29.90
SELECT kind, percentile_cont(0.25) WITHIN GROUP (ORDER BY price) FROM products GROUP BY kind ORDER BY kind;
--> kitchen|10.85
--> living|66.75
--> office|1.25
--> NULL|249.99
SELECT mode() WITHIN GROUP (ORDER BY event) FROM events;
--> view
SELECT city, count(*) AS n FROM shoppers GROUP BY city HAVING count(*) > 1 ORDER BY city;
--> Berlin|2
--> NULL|2
SELECT count(*) FILTER (WHERE event = 'view') AS views, count(*) FILTER (WHERE event = 'purchase') AS bought FROM events;
--> 7|2
SELECT date_trunc('hour', at) AS hour, count(*) FROM events GROUP BY 1 ORDER BY 1;
--> 2026-03-01 10:00:00+00|6
--> 2026-03-01 11:00:00+00|2
--> 2026-03-02 09:00:00+00|3
--> NULL|1
SELECT sum(quantity) * 2 + count(*) AS x FROM events GROUP BY shopper ORDER BY 1;
--> 7
--> 9
--> 9
--> 16
--> NULL
SELECT lower(event) || '!' AS e, max(id) FROM events GROUP BY lower(event) ORDER BY 1;
--> cart!|11
--> purchase!|8
--> view!|12
SELECT length(name) AS l, count(*) FROM shoppers GROUP BY l ORDER BY l;
--> 3|4
--> 4|1
SELECT max(at) - min(at) FROM events;
--> 23:31:00
SELECT min(since), max(since) FROM shoppers;
--> 2024-01-31|2025-12-31
SELECT min(name), max(name) FROM shoppers;
--> Ada|Eli
SELECT count(*) AS n FROM events HAVING count(*) > 100;
SELECT sum(DISTINCT quantity), avg(DISTINCT quantity) FROM events;
--> 6|2.0000000000000000
SELECT event, array_agg(id ORDER BY quantity DESC NULLS LAST, id) FROM events GROUP BY event ORDER BY event;
--> cart|{3,5,11}
--> purchase|{8,6}
--> view|{12,1,2,4,7,9,10}
-- An array of fractions.
SELECT kind, percentile_cont(ARRAY[0.25, NULL, 1]) WITHIN GROUP (ORDER BY stock), percentile_disc('{0,0.6}'::float8[]) WITHIN GROUP (ORDER BY product DESC)
FROM products GROUP BY kind ORDER BY 1;
--> kitchen|{41.25,NULL,120}|{pan,mug}
--> living|{0.75,NULL,3}|{rug,lamp}
--> office|{900,NULL,900}|{pen,pen}
--> NULL|NULL|{desk,desk}
