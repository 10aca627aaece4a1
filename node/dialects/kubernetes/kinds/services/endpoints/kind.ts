/** What Endpoints and EndpointSlices have in common: the cluster makes those of Services, and clients write others. */

import {
  bareName,
  DEFAULT_NAMESPACE,
  type EntryChanges,
  inNamespace,
  isEnded,
  isReady,
  isSame,
  namespaceOf,
  type Pod,
  podsOfNode,
  podsOfWorkload,
  revisionOf,
  type State,
  type Workload,
} from '../../../../../../scheduler/index.ts'
import { parseExternalAddress } from '../../../../../api/operations/services/external-address.ts'
import type { ApiRequest } from '../../../../../api/requests/request.ts'
import { messageOf } from '../../../../../diagnostics/errors.ts'
import type { KubernetesDeps } from '../../../core/deps.ts'
import { forbidden, invalid } from '../../../core/errors.ts'
import {
  type Column,
  changesBetween,
  type Kind,
  type KindNames,
  type ObjectChange,
} from '../../../core/kind.ts'
import { defineRows, type KubernetesObject } from '../../../core/object.ts'
import { transactional } from '../../../requests/transaction.ts'
import { storedKind } from '../../../stored/stored-kind.ts'
import { invalidValue } from '../../../validation/problems.ts'
import { usualSelector } from '../../workloads/selector.ts'
import { endpointsOfDocument, writtenEndpoints } from '../manual-endpoints.ts'
import { allServices, findService, type ServiceRow, serviceOfObject, serviceOfWorkload } from '../rows.ts'

type TouchedService = {
  /** Null: it is new. */
  readonly before: ServiceRow | null
  /** Null: it is gone. */
  readonly after: ServiceRow | null
  /** Pods as they were, of those that have changed. */
  readonly formerPods: Pod[]
  /** With those that are new. */
  readonly changedPods: Set<Pod['id']>
}

const servedFrom = (pod: Pod | null): unknown =>
  pod === null || isEnded(pod.state)
    ? null
    : [isReady(pod), pod.state === 'running', pod.desired, pod.address ?? null, pod.ports]

const touchedServices = (state: State, { changes }: EntryChanges): readonly TouchedService[] => {
  const touched = new Map<string, TouchedService>()
  const former = new Map<string, Workload>()
  const pods: { readonly pod: Pod; readonly wasThere: boolean }[] = []
  const touch = (was: ServiceRow | null, after: ServiceRow | null): TouchedService => {
    const { name } = (after ?? was)!
    const before = touched.get(name)?.before ?? was
    const service = { before, after, formerPods: [], changedPods: new Set<Pod['id']>() }
    touched.set(name, service)
    return service
  }
  for (const { table, before, after } of changes) {
    if (table === 'object') {
      const [was, is] = [before && serviceOfObject(before), after && serviceOfObject(after)]
      if (was || is) touch(was, is)
    }
    if (table === 'workload') {
      if (before) former.set(before.spec.name, before)
      const [was, is] = [before && serviceOfWorkload(before), after && serviceOfWorkload(after)]
      if (was?.spec !== is?.spec) touch(was, is)
      // Other labels, and new pods that take connections once they are promoted.
      if (before && after && (before.spec !== after.spec || !isSame(before.rollout, after.rollout)))
        for (const pod of podsOfWorkload(state, after.spec.name)) pods.push({ pod, wasThere: true })
    }
    if (table === 'pod' && !isSame(servedFrom(before), servedFrom(after)))
      pods.push({ pod: (before ?? after)!, wasThere: before !== null })
    if (table === 'node' && before && after) {
      const hasMoved = before.state !== after.state || before.address !== after.address
      if (hasMoved) for (const pod of podsOfNode(state, after.id)) pods.push({ pod, wasThere: true })
    }
  }
  const services = new Map<string, readonly ServiceRow[]>()
  for (const { pod, wasThere } of pods) {
    const namespace = namespaceOf(pod.workload)
    const rows = services.get(namespace) ?? allServices(state, namespace)
    services.set(namespace, rows)
    const workload = state.workloads.get(pod.workload) ?? former.get(pod.workload)
    for (const row of rows) {
      if (workload === undefined || !isMeant(row, workload, pod)) continue
      const { formerPods, changedPods } = touched.get(row.name) ?? touch(row, row)
      if (wasThere) formerPods.push(pod)
      changedPods.add(pod.id)
    }
  }
  return [...touched.values()]
}

const isMeant = ({ workload, spec }: ServiceRow, owner: Workload, { generation }: Pod): boolean => {
  if (workload !== null) return workload.spec.name === owner.spec.name
  const { selector = [] } = spec
  const labels = { ...usualSelector(owner.spec), ...revisionOf(owner, generation)?.pod.labels }
  return selector.length > 0 && selector.every(({ attribute, values }) => labels[attribute] === values[0])
}

