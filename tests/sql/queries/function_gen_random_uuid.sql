-- Each result is certain, or fails with a probability below 1e-9.
SELECT count(DISTINCT u), bool_and(u::text ~ '^.{14}4...-[89ab]') FROM (SELECT gen_random_uuid() AS u FROM generate_series(1, 3000)) AS s;
--> 3000|t
SELECT count(DISTINCT i || ' ' || substr(u, i, 1)) FROM (SELECT gen_random_uuid()::text AS u FROM generate_series(1, 1000)) AS s, generate_series(1, 36) AS i;
--> 489
SELECT gen_random_uuid() = gen_random_uuid(), pg_typeof(gen_random_uuid()), random() < 1;
--> f|uuid|t
SELECT bool_and(a = b) FROM (SELECT u AS a, u AS b FROM (SELECT gen_random_uuid() AS u FROM events) AS s) AS t;
--> t
SELECT substr(gen_random_uuid()::text, 20, 1) FROM generate_series(1, 200) GROUP BY substr(gen_random_uuid()::text, 20, 1) ORDER BY 1;
--> 8
--> 9
--> a
--> b
SELECT gen_random_uuid(1);
--> error: function gen_random_uuid(integer) does not exist
