tests:
  - name: a record closes a window, and so does silence
    steps:
      - given: {readings: [{sensor: a, at: 2090-01-01 10:00:50}, {sensor: b, at: 2090-01-01 10:01:04}]}
        expect: {rows: {closed: []}}
      - given: {readings: [{sensor: c, at: 2090-01-01 10:01:06}, {sensor: d, at: 2090-01-01 10:00:10}]}
        expect:
          rows: {closed: [{window_start: 2090-01-01 11:00+01, n: 1}]}
          late_rows: {closed: 1, busy: 1}
      - advance: 2 minutes
        expect:
          rows: {closed: [{n: 1}, {n: 2}]}
          firings: {busy: [{window_start: 2090-01-01 10:01}]}

  - name: a partition holds the watermark back
    given:
      readings:
        - {at: 2001-01-01 10:00:50, _partition: 1}
        - {at: 2001-01-01 10:01:10}
    expect: {rows: {closed: []}}

  - name: now() follows the test
    steps:
      - given: {readings: [{sensor: a, at: 2001-01-01 10:00}]}
        advance: 29 seconds
        expect: {rows: {recent: [{sensor: a}]}}
      - advance: 1 second
        expect: {rows: {recent: []}}

  - name: delay, resolution and cooldown
    steps:
      - given: &hot {readings: [{sensor: a, celsius: 31, at: 2001-01-01 10:00}]}
        expect: {firings: {hot: [{sensor: a, _state: waiting}]}}
      - advance: 15 seconds
        expect: {firings: {hot: []}}
      - advance: 5 seconds
        expect: {firings: {hot: [{sensor: a, celsius: 31}]}}
      - given: {readings: [{sensor: a, celsius: 20, at: 2001-01-01 10:01}, {sensor: a, celsius: 35, at: 2001-01-01 10:02}]}
        advance: 3 minutes 15 seconds
        expect: {firings: {hot: [{sensor: a, _kind: resolution}]}}
      - advance: 5 seconds
        expect: {firings: {hot: [{celsius: 35}]}}

  - name: a row that disappears during the delay does not fire
    given: {readings: [{sensor: a, celsius: 31, at: 2001-01-01 10:00}, {sensor: a, celsius: 9, at: 2001-01-01 10:00:19}]}
    expect: {firings: {hot: []}}

  - name: a silence
    execute: ALTER ALERT hot SILENCE FOR '1 hour'
    given: *hot
    advance: 20 seconds
    expect: {firings: {hot: [{_state: silenced}]}, messages: {hot: []}}

  - name: a group has one message
    given: {readings: [&cold {sensor: a, celsius: -1, at: 2001-01-01 10:00}, {<<: *cold, sensor: b}]}
    advance: 30 seconds
    expect:
      firings: {cold: [{}, {_state: grouped}]}
      messages: {cold: [{subject: 2 are cold}]}

  - name: old records are missed
    start: 2002-01-01
    given: *hot
    advance: 20 seconds
    expect: {firings: {hot: [{_state: missed}]}}
