# Runs a client program beside a script that injects a fault. Use an empty working directory:
#
#   sextet exec --cluster --replicas 1 -- sh SCRIPT CLIENT [ARG...]
#
# The client repeats one call, and creates the file `ready` after its first success. Once the file `faulted` exists, it
# prints "recovered" at its next success. After 30 seconds without one, it prints "stuck" and its last error, and exits
# with 1. Before that, a new client must succeed, to show that the cluster is not to blame.
set -e

start_client() {
  "$@" &
  client=$!
  trap 'kill "$client" 2> /dev/null || true' EXIT
  until [ -e ready ]; do
    kill -0 "$client"
    sleep 0.1
  done
}

await_verdict() {
  touch faulted
  trap - EXIT
  wait "$client"
}
