/**
 * Docker's legacy link environment variables, such as `DB_PORT_5432_TCP_ADDR`, which describe the linked containers to
 * a container. Docker sets them only on the default bridge network, which has no DNS names. Pure.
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
  /** The name of the container that declares the link. */
  readonly by: string
  readonly alias: string
  readonly address: string
  readonly ports: readonly Exposed[]
  readonly env: Readonly<Record<string, string>>
}

/** Variables of the linked container that are not exported, because they come from its image or apply only to it. */
const NOT_EXPORTED = new Set(['HOME', 'PATH'])

type Variables = readonly (readonly [name: string, value: string])[]

/** Sorts ports by number, with TCP first. */
const sortPorts = (ports: readonly Exposed[]): readonly Exposed[] =>
  ports
    .filter(({ container }) => container > 0)
    .toSorted(
      (a, b) => a.container - b.container || Number(b.protocol === 'tcp') - Number(a.protocol === 'tcp'),
    )

/** Finds runs of consecutive ports, which are also exported as ranges. */
const findRanges = (ports: readonly Exposed[]): readonly (readonly [first: Exposed, last: Exposed])[] => {
  const ranges: [first: Exposed, last: Exposed][] = []
  for (const port of ports) {
    const range = ranges.at(-1)
    if (range?.[1].container === port.container - 1 && range[1].protocol === port.protocol) range[1] = port
    else ranges.push([port, port])
  }
  return ranges.filter(([first, last]) => first !== last)
}

export const variablesOfLink = ({ by, alias, address, ports, env }: Linked): Variables => {
  const prefix = alias.toUpperCase().replaceAll('-', '_')
  const urlOf = ({ container, protocol }: Exposed): string => `${protocol}://${address}:${container}`
  const nameOf = ({ container, protocol }: Exposed): string =>
    `${prefix}_PORT_${container}_${protocol.toUpperCase()}`
  const all = sortPorts(ports)
  const [first] = all
  return [
    ...(first === undefined ? [] : [[`${prefix}_PORT`, urlOf(first)] as const]),
    ...all.flatMap((port): Variables => {
      const name = nameOf(port)
      return [
        [name, urlOf(port)],
        [`${name}_ADDR`, address],
        [`${name}_PORT`, `${port.container}`],
        [`${name}_PROTO`, port.protocol],
      ]
    }),
    ...findRanges(all).flatMap(([from, to]): Variables => {
      const name = nameOf(from)
      return [
        [`${name}_START`, urlOf(from)],
        [`${name}_PORT_START`, `${from.container}`],
        [`${name}_END`, urlOf(to)],
        [`${name}_PORT_END`, `${to.container}`],
      ]
    }),
    [`${prefix}_NAME`, `/${by}/${alias}`],
    ...Object.entries(env)
      .filter(([name]) => !NOT_EXPORTED.has(name))
      .map(([name, value]) => [`${prefix}_ENV_${name}`, value] as const),
  ]
}

/** Returns the variables for the linked containers that currently have an IP address. */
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
