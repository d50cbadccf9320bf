CREATE SOURCE crm WITH (connector = 'postgres', url = 'postgres://cdc@db/crm',
  password = '${file:/etc/weir/crm.properties:password}', tables = 'customers');

CREATE SOURCE orders (id bigint, customer_id int, total numeric(12,2))
  WITH (topic = 'orders');

-- The current country. Aggregating first keeps the orders out of the join's state.
CREATE MATERIALIZED VIEW revenue_by_country AS
  SELECT c.country, sum(o.total) AS total
  FROM (SELECT customer_id, sum(total) AS total FROM orders GROUP BY customer_id) AS o
  LEFT JOIN crm.customers AS c ON c.id = o.customer_id
  GROUP BY c.country;

-- The country when the order is processed.
CREATE SINK enriched_orders AS
  SELECT o.id, o.total, c.country
  FROM orders AS o
  LEFT JOIN crm.customers FOR SYSTEM_TIME AS OF now() AS c ON c.id = o.customer_id
  WITH (topic = 'orders.enriched');
