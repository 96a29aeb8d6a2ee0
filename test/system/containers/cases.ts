/** The cases of the container suite. Kubernetes comes last, because its daemons keep running. */

import { composeEvents, inDevelopment, untouchedCompose, withoutVolume } from './compose.ts';
import { crashingJob } from './crashing-job.ts';
import {
  anonymousVolume,
  cloneInImage,
  developmentContainers,
  replicasWithoutNodeEnv,
  rootBirthTime,
} from './first-program.ts';
import { kubernetesEvents } from './kubernetes.ts';

export const cases: Readonly<Record<string, () => Promise<void>>> = {
  'the untouched Compose recipe takes a lock, and passes doctor': untouchedCompose,
  'without a volume, a production container needs a directory of its own': withoutVolume,
  'without a volume, development containers start, and their overlap is detected': inDevelopment,
  "Docker creates a container's root directory with the container": rootBirthTime,
  'Docker replicas without NODE_ENV are refused, and the advice works': replicasWithoutNodeEnv,
  "Docker's anonymous volume counts as private": anonymousVolume,
  'Docker runs the first program in development and CI containers': developmentContainers,
  'Docker runs the demo and the tests as the command of an image': cloneInImage,
  'Compose has no overlap through deploys, crashes and a network fault': composeEvents,
  'Kubernetes has no overlap through deploys, crashes and a hung voter': kubernetesEvents,
  'Kubernetes retries a job that crashes the only replica': crashingJob,
};
