/** Tokens for clients and for joining nodes. Only the result of `create` has the secret. The log has its hash. */
import type { Grant, Role, State } from '../../../scheduler/index.ts'
import { conflict, type Failure, invalidField } from '../../diagnostics/errors.ts'
import { createToken } from '../../membership/token.ts'
import { ADMIN, type OperationDeps, operation, submit } from './operation.ts'

const TTL_MS_MIN = 1_000
const TTL_MS_MAX = 366 * 24 * 3_600_000
const USES_MAX = 10_000

export type NewToken = {
  readonly kind: 'join' | 'api'
  readonly role: Role
  /** Null: unlimited. */
  readonly uses: number | null
  readonly ttlMs: number
  /** Of the node that joins with it. */
  readonly labels: Readonly<Record<string, string>>
  /** Absent fields stay absent in the log. */
  readonly name?: string
  readonly namespace?: string
  readonly grants?: readonly Grant[]
}

export type CreatedToken = {
  readonly id: string
  /** With the secret. */
  readonly text: string
  readonly expiresAtMs: number
  /** The address of this node, to join it. Empty when this node is not in the state yet. */
  readonly joinAddress: string
}

export const tokenOperations = (deps: OperationDeps) => {
  const { gateway, clock, node } = deps
  return {
    create: operation('create tokens', ADMIN, async (call, wanted: NewToken): Promise<CreatedToken> => {
      checkToken(wanted)
      const state = gateway.state()
      const { ttlMs, ...fields } = wanted
      const { id, text, ...hashes } = createToken(clusterKeyOf(state))
      const secretHash = wanted.kind === 'join' ? hashes.joinHash : hashes.secretHash
      const expiresAtMs = clock.wallMs() + ttlMs
      await submit(deps, call, { type: 'token/Create', token: { ...fields, id, secretHash, expiresAtMs } })
      // This is a retry, and the token exists. Its secret was in the lost reply.
      if (gateway.state().tokens.get(id)?.secretHash !== secretHash) throw secretGone()
      const joinAddress = [...state.nodes.values()].find(known => known.id === node.id)?.peerAddress ?? ''
      return { id, text, expiresAtMs, joinAddress }
    }),
    /** Takes effect at once, for open connections too. */
    revoke: operation('revoke tokens', ADMIN, async (call, { id }: { readonly id: string }) => {
      const wasRevoked = gateway.state().tokens.get(id)?.revoked === true
      const index = await submit(deps, call, { type: 'token/Revoke', id })
      return { index, changed: !wasRevoked }
    }),
  }
}

const clusterKeyOf = ({ cluster }: State): string => {
  if (cluster !== null) return cluster.publicKey
  throw conflict({ message: 'this node belongs to no cluster yet', try: 'tutti status' })
}

const secretGone = (): Failure =>
  conflict({
    message: 'this request has created a token before',
    why: 'its secret was shown in the first reply, and is stored nowhere',
    try: 'tutti token create; revoke the lost one: tutti token ls',
  })

/** Throws E_INVALID for a combination that would promise more than it holds. */
const checkToken = ({ kind, role, uses, ttlMs, labels, namespace, grants }: NewToken): void => {
  const isApi = kind === 'api'
  if (isApi && Object.keys(labels).length > 0) throw invalidField('labels', 'only a join token gives labels')
  if (isApi && uses !== null)
    throw invalidField('uses', 'the uses of an api token are not counted: give it a short life instead')
  if (uses !== null) checkWhole('uses', uses, { min: 1, max: USES_MAX })
  checkWhole('ttlMs', ttlMs, { min: TTL_MS_MIN, max: TTL_MS_MAX })
  if (!isApi && (namespace !== undefined || grants !== undefined))
    throw invalidField(
      'kind',
      'a join token has no namespace and no grants: it admits a node and opens nothing',
    )
  if (namespace !== undefined && role === 'admin')
    throw invalidField(
      'namespace',
      'an admin makes tokens for the whole cluster, so a namespace would not hold it: choose operator',
    )
  if (grants !== undefined && grants.length > 0 && role !== 'operator')
    throw invalidField(
      'grants',
      role === 'admin' ? 'an admin has every permission' : 'a viewer only reads: choose operator',
    )
}

const checkWhole = (
  field: string,
  value: number,
  { min, max }: { readonly min: number; readonly max: number },
): void => {
  if (!(Number.isSafeInteger(value) && value >= min && value <= max))
    throw invalidField(field, `${field} must be a whole number from ${min} to ${max}`)
}
