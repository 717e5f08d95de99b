/**
 * The first bytes of a connection that belongs to sextet itself, which the rules of a managed service do not bind.
 *
 * They are empty lines, which Redis skips without a reply or a trace: `redis-cli --pipe` and a loading replica send
 * such lines too. A command would show in a real server's statistics, MONITOR and ACL LOG. The mix of line ends keeps a
 * terminal or a text file from producing the mark. It is no secret, and grants nothing: AUTH and the ACL still apply.
 */
export const OWN_CONNECTION_MARK = '\r\n\n\r\n\r\n\n\n\r\n';
