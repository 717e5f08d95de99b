export function commandSource(random: () => number, isRedis8: boolean): () => string[];
export const SMALL_LIMITS: Record<string, number>;
export function formatReply(command: string, reply: unknown): string;
