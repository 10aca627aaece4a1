/**
 * Variables that tell a plain container about those that it is linked to, with the names and values of Docker's engines: `DB_PORT_5432_TCP_ADDR`.
 * Engines make them only in the network whose containers have no names. Pure.
 */
import {
  bareName,
  inNamespace,
  isEnded,
  isHostAddress,
  namespaceOf,
  podsOfWorkload,
  revisionOf,
  type State,
} from '../../../../scheduler/index.ts'
import type { RunSource } from '../../../agent/assignments/assignments.ts'

type Exposed = { readonly container: number; readonly protocol: string }

type Linked = {
  /** Of the container that has the link. */
  readonly by: string
  readonly alias: string
  readonly address: string
  readonly ports: readonly Exposed[]
  readonly env: Readonly<Record<string, string>>
}

/** The other container has them from its image, or for itself alone. */
const NOT_TOLD = new Set(['HOME', 'PATH'])

type Variables = readonly (readonly [name: string, value: string])[]

/** First by number, then TCP before the others. */
const inOrder = (ports: readonly Exposed[]): readonly Exposed[] =>
  ports
    .filter(({ container }) => container > 0)
    .toSorted(
      (a, b) => a.container - b.container || Number(b.protocol === 'tcp') - Number(a.protocol === 'tcp'),
    )

/** Ports that follow each other are also told as a range. */
const rangesOf = (ports: readonly Exposed[]): readonly (readonly [first: Exposed, last: Exposed])[] => {
  const ranges: [first: Exposed, last: Exposed][] = []
  for (const port of ports) {
    const range = ranges.at(-1)
    if (range?.[1].container === port.container - 1 && range[1].protocol === port.protocol) range[1] = port
    else ranges.push([port, port])
  }
  return ranges.filter(([first, last]) => first !== last)
}

export const variablesOfLink = ({ by, alias, address, ports, env }: Linked): Variables => {
  const start = alias.toUpperCase().replaceAll('-', '_')
  const urlOf = ({ container, protocol }: Exposed): string => `${protocol}://${address}:${container}`
  const nameOf = ({ container, protocol }: Exposed): string =>
    `${start}_PORT_${container}_${protocol.toUpperCase()}`
  const [first, ...more] = inOrder(ports)
  const all = first === undefined ? [] : [first, ...more]
  return [
    ...(first === undefined ? [] : [[`${start}_PORT`, urlOf(first)] as const]),
    ...all.flatMap((port): Variables => {
      const name = nameOf(port)
      return [
        [name, urlOf(port)],
        [`${name}_ADDR`, address],
        [`${name}_PORT`, `${port.container}`],
        [`${name}_PROTO`, port.protocol],
      ]
    }),
    ...rangesOf(all).flatMap(([from, to]): Variables => {
      const name = nameOf(from)
      return [
        [`${name}_START`, urlOf(from)],
        [`${name}_PORT_START`, `${from.container}`],
        [`${name}_END`, urlOf(to)],
        [`${name}_PORT_END`, `${to.container}`],
      ]
    }),
    [`${start}_NAME`, `/${by}/${alias}`],
    ...Object.entries(env)
      .filter(([name]) => !NOT_TOLD.has(name))
      .map(([name, value]) => [`${start}_ENV_${name}`, value] as const),
  ]
}

/** Only of those that have an address of their own now. */
export const linkVariables = (
  { pod, template }: Pick<RunSource, 'pod' | 'template'>,
  _spec: unknown,
  state: State,
): Readonly<Record<string, string>> => {
  const { hostAliases = {}, keepContainers, networks } = template
  if (!keepContainers || networks !== undefined) return {}
  const namespace = namespaceOf(pod.workload)
  const variables = Object.entries(hostAliases).flatMap(([alias, target]): Variables => {
    if (isHostAddress(target)) return []
    const name = inNamespace(namespace, target)
    const linked = podsOfWorkload(state, name).find(
      each => each.address !== undefined && !isEnded(each.state),
    )
    if (linked?.address === undefined) return []
    const [container] = revisionOf(state.workloads.get(name), linked.generation)?.pod.containers ?? []
    if (container === undefined) return []
    const { ports, env } = container
    return variablesOfLink({ by: bareName(pod.workload), alias, address: linked.address, ports, env })
  })
  return Object.fromEntries(variables)
}
