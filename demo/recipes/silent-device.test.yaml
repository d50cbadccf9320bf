tests:
  - name: silence fires, and a heartbeat resolves
    steps:
      - given:
          heartbeats: [{device: pump, at: 2026-03-02 10:00:00}]
        advance: 9 minutes
        expect:
          firings:
            silent_device: []
      - advance: 1 minute
        expect:
          firings:
            silent_device: [{device: pump, last_seen: 2026-03-02 10:00:00}]
          messages:
            silent_device: [{to: ops@plant.example, subject: pump is silent}]
      - given:
          heartbeats: [{device: pump, at: 2026-03-02 10:12:00}]
        expect:
          firings:
            silent_device: [{device: pump, _kind: resolution}]
