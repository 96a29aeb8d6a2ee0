# An alert for a single job whose schedule does not suit LockmeshJobStopped in alerts.yaml. Base the
# threshold on the longest gap in the schedule. This job runs Monday to Friday, so its longest gap
# is 72 hours. A peer.schedule() job needs this rule only to detect a run that was missed during a
# full shutdown of more than a day.
#
# Prometheus remembers the last run even if all peers stop. Note that the rule also fires before the
# job's first run. To exclude the job from LockmeshJobStopped, add {job_name!="payroll"} to
# lockmesh_job_interval_seconds in your copy of alerts.yaml.
groups:
  - name: payroll
    rules:
      - alert: PayrollStopped
        expr: >-
          time() - max by (job_name) (
            max_over_time(lockmesh_job_last_start_timestamp_seconds{job_name="payroll"}[4d])
          ) > 74 * 3600
          or absent_over_time(lockmesh_job_last_start_timestamp_seconds{job_name="payroll"}[4d])
        for: 5m

  # Alerts for a single worker. A worker that no instance starts has no series, so only a rule with
  # its name can detect that. If several environments share this Prometheus, add their labels to
  # each selector. Both rules assume that the worker runs until it is stopped.
  - name: outbox
    rules:
      - alert: OutboxNotRunning
        expr: absent(lockmesh_worker_running{job_name="outbox"} == 1)
        for: 5m

      # A worker that catches an error and returns is restarted, but does not count as failed.
      - alert: OutboxRestarting
        expr: >-
          max by (job_name) (
            changes(lockmesh_job_last_start_timestamp_seconds{job_name="outbox"}[5m])
          ) >= 3
        for: 10m
