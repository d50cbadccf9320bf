tests:
  - name: a reminder is delivered when it is due, unless it was canceled or postponed
    start: 2026-03-02 10:00:00
    steps:
      - given:
          reminders:
            - {id: a, due: 2026-03-02 10:05:00}
            - {id: b, due: 2026-03-02 10:05:00}
            - {id: c, due: 2026-03-02 10:05:00}
        advance: 4 minutes
        expect:
          rows:
            due_reminders: []
      - execute: DELETE FROM reminders WHERE id = 'b'
      - execute: UPDATE reminders SET due = due + INTERVAL '1 hour' WHERE id = 'c'
      - advance: 1 minute
        expect:
          rows:
            due_reminders: [{id: a}]
