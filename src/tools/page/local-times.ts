/**
 * Converts the UTC times in lockmesh's messages to the dashboard's time zone. Messages arrive as
 * text, from peers of any version and in any zone.
 */

import type { Finding } from '../report/findings.ts';
import { formatMoment } from '../report/text.ts';

/** The types of warning in which lockmesh writes times. */
const timedWarnings = /^(job-.*|records|certificate-expiry)$/;

const isoTime = /(?<= )\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/;

/** The application's own text: a quoted name, a cause, or the error of a failed attempt. */
const usersTexts = [
  /"(?:[^"\\]|\\.)*"/,
  /Cause: .*/,
  /attempt \d+ of \d+: .*?(?=No retries are left[^.]*\. The next run is due at \S+$|$)/,
];
const textOrTime = new RegExp(
  [...usersTexts.map(({ source }) => source), `(${isoTime.source})`].join('|'),
  'gs',
);

/** The only error in which lockmesh writes a time. A job or a worker may rethrow it. */
const timeInError = new RegExp(`(?<=Cannot run occurrence )${isoTime.source}(?= of job ")`, 'g');

export function localizeError(message: string, now: number): string {
  return message.replace(timeInError, (time) => formatMoment(Date.parse(time), now));
}

export function localizeWarning(type: string, message: string, now: number): string {
  const withError = localizeError(message, now);
  if (!timedWarnings.test(type)) return withError;
  return withError.replace(textOrTime, (text, time?: string) => {
    return time === undefined ? text : formatMoment(Date.parse(time), now);
  });
}

export function localizeFinding(finding: Finding, now: number): Finding {
  return { ...finding, what: localizeWarning(finding.code, finding.what, now) };
}
