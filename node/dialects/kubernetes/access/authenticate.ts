/** Authenticates service account tokens, and resolves the account's permissions for the request. */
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
import { accountRow, boundPermissions, confined, userOf } from './permissions.ts'

const DEFAULT_ACCOUNT = 'default'
const OWN_PATH = /^\/apis?\//
const NAMESPACE = /^\/apis?\/.*?\/namespaces\/([^/]+)\/./

/**
 * Returns the namespace in the path of a Kubernetes request, or null if it has none. Requests to other APIs target
 * `own`, the account's namespace.
 */
export const targetNamespace = (path: string, own: string | null): string | null =>
  OWN_PATH.test(path) ? (NAMESPACE.exec(path)?.[1] ?? null) : own

/** Returns the reason why the token is invalid, or null if it is valid. */
const validateClaims = (state: State, claims: AccountClaims, nowMs: number): string | null => {
  const { namespace, account, uid, pod, audiences, expiresAtMs } = claims
  const name = `the token of the service account ${namespace}/${account}`
  if (!audiences.includes(TOKEN_ISSUER)) return `${name} is for ${audiences.join(', ')}`
  if (expiresAtMs !== undefined && expiresAtMs <= nowMs) return `${name} has expired`
  const row = accountRow(state, claims)
  if (row === null && account !== DEFAULT_ACCOUNT) return `${name} is not valid: the account does not exist`
  if (uid !== undefined && row !== null && uidOf(state, row, 'serviceaccounts') !== uid)
    return `${name} is not valid: it was issued for an earlier account with this name`
  if (pod === undefined) return null
  const owner = state.pods.get(pod.uid as PodId)
  return owner === undefined || isEnded(owner.state) ? `${name} is not valid: its pod has terminated` : null
}

export const accountAuthenticator =
  (state: () => State, clock: Pick<Clock, 'wallMs'>): Authenticate =>
  ({ token, path, address }) => {
    const { cluster } = state()
    if (cluster === null || !isAccountToken(token)) return null
    const claims = readAccountToken(cluster, token)
    const why = claims === null ? 'the token is not valid' : validateClaims(state(), claims, clock.wallMs())
    if (claims === null || why !== null)
      throw new Failure('E_AUTH', {
        message: why ?? '',
        why: 'a service account token is valid until it expires, or its pod or account is deleted',
        try: 'kubectl create token ACCOUNT',
      })
    const target = targetNamespace(path, claims.namespace)
    return {
      ...confined(boundPermissions(state(), userOf(claims), target), target ?? claims.namespace),
      name: accountUserName(claims),
      via: null,
      from: address,
    }
  }
