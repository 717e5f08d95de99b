/** The dialog that configures a new run: nodes, clients, seed and redis.conf lines. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Scenario } from '../../../playback/types.js';
import { Dialog } from '../dialog.js';
import { DEFAULT_SCENARIO, type Lab } from '../lab.js';

type Count = 'primaries' | 'replicasEach' | 'loners' | 'clients' | 'seed';

// biome-ignore format: a table
const COUNTS: readonly (readonly [Count, string, number, string])[] = [
  ['primaries',    'Primaries',            9,      'failover needs at least three'],
  ['replicasEach', 'Replicas per primary', 3,      ''],
  ['loners',       'Unjoined nodes',       6,      'add them with CLUSTER MEET'],
  ['clients',      'Clients',              6,      'they read and write continuously'],
  ['seed',         'Seed',                 99_999, 'the same seed gives the same run'],
];

export function NewRun({ lab, onClose }: { lab: Lab; onClose: () => void }): JSX.Element {
  const { seed, primaries, replicasEach, loners, clients, conf } = lab.scenario;
  const current = { ...DEFAULT_SCENARIO, seed, primaries, replicasEach, loners, clients, conf };
  const [scenario, setPlot] = useState<Scenario>(lab.scenario.sentinels ? DEFAULT_SCENARIO : current);
  const [refusal, setRefusal] = useState<string | null>(null);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    await lab.open({ ...scenario, conf: scenario.conf.map((line) => line.trim()).filter((line) => line !== '') });
    if (lab.window !== 'new-run') return;
    if (lab.problem === null) return onClose();
    setRefusal(lab.problem);
    lab.problem = null;
    lab.changed();
  };
  return (
    <Dialog title="New run" onClose={onClose}>
      <form class="new-run" onSubmit={submit}>
        {COUNTS.map(([name, text, max, hint]) => (
          <label key={name}>
            <span>{text}</span>
            <input
              type="number"
              required
              min={0}
              max={max}
              value={scenario[name]}
              onInput={(event) => setPlot({ ...scenario, [name]: Number(event.currentTarget.value) })}
            />
            <small class="muted">{hint}</small>
          </label>
        ))}
        <label class="conf">
          <span>Additional redis.conf lines for all nodes</span>
          <textarea
            rows={3}
            spellcheck={false}
            placeholder="cluster-node-timeout 3000"
            value={scenario.conf.join('\n')}
            onInput={(event) => setPlot({ ...scenario, conf: event.currentTarget.value.split('\n') })}
          />
        </label>
        {refusal !== null && (
          <p class="bad" role="alert">
            {refusal}
          </p>
        )}
        <button type="submit" class="main">
          Start
        </button>
      </form>
    </Dialog>
  );
}
