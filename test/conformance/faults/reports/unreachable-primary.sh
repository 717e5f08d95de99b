# The host of a primary goes silent, and its replica takes over.
. "$(dirname "$0")/client.sh"
start_client "$@"
sextet fault unreachable node-1
await_verdict
