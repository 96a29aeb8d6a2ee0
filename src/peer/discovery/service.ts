/** Compares the services of two peers. A reused address must not merge two (rule 13.3). */

import { describeSource, type Source } from '../options/resolve-discovery.ts';

export interface Service {
  /** Both parts as one text. Older peers send and compare only this. */
  readonly service: string;
  readonly serviceParts?: { readonly mesh: string; readonly source: string } | undefined;
}

/** @param namespace that of the pods, if the source is Kubernetes */
export function serviceOf(mesh: string, from: Source, namespace?: string): Service {
  // Containers may mount one folder at different paths.
  const list = 'port' in from ? describeSource(from) : `a ${from.kind}`;
  const source = namespace === undefined ? list : `${list} in ${namespace}`;
  return { service: `mesh ${mesh} of ${source}`, serviceParts: { mesh, source } };
}

/** `unclear`: only one part differs. That may be a slip in an instance of this service. */
export function compareServices(one: Service, other: Service): 'same' | 'other' | 'unclear' {
  if (one.service === other.service) return 'same';
  if (!one.serviceParts || !other.serviceParts) return 'unclear';
  const isSameMesh = one.serviceParts.mesh === other.serviceParts.mesh;
  if (isSameMesh !== isSameSource(one.serviceParts.source, other.serviceParts.source)) {
    return 'unclear';
  }
  return isSameMesh ? 'same' : 'other';
}

export function isSameSource(one: string, other: string): boolean {
  const pods = parsePods(one);
  const otherPods = parsePods(other);
  if (pods && otherPods) return isWithin(pods, otherPods) || isWithin(otherPods, pods);
  // A rollout moves a service between Kubernetes and a name or a function.
  if (pods || otherPods) return true;
  // A resolver completes a short name, so a final dot or more labels name the same list.
  const [name = '', port] = one.replace(/\.?:/, '.:').split(':');
  const [otherName = '', otherPort] = other.replace(/\.?:/, '.:').split(':');
  return port === otherPort && (name.startsWith(otherName) || otherName.startsWith(name));
}

interface Pods {
  /** The port and the namespace. */
  readonly place: string;
  readonly terms: readonly string[];
}

function parsePods(source: string): Pods | null {
  const [, selector, place] = /^kubernetes:([^:]+):(.+)$/.exec(source) ?? [];
  if (selector === undefined || place === undefined) return null;
  const plain = selector.replaceAll(' ', '').replaceAll('==', '=');
  // A comma in `tier in (web,api)` ends no term.
  return { place, terms: plain.match(/(?:[^,(]|\([^()]*\))+/g) ?? [] };
}

/** A rollout can add terms to a selector, or remove terms. */
function isWithin(narrow: Pods, wide: Pods): boolean {
  return narrow.place === wide.place && wide.terms.every((term) => narrow.terms.includes(term));
}
