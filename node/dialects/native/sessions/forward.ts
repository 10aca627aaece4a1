/** Routes for port forwarding to a pod. Each request carries one TCP connection. */
import { isEnded, type Pod } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { createForwardAudit } from '../../../api/operations/port-forward-audit.ts'
import { SESSION_ACCESS } from '../../../api/operations/sessions.ts'
import { listed, nameOfNode } from '../../../api/requests/names.ts'
import { json } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { conflict, type Failure, invalidField, notFound } from '../../../diagnostics/errors.ts'
import type { SessionRequest } from '../../../runtime/session.ts'
import { route } from '../routes/endpoint.ts'
import type { ForwardView } from '../schema/sessions.ts'
import { podTarget } from '../views/target.ts'
import { checkUpgrade, openFrames, pickPod } from './exec.ts'

const PORT_MAX = 65_535

type Port = Pick<Extract<SessionRequest, { readonly type: 'port-forward' }>, 'port' | 'container'>

export const forwardRoutes = (deps: DialectDeps): readonly Route[] => {
  const access = SESSION_ACCESS['port-forward']
  const note = createForwardAudit(deps)
  return [
    route('GET', '/forward/:target', access, (request, { target = '' }) => {
      const pod = pickPod(deps, request, target)
      if (isEnded(pod.state)) throw hasEnded(target)
      const state = deps.gateway.state()
      return json({
        pod: pod.id,
        name: `${pod.workload}.${pod.slot}`,
        node: nameOfNode(state, pod.node),
        port: findPort(pod, request.query.port).port,
        isOnePod: podTarget(state, target).isOnePod,
      } satisfies ForwardView)
    }),
    route('POST', '/forward/:target', access, async (request, { target = '' }) => {
      checkUpgrade(request, 'tutti port-forward')
      const port = (await readFields(request, ['port'])).value('port')
      const pod = pickPod(deps, request, target)
      return openFrames({ ...deps, note }, request, {
        type: 'port-forward',
        pod: pod.id,
        ...findPort(pod, port),
      })
    }),
  ]
}

/**
 * Resolves a port number or name. A declared port belongs to the container that declares it, and any other port to the
 * first container.
 */
const findPort = ({ ports, ...pod }: Pod, value: unknown): Port => {
  const name = typeof value === 'number' ? String(value) : value
  if (typeof name !== 'string' || name === '')
    throw invalidField('port', 'port must be a number, or the name of a port')
  if (/^\d+$/.test(name)) {
    const port = Number(name)
    if (port < 1 || port > PORT_MAX) throw invalidField('port', `port must be a number from 1 to ${PORT_MAX}`)
    return { port, container: ports.find(each => each.container === port)?.owner ?? null }
  }
  const named = ports.find(each => each.name === name)
  if (named === undefined)
    throw notFound({
      message: `${pod.workload}.${pod.slot} has no port "${name}"`,
      why: ports.length === 0 ? 'it declares none' : `it declares ${listed(ports.map(each => each.name))}`,
      facts: { port: name },
    })
  // Without a container port, the process listens on its reserved host port.
  return { port: named.container === 0 ? named.host : named.container, container: named.owner }
}

const hasEnded = (target: string): Failure =>
  conflict({ message: `no pod of ${target} runs now`, try: `tutti explain ${target}` })
