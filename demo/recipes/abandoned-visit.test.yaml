tests:
  - name: leaving after three views sends an e-mail
    steps:
      - given: &three_views
          activity:
            - {user_id: 1, event: view, product: hat, at: 2026-03-02 10:00:00}
            - {user_id: 1, event: view, product: cap, at: 2026-03-02 10:00:10}
            - {user_id: 1, event: view, product: bag, at: 2026-03-02 10:00:20}
      - given:
          activity: [{user_id: 1, event: leave, at: 2026-03-02 10:00:40}]
        expect:
          messages:
            abandoned_visit: [{subject: "User 1 left after viewing hat, cap, bag"}]

  - name: a purchase prevents it
    steps:
      - given: *three_views
      - given:
          activity:
            - {user_id: 1, event: purchase, product: bag, at: 2026-03-02 10:00:30}
            - {user_id: 1, event: leave, at: 2026-03-02 10:00:40}
        expect:
          firings:
            abandoned_visit: []
