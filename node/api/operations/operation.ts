/**
 * The common form of operations. Dialects call them to read or change the cluster, and only translate. An operation declares
 * its role and permission, checks them, keeps the rules that protect the cluster, and returns a typed result.
 */

import type { State } from '../../../scheduler/index.ts'
import type { ConnectivityReport } from '../../peers/connectivity-message.ts'
import type { PeerApi } from '../../peers/peer-api.ts'
import type { ApiDeps } from '../deps.ts'
import type { Consistency } from '../gateway/consistency.ts'
import type { Gateway, UntimedCommand, Write } from '../gateway/gateway.ts'
import { shortId } from '../gateway/transaction.ts'
import type { Logins } from '../logins/logins.ts'
import { type Access, checkCaller } from '../requests/access.ts'
import type { RequestCounts } from '../requests/counts.ts'
import { type ApiRequest, authorOf } from '../requests/request.ts'

/** Any request is a call. A dialect may add the optional fields. */
export type Call = Pick<ApiRequest, 'caller' | 'requestId' | 'signal'> & {
  /** How long a write may wait for the leader. Absent: WRITE_TIMEOUT_MS. */
  readonly timeoutMs?: number
  /** Of the state on which a decision is based. Absent: `linear`. */
  readonly consistency?: Consistency
}

export type Operation<Input, Result> = {
  /** The route needs it too, so that the server checks it before it reads the body. */
  readonly access: Access
  /** Throws Failure: E_FORBIDDEN, or the refusal of the operation or the state machine. */
  run(call: Call, input: Input): Promise<Result>
}

/** `action` completes "may not …". */
export const operation = <Input, Result>(
  action: string,
  access: Access,
  act: (call: Call, input: Input) => Result | Promise<Result>,
): Operation<Input, Result> => ({
  access,
  async run(call, input) {
    checkCaller(call.caller, action, access)
    return act(call, input)
  },
})

export const VIEWER = { role: 'viewer', scope: 'namespace' } as const satisfies Access
export const OPERATOR = { role: 'operator', scope: 'namespace' } as const satisfies Access
export const CLUSTER_VIEWER = { role: 'viewer', scope: 'cluster' } as const satisfies Access
export const CLUSTER_OPERATOR = { role: 'operator', scope: 'cluster' } as const satisfies Access
export const ADMIN = { role: 'admin', scope: 'cluster' } as const satisfies Access

export type OperationDeps = ApiDeps & {
  readonly gateway: Gateway
  readonly peers: PeerApi
  /** How this node reaches the others. */
  survey(): Promise<ConnectivityReport>
  readonly logins: Logins
  /** Of this node, since its start. */
  requestCounts(): RequestCounts
}

export type Written = {
  /** Of the write's entry in the log. */
  readonly index: number
  /** False: there was nothing to change. */
  readonly changed: boolean
}

export const WRITE_TIMEOUT_MS = 10_000

/** With the request's id, in the name of its caller. */
export const writeOf = ({ caller, requestId, timeoutMs = WRITE_TIMEOUT_MS }: Call): Write => ({
  by: authorOf(caller),
  requestId: shortId(requestId),
  timeoutMs,
})

/** Resolves with the log index. */
export const submit = (
  { gateway }: Pick<OperationDeps, 'gateway'>,
  call: Call,
  intent: UntimedCommand,
): Promise<number> => gateway.submit(intent, writeOf(call))

/** All writes of `act` become one log entry, see `Gateway`. */
export const transaction = <Result>(
  { gateway }: { readonly gateway: Pick<Gateway, 'transaction'> },
  call: Call,
  act: () => Promise<Result>,
): Promise<{ readonly index: number; readonly result: Result }> => gateway.transaction(writeOf(call), act)

/** For a write that depends on the present state. */
export const readForWrite = (
  { gateway }: Pick<OperationDeps, 'gateway'>,
  { consistency = 'linear', timeoutMs = WRITE_TIMEOUT_MS }: Call,
): Promise<State> => gateway.read(consistency, timeoutMs)

/** Records an action that is no command in the log. */
export const recordAuditEvent = (
  { note }: Pick<OperationDeps, 'note'>,
  { caller }: Call,
  {
    action,
    target,
    detail = '',
  }: { readonly action: string; readonly target: string; readonly detail?: string },
): void => {
  const { who, from } = authorOf(caller)
  note({ trail: 'done', who, from, action, target, detail, outcome: 'ok' })
}
