tests:
  - name: a purchase counts only within an hour of the visit
    start: 2026-03-02 12:00:00
    given:
      steps:
        - {user_id: 1, step: visit, at: 2026-03-02 10:00:00}
        - {user_id: 1, step: cart, at: 2026-03-02 10:05:00}
        - {user_id: 1, step: purchase, at: 2026-03-02 10:10:00}
        - {user_id: 2, step: visit, at: 2026-03-02 10:00:00}
        - {user_id: 2, step: cart, at: 2026-03-02 10:05:00}
        - {user_id: 2, step: purchase, at: 2026-03-02 11:30:00}
        - {user_id: 3, step: visit, at: 2026-03-02 10:00:00}
    expect:
      rows:
        daily_funnel: [{day: 2026-03-02, visited: 3, added_to_cart: 2, purchased: 1}]
