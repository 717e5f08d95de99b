/**
 * Turns each production decision into the flat question that catalogue.ts documents. Cases that an exercise leaves out,
 * such as a vote request from an unknown replica, keep the production rule.
 */
import { crc16 } from '../../base/crc16.js';
import type { ClusterState } from '../../gossip/cluster-state.js';
import type { Decisions } from '../../gossip/decisions.js';
import { mustBumpEpoch } from '../../gossip/epochs.js';
import { decideVote } from '../../gossip/failover/vote.js';
import { judgeClaim } from '../../gossip/slot-claims.js';
import type { Node } from '../../node/node.js';
import { decideRedirect } from '../../slots/redirect.js';
import type { RedirectingClient } from '../playback/clients/redirecting-client.js';
import { slotOf } from '../playback/routing.js';
import type { Simulation } from '../../sim/simulation/simulation.js';
import type { AnswerOf } from './answer-types.js';
import { ClusterClient, nextStep } from './cluster-client.js';
import { literal } from './literal.js';
import type { ExerciseName } from './types.js';

/** Returns the student's answer to a question that sextet answers with `ours`. */
export type Ask<T> = (inputs: object, ours: T) => T;

/** An exercise replaces a rule either in every node or in the client. */
export interface Adapter<T> {
  install?(node: Node, ask: Ask<T>): void;
  router?(sim: Simulation, client: RedirectingClient, ask: Ask<T>): ClusterClient;
}

function inCore<T>(decisions: (ask: Ask<T>, state: Readonly<ClusterState>) => Decisions): Adapter<T> {
  return {
    install: ({ membership }, ask) => membership?.cluster.replaceDecisions(decisions(ask, membership.cluster.view)),
  };
}

export const ADAPTERS: { readonly [Name in ExerciseName]: Adapter<AnswerOf<Name>> } = {
  slot: {
    router: (sim, client, ask) =>
      new ClusterClient(sim, client, { slotOf: (key) => ask({ key, crc16: crc16OfText }, slotOf(key)), nextStep }),
  },

  failure: inCore((ask, state) => ({
    isFailureAgreed: (reports) => ask({ reports, primaries: state.voters().length }, reports >= state.quorum()),
  })),

  vote: inCore((ask) => ({
    decideVote(ballot) {
      const { voter, candidate, primary, request, newerOwner } = ballot;
      // The pause after a vote would hide a second vote in the same epoch.
      const ours = decideVote({ ...ballot, pausesAfterVote: false });
      if (voter.role === 'replica' || voter.slotCount === 0 || candidate.role === 'primary' || !primary) return ours;
      const inputs = {
        requestEpoch: request.currentEpoch,
        currentEpoch: voter.currentEpoch,
        lastVoteEpoch: voter.lastVoteEpoch,
        primaryHasFailed: primary.failed,
        isManual: request.forced,
        claimEpoch: request.configEpoch,
        ownerEpoch: newerOwner?.configEpoch ?? request.configEpoch,
      };
      if (ask(inputs, ours.granted)) return { granted: true, epoch: voter.currentEpoch };
      return ours.granted ? { granted: false, refusal: { why: 'exercise-rule' } } : ours;
    },
  })),

  rank: inCore((ask, state) => ({
    replaceRank(ours, offset, rivals) {
      if (state.table.primaryOf(state.me)?.health !== 'failed') return ours;
      return ask({ offset, otherOffsets: rivals.map(({ replOffset }) => replOffset) }, ours);
    },
  })),

  collision: inCore((ask) => ({
    mustBumpEpoch(me, other) {
      const ours = mustBumpEpoch(me, other);
      const collide = ours || mustBumpEpoch(other, me);
      return collide && ask({ myId: me.id, otherId: other.id, epoch: me.configEpoch }, ours);
    },
  })),

  claim: inCore((ask) => ({
    judgeClaim(claimantId, claimEpoch, slot) {
      const ours = judgeClaim(claimantId, claimEpoch, slot);
      if (slot.owner === null || slot.abandoned || slot.importing || slot.justImported) return ours;
      return ask({ claimEpoch, ownerEpoch: slot.owner.configEpoch }, ours === 'wins') ? 'wins' : 'loses';
    },
  })),

  redirect: {
    install: (node, ask) =>
      node.redirector?.replaceRule((request, view) => {
        const ours = decideRedirect(request, view);
        const { slot, kind, severalKeys, asking } = request;
        if (slot === null || kind !== 'ordinary' || severalKeys || view.primary !== null) return ours;
        if (!ours.serve && ours.why !== 'moved' && ours.why !== 'ask') return ours;
        const [owner, target] = [view.ownerOf(slot)!, view.migratingTo(slot)];
        const isMine = owner === view.me;
        const inputs = {
          isMine,
          isMigrating: isMine && target !== null,
          isImporting: view.importingFrom(slot) !== null,
          hasKey: request.countKeys().missing === 0,
          asking,
        };
        const answer = ask(inputs, ours.serve ? 'serve' : ours.why === 'ask' ? 'ASK' : 'MOVED');
        if (answer === 'serve') return { serve: true };
        if (answer === 'MOVED') return { serve: false, why: 'moved', slot, to: owner };
        return { serve: false, why: 'ask', slot, to: target ?? owner };
      }),
  },

  client: {
    router: (sim, client, ask) =>
      new ClusterClient(sim, client, { slotOf, nextStep: (attempt) => ask(attempt, nextStep(attempt)) }),
  },
};

function crc16OfText(text: unknown): number {
  if (typeof text !== 'string') throw new TypeError(`crc16 takes a string, not ${literal(text)}`);
  const bytes = Buffer.from(text);
  return crc16(bytes, 0, bytes.length);
}
