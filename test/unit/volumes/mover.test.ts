/** Moves of volumes between two nodes whose disks are directories: one valid copy is left, whatever goes wrong. */

import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Clock } from '../../../node/async/clock.ts'
import type { Consensus } from '../../../node/consensus/consensus.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { AnswerVolume } from '../../../node/peers/answer-volume.ts'
import type { PeerApi } from '../../../node/peers/peer-api.ts'
import { createVolumeStore } from '../../../node/runtime/process/volumes.ts'
import { openCopies } from '../../../node/volumes/copies.ts'
import { startVolumeMover } from '../../../node/volumes/mover.ts'
import { createAnswerVolume } from '../../../node/volumes/responder.ts'
import type { Command, NodeId, ObjectSpec, State } from '../../../scheduler/index.ts'
import { objectTable } from '../../harness/objects.ts'
import { until } from '../../harness/run-command.ts'

const ASH = 'ash' as NodeId
const BIRCH = 'birch' as NodeId
const WITHIN_MS = 20_000

class Nodes {
  readonly directory = mkdtempSync(join(tmpdir(), 'tutti-mover-'))
  readonly #objects = objectTable()
  readonly #answers = new Map<string, AnswerVolume>()
  readonly #timers = new Set<() => void>()
  readonly #stops: (() => void)[] = []
  #nowMs = 0
  /** The connection breaks off after so many messages. */
  messagesMax = Number.POSITIVE_INFINITY

