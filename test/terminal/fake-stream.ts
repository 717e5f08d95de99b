/** An output stream for `Terminal` that collects everything written in `text`. */
export class FakeStream {
  text = '';

  constructor(readonly isTTY: boolean) {}

  write(text: string): void {
    this.text += text;
  }
}

/** A pipe whose reader has exited. Every write emits an error, as with EPIPE. */
export class ClosedPipe {
  private fail = (): void => {};

  on(_event: 'error', listener: () => void): void {
    this.fail = listener;
  }

  write(): void {
    this.fail();
  }
}
