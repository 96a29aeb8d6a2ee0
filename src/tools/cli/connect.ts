/** Connects a CLI command to a peer, and converts connection errors into CLI failures. */

import { ConfigError } from '../../peer/api/errors.ts';
import { setupOf } from '../observer/create-observer.ts';
import { type Observer, ObserverError } from '../observer/observer.ts';
import { type ObserverSetup, RemoteObserver } from '../observer/remote-observer.ts';
import { clientCertificate } from '../observer/session.ts';
import { type MeshFlags, readAccess } from './access.ts';
import { Failure } from './failure.ts';

/**
 * Runs `work` with the connection settings from the flags and the environment.
 *
 * @throws {Failure} if the settings are invalid, or if `work` throws an `ObserverError`
 */
export async function withSetup<Result>(
  flags: MeshFlags,
  work: (setup: ObserverSetup) => Promise<Result>,
): Promise<Result> {
  const { discover, urls, secret, tls } = readAccess(flags);
  const place = discover === undefined ? { url: urls } : { discover };
  try {
    return await work(setupOf({ ...place, secret, tls, timeout: flags.timeout }));
  } catch (error) {
    if (error instanceof ObserverError) throw failureOf(error);
    if (!(error instanceof ConfigError || error instanceof TypeError)) throw error;
    throw new Failure('usage', error.message, 'See: npx lockmesh --help');
  }
}

export async function observing<Result>(
  setup: ObserverSetup,
  work: (observer: Observer) => Promise<Result>,
): Promise<Result> {
  const observer = await RemoteObserver.open(setup);
  try {
    return await work(observer);
  } finally {
    await observer.close();
  }
}

/** Converts an observer error. For secret and TLS errors, the suggested fix names the CLI flags. */
function failureOf({
  code,
  facts,
  fault,
  what,
  advice: fix = 'Try a different voter',
}: ObserverError): Failure {
  const refused = (cliFix: string): Failure => new Failure('refused', what, cliFix);
  if (facts?.withoutSecret === 'there') {
    return refused('Check the URL, or remove LOCKMESH_SECRET, --secret and --secret-file.');
  }
  if (code === 'secret') {
    return refused(
      'Set LOCKMESH_SECRET to the secret that the peers use. The --secret and --secret-file ' +
        'flags take precedence over this variable.',
    );
  }
  if (facts?.clientCertificate) {
    return refused(`Set --tls-cert-file and --tls-key-file to ${clientCertificate}.`);
  }
  if (fault === 'tls') return refused('Check --tls-ca-file, --tls-cert-file and --tls-key-file.');
  const isRefused = code === 'version' || code === 'busy';
  return new Failure(isRefused ? 'refused' : 'unreachable', what, `${fix}.`);
}
