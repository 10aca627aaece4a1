/**
 * Service discovery: derives all services and their endpoints from the replicated state, for proxies, kernel rules, DNS
 * and the APIs. Endpoints are not stored, so every node computes them after every state change. To make that cheap,
 * views are cached, and only those whose rows have changed are rebuilt. `policy/` derives network policies in the same
 * way, and `sites/` the routes of the HTTP reverse proxy.
 */

import type { NodeId } from '../model/node.ts'
import type { ClusterObject } from '../model/object.ts'
import type { Service } from '../model/service.ts'
import type { Workload } from '../model/workload.ts'
import { SERVICE_KIND } from '../objects/kinds.ts'
import { compareText, isSame } from '../primitives/canonical.ts'
import { namedNetworks } from '../rules/workloads/pod-networks.ts'
import { versionOfRows, writtenSince } from '../state/changes.ts'
import { objectsWrittenSince } from '../state/object-table.ts'
import type { State } from '../state/state.ts'
import { podsOfNode, podsOfWorkload } from '../state/tables.ts'
import { LabelIndex, SelectorIndex, selectionOf } from './label-index.ts'
import { isServing, selectedPods } from './selected.ts'
import { type ServiceView, viewOf } from './service-view.ts'

type Cache = {
  /** The table versions up to which the views are current. */
  readonly versions: { nodes: number; workloads: number; objects: number }
  /** The views by service name. */
  readonly views: Map<string, ServiceView>
  sorted: readonly ServiceView[]
  /** A fingerprint of the node fields that affect services, such as `alive 10.0.0.1`. */
  readonly nodes: Map<NodeId, string>
  readonly labels: LabelIndex
  readonly selectors: SelectorIndex
}

const emptyCache = (): Cache => ({
  versions: { nodes: -1, workloads: -1, objects: -1 },
  views: new Map(),
  sorted: [],
  nodes: new Map(),
  labels: new LabelIndex(),
  selectors: new SelectorIndex(),
})

const caches = new WeakMap<State, Cache>()

/**
 * Returns the services sorted by name. An unchanged service keeps its object identity, and so does an unchanged list.
 */
export const servicesOf = (state: State): readonly ServiceView[] => {
  const cache = caches.get(state) ?? emptyCache()
  caches.set(state, cache)
  const changed = new Map<string, ServiceView | null>()
  for (const name of changedNames(state, cache)) {
    const previous = cache.views.get(name) ?? null
    const view = buildView(state, name, cache)
    if (!isSame(previous, view)) changed.set(name, view)
  }
  if (changed.size > 0) cache.sorted = withViews(cache, changed)
  return cache.sorted
}

const withViews = (
  { views, sorted }: Cache,
  changed: ReadonlyMap<string, ServiceView | null>,
): readonly ServiceView[] => {
  const countBefore = views.size
  let isOnlyReplaced = true
  for (const [name, view] of changed) {
    if (view === null) views.delete(name)
    else views.set(name, view)
    isOnlyReplaced &&= view !== null && views.size === countBefore
  }
  return isOnlyReplaced
    ? sorted.map(view => changed.get(view.name) ?? view)
    : [...views.values()].sort((a, b) => compareText(a.name, b.name))
}

/**
 * Builds the view of a service, or returns null if none has this name. A service object overrides the workload of the
 * same name.
 */
const buildView = (state: State, name: string, { labels }: Cache): ServiceView | null => {
  const object = state.objects.get(`service/${name}`)
  if (object?.spec.type === 'service')
    return viewOfObject(state, object.spec, object.assigned, labels.candidates(selectionOf(object.spec)))
  const workload = state.workloads.get(name)
  return workload === undefined ? null : viewOfWorkload(state, workload)
}

const viewOfWorkload = (state: State, { spec, assigned, stopped }: Workload): ServiceView => {
  const { name, pod, service = {}, sleepAfterMs } = spec
  const isStopped = stopped || (spec.count === 0 && spec.kind !== 'global')
  const isContainer = pod.keepContainers === true
  // As in Docker, a container's name resolves regardless of its health checks.
  const serving = isContainer ? { ...service, publishNotReady: true as const } : service
  return viewOf(state, name, {
    source: 'workload',
    spec: service,
    assigned,
    pods: podsOfWorkload(state, name).filter(isServing(state, serving)),
    networks: namedNetworks(spec),
    ...(isContainer ? { isContainer } : {}),
    sleeper: sleepAfterMs === undefined ? null : name,
    ...(sleepAfterMs === undefined ? {} : { sleepAfterMs }),
    ...(isStopped ? { isStopped } : {}),
  })
}

type NamedService = Service & { readonly name: string }

const viewOfObject = (
  state: State,
  spec: NamedService,
  assigned: ClusterObject['assigned'],
  sources: ReadonlySet<string>,
): ServiceView =>
  viewOf(state, spec.name, {
    source: 'service',
    spec,
    assigned,
    pods: selectedPods(state, spec, isServing(state, spec), sources),
    networks: [],
    sleeper: null,
  })

/** Returns the names of the services that may have changed since the last call, and updates the indexes. */
const changedNames = (state: State, cache: Cache): ReadonlySet<string> => {
  const { versions, labels, selectors } = cache
  const names = new Set<string>()
  const workloads = new Set(writtenSince(state.workloads, versions.workloads, () => cache.views.keys()))
  for (const id of writtenSince(state.nodes, versions.nodes, () => cache.nodes.keys())) {
    const node = state.nodes.get(id)
    const text = node && `${node.state} ${node.address}`
    if (cache.nodes.get(id) === text) continue
    if (text === undefined) cache.nodes.delete(id)
    else cache.nodes.set(id, text)
    for (const { workload } of podsOfNode(state, id)) workloads.add(workload)
  }
  const services = () => cache.views.keys().map(name => SERVICE + name)
  for (const key of objectsWrittenSince(state.objects, versions.objects, services, () =>
    SERVICE_KIND.list(state),
  )) {
    if (!key.startsWith(SERVICE)) continue
    const name = key.slice(SERVICE.length)
    const spec = state.objects.get(key)?.spec
    selectors.put(name, spec?.type === 'service' ? selectionOf(spec) : null)
    names.add(name)
  }
  for (const name of workloads) {
    names.add(name)
    const workload = state.workloads.get(name)
    // The keys include the workload's old labels, because a service that no longer selects its pods has changed too.
    for (const key of labels.put(name, workload)) for (const service of selectors.of(key)) names.add(service)
  }
  versions.workloads = versionOfRows(state.workloads)
  versions.nodes = versionOfRows(state.nodes)
  versions.objects = versionOfRows(state.objects)
  return names
}

const SERVICE = 'service/'
