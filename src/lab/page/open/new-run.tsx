/**
 * A run of one's own: how many nodes, clients, which dice, and lines of redis.conf. The same answers give the same run,
 * today and elsewhere.
 */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Plot } from '../../../sim/playback/terms.js';
import { Dialog } from '../dialog.js';
import type { Lab } from '../lab.js';

type Count = 'primaries' | 'replicasEach' | 'loners' | 'clients' | 'seed';

// biome-ignore format: a table
const COUNTS: readonly (readonly [Count, string, number, string])[] = [
  ['primaries',    'Primaries',         9,      'a cluster needs three'],
  ['replicasEach', 'Replicas of each',  3,      ''],
  ['loners',       'Lone nodes',        6,      'to let them meet by hand'],
  ['clients',      'Clients',           6,      'they read and write all the time'],
  ['seed',         'Seed',              99_999, 'the same seed, the same chance'],
];

export function NewRun({ lab, onClose }: { lab: Lab; onClose: () => void }): JSX.Element {
  const [plot, setPlot] = useState<Plot>({ ...lab.plot, lesson: null, steps: [] });
  const submit = (event: Event): void => {
    event.preventDefault();
    onClose();
    void lab.open({ ...plot, conf: plot.conf.map((line) => line.trim()).filter((line) => line !== '') });
  };
  return (
    <Dialog title="New run" onClose={onClose}>
      <form class="new-run" onSubmit={submit}>
        {COUNTS.map(([name, words, max, hint]) => (
          <label key={name}>
            <span>{words}</span>
            <input
              type="number"
              required
              min={0}
              max={max}
              value={plot[name]}
              onInput={(event) => setPlot({ ...plot, [name]: Number(event.currentTarget.value) })}
            />
            <small class="muted">{hint}</small>
          </label>
        ))}
        <label class="conf">
          <span>Lines of redis.conf for all nodes</span>
          <textarea
            rows={3}
            spellcheck={false}
            placeholder="cluster-node-timeout 3000"
            value={plot.conf.join('\n')}
            onInput={(event) => setPlot({ ...plot, conf: event.currentTarget.value.split('\n') })}
          />
        </label>
        <button type="submit" class="main">
          Begin
        </button>
      </form>
    </Dialog>
  );
}
