/** Compares the services of two peers. A reused address must not merge two (rule 13.3). */

import type { Source } from '../options/resolve-discovery.ts';

export interface Service {
  /** Both parts as one text. Older peers send and compare only this. */
  readonly service: string;
  readonly serviceParts?: { readonly mesh: string; readonly source: string } | undefined;
}

export function serviceOf(mesh: string, from: Source): Service {
  // Containers may mount one folder at different paths.
  const source = from.kind === 'name' ? `${from.name}:${from.port}` : `a ${from.kind}`;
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

/** A resolver completes a short name, so a final dot or more labels name the same list. */
export function isSameSource(one: string, other: string): boolean {
  const [name = '', port] = one.replace(/\.?:/, '.:').split(':');
  const [otherName = '', otherPort] = other.replace(/\.?:/, '.:').split(':');
  return port === otherPort && (name.startsWith(otherName) || otherName.startsWith(name));
}
