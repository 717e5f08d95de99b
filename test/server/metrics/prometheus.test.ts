import { expect, test } from 'vitest';
import { whyNotReady } from '../../../src/server/metrics/metrics-port.js';
import { parseInfo } from '../../../src/parsers/info.js';
import { metricsOf } from '../../../src/server/metrics/prometheus.js';

// biome-ignore format: a table
test.each([
  ['used_memory:1024',                                'redis_memory_used_bytes 1024'],
  ['rdb_last_bgsave_status:err',                      'redis_rdb_last_bgsave_status 0'],
  ['total_system_memory:4096',                        'redis_total_system_memory_bytes 4096'],
  ['cluster_state:ok',                                'redis_cluster_state 1'],
  ['db3:keys=5,expires=2,avg_ttl=1500',               'redis_db_avg_ttl_seconds{db="db3"} 1.5'],
  ['cmdstat_config|get:calls=2,usec=30',              'redis_commands_duration_seconds_total{cmd="config|get"} 0.00003'],
  ['latency_percentiles_usec_get:p50=1.5,p99.9=7',    'redis_latency_percentiles_usec{cmd="get",quantile="99.9"} 7'],
  ['errorstat_A"}\\:count=4',                         'redis_errors_total{err="A\\"}\\\\"} 4'],
  ['master_host:::1\r\nmaster_link_status:up',        'redis_master_link_up{master_host="::1",master_port=""} 1'],
  ['master0:name=m,status=odown,address=a:1',         'redis_sentinel_master_status{master_address="a:1",master_name="m",master_status="odown"} 0'],
])('INFO %j gives the sample %s', (info, sample) => {
  expect(metricsOf(`# Section\r\n${info}\r\n`).split('\n')).toContain(sample);
});

test('the samples of a metric follow its one TYPE line, and missing fields give no metric', () => {
  const text = metricsOf('db0:keys=1,expires=0\r\ndb1:keys=2,expires=0\r\n');
  expect(text).toContain('# TYPE redis_db_keys gauge\nredis_db_keys{db="db0"} 1\nredis_db_keys{db="db1"} 2\n# HELP');
  expect(text).not.toMatch(/NaN|undefined|memory_used/);
});

test('a server is not ready while it loads, its cluster is down, its link is down or it is in TILT mode', () => {
  const isReady = (info: string) => whyNotReady(parseInfo(info)) === null;
  expect(['loading:1', 'cluster_state:fail', 'master_link_status:down', 'sentinel_tilt:1'].filter(isReady)).toEqual([]);
  expect(isReady('loading:0\r\ncluster_state:ok\r\nmaster_link_status:up\r\nsentinel_tilt:0')).toBe(true);
});

test('replicas with the same address get distinct series', () => {
  const info = [0, 1].map((i) => `slave${i}:ip=::1,port=0,state=online,offset=${i + 5},lag=0\r\n`).join('');
  expect(metricsOf(info).match(/^redis_connected_slave_.*/gm)).toEqual([
    'redis_connected_slave_offset_bytes{slave_ip="::1",slave_port="0",slave_state="online"} 5',
    'redis_connected_slave_offset_bytes{slave_ip="::1",slave_port="0",slave_state="online",slave_index="1"} 6',
    'redis_connected_slave_lag_seconds{slave_ip="::1",slave_port="0",slave_state="online"} 0',
    'redis_connected_slave_lag_seconds{slave_ip="::1",slave_port="0",slave_state="online",slave_index="1"} 0',
  ]);
});
