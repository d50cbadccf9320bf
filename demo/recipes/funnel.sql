CREATE SOURCE steps (
  user_id bigint, step text, at timestamptz,
  WATERMARK FOR at AS at - INTERVAL '1 minute'
) WITH (topic = 'steps');

CREATE MATERIALIZED VIEW daily_funnel WITH (allowed_lateness = '1 day') AS
  SELECT v.at::date AS day,
         count(DISTINCT v.user_id) AS visited,
         count(DISTINCT c.user_id) AS added_to_cart,
         count(DISTINCT p.user_id) AS purchased
  FROM steps AS v
  LEFT JOIN steps AS c ON c.step = 'cart' AND c.user_id = v.user_id
    AND c.at BETWEEN v.at AND v.at + INTERVAL '1 hour'
  LEFT JOIN steps AS p ON p.step = 'purchase' AND p.user_id = v.user_id
    AND p.at BETWEEN v.at AND v.at + INTERVAL '1 hour' AND p.at >= c.at
  WHERE v.step = 'visit'
  GROUP BY 1;
