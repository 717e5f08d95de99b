/** Replays multi-client CLIENT TRACKING sessions, recorded from Redis 7.0.15. */
import { playDialogues } from '../../support/play-dialogues.js';

playDialogues('tracking');
