# Alert rules for Prometheus: add this file to rule_files. docs/api/metrics.md explains the metrics.
# If all instances are down, no peer reports a metric. So also keep your usual alert on up == 0.
groups:
  - name: lockmesh
    rules:
      # A peer has no quorum, or a fault has closed it. If you raise discoveryDelay, also raise
      # "for", so that a founding does not fire this alert.
      - alert: LockmeshNoQuorum
        expr: lockmesh_voters_voting < lockmesh_voters_needed
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.peer }} has no quorum, so it gets no lock.'
          description: >-
            Run npx lockmesh status. It names the missing voters, or says why no mesh forms.
            If /livez fails, restart this peer.

      # Ready peers with one mesh name report different founding times. Give each service its own
      # mesh name. If job and namespace do not separate your environments, add the labels that do.
      - alert: LockmeshTwoMeshes
        expr: >-
          max by (job, namespace, mesh) (lockmesh_founded_timestamp_seconds and lockmesh_ready == 1)
          !=
          min by (job, namespace, mesh) (lockmesh_founded_timestamp_seconds and lockmesh_ready == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Two meshes named {{ $labels.mesh }} run, so a lock can have two holders.'
          description: >-
            Run npx lockmesh doctor with --discover. Check that all instances have the same
            discover, and that it lists all of them. Two services need two mesh names.

      # A voter does not vote, as one peer sees it.
      - alert: LockmeshVoterMissing
        expr: lockmesh_voter_voting == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.peer }} gets no votes from {{ $labels.voter }}.'
          description: Run npx lockmesh doctor. Do not stop another voter.

      # A peer lost a lock in the last 10 minutes, except by steal. The lock of a schedule counts
      # even if a retry succeeds, because the interrupted work may go on beside that retry.
      - alert: LockmeshLocksLost
        expr: increase(lockmesh_losses_total{reason!="stolen"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.peer }} lost locks ({{ $labels.reason }}).'
          description: Check the interrupted work. Run npx lockmesh doctor.

      # More than 1 call fails for each 20 grants.
      - alert: LockmeshClaimsFail
        expr: >-
          sum without (reason) (rate(lockmesh_failures_total{reason!~"aborted|busy"}[5m]))
          > 0.05 * rate(lockmesh_grants_total[5m])
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Many claims of {{ $labels.peer }} fail.'
          description: Look at the reasons in lockmesh_failures_total. Run npx lockmesh locks.

      # A call waits long. Candidates of elections, and schedules, do not count.
      - alert: LockmeshLongWait
        expr: lockmesh_longest_wait_seconds > 600
        labels: { severity: warning }
        annotations:
          summary: 'A call on {{ $labels.peer }} has waited for over 10 minutes.'
          description: Run npx lockmesh locks, and check the holder.

      # For jobs of singleton and runCoordinator. Schedules have the two rules after this one.
      #
      # The last run of a job started more than 1.1 intervals, plus one minute, ago. So the alert
      # fires about 7 minutes after the last run of a job for each minute, and 26.5 hours after that
      # of a daily job. Only ready voters count, because the others may have old runs.
      #
      # The rule knows the last 8 times between fires, but not your schedule. It also fires:
      # - in each longer pause of an irregular schedule, such as office hours;
      # - for a job that you removed or made less frequent, until its next run or for 35 days;
      # - for a run with overlap: false that outlasts its interval by minutes.
      #
      # It never fires:
      # - for a name that ran once, or for fires that are texts, because they have no interval;
      # - for a job that has not run twice since all peers stopped. A rolling update keeps the runs;
      # - for runs that fail. Alert on lockmesh_job_last_run_info{outcome=~"failed|unreported"}.
      #
      # After an outage, the rule takes the outage for the interval, during the next 8 fires.
      # job-alert.yaml has a rule for one job with a known schedule.
      - alert: LockmeshJobStopped
        expr: >-
          time() - max by (job, namespace, mesh, job_name) (
            lockmesh_job_last_start_timestamp_seconds and ignoring (job_name) lockmesh_ready == 1
          )
          > 1.1 * max by (job, namespace, mesh, job_name) (lockmesh_job_interval_seconds) + 60
          unless on (job, namespace, mesh, job_name) lockmesh_job_next_timestamp_seconds
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The job {{ $labels.job_name }} last started {{ humanizeDuration $value }} ago.'
          description: >-
            Run npx lockmesh jobs. Check that the instances still schedule the job, and that its
            last run does not hang. If you have removed the job, silence this alert.

      # A schedule has not started 6 minutes after its due time: its last run still works, another
      # caller holds its lock, or no instance schedules it. If you remove a job, or move it to a
      # later time, the rule fires until its next run, or until the voters forget the job.
      - alert: LockmeshJobOverdue
        expr: >-
          time() - max by (job, namespace, mesh, job_name) (
            lockmesh_job_next_timestamp_seconds and ignoring (job_name) lockmesh_ready == 1
          ) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The job {{ $labels.job_name }} was due {{ humanizeDuration $value }} ago.'
          description: Run npx lockmesh jobs NAME. If you have removed the job, silence this alert.

      # A schedule has failed, and no retry is expected. The alert lasts for 10 minutes after the
      # next run has started, so a frequent job that always fails gives one alert.
      - alert: LockmeshJobFailed
        expr: >-
          max by (job, namespace, mesh, job_name) (max_over_time(
            (lockmesh_job_failed and ignoring (job_name) lockmesh_ready == 1)[10m:15s]
          )) == 1
        labels: { severity: warning }
        annotations:
          summary: 'The job {{ $labels.job_name }} has failed, and no retry is expected.'
          description: Run npx lockmesh jobs NAME for the error, or search the logs for job-failed.

      # A round trip takes over a tenth of the lease.
      - alert: LockmeshSlowLink
        expr: >-
          lockmesh_round_trip_seconds > ignoring (voter) group_left lockmesh_lease_seconds / 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The link from {{ $labels.peer }} to {{ $labels.voter }} is slow.'
          description: Check the network and the load of both machines.

      # Two clocks differ by over half of the lease.
      - alert: LockmeshClocksApart
        expr: >-
          abs(lockmesh_clock_offset_seconds)
          > ignoring (voter) group_left lockmesh_lease_seconds / 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The clocks of {{ $labels.peer }} and {{ $labels.voter }} differ.'
          description: Set the clocks by NTP. Give each fixed voter a state file.

      # A pause took over a quarter of the lease. The pause is rounded up to its bucket.
      - alert: LockmeshEventLoopPaused
        expr: >-
          histogram_quantile(1, rate(lockmesh_event_loop_delay_seconds_bucket[10m]))
          > lockmesh_lease_seconds / 4
        labels: { severity: warning }
        annotations:
          summary: 'The event loop of {{ $labels.peer }} paused for a large part of the lease.'
          description: Move long computations to a worker thread, or set a longer lease.

      # Connections are refused again and again.
      - alert: LockmeshRefusals
        expr: rate(lockmesh_refusals_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Connections of {{ $labels.peer }} are refused ({{ $labels.reason }}).'
          description: Run npx lockmesh doctor.
