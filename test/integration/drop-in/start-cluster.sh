#!/bin/sh
# Starts a cluster on the given ports, as launch scripts for Redis do: no step waits for the one before.
set -eu
nodes=
for port in "$@"; do
  mkdir "$port"
  redis-server - <<CONF
port $port
bind 127.0.0.1
dir $port
pidfile redis.pid
requirepass $REDISCLI_AUTH
masterauth $REDISCLI_AUTH
cluster-enabled yes
cluster-node-timeout 3000
appendonly yes
daemonize yes
CONF
  nodes="$nodes 127.0.0.1:$port"
done
echo yes | redis-cli --cluster create $nodes --cluster-replicas 1
