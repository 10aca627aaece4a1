/**
 * Encryption at rest for secrets. A value is encrypted before it enters the Raft log, so the log, snapshots and backups
 * hold only ciphertext. The cluster's encryption keys are stored once per member, sealed to that member's identity
 * (`key-ring.ts`).
 *
 * The vault encrypts secrets, and reads the data of both secrets and plain configs. It also distributes the keys to
 * members that lack them: the leader does this, or another member while the leader has no copy itself.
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

/** A config as it is stored in the replicated state, with its name. */
export type NamedConfig = Config & { readonly name: string }

export type Vault = {
  /**
   * Encrypts the values. `name` is the config's name including its namespace, and the values can be decrypted only
   * under that name.
   */
  seal(name: string, data: Readonly<Record<string, Uint8Array>>): Promise<Record<string, string>>
  /**
   * Returns the plaintext values by key. Throws E_CONFLICT while this node lacks the encryption key, and E_DISK_DAMAGED
   * for a tampered value.
   */
  open(config: NamedConfig): Promise<ReadonlyMap<string, Uint8Array>>
  /**
   * Generates a key that decrypts the secrets in backups, for an operator to store. It replaces the previous recovery
   * key.
   */
  createRecoveryKey(by: Author): Promise<string>
  /**
   * Uses the recovery key to give the members of a restored cluster the encryption keys. Throws E_INVALID, or E_AUTH
   * for a wrong key.
   */
  unlock(recoveryKey: string, by: Author): Promise<void>
}

export type VaultDeps = KeyRingDeps & {
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe' | 'status'>
  readonly log: Log
}

export type RunningVault = Vault & { stop(): void }

/** The prefix lets secret scanners find a leaked key. */
const RECOVERY_PREFIX = 'tuttikey_'
const RETRY_MS = 1_000

export const createVault = (deps: VaultDeps): RunningVault => {
  const ring = new KeyRing(deps)
  const stopSharing = shareWithMembers(deps, ring)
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
          message: 'the encryption key has just changed',
          try: 'run the command again',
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
          message: 'this recovery key does not decrypt the secrets of this cluster',
          why: 'a newer one was created before the backup was taken, or it belongs to another cluster',
        })
      await ring.share(keys, { before: keys[0].id, by })
    },
    stop: stopSharing,
  }
}

const opened = (value: string, entry: Parameters<typeof openValue>[1], keys: readonly Key[]): Uint8Array => {
  const id = keyIdOf(value)
  const key = keys.find(known => known.id === id)
  const bytes = key === undefined ? null : openValue(value, entry, key)
  if (bytes !== null) return bytes
  throw new Failure('E_DISK_DAMAGED', {
    message: `the value ${entry.key} of the secret ${entry.name} cannot be decrypted`,
    why:
      key === undefined
        ? 'its encryption key is no longer available'
        : 'it was changed, or written for another secret',
    try: `tutti secret set ${entry.name}, with the value`,
  })
}

/** Distributes the keys whenever a member lacks them. Returns a function that stops this. */
const shareWithMembers = ({ self, consensus, clock, log }: VaultDeps, ring: KeyRing): (() => void) => {
  let isSharing = false
  let isStopped = false
  const share = async (): Promise<void> => {
    const keys = await ring.own()
    if (keys === null) throw new Error('this node cannot decrypt its copy of the keys')
    if (!isStopped) await ring.share(keys, { before: keys[0].id })
  }
  const check = (): void => {
    if (isSharing || isStopped) return
    const state = consensus.state()
    if (membersWithoutKeys(state).length === 0 || !isDistributor(state, self, consensus.status().leader))
      return
    isSharing = true
    const again = (): void => {
      isSharing = false
      check()
    }
    share().then(again, (thrown: unknown) => {
      log.warn('failed to share the encryption key', { error: messageOf(thrown) })
      clock.after(RETRY_MS, again)
    })
  }
  const unsubscribe = consensus.subscribe(check)
  return () => {
    isStopped = true
    unsubscribe()
  }
}

/**
 * Whether this node distributes the keys. The leader does if it has them, or else the live member with the lowest id
 * that has them.
 */
const isDistributor = ({ cluster, nodes }: State, self: NodeId, leader: string | null): boolean => {
  const has = (id: string | null): boolean =>
    id !== null && nodes.get(id as NodeId)?.sealedKeys?.key === cluster?.secretKey
  if (!has(self)) return false
  if (leader === self || has(leader)) return leader === self
  return ![...nodes.values()].some(({ id, state }) => id < self && state === 'alive' && has(id))
}
