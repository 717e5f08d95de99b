/** The part of redis-parser that `reply-reader.ts` uses. The package ships no types. */
declare module 'redis-parser' {
  interface ParserOptions {
    returnReply(reply: unknown): void;
    /** Called for an error reply that is not inside an array. */
    returnError(error: Error): void;
    /** Called for bytes that are not valid RESP2. The parser has discarded its buffered input. */
    returnFatalError(error: Error): void;
    returnBuffers: boolean;
    stringNumbers: boolean;
  }
  export default class RedisParser {
    constructor(options: ParserOptions);
    execute(bytes: Buffer): void;
    reset(): void;
  }
}
