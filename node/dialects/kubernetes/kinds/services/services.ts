/** The Service kind: the Services that clients create, and the implicit Services of workloads that have ports. */

import {
  bareName,
  DEFAULT_NAMESPACE,
  inNamespace,
  namespaceOf,
  type Service,
  type State,
} from '../../../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { OPERATOR, VIEWER } from '../../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { Failure } from '../../../../diagnostics/errors.ts'
import { formatLabels } from '../../core/columns.ts'
import { forbidden, invalid } from '../../core/errors.ts'
import { type Column, type Kind, type KubernetesDeps, kindNames, type WriteInput } from '../../core/kind.ts'
import { type KubernetesObject, manifestOf, namedMetadata, writtenIn } from '../../core/object.ts'
import { withOutput } from '../../core/row-metadata.ts'
import { transactional } from '../../requests/transaction.ts'
import { invalidValue } from '../../validation/problems.ts'
import { addressesOfNodes } from '../networking/ingress.ts'
import { defaultSelector } from '../workloads/selector.ts'
import type { PortDocument, ServiceDocument } from './document.ts'
import { writtenEndpoints } from './manual-endpoints.ts'
import { serviceProblems } from './problems.ts'
import { allServices, findService, type ServiceRow, serviceOfObject, serviceOfWorkload } from './rows.ts'
import { readService, serviceWithDefaults, withAllocated, writeService } from './translation.ts'

const specOf = (object: KubernetesObject): ServiceDocument => object.spec as ServiceDocument

type Status = { readonly loadBalancer?: { readonly ingress?: readonly { readonly ip: string }[] } }

const externalAddress = (object: KubernetesObject): string => {
  const { type, externalName = '', externalIPs = [] } = specOf(object)
  if (type === 'ExternalName') return externalName
  const balancers = ((object.status ?? {}) as Status).loadBalancer?.ingress ?? []
  const addresses = [...(type === 'LoadBalancer' ? balancers.map(({ ip }) => ip) : []), ...externalIPs]
  return addresses.join(',') || (type === 'LoadBalancer' ? '<pending>' : '<none>')
}

const formatPort = ({ port, nodePort, protocol }: PortDocument): string =>
  `${port}${nodePort ? `:${nodePort}` : ''}/${protocol}`

const SERVICE_COLUMNS: readonly Column[] = [
  { name: 'Type', cell: object => specOf(object).type ?? '' },
  { name: 'Cluster-IP', cell: object => specOf(object).clusterIPs?.[0] ?? '<none>' },
  { name: 'External-IP', cell: externalAddress },
  { name: 'Port(s)', cell: object => (specOf(object).ports ?? []).map(formatPort).join(',') || '<none>' },
  { name: 'Selector', isWide: true, cell: object => formatLabels(specOf(object).selector) },
]

const NAMES = kindNames('v1', 'Service', { shortNames: ['svc'], categories: ['all'] })

