columns:
  crm.customers: id int PRIMARY KEY, country text

tests:
  - name: a move changes the join, but not the lookup
    steps:
      - given:
          crm.customers: [{id: 1, country: DE}]
          orders: [{id: 100, customer_id: 1, total: 20}]
      - given:
          crm.customers: [{id: 1, country: FR}]
          orders: [{id: 101, customer_id: 1, total: 5}]
        expect:
          rows:
            revenue_by_country: [{country: FR, total: 25}]
            enriched_orders: [{id: 100, country: DE}, {id: 101, country: FR}]
      - given:
          crm.customers: [{id: 1, _value: null}]  # a tombstone
        expect:
          rows:
            revenue_by_country: [{country: null, total: 25}]
