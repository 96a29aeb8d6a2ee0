/** Reads the mesh address, secret and TLS certificates from CLI flags and environment variables. */

import type { TlsOptions } from '../../peer/api/options.ts';
import { messageOf } from '../../peer/api/thrown-values.ts';
import { isDirectoryPath } from '../../peer/options/directory-path.ts';
import { sourceOf } from '../../peer/options/resolve-discovery.ts';
import { describeUrl, isList } from '../../peer/options/voter-url.ts';
import { secretsFromEnv, tlsFromEnv } from '../env/access-from-env.ts';
import { type Environment, parseList, readVariable, refuseVariable } from '../env/values.ts';
import { requireIntactNames } from '../env/variables.ts';
import { voterUrlsFromEnv } from '../env/voters-from-env.ts';
import { Failure } from './failure.ts';
import type { OutputFlags } from './output.ts';

/** The flags shared by all commands that query a mesh. */
export interface MeshFlags extends OutputFlags {
  readonly url?: string;
  readonly discover?: string;
  readonly secret?: string;
  readonly secretFile?: string;
  readonly tlsCaFile?: string;
  readonly tlsCertFile?: string;
  readonly tlsKeyFile?: string;
  readonly timeout: number;
}

export interface Access {
  /** The discovery source. If it is set, `urls` is empty. */
  readonly discover: string | undefined;
  readonly urls: readonly string[];
  readonly secret: readonly string[] | undefined;
  readonly tls: TlsOptions | undefined;
}

const example = 'ws://10.0.0.1:7400';

export function readAccess(flags: MeshFlags): Access {
  const given = Object.entries({
    LOCKMESH_URL: flags.url,
    LOCKMESH_DISCOVER: flags.discover,
    LOCKMESH_SECRET_FILE: flags.secretFile,
    LOCKMESH_SECRET: flags.secret,
    LOCKMESH_TLS_CA_FILE: flags.tlsCaFile,
    LOCKMESH_TLS_CERT_FILE: flags.tlsCertFile,
    LOCKMESH_TLS_KEY_FILE: flags.tlsKeyFile,
  }).filter(([, value]) => value !== undefined);
  const flagEnv = Object.fromEntries(given);
  const env = { ...process.env, ...flagEnv };
  try {
    requireIntactNames(process.env);
    const secret = readSecrets(flags, flags.secretFile === undefined ? env : flagEnv);
    const tls = readTls(env);
    const discover = readDiscover(flags, env);
    return { discover, urls: discover === undefined ? readUrls(env, tls) : [], secret, tls };
  } catch (error) {
    if (error instanceof Failure) throw error;
    const what = messageOf(error).replace(/LOCKMESH_(\w+)/g, (variable, words: string) => {
      return variable in flagEnv ? `--${words.toLowerCase().replaceAll('_', '-')}` : variable;
    });
    throw new Failure('usage', what, 'See: npx lockmesh status --help');
  }
}

/** Reads the secrets. `--secret` is used verbatim, so it may contain commas or quotes. */
function readSecrets({ secret, secretFile }: MeshFlags, env: Environment): Access['secret'] {
  return secret !== undefined && secretFile === undefined ? [secret] : secretsFromEnv(env);
}

function readTls(env: Environment): TlsOptions | undefined {
  const { ca, cert, key } = tlsFromEnv(env);
  if (cert !== undefined && key !== undefined) return { ca, cert, key };
  if ((ca ?? cert ?? key) === undefined) return undefined;
  const fix = 'For TLS without a client certificate, set NODE_EXTRA_CA_CERTS and use a wss:// URL.';
  throw new Failure('usage', 'TLS requires both --tls-cert-file and --tls-key-file', fix);
}

/**
 * Returns the discovery source, or `undefined` if the CLI should connect by URL. Flags override
 * environment variables. `LOCKMESH_URL` overrides `LOCKMESH_DISCOVER`, because `LOCKMESH_URL` is
 * specific to the CLI.
 */
function readDiscover({ discover, url }: MeshFlags, env: Environment): string | undefined {
  if (discover !== undefined && url !== undefined) {
    throw new Failure(
      'usage',
      '--discover and --url cannot be used together',
      'Remove one of them.',
    );
  }
  if (discover === undefined && env.LOCKMESH_URL !== undefined) return undefined;
  const text = readVariable(env, 'LOCKMESH_DISCOVER');
  if (text === undefined) return undefined;
  try {
    sourceOf(text);
    return text;
  } catch (error) {
    // The original error includes the value. That is safe for a path or a pod selector, but a URL
    // may contain a password.
    if (isDirectoryPath(text) || /^kubernetes:/i.test(text)) {
      refuseVariable('LOCKMESH_DISCOVER', messageOf(error).replace('Cannot create peer: ', ''));
    }
    const wanted =
      'a DNS name with a port (billing-peers:7400), an absolute path (~/.billing-locks) ' +
      'or a Kubernetes pod selector (kubernetes:app=billing:7400)';
    const why = `the value must be ${wanted}. To connect to a single address, use --url`;
    return refuseVariable('LOCKMESH_DISCOVER', why);
  }
}

function readUrls(env: Environment, tls: TlsOptions | undefined): readonly string[] {
  const list = readVariable(env, 'LOCKMESH_URL');
  const urls = list === undefined ? voterUrlsFromEnv(env, tls) : parseList(list, 'LOCKMESH_URL');
  if (urls.length === 0) {
    const fix =
      'Set LOCKMESH_DISCOVER or --discover to the discovery source that your peers use. ' +
      `For fixed voters, set LOCKMESH_URL or --url to a URL such as ${example}. ` +
      'To try a demo, run: npx lockmesh demo';
    throw new Failure('usage', 'No mesh specified', fix);
  }
  const invalid = urls.find((url) => !/^wss?:\/\//i.test(url) || !URL.canParse(url) || isList(url));
  if (invalid === undefined) return urls;
  const fix = `Use a URL such as ${example}, or a comma-separated list of URLs.`;
  throw new Failure('usage', `The URL ${describeUrl(invalid)} is invalid`, fix);
}
