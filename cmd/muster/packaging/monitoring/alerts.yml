# Alerts of Muster for Prometheus. docs/how-to/monitor.md says what to do about each.
# They expect one job for each cluster, and MusterIsDown that it is called muster.
groups:
  - name: muster-availability
    rules:
      - alert: MusterIsDown
        expr: up{job="muster"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus gets no metrics from {{ $labels.instance }}"
      - alert: MusterDoesNotServe
        expr: muster_ready == 0 or absent(muster_ready)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot answer, or no server is scraped"
      - alert: MusterGroupHasNoLeader
        expr: count without (group) (muster_group_has_leader == 0) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader of {{ $value }} groups"
      - alert: MusterNodeIsUnreachable
        expr: muster_node_up == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} does not answer {{ $labels.instance }}"
      - alert: MusterLinkIsCut
        expr: muster_link_cut == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.from }} cannot call {{ $labels.to }}, though both run"
      - alert: MusterClustersDiffer
        expr: count by (job) (count by (job, cluster_id) (muster_node_info)) > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The servers of the job {{ $labels.job }} are not of one cluster"
      - alert: MusterElectsOften
        expr: max without (group) (increase(muster_group_elections_total[15m])) > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Groups on {{ $labels.instance }} keep changing their leaders"
      - alert: MusterReplicaIsBehind
        expr: max without (group) (muster_group_lag_entries) > 1000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A replica on {{ $labels.instance }} is {{ $value }} entries behind"
      - alert: MusterAlarmStands
        expr: muster_cluster_alarms_by_kind{kind=~"clock|replica|few_voters|identity|live|backup|other"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has an alarm of the kind {{ $labels.kind }}"
  - name: muster-room
    rules:
      - alert: MusterRoomIsRunningOut
        expr: muster_room_level == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.resource }} of {{ $labels.instance }} is filling up"
      - alert: MusterNodeIsFull
        expr: muster_room_level == 2
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} stores no more, for want of {{ $labels.resource }}"
      - alert: MusterRefusesWrites
        expr: muster_writes_refused == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes, because no majority has room"
      - alert: MusterForgetsKeysEarly
        expr: muster_base_keys_fill_ratio >= 1 and muster_base_oldest_key_age_seconds < 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The base {{ $labels.base }} remembers idempotency keys for less than an hour"
  - name: muster-requests
    rules:
      - alert: MusterRequestsFail
        expr: rate(muster_requests_failed_total{code=~"UNAVAILABLE|INTERNAL"}[2m]) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Requests to {{ $labels.instance }} fail with {{ $labels.code }} {{ $labels.reason }}"
      - alert: MusterRejectsRows
        expr: increase(muster_rows_rejected_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has rejected rows"
      - alert: MusterIsSlow
        expr: histogram_quantile(0.99, rate(muster_statement_duration_seconds_bucket{kind="count"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One count in a hundred on {{ $labels.instance }} takes over half a second"
      - alert: MusterDiskIsSlow
        expr: histogram_quantile(0.99, rate(muster_log_sync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One sync in a hundred on {{ $labels.instance }} takes over 250 ms"
      - alert: MusterPeerIsSlow
        expr: histogram_quantile(0.9, rate(muster_peer_round_trip_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} takes over 250 ms to answer {{ $labels.instance }}"
  - name: muster-triggers
    rules:
      - alert: MusterLiveSegmentsLag
        expr: muster_live_lag_seconds > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Live segments of the base {{ $labels.base }} are late"
      - alert: MusterTriggerIsBehind
        expr: max by (job, base, trigger) (muster_trigger_lag_seconds) > 600 or max by (job, base, trigger) (muster_trigger_parked) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The trigger {{ $labels.trigger }} of the base {{ $labels.base }} is late or has parked transitions"
      - alert: MusterSourceFails
        expr: max by (job, base, source) (muster_source_state{state=~"failing|stopped"}) > 0 or max by (job, base, source) (muster_source_lag_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The source {{ $labels.source }} of the base {{ $labels.base }} fails or is late"
      - alert: MusterSourceLosesData
        expr: >-
          sum by (job, base, source) (increase(muster_source_parked_total[10m]) + increase(muster_source_lost_total[10m])
          + increase(muster_source_refused_total[10m])) > 0
          or sum by (job) (increase(muster_source_unknown_keys_total[10m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Sources park messages, or refuse requests that their senders drop"
  - name: muster-safety
    rules:
      - alert: MusterBackupIsLate
        expr: time() - muster_backup_last_success_timestamp_seconds > 1.5 * muster_backup_interval_seconds
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "The scheduled backup to {{ $labels.store }} is overdue"
      - alert: MusterBackupFails
        expr: increase(muster_backups_total{outcome="failed"}[1h]) > 1 or increase(muster_backup_prunes_failed_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Backups on {{ $labels.instance }} fail, or old ones cannot be dropped"
      - alert: MusterStoreLacksErasures
        expr: muster_backup_missing_erasures > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Erasures have not reached the store {{ $labels.store }}"
      - alert: MusterCertificateEnds
        expr: muster_certificate_end_timestamp_seconds - time() < 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate {{ $labels.certificate }} of {{ $labels.instance }} ends within three weeks"
      - alert: MusterAuditLogFails
        expr: increase(muster_audit_failures_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log"
