# The three primaries restart at other addresses, as pods do. The replicas stay where they are.
. "$(dirname "$0")/client.sh"
start_client "$@"
sextet node restart node-1 --host 127.0.0.2
sextet node restart node-2 --host 127.0.0.3
sextet node restart node-3 --host 127.0.0.4
await_verdict
