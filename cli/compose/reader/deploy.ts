/** The section `deploy` of a service, as Docker's swarm reads it, and the fields of a service with the same meaning. */
import { type Amounts, amountsOf } from './resources.ts'
import { present, some, type TreeReader } from './values.ts'

type Fields = Readonly<Record<string, unknown>>

export type Deployment = {
  readonly kind?: string
  readonly count?: string
  readonly labels?: Fields
  readonly place?: Fields
  readonly restart?: Fields
  readonly update?: Fields
}

const KINDS: Readonly<Record<string, string>> = {
  replicated: 'service',
  global: 'global',
  'replicated-job': 'batch',
}

export const deploymentOf = (service: TreeReader): readonly [Deployment, Amounts] => {
  const deploy = service.map('deploy')
  const mode = deploy?.text('mode') ?? null
  const kind =
    mode === null
      ? null
      : (KINDS[mode] ?? deploy?.refuse('mode', `must be replicated, global or replicated-job, got "${mode}"`))
  const scale = service.text('scale')
  const count = deploy?.text('replicas') ?? scale
  const labels = some(deploy?.pairs('labels') ?? {})
  const result = present({
    kind: kind === 'service' ? null : kind,
    count,
    labels: labels && Object.fromEntries(Object.entries(labels).map(([name, value]) => [name, value ?? ''])),
    place: some(placementOf(deploy?.map('placement') ?? null)),
    restart: some(restartOf(service, deploy?.map('restart_policy') ?? null)),
    update: some(updateOf(deploy?.map('update_config') ?? null)),
  })
  const amounts = amountsOf(service, deploy?.map('resources') ?? null)
  // Addresses of services come from Tutti. The way back follows `update_config`, too.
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

const restartOf = (service: TreeReader, policy: TreeReader | null): Fields => {
  const restart = service.text('restart')
  const [word = '', attempts = null] = restart?.split(':') ?? []
  if (restart !== null && !Object.hasOwn(RESTARTS, word))
    service.refuse('restart', `must be no, always, on-failure or unless-stopped, got "${restart}"`)
  if (policy === null)
    // Compose would leave a service down that doesn't say so. Here it must survive the restart of a node, and a job must not run twice.
    return present({ policy: RESTARTS[word] ?? 'on-failure', attempts })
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
  return present(fields)
}

const FAILURE_ACTIONS: ReadonlySet<string> = new Set(['pause', 'continue', 'rollback'])

const updateOf = (update: TreeReader | null): Fields => {
  if (update === null) return {}
  const parallelism = update.text('parallelism')
  // As in Docker. A file without this section has the default of Tutti, which goes back.
  const onFailure = update.text('failure_action') ?? 'pause'
  if (!FAILURE_ACTIONS.has(onFailure))
    update.refuse('failure_action', `must be pause, continue or rollback, got "${onFailure}"`)
  const fields = present({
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

const placementOf = (placement: TreeReader | null): Fields => {
  if (placement === null) return {}
  const constraints = placement.texts('constraints').flatMap((text, at) => {
    const [, attribute = '', sign = '', value = ''] =
      /^([\w./-]+)\s*(==|!=)\s*(\S.*)?$/.exec(text.trim()) ?? []
    const label = /^(?:node|engine)\.labels\.(.+)$/.exec(attribute)?.[1] ?? ATTRIBUTES[attribute]
    if (label !== undefined) return [`${label}${sign}${value}`]
    const path = [...placement.path, 'constraints', at]
    if (attribute === 'node.role') placement.notes.warn(path, 'has no effect: all nodes of Tutti are equal')
    else
      placement.notes.refuse(path, 'must be about node.labels.NAME, node.hostname, node.id or node.platform')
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
  return present({
    constraints: constraints.length === 0 ? null : constraints,
    spread: spread.length === 0 ? null : spread,
    maxPerNode: maxPerNode === '0' ? null : maxPerNode,
  })
}
