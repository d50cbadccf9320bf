-- Live metrics and an email alert for an online shop. To run it: ./dev demo

CREATE SOURCE events (
  event text, user_id bigint, product_id bigint, product text, price numeric(10,2), quantity int, at timestamptz,
  WATERMARK FOR at AS at - INTERVAL '5 seconds'
) WITH (topic = 'shop.events', format = 'json');

-- Product views per shopper
CREATE MATERIALIZED VIEW views_per_user AS
  SELECT user_id, count(*) AS views, count(DISTINCT product_id) AS products, max(at) AS last_look
  FROM events WHERE event = 'view' GROUP BY user_id;

-- Cart contents: items added, minus items removed or bought
CREATE MATERIALIZED VIEW carts AS
  SELECT user_id, sum(CASE event WHEN 'cart' THEN quantity ELSE -quantity END) AS items,
         sum(CASE event WHEN 'cart' THEN quantity ELSE -quantity END * price) AS worth
  FROM events WHERE event IN ('cart', 'remove', 'purchase') GROUP BY user_id;

CREATE MATERIALIZED VIEW all_carts AS
  SELECT sum(items) AS items, sum(worth) AS worth, count(*) FILTER (WHERE items > 0) AS shoppers FROM carts;

-- Hourly conversion from viewing to buying
CREATE MATERIALIZED VIEW conversion AS
  SELECT window_start, count(DISTINCT user_id) FILTER (WHERE event = 'view') AS lookers,
         count(DISTINCT user_id) FILTER (WHERE event = 'purchase') AS buyers,
         count(*) FILTER (WHERE event = 'view') AS views, count(*) FILTER (WHERE event = 'click') AS clicks,
         count(*) FILTER (WHERE event = 'cart') AS carts, count(*) FILTER (WHERE event = 'purchase') AS purchases
  FROM TUMBLE(events, at, INTERVAL '1 hour') GROUP BY window_start;

-- Activity in ten-second windows, for the dashboard's chart
CREATE MATERIALIZED VIEW flow AS
  SELECT window_start, count(*) FILTER (WHERE event = 'view') AS views, count(*) FILTER (WHERE event = 'cart') AS carts,
         count(*) FILTER (WHERE event = 'purchase') AS purchases
  FROM TUMBLE(events, at, INTERVAL '10 seconds') GROUP BY window_start;

CREATE MATERIALIZED VIEW top_products AS
  SELECT window_start, product_id, product, count(*) FILTER (WHERE event = 'view') AS views,
         count(*) FILTER (WHERE event = 'cart') AS carts, count(*) FILTER (WHERE event = 'purchase') AS purchases
  FROM TUMBLE(events, at, INTERVAL '10 minutes') GROUP BY window_start, product_id, product;

-- Shoppers who viewed this also viewed: the three products that are opened most often within a minute after each product
CREATE MATERIALIZED VIEW also_viewed WITH (allowed_lateness = '1 hour') AS
  WITH pairs AS (
    SELECT a.product_id, b.product_id AS other_id, b.product AS other, count(*) AS times
    FROM events AS a JOIN events AS b ON b.user_id = a.user_id AND b.at BETWEEN a.at AND a.at + INTERVAL '1 minute'
    WHERE a.event = 'click' AND b.event = 'click' AND b.product_id <> a.product_id
    GROUP BY a.product_id, b.product_id, b.product)
  SELECT product_id, place, other_id, other, times
  FROM (SELECT *, row_number() OVER (PARTITION BY product_id ORDER BY times DESC, other_id) AS place FROM pairs) AS ranked
  WHERE place <= 3;

