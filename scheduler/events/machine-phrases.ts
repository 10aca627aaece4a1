/** Events of the cluster autoscaler, derived from changes to its settings and requests in the cluster row. */

import type { MachineRequest, Machines } from '../model/machines.ts'
import { isSame } from '../primitives/canonical.ts'

type Phrase = { readonly subject: string; readonly verb: string; readonly text: string }

const SUBJECT = 'machines'

export const formatCount = (count: number): string => (count === 1 ? '1 machine' : `${count} machines`)

export const machinePhrases = (
  before: Machines | undefined,
  after: Machines | undefined,
): readonly Phrase[] => {
  if (after === undefined) return [{ subject: SUBJECT, verb: 'changed', text: 'autoscaling is disabled' }]
  const { settings, requests } = after
  if (!isSame(before?.settings, settings))
    return [{ subject: SUBJECT, verb: 'changed', text: `from ${settings.min} to ${settings.max}` }]
  const known = new Map(before?.requests.map(request => [request.id, request]))
  return requests.flatMap(request => requestPhrases(known.get(request.id), request))
}

const requestPhrases = (before: MachineRequest | undefined, after: MachineRequest): readonly Phrase[] => {
  const { action, count, reason, problem } = after
  if (problem !== undefined && problem !== before?.problem)
    return [{ subject: SUBJECT, verb: 'failed', text: problem }]
  if (before !== undefined) return []
  return action === 'add'
    ? [{ subject: SUBJECT, verb: 'requested', text: `${formatCount(count)}: ${reason}` }]
    : [{ subject: SUBJECT, verb: 'returned', text: reason }]
}
