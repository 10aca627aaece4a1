/** Ports of the nodes that pass from one workload to another in one `tutti apply`. Pure. */
import type { WorkloadView } from '../../node/dialects/native/schema.ts'
import { parseWorkload } from '../../node/dialects/native/workload-file.ts'
import { openOnEveryNode } from '../run/publish.ts'
import type { FileWorkload } from '../workload-yaml.ts'

type Spec = WorkloadView['spec']
type Port = NonNullable<NonNullable<Spec['service']>['ports']>[number]
/** What is left out is completed by the cluster. */
type OwnPort = { readonly [Field in keyof Port]?: Port[Field] | undefined }
/** In the form of a file. */
type Value = Readonly<Record<string, unknown>>

/** `value`: with its ports open on every node, where the file means that. */
export type Wanted = { readonly value: Value; readonly spec: Spec }

/** How a workload is written that gives ports, takes some, or both. */
export type Steps = {
  /** It has those that it gives, and not yet those that it takes. */
  readonly before: Value
  /** Neither. */
  readonly between: Value
  readonly after: Value
  readonly gives: boolean
  readonly takes: boolean
}

export const wantedOf = (workloads: readonly FileWorkload[]): ReadonlyMap<string, Wanted> =>
  new Map(
    workloads.flatMap(workload => {
      const written = workload.value as Value
      const value = workload.opensEverywhere ? openOnEveryNode(written) : written
      const parsed = parseWorkload(value)
      return parsed.ok ? [[workload.name, { value, spec: parsed.spec }] as const] : []
    }),
  )

const keyOf = ({ nodePort, protocol }: Port): string | null =>
  typeof nodePort === 'number' ? `${nodePort}/${protocol}` : null

const keysOf = ({ service }: Spec): readonly string[] =>
  (service?.ports ?? []).flatMap(port => keyOf(port) ?? [])

/**
 * By name. `present`: all workloads of the cluster; `leaving`: those that are to be removed. A port whose owner keeps it does not pass: the
 * cluster refuses to give it away.
 */
export const passingPorts = (
  wanted: ReadonlyMap<string, Wanted>,
  present: readonly Pick<WorkloadView, 'name' | 'spec'>[],
  leaving: ReadonlySet<string>,
): ReadonlyMap<string, Steps> => {
  const owners = new Map(present.flatMap(({ name, spec }) => keysOf(spec).map(key => [key, name] as const)))
  const isGiven = (key: string, owner: string): boolean => {
    const next = wanted.get(owner)
    return next === undefined ? leaving.has(owner) : !keysOf(next.spec).includes(key)
  }
  const passing = new Map<string | null, string>()
  for (const [name, { spec }] of wanted)
    for (const key of keysOf(spec)) {
      const owner = owners.get(key)
      if (owner !== undefined && owner !== name && isGiven(key, owner)) passing.set(key, owner)
    }
  const steps = new Map<string, Steps>()
  for (const [name, { value, spec }] of wanted) {
    const ports = spec.service?.ports ?? []
    const inner = new Set(spec.pod.containers.flatMap(each => each.ports.map(port => port.container)))
    const former = present.find(each => each.name === name)?.spec.service?.ports ?? []
    const given = former.filter(
      port => passing.get(keyOf(port)) === name && inner.has(Number(port.targetPort)),
    )
    const takes = ports.some(port => passing.has(keyOf(port)))
    if (!takes && given.length === 0) continue
    const between = ports.map(port => (passing.has(keyOf(port)) ? closed(port) : port))
    const withPorts = (list: readonly unknown[]): Value =>
      list.length === 0 ? value : { ...value, service: { ...spec.service, ports: list } }
    steps.set(name, {
      before: withPorts(given.reduce<readonly OwnPort[]>(opened, between)),
      between: withPorts(between),
      after: value,
      gives: given.length > 0,
      takes,
    })
  }
  return steps
}

/** Only other pods reach it, by the name of the service. */
const closed = ({ nodePort: _nodePort, ...port }: Port): OwnPort => port

/** `ports` and a port of the nodes that leads to the same port of the pod as before. */
const opened = (ports: readonly OwnPort[], { nodePort, targetPort, protocol }: Port): readonly OwnPort[] => {
  const at = ports.findIndex(
    port => port.nodePort === undefined && port.targetPort === targetPort && port.protocol === protocol,
  )
  if (at < 0) return [...ports, { targetPort, protocol, nodePort }]
  return ports.map((port, position) => (position === at ? { ...port, nodePort } : port))
}
