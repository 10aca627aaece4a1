/** Backups, recovery from a lost quorum, and readmission of members that lost their log. */
import type { NodeId } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { Caller } from '../../../peers/caller.ts'
import { nameOfNode } from '../../requests/names.ts'
import {
  ADMIN,
  CLUSTER_VIEWER,
  type OperationDeps,
  operation,
  readForWrite,
  recordAuditEvent,
  WRITE_TIMEOUT_MS,
  type Written,
} from '../operation.ts'
import { createBackup, createReadmission } from './backup.ts'
import { readmit } from './readmission.ts'
import { checkRecovery, findSurvivors } from './survivors.ts'

export type Recovered = Written & {
  readonly term: number
  /** The path of the copy of the node's previous log, or null if it had none. */
  readonly backupPath: string | null
}

export const recoveryOperations = (deps: OperationDeps) => {
  const { consensus, gateway, node, log, clock } = deps
  return {
    /** Streams the whole state, which includes the cluster's private key. */
    backUp: operation('take backups', { ...ADMIN, grant: 'secrets' }, async call => {
      const state = await readForWrite(deps, call)
      recordAuditEvent(deps, call, { action: 'backup', target: 'cluster' })
      return createBackup(state, gateway.status(), node, clock)
    }),
    survivors: operation('list surviving nodes', CLUSTER_VIEWER, call => findSurvivors(deps, call)),
    /** Forces a new cluster configuration from this node's log, after a permanent loss of quorum. */
    recover: operation('recover the cluster', ADMIN, async (call): Promise<Recovered> => {
      checkLocal(call.caller)
      checkRecovery(node.name, await findSurvivors(deps, call))
      log.warn('the cluster is recovered from this node', { by: call.caller.name })
      const { index, term, keptIn } = await consensus.recover()
      recordAuditEvent(deps, call, { action: 'recover', target: 'cluster' })
      const { timeoutMs = WRITE_TIMEOUT_MS } = call
      // Waits until the cluster accepts writes. If that times out, `tutti raft` shows why.
      await consensus.barrier({ timeoutMs }).catch(() => undefined)
      return { index, changed: true, term, backupPath: keptIn }
    }),
    /** Called by the member that lost its log, on its own behalf. */
    readmit: operation('readmit members', ADMIN, async (call, { member }: { readonly member: unknown }) => {
      if (typeof member !== 'string' || call.caller.via !== member)
        throw new Failure('E_FORBIDDEN', {
          message: 'only a member itself may ask to be readmitted',
          why: 'the request must come over a connection authenticated with its key',
          try: 'on that machine: tutti repair',
        })
      await readmit(consensus, member as NodeId)
      const target = `node/${nameOfNode(gateway.state(), member)}`
      recordAuditEvent(deps, call, { action: 'readmission', target })
      log.warn('a member that lost its log is readmitted', { member })
      return createReadmission(gateway.state(), gateway.status(), node, clock)
    }),
  }
}

/**
 * Requires a caller on this node's unix socket. A request that another member forwards for its own local admin is
 * rejected.
 */
const checkLocal = ({ name }: Caller): void => {
  if (name === 'local') return
  throw new Failure('E_FORBIDDEN', {
    message: 'only the local admin of a node may recover a cluster',
    why: 'unreachable nodes are removed, so an operator must check those machines first',
    try: 'on a node, over its unix socket: tutti recover',
  })
}
