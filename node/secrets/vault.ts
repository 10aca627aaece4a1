/**
 * Encrypts the values of secrets for the log, and reads the data of all configs. One member also gives the keys to members without them:
 * the leader, or another one while the leader has no copy itself.
 */
import {
  type Author,
  type Config,
  membersWithoutKeys,
  type NodeId,
  type State,
} from '../../scheduler/index.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { KeyRing, type KeyRingDeps, keysFrom } from './key-ring.ts'
import { KEY_BYTES, type Key, keyIdOf, NONCE_BYTES, openValue, sealValue } from './sealed-value.ts'

/** As the object in the state has it. */
export type NamedConfig = Config & { readonly name: string }

export type Vault = {
  /** The values for the log. `name`: of the config, with its namespace: the values can be read only there. */
  seal(name: string, data: Readonly<Record<string, Uint8Array>>): Promise<Record<string, string>>
  /** The values by their keys. Throws Failure: E_CONFLICT while this node has no key for secrets, E_DISK_DAMAGED for a value that was changed. */
  open(config: NamedConfig): Promise<ReadonlyMap<string, Uint8Array>>
  /** A key that opens the secrets of backups, for a person to keep. It replaces the one before. */
  createRecoveryKey(by: Author): Promise<string>
  /** Gives the members of a restored cluster the keys. Throws E_INVALID, or E_AUTH for another key. */
  unlock(recoveryKey: string, by: Author): Promise<void>
}

export type VaultDeps = KeyRingDeps & {
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe' | 'status'>
  readonly log: Log
}

export type RunningVault = Vault & { stop(): void }

/** Easy to find for programs that search texts for secrets. */
const RECOVERY_PREFIX = 'tuttikey_'
const RETRY_MS = 1_000

export const createVault = (deps: VaultDeps): RunningVault => {
  const ring = new KeyRing(deps)
  const endSharing = shareWithMembers(deps, ring)
  return {
    async seal(name, data) {
      const [key] = await ring.forWriting()
      return Object.fromEntries(
        Object.entries(data).map(([field, value]) => [
          field,
          sealValue(value, { name, key: field }, key, deps.keys.randomBytes(NONCE_BYTES)),
        ]),
      )
    },
    async open(config) {
      const values = Object.entries(config.data)
      if (config.secret !== true || values.length === 0)
        return new Map(values.map(([field, value]) => [field, Buffer.from(value, 'base64')]))
      const known = (await ring.own()) ?? []
      const isComplete = values.every(([, value]) => known.some(({ id }) => id === keyIdOf(value)))
      const keys = isComplete ? known : await ring.newest()
      return new Map(
        values.map(([field, value]) => [field, opened(value, { name: config.name, key: field }, keys)]),
      )
    },
    async createRecoveryKey(by) {
      const keys = await ring.forWriting()
      const { id, secret } = await deps.keys.createRecoveryKey()
      if (!(await ring.share(keys, { before: keys[0].id, recoveryId: id, by })))
        throw new Failure('E_CONFLICT', {
          message: 'the key of secrets has just changed',
          try: 'the same again',
        })
      return `${RECOVERY_PREFIX}${Buffer.from(secret).toString('base64url')}`
    },
    async unlock(text, by) {
      const { cluster } = deps.consensus.state()
      const secret = Buffer.from(text.trim().slice(RECOVERY_PREFIX.length), 'base64url')
      if (!text.startsWith(RECOVERY_PREFIX) || secret.byteLength !== KEY_BYTES)
        throw new Failure('E_INVALID', `a recovery key begins with ${RECOVERY_PREFIX} and has 52 characters`)
      const sealed = Buffer.from(cluster?.recoveryKey?.text ?? '', 'base64')
      const bytes = await deps.keys.openWith(secret, sealed)
      const keys = bytes === null ? null : keysFrom(bytes)
      if (keys === null)
        throw new Failure('E_AUTH', {
          message: 'this recovery key does not open the secrets of this cluster',
          why: 'a newer one was made before the backup was taken, or it belongs to another cluster',
        })
      await ring.share(keys, { before: keys[0].id, by })
    },
    stop: endSharing,
  }
}

const opened = (value: string, place: Parameters<typeof openValue>[1], keys: readonly Key[]): Uint8Array => {
  const id = keyIdOf(value)
  const key = keys.find(known => known.id === id)
  const bytes = key === undefined ? null : openValue(value, place, key)
  if (bytes !== null) return bytes
  throw new Failure('E_DISK_DAMAGED', {
    message: `the value ${place.key} of the secret ${place.name} cannot be decrypted`,
    why:
      key === undefined ? 'its key is not known any more' : 'it was changed, or written for another secret',
    try: `tutti secret set ${place.name}, with the value`,
  })
}

/** The returned function ends it. */
const shareWithMembers = ({ self, consensus, clock, log }: VaultDeps, ring: KeyRing): (() => void) => {
  let isSharing = false
  let isOver = false
  const share = async (): Promise<void> => {
    const keys = await ring.own()
    if (keys === null) throw new Error('the copy of this node cannot be read')
    if (!isOver) await ring.share(keys, { before: keys[0].id })
  }
  const check = (): void => {
    if (isSharing || isOver) return
    const state = consensus.state()
    if (membersWithoutKeys(state).length === 0 || !isToShare(state, self, consensus.status().leader)) return
    isSharing = true
    const again = (): void => {
      isSharing = false
      check()
    }
    share().then(again, (thrown: unknown) => {
      log.warn('key of secrets not shared yet', { error: messageOf(thrown) })
      clock.after(RETRY_MS, again)
    })
  }
  const unsubscribe = consensus.subscribe(check)
  return () => {
    isOver = true
    unsubscribe()
  }
}

/** The leader, if it has the keys. Else the living member with the lowest id that has them. */
const isToShare = ({ cluster, nodes }: State, self: NodeId, leader: string | null): boolean => {
  const has = (id: string | null): boolean =>
    id !== null && nodes.get(id as NodeId)?.sealedKeys?.key === cluster?.secretKey
  if (!has(self)) return false
  if (leader === self || has(leader)) return leader === self
  return ![...nodes.values()].some(({ id, state }) => id < self && state === 'alive' && has(id))
}
