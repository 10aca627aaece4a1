/**
 * Routes for tokens. They parse the request, validate the token's scope and fill in defaults. The operation validates
 * the remaining values.
 */
import { isNamespace } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import type { Operations } from '../../../api/operations/operations.ts'
import type { NewToken } from '../../../api/operations/tokens.ts'
import { isoTime } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { type ApiRequest, readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { invalidField } from '../../../diagnostics/errors.ts'
import { GRANT_NAMES, isGrant, isRole } from '../../../peers/caller.ts'
import type { TokenCreated, TokenRequest } from '../schema/access.ts'
import { route } from './endpoint.ts'
import { callOf, written } from './envelope.ts'

const HOUR_MS = 3_600_000
const JOIN_TTL_MS = HOUR_MS
const API_TTL_MS = 24 * HOUR_MS

export const tokenRoutes = ({ tokens }: Operations): readonly Route[] => [
  route('POST', '/tokens', tokens.create.access, async request => {
    const { id, text, expiresAtMs, joinAddress } = await tokens.create.run(
      callOf(request),
      await parseToken(request),
    )
    return json({ id, token: text, expiresAt: isoTime(expiresAtMs), joinAddress } satisfies TokenCreated)
  }),
  route('DELETE', '/tokens/:id', tokens.revoke.access, async (request, { id = '' }) => {
    const { index, changed } = await tokens.revoke.run(callOf(request), { id })
    return written({
      index,
      changed,
      message: changed ? `token ${id} is revoked` : `token ${id} was revoked already`,
    })
  }),
]

const parseToken = async (request: ApiRequest): Promise<NewToken> => {
  const known = [
    'kind',
    'role',
    'uses',
    'ttlMs',
    'labels',
    'name',
    'namespace',
    'grants',
  ] satisfies (keyof TokenRequest)[]
  const fields = await readFields(request, known)
  const kind = fields.text('kind', '')
  const role = fields.text('role', 'viewer')
  if (kind !== 'join' && kind !== 'api') throw invalidField('kind', 'kind must be join or api')
  if (!isRole(role)) throw invalidField('role', 'role must be viewer, operator or admin')
  const isApi = kind === 'api'
  return {
    kind,
    role,
    labels: fields.textMap('labels'),
    // An explicit null means unlimited uses.
    uses: fields.names().includes('uses') ? fields.numberOrNull('uses') : isApi ? null : 1,
    ttlMs: fields.number('ttlMs', isApi ? API_TTL_MS : JOIN_TTL_MS),
    ...parseScope(fields),
  }
}

const TOKEN_NAME = /^[A-Za-z0-9][\w.-]{0,62}$/

/** Parses the optional fields of a token. */
const parseScope = (fields: DocumentReader): Pick<NewToken, 'name' | 'namespace' | 'grants'> => {
  const [name, namespace] = [fields.textOrNull('name'), fields.textOrNull('namespace')]
  const grants = fields.texts('grants')
  if (name !== null && !TOKEN_NAME.test(name))
    throw invalidField('name', 'name must be 1 to 63 letters, digits, dots, dashes and underscores')
  if (namespace !== null && !isNamespace(namespace))
    throw invalidField('namespace', 'namespace must be a name of lower-case letters, digits, _ and -')
  if (!grants.every(isGrant)) throw invalidField('grants', `grants must be some of ${GRANT_NAMES.join(', ')}`)
  return {
    ...(name === null ? {} : { name }),
    ...(namespace === null ? {} : { namespace }),
    ...(fields.has('grants') ? { grants: [...new Set(grants)] } : {}),
  }
}
