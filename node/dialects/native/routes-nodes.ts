/** Routes that change which nodes are members, take pods, vote and lead. */
import type { DialectDeps } from '../../api/dialect.ts'
import { noLeader } from '../../api/operations/cluster.ts'
import { queryFlag, readFields } from '../../api/requests/request.ts'
import type { Handler, Route } from '../../api/requests/route.ts'
import { callOf, written } from './write.ts'

export const nodeRoutes = ({ operations, peers, node }: DialectDeps): readonly Route[] => {
  const { cluster, nodes } = operations

  const drain: Handler = async (request, { name = '' }) => {
    const fields = await readFields(request, ['withinMs'])
    const time = fields.has('withinMs') ? { withinMs: fields.number('withinMs') } : {}
    const result = await nodes.drain.run(callOf(request), { name, ...time })
    const message = result.changed
      ? `${result.node.name} is drained: its pods move away, it gets no new ones`
      : `${result.node.name} is drained already`
    return written({ ...result, message })
  }

  const activate: Handler = async (request, { name = '' }) => {
    await readFields(request, [])
    const result = await nodes.activate.run(callOf(request), { name })
    const message = `${result.node.name} takes pods ${result.changed ? 'again' : 'already'}`
    return written({ ...result, message })
  }

  const remove: Handler = async (request, { name = '' }) => {
    const result = await nodes.remove.run(callOf(request), { name, isForced: queryFlag(request, 'force') })
    const message = result.changed
      ? `${result.node.name} is removed; its key is not admitted again`
      : `${result.node.name} is no longer a member`
    return written({ ...result, message })
  }

  const leave: Handler = async request => {
    await readFields(request, [])
    const result = await nodes.leave.run(callOf(request), undefined)
    return written({ ...result, message: `${node.name} has moved its work away and left the cluster` })
  }

  const setVoters: Handler = async request => {
    const fields = await readFields(request, ['count'])
    const result = await cluster.setVoters.run(callOf(request), { count: fields.value('count') })
    return written({
      ...result,
      message: `at most ${result.count} nodes vote${result.changed ? '' : ' already'}`,
    })
  }

  const settingLoss =
    (place: 'zone' | 'region'): Handler =>
    async request => {
      const fields = await readFields(request, ['waitMs'])
      // Null has a meaning, and must not stand for a field that was forgotten.
      const asked = fields.names().includes('waitMs') ? (fields.value('waitMs') ?? null) : undefined
      const operation = place === 'zone' ? cluster.setZoneLoss : cluster.setRegionLoss
      const result = await operation.run(callOf(request), { waitMs: asked })
      const { waitMs, changed } = result
      const what =
        waitMs === null
          ? `the work of a ${place} that is lost as a whole waits until it is back`
          : `the work of a ${place} that is lost as a whole moves after ${waitMs / 1_000} s`
      return written({ ...result, message: changed ? what : `${what}, as before` })
    }

  const transfer: Handler = async request => {
    const to = (await readFields(request, ['to'])).textOrNull('to')
    const result = await cluster.transfer.run(callOf(request), { to })
    if ('leader' in result) {
      if (request.isForwarded) throw noLeader()
      return peers.forward(result.leader, request)
    }
    const message = result.changed
      ? `${node.name} has handed leadership ${result.to === null ? 'over' : `to ${result.to}`}`
      : `${result.to} leads already`
    return written({ ...result, message })
  }

  const post = (path: string, { access }: Pick<Route, 'access'>, handler: Handler): Route => ({
    method: 'POST',
    path,
    access,
    handler,
  })

  return [
    post('/nodes/:name/drain', nodes.drain, drain),
    post('/nodes/:name/activate', nodes.activate, activate),
    { method: 'DELETE', path: '/nodes/:name', access: nodes.remove.access, handler: remove },
    post('/leave', nodes.leave, leave),
    post('/voters', cluster.setVoters, setVoters),
    post('/zone-loss', cluster.setZoneLoss, settingLoss('zone')),
    post('/region-loss', cluster.setRegionLoss, settingLoss('region')),
    post('/transfer', cluster.transfer, transfer),
  ]
}
