/**
 * The filters of `docker ps`. They throw E_INVALID for a bad value, and E_NOT_FOUND for an unknown container or node.
 */
import { compilePattern, type State } from '../../../../scheduler/index.ts'
import { requireNode } from '../../../api/requests/names.ts'
import type { Caller } from '../../../api/requests/request.ts'
import { type Failure, invalid } from '../../../diagnostics/errors.ts'
import type { Container } from '../model/containers.ts'
import { findContainer } from '../model/find.ts'
import { exitCodeOf, healthOf, isPlainContainer, stateOf } from '../model/state.ts'
import { membershipsOf } from '../networks/endpoints.ts'
import { escapeName } from '../networks/names.ts'
import { allNetworks, nameFor } from '../networks/networks.ts'
import { type FilterTable, hasLabels } from '../protocol/filters.ts'
import { imageOf, labelsOf, portsOf } from './view-list.ts'
import { mountPointsOf } from './view-mounts.ts'

type Scope = { readonly state: State; readonly caller: Pick<Caller, 'namespace'> }
type Matches = (container: Container) => boolean

const STATES = ['created', 'restarting', 'running', 'removing', 'paused', 'exited', 'dead']
const HEALTHS = ['starting', 'healthy', 'unhealthy', 'none']

export const CONTAINER_FILTERS: FilterTable<Container, Scope> = {
  id: values => anyPattern('id', values, ({ id }) => [id]),
  name: values => anyPattern('name', values, ({ name }) => [name, `/${name}`]),
  label:
    (values, { state }) =>
    container =>
      hasLabels(labelsOf(state, container), values),
  status: values => {
    checkValues('status', values, STATES)
    return container => values.includes(stateOf(container))
  },
  health: values => {
    checkValues('health', values, HEALTHS)
    return container => values.includes(healthOf(container))
  },
  exited: values => {
    const codes = values.map(text => parseInteger('exited', text))
    return container =>
      ['exited', 'dead'].includes(stateOf(container)) && codes.includes(exitCodeOf(container))
  },
  ancestor: values => {
    const images = values.map(normalizeImage)
    return container => images.includes(normalizeImage(imageOf(container))) || hasDigest(container, values)
  },
  before: ([text = ''], { state, caller }) => {
    const { createdAtMs } = findContainer(state, text, caller)
    return other => other.createdAtMs < createdAtMs
  },
  since: ([text = ''], { state, caller }) => {
    const { createdAtMs } = findContainer(state, text, caller)
    return other => other.createdAtMs > createdAtMs
  },
  publish: (values, { state }) => {
    const ranges = values.map(text => portRange('publish', text))
    return container =>
      portsOf(state, container).some(({ PublicPort = 0, Type }) =>
        ranges.some(isIn => isIn(PublicPort, Type)),
      )
  },
  expose: (values, { state }) => {
    const ranges = values.map(text => portRange('expose', text))
    return container =>
      portsOf(state, container).some(port => ranges.some(isIn => isIn(port.PrivatePort, port.Type)))
  },
  // Every container is a service's task, except for plain containers (those from `docker create`).
  'is-task': ([text = '']) => {
    const isTask = ['true', '1'].includes(text)
    if (!isTask && !['false', '0'].includes(text))
      throw invalidValue('is-task', text, 'it must be true or false')
    return container => !isPlainContainer(container) === isTask
  },
  volume: values => container =>
    mountPointsOf(container).some(
      ({ Name, Source, Destination }) => values.includes(Destination) || values.includes(Name ?? Source),
    ),
  network: (values, { state, caller }) => {
    const names = values.map(text => {
      const known = allNetworks(state, caller).find(({ id }) => text !== '' && id.startsWith(text))
      return known?.name ?? nameFor(escapeName(text), caller)
    })
    return container => names.some(name => membershipsOf(state, container).has(name))
  },
  // This filter comes from classic Swarm.
  node: (values, { state }) => {
    const nodes = values.map(name => requireNode(state, name).id)
    return ({ pod }) => nodes.includes(pod.node)
  },
}

/** Matches `sha256:…`, or the short image ID that `docker images` shows. */
const hasDigest = ({ spec }: Container, values: readonly string[]): boolean =>
  values.some(
    text =>
      /^(?:sha256:)?[0-9a-f]{12,64}$/.test(text) &&
      spec?.imageDigest?.replace(/^sha256:/, '').startsWith(text.replace(/^sha256:/, '')),
  )

/**
 * Limits the total complexity of one filter's patterns. Each alternative and repetition costs time for every character
 * of every container's name or ID.
 */
const BRANCHES_MAX = 300

/**
 * Returns an upper bound, as if each counted repetition applied to the whole pattern. A literal name has no branches.
 */
const countBranches = (pattern: string): number => {
  const counts = [...pattern.matchAll(/(\d{1,3}),?\}/g)].map(([, count]) => Math.max(1, Number(count)))
  return counts.reduce((product, count) => product * count, pattern.split(/[*+?|]/).length) - 1
}

const anyPattern = (
  name: string,
  values: readonly string[],
  textsOf: (container: Container) => readonly string[],
): Matches => {
  let branches = 0
  const patterns = values.map(text => {
    branches += countBranches(text)
    if (branches > BRANCHES_MAX)
      throw invalidValue(
        name,
        text,
        `the patterns of a filter have at most ${BRANCHES_MAX} repeats and alternatives`,
      )
    const pattern = compilePattern(text)
    if (pattern.ok) return pattern.matches
    throw invalidValue(name, text, pattern.problem)
  })
  return container => textsOf(container).some(text => patterns.some(matches => matches(text)))
}

const checkValues = (name: string, values: readonly string[], known: readonly string[]): void => {
  const unknown = values.find(value => !known.includes(value))
  if (unknown !== undefined) throw invalidValue(name, unknown, `it must be one of ${known.join(', ')}`)
}

const parseInteger = (name: string, text: string): number => {
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw invalidValue(name, text, 'it must be an integer')
}

/** Parses `8080`, `8080/udp` or `8000-8080/tcp` into a predicate. */
const portRange = (name: string, text: string): ((port: number, protocol: string) => boolean) => {
  const match = /^(\d{1,5})(?:-(\d{1,5}))?(?:\/(tcp|udp))?$/.exec(text)
  if (match === null) throw invalidValue(name, text, 'it must be a port such as 8080, 53/udp or 8000-8080')
  const [, first, last = first, expected = 'tcp'] = match
  return (port, protocol) => port >= Number(first) && port <= Number(last) && protocol === expected
}

const invalidValue = (name: string, text: string, why: string): Failure =>
  invalid({ message: `invalid filter '${name}=${text}'`, why })

/** Normalizes an image reference, so that `busybox` equals `docker.io/library/busybox:latest`. */
const normalizeImage = (image: string): string => {
  const short = image.replace(/^docker\.io\//, '').replace(/^library\//, '')
  const name = short.slice(short.lastIndexOf('/') + 1)
  return short === '' || /[:@]/.test(name) ? short : `${short}:latest`
}