  readonly #clock = {
    monotonicMs: () => this.#nowMs,
    wallMs: () => this.#nowMs,
    after: (_: number, act: () => void) => {
      this.#timers.add(act)
      return () => this.#timers.delete(act)
    },
  } as Clock

  /** All see the same state. */
  readonly consensus = {
    state: () =>
      ({
        objects: this.#objects,
        pods: new Map(),
        nodes: new Map([ASH, BIRCH].map(id => [id, { id, name: id, state: 'alive' }])),
      }) as unknown as State,
    barrier: async () => 1,
    submit: async (command: Command) => {
      assert.ok(command.type === 'object/Put' && command.spec.type === 'volume', 'a volume is written')
      if (command.type === 'object/Put') this.put(command.spec)
      return { ok: true, index: 1 }
    },
  } as unknown as Consensus

  put(spec: object): void {
    this.#objects.set('volume/data', {
      spec: { type: 'volume', name: 'data', ...spec } as ObjectSpec,
      createdIndex: 1,
      modifiedIndex: 1,
    })
  }

  get spec(): unknown {
    return (this.#objects.get('volume/data') as { spec: unknown }).spec
  }

  async start(self: NodeId): Promise<void> {
    const directory = join(this.directory, self)
    mkdirSync(directory, { recursive: true })
    const store = createVolumeStore(directory)
    const copies = await openCopies(directory)
    const { consensus } = this
    const answer = createAnswerVolume({
      self,
      store,
      copies,
      state: () => consensus.state(),
      refresh: async () => undefined,
    })
    this.#answers.set(self, answer)
    const peers = { volume: (...asked) => this.#ask(self, ...asked) } as Pick<PeerApi, 'volume'>
    this.#stops.push(
      startVolumeMover({ self, store, copies, consensus, peers, clock: this.#clock, log: silentLog }),
    )
  }

  async *#ask(from: NodeId, ...[peer, call, signal]: Parameters<PeerApi['volume']>) {
    let count = 0
    for await (const answer of this.#answers.get(peer.id)?.({ type: 'volume', ...call }, from, signal) ??
      []) {
      if (count++ >= this.messagesMax) throw new Failure('E_UNREACHABLE', 'the connection broke off')
      yield answer
    }
  }

  filesOn(node: NodeId, volume = 'data'): readonly string[] {
    const folder = join(this.directory, node, 'volumes', volume)
    return existsSync(folder) ? readdirSync(folder) : []
  }

  write(node: NodeId, file: string, volume = 'data'): void {
    const folder = join(this.directory, node, 'volumes', volume)
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, file), file)
  }

  /** All timers fire until it holds; time passes. */
  async until(what: string, isSo: () => boolean): Promise<void> {
    await until(what, WITHIN_MS, async () => {
      this.pass()
      return isSo() ? true : null
    })
  }

  pass(): void {
    this.#nowMs += 31_000
    for (const act of [...this.#timers]) {
      this.#timers.delete(act)
      act()
    }
  }

  stop(): void {
    for (const stop of this.#stops) stop()
    rmSync(this.directory, { recursive: true, force: true })
  }
}

const story = suite<{ nodes: Nodes }>('moves of volumes')
story.before.each(async context => {
  context.nodes = new Nodes()
  context.nodes.write(ASH, 'table')
  context.nodes.put({ node: ASH })
  for (const id of [ASH, BIRCH]) await context.nodes.start(id)
})
story.after.each(({ nodes }) => nodes.stop())

story('the state names the new node once it has the files, and then the old ones go', async ({ nodes }) => {
  nodes.put({ node: ASH, movingTo: BIRCH, labels: { of: 'db' } })
  await nodes.until('the move', () => nodes.filesOn(ASH).length === 0)
  assert.equal(nodes.spec, { type: 'volume', name: 'data', node: BIRCH, labels: { of: 'db' } })
  assert.equal(nodes.filesOn(BIRCH), ['table'])
  nodes.put({ node: BIRCH, movingTo: ASH })
  await nodes.until('the way back', () => nodes.filesOn(BIRCH).length === 0)
  assert.equal(nodes.filesOn(ASH), ['table'])
})

story(
  'a volume without a name goes when the state has it no more, and one with a name stays',
  async ({ nodes }) => {
    const unnamed = 'ab'.repeat(32)
    for (const volume of [unnamed, 'other']) nodes.write(BIRCH, 'file', volume)
    await nodes.start(BIRCH)
    await nodes.until('the removal', () => nodes.filesOn(BIRCH, unnamed).length === 0)
    assert.equal(nodes.filesOn(BIRCH, 'other'), ['file'])
  },
)

story('a connection that breaks off changes nothing, and the move begins again', async ({ nodes }) => {
  nodes.messagesMax = 1
  nodes.put({ node: ASH, movingTo: BIRCH })
  for (let round = 0; round < 5; round++) {
    nodes.pass()
    await new Promise(done => setTimeout(done, 30))
  }
  assert.equal([nodes.filesOn(ASH), nodes.filesOn(BIRCH)], [['table'], []])
  nodes.messagesMax = Number.POSITIVE_INFINITY
  await nodes.until('the move', () => nodes.filesOn(ASH).length === 0)
  assert.equal(nodes.filesOn(BIRCH), ['table'])
})

story('a state of long ago lets no node delete the newer files', async ({ nodes }) => {
  nodes.put({ node: ASH, movingTo: BIRCH })
  await nodes.until('the move', () => nodes.filesOn(ASH).length === 0)
  nodes.write(BIRCH, 'newer')
  // A backup of before the move was restored.
  nodes.put({ node: ASH })
  for (let round = 0; round < 5; round++) {
    nodes.pass()
    await new Promise(done => setTimeout(done, 30))
  }
  assert.equal(nodes.filesOn(BIRCH), ['newer', 'table'])
})

story('files go only to the node that the state names', async ({ nodes }) => {
  nodes.put({ node: ASH })
  const { signal } = new AbortController()
  const answer = createAnswerVolume({
    self: ASH,
    store: createVolumeStore(join(nodes.directory, ASH)),
    copies: await openCopies(join(nodes.directory, ASH)),
    state: () => nodes.consensus.state(),
    refresh: async () => undefined,
  })
  const ask = async (action: 'read' | 'remove') => {
    for await (const told of answer({ type: 'volume', action, name: 'data' }, BIRCH, signal)) return told
    return null
  }
  const refusal = await ask('read').catch(thrown => thrown)
  assert.is(refusal.code, 'E_CONFLICT')
  assert.equal(await ask('remove'), { type: 'volume', isDone: false, digest: null, history: [] })
  assert.equal(nodes.filesOn(ASH), ['table'])
})

story.run()
