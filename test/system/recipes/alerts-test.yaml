# For `promtool test rules`. In each test, the alert fires for peer a, and not for peer b.
rule_files: [../../../examples/monitoring/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - series: lockmesh_voters_voting{peer="a"}
        values: '1+0x20'
      - series: lockmesh_voters_voting{peer="b"}
        values: '2+0x18 1 2'
      - series: lockmesh_voters_needed{peer="a"}
        values: '2+0x20'
      - series: lockmesh_voters_needed{peer="b"}
        values: '2+0x20'
      - series: lockmesh_voters_voting{peer="closed"}
        values: '2 2 stale'
      - series: lockmesh_voters_needed{peer="closed"}
        values: '2+0x20'
    alert_rule_test:
      - alertname: LockmeshNoQuorum
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, severity: critical }
            exp_annotations:
              summary: a has no quorum and cannot acquire locks.
              description: >-
                Run npx lockmesh status to see which voters are missing or why a mesh cannot form.
                If /livez is failing, restart this peer.

  - interval: 1m
    input_series:
      - series: lockmesh_founded_timestamp_seconds{mesh="a",peer="old"}
        values: '100+0x20'
      - series: lockmesh_founded_timestamp_seconds{mesh="a",peer="new"}
        values: '200+0x20'
      - series: lockmesh_founded_timestamp_seconds{mesh="b",peer="old"}
        values: '100+0x20'
      - series: lockmesh_founded_timestamp_seconds{mesh="b",peer="new"}
        values: '200+0x20'
      - series: lockmesh_ready{mesh="a",peer="old"}
        values: '1+0x20'
      - series: lockmesh_ready{mesh="a",peer="new"}
        values: '1+0x20'
      - series: lockmesh_ready{mesh="b",peer="old"}
        values: '0+0x20'
      - series: lockmesh_ready{mesh="b",peer="new"}
        values: '1+0x20'
    alert_rule_test:
      - alertname: LockmeshTwoMeshes
        eval_time: 19m
        exp_alerts:
          - exp_labels: { mesh: a, severity: critical }
            exp_annotations:
              summary: Split brain in mesh a. A lock can have two holders.
              description: >-
                Run npx lockmesh doctor with --discover. Check that all instances use the same
                discovery source and that it lists all of them. Separate services must use different
                mesh names.

  - interval: 1m
    input_series:
      - series: lockmesh_voter_voting{peer="a",voter="c"}
        values: '0+0x20'
      - series: lockmesh_voter_voting{peer="b",voter="c"}
        values: '1+0x16 0+0x3'
    alert_rule_test:
      - alertname: LockmeshVoterMissing
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, voter: c, severity: warning }
            exp_annotations:
              summary: a is not receiving votes from c.
              description: Run npx lockmesh doctor. Do not stop any other voter.

  - interval: 1m
    input_series:
      - series: lockmesh_voters_needed{peer="a"}
        values: '1+0x20'
      - series: lockmesh_links{peer="a"}
        values: '2+0x20'
      - series: lockmesh_discovery_failing{peer="a",source="dns"}
        values: '0+0x20'
      - series: lockmesh_voters_needed{peer="b"}
        values: '2+0x16 1+0x3'
      - series: lockmesh_links{peer="b"}
        values: '2+0x20'
      - series: lockmesh_discovery_failing{peer="b",source="dns"}
        values: '0+0x20'
      - series: lockmesh_voters_needed{peer="pair"}
        values: '1+0x20'
      - series: lockmesh_links{peer="pair"}
        values: '1+0x20'
      - series: lockmesh_discovery_failing{peer="pair",source="dns"}
        values: '0+0x20'
      - series: lockmesh_voters_needed{peer="single-host"}
        values: '1+0x20'
      - series: lockmesh_links{peer="single-host"}
        values: '2+0x20'
      - series: lockmesh_discovery_failing{peer="single-host",source="directory"}
        values: '0+0x20'
      - series: lockmesh_voters_needed{peer="fixed"}
        values: '1+0x20'
      - series: lockmesh_links{peer="fixed"}
        values: '2+0x20'
    alert_rule_test:
      - alertname: LockmeshOneVoter
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, severity: warning }
            exp_annotations:
              summary: a is the only voter in a mesh of three or more peers.
              description: >-
                Run npx lockmesh doctor. Check that discovery lists every instance, and that the
                peer port is open on every host.

  - interval: 1m
    input_series:
      - series: lockmesh_discovery_failing{peer="a",source="dns"}
        values: '0+0x17 1 1 0'
      - series: lockmesh_discovery_failing{peer="b",source="dns"}
        values: '0+0x18 1 0'
    alert_rule_test:
      - alertname: LockmeshDiscoveryFailing
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, source: dns, severity: warning }
            exp_annotations:
              summary: a cannot read its discovery source.
              description: Postpone deployments, and search the logs for no-list.
      - alertname: LockmeshDiscoveryFailing
        eval_time: 20m

  - interval: 1m
    input_series:
      - series: lockmesh_losses_total{peer="a",reason="lease"}
        values: '0+0x15 1+0x4'
      - series: lockmesh_losses_total{peer="b",reason="lease"}
        values: '0 1+0x19'
      - series: lockmesh_losses_total{peer="b",reason="stolen"}
        values: '0+1x20'
    alert_rule_test:
      - alertname: LockmeshLocksLost
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, reason: lease, severity: warning }
            exp_annotations:
              summary: a lost locks (lease).
              description: Check the interrupted work. Run npx lockmesh doctor.

  - interval: 1m
    input_series:
      - series: lockmesh_failures_total{peer="a",reason="timeout"}
        values: '0+1x20'
      - series: lockmesh_failures_total{peer="b",reason="timeout"}
        values: '0+4x20'
      - series: lockmesh_failures_total{peer="b",reason="busy"}
        values: '0+99x20'
      - series: lockmesh_grants_total{peer="a"}
        values: '0+0x20'
      - series: lockmesh_grants_total{peer="b"}
        values: '0+100x20'
    alert_rule_test:
      - alertname: LockmeshClaimsFail
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, severity: warning }
            exp_annotations:
              summary: Many lock requests on a are failing.
              description: Check the reasons in lockmesh_failures_total. Run npx lockmesh locks.

  - interval: 1m
    input_series:
      - series: lockmesh_longest_wait_seconds{peer="a"}
        values: '0+60x20'
      - series: lockmesh_longest_wait_seconds{peer="b"}
        values: '590+0x20'
    alert_rule_test:
      - alertname: LockmeshLongWait
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, severity: warning }
            exp_annotations:
              summary: A call on a has been waiting for a lock for over 10 minutes.
              description: Run npx lockmesh locks and check the holder.

  # In the minutes 20 to 22, the peer new replaces the peer old. The peer cut has no quorum.
  - interval: 1m
    input_series:
      - series: lockmesh_ready{peer="old"}
        values: '1+0x19 stale'
      - series: lockmesh_ready{peer="new"}
        values: '_x23 1+0x20'
      - series: lockmesh_ready{peer="cut"}
        values: '0+0x40'
      # a stops at the deploy. b misses the fires of the deploy, and goes on.
      - series: lockmesh_job_last_start_timestamp_seconds{peer="old",job_name="a"}
        values: '0+60x19 stale'
      - series: lockmesh_job_last_start_timestamp_seconds{peer="new",job_name="a"}
        values: '_x23 1140+0x20'
      - series: lockmesh_job_interval_seconds{peer="old",job_name="a"}
        values: '60+0x19 stale'
      - series: lockmesh_job_interval_seconds{peer="new",job_name="a"}
        values: '_x23 60+0x20'
      - series: lockmesh_job_last_start_timestamp_seconds{peer="old",job_name="b"}
        values: '0+60x19 stale'
      - series: lockmesh_job_last_start_timestamp_seconds{peer="new",job_name="b"}
        values: '_x23 1140+0x1 1500+60x18'
      - series: lockmesh_job_interval_seconds{peer="old",job_name="b"}
        values: '60+0x19 stale'
      - series: lockmesh_job_interval_seconds{peer="new",job_name="b"}
        values: '_x23 60+0x20'
      # A name that ran once, an hourly job, and an old run that only the cut peer lists.
      - series: lockmesh_job_last_start_timestamp_seconds{peer="new",job_name="once"}
        values: '_x23 0+0x20'
      - series: lockmesh_job_last_start_timestamp_seconds{peer="new",job_name="hourly"}
        values: '_x23 0+0x20'
      - series: lockmesh_job_interval_seconds{peer="new",job_name="hourly"}
        values: '_x23 3600+0x20'
      - series: lockmesh_job_last_start_timestamp_seconds{peer="cut",job_name="missed"}
        values: '0+0x40'
      - series: lockmesh_job_interval_seconds{peer="cut",job_name="missed"}
        values: '60+0x40'
    alert_rule_test:
      - alertname: LockmeshJobStopped
        eval_time: 25m
        exp_alerts: []
      - alertname: LockmeshJobStopped
        eval_time: 39m
        exp_alerts:
          - exp_labels: { job_name: a, severity: warning }
            exp_annotations:
              summary: The job a last started 20m 0s ago.
              description: >-
                Run npx lockmesh jobs. Check that the instances still schedule the job, and that its
                last run is not stuck. If you have removed the job, silence this alert.

  - interval: 1m
    input_series:
      - series: lockmesh_ready{peer="a"}
        values: '1+0x40'
      - series: lockmesh_ready{peer="cut"}
        values: '0+0x40'
      - series: lockmesh_job_next_timestamp_seconds{peer="a",job_name="stopped"}
        values: '60+0x40'
      - series: lockmesh_job_last_start_timestamp_seconds{peer="a",job_name="stopped"}
        values: '0+0x40'
      - series: lockmesh_job_interval_seconds{peer="a",job_name="stopped"}
        values: '60+0x40'
      - series: lockmesh_job_next_timestamp_seconds{peer="a",job_name="late"}
        values: '60+0x5 3660+0x34'
      - series: lockmesh_job_next_timestamp_seconds{peer="cut",job_name="missed"}
        values: '60+0x40'
      - series: lockmesh_job_failed{peer="cut",job_name="missed"}
        values: '1+0x40'
      - series: lockmesh_job_failed{peer="a",job_name="mended"}
        values: '0+0x40'
      - series: lockmesh_job_failed{peer="a",job_name="broken"}
        values: '0 1 0 1 0+0x36'
    alert_rule_test:
      - alertname: LockmeshJobStopped
        eval_time: 20m
        exp_alerts: []
      - alertname: LockmeshJobOverdue
        eval_time: 6m
        exp_alerts: []
      - alertname: LockmeshJobOverdue
        eval_time: 9m
        exp_alerts:
          - exp_labels: { job_name: stopped, severity: warning }
            exp_annotations:
              summary: The job stopped was due 8m 0s ago.
              description: Run npx lockmesh jobs NAME.
      - alertname: LockmeshJobFailed
        eval_time: 9m
        exp_alerts:
          - exp_labels: { job_name: broken, severity: warning }
            exp_annotations:
              summary: The job broken has failed, and no retry is expected.
              description: >-
                Run npx lockmesh jobs NAME for the error, or search the logs for job-failed.
      - alertname: LockmeshJobFailed
        eval_time: 15m
        exp_alerts: []

  - interval: 1m
    input_series:
      - series: lockmesh_round_trip_seconds{peer="a",voter="c"}
        values: '1.1+0x20'
      - series: lockmesh_round_trip_seconds{peer="b",voter="c"}
        values: '0.9+0x20'
      - series: lockmesh_lease_seconds{peer="a"}
        values: '10+0x20'
      - series: lockmesh_lease_seconds{peer="b"}
        values: '10+0x20'
    alert_rule_test:
      - alertname: LockmeshSlowLink
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, voter: c, severity: warning }
            exp_annotations:
              summary: The connection from a to c is slow.
              description: Check the network and the load on both hosts.

  - interval: 1m
    input_series:
      - series: lockmesh_clock_offset_seconds{peer="a",voter="c"}
        values: '-6+0x20'
      - series: lockmesh_clock_offset_seconds{peer="b",voter="c"}
        values: '4+0x20'
      - series: lockmesh_lease_seconds{peer="a"}
        values: '10+0x20'
      - series: lockmesh_lease_seconds{peer="b"}
        values: '10+0x20'
    alert_rule_test:
      - alertname: LockmeshClocksApart
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, voter: c, severity: warning }
            exp_annotations:
              summary: The clocks on a and c are out of sync.
              description: Synchronize the clocks with NTP. Give each fixed voter a state file.

  - interval: 1m
    input_series:
      - series: lockmesh_event_loop_delay_seconds_bucket{peer="a",le="2.5"}
        values: '0+600x15 9599+600x4'
      - series: lockmesh_event_loop_delay_seconds_bucket{peer="b",le="2.5"}
        values: '0+600x20'
      - series: lockmesh_event_loop_delay_seconds_bucket{peer="a",le="5"}
        values: '0+600x20'
      - series: lockmesh_event_loop_delay_seconds_bucket{peer="b",le="5"}
        values: '0+600x20'
      - series: lockmesh_event_loop_delay_seconds_bucket{peer="a",le="+Inf"}
        values: '0+600x20'
      - series: lockmesh_event_loop_delay_seconds_bucket{peer="b",le="+Inf"}
        values: '0+600x20'
      - series: lockmesh_lease_seconds{peer="a"}
        values: '10+0x20'
      - series: lockmesh_lease_seconds{peer="b"}
        values: '10+0x20'
    alert_rule_test:
      - alertname: LockmeshEventLoopPaused
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, severity: warning }
            exp_annotations:
              summary: The event loop on a was blocked for a large part of the lease.
              description: Move long computations to a worker thread, or set a longer lease.

  - interval: 1m
    input_series:
      - series: lockmesh_refusals_total{peer="a",reason="secret"}
        values: '0+1x20'
      - series: lockmesh_refusals_total{peer="b",reason="secret"}
        values: '0+0x16 3+0x3'
    alert_rule_test:
      - alertname: LockmeshRefusals
        eval_time: 19m
        exp_alerts:
          - exp_labels: { peer: a, reason: secret, severity: warning }
            exp_annotations:
              summary: Connections to or from a are being refused (secret).
              description: Run npx lockmesh doctor.

  # Every run of sync times out after its next due time, so it is always running and never overdue.
  # The worker inbox throws for 20 minutes, and outbox recovers after three.
  - interval: 1m
    input_series:
      - series: lockmesh_ready{peer="a"}
        values: '1+0x30'
      - series: lockmesh_job_failed{peer="a",job_name="sync"}
        values: '0 1+0x29'
      - series: lockmesh_job_next_timestamp_seconds{peer="a",job_name="sync"}
        values: '60+60x30'
      - series: lockmesh_job_consecutive_failures{peer="a",job_name="sync"}
        values: '0+1x30'
      - series: lockmesh_job_consecutive_failures{peer="a",job_name="inbox"}
        values: '7+15x20 stale'
      - series: lockmesh_job_consecutive_failures{peer="a",job_name="outbox"}
        values: '_x15 7+15x3 stale'
      - series: lockmesh_worker_failures_total{peer="a",job_name="inbox"}
        values: '7+15x20 307+0x9'
      - series: lockmesh_worker_failures_total{peer="a",job_name="outbox"}
        values: '0+0x14 7+15x3 52+0x11'
    alert_rule_test:
      - alertname: LockmeshJobFailed
        eval_time: 23m
        exp_alerts:
          - exp_labels: { job_name: sync, severity: warning }
            exp_annotations:
              summary: The job sync has failed, and no retry is expected.
              description: Run npx lockmesh jobs NAME for the error, or search the logs for job-failed.
      - alertname: LockmeshWorkerFailing
        eval_time: 18m
        exp_alerts:
          - exp_labels: { job_name: inbox, severity: warning }
            exp_annotations:
              summary: The worker inbox keeps failing.
              description: Run npx lockmesh jobs NAME for the error.
      - alertname: LockmeshWorkerFailing
        eval_time: 26m

  # A job that has failed is removed, and misses its run at minute 30.
  - interval: 1m
    input_series:
      - series: lockmesh_ready{peer="a"}
        values: '1+0x1470'
      - series: lockmesh_job_scheduled{peer="a",job_name="removed"}
        values: '1 0+0x1469'
      - series: lockmesh_job_failed{peer="a",job_name="removed"}
        values: '1+0x1470'
      - series: lockmesh_job_next_timestamp_seconds{peer="a",job_name="removed"}
        values: '1800+0x1470'
    alert_rule_test:
      - alertname: LockmeshJobNotScheduled
        eval_time: 30m
      - alertname: LockmeshJobFailed
        eval_time: 30m
        exp_alerts:
          - exp_labels: { job_name: removed, severity: warning }
            exp_annotations:
              summary: The job removed has failed, and no retry is expected.
              description: Run npx lockmesh jobs NAME for the error, or search the logs for job-failed.
      - alertname: LockmeshJobNotScheduled
        eval_time: 40m
        exp_alerts:
          - exp_labels: { job_name: removed, severity: warning }
            exp_annotations:
              summary: No instance schedules the job removed, and it has missed a run.
              description: Unless you have removed the job, check that its instances are running.
      - alertname: LockmeshJobOverdue
        eval_time: 40m
      - alertname: LockmeshJobFailed
        eval_time: 40m
      - alertname: LockmeshJobNotScheduled
        eval_time: 24h

  # All instances are down from minute 19 to 22. The job report was due at 20, and digest ran at 17.
  - interval: 1m
    input_series:
      - series: lockmesh_job_next_timestamp_seconds{peer="a",job_name="report"}
        values: '1200+0x18 stale _x2 4800+0x15'
      - series: lockmesh_job_next_timestamp_seconds{peer="a",job_name="digest"}
        values: '1020+0x17 4620 stale _x2 4620+0x15'
      - series: lockmesh_job_last_start_timestamp_seconds{peer="a",job_name="digest"}
        values: '_x18 1020 stale'
    alert_rule_test:
      - alertname: LockmeshJobMissed
        eval_time: 24m
        exp_alerts:
          - exp_labels: { job_name: report, severity: warning }
            exp_annotations:
              summary: The job report has missed a run.
              description: Check whether the work was done, and otherwise call job.run().
      - alertname: LockmeshJobMissed
        eval_time: 33m
