/**
 * A `createPeer` that runs as in a pod. The query string of this module's URL names the `library`,
 * the directory of the service `account`, and the pod's `env`.
 */

import type * as Lockmesh from '../../../src/peer/index.ts';
import { mountAccount } from '../../support/mock-account.ts';

const query = new URL(import.meta.url).searchParams;
Object.assign(process.env, JSON.parse(query.get('env') ?? ''));
mountAccount(query.get('account') ?? '');
const library: typeof Lockmesh = await import(query.get('library') ?? '');

export const createPeer: typeof Lockmesh.createPeer = library.createPeer;
