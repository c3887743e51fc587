# Prometheus rules. Each alert says what is seen; its runbook says what to do. On an installed system `ops/runbooks` is
# /usr/share/doc/chappe/runbooks.
groups:
  - name: chappe
    rules:
      - alert: ChappeDown
        expr: up{job="chappe"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "journalctl -u chappe shows why. Check whether the store is damaged."
          runbook: ops/runbooks/store-sick.md

      - alert: ChappeNeedsOperator
        expr: max by (job, kind) (chappe_alerts) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A problem of the kind {{ $labels.kind }} needs a person"
          description: "chappe doctor on any member shows it, and what to do."
          runbook: ops/runbooks/alerts.md

      - alert: ChappeStoreSick
        expr: chappe_store_sick == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the queue's store cannot write; clients get 451"
          runbook: ops/runbooks/store-sick.md

      - alert: ChappeStoreDamaged
        expr: chappe_store_damages > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: files of the queue's store are damaged"
          description: "chappe status names them. Messages that cannot be read are held; nothing else stops."
          runbook: ops/runbooks/store-sick.md

      - alert: ChappeNoRoom
        expr: chappe_intake_stopped == 1 and chappe_store_sick == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the disk is full; clients get 452"
          runbook: ops/runbooks/disk-full.md

      - alert: ChappeDeliveryStopped
        expr: chappe_delivery_stopped == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: deliveries have stopped because their results cannot be stored"
          runbook: ops/runbooks/disk-full.md

      - alert: ChappeRoomShrinks
        expr: predict_linear(chappe_store_free_octets[1h], 6 * 3600) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: at this pace the store's disk is full within six hours"
          runbook: ops/runbooks/disk-full.md

      - alert: ChappeQueueGrows
        # Scheduled and paused mail does not count. With `unless`, the rule also works for a node without these gauges.
        expr: >
          chappe_queue_messages > 10000 and deriv(chappe_queue_messages[30m]) > 1
          unless on (job, instance) deriv((sum without (state) (chappe_queue_entries - chappe_queue_paused_entries)
          - chappe_queue_scheduled_entries)[30m:1m]) <= 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} messages are queued, and the queue is growing"
          runbook: ops/runbooks/queue-grows.md

      - alert: ChappeNothingDelivered
        expr: >
          chappe_queue_entries{state="deferred"} > 100
          and on (job, instance) rate(chappe_attempts_total{outcome="delivered"}[15m]) == 0
          unless on (job, instance) (chappe_queue_entries{state="deferred"} - chappe_queue_paused_entries{state="deferred"}
          - on (job, instance) chappe_queue_scheduled_entries) <= 100
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: mail waits, and none was delivered for half an hour"
          runbook: ops/runbooks/queue-grows.md

      - alert: ChappeBouncesSurge
        expr: >
          rate(chappe_attempts_total{outcome="bounced"}[15m])
          > ignoring (outcome) (0.3 * rate(chappe_attempts_total{outcome="delivered"}[15m]) + 1)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: unusually many bounces; check for a stolen account or an outdated list"
          runbook: ops/runbooks/open-relay-suspected.md

      - alert: ChappeDoubleBounces
        expr: increase(chappe_double_bounces_total[1h]) > 500
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: bounces cannot be delivered; check for forged senders"
          runbook: ops/runbooks/open-relay-suspected.md

      - alert: ChappeAuthenticationGuessing
        expr: rate(chappe_authentications_total{outcome=~"refused|limited"}[10m]) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} failed logins a second"
          runbook: ops/runbooks/open-relay-suspected.md

      - alert: ChappeCertificateEnds
        expr: chappe_certificate_expiry_seconds > 0 and chappe_certificate_expiry_seconds - time() < 14 * 86400 unless chappe_certificate_warning_seconds > time()
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a certificate expires within {{ $value | humanizeDuration }}"
          runbook: ops/runbooks/certificate-expires.md

      - alert: ChappeClockWrong
        expr: chappe_clock_trusted == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the clock may be wrong, so no mail expires"
          runbook: ops/runbooks/clock.md

      - alert: ChappeOverloaded
        expr: increase(chappe_sessions_refused_total{cause="overload"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the filter is overloaded, so new connections get 421"
          runbook: ops/runbooks/sizing.md

      - alert: ChappeEventsDropped
        expr: increase(chappe_events_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: event lines were dropped: is the disk of the event file full or slow?"
          runbook: ops/runbooks/disk-full.md

      - alert: ChappeDraining
        expr: chappe_draining == 1
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been draining for two hours: was it forgotten?"
          runbook: ops/runbooks/upgrade.md

      - alert: ChappeMemberDown
        expr: chappe_cluster_members{state="dead"} > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no answer from {{ $value }} other members"
          description: "chappe members names them. chappe doctor shows whether any of their mail waits for a take-over."
          runbook: ops/runbooks/cluster.md

      - alert: ChappeMailWithoutCopy
        expr: chappe_messages_without_copy > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} messages on {{ $labels.instance }} have no second copy"
          description: "They are lost if this node's disk is. chappe copies shows the members."
          runbook: ops/runbooks/copies.md

      - alert: ChappeQuarantined
        expr: chappe_cluster_quarantined == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} delivers nothing: evicted, started from an old store, or run twice"
          description: "chappe status on that node shows the cause and the remedy."
          runbook: ops/runbooks/cluster.md

      - alert: ChappeCloneSeen
        expr: chappe_cluster_clone_seen == 1
        labels: {severity: critical}
        annotations:
          summary: "another machine runs with a copy of {{ $labels.instance }}'s key"
          runbook: ops/runbooks/cluster.md

      - alert: ChappeMemberLies
        # A few may be on their way while a member is evicted.
        expr: increase(chappe_cluster_refusals_total{cause=~"other_name|stranger|fact|order|admission"}[15m]) > 20
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives forged or invalid data from a member ({{ $labels.cause }})"
          description: "The events of kind cluster name the member. If it is compromised, revoke its statements, then evict it."
          runbook: ops/runbooks/cluster.md

      - alert: ChappeStrangersKnock
        expr: rate(chappe_cluster_refusals_total{cause=~"stranger_key|token|visitor"}[15m]) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: unknown peers connect to the cluster ports, {{ $value }} a second"
          description: "They are refused. Allow only members and joining nodes through the firewall."
          runbook: ops/runbooks/cluster.md

      - alert: ChappeLeavingStands
        expr: chappe_leaving_messages > 0 and delta(chappe_leaving_messages[10m]) >= 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is leaving, but no member accepts its remaining {{ $value }} messages"
          runbook: ops/runbooks/leave.md

      - alert: ChappeVirusScannerDown
        expr: chappe_virus_servers_down > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $value }} virus scanners"
          runbook: ops/runbooks/filter-viruses.md

      - alert: ChappeVirusDatabaseOld
        expr: chappe_virus_database_age_seconds > 3 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} scans with a virus database that is more than three days old"
          runbook: ops/runbooks/filter-viruses.md

      - alert: ChappeSourceAddressListed
        expr: chappe_source_addresses_listed > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} source addresses of the cluster are on a block list"
          runbook: ops/runbooks/source-addresses.md

      - alert: ChappePoolWithoutAddress
        expr: chappe_pools_without_address > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} pools have no clean source address"
          description: "Their mail waits, or leaves from a listed address."
          runbook: ops/runbooks/source-addresses.md
