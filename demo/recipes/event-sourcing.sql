-- The table creates its topic with unlimited retention.
CREATE TABLE account_events (account text, version int, kind text, amount numeric(12,2))
  WITH (partitions = 1);

-- If a version is written twice, the first record counts.
CREATE VIEW ledger AS
  SELECT DISTINCT ON (account, version) account, version,
         CASE kind WHEN 'deposited' THEN amount WHEN 'withdrawn' THEN -amount ELSE 0 END AS change
  FROM account_events
  ORDER BY account, version, _offset;

CREATE MATERIALIZED VIEW balances AS
  SELECT account, sum(change) AS balance, max(version) - count(*) AS missing_events
  FROM ledger
  GROUP BY account;
