/**
 * The dialog that shows a shareable link. The checksum covers all network traffic so far, so two people can compare it
 * to confirm that they see the same run.
 */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { linkOf, SEXTET_VERSION } from '../../../playback/link.js';
import { Dialog } from '../dialog.js';
import type { Lab } from '../lab.js';

export function Share({ lab, onClose }: { lab: Lab; onClose: () => void }): JSX.Element {
  const atMs = lab.player.targetMs;
  const address = `${location.href.split('#')[0]}#${linkOf(lab.scenario, atMs)}`;
  const [checksum, setChecksum] = useState('…');
  const [isCopied, setIsCopied] = useState(false);
  useEffect(() => {
    lab.backend.checksum(atMs).then(setChecksum, (error) => lab.fail(error));
  }, [lab, atMs]);
  const copy = (): void => {
    navigator.clipboard.writeText(address).then(
      () => setIsCopied(true),
      (error) => lab.fail(error),
    );
  };
  return (
    <Dialog title="Share this run" onClose={onClose}>
      <p>This link opens the same run at the same time, and the run can be continued from there.</p>
      <form class="share" onSubmit={(event) => event.preventDefault()}>
        <input
          type="text"
          readOnly
          aria-label="Link"
          value={address}
          onFocus={(event) => event.currentTarget.select()}
        />
        {navigator.clipboard && (
          <button type="submit" class="main" onClick={copy}>
            {isCopied ? 'Copied' : 'Copy'}
          </button>
        )}
      </form>
      <p class="muted">
        Checksum so far: <output aria-label="Checksum">{checksum}</output> (sextet {SEXTET_VERSION}). Another version
        applies the same actions, but its timing and checksum can differ.
      </p>
    </Dialog>
  );
}
