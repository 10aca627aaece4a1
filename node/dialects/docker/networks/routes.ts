/**
 * The network routes. A Docker network is a group of containers that resolve each other by name. All networks share one
 * address range (node/docs/network.md).
 */
import type { NodeId } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import type { Json } from '../../../api/manifests/json.ts'
import { OPERATOR, VIEWER } from '../../../api/operations/operation.ts'
import { empty, json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { findContainer } from '../model/find.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { boolOf } from '../protocol/parameters.ts'
import { clientApiOf } from '../protocol/versions.ts'
import { create, prune, remove } from './changes.ts'
import { networkFilter } from './filters.ts'
import { checkAlone, planConnect, planDisconnect } from './membership.ts'
import { unescapeName } from './names.ts'
import { allNetworks, findNetwork, unknownNetwork } from './networks.ts'
import { connectedBy } from './settings.ts'
import { inspectionOf, summaryOf } from './view.ts'

export const networkRoutes = (deps: DockerDeps): readonly Route[] => {
  const { gateway, operations, node } = deps
  const self = node.id as NodeId

  /** Resolves the container in the body and the network in the path. */
  const resolve = async (request: ApiRequest, name: string) => {
    const body = new DocumentReader(((await request.body()) ?? {}) as Json)
    const state = gateway.state()
    const network = findNetwork(state, name, request.caller)
    const container = findContainer(state, body.text('Container', ''), request.caller)
    checkAlone(state, container)
    return { body, state, network, container }
  }

  return [
    route('GET', '/networks', VIEWER, request => {
      const state = gateway.state()
      const matches = networkFilter(request, state)
      const client = clientApiOf(request)
      const shown = allNetworks(state, request.caller).filter(matches)
      return json(shown.map(network => summaryOf(state, network, { self, client })))
    }),
    route('GET', '/networks/:name', VIEWER, (request, { name = '' }) => {
      const state = gateway.state()
      const network = findNetwork(state, name, request.caller)
      const scope = request.query.scope ?? ''
      // These two networks also exist in swarm scope, because services may use them.
      const isInBoth = network.name === 'host' || network.name === 'bridge'
      if (scope !== '' && scope !== network.scope && !isInBoth) throw unknownNetwork(name)
      return json(
        inspectionOf(state, network, {
          self,
          client: clientApiOf(request),
          caller: request.caller,
          isVerbose: boolOf(request, 'verbose'),
        }),
      )
    }),
    route('POST', '/networks/create', OPERATOR, request => create(deps, request)),
    route('POST', '/networks/prune', OPERATOR, request => prune(deps, request)),
    route('DELETE', '/networks/:name', OPERATOR, (request, { name = '' }) => remove(deps, request, name)),
    route('POST', '/networks/:name/connect', OPERATOR, async (request, { name = '' }) => {
      const { body, state, network, container } = await resolve(request, name)
      const endpoint = body.map('EndpointConfig')
      const change = planConnect(state, container, network, endpoint.texts('Aliases'))
      const manifestOf = connectedBy(endpoint, unescapeName(network.name))
      const { workload } = container.pod
      await operations.networks.join.run(request, {
        workload,
        change,
        ...(manifestOf === undefined ? {} : { manifestOf }),
      })
      return empty(200)
    }),
    route('POST', '/networks/:name/disconnect', OPERATOR, async (request, { name = '' }) => {
      const { state, network, container } = await resolve(request, name)
      const change = planDisconnect(state, container, network)
      await operations.networks.join.run(request, { workload: container.pod.workload, change })
      return empty(200)
    }),
  ]
}
