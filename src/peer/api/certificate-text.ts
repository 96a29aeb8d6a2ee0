/** Describes an expiring certificate, for the peer's warning and for `doctor`. */

interface Expiry {
  readonly option: string;
  readonly ca: string | null;
  readonly time: string;
  readonly hasExpired: boolean;
  /** The affected peers. Absent in a peer's own warning. */
  readonly peers?: string;
}

export function describeExpiry(expiry: Expiry): Record<'what' | 'why' | 'mend', string> {
  const { option, ca, time, hasExpired, peers } = expiry;
  const subject = ca === null ? 'The certificate in' : `The CA certificate "${ca}" for`;
  const place = peers ? `${option} on ${peers}` : option;
  const owner = option === 'listen.server' ? 'server' : 'peer';
  return {
    what: `${subject} ${place} ${hasExpired ? 'expired' : 'expires'} at ${time}.`,
    why: 'New connections fail after that time, so a restart or a deploy can cause an outage.',
    mend: `Renew the certificate, and load it with ${owner}.setSecureContext() or a restart.`,
  };
}
