SELECT translate('12345', '143', 'ax'), translate('äöü', 'äö', 'ao'), translate('abc', '', 'x'), overlay('Txxxxas' placing 'hom' from 2 for 4), overlay('abc', 'Z', 2), overlay('abc', 'XYZ', 2, 0), overlay('abcdef' placing 'Z' from 3);
--> a2x5|aoü|abc|Thomas|aZc|aXYZbc|abZdef
SELECT overlay('abc', 'Z', 0);
--> error: negative substring length not allowed
SELECT bit_length('abc'), octet_length('äb'), quote_nullable(NULL), quote_nullable('x'), quote_literal(42), quote_literal('a\b'), quote_literal(E'it''s');
--> 24|3|NULL|'x'|'42'|E'a\\b'|'it''s'
SELECT format('Hello %s, %1$s, %2$s', 'a', 'b'), format('|%10s|%-10s|%s|', 'foo', 'bar', NULL), format('%2$s %s', 'a', 'b', 'c'), format('%%'), format('%I %L', 'Ab', NULL);
--> Hello a, a, b||       foo|bar       |||b c|%|"Ab" NULL
SELECT format('%s');
--> error: too few arguments for format()
SELECT format('%x', 1);
--> error: unrecognized format() type specifier "x"
SELECT format('%');
--> error: unterminated format() type specifier
SELECT array_positions(ARRAY[1, 2, 1], 1), array_replace(ARRAY[1, 2, 1], 1, 9), array_dims(ARRAY[1, 2]), trim_array(ARRAY[1, 2, 3], 2), array_position(ARRAY['a', 'b'], 'b'), array_remove(ARRAY[1, NULL, 2], NULL), array_cat(ARRAY[1], ARRAY[2]), array_prepend(0, ARRAY[1]), array_append(ARRAY[1], 2);
--> {1,3}|{9,2,9}|[1:2]|{1}|2|{1,2}|{1,2}|{0,1}|{1,2}
SELECT trim_array(ARRAY[1], 2);
--> error: number of elements to trim must be between 0 and 1
SELECT varchar 'abc', 'abc'::varchar(2), 'abc'::char, 12345::varchar(3), 'abc'::character varying(10), 'abc'::character(2), 'äöü'::char(2);
--> abc|ab|a|123|abc|ab|äö
SELECT chr(0);
--> error: null character not permitted
SELECT chr(-1);
--> error: character number must be positive
SELECT split_part('a,b', ',', 0);
--> error: field position must not be zero
SELECT repeat('a', -1), lpad('abc', 2), lpad('abc', -1), rpad('abc', 5, ''), lpad('abc', 6, 'xy'), split_part('a,b', ',', 5);
--> |ab||abc|xyxabc|
