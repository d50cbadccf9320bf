SELECT pi(), degrees(pi()), radians(180), sin(1), cos(1), tan(1), cot(1), asin(1), acos(0.5), atan(1), atan2(1, 2), sinh(1), cosh(1), tanh(1), asinh(1), acosh(2), atanh(0.5);
--> 3.141592653589793|180|3.141592653589793|0.8414709848078965|0.5403023058681398|1.5574077246549023|0.6420926159343306|1.5707963267948966|1.0471975511965979|0.7853981633974483|0.4636476090008061|1.1752011936438014|1.5430806348152437|0.7615941559557649|0.881373587019543|1.3169578969248166|0.5493061443340548
SELECT acos(2);
--> error: input is out of range
SELECT gcd(12, -18), lcm(4, 6), gcd(0, 0), lcm(0, 5), gcd(1071, 462), gcd(12.5, 5), lcm(1.5, 2), factorial(20), factorial(0), cbrt(64), cbrt(-8), div(9, 4), div(-9, 4), div(9.7, 2.1), div(5, -2);
--> 6|12|0|0|21|2.5|6.0|2432902008176640000|1|4|-2|2|-2|4|-2
SELECT factorial(-1);
--> error: factorial of a negative number is undefined
SELECT div(1, 0);
--> error: division by zero
SELECT width_bucket(1, 2, 2, 5);
--> error: lower bound cannot equal upper bound
SELECT width_bucket(1, 2, 3, 0);
--> error: count must be greater than zero
SELECT scale(1.500), min_scale(1.500), trim_scale(1.500), scale(3), trim_scale(100);
--> 3|1|1.5|0|100
SELECT 1 / 0;
--> error: division by zero
SELECT 1.0 / 0;
--> error: division by zero
SELECT 5 % 0;
--> error: division by zero
SELECT 5 / 2, -5 / 2, 5 % 3, -5 % 3, 5.5 % 2, 5 / 2.0, 1 / 3.0, 10.0 / 3, 2 ^ 10, 2 ^ 0.5, 2.0 ^ 3;
--> 2|-2|2|-2|1.5|2.5000000000000000|0.33333333333333333333|3.3333333333333333|1024|1.4142135623730950|8.0000000000000000
SELECT sqrt(-1);
--> error: cannot take square root of a negative number
SELECT ln(0);
--> error: cannot take logarithm of zero
SELECT ln(-1);
--> error: cannot take logarithm of a negative number
SELECT 0 ^ -1;
--> error: zero raised to a negative power is undefined
SELECT (-8) ^ 0.5;
--> error: a negative number raised to a non-integer power yields a complex result
SELECT sqrt(2), sqrt(2.0), exp(1), exp(1.0), ln(10), ln(10.0), log(100), log(2, 8), log10(1000), power(2, 3), power(2.0, 0.5);
--> 1.4142135623730951|1.414213562373095|2.718281828459045|2.7182818284590452|2.302585092994046|2.3025850929940457|2|3.0000000000000000|3|8|1.4142135623730950
SELECT greatest(1, 2.5), least(1, NULL, 3), greatest(NULL, NULL), coalesce(NULL, 1), nullif(1, 1), nullif(1, 2);
--> 2.5|1|NULL|1|NULL|1
SELECT id, id & 1, id | 8, id # 3, id << 2, id >> 1 FROM shoppers ORDER BY id;
--> 1|1|9|2|4|0
--> 2|0|10|1|8|1
--> 3|1|11|0|12|1
--> 4|0|12|7|16|2
--> 5|1|13|6|20|2
SELECT product, round(price / 3, 4), ceil(price), floor(price), mod(price, 7), price % 7, div(price, 7) FROM products ORDER BY product;
--> desk|83.3300|250|249|4.99|4.99|35
--> lamp|16.3333|49|49|0.00|0.00|7
--> mug|1.5000|5|4|4.50|4.50|0
--> pan|9.9667|30|29|1.90|1.90|4
--> pen|0.4167|2|1|1.25|1.25|0
--> rug|40.0000|120|120|1.00|1.00|17
SELECT width_bucket(price, 0, 100, 4) AS piece, count(*) FROM products GROUP BY piece ORDER BY piece;
--> 1|2
--> 2|2
--> 5|2
SELECT bit_and(id), bit_or(id), bit_xor(id), bit_and(quantity) FILTER (WHERE quantity > 1) FROM events;
--> 0|15|12|2
SELECT round(corr(id, quantity)::numeric, 9), round(regr_slope(id, quantity)::numeric, 9), round(regr_intercept(id, quantity)::numeric, 9), regr_count(id, quantity), round(covar_pop(id, quantity)::numeric, 9), round(covar_samp(id, quantity)::numeric, 9), round(regr_r2(id, quantity)::numeric, 9) FROM events;
--> 0.423188326|2.260000000|3.100000000|11|0.933884298|1.027272727|0.179088359
SELECT corr(id, id), regr_count(id, stock) FROM events, products WHERE false;
--> NULL|0
SELECT sum(quantity * 1.5), avg(quantity), stddev(quantity), variance(quantity), stddev_pop(quantity), var_pop(quantity) FROM events;
--> 22.5|1.3636363636363636|0.67419986246324208624|0.45454545454545454545|0.64282434653322502219|0.41322314049586776860
SELECT stddev(id), stddev_pop(id), variance(id) FROM shoppers WHERE id = 1;
--> NULL|0|NULL
SELECT 7 / 2, -7 / 2, 7 % -2, -7 % 2, 7.0 / 2, 7 / 2.0, 2 ^ 3 ^ 2, -2 ^ 2, 2 + 3 * 4 ^ 2;
--> 3|-3|1|-1|3.5000000000000000|3.5000000000000000|64|4|50
SELECT 1.0 / 3, 2.0 / 3, 100.0 / 7, 1 / 7.0, 0.001 / 3, 123456789.0 / 0.001;
--> 0.33333333333333333333|0.66666666666666666667|14.2857142857142857|0.14285714285714285714|0.00033333333333333333|123456789000.00000000
SELECT round(0.5), round(1.5), round(-0.5), round(0.5::float8), round(1.5::float8), trunc(-0.9), trunc(99.99, 1), round(99.995, 2);
--> 1|2|-1|0|2|0|99.9|100.00
SELECT abs(-32768::smallint::int), @ -5, sign(0), sign(-0.1), sign(2::float8);
--> error: smallint out of range
SELECT abs(-9223372036854775807), 9223372036854775807 - 1, (-9223372036854775807) - 1;
--> 9223372036854775807|9223372036854775806|-9223372036854775808
SELECT (-9223372036854775807) - 2;
--> error: bigint out of range
SELECT 32767::smallint + 1::smallint;
--> error: smallint out of range
SELECT 99999999999999999999999999999999999999 + 0, 0.00000000000000000001 * 1;
--> 99999999999999999999999999999999999999|0.00000000000000000001
SELECT 'NaN'::float8 = 'NaN'::float8, 'NaN'::float8 > 1e308::float8, '-Infinity'::float8 < 0, 'Infinity'::float8 - 1;
--> t|t|t|Infinity
SELECT 1e308::float8 * 10;
--> error: value out of range: overflow
SELECT 1e-308::float8 / 1e10::float8 > 0, 1e15::float8, 1e14::float8, 0.0001::float8, 0.00001::float8, 123456.789::float8, 1.0::float8;
--> t|1e+15|100000000000000|0.0001|1e-05|123456.789|1
