SELECT upper(name), lower(name), initcap('two words'), length(name), char_length('äöü') FROM shoppers ORDER BY id;
--> ADA|ada|Two Words|3|3
--> BEN|ben|Two Words|3|3
--> CEM|cem|Two Words|3|3
--> DORA|dora|Two Words|4|3
--> ELI|eli|Two Words|3|3
SELECT substring('abcdef', 2, 3), substring('abcdef' FROM 3), substr('abcdef', 4), left('abc', 2), right('abc', 2), left('abc', -1);
--> bcd|cdef|def|ab|bc|ab
SELECT position('c' IN 'abcabc'), strpos('abc', 'z'), replace('a-b-c', '-', '+'), translate('abc', 'ab', 'x');
--> 3|0|a+b+c|xc
SELECT trim('  a  ') || '|', ltrim('xxa', 'x'), rtrim('axx', 'x'), trim(both 'x' FROM 'xax'), btrim('  b ');
--> a||a|a|a|b
SELECT lpad('7', 3, '0'), rpad('7', 3, '.'), repeat('ab', 3), reverse('abc');
--> 007|7..|ababab|cba
SELECT concat('a', NULL, 1, true), concat_ws('-', 'a', NULL, 'b'), 'a' || 1, 'a' || NULL;
--> a1t|a-b|a1|NULL
SELECT split_part('a,b,c', ',', 2), split_part('a,b,c', ',', -1), starts_with('abc', 'ab');
--> b|c|t
SELECT 'abc' LIKE 'a%', 'abc' LIKE '_b_', 'aBc' ILIKE 'AB%', 'a%c' LIKE 'a\%c', 'a%c' LIKE 'a!%c' ESCAPE '!', 'abc' NOT LIKE 'b%';
--> t|t|t|t|t|t
SELECT 'abc' ~ '^a', 'abc' ~* 'B', 'abc' !~ 'z', 'abc' !~* 'B';
--> t|t|t|f
SELECT regexp_replace('a1b22', '[0-9]+', '#'), regexp_replace('a1b22', '[0-9]+', '#', 'g'), regexp_replace('John Smith', '(\w+) (\w+)', '\2, \1');
--> a#b22|a#b#|Smith, John
SELECT regexp_match('foobarbequebaz', '(bar)(beque)'), regexp_match('abc', 'z'), regexp_split_to_array('a b  c', ' +');
--> {bar,beque}|NULL|{a,b,c}
SELECT substring('foobar' FROM 'o.b'), substring('foobar' FROM 'o(.)b');
--> oob|o
SELECT ascii('A'), chr(66), md5('abc'), to_hex(255);
--> 65|B|900150983cd24fb0d6963f7d28e17f72|ff
SELECT quote_ident('a b'), quote_ident('abc'), quote_literal('it''s'), quote_nullable(NULL), format('%s has %I and %L, %%', 'Ada', 'Two', 'x');
--> "a b"|abc|'it''s'|NULL|Ada has "Two" and 'x', %
SELECT 'a' < 'b', 'B' < 'a', 'abc' > 'abb', 'a' BETWEEN 'a' AND 'c';
--> t|t|t|t
SELECT coalesce(email, city, 'none'), nullif(city, 'Berlin') FROM shoppers ORDER BY id;
--> ada@shop.example|NULL
--> ben@shop.example|Paris
--> Berlin|NULL
--> dora@shop.example|NULL
--> none|NULL
SELECT greatest('a', 'c', 'b'), least('b', NULL, 'a');
--> c|a
SELECT overlay('abcdef' placing 'XX' from 2 for 3);
--> aXXef
SELECT E'a\tb\\', 'it''s', $$raw ' text$$;
--> a	b\|it's|raw ' text
SELECT bit_length('abc'), octet_length('äb');
--> 24|3
SELECT string_agg(upper(left(name, 1)), '') FROM (SELECT name FROM shoppers ORDER BY name) s;
--> ABCDE
SELECT name FROM shoppers WHERE name SIMILAR TO '%a';
--> Ada
--> Dora
SELECT to_char(1234.5, '9999.99'), to_char(0.5, '0.00');
-->  1234.50| 0.50
SELECT 'abc'::char(2), 'abc'::varchar(2), 'x'::text;
--> ab|ab|x
