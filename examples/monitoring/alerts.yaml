# Alert rules for Prometheus. docs/monitoring.md explains the metrics.
groups:
  - name: lockmesh
    rules:
      - alert: LockmeshNoQuorum
        expr: lockmesh_voters_voting < lockmesh_voters_needed
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.peer }} has no quorum, so it gets no lock.'
          description: >-
            Run npx lockmesh status. It names the missing voters, or says why no mesh forms.
            If /livez fails, restart this peer.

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

      - alert: LockmeshVoterMissing
        expr: lockmesh_voter_voting == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.peer }} gets no votes from {{ $labels.voter }}.'
          description: Run npx lockmesh doctor. Do not stop another voter.

      - alert: LockmeshLocksLost
        expr: increase(lockmesh_losses_total{reason!="stolen"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.peer }} lost locks ({{ $labels.reason }}).'
          description: Check the interrupted work. Run npx lockmesh doctor.

      - alert: LockmeshClaimsFail
        expr: >-
          sum without (reason) (rate(lockmesh_failures_total{reason!~"aborted|busy"}[5m]))
          > 0.05 * rate(lockmesh_grants_total[5m])
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Many claims of {{ $labels.peer }} fail.'
          description: Look at the reasons in lockmesh_failures_total. Run npx lockmesh locks.

      - alert: LockmeshLongWait
        expr: lockmesh_longest_wait_seconds > 600
        labels: { severity: warning }
        annotations:
          summary: 'A call on {{ $labels.peer }} has waited for over 10 minutes.'
          description: Run npx lockmesh locks, and check the holder.

      # A voter without a quorum may have old runs. The interval is unknown until the second fire.
      - alert: LockmeshJobStopped
        expr: >-
          time() - max by (job, namespace, mesh, job_name) (
            lockmesh_job_last_start_timestamp_seconds and ignoring (job_name) lockmesh_ready == 1
          )
          > 1.1 * max by (job, namespace, mesh, job_name) (lockmesh_job_interval_seconds) + 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The job {{ $labels.job_name }} last started {{ humanizeDuration $value }} ago.'
          description: >-
            Run npx lockmesh jobs. Check that the instances still schedule the job, and that its
            last run does not hang. If you have removed the job, silence this alert.

      - alert: LockmeshSlowLink
        expr: >-
          lockmesh_round_trip_seconds > ignoring (voter) group_left lockmesh_lease_seconds / 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The link from {{ $labels.peer }} to {{ $labels.voter }} is slow.'
          description: Check the network and the load of both machines.

      - alert: LockmeshClocksApart
        expr: >-
          abs(lockmesh_clock_offset_seconds)
          > ignoring (voter) group_left lockmesh_lease_seconds / 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The clocks of {{ $labels.peer }} and {{ $labels.voter }} differ.'
          description: Set the clocks by NTP. Give each fixed voter a state file.

      - alert: LockmeshEventLoopPaused
        expr: >-
          histogram_quantile(1, rate(lockmesh_event_loop_delay_seconds_bucket[10m]))
          > lockmesh_lease_seconds / 4
        labels: { severity: warning }
        annotations:
          summary: 'The event loop of {{ $labels.peer }} paused for a large part of the lease.'
          description: Move long computations to a worker thread, or set a longer lease.

      - alert: LockmeshRefusals
        expr: rate(lockmesh_refusals_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Connections of {{ $labels.peer }} are refused ({{ $labels.reason }}).'
          description: Run npx lockmesh doctor.
