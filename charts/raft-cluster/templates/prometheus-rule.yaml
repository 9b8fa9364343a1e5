{{- if include "raft-cluster.monitors" (list . .Values.monitoring.prometheusRule "monitoring.coreos.com/v1/PrometheusRule") }}
{{- $cluster := printf "%s/%s" .Release.Namespace (include "raft-cluster.name" .) }}
{{- $of := printf "namespace=%q, cluster=%q" .Release.Namespace (include "raft-cluster.name" .) }}
{{- $runbooks := include "raft-cluster.runbooks" . }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "raft-cluster.name" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "raft-cluster.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
  - name: {{ $cluster }}
    rules:
    - alert: RaftNoLeader
      expr: max by (namespace, cluster) (etcd_server_has_leader{ {{- $of -}} }) == 0
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: Cluster {{ $cluster }} has no leader.
        description: No member has reported a leader for one minute. Writes and linearizable reads fail.
        runbook_url: {{ $runbooks }}/RaftNoLeader.md
    - alert: RaftQuorumLost
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="QuorumLost", status="True"}) == 1
      labels: {severity: critical}
      annotations:
        summary: Cluster {{ $cluster }} has lost its quorum.
        description: A majority of the voting members has not responded for one minute. Writes and linearizable reads fail until enough members return.
        runbook_url: {{ $runbooks }}/RaftQuorumLost.md
    - alert: RaftRepairBlocked
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="RepairBlocked", status="True"}) == 1
      for: 2m
      labels: {severity: critical}
      annotations:
        summary: Cluster {{ $cluster }} has damaged data that the operator cannot repair alone.
        description: The cluster may still accept writes, but any further failure can stop it. Do not restart its members.
        runbook_url: {{ $runbooks }}/RaftRepairBlocked.md
    - alert: RaftMemberDown
      expr: max by (namespace, cluster, pod) (up{ {{- $of -}} }) == 0
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: Member {{ `{{ $labels.pod }}` }} of cluster {{ $cluster }} is down.
        description: Prometheus has not been able to scrape this member for ten minutes. Fault tolerance is reduced.
        runbook_url: {{ $runbooks }}/RaftMemberDown.md
    # A pod that cannot be scheduled is not a Prometheus target, so RaftMemberDown does not detect it.
    - alert: RaftDegraded
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="Degraded", status="True"}) == 1
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: Cluster {{ $cluster }} has fewer healthy members than desired.
        description: A member has been missing or unhealthy for 15 minutes, and the operator could not replace it. Fault tolerance is reduced.
        runbook_url: {{ $runbooks }}/RaftDegraded.md
    - alert: RaftUnavailable
      expr: |-
        max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="Available", status="False"}) == 1
        and max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="Degraded", status="True"}) == 1
        and max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="QuorumLost", status="False"}) == 1
      for: 2m
      labels: {severity: critical}
      annotations:
        summary: Cluster {{ $cluster }} accepts no writes, because too many members cannot run.
        description: The Degraded condition names the cause, such as a memory limit that is too small. No recovery is needed.
        runbook_url: {{ $runbooks }}/RaftUnavailable.md
    - alert: RaftQuorumAtRisk
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="QuorumAtRisk", status="True"}) == 1
      for: 30m
      labels: {severity: warning}
      annotations:
        summary: One node or zone holds a majority of cluster {{ $cluster }}.
        description: The members are healthy, but a single failure would stop the cluster.
        runbook_url: {{ $runbooks }}/RaftQuorumAtRisk.md
    - alert: RaftStandbyLagging
      expr: min by (namespace, cluster) (raft_server_standby_lag_seconds{ {{- $of -}} }) > 60
      for: 2m
      labels: {severity: warning}
      annotations:
        summary: Standby {{ $cluster }} is more than a minute behind its source.
        description: A forced promotion would lose the later writes. Once the source has compacted them, the standby cannot catch up.
        runbook_url: {{ $runbooks }}/RaftStandbyLagging.md
    # Another standby's promotion stalls this one until it is abandoned, by default for up to two minutes.
    - alert: RaftStandbyStalled
      expr: min by (namespace, cluster) (raft_server_standby_stalled{ {{- $of -}} }) == 1
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: Standby {{ $cluster }} has stopped following its source.
        description: It keeps its data, but does not continue by itself. The Following condition names the cause.
        runbook_url: {{ $runbooks }}/RaftStandbyStalled.md
    - alert: RaftSecondWriter
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="SecondWriter", status="True"}) == 1
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: Cluster {{ $cluster }} and its source or its successor both accept writes.
        description: A standby has been promoted by force, but its former source is running. Their clients see different data.
        runbook_url: {{ $runbooks }}/RaftSecondWriter.md
    - alert: RaftEarlierBackups
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="EarlierBackups", status="True"}) == 1
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: Cluster {{ $cluster }} lacks the data of an earlier cluster with its name.
        description: A store has backups of the earlier cluster. This one has started empty, or waits for your decision.
        runbook_url: {{ $runbooks }}/RaftEarlierBackups.md
    - alert: RaftDataRestored
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="DataRestored", status="True"}) == 1
      labels: {severity: warning}
      annotations:
        summary: Cluster {{ $cluster }} has restored itself from a backup.
        description: Its volumes were gone. Writes that had not reached the store are lost; the status has the time of the restored state.
        runbook_url: {{ $runbooks }}/RaftDataRestored.md
    - alert: RaftBackupNameShared
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="BackupNameShared", status="True"}) == 1
      for: 1m
      labels: {severity: warning}
      annotations:
        summary: Another cluster writes backups under the name of cluster {{ $cluster }}.
        description: The backups stay apart, but a restore will wait until you have chosen between the two.
        runbook_url: {{ $runbooks }}/RaftBackupNameShared.md
    - alert: RaftStandbyCertificateExpiring
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="CertificateExpiring", status="True"}) == 1
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: The certificate of standby {{ $cluster }} for its source expires soon.
        description: The standby will then stop following. Copy the current Secret from the source.
        runbook_url: {{ $runbooks }}/RaftStandbyCertificateExpiring.md
    - alert: RaftSourceNotReleased
      expr: min by (namespace, cluster) (raft_server_standby_release_pending{ {{- $of -}} }) == 1
      for: 2m
      labels: {severity: critical}
      annotations:
        summary: The source of standby {{ $cluster }} may still be frozen.
        description: The agent has not lifted the freeze of an abandoned promotion. While it lasts, neither cluster accepts writes.
        runbook_url: {{ $runbooks }}/RaftSourceNotReleased.md
    - alert: RaftDataCorrupt
      expr: max by (namespace, cluster) (raft_server_corrupt_alarms{ {{- $of -}} }) > 0
      labels: {severity: critical}
      annotations:
        summary: Members of cluster {{ $cluster }} have different data.
        description: A corruption check has raised the CORRUPT alarm. The cluster rejects writes until the affected member is replaced.
        runbook_url: {{ $runbooks }}/RaftDataCorrupt.md
    - alert: RaftNoSpace
      expr: max by (namespace, cluster) (raft_server_nospace_alarms{ {{- $of -}} }) > 0
      labels: {severity: critical}
      annotations:
        summary: Cluster {{ $cluster }} has reached its quota.
        description: A member has exceeded its storage quota and raised the NOSPACE alarm. The cluster rejects writes that add data.
        runbook_url: {{ $runbooks }}/RaftNoSpace.md
    - alert: RaftVolumesFull
      expr: max by (namespace, cluster) (raft_server_room_bytes{ {{- $of -}} }) <= 0
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: The volumes of cluster {{ $cluster }} are full.
        description: A majority of the members has no space left beyond the reserve. The cluster rejects writes that add data.
        runbook_url: {{ $runbooks }}/RaftVolumesFull.md
    - alert: RaftQuotaNearlyReached
      expr: |-
        max by (namespace, cluster) (
          (raft_server_quota_used_bytes{ {{- $of -}} } or etcd_mvcc_db_total_size_in_bytes{ {{- $of -}} })
            / etcd_server_quota_backend_bytes{ {{- $of -}} }) > 0.8
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: Cluster {{ $cluster }} is using {{ `{{ $value | humanizePercentage }}` }} of its quota.
        description: At 100%, the cluster rejects writes that add data.
        runbook_url: {{ $runbooks }}/RaftQuotaNearlyReached.md
    - alert: RaftVolumeNearlyFull
      expr: min by (namespace, cluster, pod) (raft_server_volume_free_bytes{ {{- $of -}} } / raft_server_volume_bytes{ {{- $of -}} }) < 0.15
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: The volume of {{ `{{ $labels.pod }}` }} in cluster {{ $cluster }} is nearly full.
        description: Only {{ `{{ $value | humanizePercentage }}` }} of the volume is free. Puts fail once the volumes of a majority are full.
        runbook_url: {{ $runbooks }}/RaftVolumeNearlyFull.md
    - alert: RaftVolumeDeleting
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="VolumeDeleting", status="True"}) == 1
      labels: {severity: critical}
      annotations:
        summary: A volume of cluster {{ $cluster }} is marked for deletion.
        description: The member's data is deleted as soon as its pod ends. Do not delete or evict the pod until the operator has moved the member.
        runbook_url: {{ $runbooks }}/RaftVolumeDeleting.md
    - alert: RaftSlowFsync
      expr: histogram_quantile(0.99, sum by (namespace, cluster, pod, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{ {{- $of -}} }[5m]))) > 0.5
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: The disk of {{ `{{ $labels.pod }}` }} in cluster {{ $cluster }} is slow.
        description: The 99th percentile of the write-ahead log's sync duration is {{ `{{ $value | humanizeDuration }}` }}. Writes are slow, and leader changes are possible.
        runbook_url: {{ $runbooks }}/RaftSlowFsync.md
    - alert: RaftProposalsFailing
      expr: sum by (namespace, cluster) (rate(etcd_server_proposals_failed_total{ {{- $of -}} }[5m])) > 5
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: Writes to cluster {{ $cluster }} are failing.
        description: '{{ `{{ $value | printf "%.0f" }}` }} proposals per second have been failing for 15 minutes.'
        runbook_url: {{ $runbooks }}/RaftProposalsFailing.md
    - alert: RaftLimitRefusing
      expr: sum by (namespace, cluster, limit) (rate(raft_server_limit_refusals_total{ {{- $of -}} }[5m])) > 0
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: The limit {{ `{{ $labels.limit }}` }} of cluster {{ $cluster }} keeps refusing clients.
        description: This limit has refused calls, watches or connections for 15 minutes. Its name leads to the remedy.
        runbook_url: {{ $runbooks }}/RaftLimitRefusing.md
    - alert: RaftLeaderUnstable
      expr: max by (namespace, cluster) (increase(etcd_server_leader_changes_seen_total{ {{- $of -}} }[15m])) >= 4
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: The leader of cluster {{ $cluster }} is changing frequently.
        description: The leader has changed {{ `{{ $value | printf "%.0f" }}` }} times in 15 minutes. Requests fail or are delayed during each change.
        runbook_url: {{ $runbooks }}/RaftLeaderUnstable.md
    - alert: RaftPeerPortExposed
      expr: max by (namespace, cluster) (raft_cluster_condition{ {{- $of }}, type="PeerPortExposed", status="True"}) == 1
      for: 30m
      labels: {severity: warning}
      annotations:
        summary: The peer port of cluster {{ $cluster }} accepts the certificates of clients.
        description: A client that can reach the peer port has full access, regardless of its user and roles.
        runbook_url: {{ $runbooks }}/RaftPeerPortExposed.md
    - alert: RaftCertificateExpiring
      expr: min by (namespace, cluster, secret) (raft_certificate_expiry_timestamp_seconds{ {{- $of -}} }) - time() < 7 * 86400
      for: 1h
      labels: {severity: warning}
      annotations:
        summary: A certificate for cluster {{ $cluster }} expires soon.
        description: The certificate in the Secret {{ `{{ $labels.secret }}` }}, or one of its CAs, expires in {{ `{{ $value | humanizeDuration }}` }}. Connections will then fail.
        runbook_url: {{ $runbooks }}/RaftCertificateExpiring.md
    # The timestamp is 0 until the first backup succeeds. Only a cluster with a schedule has an interval.
    - alert: RaftBackupStale
      expr: |-
        max by (namespace, cluster) (raft_backup_last_completed_timestamp_seconds{ {{- $of -}} })
          <= clamp_min(time() - 2 * max by (namespace, cluster) (raft_backup_interval_seconds{ {{- $of -}} }), 0)
      for: 1h
      labels: {severity: critical}
      annotations:
        summary: Cluster {{ $cluster }} has no recent backup.
        description: No backup has ever succeeded, or the newest one is more than two intervals old. A restore could lose more writes than planned.
        runbook_url: {{ $runbooks }}/RaftBackupStale.md
    - alert: RaftBackupDamaged
      expr: max by (namespace, cluster) (raft_backup_damaged{ {{- $of -}} }) > 0
      labels: {severity: critical}
      annotations:
        summary: A backup of cluster {{ $cluster }} is damaged.
        description: A test restore found missing or altered content. Other backups in the same store may be affected.
        runbook_url: {{ $runbooks }}/RaftBackupDamaged.md
    - alert: RaftPrefixQuotaNearlyReached
      expr: max by (namespace, cluster, quota) (raft_quota_used{ {{- $of -}} } / raft_quota_hard{ {{- $of -}} }) > 0.8
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: A prefix of cluster {{ $cluster }} has used more than 80% of its RaftQuota.
        description: At 100%, new keys under this prefix are rejected. Other prefixes are not affected.
        runbook_url: {{ $runbooks }}/RaftPrefixQuotaNearlyReached.md
    - alert: RaftArchiveLagging
      expr: max by (namespace, cluster) (raft_archive_lag_seconds{ {{- $of -}} }) > 300
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: The log archive of cluster {{ $cluster }} is lagging.
        description: Writes from the last {{ `{{ $value | humanizeDuration }}` }} may not be archived. A restore would lose them.
        runbook_url: {{ $runbooks }}/RaftArchiveLagging.md
{{- end }}
