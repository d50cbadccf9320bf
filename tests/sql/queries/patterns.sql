SELECT to_hex(255), to_hex(-1), to_hex(-1::bigint), to_hex(0), 5 & 3, 5 | 3, 5 # 3, ~5, 1 << 4, 256 >> 2, -8 >> 1, 1::bigint << 40, 5::smallint & 3, 1 << 33;
--> ff|ffffffff|ffffffffffffffff|0|1|7|6|-6|16|64|-4|1099511627776|1|2
SELECT regexp_count('abcabc', 'b'), regexp_count('abc', ''), regexp_count('ABCabc', 'b', 1, 'i'), regexp_count('abcabc', 'b', 3), regexp_like('Abc', 'a', 'i'), regexp_substr('foobar', 'o+'), regexp_substr('a1b22c333', '[0-9]+', 1, 2), regexp_instr('foobar', 'b'), regexp_instr('a1b22', '[0-9]+', 1, 2), regexp_substr('a', 'b');
--> 2|4|2|1|t|oo|22|4|4|NULL
SELECT regexp_replace('foobar', 'foo|foobar', 'x'), regexp_replace('aaa', 'a+?', 'x'), regexp_replace('abc', 'x*', '-', 'g'), regexp_replace('Hello World', 'world', 'W', 'i'), regexp_replace('a.b.c', '\.', '-', 'g'), regexp_replace('foo bar', '\yb', 'X'), regexp_replace('abc', '(b)', '[\1\&]'), regexp_replace(E'a\nb', '^b', 'x', 'n');
--> x|xaa|-a-b-c-|Hello W|a-b-c|foo Xar|a[bb]c|a
--> x
SELECT regexp_match('abc', '(a)(x)?'), regexp_match('foobar', 'o+'), regexp_split_to_array('hello world', '\s+'), regexp_split_to_array('abc', ''), regexp_split_to_array('a,b,,c', ','), regexp_split_to_array('', ',');
--> {a,NULL}|{oo}|{hello,world}|{a,b,c}|{a,b,"",c}|{""}
SELECT regexp_split_to_table('a1b2c', '[0-9]'), string_to_table('x,y,z', ',');
--> a|x
--> b|y
--> c|z
SELECT 'a' ~ '(';
--> error: invalid regular expression: parentheses () not balanced
SELECT 'a' ~ '[a';
--> error: invalid regular expression: brackets [] not balanced
SELECT 'a' ~ '*a';
--> error: invalid regular expression: quantifier operand invalid
SELECT 'a' ~ 'a{2,1}';
--> error: invalid regular expression: invalid repetition count(s)
SELECT 'abc' ~ '^\w+$', 'äbc' ~ '^\w+$', 'a b' ~ '\s', 'a1' ~ '\d', 'abc' ~ '[[:alpha:]]+', 'ABC' ~ '[[:lower:]]', E'a\nb' ~ 'a.b', 'a.b' ~ 'a\.b', 'aa' ~ 'a{2}', 'ab' ~ '(?i)AB';
--> t|t|t|t|t|f|t|t|t|t
SELECT 'abc' SIMILAR TO 'abc', 'abc' SIMILAR TO 'a', 'abc' SIMILAR TO '%(b|d)%', 'abc' SIMILAR TO '(b|c)%', 'abc' NOT SIMILAR TO 'a_c', 'a%c' SIMILAR TO 'a#%c' ESCAPE '#', 'a.c' SIMILAR TO 'a.c', 'abc' SIMILAR TO 'a.c', 'aab' SIMILAR TO 'a{2}b', '[x]' SIMILAR TO '\[x\]', 'a+' SIMILAR TO 'a[+]';
--> t|f|t|f|f|t|t|f|t|t|t
SELECT substring('foobar' FROM '(o(.)b)'), substring('foobar', 'x'), substring('abc' FROM 2 FOR 1), substring('abc', 0), substring('abc', -1, 3), substring('abc' FOR 2);
--> oob|NULL|b|abc|a|ab
SELECT substring('abc', 1, -1);
--> error: negative substring length not allowed
SELECT 'äbc' ~ '^[\w-]+$', 'ä' ~ '[[:alpha:]]', 'Ä' ~ '[[:upper:]]', 'ä-' ~ '\W', ']' ~ '[]]', 'a]' ~ '[^]]', '[' ~ '[[]', 'x' ~ '[[:alpha:][:digit:]]', 'É' ~* 'é';
--> t|t|t|t|t|t|t|t|t
-- The optional arguments of the functions for regular expressions.
SELECT n, regexp_replace('Zoë sold 12 of 345', '[0-9]+|z', '<\&>', 1, n, 'i'), regexp_replace('Zoë sold 12 of 345', '[0-9]', '#', 11, n)
FROM generate_series(0, 4) AS n ORDER BY n;
--> 0|<Z>oë sold <12> of <345>|Zoë sold 1# of ###
--> 1|<Z>oë sold 12 of 345|Zoë sold 1# of 345
--> 2|Zoë sold <12> of 345|Zoë sold 12 of #45
--> 3|Zoë sold 12 of <345>|Zoë sold 12 of 3#5
--> 4|Zoë sold 12 of 345|Zoë sold 12 of 34#
SELECT regexp_replace('añob', '.', '-', 3), regexp_replace('añob', '', '-', 5), regexp_replace('añob', '', '-', 6), regexp_replace('aaa', 'a', '-', 1, 2, 'g');
--> añ-b|añob-|añob|a-a
SELECT part, regexp_substr('k=ü; K=22', '(k)=([0-9]+)?(ü)?', 1, 2, 'i', part), regexp_instr('k=ü; K=22', '(k)=([0-9]+)?(ü)?', 1, 2, 0, 'i', part),
  regexp_instr('k=ü; K=22', '(k)=([0-9]+)?(ü)?', 1, 1, 1, '', part), regexp_substr('abc', 'b', 1, 1, '', part)
FROM generate_series(0, 4) AS part ORDER BY part;
--> 0|K=22|6|4|b
--> 1|K|6|2|b
--> 2|22|8|0|NULL
--> 3|NULL|0|4|NULL
--> 4|NULL|0|0|NULL
SELECT regexp_instr('abc', 'b', 1, 1, 2);
--> error: invalid value for parameter "endoption": 2
SELECT regexp_replace('abc', 'b', '', 1, -1);
--> error: invalid value for parameter "n": -1
SELECT regexp_substr('abc', 'b', 1, 1, '', -1);
--> error: invalid value for parameter "subexpr": -1
-- {1,1} sets the greediness of a group.
SELECT regexp_match('007120', '^(0+){1,1}?(.*)$'), regexp_match('007120', '^(0+?){1,1}(.*)$'), regexp_match('x12y', '(?:(.*?)([0-9]+)(.*)){1,1}');
--> {0,07120}|{00,7120}|{x,12,y}
