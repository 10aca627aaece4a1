/**
 * The shared implementation of Endpoints and EndpointSlices. They are derived for Services with a selector. For other
 * Services, clients write them.
 */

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
import { forbidden, invalid } from '../../../core/errors.ts'
import {
  type Column,
  changesBetween,
  type Kind,
  type KindNames,
  type KubernetesDeps,
  type ObjectChange,
} from '../../../core/kind.ts'
import { defineRows, type KubernetesObject } from '../../../core/object.ts'
import { transactional } from '../../../requests/transaction.ts'
import { storedKind } from '../../../stored/stored-kind.ts'
import { invalidValue } from '../../../validation/problems.ts'
import { defaultSelector } from '../../workloads/selector.ts'
import { endpointsOfDocument, writtenEndpoints } from '../manual-endpoints.ts'
import { allServices, findService, type ServiceRow, serviceOfObject, serviceOfWorkload } from '../rows.ts'

type TouchedService = {
  /** Null if the log entry created the Service. */
  readonly before: ServiceRow | null
  /** Null if the log entry deleted the Service. */
  readonly after: ServiceRow | null
  /** The previous versions of the Service's pods that changed. */
  readonly previousPods: Pod[]
  /** The ids of the Service's pods that changed or were created. */
  readonly changedPods: Set<Pod['id']>
}

const servedFrom = (pod: Pod | null): unknown =>
  pod === null || isEnded(pod.state)
    ? null
    : [isReady(pod), pod.state === 'running', pod.desired, pod.address ?? null, pod.ports]

const touchedServices = (state: State, { changes }: EntryChanges): readonly TouchedService[] => {
  const touched = new Map<string, TouchedService>()
  const previous = new Map<string, Workload>()
  const pods: { readonly pod: Pod; readonly wasThere: boolean }[] = []
  const touch = (was: ServiceRow | null, after: ServiceRow | null): TouchedService => {
    const { name } = (after ?? was)!
    const before = touched.get(name)?.before ?? was
    const service = { before, after, previousPods: [], changedPods: new Set<Pod['id']>() }
    touched.set(name, service)
    return service
  }
  for (const { table, before, after } of changes) {
    if (table === 'object') {
      const [was, is] = [before && serviceOfObject(before), after && serviceOfObject(after)]
      if (was || is) touch(was, is)
    }
    if (table === 'workload') {
      if (before) previous.set(before.spec.name, before)
      const [was, is] = [before && serviceOfWorkload(before), after && serviceOfWorkload(after)]
      if (was?.spec !== is?.spec) touch(was, is)
      // Pod labels may have changed, and new pods receive traffic once they are promoted.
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
  for (const { pod, wasThere: existed } of pods) {
    const namespace = namespaceOf(pod.workload)
    const rows = services.get(namespace) ?? allServices(state, namespace)
    services.set(namespace, rows)
    const workload = state.workloads.get(pod.workload) ?? previous.get(pod.workload)
    for (const row of rows) {
      if (workload === undefined || !selectsPod(row, workload, pod)) continue
      const { previousPods, changedPods } = touched.get(row.name) ?? touch(row, row)
      if (existed) previousPods.push(pod)
      changedPods.add(pod.id)
    }
  }
  return [...touched.values()]
}

const selectsPod = ({ workload, spec }: ServiceRow, owner: Workload, { generation }: Pod): boolean => {
  if (workload !== null) return workload.spec.name === owner.spec.name
  const { selector = [] } = spec
  const labels = { ...defaultSelector(owner.spec), ...revisionOf(owner, generation)?.pod.labels }
  return selector.length > 0 && selector.every(({ attribute, values }) => labels[attribute] === values[0])
}

export type EndpointKind = KindNames & {
  readonly columns: readonly Column[]
  /** Derives the objects of a Service. */
  objectsOf(state: State, row: ServiceRow): readonly KubernetesObject[]
  /** Derives the previous objects that contained a changed pod, which `objectsOf` may no longer return. */
  previousOf(state: State, touched: TouchedService): readonly KubernetesObject[]
  withDefaults: NonNullable<Kind['withDefaults']>
  /** The name of the Service that a document belongs to, or null if it names none. */
  serviceNameOf(document: KubernetesObject): string | null
}

export const endpointKind = (deps: KubernetesDeps, kind: EndpointKind): Kind => {
  const { objectsOf, previousOf, serviceNameOf, ...names } = kind
  const { gateway, operations } = deps
  const stored = storedKind(deps, names)

  const rows = defineRows(names.plural)
  const isWritten = (state: State, { metadata }: KubernetesObject): boolean =>
    stored.get(state, metadata.namespace!, metadata.name) !== null
  const derive = (state: State, row: ServiceRow): readonly KubernetesObject[] =>
    !hasBackends(row) || hasWritten(state, row)
      ? []
      : objectsOf(state, row).filter(object => !isWritten(state, object))
  /** Whether clients have written the Service's endpoints. Those are then served instead of derived objects. */
  const hasWritten = (state: State, { name, spec, workload }: ServiceRow): boolean =>
    workload === null &&
    spec.selector === undefined &&
    rows
      .list(state)
      .some(
        ({ spec: other }) =>
          other.name === name || other.labels?.['kubernetes.io/service-name'] === bareName(name),
      )

  /** Copies the endpoints that clients have written into the Service's row, so that traffic is routed to them. */
  const sync = async (request: ApiRequest, namespace: string, name: string | null): Promise<void> => {
    const row = name === null ? null : findService(gateway.state(), namespace, name)
    if (row === null || row.workload !== null || row.spec.selector !== undefined) return
    const externalEndpoints = writtenEndpoints(gateway.state(), row.name)
    const { externalEndpoints: previous = [], ...spec } = row.spec
    if (isSame(previous, externalEndpoints)) return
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
      ...allServices(state, namespace).flatMap(row => derive(state, row)),
    ],
    get(state, namespace, name) {
      const written = stored.get(state, namespace, name)
      if (written !== null) return written
      const whole = inNamespace(namespace, name)
      // The name of an EndpointSlice starts with the name of its Service.
      const rows = allServices(state, namespace).filter(row => whole.startsWith(row.name))
      return rows.flatMap(row => derive(state, row)).find(({ metadata }) => metadata.name === name) ?? null
    },
    *changes(state, entry): Generator<ObjectChange> {
      yield* stored.changes(state, entry)
      for (const touched of touchedServices(state, entry)) {
        const { before, after } = touched
        const now = after === null ? [] : derive(state, after)
        const previous = [
          ...(before === null || !hasBackends(before) ? [] : objectsOf(state, before)),
          ...previousOf(state, touched),
        ]
        for (const change of changesBetween(previous, now))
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
          `it is generated for the Service ${service}, which has a selector; use a Service without one`,
        )
      checkAddresses(document)
      // A derived object has no row to lock, so its first write is a create.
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
          `it lists the backends of the Service ${serviceNameOf(object)}, and is deleted with it`,
        )
      await stored.remove!(input)
      if (!isDryRun) await sync(request, namespace, serviceNameOf(object))
    },
  })
}

/** Whether the Service routes to pods or to external addresses. */
const hasBackends = ({ workload, spec }: ServiceRow): boolean =>
  workload !== null || spec.selector !== undefined || spec.externalEndpoints !== undefined
