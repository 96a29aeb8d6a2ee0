/** A dial to this host stays on loopback, but a peer cannot know that. So it seals the link. */
export const exposedHost = '0.0.0.0';
