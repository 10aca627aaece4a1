/** Docker's networks: groups of containers that find each other by name. All have addresses of one network (node/docs/network.md). */
import type { NodeId } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import type { Json } from '../../../api/manifests/json.ts'
import { empty, json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { findContainer } from '../containers/find.ts'
import type { DockerDeps } from '../deps.ts'
import { boolOf } from '../parameters.ts'
import { dialogueOf } from '../versions.ts'
import { create, prune, remove } from './changes.ts'
import { networkFilter } from './filters.ts'
import { checkAlone, joined, left } from './membership.ts'
import { shownName } from './names.ts'
import { allNetworks, findNetwork, unknownNetwork } from './networks.ts'
import { connectedBy } from './settings.ts'
import { inspectionOf, summaryOf } from './view.ts'

const VIEWER = { role: 'viewer', scope: 'namespace' } as const
const OPERATOR = { role: 'operator', scope: 'namespace' } as const

export const networkRoutes = (deps: DockerDeps): readonly Route[] => {
  const { gateway, operations, node } = deps
  const self = node.id as NodeId

  /** The container that the body names, and the network of the path. */
  const asked = async (request: ApiRequest, name: string) => {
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
      const dialogue = dialogueOf(request)
      const shown = allNetworks(state, request.caller).filter(matches)
      return json(shown.map(network => summaryOf(state, network, { self, dialogue })))
    }),
    route('GET', '/networks/:name', VIEWER, (request, { name = '' }) => {
      const state = gateway.state()
      const network = findNetwork(state, name, request.caller)
      const scope = request.query.scope ?? ''
      // A swarm has these two as well, because services may use them.
      const isInBoth = network.name === 'host' || network.name === 'bridge'
      if (scope !== '' && scope !== network.scope && !isInBoth) throw unknownNetwork(name)
      return json(
        inspectionOf(state, network, {
          self,
          dialogue: dialogueOf(request),
          caller: request.caller,
          isVerbose: boolOf(request, 'verbose'),
        }),
      )
    }),
    route('POST', '/networks/create', OPERATOR, request => create(deps, request)),
    route('POST', '/networks/prune', OPERATOR, request => prune(deps, request)),
    route('DELETE', '/networks/:name', OPERATOR, (request, { name = '' }) => remove(deps, request, name)),
    route('POST', '/networks/:name/connect', OPERATOR, async (request, { name = '' }) => {
      const { body, state, network, container } = await asked(request, name)
      const endpoint = body.map('EndpointConfig')
      const change = joined(state, container, network, endpoint.texts('Aliases'))
      const manifestOf = connectedBy(endpoint, shownName(network.name))
      const { workload } = container.pod
      await operations.networks.join.run(request, {
        workload,
        change,
        ...(manifestOf === undefined ? {} : { manifestOf }),
      })
      return empty(200)
    }),
    route('POST', '/networks/:name/disconnect', OPERATOR, async (request, { name = '' }) => {
      const { state, network, container } = await asked(request, name)
      const change = left(state, container, network)
      await operations.networks.join.run(request, { workload: container.pod.workload, change })
      return empty(200)
    }),
  ]
}