export const services = (deps: KubernetesDeps): Kind => {
  const { operations, gateway } = deps
  /** Updates a workload's implicit Service by changing the workload's spec. */
  const putIntoWorkload = async ({ request, document, lock }: WriteInput, row: ServiceRow): Promise<void> => {
    const { spec } = row.workload!
    const { selector = {} } = specOf(document)
    const defaults = defaultSelector(spec)
    if (Object.entries(defaults).some(([key, value]) => selector[key] !== value))
      throw forbidden(
        NAMES,
        document.metadata.name,
        `it belongs to the workload ${spec.name}, so its selector is ${Object.entries(defaults)[0]!.join('=')}; use another name for a Service of other pods`,
      )
    const read = readService(specOf(document), { previous: row, opensOwnPorts: false })
    const { type: _, selector: __, ...service } = read
    const input = { spec: { ...spec, service }, keepsCount: false, checkIndex: lock }
    await operations.workloads.apply.run(request, input)
  }

  /** A Service without a selector routes to the Endpoints that clients have written for it. */
  const withWritten = (service: Service, name: string): Service => {
    if (service.selector !== undefined || service.externalName !== undefined) return service
    const externalEndpoints = writtenEndpoints(gateway.state(), name)
    return externalEndpoints.length > 0 ? { ...service, externalEndpoints } : service
  }

  /** Deletes the Endpoints that a client wrote for the Service, as kube-apiserver does. */
  const removeEndpoints = async (request: ApiRequest, name: string): Promise<void> => {
    if (!gateway.state().objects.has(`endpoints/${name}`)) return
    await operations.objects.remove.run(request, { kind: 'endpoints', name })
  }

  const write = async (input: WriteInput): Promise<readonly string[]> => {
    const { request, document, lock } = input
    const { name, namespace = DEFAULT_NAMESPACE, labels = {} } = document.metadata
    const previous = findService(gateway.state(), namespace, name)
    if (previous?.isFixed)
      throw forbidden(
        NAMES,
        name,
        'it is the built-in Service through which pods reach the API; use another name',
      )
    if (previous?.workload) {
      await putIntoWorkload(input, previous)
      return []
    }
    const spec = specOf(document)
    const put = (opensOwnPorts: boolean) =>
      operations.services.put.run(request, {
        name: inNamespace(namespace, name),
        service: withWritten(readService(spec, { previous, opensOwnPorts }), inNamespace(namespace, name)),
        labels,
        manifest: manifestOf(document),
        lock,
      })
    const isBalanced = spec.type === 'LoadBalancer'
    try {
      await put(isBalanced)
      return []
    } catch (thrown) {
      if (!isPortTaken(thrown)) throw thrown
      if (!isBalanced) throw portTaken(name, spec, thrown)
      await put(false)
      return [`${thrown.message}; so this Service has no external address, only ports of the nodes`]
    }
  }

  return transactional(deps, {
    ...NAMES,
    columns: SERVICE_COLUMNS,
    access: { read: VIEWER, write: OPERATOR },
    withDefaults: serviceWithDefaults,
    problemsOf: serviceProblems,
    list: (state, namespace) => allServices(state, namespace).map(row => objectOf(state, row)),
    get(state, namespace, name) {
      const row = findService(state, namespace, name)
      return row && objectOf(state, row)
    },
    *changes(state, { changes }) {
      for (const { table, before, after } of changes) {
        if (table === 'object') {
          const [was, is] = [before && serviceOfObject(before), after && serviceOfObject(after)]
          yield { before: was && objectOf(state, was), after: is && objectOf(state, is) }
        }
        if (table === 'workload') {
          const [was, is] = [before && serviceOfWorkload(before), after && serviceOfWorkload(after)]
          if (was?.spec !== is?.spec || was?.assigned !== is?.assigned)
            yield { before: was && objectOf(state, was), after: is && objectOf(state, is) }
        }
        // The ingress addresses of a LoadBalancer are the node addresses, so a node change modifies every LoadBalancer.
        if (table === 'node' && (before?.state !== after?.state || before?.address !== after?.address))
          for (const row of allServices(state, null)) {
            const object = objectOf(state, row)
            if (specOf(object).type === 'LoadBalancer') yield { before: object, after: object }
          }
      }
    },
    put: async input => (input.isDryRun ? [] : write(input)),
    async remove({ request, object: { metadata }, isDryRun }) {
      const { name, namespace = DEFAULT_NAMESPACE } = metadata
      const row = findService(gateway.state(), namespace, name)
      if (row === null || row.isFixed || isDryRun) return
      if (row.workload === null) {
        await operations.services.remove.run(request, { name: row.name })
        await removeEndpoints(request, row.name)
        return
      }
      const { service: _, ...spec } = row.workload.spec
      const input = { spec, keepsCount: false, checkIndex: row.workload.modifiedIndex }
      await operations.workloads.apply.run(request, input)
    },
  })
}

/** Converts a node port conflict to kube-apiserver's error. */
const portTaken = (name: string, { ports = [] }: ServiceDocument, { facts }: Failure): Failure => {
  const path = String(facts.path)
  const port = ports[Number(/\d+/.exec(path)?.[0])]
  const problem = invalidValue(`spec.${path}`, port?.nodePort, 'provided port is already allocated')
  return invalid(NAMES, name, [problem])
}

const isPortTaken = (thrown: unknown): thrown is Failure =>
  thrown instanceof Failure && /nodePort$/.test(String(thrown.facts.path ?? ''))

const objectOf = (state: State, row: ServiceRow): KubernetesObject => {
  const { name, labels, meta, workload } = row
  const written = workload === null ? writtenIn(meta) : {}
  const own = { name: bareName(name), namespace: namespaceOf(name), labels }
  const selector = workload === null ? {} : { selector: defaultSelector(workload.spec) }
  const spec = written.spec ?? { ...writeService(row.spec), ...selector }
  const complete = serviceWithDefaults({
    apiVersion: 'v1',
    kind: NAMES.kind,
    metadata: withOutput(state, namedMetadata(written.metadata ?? {}, own), meta, NAMES.plural),
    spec: withAllocated(spec as ServiceDocument, row) as Json,
  })
  return { ...complete, status: { loadBalancer: balancerOf(state, specOf(complete)) } }
}

/** The load balancer status. If each node port equals its Service port, every node is an ingress point. */
const balancerOf = ({ nodes }: State, { type, ports = [] }: ServiceDocument): JsonMap => {
  if (type !== 'LoadBalancer' || !ports.every(({ port, nodePort }) => port === nodePort)) return {}
  return { ingress: addressesOfNodes({ nodes }).map(ip => ({ ip, ipMode: 'VIP' })) }
}
