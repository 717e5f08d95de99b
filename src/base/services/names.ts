/** The part of the managed services that every start needs: their names. table.ts is loaded only with a service. */
export const SERVICE_NAMES = ['elasticache', 'elasticache-serverless'] as const;
export const ENGINE_VERSIONS = ['6.2', '7.0', '7.1', '7.2', '8.0', '8.1', '8.2', '9.0', '9.1'] as const;

export type ServiceName = (typeof SERVICE_NAMES)[number];
export type EngineVersion = (typeof ENGINE_VERSIONS)[number];

/** The engine versions of a service, oldest first. */
export function engineVersionsOf(name: ServiceName): EngineVersion[] {
  return ENGINE_VERSIONS.slice(ENGINE_VERSIONS.indexOf(name === 'elasticache' ? '6.2' : '7.1'));
}

/** The values of the directive `managed-service`. */
export const SERVICE_VALUES: readonly string[] = SERVICE_NAMES.flatMap((name) =>
  engineVersionsOf(name).map((version) => `${name}:${version}`),
);

export function isServiceName(name: string): name is ServiceName {
  return SERVICE_NAMES.some((each) => each === name);
}

/** True for the log message of a service's rule, which ends with the rule's name. */
export function isServiceHint(message: string): boolean {
  return message.includes(' [service rule ') && message.endsWith(']');
}
