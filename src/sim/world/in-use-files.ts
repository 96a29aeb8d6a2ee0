/**
 * Simulates the files in which peers list their locks in use (rule 13.25). A write takes no time.
 * Expiry times are in true time, because the processes of one host share a wall clock.
 */

import type {
  InUseList,
  InUseLists,
  InUseOwner,
  InUseWriter,
  Runtime,
  Timer,
  UsedLock,
} from '../../peer/runtime/runtime.ts';
import type { Kernel } from './kernel.ts';
import type { Actor } from './schedule.ts';

/** How long a released lock stays listed, as in `InUseFile`. */
const clearMs = 100;

type File = Omit<InUseList, 'waitMs'> & { readonly untilUs: number };

export class InUseFiles implements InUseLists {
  /** The lists, by the address of their peer. */
  readonly contents: Map<string, File> = new Map();
  readonly #kernel: Kernel;

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
  }

  read(linked: ReadonlySet<string>): readonly InUseList[] {
    return [...this.contents].flatMap(([name, { holder, resources, untilUs }]) => {
      const waitMs = Math.ceil((untilUs - this.#kernel.nowUs) / 1_000);
      return waitMs > 0 && !linked.has(name) ? [{ holder, resources, waitMs }] : [];
    });
  }

  hasFinalList(address: string): boolean {
    return this.contents.has(`${address}.end`);
  }

  writerOf(process: Actor & Pick<Runtime, 'setTimer'>): InUseWriter {
    let owner: InUseOwner | null = null;
    let timer: Timer | undefined;
    let isClearing = false;
    const write = (name: string, locks: readonly UsedLock[]): void => {
      if (owner === null || !process.isAlive) return;
      const all = locks.flatMap(({ resources }) => resources);
      const resources = [...new Map(all.map((it) => [`${it.mode} ${it.name}`, it])).values()];
      const untilUs = this.#kernel.nowUs + owner.waitMs() * 1_000;
      if (locks.length === 0 && name === owner.address) this.contents.delete(name);
      else this.contents.set(name, { holder: owner.id, resources, untilUs });
    };
    const rewrite = (): void => {
      if (owner === null) return;
      const locks = owner.locks();
      write(owner.address, locks);
      isClearing = false;
      if (locks.length > 0) timer = process.setTimer(owner.waitMs() / 10, rewrite);
    };
    return {
      open: (opened) => {
        owner = opened;
      },
      add: (lock) => {
        if (owner === null) return;
        const listed = this.contents.get(owner.address);
        if (listed === undefined) rewrite();
        else write(owner.address, [listed, lock]);
      },
      remove: () => {
        if (owner === null || isClearing) return;
        isClearing = true;
        timer?.cancel();
        timer = process.setTimer(clearMs, rewrite);
      },
      close: (leavesClaims) => {
        if (owner === null) return null;
        timer?.cancel();
        // Peers read the last list even while they are still linked to its owner.
        const locks = owner.locks();
        if (leavesClaims || locks.length > 0) write(`${owner.address}.end`, locks);
        write(owner.address, []);
        owner = null;
        return null;
      },
    };
  }
}
