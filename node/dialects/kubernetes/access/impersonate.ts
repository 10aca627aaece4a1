/** User impersonation (`kubectl --as`): an admin acts as another user, with that user's permissions. */
import type { State } from '../../../../scheduler/index.ts'
import type { AuditEvent } from '../../../api/audit-writer.ts'
import type { Impersonate } from '../../../api/dialect.ts'
import { omitUndefined, omitUnset } from '../../../api/manifests/json.ts'
import { checkCaller } from '../../../api/requests/access.ts'
import { authorOf } from '../../../api/requests/request.ts'
import type { Clock } from '../../../async/clock.ts'
import type { Failure } from '../../../diagnostics/errors.ts'
import type { Caller } from '../../../peers/caller.ts'
import { badRequest, forbidden } from '../core/errors.ts'
import { kindNames } from '../core/kind.ts'
import { targetNamespace } from './authenticate.ts'
import { decoded } from './forbidden.ts'
import {
  AUTHENTICATED,
  accountOfCaller,
  confined,
  LOCAL_ADMIN,
  type User,
  userOf,
  userPermissions,
} from './permissions.ts'

const PREFIX = 'impersonate-'
const EXTRA = `${PREFIX}extra-`
const ANONYMOUS = 'system:anonymous'

const KIND = kindNames('v1', 'User', { isNamespaced: false })

type Deps = {
  state(): State
  readonly clock: Pick<Clock, 'wallMs'>
  /** Records a denied attempt in the audit log. */
  note(event: AuditEvent): void
}

/**
 * Adds the implicit groups: `system:authenticated` (or `system:unauthenticated`), and the service account groups for an
 * account without explicit groups.
 */
const userFrom = (name: string, given: readonly string[]): User => {
  const account = accountOfCaller({ name })
  const groups = given.length === 0 && account !== null ? userOf(account).groups : given
  const last = name === ANONYMOUS ? 'system:unauthenticated' : AUTHENTICATED
  return { name, groups: groups.includes(last) ? groups : [...groups, last] }
}

const check = (caller: Caller, name: string): void => {
  if (name === '')
    throw badRequest('Impersonate-… headers require Impersonate-User, which is missing or empty')
  // Some operations are restricted to the unix socket, and recognize its caller by this name.
  if (name === LOCAL_ADMIN)
    throw forbidden(KIND, name, "it is the caller on a node's unix socket, and cannot be impersonated")
  const account = accountOfCaller({ name })
  const plural = account === null ? KIND.plural : 'serviceaccounts'
  const scope = account === null ? 'at the cluster scope' : `in the namespace "${account.namespace}"`
  try {
    checkCaller(caller, 'act as another user', { role: 'admin', scope: 'cluster' })
  } catch {
    const why = `User "${caller.name}" cannot impersonate resource "${plural}" in API group "" ${scope}`
    throw forbidden({ ...KIND, plural }, account?.account ?? name, why)
  }
}

export const impersonator =
  ({ state, clock, note }: Deps): Impersonate =>
  (caller, { url = '', headers, headersDistinct }) => {
    if (!Object.keys(headers).some(header => header.startsWith(PREFIX))) return caller
    const [name = ''] = headersDistinct[`${PREFIX}user`] ?? []
    try {
      check(caller, name)
    } catch (thrown) {
      const { message, code } = thrown as Failure
      const event = { action: 'impersonate', target: `user/${name}`, detail: message, outcome: code }
      note({ trail: 'tried', ...authorOf(caller), ...event })
      throw thrown
    }
    const user = userFrom(name, headersDistinct[`${PREFIX}group`] ?? [])
    const target = targetNamespace(url.replace(/\?.*$/s, ''), accountOfCaller({ name })?.namespace ?? null)
    const { via, from, name: by } = caller
    const rights = confined(userPermissions(state(), user, { target, nowMs: clock.wallMs() }), target)
    return { ...rights, name, via, from, impersonation: { by, groups: user.groups } }
  }

/** Parses the `Impersonate-Uid` and `Impersonate-Extra-*` headers. Only SelfSubjectReview uses them. */
export const sentIdentity = (
  headers: Readonly<Record<string, string>>,
): { readonly uid?: string; readonly extra?: Readonly<Record<string, readonly string[]>> } => {
  const uid = headers[`${PREFIX}uid`]
  const extra = Object.entries(headers)
    .filter(([name]) => name.startsWith(EXTRA))
    .map(([name, value]) => [decoded(name.slice(EXTRA.length)), value.split(', ')] as const)
  return { ...omitUndefined({ uid }), ...omitUnset({ extra: Object.fromEntries(extra) }) }
}
