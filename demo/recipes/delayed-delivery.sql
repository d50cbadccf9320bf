CREATE TABLE reminders (id text PRIMARY KEY, due timestamptz NOT NULL, message text);

CREATE SINK due_reminders AS
  SELECT id, due, message FROM reminders WHERE due <= now()
  WITH (topic = 'reminders.due');
