-- The relations that the queries in this directory read: a small shop.
CREATE VIEW shoppers AS SELECT * FROM (VALUES
  (1, 'Ada', 'ada@shop.example', 'Berlin', DATE '2024-01-31'),
  (2, 'Ben', 'ben@shop.example', 'Paris', DATE '2024-02-29'),
  (3, 'Cem', NULL, 'Berlin', DATE '2025-06-01'),
  (4, 'Dora', 'dora@shop.example', NULL, DATE '2025-12-31'),
  (5, 'Eli', NULL, NULL, NULL)) AS given (id, name, email, city, since);
CREATE VIEW products AS SELECT * FROM (VALUES
  ('mug', 'kitchen', 4.50, 120),
  ('pan', 'kitchen', 29.90, 15),
  ('lamp', 'living', 49.00, 0),
  ('rug', 'living', 120.00, 3),
  ('pen', 'office', 1.25, 900),
  ('desk', NULL, 249.99, NULL)) AS given (product, kind, price, stock);
CREATE VIEW events AS SELECT * FROM (VALUES
  (1, 1, 'view', 'mug', 1, TIMESTAMPTZ '2026-03-01 10:00:00+00'),
  (2, 1, 'view', 'pan', 1, TIMESTAMPTZ '2026-03-01 10:01:30+00'),
  (3, 1, 'cart', 'mug', 2, TIMESTAMPTZ '2026-03-01 10:02:00+00'),
  (4, 2, 'view', 'lamp', 1, TIMESTAMPTZ '2026-03-01 10:02:30+00'),
  (5, 2, 'cart', 'lamp', 1, TIMESTAMPTZ '2026-03-01 10:03:00+00'),
  (6, 2, 'purchase', 'lamp', 1, TIMESTAMPTZ '2026-03-01 10:04:00+00'),
  (7, 3, 'view', 'rug', 1, TIMESTAMPTZ '2026-03-01 11:00:00+00'),
  (8, 1, 'purchase', 'mug', 2, TIMESTAMPTZ '2026-03-01 11:05:00+00'),
  (9, 3, 'view', 'mug', 1, TIMESTAMPTZ '2026-03-02 09:00:00+00'),
  (10, 9, 'view', 'pen', NULL, TIMESTAMPTZ '2026-03-02 09:30:00+00'),
  (11, 3, 'cart', 'vase', 1, TIMESTAMPTZ '2026-03-02 09:31:00+00'),
  (12, NULL, 'view', NULL, 3, NULL)) AS given (id, shopper, event, product, quantity, at);
