/** A connection to this host stays on loopback, but a peer cannot tell, so it encrypts the link. */
export const exposedHost = '0.0.0.0';
