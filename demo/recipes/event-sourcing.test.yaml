tests:
  - name: a repeated version is ignored, and a gap is counted
    given:
      account_events:
        - {account: ann, version: 1, kind: deposited, amount: 100}
        - {account: ann, version: 1, kind: deposited, amount: 999}
        - {account: ann, version: 3, kind: withdrawn, amount: 30}
    expect:
      rows:
        balances: [{account: ann, balance: 70, missing_events: 1}]
