/** Pub/Sub and keyspace notifications with several clients, compared with recordings of redis-server 7.0.15. */
import { playDialogues } from '../../support/play-dialogues.js';

playDialogues('pubsub');
playDialogues('notifications');
