import { createPeer } from 'lockmesh';
import { optionsFromEnv } from 'lockmesh/env';

export const peer = await createPeer(optionsFromEnv({ mesh: 'billing' }));
