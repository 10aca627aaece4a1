/** The route that injects a fault into this node. */

import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import type { ContainerFault } from '../../../api/operations/chaos.ts'
import type { Operations } from '../../../api/operations/operations.ts'
import { json } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import type { Fault } from '../../../chaos/fault.ts'
import { invalidField } from '../../../diagnostics/errors.ts'
import { FAULTS, type FaultName } from '../schema/chaos.ts'
import { route } from './endpoint.ts'
import { callOf } from './envelope.ts'

const FOR_MS = { min: 100, max: 600_000 } as const
const DELAY_MS = { min: 1, max: 10_000 } as const
const SHIFT_MS = { min: -86_400_000, max: 86_400_000 } as const

export const chaosRoutes = ({ chaos }: Operations): readonly Route[] => [
  route('POST', '/chaos', chaos.inflict.access, async request => {
    const fields = await readFields(request, ['fault', 'forMs', 'from', 'ms', 'pod'])
    const name = FAULTS.find(known => known === fields.text('fault', ''))
    if (name === undefined) throw invalidField('fault', `fault must be one of ${FAULTS.join(', ')}`)
    const forMs = readNumber(fields, 'forMs', FOR_MS)
    const { what } = await chaos.inflict.run(callOf(request), { fault: parseFault(name, fields), forMs })
    return json({ message: `${name}: ${what}`, node: what })
  }),
]

const parseFault = (name: FaultName, fields: DocumentReader): Fault | ContainerFault => {
  switch (name) {
    case 'cut-off':
      return { type: name, from: fields.has('from') ? fields.texts('from') : null }
    case 'slow':
      return { type: name, delayMs: readNumber(fields, 'ms', DELAY_MS) }
    case 'clock':
      return { type: name, shiftMs: readNumber(fields, 'ms', SHIFT_MS) }
    case 'kill-container':
      return { type: name, pod: fields.textOrNull('pod') }
    default:
      return { type: name }
  }
}

const readNumber = (
  fields: DocumentReader,
  name: string,
  { min, max }: { readonly min: number; readonly max: number },
): number => {
  const value = fields.number(name)
  if (value >= min && value <= max) return value
  throw invalidField(name, `${name} must be a number from ${min} to ${max}`)
}
