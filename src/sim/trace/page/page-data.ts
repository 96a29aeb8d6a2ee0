/** Defines the JSON timeline that the trace viewer reads. Indices replace repeated names. */

import type { EventKind } from '../describe-event.ts';
import type { Timeline, TimelineEvent, TimelineHold, TimelineMessage } from '../timeline.ts';

export interface PageData extends Pick<Timeline, 'lanes' | 'resources' | 'faults'> {
  /** Index of the event at which the page opens, or -1. */
  readonly focus: number;
  readonly kinds: readonly EventKind[];
  readonly events: readonly PageEvent[];
  readonly messages: readonly PageMessage[];
  readonly holds: readonly PageHold[];
}

export interface PageEvent extends Pick<TimelineEvent, 'at' | 'lane' | 'title' | 'cause'> {
  readonly id: string;
  readonly kind: number;
  readonly resources: readonly number[];
  /** The rows of the details panel. */
  readonly facts: readonly (readonly [term: string, value: string])[];
  /** The full description of the event, line by line. */
  readonly lines: readonly string[];
}

export interface PageMessage extends Omit<TimelineMessage, 'resources'> {
  readonly resources: readonly number[];
}

export interface PageHold extends Omit<TimelineHold, 'resource' | 'token'> {
  readonly resource: number;
  readonly token: string;
}
