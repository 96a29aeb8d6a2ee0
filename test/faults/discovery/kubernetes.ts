/** The suite `kubernetes`: the Deployment of examples/deploy, unchanged, with default options. */

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Recipes } from '../../surroundings/recipes.ts';
import type { Run } from '../scale-simulated.ts';
import { search, startControlPlane } from './control-plane.ts';
import { Kubelet } from './kubelet.ts';
import { Logbook } from './logbook.ts';
import { Site } from './site.ts';

export const deployment: Run = {
  name: 'a Deployment starts, scales and updates',
  run: () => Recipes.use([], (recipes) => Site.use({ search }, (site) => run(recipes, site))),
};

async function run(recipes: Recipes, site: Site): Promise<string> {
  const logbook = new Logbook(site.folder, 300_000);
  recipes.write('server.mjs', recipes.read('server.mjs') + logbook.snippet());
  const kubectl = await startControlPlane(site, logbook);
  const program = join(recipes.folder, 'server.mjs');
  const kubelet = new Kubelet({ site, logbook, kubectl, program });
  for (const node of ['node-1', 'node-2', 'node-3']) await kubelet.addNode(node);
  await kubectl(`create secret generic billing --from-literal=LOCKMESH_SECRET=${randomUUID()}`);

  const manifest = recipes.read('kubernetes.yaml');
  const wrong = manifest.replace('periodSeconds', 'periodSecs');
  await assert.rejects(kubectl('apply --dry-run=server -f -', wrong), /unknown field.*periodSecs/);

  const story = (name: string, count: number, command: string, input?: string): Promise<void> => {
    return logbook.tell(name, 'nothing', async () => {
      await kubectl(command, input);
      await logbook.until('the rollout has ended', async () => {
        const pods = await kubelet.sync();
        const status = await kubectl('rollout status deployment/billing --watch=false');
        return pods === count && status.includes('successfully rolled out');
      });
      await logbook.settled(count);
      // The cache may hide the first pods, and two voters may share a node for a time.
      return { warnings: ['no-list', 'not-listed', 'one-zone'] };
    });
  };
  const scale = 'scale deployment/billing --replicas';
  await story('kubectl apply, 3 pods', 3, 'apply -f -', manifest);
  await story('3 → 8 pods', 8, `${scale}=8`);
  await story('an update of 8 pods', 8, 'set image deployment/billing billing=billing:2');
  await story('8 → 1 pods', 1, `${scale}=1`);
  await story('an update of 1 pod', 1, 'rollout restart deployment/billing');
  return logbook.judge();
}
