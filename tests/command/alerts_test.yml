# For `promtool test rules`. Each alert fires for the series named "bad", and for no other.
rule_files: [../../src/command/services/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'skein_workers{state="alive"}', values: 1+0x60}
      - {series: 'skein_oldest_due_job_age_seconds{queue="bad"}', values: 900+0x60}
      - {series: 'skein_queue_workers{queue="bad"}', values: 0+0x60}
      - {series: 'skein_jobs{queue="bad",state="processing"}', values: 0+0x60}
      - {series: 'skein_oldest_due_job_age_seconds{queue="busy"}', values: 300+0x60}
      - {series: 'skein_queue_workers{queue="busy"}', values: 1+0x60}
      - {series: 'skein_jobs{queue="busy",state="processing"}', values: 0+0x60}
      - {series: 'skein_oldest_due_job_age_seconds{queue="unregistered"}', values: 300+0x60}
      - {series: 'skein_queue_workers{queue="unregistered"}', values: 0+0x60}
      - {series: 'skein_jobs{queue="unregistered",state="processing"}', values: 1+0x60}
      - {series: 'skein_oldest_due_job_age_seconds{queue="empty"}', values: 0+0x60}
      - {series: 'skein_queue_workers{queue="empty"}', values: 0+0x60}
      - {series: 'skein_jobs{queue="empty",state="processing"}', values: 0+0x60}
      - {series: 'skein_job_attempts_total{queue="bad",outcome="finished"}', values: 0+80x60}
      - {series: 'skein_job_attempts_total{queue="bad",outcome="retried"}', values: 0+20x60}
      - {series: 'skein_job_attempts_total{queue="busy",outcome="finished"}', values: 0+95x60}
      - {series: 'skein_job_attempts_total{queue="busy",outcome="retried"}', values: 0+5x60}
      - {series: 'skein_jobs{queue="bad",state="dead"}', values: 5000+0x60}
      - {series: 'skein_jobs{queue="busy",state="dead"}', values: 100+0x60}
      - {series: 'skein_messages{transport="bad",state="parked"}', values: 1+0x60}
      - {series: 'skein_messages{transport="brief",state="parked"}', values: 0+0x20 1+0x40}
      - {series: 'skein_consumer_lag_seconds{topic="t",consumer="bad"}', values: 0+60x60}
      - {series: 'skein_consumer_lag_seconds{topic="t",consumer="quick"}', values: 5+0x60}
      - {series: 'skein_schedule_overdue_seconds{schedule="bad"}', values: 0+60x60}
      - {series: 'skein_schedule_overdue_seconds{schedule="frequent"}', values: 1+0x60}
    promql_expr_test:
      - expr: sum without (alertstate, severity, state) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="SkeinQueueWithoutWorker",queue="bad"}', value: 1}
          - {labels: '{alertname="SkeinBacklog",queue="bad"}', value: 1}
          - {labels: '{alertname="SkeinJobsFailing",queue="bad"}', value: 1}
          - {labels: '{alertname="SkeinDeadLetters",queue="bad"}', value: 1}
          - {labels: '{alertname="SkeinGroupsParked",transport="bad"}', value: 1}
          - {labels: '{alertname="SkeinConsumerLagging",topic="t",consumer="bad"}', value: 1}
          - {labels: '{alertname="SkeinScheduleOverdue",schedule="bad"}', value: 1}
      - expr: sum by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="SkeinMetricsMissing"}', value: 1}
