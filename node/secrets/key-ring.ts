/**
 * The keys of secrets as this node has them. The log has a copy for each member, which only that member can read. So restarts and
 * recoveries keep the keys, and the log decides when two nodes create one at the same time.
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

/** Newest first. Earlier ones read what they have encrypted. */
export type Keys = readonly [Key, ...Key[]]

export type KeyRingDeps = {
  readonly self: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe'>
  readonly keys: NodeKeys
  readonly clock: Clock
}

export type Sharing = {
  /** The newest key so far; null: there is none. */
  readonly before: string | null
  /** The id of a new recovery key. Absent: the present one stays. */
  readonly recoveryId?: string
  readonly by?: Author
}

/** Sealing a copy takes about half a millisecond. The others get theirs with the next entry. */
const COPIES_MAX = 64
/** A node that has just joined gets its copy within this time, if any member has one. */
const WAIT_MS = 5_000
const SUBMIT_MS = 10_000
/** Another try is needed only when several nodes create a key at the same time. */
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

  /** By this node's copy, which may lack the newest key for a moment. Null: it has none. */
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

  /** With the newest key. Waits for the copy of a node that has just joined. Throws E_CONFLICT. */
  async newest(): Promise<Keys> {
    const keys = (await this.#newestCopy()) ? await this.own() : null
    if (keys !== null) return keys
    throw new Failure('E_CONFLICT', {
      message: 'this node cannot read the secrets of its cluster',
      why: 'no member that runs has given it their key, as after a restore from a backup on a new machine',
      try: 'tutti secret unlock, with the recovery key',
    })
  }

  /** For new values. Creates a key when there is none, or when a node that had it has left. */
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

  /** Gives members their copies: at most COPIES_MAX, this node first. False: another node was faster. */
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

  /** False: it has not come in time. */
  #newestCopy(): Promise<boolean> {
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

/** A new key is also sealed to the recovery key that a person has. */
const staleRecoveryId = (cluster: Cluster | null, key: string): string | undefined =>
  cluster?.secretKey === key ? undefined : cluster?.recoveryKey?.id

const membersOf = ({ nodes }: State): readonly NodeId[] =>
  [...nodes.values()].filter(node => node.state !== 'left').map(node => node.id)
