/** The cases of the container suite. Kubernetes comes last, because its daemons keep running. */

import type { Cases } from '../../support/run-cases.ts';
import { composeEvents, outsideProduction, untouchedCompose, withoutVolume } from './compose.ts';
import { crashingJob } from './crashing-job.ts';
import { kubernetesEvents } from './kubernetes.ts';

export const cases: Cases = {
  'the untouched Compose recipe takes a lock, and passes doctor': untouchedCompose,
  'without a volume, a production container needs a directory of its own': withoutVolume,
  'without a volume, other containers start, and their overlap is detected': outsideProduction,
  'Compose has no overlap through deploys, crashes and a network fault': composeEvents,
  'Kubernetes has no overlap through deploys, crashes and a hung voter': kubernetesEvents,
  'Kubernetes retries a job that crashes the only replica': crashingJob,
};