export type EndpointKind = KindNames & {
  readonly columns: readonly Column[]
  /** Those that the cluster makes. */
  objectsOf(state: State, row: ServiceRow): readonly KubernetesObject[]
  /** Without the object that `objectsOf` gives now: one that a changed pod was in. */
  formerOf(state: State, touched: TouchedService): readonly KubernetesObject[]
  withDefaults: NonNullable<Kind['withDefaults']>
  /** Null: of none. */
  serviceNameOf(document: KubernetesObject): string | null
}

export const endpointKind = (deps: KubernetesDeps, kind: EndpointKind): Kind => {
  const { objectsOf, formerOf, serviceNameOf, ...names } = kind
  const { gateway, operations } = deps
  const stored = storedKind(deps, names)

  const rows = defineRows(names.plural)
  const isWritten = (state: State, { metadata }: KubernetesObject): boolean =>
    stored.get(state, metadata.namespace!, metadata.name) !== null
  const made = (state: State, row: ServiceRow): readonly KubernetesObject[] =>
    !leadsSomewhere(row) || hasWritten(state, row)
      ? []
      : objectsOf(state, row).filter(object => !isWritten(state, object))
  /** Then those are shown, not what the cluster makes of them. */
  const hasWritten = (state: State, { name, spec, workload }: ServiceRow): boolean =>
    workload === null &&
    spec.selector === undefined &&
    rows
      .list(state)
      .some(
        ({ spec: other }) =>
          other.name === name || other.labels?.['kubernetes.io/service-name'] === bareName(name),
      )

  /** Leads the Service to what clients have written. */
  const sync = async (request: ApiRequest, namespace: string, name: string | null): Promise<void> => {
    const row = name === null ? null : findService(gateway.state(), namespace, name)
    if (row === null || row.workload !== null || row.spec.selector !== undefined) return
    const externalEndpoints = writtenEndpoints(gateway.state(), row.name)
    const { externalEndpoints: former = [], ...spec } = row.spec
    if (isSame(former, externalEndpoints)) return
    await operations.services.put.run(request, {
      name: row.name,
      service: { ...spec, type: 'service', ...(externalEndpoints.length > 0 ? { externalEndpoints } : {}) },
      labels: row.labels,
      lock: null,
    })
  }

  const checkAddresses = (document: KubernetesObject): void => {
    const { network } = gateway.state().cluster ?? {}
    for (const { address, port } of endpointsOfDocument(document))
      try {
        parseExternalAddress(`${address}:${port}`, network)
      } catch (thrown) {
        const why = messageOf(thrown)
        throw invalid(names, document.metadata.name, [invalidValue('addresses', address, why)])
      }
  }

  return transactional(deps, {
    ...stored,
    list: (state, namespace) => [
      ...stored.list(state, namespace),
      ...allServices(state, namespace).flatMap(row => made(state, row)),
    ],
    get(state, namespace, name) {
      const written = stored.get(state, namespace, name)
      if (written !== null) return written
      const whole = inNamespace(namespace, name)
      // The name of a slice begins with that of its Service.
      const rows = allServices(state, namespace).filter(row => whole.startsWith(row.name))
      return rows.flatMap(row => made(state, row)).find(({ metadata }) => metadata.name === name) ?? null
    },
    *changes(state, entry): Generator<ObjectChange> {
      yield* stored.changes(state, entry)
      for (const touched of touchedServices(state, entry)) {
        const { before, after } = touched
        const now = after === null ? [] : made(state, after)
        const former = [
          ...(before === null || !leadsSomewhere(before) ? [] : objectsOf(state, before)),
          ...formerOf(state, touched),
        ]
        for (const change of changesBetween(former, now))
          if (change.after !== null || !isWritten(state, change.before!)) yield change
      }
    },
    async put(input) {
      const { request, document } = input
      const { name, namespace = DEFAULT_NAMESPACE } = document.metadata
      const service = serviceNameOf(document)
      const row = service === null ? null : findService(gateway.state(), namespace, service)
      if (row !== null && (row.isFixed || row.workload !== null || row.spec.selector !== undefined))
        throw forbidden(
          names,
          name,
          `the cluster makes it for the Service ${service}, which has a selector; use a Service without one`,
        )
      checkAddresses(document)
      // What the cluster shows for a Service is no row that could have changed.
      const isNew = stored.get(gateway.state(), namespace, name) === null
      const warnings = await stored.put!(isNew ? { ...input, lock: 0 } : input)
      if (!input.isDryRun) await sync(request, namespace, service)
      return warnings
    },
    async remove(input) {
      const { request, object, isDryRun } = input
      const { name, namespace = DEFAULT_NAMESPACE } = object.metadata
      if (!isWritten(gateway.state(), object))
        throw forbidden(
          names,
          name,
          `it shows where the Service ${serviceNameOf(object)} leads, and goes with it`,
        )
      await stored.remove!(input)
      if (!isDryRun) await sync(request, namespace, serviceNameOf(object))
    },
  })
}

/** To pods, or to addresses outside. */
const leadsSomewhere = ({ workload, spec }: ServiceRow): boolean =>
  workload !== null || spec.selector !== undefined || spec.externalEndpoints !== undefined
