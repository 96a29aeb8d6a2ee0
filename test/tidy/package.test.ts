/**
 * The published package is complete, and installs without prompts or conflicts. test/system/install
 * installs it.
 */

import { spawnSync } from 'node:child_process';
import { posix } from 'node:path';
import { describe, expect, test } from 'vitest';
import { exists, filesIn, textOf } from '../support/sources.ts';

describe('dist/package', () => {
  const files = filesIn('dist/package', '').filter((path) => path.includes('.'));

  test('has no empty file, and none with a number in its name', () => {
    expect(files).toContain('dist/package/parts/mesh.cjs');
    expect(files.filter((path) => /\d/.test(path) || textOf(path).trim() === '')).toEqual([]);
  });

  // Other tests import the sources, so they miss a name that adapter-core.cjs does not export.
  test('has entry points that Node can import', () => {
    const program = Object.keys(JSON.parse(textOf('package.json')).exports)
      .filter((path) => path !== './package.json')
      .map((path) => `import '${posix.join('lockmesh', path)}';`);
    const args = ['--input-type=module', '-e', program.join('\n')];
    const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  });

  test('lists each bundled package with its version in NOTICE', () => {
    const code = files.filter((path) => path.endsWith('js')).map(textOf);
    const built = code.join('').matchAll(/^\/\/ .*node_modules\/([^/]+)|Includes (Preact)/gm);
    const names = new Set([...built].map(([, name, other]) => name ?? other?.toLowerCase()));
    const wanted = [...names].sort().map((name) => {
      return `${name} ${JSON.parse(textOf(`node_modules/${name}/package.json`)).version}`;
    });
    expect(textOf('dist/package/NOTICE').match(/^\S+ [\d.]+$/gm)).toEqual(wanted);
  });
});

describe('package.json', () => {
  const manifest = JSON.parse(textOf('package.json'));
  const { files, scripts, version } = manifest;

  /** Whether the package has the file at `path`. */
  function isShipped(path: string): boolean {
    const always = ['package.json', 'README.md', 'LICENSE'];
    return [...always, ...files].some((pattern: string) => {
      const [start = '', end] = pattern.split('*');
      if (end === undefined) return path === pattern;
      return path.endsWith(end) && posix.dirname(path) === posix.dirname(`${start}${end}`);
    });
  }

  test('ships all files that its documents link to', () => {
    const named: string[] = files.filter((path: string) => /^[^*]+\.md$/.test(path));
    const pages = ['README.md', ...named, ...filesIn('docs', '.md')];
    const documents = pages.filter(isShipped);
    const links = documents.flatMap((path) => {
      return [...textOf(path).matchAll(/\]\((?!\w+:|#)([^)#]+)/g)].map(([, link = '']) => {
        return posix.join(posix.dirname(path), link);
      });
    });
    expect(links).toContain('docs/internals/traces.md');
    expect(links.filter((link) => !isShipped(link) || !exists(link))).toEqual([]);
  });

  // npm resolves each entry of peerDependencies, also an optional one, and even `*` can fail. It
  // ignores a name that is only in peerDependenciesMeta, which pnpm and Yarn read as any version.
  test('has no optional peer dependency that can block an install', () => {
    expect(manifest.peerDependencies).toBeUndefined();
    const names = ['@prometheus-io/client', 'fast-check', 'prom-client', 'vitest'];
    const optional = Object.fromEntries(names.map((name) => [name, { optional: true }]));
    expect(manifest.peerDependenciesMeta).toEqual(optional);
  });

  test('allows only patch releases of the tested ws, whose private parts lockmesh uses', () => {
    const [major, minor] = JSON.parse(textOf('node_modules/ws/package.json')).version.split('.');
    expect(manifest.dependencies.ws).toContain(`~${major}.${minor}.`);
  });

  test('has the same version as the lockfile and each tarball in the manual', () => {
    expect(JSON.parse(textOf('package-lock.json')).version).toBe(version);
    const manual = ['README.md', ...filesIn('docs', '.md')].map(textOf).join('');
    expect([...new Set(manual.match(/(?<=lockmesh-)[\d.]+(?=\.tgz)/g))]).toEqual([version]);
  });

  // npm warns about these scripts, including `prepare` if the package is not from a registry.
  // Instead of `prepare`, `postprepare` covers `npm ci` and Git URLs, and `prepack` covers `npm
  // pack`.
  test('has no script that npm asks users to approve', () => {
    const asked = ['preinstall', 'install', 'postinstall', 'prepare'];
    expect(asked.filter((name) => name in scripts)).toEqual([]);
    expect(Object.keys(scripts)).toEqual(expect.arrayContaining(['postprepare', 'prepack']));
  });
});
