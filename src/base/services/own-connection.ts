/**
 * The first bytes of a connection that belongs to sextet itself, which the rules of a managed service do not bind.
 *
 * They are empty lines, which need no reply and no login. A stricter server than Redis, such as a proxy, closes the
 * connection after them, so a tool sends them only to a node that sextet has launched, or that it knows to
 * imitate a service. The mix of line ends keeps a terminal or a text file from producing the mark. It is no secret, and
 * AUTH and the ACL still apply.
 */
export const OWN_CONNECTION_MARK = '\r\n\n\r\n\r\n\n\n\r\n';

/** The field in INFO that names the service. A tool that sees it without having sent the mark connects again. */
export const SERVICE_FIELD = 'sextet_managed_service';

/** Like `SERVICE_FIELD`, for a node of `sextet up` that exempts marked local connections from `rename-command`. */
export const RENAMES_FIELD = 'sextet_renamed_commands';

export function startsWithMark(bytes: Buffer): boolean {
  return bytes.toString('latin1', 0, OWN_CONNECTION_MARK.length) === OWN_CONNECTION_MARK;
}
