/**
 * This node's access to the keys that encrypt secrets (envelope encryption). The replicated state has one copy of the
 * keys per member, sealed to that member's identity key. So the keys survive restarts and recoveries, and Raft picks
 * the winner when two nodes create a key concurrently.
 */
import {
  type Author,
  type Cluster,
  type Command,
  membersWithoutKeys,
  type NodeId,
  type State,
} from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { NodeKeys } from './node-keys.ts'
import { KEY_BYTES, type Key, keyOf } from './sealed-value.ts'

/** The keys, newest first. Older keys are retained to decrypt older values. */
export type Keys = readonly [Key, ...Key[]]

export type KeyRingDeps = {
  readonly self: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe'>
  readonly keys: NodeKeys
  readonly clock: Clock
}

export type Sharing = {
  /** The id of the key that is expected to be the newest, for compare-and-swap. Null if there is none yet. */
  readonly before: string | null
  /** The id of a new recovery key. If absent, the current one stays. */
  readonly recoveryId?: string
  readonly by?: Author
}

/**
 * The most copies per Raft entry, since sealing one takes about 0.5 ms. The remaining members get theirs in the next
 * entry.
 */
const COPIES_MAX = 64
/** A node that has just joined gets its copy within this time, if any member has one. */
const WAIT_MS = 5_000
const SUBMIT_MS = 10_000
/** A retry is needed only when several nodes create a key concurrently. */
const TRIES_MAX = 3

export const keysFrom = (bytes: Uint8Array): Keys | null => {
  if (bytes.byteLength === 0 || bytes.byteLength % KEY_BYTES !== 0) return null
  const count = bytes.byteLength / KEY_BYTES
  const keys = Array.from({ length: count }, (_, position) =>
    keyOf(bytes.subarray(position * KEY_BYTES, (position + 1) * KEY_BYTES)),
  )
  return keys as unknown as Keys
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')

export class KeyRing {
  readonly #deps: KeyRingDeps
  #opened: { readonly text: string; readonly keys: Promise<Keys | null> } | null = null

  constructor(deps: KeyRingDeps) {
    this.#deps = deps
  }

  /** Decrypts this node's copy of the keys, which may briefly lack the newest key. Null if the node has no copy. */
  async own(): Promise<Keys | null> {
    const copy = this.#state().nodes.get(this.#deps.self)?.sealedKeys
    if (copy === undefined) return null
    if (this.#opened?.text !== copy.text) {
      const opened = this.#deps.keys
        .open(Buffer.from(copy.text, 'base64'))
        .then(bytes => (bytes === null ? null : keysFrom(bytes)))
      this.#opened = { text: copy.text, keys: opened }
    }
    return this.#opened.keys
  }

  /**
   * Returns the keys including the newest one. A node that has just joined waits for its copy. Throws E_CONFLICT on a
   * timeout.
   */
  async newest(): Promise<Keys> {
    const keys = (await this.#waitForNewest()) ? await this.own() : null
    if (keys !== null) return keys
    throw new Failure('E_CONFLICT', {
      message: 'this node cannot read the secrets of its cluster',
      why: 'no running member has shared the encryption key with it, as after a restore on a new machine',
      try: 'tutti secret unlock, with the recovery key',
    })
  }

  /**
   * Returns the keys for encrypting new values. Creates a key if there is none, and rotates it if a node that held it
   * has left.
   */
  async forWriting(): Promise<Keys> {
    for (let attempt = 1; attempt <= TRIES_MAX; attempt++) {
      const { cluster } = this.#state()
      const before = cluster?.secretKey ?? null
      if (before !== null && !cluster?.isSecretKeyOld) break
      const earlier = before === null ? [] : await this.newest()
      await this.share([keyOf(this.#deps.keys.randomBytes(KEY_BYTES)), ...earlier], { before })
    }
    return this.newest()
  }

  /**
   * Seals and commits copies for up to COPIES_MAX members, this node first. Returns false if another node changed the
   * key first.
   */
  async share(keys: Keys, { before, recoveryId, by }: Sharing): Promise<boolean> {
    const { self, consensus, clock } = this.#deps
    const state = this.#state()
    const [{ id: key }] = keys
    const bytes = Buffer.concat(keys.map(each => each.bytes))
    const seal = async (to: string): Promise<string> => base64(await this.#deps.keys.seal(to, bytes))
    const without = state.cluster?.secretKey === key ? membersWithoutKeys(state) : membersOf(state)
    const targets = [...without].sort((a, b) => Number(b === self) - Number(a === self)).slice(0, COPIES_MAX)
    const sealed: Record<NodeId, string> = {}
    for (const node of targets) sealed[node] = await seal(node)
    const id = recoveryId ?? staleRecoveryId(state.cluster, key)
    const command: Command = {
      type: 'cluster/ShareKeys',
      atMs: clock.wallMs(),
      key,
      before,
      sealed,
      ...(id === undefined ? {} : { recoveryKey: { id, text: await seal(id) } }),
    }
    const options = { timeoutMs: SUBMIT_MS, ...(by === undefined ? {} : { by }) }
    const outcome = await consensus.submit(command, options)
    if (outcome.ok) return true
    if (outcome.refusal.code === 'E_CONFLICT') return false
    throw new Failure(outcome.refusal.code, outcome.refusal.message, { facts: outcome.refusal.facts })
  }

  #state(): State {
    return this.#deps.consensus.state()
  }

  #hasNewest(): boolean {
    const { cluster, nodes } = this.#state()
    const own = nodes.get(this.#deps.self)?.sealedKeys
    return own !== undefined && own.key === cluster?.secretKey
  }

  /** Waits until this node's copy has the newest key. Resolves with false on a timeout. */
  #waitForNewest(): Promise<boolean> {
    const { consensus, clock } = this.#deps
    if (this.#hasNewest()) return Promise.resolve(true)
    return new Promise(resolve => {
      const end = (hasCopy: boolean): void => {
        cancel()
        unsubscribe()
        resolve(hasCopy)
      }
      const cancel = clock.after(WAIT_MS, () => end(false))
      const unsubscribe = consensus.subscribe(() => {
        if (this.#hasNewest()) end(true)
      })
    })
  }
}

/**
 * Returns the recovery key's id if `key` is new, because a new key must also be sealed to the operator's recovery key.
 */
const staleRecoveryId = (cluster: Cluster | null, key: string): string | undefined =>
  cluster?.secretKey === key ? undefined : cluster?.recoveryKey?.id

const membersOf = ({ nodes }: State): readonly NodeId[] =>
  [...nodes.values()].filter(node => node.state !== 'left').map(node => node.id)
