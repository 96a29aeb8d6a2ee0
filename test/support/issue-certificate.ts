/** Issues certificates with any validity period, which `openssl req` can do only since 3.4. */

import { generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';

export interface Issued {
  readonly name: string;
  readonly keys: { readonly publicKey: KeyObject; readonly privateKey: KeyObject };
  readonly tls: { readonly cert: string; readonly key: string };
}

interface Request extends Partial<Pick<Issued, 'name' | 'keys'>> {
  readonly from: number;
  readonly to: number;
  /** Absent for a self-signed certificate. */
  readonly issuer?: Issued;
}

const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const sequence = (...parts: Buffer[]): Buffer => der(0x30, ...parts);
const version3AndSerial = hex('a003020102020101');
const ecdsaWithSha256 = hex('300a06082a8648ce3d040302');
const commonName = hex('0603550403');
const isCa = hex('300c0603551d13040530030101ff');
const isForLoopback = hex('300f0603551d110408300687047f000001');

/** The certificate is valid for 127.0.0.1, and can issue others. */
export function issueCertificate(request: Request): Issued {
  const { from, to, name = 'peer' } = request;
  const keys = request.keys ?? generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const issuer = request.issuer ?? { name, keys };
  const body = sequence(
    version3AndSerial,
    ecdsaWithSha256,
    encodeName(issuer.name),
    sequence(encodeTime(from), encodeTime(to)),
    encodeName(name),
    keys.publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(isCa, isForLoopback)),
  );
  const signature = der(0x03, hex('00'), sign('sha256', body, issuer.keys.privateKey));
  const cert = new X509Certificate(sequence(body, ecdsaWithSha256, signature)).toString();
  const key = String(keys.privateKey.export({ type: 'pkcs8', format: 'pem' }));
  return { name, keys, tls: { cert, key } };
}

function encodeName(name: string): Buffer {
  return sequence(der(0x31, sequence(commonName, der(0x0c, Buffer.from(name)))));
}

function encodeTime(at: number): Buffer {
  return der(0x18, Buffer.from(new Date(at).toISOString().replace(/[-:T]|\.\d+/g, '')));
}

function der(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const size = content.length;
  const long = size < 256 ? [0x81, size] : [0x82, size >> 8, size & 255];
  return Buffer.concat([Buffer.from([tag, ...(size < 128 ? [size] : long)]), content]);
}
