/** SAVE, BGSAVE [SCHEDULE], LASTSAVE and BGREWRITEAOF. The node implements them through `SavingApi` and `AofApi`. */
import { ERRORS } from '../../base/errors.js';
import type { Handler } from '../handler.js';

/** The node interface for the RDB commands. */
export interface SavingApi {
  /** The Unix time of the last save in seconds. Before the first save, it is the server's start time. */
  readonly lastSaveAt: number;
  /** True while a snapshot is being taken, for the RDB file or for replicas. */
  readonly isSaving: boolean;
  /** True while a snapshot or an AOF rewrite is in progress. Redis would run these in a child process. */
  readonly isBusy: boolean;
  /** Saves synchronously. Returns false on failure. */
  save(): boolean;
  saveInBackground(): void;
  /** Starts a background save as soon as possible. */
  schedule(): void;
  /** Implements BGSAVE CANCEL. Returns which kind of save was cancelled, or null if there was none. */
  cancel(): 'running' | 'scheduled' | null;
  /** Called after FLUSHALL. Rewrites the RDB file if save points are configured. */
  flushed(): void;
  /** Implements DEBUG RELOAD. Returns an error message or null. */
  reload(how: ReloadOptions): string | null;
}

export interface ReloadOptions {
  /** Whether to save the RDB file first. */
  readonly save: boolean;
  /** Whether to delete all keys before loading. */
  readonly flush: boolean;
  /** Whether loaded keys replace existing ones. */
  readonly merge: boolean;
}

/** The node interface for the AOF commands. */
export interface AofApi {
  /** Implements BGREWRITEAOF. */
  rewrite(inExec: boolean): RewriteResult;
  /** Implements DEBUG LOADAOF. The process exits if the AOF cannot be loaded. `busy`: another load is running. */
  reload(): 'loaded' | 'failed' | 'busy';
  /** Implements DEBUG AOF-FLUSH-SLEEP. */
  sleepBeforeWrites(micros: number): void;
}

export type RewriteResult = 'started' | 'scheduled' | 'running' | 'failed';

const OTHER_BUSY =
  "ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to schedule a " +
  'BGSAVE whenever possible.';
const CANNOT_REWRITE =
  "ERR Can't execute an AOF background rewriting. Please check the server logs for more information.";
const BUSY = 'ERR Background save already in progress';

export const save: Handler = (_request, reply, _db, session) => {
  const { saving } = session.node.server;
  if (saving.isSaving) return reply.error(BUSY);
  if (saving.save()) reply.ok();
  else reply.error('ERR');
};

export const backgroundSave: Handler = (request, reply, _db, session) => {
  const { saving } = session.node.server;
  if (request.argc === 2 && request.is(1, 'cancel') && session.node.profile.bgsaveCancel) {
    const cancelled = saving.cancel();
    if (cancelled === null) return reply.error('ERR Background saving is currently not in progress or scheduled');
    return reply.simple(`${cancelled === 'running' ? 'Background' : 'Scheduled background'} saving cancelled`);
  }
  if (request.argc > 2 || (request.argc === 2 && !request.is(1, 'schedule'))) return reply.error(ERRORS.SYNTAX);
  if (saving.isSaving) return reply.error(BUSY);
  if (saving.isBusy && request.argc === 1 && !session.inExec) return reply.error(OTHER_BUSY);
  if (saving.isBusy || session.inExec) {
    saving.schedule();
    return reply.simple('Background saving scheduled');
  }
  saving.saveInBackground();
  reply.simple('Background saving started');
};

export const lastSave: Handler = (_request, reply, _db, session) => {
  reply.integer(session.node.server.saving.lastSaveAt);
};

export const backgroundRewrite: Handler = (_request, reply, _db, session) => {
  const result = session.node.server.aof.rewrite(session.inExec);
  switch (result) {
    case 'running':
      return reply.error('ERR Background append only file rewriting already in progress');
    case 'scheduled':
      return reply.simple('Background append only file rewriting scheduled');
    case 'started':
      return reply.simple('Background append only file rewriting started');
    case 'failed':
      return reply.error(CANNOT_REWRITE);
    default:
      return result satisfies never;
  }
};
