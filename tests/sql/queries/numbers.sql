SELECT 7 / 2, 7 % 2, -7 / 2, -7 % 2, 7.0 / 2, 2 ^ 10, 7 / 2.0;
--> 3|1|-3|-1|3.5000000000000000|1024|3.5000000000000000
SELECT round(2.5), round(-2.5), round(1.235, 2), ceil(1.2), floor(-1.2), trunc(1.99), trunc(1.999, 2);
--> 3|-3|1.24|2|-2|1|1.99
SELECT abs(-3), sign(-2.5), mod(9, 4), power(2, 3), sqrt(16), exp(0), ln(1), log(100);
--> 3|-1|1|8|4|1|0|2
SELECT 1::numeric / 3, 10.0 / 4, 1.10 + 2.2, 1.5 * 1.5, 100 * 1.10;
--> 0.33333333333333333333|2.5000000000000000|3.30|2.25|110.00
SELECT 0.1 + 0.2, 0.1::float8 + 0.2::float8, 1e3, 1.5e-3;
--> 0.3|0.30000000000000004|1000|0.0015
SELECT 5 & 3, 5 | 3, 5 # 3, ~5, 1 << 4, 256 >> 2;
--> 1|7|6|-6|16|64
SELECT 2147483647 + 1::bigint, 9223372036854775807, 12345678901234567890;
--> 2147483648|9223372036854775807|12345678901234567890
SELECT '12'::int + 1, 3.7::int, 2.5::int, 3.5::int, -2.5::int, true::int, '1.50'::numeric;
--> 13|4|3|4|-3|1|1.50
SELECT 1 = 1.0, 1 < 2.5, 3 BETWEEN 1 AND 5, 3 NOT BETWEEN 4 AND 5;
--> t|t|t|t
SELECT true AND NULL, false AND NULL, true OR NULL, NOT NULL::boolean, true IS TRUE, NULL::boolean IS UNKNOWN;
--> NULL|f|t|NULL|t|t
SELECT CASE WHEN price > 100 THEN 'high' WHEN price > 10 THEN 'fair' ELSE 'low' END AS class, product FROM products ORDER BY product;
--> high|desk
--> fair|lamp
--> low|mug
--> fair|pan
--> low|pen
--> high|rug
SELECT CASE kind WHEN 'kitchen' THEN 1 WHEN 'living' THEN 2 END FROM products ORDER BY product;
--> NULL
--> 2
--> 1
--> 1
--> NULL
--> 2
SELECT price::int, price::text, price::numeric(10, 1), price * stock FROM products ORDER BY product;
--> 250|249.99|250.0|NULL
--> 49|49.00|49.0|0.00
--> 5|4.50|4.5|540.00
--> 30|29.90|29.9|448.50
--> 1|1.25|1.3|1125.00
--> 120|120.00|120.0|360.00
SELECT 'NaN'::float8, 'Infinity'::float8, 1e300::float8 * 10;
--> NaN|Infinity|1e+301
SELECT pi()::numeric(10, 5), degrees(pi()), radians(180), sin(0), cos(0), atan2(0, 1);
--> 3.14159|180|3.141592653589793|0|1|0
SELECT width_bucket(5.35, 0.024, 10.06, 5), gcd(12, 18), lcm(4, 6), factorial(5), cbrt(64), div(9, 4);
--> 3|6|12|120|4|2
SELECT greatest(1, 2.5, 2), least(3, 1), coalesce(NULL, 5);
--> 2.5|1|5
SELECT 1.0 = 1.00, 1.0::text, 1.00::text;
--> t|1.0|1.00
SELECT -(-5), - 5 + 3, +4, @ -4;
--> 5|-2|4|4
SELECT count(*) FROM products WHERE price IN (4.5, 29.9, 1);
--> 2
SELECT 1 / 0;
--> error: division by zero
SELECT 2147483647 + 1;
--> error: integer out of range
SELECT 'x'::int;
--> error: invalid input syntax for type integer: "x"
SELECT NULL + 1, NULL IS NULL, 1 IS DISTINCT FROM NULL, NULL IS NOT DISTINCT FROM NULL;
--> NULL|t|t|t
SELECT +1, + 1.5, +(-2), - -3;
--> 1|1.5|-2|3
SELECT NULL + 1, NULL = NULL, NULL IS NULL, 1 IS DISTINCT FROM NULL, NULL IS NOT DISTINCT FROM NULL;
--> NULL|NULL|t|t|t
