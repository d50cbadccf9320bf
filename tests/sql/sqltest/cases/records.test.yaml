columns:
  topics.shop.events: amount numeric
  topics.app-log: _value text
tests:
  - name: values are compared by type
    given:
      typed:
        - {t: 007, n: 1.5, f: 0.1, b: true, i: 1 day, j: {x: 1, y: [a]}, a: ['q"\', null, "b,c"], raw: AQI=}
        - {t: "Grüße 'x'\n", f: 0.2, a: []}
        - {t: "null"}
    expect:
      rows:
        typed: &typed
          - {}
          - {t: "007", n: 1.500, b: true, i: P1D, j: {y: [a], x: 1.0}, a: ['q"\', null, "b,c"], raw: '\x0102'}
          - {t: "Grüße 'x'\n", n: null, j: null, a: []}
        typed_out: *typed
        total: [{f: 0.3}]

  - name: special numbers, and columns
    given:
      typed: &special [{f: .inf, t: .inf}, {f: -.Inf}, {f: .nan}]
    expect:
      rows: {typed: *special, typed_out: [{f: "Infinity", t: ".inf"}, {f: -Infinity}, {f: NaN}]}
      columns:
        typed_out: t text, n decimal(6, 2), f double precision, b bool, i interval, j jsonb, a text[], "raw" bytea

  - name: topics without a source
    given:
      topics.shop.events: [{amount: 1.5, _timestamp: 2026-03-02 10:00:10}, {amount: 2}]
      topics.app-log: [started]
    expect:
      rows:
        chart: [{window_start: 2026-03-02 10:00, amount: 3.5}]
        logged: [{line: started}]

  - name: metadata
    given:
      typed: [{_key: k1, _partition: 2, _timestamp: 2020-05-05 10:00:00.123, _headers: {trace: x}, _value: {undeclared: 1}}]
    expect:
      rows:
        metadata: [{k: k1, p: 2, at: 2020-05-05T10:00:00.123Z, trace: x}]

  - name: tables, files and tombstones
    steps:
      - given: {products: {file: products.jsonl}}
        expect: {rows: {products: {file: products.jsonl}, copied: [{n: 2}]}}
      - given: {products: [{shop: 2, id: 1}, {shop: 1, id: 1, _value: null}]}
        execute: DELETE FROM products WHERE id = 2
        expect:
          rows:
            product_events: [{shop: 2, id: 1, price: 7}]
            product_lines: [{_value: "2,1,7"}]
            copied: [{n: 1}]

  - name: other formats, and nothing remains of earlier tests
    given:
      scans: [{scan: {depot: 12, at: 1000000000}}]
      lines: ["1,one", "two,two"]
      copies: [{shop: 9, id: 9}]
    expect:
      rows:
        products: []
        copies: [{shop: 9}]
        scanned: [{depot: "12", at: 2001-09-09 01:46:40}]
        words: [{word: one}]
      skipped_records: {words: 1, lines: 1}
