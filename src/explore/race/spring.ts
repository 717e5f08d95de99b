/** Spring Boot ignores PORT, REDIS_URL and DATABASE_URL, but these variables override its application.properties. */

/** `env` leads to the stores of the search. The user's own `settings` are kept, as far as `env` has not changed them. */
export function springVariables(env: NodeJS.ProcessEnv, settings: NodeJS.ProcessEnv, copy?: string): NodeJS.ProcessEnv {
  const variables: NodeJS.ProcessEnv = {};
  const set = (name: string, value?: string): string | undefined => {
    if (settings[name] === undefined) variables[name] = value;
    return env[name] ?? settings[name] ?? value;
  };
  set('SERVER_PORT', env.PORT);
  // Boot 2 has the first prefix, and later versions have the second.
  for (const prefix of ['SPRING_REDIS', 'SPRING_DATA_REDIS']) {
    for (const part of ['HOST', 'PORT', 'PASSWORD']) set(`${prefix}_${part}`, env[`REDIS_${part}`]);
    // A URL replaces the login, and in newer versions the database number, which Spring fills in here.
    set(`${prefix}_URL`, `${env.REDIS_URL}/\${${prefix.toLowerCase().replaceAll('_', '.')}.database:0}`);
  }
  set('SPRING_REDIS_SSL', 'false');
  set('SPRING_DATA_REDIS_SSL_ENABLED', 'false');
  if (copy === undefined) return variables;
  const address = `postgresql://${env.PGHOST}:${env.PGPORT}/${copy}`;
  const url = set(
    'SPRING_DATASOURCE_URL',
    env.DATABASE_URL!.startsWith('jdbc:') ? env.DATABASE_URL : `jdbc:${address}`,
  );
  const user = set('SPRING_DATASOURCE_USERNAME', env.PGUSER);
  const password = set('SPRING_DATASOURCE_PASSWORD', env.PGPASSWORD);
  set('SPRING_DATASOURCE_HIKARI_JDBCURL', url);
  // With a URL of their own, these no longer take the login from the data source.
  for (const [prefix, userPart, own] of [
    ['SPRING_FLYWAY', 'USER', url],
    ['SPRING_LIQUIBASE', 'USER', url],
    ['SPRING_R2DBC', 'USERNAME', `r2dbc:${address}`],
  ]) {
    set(`${prefix}_URL`, own);
    set(`${prefix}_${userPart}`, user ?? `\${spring.datasource.username:}`);
    set(`${prefix}_PASSWORD`, password ?? `\${spring.datasource.password:}`);
  }
  return variables;
}
