/** The node interface for AUTH and HELLO. */
import type { Request } from '../../resp/request.js';
import type { ConnectionSession } from '../handler.js';

export interface AuthApi {
  /** Whether the default user has a password. If not, AUTH with only a password is an error. */
  readonly hasPassword: boolean;
  /**
   * Authenticates the session as `user` if the password matches. `user` and `password` are byte strings. Passwords are
   * compared in constant time.
   */
  authenticate(session: ConnectionSession, request: Request, user: string, password: string): boolean;
}
