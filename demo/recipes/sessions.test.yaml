tests:
  - name: a delayed page view merges two sessions
    start: 2026-03-02 11:00:00
    steps:
      - given:
          page_views:
            - {user_id: 1, page: /home, at: 2026-03-02 10:00:00}
            - {user_id: 1, page: /cart, at: 2026-03-02 10:50:00}
        expect:
          rows:
            sessions: [{landing_page: /home, views: 1}, {landing_page: /cart, views: 1}]
      - given:
          page_views: [{user_id: 1, page: /hats, at: 2026-03-02 10:25:00}]
        expect:
          rows:
            sessions: [{landing_page: /home, views: 3, ended_at: 2026-03-02 10:50:00}]
