/** A sentence with its weight. The words alone must say everything, because colour may be off. */

export type Tone = 'bad' | 'dim' | 'good' | 'plain' | 'strong' | 'warning';

export interface Line {
  readonly text: string;
  readonly tone: Tone;
}
