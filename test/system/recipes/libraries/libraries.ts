/**
 * Runs the recipes for other libraries, taken from the manual and the examples, with the real
 * packages. The checks share one install. They mostly wait, so they run in three concurrent lanes.
 */

import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../../support/project-root.ts';
import { compileFolder } from '../frameworks.ts';
import { Recipes } from '../recipes.ts';
import { adviceFiles, followAdvice } from './advice.ts';
import { migrate, migrationFiles, stopTwo } from './migrations.ts';
import { serviceFiles, withService } from './service.ts';
import { refreshTokens, tokenFiles } from './token-refresh.ts';
import { resumeUploads, uploadFiles } from './uploads.ts';
import { passDriverTests, showLimits, verrouFiles } from './verrou.ts';

const packages = [
  '@japa/assert@4.2.0',
  '@japa/runner@4.5.0',
  '@tus/file-store@2.1.1',
  '@tus/server@2.4.5',
  '@verrou/core@0.5.2',
  'umzug@3.8.3',
];

export function withLibraries(): Promise<void> {
  return Recipes.use(packages, async (recipes) => {
    const fastify = 'node_modules/fastify';
    symlinkSync(join(projectRoot(), fastify), join(recipes.folder, fastify));
    const files = [serviceFiles, migrationFiles(), tokenFiles(), uploadFiles(), verrouFiles()];
    for (const [file, text] of [...files, adviceFiles()].flatMap(Object.entries)) {
      recipes.write(file, text);
    }
    await compileFolder(recipes);
    await inLanes([
      {
        'umzug runs each migration once, before any instance serves': () =>
          migrate(recipes, 'none'),
        'the next instance tries a migration that has failed': () => migrate(recipes, 'error'),
        'the next instance repeats the migration of a killed one': () =>
          migrate(recipes, 'SIGKILL'),
        'an instance that has lost its lock migrates no further': () => migrate(recipes, 'SIGSTOP'),
        'a shutdown aborts a wait or a run of migrations, without an error': () => stopTwo(recipes),
      },
      {
        "the store passes verrou's driver tests, and has the limits that it names": () => {
          return withService(recipes, (it) => passDriverTests(it).then(() => showLimits(it)));
        },
        'tus resumes a stalled upload on a different instance': () => {
          return withService(recipes, (it) => resumeUploads(recipes, it));
        },
      },
      {
        'the advice for migrating to lockmesh works': () => withService(recipes, followAdvice),
        'runOnce uses each refresh token once': () => {
          return withService(recipes, (it) => refreshTokens(recipes, it));
        },
      },
    ]);
  });
}

type Lane = Readonly<Record<string, () => Promise<void>>>;

/** Runs every check to its end, so that no process starts after the directory is gone. */
async function inLanes(lanes: readonly Lane[]): Promise<void> {
  const failures: string[] = [];
  const run = async (lane: Lane): Promise<void> => {
    for (const [claim, check] of Object.entries(lane)) {
      await check().then(
        () => console.log(`      ${claim}`),
        (error) => failures.push(`${claim}: ${error.stack}`),
      );
    }
  };
  await Promise.all(lanes.map(run));
  if (failures.length > 0) throw new Error(failures.join('\n'));
}
