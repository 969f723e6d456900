# Prometheus alert rules for `skein metrics` and /metrics, with the thresholds of `skein check`.
groups:
  - name: skein
    rules:
      - alert: SkeinMetricsMissing
        expr: absent(skein_workers)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No metrics of skein arrive. Is the dashboard or its database down?"

      - alert: SkeinQueueWithoutWorker
        expr: >
          skein_oldest_due_job_age_seconds > 60 and skein_queue_workers == 0
          and ignoring (state) skein_jobs{state="processing"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Nobody works on the queue {{ $labels.queue }}. See `skein workers`."

      - alert: SkeinBacklog
        expr: skein_oldest_due_job_age_seconds > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Jobs of {{ $labels.queue }} wait for more than 10 minutes."

      - alert: SkeinJobsFailing
        expr: >
          sum without (outcome) (rate(skein_job_attempts_total{outcome!="finished"}[10m]))
          > 0.1 * sum without (outcome) (rate(skein_job_attempts_total[10m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than a tenth of the attempts in {{ $labels.queue }} fail."

      - alert: SkeinDeadLetters
        expr: skein_jobs{state="dead"} > 100
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.queue }} has {{ $value }} dead letters. See `skein dead errors`."

      - alert: SkeinGroupsParked
        expr: skein_messages{state="parked"} > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Groups of {{ $labels.transport }} stay parked. See `skein group ls --state parked`."

      - alert: SkeinConsumerLagging
        expr: skein_consumer_lag_seconds > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.consumer }} is more than 10 minutes behind {{ $labels.topic }}."

      - alert: SkeinScheduleOverdue
        expr: skein_schedule_overdue_seconds > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The schedule {{ $labels.schedule }} is overdue. Does a scheduler run?"
