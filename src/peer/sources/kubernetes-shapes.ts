/** The fields of a list of pods that discovery reads. The API leaves out each empty field. */

import { addressOf } from '../options/ip-addresses.ts';
import { isRecord, type RawOptions } from '../options/option-checks.ts';
import {
  anyOf,
  isAmount,
  isFlag,
  isText,
  listOf,
  objectOf,
  oneOf,
  orNull,
  type Shape,
} from '../options/shapes.ts';

interface Container {
  readonly name: string;
  readonly restartPolicy?: string | undefined;
  readonly ports?: readonly { containerPort: number; protocol?: string | undefined }[] | undefined;
}

type Statuses = readonly { name: string; state?: RawOptions | undefined }[] | undefined;

export interface Pod {
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly hostname?: string | undefined;
    readonly hostNetwork?: boolean | undefined;
    readonly containers: readonly Container[];
    readonly initContainers?: readonly Container[] | undefined;
  };
  readonly status: {
    readonly phase?: string | undefined;
    readonly podIP?: string | undefined;
    readonly podIPs?: readonly { ip: string }[] | undefined;
    readonly containerStatuses?: Statuses;
    readonly initContainerStatuses?: Statuses;
  };
}

interface PodList {
  readonly kind: 'PodList';
  readonly metadata: { readonly continue: '' | undefined };
  readonly items: readonly Pod[] | null;
}

const optional = <T>(shape: Shape<T>) => anyOf<T | undefined>(oneOf(undefined), shape);

const isIp = (value: unknown): value is string => isText(value) && addressOf(value, 1) !== null;

const isContainer = objectOf<Container>({
  name: isText,
  restartPolicy: optional(isText),
  ports: optional(listOf(objectOf({ containerPort: isAmount, protocol: optional(isText) }))),
});

const isStatuses = optional(listOf(objectOf({ name: isText, state: optional(isRecord) })));

const isPod = objectOf<Pod>({
  metadata: objectOf({ name: isText }),
  spec: objectOf({
    hostname: optional(isText),
    hostNetwork: optional(isFlag),
    containers: listOf(isContainer),
    initContainers: optional(listOf(isContainer)),
  }),
  status: objectOf({
    phase: optional(isText),
    podIP: optional(isIp),
    podIPs: optional(listOf(objectOf({ ip: isIp }))),
    containerStatuses: isStatuses,
    initContainerStatuses: isStatuses,
  }),
});

/** One unreadable pod fails the whole list, because a voter may run there. */
export const isPodList: Shape<PodList> = objectOf({
  kind: oneOf('PodList'),
  // With `continue`, the answer is one page of the list.
  metadata: objectOf({ continue: oneOf(undefined, '') }),
  items: orNull(listOf(isPod)),
});
