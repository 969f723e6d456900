# Prometheus alert rules for `skein metrics` and /metrics. Every warning and error of `skein check`
# raises an alert. Their thresholds are options of `skein metrics` and `skein web`.
groups:
  - name: skein
    rules:
      - alert: SkeinMetricsMissing
        expr: absent(skein_workers)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No metrics of skein arrive. Is the dashboard or its database down?"

      # The sums leave out the severity, so that an alert goes on when its finding gets worse.
      - alert: SkeinNoWorker
        expr: sum without (severity) (skein_findings{kind="no_worker"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Nobody works on the {{ $labels.subject }} {{ $labels.name }}. See `skein workers`."

      - alert: SkeinWarning
        expr: sum without (severity) (skein_findings{severity!="note", kind!~"no_worker|dropped_jobs"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }}: {{ $labels.subject }} {{ $labels.name }}. `skein check` says what to do."

      - alert: SkeinError
        expr: skein_findings{severity="error", kind!="no_worker"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.kind }}: {{ $labels.subject }} {{ $labels.name }}. `skein check` says what to do."

      # The remaining rules watch a period, whereas a check sees one moment.
      # The finding covers a counter that appears with its first drops already counted. The counters
      # cover the drops of a queue whose capacity has been lifted since.
      - alert: SkeinJobsDropped
        expr: >
          increase(skein_jobs_dropped_total[1h]) > 0
          or increase(skein_dead_letters_dropped_total[1h]) > 0
          or sum without (kind, severity, subject, name) (label_replace(
            skein_findings{kind="dropped_jobs", severity!="note"}, "queue", "$1", "name", "(.*)"))
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.queue }} has dropped jobs or dead letters within the last hour."

      - alert: SkeinQueueOftenFull
        expr: sum without (severity) (count_over_time(skein_findings{kind="queue_full"}[15m])) >= 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} was full in three or more scrapes of the last 15 minutes."

      - alert: SkeinGroupsParked
        expr: skein_findings{kind="parked_groups"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Groups of {{ $labels.name }} stay parked. See `skein group ls --state parked`."

      - alert: SkeinJobsFailing
        expr: >
          sum without (outcome) (rate(skein_job_attempts_total{outcome!="finished"}[10m]))
          > 0.1 * sum without (outcome) (rate(skein_job_attempts_total[10m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than a tenth of the attempts in {{ $labels.queue }} fail."

      - alert: SkeinMessagesFailing
        expr: >
          sum without (outcome) (rate(skein_message_attempts_total{outcome!="finished"}[10m]))
          > 0.1 * sum without (outcome) (rate(skein_message_attempts_total[10m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than a tenth of the attempts in {{ $labels.transport }} fail."
