/** A refusal of a Search command. The message is the whole error reply, as a byte string. */
export class SearchError extends Error {}