-- Offer a discount, at most once a week, to a shopper who views a product five times and does not buy it within 20 seconds
CREATE ALERT hesitant_shopper WITH (kind = 'notification', history = 'fire') AS
  WITH hesitant AS (
    SELECT user_id, product_id, product, count(*) FILTER (WHERE event = 'view') AS looks
    FROM events GROUP BY user_id, product_id, product
    HAVING count(*) FILTER (WHERE event = 'view') >= 5 AND count(*) FILTER (WHERE event = 'purchase') = 0)
  SELECT h.*, coalesce(r.other, 'rest of our range') AS recommended
  FROM hesitant AS h LEFT JOIN also_viewed AS r ON r.product_id = h.product_id AND r.place = 1
  KEY (user_id) DELAY '20 seconds' COOLDOWN '7 days'
  NOTIFY email(to => 'shopper-{{user_id}}@shop.example', subject => 'Still thinking about the {{product}}?',
               body => 'You looked at the {{product}} {{looks}} times. Take 10 % off today with the code STILL-{{product_id}}.
Shoppers who viewed it also viewed the {{recommended}}.');

-- The page at /dashboards/shop
CREATE DASHBOARD shop WITH (title = 'Shop', time_range = '30 minutes') (
  text 'Summary' WITH (headline = true,
                       template = 'Of every 1,000 product views, {{carts}} reach a cart and {{purchases}} end in a purchase.') AS
    SELECT round(1000.0 * sum(carts) / nullif(sum(views), 0)) AS carts, round(1000.0 * sum(purchases) / nullif(sum(views), 0)) AS purchases
    FROM (SELECT * FROM conversion ORDER BY window_start DESC LIMIT 2) AS hours,

  -- Each point sums the complete ten-second windows of the minute before it
  area 'Events per minute' WITH (width = 8, height = 11, separate = true, hide_annotations = true) AS
    SELECT window_start + INTERVAL '10 seconds' AS at, sum(views) OVER w AS "Views", sum(carts) OVER w AS "Added to cart",
           sum(purchases) OVER w AS "Purchases"
    FROM flow WHERE window_start + INTERVAL '1 minute' >= :time_from AND window_start + INTERVAL '10 seconds' <= :time_to
    WINDOW w AS (ORDER BY window_start RANGE BETWEEN INTERVAL '50 seconds' PRECEDING AND CURRENT ROW),

  firings 'Viewed often, did not buy' WITH (width = 4, height = 11, alert = 'hesitant_shopper',
                                            template = 'Shopper {{user_id}} · {{product}}
                                                        Viewed {{looks}} times.'),

  funnel 'Conversion funnel' WITH (width = 8, height = 7, description = 'this hour and the previous one') AS
    SELECT sum(views) AS "Viewed", sum(clicks) AS "Clicked", sum(carts) AS "Added to cart", sum(purchases) AS "Bought"
    FROM (SELECT * FROM conversion ORDER BY window_start DESC LIMIT 2) AS hours,

  text 'In carts now' WITH (width = 4, height = 2, template = '{{items}} items worth {{worth}}, {{shoppers}} shoppers',
                            units = 'worth: €', decimals = 0) AS
    SELECT items, worth, shoppers FROM all_carts,

  table 'Largest carts' WITH (width = 4, height = 5, bars = 'Value', units = 'Value: €', decimals = 0) AS
    SELECT 'Shopper ' || user_id AS "Shopper", items AS "Items", worth AS "Value"
    FROM (SELECT * FROM carts ORDER BY worth DESC, user_id LIMIT 4) AS largest ORDER BY worth DESC, user_id,

  table 'Top products' WITH (width = 6, height = 8, bars = 'Views') AS
    SELECT product AS "Product", sum(views) AS "Views", sum(carts) AS "Carts", sum(purchases) AS "Bought"
    FROM top_products WHERE window_start + INTERVAL '10 minutes' > :time_from AND window_start <= :time_to
    GROUP BY product ORDER BY 2 DESC, 1 LIMIT 8,

  table 'Product views per user' WITH (width = 6, height = 8, bars = 'Views', units = 'Last view: ago') AS
    SELECT 'Shopper ' || user_id AS "User", views AS "Views", products AS "Products", last_look AS "Last view"
    FROM (SELECT * FROM views_per_user ORDER BY views DESC, user_id LIMIT 8) AS busiest ORDER BY views DESC, user_id
);
