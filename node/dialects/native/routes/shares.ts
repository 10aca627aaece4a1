/** Routes for fair sharing: each tenant's weight, guarantee and limit. */
import type { Resources } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { invalidField } from '../../../diagnostics/errors.ts'
import type { ShareRequest } from '../schema/shares.ts'
import { shareView } from '../views/shares.ts'
import { route } from './endpoint.ts'
import { callOf, listOf, written } from './envelope.ts'

const FIELDS = ['tenant', 'weight', 'guarantee', 'limit', 'force'] satisfies (keyof ShareRequest)[]
const RESOURCES = ['cpuMillis', 'memoryBytes'] as const

const parseAmounts = (fields: DocumentReader, name: 'guarantee' | 'limit'): Partial<Resources> => {
  const reader = new DocumentReader(fields.value(name) ?? {}, name)
  const unknown = reader.names().find(key => !RESOURCES.some(known => known === key))
  if (unknown !== undefined)
    throw invalidField(`${name}.${unknown}`, `${name} accepts cpuMillis and memoryBytes, not "${unknown}"`)
  return Object.fromEntries(RESOURCES.flatMap(key => (reader.has(key) ? [[key, reader.number(key)]] : [])))
}

export const shareRoutes = (deps: DialectDeps): readonly Route[] => {
  const { shares } = deps.operations
  return [
    route('GET', '/shares', shares.list.access, async request => {
      const rows = await shares.list.run(callOf(request), undefined)
      return json(listOf(viewInputOf(deps), rows.map(shareView)))
    }),
    route('POST', '/shares', shares.put.access, async request => {
      const fields = await readFields(request, FIELDS)
      const tenant = fields.text('tenant')
      const result = await shares.put.run(callOf(request), {
        tenant,
        ...(fields.has('weight') ? { weight: fields.number('weight') } : {}),
        ...(fields.has('guarantee') ? { guarantee: parseAmounts(fields, 'guarantee') } : {}),
        ...(fields.has('limit') ? { limit: parseAmounts(fields, 'limit') } : {}),
        isForced: fields.flag('force'),
      })
      return written({ ...result, message: `share of ${tenant} ${result.changed ? 'changed' : 'unchanged'}` })
    }),
    route('DELETE', '/shares/:tenant', shares.remove.access, async (request, { tenant = '' }) => {
      const result = await shares.remove.run(callOf(request), { tenant })
      return written({ ...result, message: `settings of ${tenant} removed` })
    }),
  ]
}
