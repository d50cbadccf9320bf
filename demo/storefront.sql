-- The backend of the demo's shop page, storefront.html. It builds on shop.sql. To run it: ./dev demo

CREATE MATERIALIZED VIEW product_sales AS
  SELECT product_id, product, price, sum(CASE event WHEN 'purchase' THEN quantity ELSE 0 END) AS sold
  FROM events GROUP BY product_id, product, price;

-- The products that each visitor of the page has clicked
CREATE TABLE liked (shopper text, product_id bigint, at timestamptz, PRIMARY KEY (shopper, product_id));

-- What the shoppers who viewed those products also viewed
CREATE MATERIALIZED VIEW recommendations AS
  SELECT l.shopper, r.other AS product, sum(r.times) AS score
  FROM liked AS l JOIN also_viewed AS r ON r.product_id = l.product_id
  WHERE NOT EXISTS (SELECT FROM liked AS known WHERE known.shopper = l.shopper AND known.product_id = r.other_id)
  GROUP BY l.shopper, r.other;

CREATE ENDPOINT products WITH (access = 'public') AS SELECT product_id, product, price FROM product_sales ORDER BY product_id;

CREATE ENDPOINT best_sellers WITH (access = 'public') AS
  SELECT product, sold FROM product_sales ORDER BY sold DESC, product LIMIT 5;

-- The shopper comes from the caller's token, so a request cannot name another one
CREATE ENDPOINT clicked (shopper text FROM CLAIM 'sub', product_id bigint) AS
  INSERT INTO liked VALUES (:shopper, :product_id, now());

CREATE ENDPOINT my_likes (shopper text FROM CLAIM 'sub') AS SELECT product_id FROM liked WHERE shopper = :shopper;

CREATE ENDPOINT recommended (shopper text FROM CLAIM 'sub') AS
  SELECT product, score FROM recommendations WHERE shopper = :shopper ORDER BY score DESC, product LIMIT 5;
