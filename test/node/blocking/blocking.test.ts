/** Replays multi-client sessions with blocking commands, recorded from Redis 7.0.15. */
import { playDialogues } from '../../support/play-dialogues.js';

playDialogues('blocking');
