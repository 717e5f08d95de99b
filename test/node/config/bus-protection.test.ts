import { expect, test } from 'vitest';
import { PROFILE_NAMES } from '../../../src/base/profiles.js';
import { parseCommandLine } from '../../../src/node/config/command-line.js';
import { startRefusal } from '../../../src/node/config/unsupported.js';
import { realConfigEnv } from '../../../src/server/config-env.js';

const MODE = 'cluster-bus-port-protected-mode';

function configOf(line: string) {
  const env = realConfigEnv(() => true);
  return parseCommandLine(line.split(' '), env).config;
}

test.each([
  ['yes', 'yes', 'no', [expect.stringContaining(`${MODE} is enabled but tls-cluster is disabled`)]],
  ['no', 'yes', 'no', null],
  ['yes', 'no', 'no', null],
  ['yes', 'yes', 'yes', null],
])('a start with cluster-enabled %s, protected mode %s and tls-cluster %s', (cluster, mode, tls, refusal) => {
  expect(startRefusal(configOf(`--cluster-enabled ${cluster} --${MODE} ${mode} --tls-cluster ${tls}`))).toEqual(
    refusal,
  );
});

test.each(PROFILE_NAMES)('CONFIG SET cannot leave a protected bus without TLS in %s', (profile) => {
  const config = configOf(`--compat ${profile} --cluster-enabled yes`);
  const set = (line: string) => config.change(line.split(' '), { isLocal: true, isLoading: false });
  expect(set(`hz 20 ${MODE} yes`).error).toContain(`can't enable ${MODE} while tls-cluster is disabled`);
  expect(config.show([MODE])).toEqual([[MODE, 'no']]);
  expect(set(`${MODE} yes tls-cluster yes`).ok).toBe(true);
  expect(set('tls-cluster no').error).toContain(`can't disable tls-cluster while ${MODE} is enabled`);
  expect(config.tlsCluster).toBe(true);
  expect(set(`tls-cluster no ${MODE} no`).ok).toBe(true);
});
