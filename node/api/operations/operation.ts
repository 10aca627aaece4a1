/**
 * The common form of operations, the API-independent layer that reads and changes the cluster.
 *
 * Dialects (the supported APIs) only translate requests, and then call an operation. The operation declares and checks
 * the role and permission that it requires, runs admission checks such as quotas and tenant isolation, submits its
 * commands through the gateway, and returns a typed result. So no API can bypass a rule that another API enforces.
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

/** The context of an operation. Every `ApiRequest` is a valid `Call`, and a dialect may add the optional fields. */
export type Call = Pick<ApiRequest, 'caller' | 'requestId' | 'signal'> & {
  /** How long a write may wait for the leader. Defaults to WRITE_TIMEOUT_MS. */
  readonly timeoutMs?: number
  /** The consistency of the read on which a write is based. Defaults to `linear`. */
  readonly consistency?: Consistency
}

export type Operation<Input, Result> = {
  /** The required access. Routes reuse it, so that the server can check it before it reads the body. */
  readonly access: Access
  /** Throws a Failure: E_FORBIDDEN, or a rejection by the operation or the state machine. */
  run(call: Call, input: Input): Promise<Result>
}

/** Defines an operation. `action` completes the error message "the role R may not …". */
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

/** Required for anything that can reach a node's files, devices or network. */
export const HOST_ACCESS = { ...OPERATOR, grant: 'host-mounts' } as const satisfies Access

export type OperationDeps = ApiDeps & {
  readonly gateway: Gateway
  readonly peers: PeerApi
  /** Probes this node's connectivity to the other nodes. */
  survey(): Promise<ConnectivityReport>
  readonly logins: Logins
  /** Returns this node's request metrics since it started. */
  requestCounts(): RequestCounts
}

export type Written = {
  /** The log index of the write. */
  readonly index: number
  /** False if there was nothing to change. */
  readonly changed: boolean
}

export const WRITE_TIMEOUT_MS = 10_000

/** Returns the write options for a call: its request id, its author and its timeout. */
export const writeOf = ({ caller, requestId, timeoutMs = WRITE_TIMEOUT_MS }: Call): Write => ({
  by: authorOf(caller),
  requestId: shortId(requestId),
  timeoutMs,
})

/** Submits a command, and resolves with its log index. */
export const submit = (
  { gateway }: Pick<OperationDeps, 'gateway'>,
  call: Call,
  intent: UntimedCommand,
): Promise<number> => gateway.submit(intent, writeOf(call))

/** Commits all writes of `act` as one log entry; see `Gateway.transaction`. */
export const transaction = <Result>(
  { gateway }: { readonly gateway: Pick<Gateway, 'transaction'> },
  call: Call,
  act: () => Promise<Result>,
): Promise<{ readonly index: number; readonly result: Result }> => gateway.transaction(writeOf(call), act)

/** Reads the state at the call's consistency, for a write that depends on it. */
export const readForWrite = (
  { gateway }: Pick<OperationDeps, 'gateway'>,
  { consistency = 'linear', timeoutMs = WRITE_TIMEOUT_MS }: Call,
): Promise<State> => gateway.read(consistency, timeoutMs)

/** Records an action that has no log command of its own in the audit trail. */
export const recordAuditEvent = (
  { note }: Pick<OperationDeps, 'note'>,
  { caller }: Call,
  { action, target, detail = '' }: AuditedAction,
): void => note({ trail: 'done', ...authorOf(caller), action, target, detail, outcome: 'ok' })

type AuditedAction = { readonly action: string; readonly target: string; readonly detail?: string }
