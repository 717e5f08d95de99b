export async function logIn(redis, user) {
  const token = crypto.randomUUID();
  await redis.set(`session:${token}`, user, 'EX', 3600);
  return token;
}

/** Returns the user of a session, or null. Each visit extends the session. */
export function visit(redis, token) {
  return redis.getex(`session:${token}`, 'EX', 3600);
}
