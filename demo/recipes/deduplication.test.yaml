tests:
  - name: a repeated payment counts once
    given:
      payments:
        - &first {id: a, merchant: cafe, amount: 4.50, paid_at: 2026-03-02 10:00:00}
        - {id: b, merchant: cafe, amount: 3.00, paid_at: 2026-03-02 10:00:05}
        - *first
    expect:
      rows:
        merchant_totals: [{merchant: cafe, payments: 2, total: 7.50}]
        payments_out: [{id: a}, {id: b}]

  - name: a payment that is two days late is skipped
    given:
      payments:
        - {id: a, merchant: cafe, amount: 4.50, paid_at: 2026-03-04 10:00:00}
        - {id: b, merchant: cafe, amount: 3.00, paid_at: 2026-03-02 10:00:00}
    expect:
      rows:
        merchant_totals: [{total: 4.50}]
      late_rows: {merchant_totals: 1, payments_out: 1}
