# For `promtool test rules`. Alerts fire for the database and for what is named "bad", and for nothing else.
rule_files: [../../src/command/services/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'skein_workers{state="alive"}', values: 1+0x60}
      - {series: 'skein_findings{kind="no_worker",severity="warning",subject="queue",name="bad"}', values: 1+0x60}
      - {series: 'skein_findings{kind="no_worker",severity="note",subject="transport",name="bad"}', values: 1+0x60}
      - {series: 'skein_findings{kind="no_worker",severity="warning",subject="queue",name="brief"}', values: _x39 1 1}
      - {series: 'skein_findings{kind="long_running",severity="warning",subject="queue",name="bad"}', values: _x36 1+0x24}
      - {series: 'skein_findings{kind="crashing_job",severity="warning",subject="dead_letters",name="bad"}', values: 1+0x60}
      - {series: 'skein_findings{kind="disk_full",severity="error",subject="database",name=""}', values: 1+0x60}
      - {series: 'skein_findings{kind="backlog",severity="warning",subject="transport",name="bad"}', values: 1+0x39 stale}
      - {series: 'skein_findings{kind="backlog",severity="error",subject="transport",name="bad"}', values: _x40 1+0x20}
      - {series: 'skein_findings{kind="dead_letters",severity="note",subject="dead_letters",name="few"}', values: 1+0x60}
      - {series: 'skein_findings{kind="parked_groups",severity="note",subject="transport",name="bad"}', values: 1+0x60}
      - {series: 'skein_findings{kind="parked_groups",severity="note",subject="transport",name="brief"}', values: _x20 1+0x40}
      - {series: 'skein_job_attempts_total{queue="bad",outcome="finished"}', values: 0+80x60}
      - {series: 'skein_job_attempts_total{queue="bad",outcome="retried"}', values: 0+20x60}
      - {series: 'skein_job_attempts_total{queue="busy",outcome="finished"}', values: 0+95x60}
      - {series: 'skein_job_attempts_total{queue="busy",outcome="retried"}', values: 0+5x60}
      - {series: 'skein_message_attempts_total{transport="bad",outcome="finished"}', values: 0+80x60}
      - {series: 'skein_message_attempts_total{transport="bad",outcome="retried"}', values: 0+20x60}
      - {series: 'skein_message_attempts_total{transport="busy",outcome="finished"}', values: 0+95x60}
      - {series: 'skein_message_attempts_total{transport="busy",outcome="retried"}', values: 0+5x60}
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="SkeinNoWorker",kind="no_worker",subject="queue",name="bad"}', value: 1}
          - {labels: '{alertname="SkeinNoWorker",kind="no_worker",subject="transport",name="bad"}', value: 1}
          - {labels: '{alertname="SkeinWarning",kind="long_running",subject="queue",name="bad"}', value: 1}
          - {labels: '{alertname="SkeinWarning",kind="crashing_job",subject="dead_letters",name="bad"}', value: 1}
          - {labels: '{alertname="SkeinWarning",kind="backlog",subject="transport",name="bad"}', value: 1}
          - {labels: '{alertname="SkeinWarning",kind="disk_full",subject="database"}', value: 1}
          - {labels: '{alertname="SkeinError",kind="disk_full",subject="database"}', value: 1}
          - {labels: '{alertname="SkeinGroupsParked",kind="parked_groups",subject="transport",name="bad"}', value: 1}
          - {labels: '{alertname="SkeinJobsFailing",queue="bad"}', value: 1}
          - {labels: '{alertname="SkeinMessagesFailing",transport="bad"}', value: 1}
      - expr: sum by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="SkeinMetricsMissing"}', value: 1}

  # Short incidents raise alerts, which end by themselves.
  - interval: 1m
    input_series:
      - {series: 'skein_workers{state="alive"}', values: 1+0x120}
      - {series: 'skein_jobs_dropped_total{queue="bad burst"}', values: 0+0x29 7800+0x90}
      - {series: 'skein_findings{kind="dropped_jobs",severity="warning",subject="queue",name="bad burst"}', values: _x30 1+0x59}
      - {series: 'skein_jobs_dropped_total{queue="bad start"}', values: _x30 5+0x90}
      - {series: 'skein_findings{kind="dropped_jobs",severity="warning",subject="queue",name="bad start"}', values: _x30 1+0x59}
      - {series: 'skein_jobs_dropped_total{queue="bad lifted"}', values: 0+0x29 1 stale}
      - {series: 'skein_dead_letters_dropped_total{queue="bad letters"}', values: 0+0x29 1+0x90}
      - {series: 'skein_jobs_dropped_total{queue="long ago"}', values: 9+0x120}
      - {series: 'skein_findings{kind="dropped_jobs",severity="note",subject="queue",name="long ago"}', values: 1+0x120}
      - {series: 'skein_findings{kind="queue_full",severity="warning",subject="queue",name="bad"}', values: _x30 1 stale 1 stale 1 stale}
      - {series: 'skein_findings{kind="queue_full",severity="warning",subject="queue",name="once"}', values: _x30 1 stale}
    promql_expr_test:
      - expr: sum without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="SkeinJobsDropped",queue="bad burst"}', value: 1}
          - {labels: '{alertname="SkeinJobsDropped",queue="bad start"}', value: 1}
          - {labels: '{alertname="SkeinJobsDropped",queue="bad lifted"}', value: 1}
          - {labels: '{alertname="SkeinJobsDropped",queue="bad letters"}', value: 1}
          - {labels: '{alertname="SkeinQueueOftenFull",kind="queue_full",subject="queue",name="bad"}', value: 1}
      - {expr: ALERTS, eval_time: 110m, exp_samples: []}
