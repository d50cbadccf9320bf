-- ours
SELECT try_cast('12' AS int), try_cast('x' AS int), try_cast(70000 AS smallint), try_cast('{1,x}' AS int[]), try_cast(NULL AS date);
--> 12|NULL|NULL|NULL|NULL
SELECT TRY_CAST(price AS numeric(3,1)), TRY_CAST(product AS varchar(2)) FROM products WHERE kind = 'living' ORDER BY 1;
--> 49.0|la
--> NULL|ru
SELECT TRY_CAST(1 / (id - 1) AS smallint) FROM shoppers;
--> error: division by zero
SELECT TRY_CAST(since AS integer) FROM shoppers;
--> error: cannot cast type date to integer
SELECT try_cast FROM (SELECT 1 AS try_cast) AS s;
--> 1
