/** Lets a story observe or fail the operations on the files of saved job runs. */

import { type FileOperation, RunFiles } from '../../../src/sim/world/run-files.ts';

/**
 * Calls `listener` when a process starts an operation. If it throws, the operation fails. A later
 * call replaces the listener.
 */
export function onFileOperation(
  files: RunFiles,
  listener: (operation: FileOperation) => void,
): void {
  const perform = RunFiles.prototype.perform.bind(files);
  files.perform = (operation, action) => {
    try {
      listener(operation);
    } catch (error) {
      return Promise.reject(error);
    }
    return perform(operation, action);
  };
}
