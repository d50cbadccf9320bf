-- Each version can be written once. The events of an account share a partition, so consumers get them in order.
CREATE TABLE account_events (
  account text, version int, event_id uuid NOT NULL, amount numeric(12,2) NOT NULL,
  PRIMARY KEY (account, version)
) WITH (on_conflict = 'error', partition_by = 'account');

CREATE MATERIALIZED VIEW balances AS
  SELECT account, sum(amount) AS balance, max(version) AS version
  FROM account_events
  GROUP BY account;
