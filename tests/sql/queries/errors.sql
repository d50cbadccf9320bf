SELECT foo(1);
--> error: function foo(integer) does not exist
SELECT lenght('a');
--> error: function lenght(unknown) does not exist
SELECT length(5);
--> error: function length(integer) does not exist
SELECT 'a' + 1;
--> error: invalid input syntax for type integer: "a"
SELECT 'a'::text + 1;
--> error: operator does not exist: text + integer
SELECT 1 = 'a';
--> error: invalid input syntax for type integer: "a"
SELECT TRUE + 1;
--> error: operator does not exist: boolean + integer
SELECT 1 AND 2;
--> error: argument of AND must be type boolean, not type integer
SELECT NOT 1;
--> error: argument of NOT must be type boolean, not type integer
SELECT name FROM nowhere;
--> error: relation "nowhere" does not exist
SELECT nothing FROM shoppers;
--> error: column "nothing" does not exist
SELECT s.nothing FROM shoppers s;
--> error: column s.nothing does not exist
SELECT x.name FROM shoppers s;
--> error: missing FROM-clause entry for table "x"
SELECT name, count(*) FROM shoppers;
--> error: column "shoppers.name" must appear in the GROUP BY clause or be used in an aggregate function
SELECT count(*) FROM shoppers WHERE count(*) > 1;
--> error: aggregate functions are not allowed in WHERE
SELECT sum(name) FROM shoppers;
--> error: function sum(text) does not exist
SELECT * FROM shoppers WHERE name;
--> error: argument of WHERE must be type boolean, not type text
SELECT id FROM shoppers ORDER BY 5;
--> error: ORDER BY position 5 is not in select list
SELECT id FROM shoppers LIMIT -1;
--> error: LIMIT must not be negative
SELECT id FROM shoppers UNION SELECT name FROM shoppers;
--> error: UNION types integer and text cannot be matched
SELECT id, name FROM shoppers UNION SELECT id FROM shoppers;
--> error: each UNION query must have the same number of columns
SELECT (SELECT id FROM shoppers);
--> error: more than one row returned by a subquery used as an expression
SELECT (SELECT id, name FROM shoppers LIMIT 1);
--> error: subquery must return only one column
SELECT id FROM shoppers, events;
--> error: column reference "id" is ambiguous
SELECT INTERVAL 'foo';
--> error: invalid input syntax for type interval: "foo"
SELECT date_trunc('foo', TIMESTAMP '2026-01-01');
--> error: unit "foo" not recognized for type timestamp without time zone
SELECT extract(foo FROM TIMESTAMP '2026-01-01');
--> error: unit "foo" not recognized for type timestamp without time zone
SELECT extract(hour FROM DATE '2026-01-01');
--> error: unit "hour" not supported for type date
SELECT pg_size_pretty(5);
--> error: function pg_size_pretty(integer) is not unique
SELECT - 'a';
--> error: operator is not unique: - unknown
-- Property: jsonb and an array do not match in VALUES, in either order. Fails if the column is taken as jsonb.
SELECT * FROM (VALUES ('1'::jsonb), (ARRAY[true])) AS v (x) WHERE x = ARRAY[true];
--> error: VALUES types jsonb and boolean[] cannot be matched
SELECT * FROM (VALUES (ARRAY[true]), ('1'::jsonb)) AS v (x);
--> error: VALUES types boolean[] and jsonb cannot be matched
