/** Plans the handover of node ports from one workload to another within one `tutti apply`. Pure. */
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'
import { parseWorkload } from '../../node/dialects/native/workload-file.ts'
import { openOnEveryNode } from '../run/publish.ts'
import type { FileWorkload } from '../workload-yaml.ts'

type Spec = WorkloadView['spec']
type Port = NonNullable<NonNullable<Spec['service']>['ports']>[number]
/** A service port with optional fields. The cluster fills in the defaults. */
type PartialPort = { readonly [Field in keyof Port]?: Port[Field] | undefined }
/** A workload in the format of a workload file. */
type Value = Readonly<Record<string, unknown>>

/**
 * The desired state of a workload. For a Compose file, `value` already has its published ports converted to node ports.
 */
export type Desired = { readonly value: Value; readonly spec: Spec }

/** The three successive versions of a workload that releases node ports (`gives`), acquires some (`takes`), or both. */
export type Steps = {
  /** The workload still has the ports that it releases, and does not yet have the ports that it acquires. */
  readonly before: Value
  /** The workload has neither the released nor the acquired ports. */
  readonly between: Value
  readonly after: Value
  readonly gives: boolean
  readonly takes: boolean
}

export const parseDesired = (workloads: readonly FileWorkload[]): ReadonlyMap<string, Desired> =>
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
 * Returns the handover steps by workload name. `existing` is all workloads of the cluster, and `leaving` names those to
 * be removed. A port that its owner still uses is not handed over: the cluster rejects the conflicting write.
 */
export const planHandover = (
  desired: ReadonlyMap<string, Desired>,
  existing: readonly Pick<WorkloadView, 'name' | 'spec'>[],
  leaving: ReadonlySet<string>,
): ReadonlyMap<string, Steps> => {
  const owners = new Map(existing.flatMap(({ name, spec }) => keysOf(spec).map(key => [key, name] as const)))
  const isReleased = (key: string, owner: string): boolean => {
    const next = desired.get(owner)
    return next === undefined ? leaving.has(owner) : !keysOf(next.spec).includes(key)
  }
  const handovers = new Map<string | null, string>()
  for (const [name, { spec }] of desired)
    for (const key of keysOf(spec)) {
      const owner = owners.get(key)
      if (owner !== undefined && owner !== name && isReleased(key, owner)) handovers.set(key, owner)
    }
  const steps = new Map<string, Steps>()
  for (const [name, { value, spec }] of desired) {
    const ports = spec.service?.ports ?? []
    const inner = new Set(spec.pod.containers.flatMap(each => each.ports.map(port => port.container)))
    const previous = existing.find(each => each.name === name)?.spec.service?.ports ?? []
    const released = previous.filter(
      port => handovers.get(keyOf(port)) === name && inner.has(Number(port.targetPort)),
    )
    const takes = ports.some(port => handovers.has(keyOf(port)))
    if (!takes && released.length === 0) continue
    const between = ports.map(port => (handovers.has(keyOf(port)) ? closed(port) : port))
    const withPorts = (list: readonly unknown[]): Value =>
      list.length === 0 ? value : { ...value, service: { ...spec.service, ports: list } }
    steps.set(name, {
      before: withPorts(released.reduce<readonly PartialPort[]>(opened, between)),
      between: withPorts(between),
      after: value,
      gives: released.length > 0,
      takes,
    })
  }
  return steps
}

/** Drops the node port, so that only other pods can reach the port, through the service's name. */
const closed = ({ nodePort: _nodePort, ...port }: Port): PartialPort => port

/** Returns `ports` plus a node port that forwards to the same pod port as before. */
const opened = (
  ports: readonly PartialPort[],
  { nodePort, targetPort, protocol }: Port,
): readonly PartialPort[] => {
  const at = ports.findIndex(
    port => port.nodePort === undefined && port.targetPort === targetPort && port.protocol === protocol,
  )
  if (at < 0) return [...ports, { targetPort, protocol, nodePort }]
  return ports.map((port, position) => (position === at ? { ...port, nodePort } : port))
}
