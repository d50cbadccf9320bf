CREATE SOURCE payments (
  id text, merchant text, amount numeric(12,2), paid_at timestamptz,
  WATERMARK FOR paid_at AS paid_at - INTERVAL '1 minute'
) WITH (topic = 'payments');

-- Grouping by a window lets the view and the sink discard old payments.
CREATE VIEW unique_payments AS
  SELECT DISTINCT id, merchant, amount, paid_at, window_start
  FROM TUMBLE(payments, paid_at, INTERVAL '1 hour');

CREATE MATERIALIZED VIEW merchant_totals WITH (allowed_lateness = '1 day') AS
  SELECT merchant, count(*) AS payments, sum(amount) AS total
  FROM unique_payments
  GROUP BY merchant;

CREATE SINK payments_out FROM unique_payments
  WITH (topic = 'payments.unique', allowed_lateness = '1 day');
