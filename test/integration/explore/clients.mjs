/** The clients of the programs. On real servers, `natMap` leads from each node's address to its relay. */
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster } from 'redis';

const host = '127.0.0.1';
const ignore = () => {};

export const ioredis = ({ port }, options = {}) => new Redis(port, host, options).on('error', ignore);

export const ioredisCluster = ({ port, natMap }, options = {}) =>
  new Cluster([{ host, port }], { natMap, ...options }).on('error', ignore);

export const nodeRedis = ({ port }) => createClient({ socket: { host, port } }).on('error', ignore).connect();

export const nodeRedisCluster = ({ port, natMap }) =>
  createCluster({ rootNodes: [{ socket: { host, port } }], nodeAddressMap: natMap })
    .on('error', ignore)
    .connect();
