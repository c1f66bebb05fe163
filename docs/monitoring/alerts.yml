# The annotation "action" says what to do when an alert fires. Adapt the limits to your service.
# promtool test rules alerts_test.yml tests the rules.

groups:
  - name: processes
    rules:
      - alert: JubatusDown
        expr: up{job="jubatus"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: >-
            Look at the process's log and machine. An agent restarts servers that have crashed, but not those that
            hang. If you have removed the process or a machine, delete that machine's agent from Prometheus's
            configuration, because Prometheus keeps the last targets of an agent that does not answer.

      - alert: JubatusNoTargets
        expr: absent(up{job="jubatus"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus finds no process of Jubatus, so no other alert can fire
          action: >-
            The log of Prometheus says why it cannot read /targets. Its token may have expired, or the agents that its
            configuration lists may be down.

      # A process that has ended also disappears from /targets, so there is no "up" of it.
      - alert: JubatusGone
        expr: up{job="jubatus"} offset 10m unless up{job="jubatus"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has left its cluster"
          action: >-
            Nothing, if you have stopped the process. Otherwise start it again; the log shows why it ended. The alert
            ends after ten minutes.

      - alert: JubatusNotReady
        expr: jubatus_ready == 0 unless jubatus_withdrawn == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} runs, but gets no calls from proxies"
          action: >-
            A server is copying the model of another one, or has missed a MIX. The log says what it waits for. An
            agent or a server may also have no coordination service.

      - alert: JubatusGivenUp
        expr: jubatus_agent_children{state="failed"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The agent {{ $labels.instance }} has {{ $value }} servers that crashed too often"
          action: >-
            Remove the cause that jubatus cluster check or the agent's log names. The agent tries the servers of
            jubatus model again every minute. Start other servers again as you first did.

      - alert: JubatusMemory
        expr: |
          sum by (machine) (label_replace(process_resident_memory_bytes{job="jubatus"}, "machine", "$1", "instance", "(.*):.*"))
          / max by (machine) (label_replace(jubatus_memory_limit_bytes, "machine", "$1", "instance", "(.*):.*"))
          > 0.85
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Jubatus uses {{ $value | humanizePercentage }} of the memory of {{ $labels.machine }}"
          action: >-
            The model grows. Limit it with an unlearner, or use a machine with more memory, before the system kills
            the server.

  - name: machines
    rules:
      - alert: JubatusWithdrawn
        expr: jubatus_withdrawn == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot do its work, and has withdrawn from its model"
          action: >-
            Remove the cause that jubatus cluster check names, and the server returns by itself. Meanwhile, the other
            servers answer.

      - alert: JubatusPeersUnreachable
        expr: jubatus_unreachable_peers > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $value }} other servers of its model"
          action: >-
            jubatus cluster check names their addresses and the errors. Check the network and the firewalls between
            these machines.

      - alert: JubatusDiskHung
        expr: jubatus_disk_hung == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Writes to the disk of {{ $labels.instance }} hang"
          action: >-
            Repair the disk or the network volume of the server's state directory, or stop its machine.

      - alert: JubatusOpenFiles
        expr: process_open_fds{job="jubatus"} / process_max_fds >= 0.9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has reached {{ $value | humanizePercentage }} of its limit of open files"
          action: >-
            Look for clients that leave connections open, or raise the limit (ulimit -n, or LimitNOFILE for systemd) and
            restart the process.

      - alert: JubatusClock
        expr: abs(jubatus_clock_timestamp_seconds - timestamp(jubatus_clock_timestamp_seconds)) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from that of Prometheus by {{ $value | humanizeDuration }}"
          action: >-
            Synchronize the clocks, as with NTP. Until then, an older update of a row can undo a newer one.

  - name: calls
    rules:
      - alert: JubatusCallsFail
        expr: |
          sum by (instance, kind, type, cluster) (rate(jubatus_rpc_calls_total{code="failed"}[5m]))
          / sum by (instance, kind, type, cluster) (rate(jubatus_rpc_calls_total[5m]))
          > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.instance }} fail"
          action: >-
            The log has the errors. jubatus_rpc_calls_total shows which methods fail.

      - alert: JubatusFault
        expr: increase(jubatus_rpc_panics_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A call has met a fault in {{ $labels.instance }}"
          action: >-
            The log describes the fault with the word panic. The server continues, but please report it.

      # Methods that are slow with large models, or that wait for processes, do not count.
      - alert: JubatusSlow
        expr: |
          histogram_quantile(0.99, sum by (instance, kind, type, cluster, method, le) (rate(
            jubatus_rpc_call_duration_seconds_bucket{method!~"save|load|do_mix|get_diff|put_diff|get_model|pull|push|start|stop|stop_server|restart_server"}[5m]
          ))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "1 % of the calls of {{ $labels.method }} at {{ $labels.instance }} take {{ $value | humanizeDuration }} or more"
          action: >-
            If all methods are slow, the machine is busy: add servers. If one is, look at the size of the model and of
            the calls.

      - alert: JubatusNotLearning
        expr: jubatus_journal_failing > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} learns nothing, because it cannot write to its disk"
          action: >-
            The server's disk is full or broken: the log and state_error in get_status have the error. Queries work,
            and learning continues when there is space.

      - alert: JubatusSingleCopy
        expr: jubatus_single_copy > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} answers updates that no other machine has stored"
          action: >-
            The loss of its disk would lose them. Start a server of the model on another machine. Silence this for a
            trial on one machine, or if you have chosen --copies 1.

      - alert: JubatusHolderFailing
        expr: jubatus_holder_failing > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses updates, because no other machine stores their second copy"
          action: >-
            holder_error in get_status has the cause. Repair the network, or start a server of the model on another
            machine. Queries work, and updates continue by themselves.

      - alert: JubatusUnreachable
        expr: sum by (instance, type) (jubatus_proxy_backends{condition!="healthy"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The proxy {{ $labels.instance }} cannot call {{ $value }} servers"
          action: >-
            Servers have stopped without leaving the cluster, or the network between the proxy and them is
            interrupted.

  - name: sharing
    rules:
      - alert: JubatusNotMixing
        expr: min_over_time(jubatus_mix_unshared_examples[5m]) > 0 and increase(jubatus_mix_rounds_total[5m]) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} learns, but has not shared anything for more than five minutes"
          action: >-
            Look for mix in the logs. Without a coordination service there is no MIX. With a long --interval_sec,
            raise the limits of the rule.

      - alert: JubatusSharingSlowly
        expr: max_over_time(jubatus_mix_unshared_age_seconds[5m]) > 30
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Updates of {{ $labels.instance }} keep waiting more than 30 seconds until they are shared"
          action: >-
            Run jubatus cluster check. With a long --interval_sec, raise the limit of the rule.

      - alert: JubatusLeftOut
        expr: sum by (type, cluster) (increase(jubatus_mix_left_out_total[10m])) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Servers of {{ $labels.type }}/{{ $labels.cluster }} are missing in MIX rounds"
          action: >-
            The logs say which servers do not answer, or have sent something that is not valid. What they learn is
            shared later.

      - alert: JubatusSessionLost
        expr: jubatus_session_valid == 0 or increase(jubatus_sessions_lost_total[1h]) > 2
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} loses its connection to the coordination service"
          action: >-
            Run jubatus cluster check. A machine that is overloaded or cut off loses its session, too.

      # One more failure stops the coordination service: only a majority of the members is left.
      - alert: JubatusNoMargin
        expr: |
          sum by (job) (jubatus_ensemble_hosted) <= floor(max by (job) (jubatus_ensemble_members) / 2) + 1
          and max by (job) (jubatus_ensemble_members) > 2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Only {{ $value }} members of the coordination service run; none of them may fail"
          action: >-
            Run jubatus cluster check, and bring the missing machine back or replace it.

      - alert: JubatusSinglePointOfFailure
        expr: max by (job, model, cost) (jubatus_single_point_of_failure) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The failure of one machine would cost the {{ $labels.cost }} {{ $labels.model }}"
          action: >-
            jubatus cluster check names the machine and the remedy. Give a model three servers with jubatus model scale,
            and coordination a third machine. Rows need all machines running. The keys of stat always have a
            single copy: schedule backups, and silence this alert for that model.

      - alert: JubatusClientExpiry
        expr: abs(max by (job, credential, name) (jubatus_client_expiry_timestamp_seconds) - time()) < 14 * 24 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.credential }} of the client {{ $labels.name }} expires within two weeks, or has expired"
          action: >-
            jubatus cluster check shows the date. Renew a certificate with jubatus cert issue under the same name. Replace
            a token with a new one, and remove the old one.

      - alert: JubatusCertificate
        expr: jubatus_certificate_expiry_timestamp_seconds - time() < 7 * 24 * 3600
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}, and was not renewed"
          action: >-
            See in the log of jubatus up on that machine why the certificate was not renewed, and run jubatus cluster
            check.

  - name: quality
    rules:
      # An idle server keeps its last accuracy, so each server counts by its recent examples.
      - alert: JubatusWorse
        expr: |
          sum by (type, cluster) (jubatus_quality_accuracy * rate(jubatus_quality_evaluated_total[20m]))
          / sum by (type, cluster) (rate(jubatus_quality_evaluated_total[20m]) > 0 and jubatus_quality_accuracy)
          < 0.9 * avg_over_time((
            sum by (type, cluster) (jubatus_quality_accuracy * rate(jubatus_quality_evaluated_total[20m]))
            / sum by (type, cluster) (rate(jubatus_quality_evaluated_total[20m]) > 0 and jubatus_quality_accuracy)
          )[1d:5m])
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The accuracy of {{ $labels.type }}/{{ $labels.cluster }} has fallen to {{ $value | humanizePercentage }}"
          action: >-
            Look at what has changed in the data, and at the latest mistakes in get_evaluation. A client may send
            wrong labels.

      - alert: JubatusDrift
        expr: sum by (type, cluster) (increase(jubatus_quality_drifts_total[1h])) > 0
        labels: {severity: info}
        annotations:
          summary: "The data of {{ $labels.type }}/{{ $labels.cluster }} have changed"
          action: >-
            Look at what has changed in the data, and at the latest mistakes in get_evaluation. A server usually
            learns new data by itself; its accuracy shows whether it does.

      - alert: JubatusLabelShift
        expr: sum by (type, cluster) (increase(jubatus_quality_label_shifts_total[1h])) > 0
        labels: {severity: info}
        annotations:
          summary: "The shares of the labels of {{ $labels.type }}/{{ $labels.cluster }} have jumped"
          action: >-
            The server's log names the label, and the last version before the jump. If a backfill has made the model
            favor that label, roll back to that version.

      - alert: JubatusQuerySkew
        expr: max by (type, cluster, column, cause) (jubatus_query_skew) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Queries to {{ $labels.type }}/{{ $labels.cluster }} differ from its examples in the column {{ $labels.column }}: {{ $labels.cause }}"
          action: >-
            The page and get_columns describe both sides. Correct the caller, or train the model with data like its queries.

  - name: kafka
    rules:
      - alert: JubatusKafkaLag
        expr: |
          sum by (group, topic) (jubatus_kafka_lag_records) > 1000
          and sum by (group, topic) (jubatus_kafka_lag_records) > 300 * sum by (group, topic) (rate(jubatus_kafka_records_total[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The group {{ $labels.group }} is {{ $value }} records behind in {{ $labels.topic }}, more than it processes in five minutes"
          action: >-
            Add consumers, up to the number of partitions, or servers if these are busy. Records that retention deletes
            before they are read are lost.

      - alert: JubatusKafkaPaused
        expr: jubatus_kafka_ready == 0 unless jubatus_kafka_outcomes_silent == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The consumer {{ $labels.instance }} processes no records of {{ $labels.topic }}"
          action: >-
            Its log and /readyz say whether it waits for its server or for the brokers, and then continues by itself, or
            whether it rejects all records.

      - alert: JubatusKafkaOutcomesSilent
        expr: jubatus_kafka_outcomes_silent == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The consumer {{ $labels.instance }} holds back the events of {{ $labels.topic }}, because their outcomes have stopped"
          action: >-
            Repair the producer of the outcomes, and the consumer continues by itself. If these events really had no outcomes,
            restart it with --ignore_silence.

      - alert: JubatusKafkaOutcomesUnused
        expr: |
          sum by (group, topic) (rate(jubatus_kafka_early_outcomes_total[15m]))
          + max by (group, topic) (rate(jubatus_kafka_missed_outcomes_total[15m]) + rate(jubatus_kafka_unusable_outcomes_total[15m]))
          > 0.02 * sum by (group, topic) (rate(jubatus_kafka_joined_outcomes_total[15m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The group {{ $labels.group }} learns events of {{ $labels.topic }} without their outcomes"
          action: >-
            The log says whether the outcomes are early, late or unusable. Correct the producer, --time or --within, and then
            roll the model back, so that it learns these events again.

      - alert: JubatusKafkaRejects
        expr: |
          sum by (group, topic) (rate(jubatus_kafka_rejected_records_total[5m]))
          > 0.01 * sum by (group, topic) (rate(jubatus_kafka_records_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The group {{ $labels.group }} rejects more than 1 % of the records of {{ $labels.topic }}"
          action: >-
            The log has the reasons, as do the headers in the topic of --rejected. A producer may have changed its format.
