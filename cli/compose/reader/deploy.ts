/**
 * Parses the `deploy` section of a Compose service as Docker Swarm does, plus the equivalent service-level fields
 * (`scale`, `restart`).
 */
import { type Resources, readResources } from './resources.ts'
import { compact, some, type Tree, type TreeReader } from './values.ts'

export type Deployment = {
  readonly kind?: string
  readonly count?: string
  readonly labels?: Tree
  readonly place?: Tree
  readonly restart?: Tree
  readonly update?: Tree
}

const KINDS: Readonly<Record<string, string>> = {
  replicated: 'service',
  global: 'global',
  'replicated-job': 'batch',
}

export const readDeploy = (service: TreeReader): readonly [Deployment, Resources] => {
  const deploy = service.map('deploy')
  const mode = deploy?.text('mode') ?? null
  const kind =
    mode === null
      ? null
      : (KINDS[mode] ?? deploy?.refuse('mode', `must be replicated, global or replicated-job, got "${mode}"`))
  const scale = service.text('scale')
  const count = deploy?.text('replicas') ?? scale
  const labels = some(deploy?.pairs('labels') ?? {})
  const result = compact({
    kind: kind === 'service' ? null : kind,
    count,
    labels: labels && Object.fromEntries(Object.entries(labels).map(([name, value]) => [name, value ?? ''])),
    place: some(readPlacement(deploy?.map('placement') ?? null)),
    restart: some(readRestart(service, deploy?.map('restart_policy') ?? null)),
    update: some(readUpdate(deploy?.map('update_config') ?? null)),
  })
  const amounts = readResources(service, deploy?.map('resources') ?? null)
  // Accepted and ignored: Tutti assigns service addresses itself, and rollbacks also follow `update_config`.
  for (const name of ['endpoint_mode', 'rollback_config']) deploy?.value(name)
  deploy?.end()
  return [result, amounts]
}

const RESTARTS: Readonly<Record<string, string>> = {
  no: 'never',
  none: 'never',
  always: 'always',
  any: 'always',
  'unless-stopped': 'always',
  'on-failure': 'on-failure',
}

const readRestart = (service: TreeReader, policy: TreeReader | null): Tree => {
  const restart = service.text('restart')
  const [word = '', attempts = null] = restart?.split(':') ?? []
  if (restart !== null && !Object.hasOwn(RESTARTS, word))
    service.refuse('restart', `must be no, always, on-failure or unless-stopped, got "${restart}"`)
  if (policy === null)
    // Compose defaults to no restart. The default here is `on-failure`, so that a service survives a node restart
    // and a job that has succeeded does not run again.
    return compact({ policy: RESTARTS[word] ?? 'on-failure', attempts })
  const condition = policy.text('condition') ?? 'any'
  if (!Object.hasOwn(RESTARTS, condition))
    policy.refuse('condition', `must be none, on-failure or any, got "${condition}"`)
  const fields = {
    policy: RESTARTS[condition],
    backoff: policy.text('delay'),
    attempts: policy.text('max_attempts'),
  }
  if (policy.text('window') !== null) policy.warn('window', 'has no effect: all attempts count')
  policy.end()
  return compact(fields)
}

const FAILURE_ACTIONS: ReadonlySet<string> = new Set(['pause', 'continue', 'rollback'])

const readUpdate = (update: TreeReader | null): Tree => {
  if (update === null) return {}
  const parallelism = update.text('parallelism')
  // `pause` is Docker's default. A file without `update_config` gets Tutti's default, which is to roll back.
  const onFailure = update.text('failure_action') ?? 'pause'
  if (!FAILURE_ACTIONS.has(onFailure))
    update.refuse('failure_action', `must be pause, continue or rollback, got "${onFailure}"`)
  const fields = compact({
    parallelism: parallelism === '0' ? '100%' : parallelism,
    order: update.text('order'),
    minReady: update.text('monitor'),
    delay: update.text('delay'),
    onFailure,
    maxFailures: update.text('max_failure_ratio'),
  })
  update.end()
  return fields
}

const ATTRIBUTES: Readonly<Record<string, string>> = {
  'node.id': 'node.id',
  'node.hostname': 'node.name',
  'node.platform.os': 'node.os',
  'node.platform.arch': 'node.arch',
}

const readPlacement = (placement: TreeReader | null): Tree => {
  if (placement === null) return {}
  const constraints = placement.texts('constraints').flatMap((text, at) => {
    const [, attribute = '', sign = '', value = ''] =
      /^([\w./-]+)\s*(==|!=)\s*(\S.*)?$/.exec(text.trim()) ?? []
    const label = /^(?:node|engine)\.labels\.(.+)$/.exec(attribute)?.[1] ?? ATTRIBUTES[attribute]
    if (label !== undefined) return [`${label}${sign}${value}`]
    const path = [...placement.path, 'constraints', at]
    if (attribute === 'node.role') placement.notes.warn(path, 'has no effect: all nodes of Tutti are equal')
    else
      placement.notes.refuse(path, 'must refer to node.labels.NAME, node.hostname, node.id or node.platform')
    return []
  })
  const spread = placement.items('preferences').flatMap((item, at) => {
    const label =
      typeof item === 'object' ? /^(?:node|engine)\.labels\.(.+)$/.exec(String(item.spread))?.[1] : undefined
    if (label === undefined)
      placement.notes.refuse([...placement.path, 'preferences', at], 'must be spread: node.labels.NAME')
    return label ?? []
  })
  const maxPerNode = placement.text('max_replicas_per_node')
  placement.end()
  return compact({
    constraints: constraints.length === 0 ? null : constraints,
    spread: spread.length === 0 ? null : spread,
    maxPerNode: maxPerNode === '0' ? null : maxPerNode,
  })
}
