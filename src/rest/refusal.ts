/** The reason why a request is not run. It becomes the response `{"error": text}`. */
export class Refusal {
  constructor(
    readonly text: string,
    readonly status = 400,
  ) {}
}
