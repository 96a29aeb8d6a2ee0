/** Defines a styled line of output. Color may be disabled, so the text must be clear without it. */

export type Tone = 'bad' | 'dim' | 'good' | 'plain' | 'strong' | 'warning';

export interface Line {
  readonly text: string;
  readonly tone: Tone;
}
