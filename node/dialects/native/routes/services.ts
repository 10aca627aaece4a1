/** Routes for services. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { isOwn } from '../../../api/requests/access.ts'
import { json } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { invalidField } from '../../../diagnostics/errors.ts'
import type { ServiceRequest } from '../schema/services.ts'
import { servicesView, targetsView } from '../views/services.ts'
import { route } from './endpoint.ts'
import { callOf, listOf, written } from './envelope.ts'

const ADDRESSES_MAX = 100
const FIELDS = ['name', 'to', 'alias', 'port'] satisfies (keyof ServiceRequest)[]

export const serviceRoutes = (deps: DialectDeps): readonly Route[] => {
  const { services } = deps.operations
  return [
    route('GET', '/services', services.get.access, ({ caller }) => {
      const input = viewInputOf(deps)
      const own = servicesView(input.state).filter(({ name }) => isOwn(name, caller))
      return json(listOf(input, own))
    }),
    route('GET', '/services/:name', services.get.access, async (request, { name = '' }) => {
      const service = await services.get.run(callOf(request), { name })
      const input = viewInputOf(deps)
      return json(listOf(input, targetsView(input.state, service)))
    }),
    route('POST', '/services', services.create.access, async request => {
      const fields = await readFields(request, FIELDS)
      const [name, to, port] = [fields.text('name'), fields.texts('to'), fields.value('port') ?? null]
      if (name === '') throw invalidField('name', 'name must be the name of the service')
      if (to.length > ADDRESSES_MAX)
        throw invalidField('to', `to must be a list of at most ${ADDRESSES_MAX} strings`)
      if (port !== null && typeof port !== 'string' && typeof port !== 'number')
        throw invalidField('port', 'port must be a port such as 5432')
      const input = { name, to, alias: fields.textOrNull('alias'), port: port === null ? null : String(port) }
      return written(await services.create.run(callOf(request), input))
    }),
    route('DELETE', '/services/:name', services.remove.access, async (request, { name = '' }) =>
      written(await services.remove.run(callOf(request), { name })),
    ),
  ]
}
