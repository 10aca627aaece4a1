/** Routes for a workload's version history and for controlling its rollout. */
import type { RolloutAction } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { invalidField } from '../../../diagnostics/errors.ts'
import type { RolloutRequest } from '../schema/updates.ts'
import { historyView } from '../views/history.ts'
import { route } from './endpoint.ts'
import { callOf, listOf, written } from './envelope.ts'

export const updateRoutes = (deps: DialectDeps): readonly Route[] => {
  const { workloads } = deps.operations
  return [
    route('GET', '/workloads/:name/history', workloads.get.access, async (request, { name = '' }) => {
      const workload = await workloads.get.run(callOf(request), { name })
      const input = viewInputOf(deps)
      const { role, namespace } = request.caller
      // Seeing the authors of versions requires the same access as the audit trail.
      const mayAudit = role === 'admin' && namespace === null
      const nameOf = (who: string): string | null =>
        mayAudit ? (input.state.tokens.get(who.replace(/^token\//, ''))?.name ?? who) : null
      return json(listOf(input, historyView(workload, nameOf)))
    }),
    route('POST', '/workloads/:name/rollout', workloads.steer.access, async (request, { name = '' }) => {
      const fields = await readFields(request, ['action'] satisfies (keyof RolloutRequest)[])
      const action = fields.text('action', '')
      if (!isAction(action))
        throw invalidField('action', `action must be one of ${Object.keys(RESULTS).join(', ')}`)
      const result = await workloads.steer.run(callOf(request), { name, action })
      const outcome = result.changed ? RESULTS[action] : 'is paused already'
      return written({ ...result, message: `${result.name} ${outcome}` })
    }),
  ]
}

const RESULTS: Readonly<Record<RolloutAction, string>> = {
  pause: 'is paused: its update replaces no more pods',
  resume: 'is resumed: its update continues',
  abort: 'is rolling back to the previous version',
  promote: 'is promoted: its update continues',
}

const isAction = (text: string): text is RolloutAction => Object.hasOwn(RESULTS, text)
