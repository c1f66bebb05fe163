# Each test has metrics, one value a minute, and the alerts that fire because of them.
# "1+2x30" is 1, 3, 5, … and "_x30" is no value for 30 minutes.

rule_files:
  - alerts.yml

evaluation_interval: 1m

tests:
  - name: all is well
    interval: 1m
    input_series:
      - {series: 'up{job="jubatus", instance="10.0.0.1:9199"}', values: 1x30}
      - {series: 'jubatus_ready{instance="10.0.0.1:9199"}', values: 1x30}
      - {series: 'jubatus_agent_children{instance="10.0.0.1:9198", state="failed"}', values: 0x30}
      - {series: 'process_resident_memory_bytes{job="jubatus", instance="10.0.0.1:9199"}', values: 500x30}
      - {series: 'process_resident_memory_bytes{job="jubatus", instance="10.0.0.2:9199"}', values: 500x30}
      - {series: 'jubatus_memory_limit_bytes{instance="10.0.0.1:9199"}', values: 1000x30}
      - {series: 'jubatus_memory_limit_bytes{instance="10.0.0.2:9199"}', values: 1000x30}
      - {series: 'jubatus_rpc_calls_total{code="ok"}', values: 0+990x30}
      - {series: 'jubatus_rpc_calls_total{code="failed"}', values: 0+10x30}
      - {series: 'jubatus_rpc_panics_total', values: 0x30}
      - {series: 'jubatus_journal_failing', values: 0x30}
      - {series: 'jubatus_single_copy', values: 0x10 1x2 0x18}
      - {series: 'jubatus_rpc_call_duration_seconds_bucket{method="train", le="0.5"}', values: 0+60x30}
      - {series: 'jubatus_rpc_call_duration_seconds_bucket{method="train", le="+Inf"}', values: 0+60x30}
      - {series: 'jubatus_rpc_call_duration_seconds_bucket{method="save", le="0.5"}', values: 0x30}
      - {series: 'jubatus_rpc_call_duration_seconds_bucket{method="save", le="16"}', values: 0+1x30}
      - {series: 'jubatus_rpc_call_duration_seconds_bucket{method="save", le="+Inf"}', values: 0+1x30}
      - {series: 'jubatus_proxy_backends{condition="healthy"}', values: 3x30}
      - {series: 'jubatus_proxy_backends{condition="unreachable"}', values: 0x30}
      - {series: 'jubatus_mix_unshared_examples{instance="learns"}', values: 100x30}
      - {series: 'jubatus_mix_rounds_total{instance="learns"}', values: 0+4x30}
      - {series: 'jubatus_mix_unshared_examples{instance="has nothing to share"}', values: 0x30}
      - {series: 'jubatus_mix_rounds_total{instance="has nothing to share"}', values: 9x30}
      - {series: 'jubatus_mix_unshared_age_seconds', values: 16x20 45 1x9}
      - {series: 'jubatus_mix_left_out_total', values: 0x30}
      - {series: 'jubatus_session_valid', values: 1x30}
      - {series: 'jubatus_sessions_lost_total', values: 0 1x29}
      - {series: 'jubatus_ensemble_hosted{job="jubatus", instance="a"}', values: 1x30}
      - {series: 'jubatus_ensemble_hosted{job="jubatus", instance="b"}', values: 1x30}
      - {series: 'jubatus_ensemble_hosted{job="jubatus", instance="c"}', values: 1x30}
      - {series: 'jubatus_ensemble_members{job="jubatus", instance="a"}', values: 3x30}
      - {series: 'jubatus_ensemble_hosted{job="one machine"}', values: 1x30}
      - {series: 'jubatus_ensemble_members{job="one machine"}', values: 1x30}
      - {series: 'jubatus_quality_accuracy', values: 0.9x15 0.85x15}
      - {series: 'jubatus_quality_evaluated_total', values: 0+100x30}
      - {series: 'jubatus_quality_drifts_total', values: 2x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 25m, exp_samples: []}

  - name: a server does not answer
    interval: 1m
    input_series:
      - {series: 'up{job="jubatus"}', values: 1x9 0x20}
    promql_expr_test:
      - {expr: &fires 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusDown"}', value: 1}]}

  - name: discovery finds no process
    interval: 1m
    input_series: []
    promql_expr_test:
      - {expr: *fires, eval_time: 6m, exp_samples: [{labels: '{alertname="JubatusNoTargets"}', value: 1}]}

  - name: a server has ended
    interval: 1m
    input_series:
      - {series: 'up{job="jubatus", instance="a"}', values: 1x20 _x10}
      - {series: 'up{job="jubatus", instance="b"}', values: 1x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 28m, exp_samples: [{labels: '{alertname="JubatusGone"}', value: 1}]}

  - name: a server is not active
    interval: 1m
    input_series:
      - &up {series: 'up{job="jubatus", instance="any"}', values: 1x660}
      - {series: 'jubatus_ready', values: 0x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusNotReady"}', value: 1}]}

  - name: an agent has given up a server
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_agent_children{state="failed"}', values: 0x10 1x20}
      - {series: 'jubatus_agent_children{state="running"}', values: 2x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusGivenUp"}', value: 1}]}

  - name: two servers need most of a machine's memory
    interval: 1m
    input_series:
      - *up
      - {series: 'process_resident_memory_bytes{job="jubatus", instance="10.0.0.1:9199"}', values: 450x30}
      - {series: 'process_resident_memory_bytes{job="jubatus", instance="10.0.0.1:9200"}', values: 450x30}
      - {series: 'jubatus_memory_limit_bytes{instance="10.0.0.1:9199"}', values: 1000x30}
      - {series: 'jubatus_memory_limit_bytes{instance="10.0.0.1:9200"}', values: 1000x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusMemory"}', value: 1}]}

  - name: every tenth call fails
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_rpc_calls_total{code="ok"}', values: 0+900x30}
      - {series: 'jubatus_rpc_calls_total{code="failed"}', values: 0+100x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusCallsFail"}', value: 1}]}

  - name: a call has met a fault
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_rpc_panics_total', values: 0x10 1x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusFault"}', value: 1}]}

  - name: a disk is full
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_journal_failing', values: 0x10 1x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusNotLearning"}', value: 1}]}

  - name: no other machine stores a server's updates
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_single_copy', values: 0x10 1x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusSingleCopy"}', value: 1}]}

  - name: a server finds no holder
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_holder_failing', values: 0x10 1x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusHolderFailing"}', value: 1}]}

  - name: some calls take seconds
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_rpc_call_duration_seconds_bucket{method="classify", le="1"}', values: 0+95x30}
      - {series: 'jubatus_rpc_call_duration_seconds_bucket{method="classify", le="4"}', values: 0+100x30}
      - {series: 'jubatus_rpc_call_duration_seconds_bucket{method="classify", le="+Inf"}', values: 0+100x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusSlow"}', value: 1}]}

  - name: a proxy cannot reach a server
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_proxy_backends{condition="unreachable"}', values: 1x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusUnreachable"}', value: 1}]}

  - name: a server learns and shares nothing
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_mix_unshared_examples', values: 5+9x30}
      - {series: 'jubatus_mix_rounds_total', values: 9x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusNotMixing"}', value: 1}]}

  - name: a server shares late
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_mix_unshared_age_seconds', values: '0+20x2 0+20x2 0+20x2 0+20x2 0+20x2 0+20x2 0+20x2 0+20x2 0+20x2 0+20x2'}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusSharingSlowly"}', value: 1}]}

  - name: a server is missing in every MIX
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_mix_left_out_total', values: 0+1x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusLeftOut"}', value: 1}]}

  - name: a session is lost
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_session_valid', values: 1x10 0x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusSessionLost"}', value: 1}]}

  - name: one of three members is missing
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_ensemble_hosted{instance="a"}', values: 1x30}
      - {series: 'jubatus_ensemble_hosted{instance="b"}', values: 1x30}
      - {series: 'jubatus_ensemble_members{instance="a"}', values: 3x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusNoMargin"}', value: 1}]}

  - name: a certificate expires
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_certificate_expiry_timestamp_seconds', values: 604860x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusCertificate"}', value: 1}]}

  - name: the accuracy falls
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_quality_accuracy', values: 0.9x600 0.6x60}
      - {series: 'jubatus_quality_evaluated_total', values: 0+100x660}
    promql_expr_test:
      - {expr: *fires, eval_time: 650m, exp_samples: [{labels: '{alertname="JubatusWorse"}', value: 1}]}

  - name: the accuracy falls beside idle servers, and after a pause
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_quality_accuracy{instance="learns"}', values: 0.9x600 0.75x60}
      - {series: 'jubatus_quality_evaluated_total{instance="learns"}', values: 0+100x300 30000x100 30000+100x260}
      - {series: 'jubatus_quality_accuracy{instance="idle"}', values: 0.9x660}
      - {series: 'jubatus_quality_evaluated_total{instance="idle"}', values: 500x660}
      - {series: 'jubatus_quality_accuracy{instance="also idle"}', values: 0.9x660}
      - {series: 'jubatus_quality_evaluated_total{instance="also idle"}', values: 500x660}
    promql_expr_test:
      - {expr: *fires, eval_time: 650m, exp_samples: [{labels: '{alertname="JubatusWorse"}', value: 1}]}

  - name: a server becomes idle with a bad accuracy, and the next one is good
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_quality_accuracy{instance="first"}', values: 0.9x599 0.5x60}
      - {series: 'jubatus_quality_evaluated_total{instance="first"}', values: 0+100x600 60000x60}
      - {series: 'jubatus_quality_accuracy{instance="next"}', values: _x600 0.9x60}
      - {series: 'jubatus_quality_evaluated_total{instance="next"}', values: 0x600 0+100x60}
    promql_expr_test:
      - {expr: *fires, eval_time: 650m, exp_samples: []}

  - name: the data have changed
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_quality_drifts_total', values: 0x10 1x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusDrift"}', value: 1}]}

  - name: the shares of the labels have jumped
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_quality_label_shifts_total', values: 0x10 1x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusLabelShift"}', value: 1}]}

  - name: queries differ from the examples
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_query_skew{column="price", cause="range"}', values: 1x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusQuerySkew"}', value: 1}]}

  - name: one group is far behind, and a fast one has the same lag
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_kafka_lag_records{group="slow"}', values: 5000x30}
      - {series: 'jubatus_kafka_records_total{group="slow"}', values: 0+100x30}
      - {series: 'jubatus_kafka_lag_records{group="fast"}', values: 5000x30}
      - {series: 'jubatus_kafka_records_total{group="fast"}', values: 0+60000x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusKafkaLag"}', value: 1}]}

  - name: a consumer waits
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_kafka_ready', values: 1x10 0x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusKafkaPaused"}', value: 1}]}

  - name: the outcomes fall silent
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_kafka_ready', values: 1x10 0x20}
      - {series: 'jubatus_kafka_outcomes_silent', values: 0x10 1x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusKafkaOutcomesSilent"}', value: 1}]}

  - name: many outcomes precede their events
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_kafka_joined_outcomes_total', values: 0+100x30}
      - {series: 'jubatus_kafka_early_outcomes_total', values: 0+10x30}
      - {series: 'jubatus_kafka_missed_outcomes_total', values: 0x30}
      - {series: 'jubatus_kafka_unusable_outcomes_total', values: 0x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusKafkaOutcomesUnused"}', value: 1}]}

  - name: a consumer rejects many records
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_kafka_records_total', values: 0+100x30}
      - {series: 'jubatus_kafka_rejected_records_total', values: 0+5x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusKafkaRejects"}', value: 1}]}

  - name: a token expires tomorrow, and a certificate is renewed
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_client_expiry_timestamp_seconds{instance="a", credential="token", name="shop"}', values: 86400x30}
      - {series: 'jubatus_client_expiry_timestamp_seconds{instance="b", credential="token", name="shop"}', values: 86400x30}
      - {series: 'jubatus_client_expiry_timestamp_seconds{instance="a", credential="certificate", name="billing"}', values: 86400x10 31536000x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusClientExpiry"}', value: 1}]}

  - name: two agents report a model with a single copy, and rows that move for a while
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_single_point_of_failure{instance="a", model="classifier/mail", cost="model"}', values: 1x30}
      - {series: 'jubatus_single_point_of_failure{instance="b", model="classifier/mail", cost="model"}', values: 1x30}
      - {series: 'jubatus_single_point_of_failure{instance="a", model="graph/roads", cost="rows"}', values: _x20 1x10}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusSinglePointOfFailure"}', value: 1}]}

  - name: a server has withdrawn
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_withdrawn', values: 0x10 1x20}
      - {series: 'jubatus_ready', values: 1x10 0x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusWithdrawn"}', value: 1}]}

  - name: one server stays cut off, and the peer of another restarts
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_unreachable_peers{instance="a"}', values: 0x10 2x20}
      - {series: 'jubatus_unreachable_peers{instance="b"}', values: 0x24 1 0x5}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusPeersUnreachable"}', value: 1}]}

  - name: a disk hangs
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_disk_hung', values: 0x10 1x20}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusDiskHung"}', value: 1}]}

  - name: one of two processes lacks files
    interval: 1m
    input_series:
      - *up
      - {series: 'process_open_fds{job="jubatus", instance="a"}', values: 1000x30}
      - {series: 'process_open_fds{job="jubatus", instance="b"}', values: 800x30}
      - {series: 'process_max_fds{job="jubatus", instance="a"}', values: 1024x30}
      - {series: 'process_max_fds{job="jubatus", instance="b"}', values: 1024x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusOpenFiles"}', value: 1}]}

  - name: one of two clocks is ten minutes ahead
    interval: 1m
    input_series:
      - *up
      - {series: 'jubatus_clock_timestamp_seconds{instance="a"}', values: 1+60x30}
      - {series: 'jubatus_clock_timestamp_seconds{instance="b"}', values: 600+60x30}
    promql_expr_test:
      - {expr: *fires, eval_time: 25m, exp_samples: [{labels: '{alertname="JubatusClock"}', value: 1}]}
