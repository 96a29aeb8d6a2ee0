/** A checker listens to the model (mesh-model.ts), and reports violations of one guarantee. */

import { printable } from '../../peer/api/printable.ts';
import type { MeshModel } from '../model/mesh-model.ts';

/** A check found that a guarantee was violated. */
export class Violation extends Error {
  /** The check that found it, e.g. `exclusion`. */
  readonly check: string;
  /** The time of the violation, in milliseconds of virtual time. */
  readonly atMs: number;

  constructor(check: string, message: string, atMs: number) {
    super(message);
    this.name = 'Violation';
    this.check = check;
    this.atMs = atMs;
  }
}

export type OnViolation = (violation: Violation) => void;

export abstract class Checker {
  protected readonly model: MeshModel;
  readonly #name: string;
  readonly #onViolation: OnViolation;

  constructor(name: string, model: MeshModel, onViolation: OnViolation) {
    this.#name = name;
    this.model = model;
    this.#onViolation = onViolation;
  }

  /** Subscribes to the events that the check needs. */
  abstract watch(model: MeshModel): void;

  protected violate(message: string): void {
    const { nowMs } = this.model.world;
    this.#onViolation(new Violation(this.#name, `At ${nowMs} ms: ${printable(message)}`, nowMs));
  }
}
