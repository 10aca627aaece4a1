# Alert rules for a Tutti cluster. `tutti monitoring DIRECTORY` writes them next to a Prometheus configuration.
groups:
  - name: tutti
    rules:
      - alert: TuttiNoQuorum
        expr: max(tutti_raft_has_quorum) == 0 or absent(tutti_raft_has_quorum)
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: No node reports a quorum. Pods keep running, but nothing can be changed or replaced.
          try: tutti status
      - alert: TuttiNodeDown
        expr: up{job="tutti"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Node {{ $labels.node }} does not respond.
          try: tutti nodes
      - alert: TuttiNodeDead
        expr: max(tutti_nodes{state="dead"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} nodes are dead. Start them again, or remove them."
          try: tutti nodes
      - alert: TuttiReloadFailed
        expr: max by (member, program) (tutti_reload_failed) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.program }} on node {{ $labels.member }} failed to reload its configuration."
          try: tutti doctor
      - alert: TuttiPodsMissing
        expr: max by (workload) (tutti_workload_wanted_pods) - max by (workload) (tutti_workload_healthy_pods) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} pods of {{ $labels.workload }} are not ready."
          try: tutti explain {{ $labels.workload }}
      - alert: TuttiPodsWithoutNode
        expr: max by (workload) (tutti_workload_pending_pods) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} pods of {{ $labels.workload }} cannot be scheduled."
          try: tutti explain {{ $labels.workload }}
      - alert: TuttiPodRestarts
        expr: sum by (workload) (increase(tutti_pod_restarts_total[15m])) > 5
        labels:
          severity: warning
        annotations:
          summary: Containers of {{ $labels.workload }} are restarting repeatedly.
          try: tutti logs --previous {{ $labels.workload }}
      - alert: TuttiSlowDisk
        expr: tutti_raft_write_seconds > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: A write to the Raft log of {{ $labels.node }} takes {{ $value | humanizeDuration }}.
          try: tutti doctor
      - alert: TuttiDiskFull
        expr: tutti_disk_used_bytes / tutti_disk_bytes > 0.9
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.node }} is {{ $value | humanizePercentage }} full.
          try: tutti doctor
      - alert: TuttiElections
        expr: max(increase(tutti_raft_term[1h])) > 10
        labels:
          severity: warning
        annotations:
          summary: The leader has changed often within the last hour.
          try: tutti raft
      - alert: TuttiCertificateExpiring
        # Less than 14 days and less than a fifth of the lifetime are left. The cluster renews before that, even for short-lived certificates.
        expr: >-
          0 < max by (host) (tutti_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
          and max by (host) (tutti_certificate_expiry_timestamp_seconds) - time()
          < max by (host) (tutti_certificate_expiry_timestamp_seconds - tutti_certificate_not_before_timestamp_seconds) / 5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The certificate of {{ $labels.host }} expires in {{ $value | humanizeDuration }}.
          try: tutti sites
      - alert: TuttiCertificateExpired
        expr: max by (host) (tutti_certificate_expiry_timestamp_seconds) <= time()
        labels:
          severity: critical
        annotations:
          summary: The certificate of {{ $labels.host }} has expired.
          try: tutti sites
      - alert: TuttiCertificateProblem
        expr: max by (host) (tutti_certificate_problem) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The certificate of {{ $labels.host }} cannot be ordered or renewed, or is invalid.
          try: tutti sites
      - alert: TuttiVolumeBackupFailed
        expr: max by (volume) (tutti_volume_backup_failed) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The last backup of the volume {{ $labels.volume }} failed.
          try: tutti doctor
      - alert: TuttiVolumeBackupOverdue
        expr: max by (volume) (tutti_volume_backup_overdue) > 0
        labels:
          severity: critical
        annotations:
          summary: The backup of the volume {{ $labels.volume }} is overdue.
          try: tutti doctor
      - alert: TuttiStateBackupFailed
        expr: max by (target) (tutti_state_backup_failed) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The last backup of the cluster's state to {{ $labels.target }} failed.
          try: tutti doctor
      - alert: TuttiStateBackupOverdue
        expr: max by (target) (tutti_state_backup_overdue) > 0
        labels:
          severity: critical
        annotations:
          summary: The backup of the cluster's state to {{ $labels.target }} is overdue.
          try: tutti doctor
      - alert: TuttiVolumeCopyStale
        expr: max by (volume) (tutti_volume_copy_stale) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The newest standby copy of the volume {{ $labels.volume }} is stale, so the volume may not fail over.
          try: tutti doctor
      - alert: TuttiVolumeCopiesMissing
        # The first copy of a large volume takes a while.
        expr: max by (volume) (tutti_volume_missing_copies) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The volume {{ $labels.volume }} lacks {{ $value }} standby copies.
          try: tutti doctor
