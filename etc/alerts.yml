# Alerts for Prometheus, on the metrics that "swarm daemon --metrics-addr"
# serves. Name this file under rule_files in prometheus.yml.
groups:
- name: swarm
  rules:
  - alert: SwarmProblem
    expr: swarm_problem == 1
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.name }} has the problem {{ $labels.kind }}: swarm problems shows its cause and remedy."
  - alert: SwarmHasNoLeader
    expr: swarm_raft_has_leader == 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "Manager {{ $labels.instance }} knows no leader: services run on, but nothing can be changed or replaced."
  - alert: SwarmNearLossOfQuorum
    expr: swarm_raft_members > 2 and swarm_raft_members_reachable <= floor(swarm_raft_members / 2) + 1 and swarm_raft_members_reachable < swarm_raft_members
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "Only {{ $value }} managers answer: the cluster loses its leader if one more fails."
  - alert: SwarmManagerUnreachable
    expr: swarm_raft_members_reachable < swarm_raft_members
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "Only {{ $value }} managers answer the leader."
  - alert: SwarmNodeDown
    expr: swarm_nodes{state="down"} > 0
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "{{ $value }} nodes are down."
  - alert: SwarmTasksMissing
    expr: swarm_service_tasks_running < swarm_service_tasks_desired
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: "Service {{ $labels.service }} runs only {{ $value }} of its tasks."
  - alert: SwarmTasksUnhealthy
    expr: swarm_service_tasks_healthy < swarm_service_tasks_running
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "Only {{ $value }} running tasks of service {{ $labels.service }} are healthy."
  - alert: SwarmTasksRestart
    expr: increase(swarm_service_restarts_total[15m]) > 5
    labels: {severity: warning}
    annotations:
      summary: "Tasks of service {{ $labels.service }} keep ending."
  - alert: SwarmUpdatePaused
    expr: swarm_service_update_state{state=~"paused|rollback_paused"} == 1
    labels: {severity: warning}
    annotations:
      summary: "The update of service {{ $labels.service }} has failed and waits for a decision."
  - alert: SwarmCertificateExpires
    expr: (swarm_certificate_expiry_timestamp_seconds - time()) / 86400 < 7
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanize }} days and was not renewed."
  - alert: SwarmDiskNearlyFull
    expr: swarm_disk_free_bytes / swarm_disk_size_bytes < 0.1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left."
  - alert: SwarmNetworkBehind
    expr: swarm_network_behind == 1
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "The kernel of {{ $labels.instance }} lacks changes of the networks: run swarm doctor."
  - alert: SwarmContainerNearMemoryLimit
    expr: swarm_container_memory_bytes / swarm_container_memory_limit_bytes > 0.9
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "Container {{ $labels.container }} uses {{ $value | humanizePercentage }} of its memory."
