/** The type of the test cases that `npm run test:faults` lists, selects and runs. */

export interface Case {
  readonly name: string;
  /** Whether the case takes all cores for a while, so that no other case may run beside it. */
  readonly isHeavy?: boolean;
  /** @returns a summary */
  run(): Promise<string>;
}
