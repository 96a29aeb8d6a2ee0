import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

// Node resolves a package's own name through the nearest package.json.
test('a benchmark that Node runs can import the built package', () => {
  const args = ['bench/clients/lockmesh-client.ts'];
  const result = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect(result).toMatchObject({ status: 0, stderr: '' });
});
