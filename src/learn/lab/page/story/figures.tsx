/** The figures of a lesson's run beside those of its counterpart. Each appears once its run has produced it. */
import type { JSX } from 'preact';
import type { Measure } from '../../../lessons/lesson.js';
import type { Lab } from '../lab.js';

export function Figures({ lab }: { lab: Lab }): JSX.Element | null {
  const { counterpart, lesson, progress } = lab;
  const outcome = counterpart?.outcomes[progress.scene];
  if (!counterpart || !outcome || !lesson?.comparison) return null;
  const { title, measures } = lesson.comparison;
  const runs = [lab.pastMarks, counterpart.marks.filter(({ atMs }) => atMs <= outcome.atMs)];
  const rows = measures.map((measure) => ({ measure, values: runs.map(measure.of) }));
  const largest = ({ unit }: Measure): number =>
    Math.max(1, ...rows.flatMap(({ measure, values }) => (measure.unit === unit ? values.map(Number) : [])));
  return (
    <table class="figures">
      <thead>
        <tr>
          <th scope="col">Measured in these runs</th>
          <th scope="col">{title}</th>
          <th scope="col">{lesson.comparison.counterpart.title}</th>
        </tr>
      </thead>
      <tbody>
        {rows.map(({ measure, values }) => (
          <tr key={measure.label}>
            <th scope="row">{measure.label}</th>
            {values.map((value, at) => (
              <td key={at}>
                <span>{figureText(value, measure)}</span>
                <i style={{ '--share': (value ?? 0) / largest(measure) }} />
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function figureText(value: number | null, { unit }: Measure): string {
  if (value === null) return '–';
  return unit === 'ms' ? `${(value / 1000).toFixed(1)} s` : String(value);
}
