# An alert for one job, if LockmeshJobStopped of alerts.yaml does not fit its schedule. Use the
# longest pause that the schedule allows. This job runs from Monday to Friday, so that is 72 hours.
# A job of peer.schedule needs this rule only to notice a run that is missed in a full stop.
#
# Prometheus remembers the last run, also if all peers stop. The rule also fires before the first
# run. To exclude the job from LockmeshJobStopped, add {job_name!="payroll"} to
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
