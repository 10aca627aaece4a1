/** The route that resolves a DNS name as a pod would, for `tutti dig`. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { ownName } from '../../../api/requests/access.ts'
import { json } from '../../../api/requests/reply.ts'
import type { Route } from '../../../api/requests/route.ts'
import { invalidField } from '../../../diagnostics/errors.ts'
import { lookupView } from '../views/names.ts'
import { route } from './endpoint.ts'
import { listOf } from './envelope.ts'

const NAME = /^[!-~]{1,253}$/
const TYPES = ['A', 'AAAA', 'CNAME', 'PTR', 'SRV', 'ANY']

export const nameRoutes = (deps: DialectDeps): readonly Route[] => [
  route(
    'GET',
    '/names',
    deps.operations.services.get.access,
    ({ caller, query: { name = '', from, type = 'A' } }) => {
      if (!NAME.test(name)) throw invalidField('name', 'name must be a name such as web, or web.shop')
      if (!TYPES.includes(type)) throw invalidField('type', `type must be one of ${TYPES.join(', ')}`)
      const input = viewInputOf(deps)
      const workload = from === undefined ? null : ownName(from, caller)
      return json(
        listOf(input, lookupView(input.state, input.self.id, { name, type, from: workload }, caller)),
      )
    },
  ),
]
