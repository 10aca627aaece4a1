/** Finds the service account behind a token, and what it may do with the request. */
import { isEnded, type PodId, type State } from '../../../../scheduler/index.ts'
import type { Authenticate } from '../../../api/logins/auth.ts'
import type { Clock } from '../../../async/clock.ts'
import {
  type AccountClaims,
  accountUserName,
  isAccountToken,
  readAccountToken,
  TOKEN_ISSUER,
} from '../../../ca/account-token.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { uidOf } from '../core/row-metadata.ts'
import { accountRow, boundRights, confined, userOf } from './permissions.ts'

const USUAL = 'default'
const OWN_PATH = /^\/apis?\//
const NAMESPACE = /^\/apis?\/.*?\/namespaces\/([^/]+)\/./

/** The namespace that a request of this API names. Requests of other APIs mean the account's own. */
export const askedIn = (path: string, own: string | null): string | null =>
  OWN_PATH.test(path) ? (NAMESPACE.exec(path)?.[1] ?? null) : own

/** Null: it is valid. */
const whyInvalid = (state: State, claims: AccountClaims, nowMs: number): string | null => {
  const { namespace, account, uid, pod, audiences, expiresAtMs } = claims
  const name = `the token of the service account ${namespace}/${account}`
  if (!audiences.includes(TOKEN_ISSUER)) return `${name} is for ${audiences.join(', ')}`
  if (expiresAtMs !== undefined && expiresAtMs <= nowMs) return `${name} has expired`
  const row = accountRow(state, claims)
  if (row === null && account !== USUAL) return `${name} is not valid: there is no such account`
  if (uid !== undefined && row !== null && uidOf(state, row, 'serviceaccounts') !== uid)
    return `${name} is not valid: it is of an earlier account with this name`
  if (pod === undefined) return null
  const owner = state.pods.get(pod.uid as PodId)
  return owner === undefined || isEnded(owner.state) ? `${name} has ended with its pod` : null
}

export const accountAuthenticator =
  (state: () => State, clock: Pick<Clock, 'wallMs'>): Authenticate =>
  ({ token, path, address }) => {
    const { cluster } = state()
    if (cluster === null || !isAccountToken(token)) return null
    const claims = readAccountToken(cluster, token)
    const why = claims === null ? 'the token is not valid' : whyInvalid(state(), claims, clock.wallMs())
    if (claims === null || why !== null)
      throw new Failure('E_AUTH', {
        message: why ?? '',
        why: 'tokens of service accounts end with their pod, their account or their time',
        try: 'kubectl create token ACCOUNT',
      })
    const asked = askedIn(path, claims.namespace)
    return {
      ...confined(boundRights(state(), userOf(claims), asked), asked ?? claims.namespace),
      name: accountUserName(claims),
      via: null,
      from: address,
    }
  }
