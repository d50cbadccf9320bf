-- Enough rows that regexp_match caches its results, with inputs that repeat, are prefixes of one another or do not match.
SELECT md5(string_agg(concat(regexp_match(t, '(1)(2*)'), regexp_match(t, '(x)?3'), regexp_match(t, '(1)(2*)')), ',' ORDER BY i))
FROM (SELECT i, substr((i % 6000)::text, i % 5) AS t FROM generate_series(1, 12000) AS s (i)) AS texts;
--> 2ac8312619116ffa06a19e23fdc13f53
SELECT count(regexp_match((i % 700)::text, '1(.)')), sum((regexp_match((i % 700)::text, '1(.)'))[1]::int) FROM generate_series(1, 3000) AS s (i);
--> 750|3375
-- split_part with a delimiter at each position of its eight-byte steps.
SELECT md5(string_agg(split_part(left('/ab//é.0/cdefghijk/./l/', length), '/', field), ',' ORDER BY length, field))
FROM generate_series(0, 23) AS l (length), generate_series(-9, 9) AS f (field) WHERE field <> 0;
--> 9ed23cacbc03dd8d6fcd84fb482d33bc
