SELECT * FROM jsonb_each('{"a": 1, "b": "x"}') ORDER BY key;
--> a|1
--> b|"x"
SELECT e.key, e.value FROM jsonb_each_text('{"a": 1, "b": "x", "c": null}') AS e ORDER BY 1;
--> a|1
--> b|x
--> c|NULL
SELECT k, v FROM json_each('{"a": [1], "b": {}}') AS e (k, v) ORDER BY 1;
--> a|[1]
--> b|{}
SELECT key, count(*) FROM (VALUES ('{"a": 1, "b": 2}'::jsonb), ('{"a": 3}')) v (doc), jsonb_each(v.doc) GROUP BY key ORDER BY key;
--> a|2
--> b|1
SELECT key, value, ordinality FROM jsonb_each('{"b": 1, "a": 2}') WITH ORDINALITY ORDER BY key;
--> a|2|1
--> b|1|2
SELECT jsonb_each.key FROM jsonb_each('{}');
SELECT regexp_matches('a1b22', '[0-9]+', 'g');
--> {1}
--> {22}
SELECT regexp_matches('a1b22', '([a-z])([0-9]+)', 'g');
--> {a,1}
--> {b,22}
SELECT (regexp_matches('a1b22', '[0-9]+', 'g'))[1];
--> 1
--> 22
SELECT m[2], m[1] FROM regexp_matches('k=v,l=w', '(\w)=(\w)', 'g') AS m;
--> v|k
--> w|l
SELECT regexp_matches('abc', 'x');
SELECT regexp_matches('abc', 'b');
--> {b}
SELECT DISTINCT ON (shopper) shopper, product FROM events ORDER BY shopper, id DESC;
--> 1|mug
--> 2|lamp
--> 3|vase
--> 9|pen
--> NULL|NULL
SELECT array_agg(x) FROM generate_series(1, 3) x;
--> {1,2,3}
SELECT unnest(ARRAY[1, 2]) * 2;
--> 2
--> 4
SELECT * FROM (VALUES (1, 'Ada'), (2, 'b')) v(id, name) NATURAL JOIN shoppers;
--> 1|Ada|ada@shop.example|Berlin|2024-01-31
SELECT id FROM events ORDER BY id FETCH FIRST 3 ROWS ONLY;
--> 1
--> 2
--> 3
SELECT id, row_number() OVER w FROM shoppers WINDOW w AS (ORDER BY id DESC) ORDER BY id;
--> 1|5
--> 2|4
--> 3|3
--> 4|2
--> 5|1
SELECT avg(at - TIMESTAMPTZ '2026-03-01 00:00:00+00'), sum(INTERVAL '1 hour'), sum(at - at) FROM events;
--> 16:34:27.272728|12:00:00|00:00:00
SELECT timezone('UTC', TIMESTAMPTZ '2026-01-01 00:00:00+00'), timezone('UTC', TIMESTAMP '2026-01-01 00:00:00');
--> 2026-01-01 00:00:00|2026-01-01 00:00:00+00
SELECT j FROM (VALUES ('2'::jsonb), ('"a"'), ('null'), ('true'), ('[]'), ('[1]'), ('[1, 2]'), ('{}'), ('{"a": 1}'), ('10'), ('false'), ('-1.5'), ('"B"'), (NULL), ('[0, [1]]')) AS v (j) ORDER BY j;
--> []
--> null
--> "B"
--> "a"
--> -1.5
--> 2
--> 10
--> false
--> true
--> [1]
--> [0, [1]]
--> [1, 2]
--> {}
--> {"a": 1}
--> NULL
SELECT j, count(*) FROM (VALUES ('1.0'::jsonb), ('1.00'), ('{"a": [1.50]}'), ('{"a": [1.5]}')) AS v (j) GROUP BY j HAVING count(*) = 2 ORDER BY 2 LIMIT 0;
SELECT count(DISTINCT j) FROM (VALUES ('1.0'::jsonb), ('1.00'), ('{"a": [1.50]}'), ('{"a": [1.5]}')) AS v (j);
--> 2
