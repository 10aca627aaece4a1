/**
 * All services of the cluster with the pods behind them, for proxies, kernel rules, DNS and APIs. Every node asks for them at each change.
 * So views are kept, and only those are made again whose rows have changed.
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

type Known = {
  /** Of the tables, as far as the views follow them. */
  readonly versions: { nodes: number; workloads: number; objects: number }
  /** By name. */
  readonly views: Map<string, ServiceView>
  sorted: readonly ServiceView[]
  /** `alive 10.0.0.1`: all that services need of a node. */
  readonly nodes: Map<NodeId, string>
  readonly labels: LabelIndex
  readonly selectors: SelectorIndex
}

const nothing = (): Known => ({
  versions: { nodes: -1, workloads: -1, objects: -1 },
  views: new Map(),
  sorted: [],
  nodes: new Map(),
  labels: new LabelIndex(),
  selectors: new SelectorIndex(),
})

const knownOf = new WeakMap<State, Known>()

/** By name. A service that has not changed is the same object as before, and so is the list. */
export const servicesOf = (state: State): readonly ServiceView[] => {
  const known = knownOf.get(state) ?? nothing()
  knownOf.set(state, known)
  const changed = new Map<string, ServiceView | null>()
  for (const name of changedNames(state, known)) {
    const former = known.views.get(name) ?? null
    const view = viewNamed(state, name, known)
    if (!isSame(former, view)) changed.set(name, view)
  }
  if (changed.size > 0) known.sorted = withViews(known, changed)
  return known.sorted
}

const withViews = (
  { views, sorted }: Known,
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

/** Null: there is no such service. An object takes the place of the workload that has its name. */
const viewNamed = (state: State, name: string, { labels }: Known): ServiceView | null => {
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
  // Docker finds containers by name whatever their health checks say.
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

/** Names of services that may be other ones since the last call. */
const changedNames = (state: State, known: Known): ReadonlySet<string> => {
  const { versions, labels, selectors } = known
  const names = new Set<string>()
  const workloads = new Set(writtenSince(state.workloads, versions.workloads, () => known.views.keys()))
  for (const id of writtenSince(state.nodes, versions.nodes, () => known.nodes.keys())) {
    const node = state.nodes.get(id)
    const text = node && `${node.state} ${node.address}`
    if (known.nodes.get(id) === text) continue
    if (text === undefined) known.nodes.delete(id)
    else known.nodes.set(id, text)
    for (const { workload } of podsOfNode(state, id)) workloads.add(workload)
  }
  const services = () => known.views.keys().map(name => SERVICE + name)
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
    // A service that had its pods before is another one now, too.
    for (const key of labels.put(name, workload)) for (const service of selectors.of(key)) names.add(service)
  }
  versions.workloads = versionOfRows(state.workloads)
  versions.nodes = versionOfRows(state.nodes)
  versions.objects = versionOfRows(state.objects)
  return names
}

const SERVICE = 'service/'
