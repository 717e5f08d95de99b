/** Finds a Redis server that already listens where this one was meant to. */
import { readFileSync } from 'node:fs';
import { connect, isIP, type TcpNetConnectOpts } from 'node:net';
import { resolve } from 'node:path';
import { decodeText } from '../../base/text.js';
import type { Config } from '../../node/config/config.js';
import { loadBuiltin } from '../builtin.js';
import { answersPing } from '../net/ping.js';

const LOOPBACK: Readonly<Record<string, string>> = {
  '*': '127.0.0.1',
  '0.0.0.0': '127.0.0.1',
  '::*': '::1',
  '::': '::1',
};

/** Returns its port or socket for a message, or null. */
export async function findRunningServer(config: Config): Promise<string | null> {
  const { port, tlsPort, bind, unixsocket } = config;
  if (port === 0 && unixsocket !== '' && (await answersPing(connect({ path: decodeText(unixsocket) }))))
    return 'the Unix socket';
  if (port === 0 && tlsPort === 0) return null;
  for (const entry of bind) {
    const name = entry.replace(/^-/, '');
    const host = LOOPBACK[name] ?? name;
    // With `localAddress`, the attempt fails for an address of another machine.
    const target = { host, port: port || tlsPort, ...(isIP(host) !== 0 && { localAddress: host }) };
    if (await (port === 0 ? answersWithTls(target, config) : answersPing(connect(target))))
      return `port ${target.port}`;
  }
  return null;
}

/** Presents the certificate that a replica would. The peer needs no verification, because it receives only PING. */
async function answersWithTls(target: TcpNetConnectOpts, config: Config): Promise<boolean> {
  const [certFile, keyFile, passphrase] = config.tlsClientCertFile
    ? [config.tlsClientCertFile, config.tlsClientKeyFile, config.tlsClientKeyFilePass]
    : [config.tlsCertFile, config.tlsKeyFile, config.tlsKeyFilePass];
  const read = (file: string): Buffer => readFileSync(resolve(decodeText(config.dir), decodeText(file)));
  try {
    const identity = { cert: read(certFile), key: read(keyFile), passphrase: decodeText(passphrase) };
    return await answersPing(loadBuiltin('node:tls').connect({ ...target, ...identity, rejectUnauthorized: false }));
  } catch {
    return false; // the daemon has reported the unusable file
  }
}
