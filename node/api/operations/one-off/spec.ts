/**
 * Builds the workload of a one-off command: a batch with one pod and no retries. It comes from a spec, or is copied
 * from another workload, the "model". Pure.
 */
import {
  bareName,
  type ContainerSpec,
  type Mount,
  ONE_OFF_LABEL,
  type PodNetwork,
  type Port,
  SEPARATE_NETWORKS_LABEL,
  volumeNameOf,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { invalid, notFound } from '../../../diagnostics/errors.ts'
import { omitUndefined } from '../../manifests/json.ts'
import { listed } from '../../requests/names.ts'

/** The settings that override the model's. */
export type Overrides = Pick<ContainerSpec, 'command' | 'env' | 'entrypoint' | 'user' | 'workingDir'> & {
  /**
   * The container to run. Null picks the one named `main`, or else the first that is neither an init container nor a
   * sidecar.
   */
  readonly container: string | null
}

export type Streams = { readonly hasInput: boolean; readonly tty: boolean }

/**
 * A fallback: the node that serves the client removes the workload immediately. If that node dies, the leader removes
 * it after this TTL.
 */
const TTL_AFTER_END_MS = 60_000

const isMain = ({ role }: ContainerSpec): boolean => role === undefined

/** Throws E_INVALID if the spec does not describe a single run. */
export const buildOneOff = (spec: WorkloadSpec, { hasInput, tty }: Streams): WorkloadSpec => {
  const [main, second] = spec.pod.containers.filter(isMain)
  if (main === undefined || second !== undefined)
    throw invalid('a one-off command has exactly one container besides init containers and sidecars')
  if (spec.schedule !== undefined || spec.parameters !== undefined || spec.count !== 1)
    throw invalid('a one-off command runs once: it has no count, schedule or parameters')
  if (tty && main.image === null)
    throw invalid({
      message: 'a one-off command without an image cannot have a terminal',
      why: 'terminals are provided by the container engine',
      try: 'leave out -t, or: tutti exec -it POD COMMAND',
    })
  const { tty: _tty, stdin: _stdin, ...plain } = main
  const attached: ContainerSpec = {
    ...plain,
    ...(tty ? { tty } : {}),
    ...(hasInput ? { stdin: 'once' } : {}),
  }
  return {
    ...spec,
    kind: 'batch',
    pod: {
      ...spec.pod,
      labels: { [ONE_OFF_LABEL]: '', ...spec.pod.labels },
      containers: spec.pod.containers.map(container => (container === main ? attached : container)),
    },
    restart: { ...spec.restart, policy: 'never', attemptsMax: 0 },
    ttlAfterEndMs: TTL_AFTER_END_MS,
  }
}

/**
 * Like `docker compose run`, copies the model's runtime settings but nothing that would route traffic to the pod.
 * Workload fields are allow-listed, so a new field is not copied by default. `slot` is the replica whose per-slot
 * volumes are mounted. Throws E_NOT_FOUND for an unknown container.
 */
export const copyModel = (
  model: WorkloadSpec,
  { name, slot, ...overrides }: Overrides & { readonly name: string; readonly slot: number },
): WorkloadSpec => {
  const {
    hostname,
    subdomain,
    fullHostname,
    name: _,
    marathonId,
    keepContainers,
    activeDeadlineMs,
    ...pod
  } = model.pod
  const main = findMain(model, overrides.container)
  const containers = pod.containers
    .filter(container => container === main || !isMain(container))
    .map(container => (container === main ? override(container, overrides) : unpublish(container)))
    .map(container => ({
      ...container,
      ...omitUndefined({ mounts: container.mounts?.map(mount => pinToSlot(mount, model.name, slot)) }),
    }))
  const networksLabel = model.labels?.[SEPARATE_NETWORKS_LABEL]
  const { strategy, constraints, anyOf, tolerations, regions } = model.place
  const podAffinity = model.place.podAffinity?.filter(
    ({ selector, atLeast, atMost }) => selector !== 'self' && atLeast !== undefined && atMost === undefined,
  )
  return {
    name,
    kind: 'batch',
    count: 1,
    pod: {
      ...pod,
      labels: { [ONE_OFF_LABEL]: bareName(model.name) },
      containers,
      ...omitUndefined({ networks: pod.networks?.map(withoutAliases) }),
    },
    place: {
      strategy,
      constraints,
      spread: [],
      maxPerNode: null,
      ...omitUndefined({ anyOf, tolerations, regions, podAffinity }),
    },
    restart: model.restart,
    update: { parallelism: 1, order: 'stop-first' },
    ...omitUndefined({ networks: model.networks?.map(withoutAliases) }),
    ...(networksLabel === undefined ? {} : { labels: { [SEPARATE_NETWORKS_LABEL]: networksLabel } }),
  }
}

const findMain = ({ name, pod }: WorkloadSpec, requested: string | null): ContainerSpec => {
  const found =
    pod.containers.find(container => container.name === (requested ?? 'main')) ??
    (requested === null ? pod.containers.find(isMain) : undefined)
  if (found !== undefined) return found
  throw notFound({
    message: `${name} has no container ${requested}`,
    try: `one of ${listed(pod.containers.map(container => container.name))}`,
  })
}

const override = (model: ContainerSpec, overrides: Overrides): ContainerSpec => {
  const { role, extraHealth, readiness, startup, hooks, ...checked } = model
  const copied = Object.entries(checked).filter(([field]) => !SOCKET_FIELDS.has(field))
  const { command, env, entrypoint, user, workingDir } = overrides
  // Escapes `$` as `$$` if the container expands variable references, because the caller's shell has already done all
  // intended expansion.
  const literal = (text: string): string => (model.expandVariables ? text.replaceAll('$', () => '$$') : text)
  return {
    ...(Object.fromEntries(copied) as ContainerSpec),
    ports: [],
    health: null,
    command: command.length > 0 || entrypoint !== undefined ? command.map(literal) : model.command,
    env: {
      ...model.env,
      ...Object.fromEntries(Object.entries(env).map(([key, text]) => [key, literal(text)])),
    },
    ...omitUndefined({ entrypoint: entrypoint?.map(literal), user, workingDir }),
  }
}

const SOCKET_FIELDS: ReadonlySet<string> = new Set<keyof ContainerSpec>([
  'socketActivation',
  'socketFiles',
  'blockingSockets',
  'startsOnConnection',
  'startsForEachConnection',
  'connectionsMax',
  'connectionsMaxPerSource',
  'socketStreams',
])

/**
 * Unpublishes a sidecar's ports but keeps them for its health checks: on the pod's own address, or on any free host
 * port.
 */
const unpublish = (container: ContainerSpec): ContainerSpec => ({
  ...container,
  ports: container.ports.map(
    ({ hostAddress, ...port }): Port => ({
      ...port,
      host: null,
      ...(container.image !== null && port.container !== 0 ? { internal: true } : {}),
    }),
  ),
})

/** Mounts the model's per-slot volume by its full name, which contains the name of the model's workload. */
const pinToSlot = (mount: Mount, workload: string, slot: number): Mount => {
  if (!('volume' in mount.source) || !mount.source.perSlot) return mount
  const { perSlot, ...source } = mount.source
  return { ...mount, source: { ...source, volume: bareName(volumeNameOf(workload, slot, mount.source)) } }
}

const withoutAliases = (network: PodNetwork): PodNetwork => ({ ...network, aliases: [] })
