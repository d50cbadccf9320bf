tests:
  - name: the balance is the sum of the events
    given:
      account_events:
        - {account: ann, version: 1, event_id: 00000000-0000-0000-0000-000000000001, amount: 100}
        - {account: ann, version: 2, event_id: 00000000-0000-0000-0000-000000000002, amount: -30}
    expect:
      rows:
        balances: [{account: ann, balance: 70, version: 2}]
