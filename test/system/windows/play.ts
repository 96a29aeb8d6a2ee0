/** `play.ts STORY`. When this process exits, Windows also terminates its children. */

import assert from 'node:assert/strict';
import { Machine } from '../../support/machine/machine.ts';
import { cases } from './cases.ts';

const [name = ''] = process.argv.slice(2);
assert.equal(process.platform, 'win32');
{
  await using machine = new Machine();
  // No case may leave files in the user's own directories.
  Object.assign(process.env, { USERPROFILE: machine.folder, TEMP: machine.folder });
  await (cases[name] ?? assert.fail(`No case is named ${name}`))(machine);
}
process.exit();
