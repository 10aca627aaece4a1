/** Maps the fields of a workload file back to the Compose fields that they came from, for error messages. */
type Path = readonly (string | number)[]

/**
 * Pairs of a workload path prefix and its Compose replacement, longest prefix first. An empty replacement only removes
 * the prefix.
 */
const PREFIXES: readonly (readonly [string, string])[] = [
  ['pod.containers.0.health.exec', 'healthcheck.test'],
  ['pod.containers.0.health.startPeriod', 'healthcheck.start_period'],
  ['pod.containers.0.health.threshold', 'healthcheck.retries'],
  ['pod.containers.0.health', 'healthcheck'],
  ['pod.containers.0.env', 'environment'],
  ['pod.containers.0.mounts', 'volumes'],
  ['pod.containers.0.workingDir', 'working_dir'],
  ['pod.containers.0.groups', 'group_add'],
  ['pod.containers.0.stopSignal', 'stop_signal'],
  ['pod.containers.0.limits.cpu', 'cpus'],
  ['pod.containers.0.limits.memory', 'mem_limit'],
  ['pod.containers.0.resources', 'deploy.resources.reservations'],
  ['pod.containers.0.security.capAdd', 'cap_add'],
  ['pod.containers.0.security.capDrop', 'cap_drop'],
  ['pod.containers.0.security.devices', 'devices'],
  ['pod.containers.0.security.profiles', 'security_opt'],
  ['pod.containers.0.hooks.postStart', 'post_start'],
  ['pod.containers.0.hooks.preStop', 'pre_stop'],
  ['pod.containers.0', ''],
  ['service.ports', 'ports'],
  ['pod.hostAliases', 'extra_hosts'],
  ['pod.networks', 'networks'],
  ['pod.stopGrace', 'stop_grace_period'],
  ['pod', ''],
  ['dependsOn', 'depends_on'],
  ['count', 'deploy.replicas'],
  ['labels', 'deploy.labels'],
  ['place', 'deploy.placement'],
  ['restart', 'restart'],
  ['update', 'deploy.update_config'],
]

export const toComposePath = (path: Path): Path => {
  const text = path.join('.')
  const found = PREFIXES.find(([prefix]) => text === prefix || text.startsWith(`${prefix}.`))
  if (found === undefined) return path
  const [prefix, name] = found
  return [...(name === '' ? [] : name.split('.')), ...path.slice(prefix.split('.').length)]
}
