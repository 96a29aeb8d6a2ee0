/** The fields of a pod that discovery reads. The API leaves out each empty field. */

import { isRecord } from '../options/checks.ts';
import { addressOf } from '../options/ip-addresses.ts';
import {
  isAmount,
  isFlag,
  isText,
  listOf,
  objectOf,
  oneOf,
  orAbsent,
  orNull,
  type Shape,
} from '../options/shapes.ts';

const isIp = (value: unknown): value is string => isText(value) && addressOf(value, 1) !== null;

const isContainer = objectOf({
  name: isText,
  restartPolicy: orAbsent(isText),
  ports: orAbsent(listOf(objectOf({ containerPort: isAmount, protocol: orAbsent(isText) }))),
});

const isStatuses = orAbsent(listOf(objectOf({ name: isText, state: orAbsent(isRecord) })));

const isPod = objectOf({
  metadata: objectOf({ name: isText }),
  spec: objectOf({
    hostname: orAbsent(isText),
    hostNetwork: orAbsent(isFlag),
    containers: listOf(isContainer),
    initContainers: orAbsent(listOf(isContainer)),
  }),
  status: objectOf({
    phase: orAbsent(isText),
    podIP: orAbsent(isIp),
    podIPs: orAbsent(listOf(objectOf({ ip: isIp }))),
    containerStatuses: isStatuses,
    initContainerStatuses: isStatuses,
  }),
});

/** One unreadable pod fails the whole list, because a voter may run there. */
export const isPodList = objectOf({
  kind: oneOf('PodList'),
  // With `continue`, the answer is one page of the list.
  metadata: objectOf({ continue: oneOf(undefined, '') }),
  items: orNull(listOf(isPod)),
});

/** The type that `isPod` proves. */
export type Pod = typeof isPod extends Shape<infer Fields> ? Fields : never;
