# A primary dies, so its port refuses connections, and its replica takes over.
. "$(dirname "$0")/client.sh"
start_client "$@"
sextet node kill node-1
await_verdict
