/**
 * A hex dump with one range highlighted. Repeated rows are collapsed, as in `hexdump`, because the slot bitmap of a
 * heartbeat is 2048 bytes of mostly 00 or ff.
 */
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

const BYTES_PER_ROW = 8;

interface Part {
  readonly from: number;
  readonly length: number;
}

export function Hex({ bytes, marked }: { bytes: Uint8Array; marked: Part | null }): JSX.Element {
  const box = useRef<HTMLPreElement>(null);
  useEffect(() => {
    const mark = box.current?.querySelector<HTMLElement>('mark');
    if (mark && box.current) box.current.scrollTop = mark.offsetTop - box.current.clientHeight / 3;
  }, [marked]);
  const rows = rowsOf(bytes);
  return (
    <pre class="hex" ref={box}>
      {rows.map(({ from, text, isLeftOut }) => (
        <div key={from}>
          <span class="muted">{from.toString(16).padStart(4, '0')}</span>{' '}
          {isLeftOut ? '…' : <Row {...{ from, text, marked }} />}
        </div>
      ))}
    </pre>
  );
}

interface HexRow {
  readonly from: number;
  readonly text: string;
}

function Row({ from, text, marked }: HexRow & { marked: Part | null }): JSX.Element {
  const position = (at: number): number => Math.max(0, Math.min(BYTES_PER_ROW, at - from)) * 3;
  const [begin, end] = marked ? [position(marked.from), position(marked.from + marked.length)] : [0, 0];
  if (begin === end) return <>{text}</>;
  return (
    <>
      {text.slice(0, begin)}
      <mark>{text.slice(begin, end - 1)}</mark>
      {text.slice(end - 1)}
    </>
  );
}

function rowsOf(bytes: Uint8Array): (HexRow & { isLeftOut: boolean })[] {
  const rows: (HexRow & { isLeftOut: boolean })[] = [];
  for (let from = 0; from < bytes.length; from += BYTES_PER_ROW) {
    const text = [...bytes.subarray(from, from + BYTES_PER_ROW)]
      .map((byte) => `${byte.toString(16).padStart(2, '0')} `)
      .join('');
    const before = rows.at(-1);
    if (before?.text !== text) rows.push({ from, text, isLeftOut: false });
    else if (!before.isLeftOut) rows.push({ from, text, isLeftOut: true });
  }
  return rows;
}
