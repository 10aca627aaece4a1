/** The read-only container routes. Every node serves the containers of the whole cluster. */
import { isEnded, type State } from '../../../../scheduler/index.ts'
import { localEngine } from '../../../api/operations/images/engines.ts'
import { openSessionFor, SESSION_ACCESS } from '../../../api/operations/sessions.ts'
import { isOwn } from '../../../api/requests/access.ts'
import { json, jsonLines, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { pause } from '../../../async/stream.ts'
import { conflict } from '../../../diagnostics/errors.ts'
import type { ProcessList } from '../../../runtime/session.ts'
import { callEngine, engineIdOf, replyOf } from '../engine/proxy.ts'
import { allContainers, type Container } from '../model/containers.ts'
import { findContainer } from '../model/find.ts'
import { hidesNamesWithSlash, withNameAlias } from '../model/name-alias.ts'
import { isShownByDefault, stateOf } from '../model/state.ts'
import { allNetworks } from '../networks/networks.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { filterBy, readFilters } from '../protocol/filters.ts'
import { serveOn } from '../protocol/forward.ts'
import { boolOf, countOf } from '../protocol/parameters.ts'
import { clientApiOf } from '../protocol/versions.ts'
import { withEngineFacts, withSizes } from './engine-facts.ts'
import { CONTAINER_FILTERS } from './filters.ts'
import { namesByLinks } from './links.ts'
import { inspectionOf } from './view-inspect.ts'
import { type ContainerSummary, summaryOf } from './view-list.ts'
import { createLogsReply } from './view-logs.ts'
import { statsOf } from './view-stats.ts'

const viewer = { role: 'viewer', scope: 'namespace' } as const

export const containerRoutes = (deps: DockerDeps): readonly Route[] => {
  const { gateway, clock } = deps
  const logsReply = createLogsReply(deps)
  return [
    route('GET', '/containers/json', viewer, async request => {
      const found = listContainers(gateway.state(), request, clock.wallMs())
      const rows = boolOf(request, 'size')
        ? await withSizes(deps, request, found)
        : found.map(([, row]) => row)
      return json(hidesNamesWithSlash(request.headers['user-agent']) ? rows.map(withNameAlias) : rows)
    }),
    route('GET', '/containers/:name/json', viewer, async (request, { name = '' }) => {
      const state = gateway.state()
      const container = findContainer(state, name, request.caller)
      const shown = inspectionOf(state, container, clientApiOf(request))
      const hasSize = boolOf(request, 'size')
      return json(await withEngineFacts(deps, request, { container, shown, hasSize }))
    }),
    route('GET', '/containers/:name/stats', viewer, (request, { name = '' }) =>
      statsReply(deps, request, name),
    ),
    route('GET', '/containers/:name/top', SESSION_ACCESS.processes, (request, { name = '' }) =>
      topReply(deps, request, name),
    ),
    route('GET', '/containers/:name/logs', viewer, (request, { name = '' }) => {
      const { pod, containerName, spec } = findContainer(gateway.state(), name, request.caller)
      return logsReply(request, {
        target: { pods: () => [pod], isOnePod: true },
        container: containerName,
        isTerminal: spec?.tty === true,
        details: ({ node }) => `tutti.node=${node}`,
      })
    }),
  ]
}

const listContainers = (
  state: State,
  request: ApiRequest,
  nowMs: number,
): readonly (readonly [Container, ContainerSummary])[] => {
  const { caller } = request
  const filters = readFilters(request, Object.keys(CONTAINER_FILTERS))
  const countMax = countOf(request, 'limit') ?? 0
  const isAll = boolOf(request, 'all') || countMax > 0 || filters.has('status')
  const matches = filterBy(filters, CONTAINER_FILTERS, { state, caller })
  const shown = {
    nowMs,
    networks: allNetworks(state, caller),
    client: clientApiOf(request),
    linked: namesByLinks(state),
  }
  return allContainers(state)
    .filter(({ pod }) => isOwn(pod.workload, caller))
    .filter(container => (isAll || isShownByDefault(stateOf(container))) && matches(container))
    .sort(newestFirst)
    .slice(0, countMax > 0 ? countMax : undefined)
    .map(container => [container, summaryOf(state, container, shown)])
}

/** Breaks ties by name, so that the order is the same on every node. */
const newestFirst = (a: Container, b: Container): number =>
  b.createdAtMs - a.createdAtMs || (a.name < b.name ? -1 : 1)

export const engineRoutes = (deps: DockerDeps): readonly Route[] =>
  (['changes', 'export'] as const).map(what => ({
    method: 'GET',
    path: `/containers/:name/${what}`,
    access: SESSION_ACCESS.archive,
    handler(request, { name = '' }) {
      const container = findContainer(deps.gateway.state(), name, request.caller)
      const id = engineIdOf(container)
      return serveOn(deps, request, container.pod.node, async () => {
        const engine = localEngine(deps, `docker ${what === 'export' ? 'export' : 'diff'}`)
        return replyOf(await callEngine(engine, request, { path: `/containers/${id}/${what}` }))
      })
    },
  }))

const STATS_INTERVAL_MS = 1_000

const statsReply: Act<[name: string]> = async ({ gateway, clock, operations }, request, name) => {
  const container = findContainer(gateway.state(), name, request.caller)
  const { pod, containerName } = container
  const read = async () => {
    const [found] = await operations.stats.pods.run(request, each => each.id === pod.id)
    const uses = (found?.containers ?? []).flatMap(({ use }) => (use === null ? [] : [use]))
    const own = uses.find(use => use.container === containerName)
    // A pod's containers share a network namespace, and only one of them reports its counters.
    const ofNetwork = uses.find(use => use.receivedBytes !== null)
    const machine = gateway.state().nodes.get(pod.node)?.capacity ?? { cpuMillis: 0, memoryBytes: 0 }
    const times = { nowMs: clock.wallMs(), systemMs: clock.monotonicMs() }
    return statsOf(container, own === undefined ? null : { own, ofNetwork }, machine, times)
  }
  // As in Docker, streaming is the default.
  if (request.query.stream !== undefined && !boolOf(request, 'stream')) return json(await read())
  const isRunning = () => {
    const now = gateway.state().pods.get(pod.id)
    return now !== undefined && !isEnded(now.state) && !request.signal.aborted
  }
  async function* frames() {
    do {
      yield await read()
      await pause(clock, STATS_INTERVAL_MS, request.signal)
    } while (isRunning())
  }
  return jsonLines(frames())
}

const PS_ARGS_DEFAULT = '-ef'

const topReply = async (deps: DockerDeps, request: ApiRequest, name: string): Promise<Reply> => {
  const container = findContainer(deps.gateway.state(), name, request.caller)
  if (stateOf(container) !== 'running') throw conflict(`Container ${container.id} is not running`)
  const session = await openSessionFor(deps, request, {
    type: 'processes',
    pod: container.pod.id,
    container: container.containerName,
    // The client sends an empty string when there are no arguments.
    psArgs: request.query.ps_args || PS_ARGS_DEFAULT,
  })
  const chunks: Uint8Array[] = []
  for await (const frame of session.frames) if (frame.type === 'data') chunks.push(frame.bytes)
  const { titles, rows }: ProcessList = JSON.parse(Buffer.concat(chunks).toString())
  return json({ Titles: titles, Processes: rows })
}
