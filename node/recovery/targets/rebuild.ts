/**
 * Rebuilds a cluster whose machines are all destroyed. Before its first node starts, the backup's state is advanced by
 * ordinary commands: the old nodes leave, which frees their names; this node joins; the recovery key gives it the keys
 * of the secrets; and a record lists the volumes that `volume-restores.ts` must bring back.
 */
import assert from 'node:assert'
import { randomUUID } from 'node:crypto'
import {
  apply,
  type Command,
  digestOf,
  type NodeId,
  type Outcome,
  protocolLevel,
  type State,
  snapshotOf,
  VOLUME_KIND,
} from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { NODES_TARGET, putRecord, RESTORE_KIND, TARGET_KIND } from '../../backups/records.ts'
import { sealRecoveryKey, sealTarget } from '../../backups/sealing.ts'
import { type AwaitedVolume, listAwaitedVolumes } from '../../backups/state-health.ts'
import { createDataDirectory } from '../../data-directory/node-record.ts'
import { Failure } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { encode } from '../../encoding/codec.ts'
import { createVault, type VaultDeps } from '../../secrets/vault.ts'
import { loadIdentity } from '../../transport/identity.ts'
import { createNodeKeys } from '../../transport/node-keys.ts'
import { decodeBackup } from '../backup-file.ts'
import { checkNodeName, checkUnused, createAdmission, restoreInto, tokenCommand } from '../restore.ts'
import type { FetchedBackup } from './fetch-backup.ts'

export type Rebuild = {
  readonly fetched: FetchedBackup
  readonly recoveryKey: string
  readonly directory: string
  readonly name: string
  readonly isReadOnly: boolean
  readonly clock: Clock
  readonly log: Log
}

export type Rebuilt = {
  readonly clusterName: string
  readonly takenAtMs: number
  /** `hasBackup` is as of the backup of the state. */
  readonly volumes: readonly (AwaitedVolume & { readonly hasBackup: boolean })[]
}

type Untimed<Each = Command> = Each extends Command ? Omit<Each, 'atMs'> : never

/** Outlasts every lease: the user has declared that the old machines are gone. */
const SILENT_MS = 2 ** 40
/** A directory that held the built-in target's repositories becomes a target with this name. */
const RESTORED_TARGET = 'restored'

/** Throws Failure. In that case at most an identity key was created. */
export const rebuildCluster = async (rebuild: Rebuild): Promise<Rebuilt> => {
  const { fetched, directory, name, clock, log } = rebuild
  const { header, restored: state } = decodeBackup(fetched.settings.url, fetched.file)
  checkNodeName(name)
  checkUnused(directory)
  createDataDirectory(directory)
  await advance(state, await loadIdentity(directory), rebuild)
  const data = encode(snapshotOf(state))
  const advanced = { ...header, index: state.index, digest: digestOf(state), bytes: data.byteLength }
  const backup = { header: advanced, state: data, restored: state }
  await restoreInto({ directory, backup, name, nameOfMachine: name, nowMs: clock.wallMs(), log })
  const volumes = listAwaitedVolumes(state).map(volume => ({
    ...volume,
    hasBackup: VOLUME_KIND.get(state, volume.name)?.status?.backup?.last !== undefined,
  }))
  return { clusterName: header.clusterName, takenAtMs: header.takenAtMs, volumes }
}

const advance = async (
  state: State,
  identity: Awaited<ReturnType<typeof loadIdentity>>,
  { fetched, recoveryKey, name, isReadOnly, clock, log }: Rebuild,
): Promise<void> => {
  const self = identity.peerId as NodeId
  const atMs = clock.wallMs()
  const submit = (command: Command): Outcome =>
    apply(state, { requestId: randomUUID(), command }, { index: state.index + 1, term: state.term })
  const commit = (command: Untimed): void => {
    const outcome = submit({ ...command, atMs } as Command)
    if (!outcome.ok) throw new Failure(outcome.refusal.code, outcome.refusal.message)
  }

  const members = [...state.nodes.values()].filter(node => node.state !== 'left')
  const nodes = {
    ...Object.fromEntries(
      listAwaitedVolumes(state).map(each => [VOLUME_KIND.get(state, each.name)!.spec.node, each.node]),
    ),
    ...Object.fromEntries(members.map(node => [node.id, node.name])),
  }
  // The node replaces these properties when it starts. It counts as dead until then, so that it gets no pods.
  const { address, peerAddress, portRange, version } = members[0]!
  const node = {
    ...{ id: self, name, address, peerAddress, portRange, version, protocol: protocolLevel(state) },
    ...{ apiAddress: null, labels: {}, capacity: { cpuMillis: 0, memoryBytes: 0 }, runtime: 'fake' as const },
  }
  for (const { id } of members) {
    commit({ type: 'node/Leave', id })
    commit({ type: 'node/Fence', id, sinceMs: atMs, silentMs: SILENT_MS })
  }
  const admission = createAdmission()
  commit(tokenCommand(admission, atMs))
  commit({ type: 'node/Join', node, ...admission })
  commit({ type: 'node/Verdict', id: self, state: 'dead', reason: 'it has not started yet' })

  const consensus: VaultDeps['consensus'] = {
    state: () => state,
    submit: async command => submit(command),
    subscribe: () => () => undefined,
    status: () => assert.fail('the vault reads the status only in a subscription'),
  }
  const vault = createVault({ self, consensus, keys: createNodeKeys(identity), clock, log })
  await vault.unlock(recoveryKey, { who: 'local', from: null })
  const target = fetched.target === NODES_TARGET ? RESTORED_TARGET : fetched.target
  commit(await sealRecoveryKey(vault, state.cluster!.recoveryKey!.id, recoveryKey))
  commit(putRecord(TARGET_KIND, target, await sealTarget(vault, target, fetched.settings)))
  const record = { atMs, target, nodes, errors: [], ...(isReadOnly ? { isReadOnly } : {}) }
  commit(putRecord(RESTORE_KIND, 'cluster', record))
}
