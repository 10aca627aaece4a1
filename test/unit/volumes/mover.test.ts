/** Volume moves between two nodes whose disks are directories. One valid copy must remain after any failure. */

import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Clock } from '../../../node/async/clock.ts'
import type { Consensus } from '../../../node/consensus/consensus.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { PeerApi } from '../../../node/peers/peer-api.ts'
import type { VolumeHandler } from '../../../node/peers/volume-handler.ts'
import { createVolumeStore } from '../../../node/runtime/process/volumes.ts'
import { openCopies } from '../../../node/volumes/copies.ts'
import { createVolumeLocks } from '../../../node/volumes/locks.ts'
import { startVolumeMover } from '../../../node/volumes/mover.ts'
import { createVolumeHandler } from '../../../node/volumes/responder.ts'
import type { Command, NodeId, ObjectSpec, State } from '../../../scheduler/index.ts'
import { objectTable } from '../../harness/objects.ts'
import { until } from '../../harness/run-command.ts'

const ASH = 'ash' as NodeId
const BIRCH = 'birch' as NodeId
const WITHIN_MS = 20_000
const WITHOUT_REPLICATION = {
  refresh: async () => undefined,
  checkFiles: async () => undefined,
  answerOther: () => Promise.reject(new Failure('E_INVALID', 'unknown call')),
}

class Nodes {
  readonly directory = mkdtempSync(join(tmpdir(), 'tutti-mover-'))
  readonly #objects = objectTable()
  readonly #responders = new Map<string, VolumeHandler>()
  readonly #timers = new Set<() => void>()
  readonly #stops: (() => void)[] = []
  #nowMs = 0
  /** The connection fails after this many messages. */
  messagesMax = Number.POSITIVE_INFINITY

  readonly #clock = {
    monotonicMs: () => this.#nowMs,
    wallMs: () => this.#nowMs,
    after: (_: number, act: () => void) => {
      this.#timers.add(act)
      return () => this.#timers.delete(act)
    },
  } as Clock

  /** All nodes share one state. */
  readonly consensus = {
    state: () =>
      ({
        objects: this.#objects,
        pods: new Map(),
        nodes: new Map([ASH, BIRCH].map(id => [id, { id, name: id, state: 'alive' }])),
      }) as unknown as State,
    barrier: async () => 1,
    subscribe: () => () => undefined,
    submit: async (command: Command) => {
      assert.ok(
        command.type === 'object/Put' && command.spec.type === 'volume',
        'only volume objects are written',
      )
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
    const answer = createVolumeHandler({
      self,
      store,
      copies,
      state: () => consensus.state(),
      ...WITHOUT_REPLICATION,
    })
    this.#responders.set(self, answer)
    const peers = { volume: (...args) => this.#call(self, ...args) } as Pick<PeerApi, 'volume'>
    this.#stops.push(
      startVolumeMover({
        self,
        store,
        copies,
        consensus,
        peers,
        clock: this.#clock,
        log: silentLog,
        locks: createVolumeLocks(),
        receive: (_, byTar) => byTar(),
        hasDiverged: async () => false,
      }),
    )
  }

  async *#call(from: NodeId, ...[peer, call, signal]: Parameters<PeerApi['volume']>) {
    let count = 0
    for await (const answer of this.#responders.get(peer.id)?.({ type: 'volume', ...call }, from, signal) ??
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

  /** Advances the clock and fires all timers until the condition holds. */
  async until(what: string, condition: () => boolean): Promise<void> {
    await until(what, WITHIN_MS, async () => {
      this.pass()
      return condition() ? true : null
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

const test = suite<{ nodes: Nodes }>('volume moves')
test.before.each(async context => {
  context.nodes = new Nodes()
  context.nodes.write(ASH, 'table')
  context.nodes.put({ node: ASH })
  for (const id of [ASH, BIRCH]) await context.nodes.start(id)
})
test.after.each(({ nodes }) => nodes.stop())

test('a move updates the state once the target has the files, and then deletes the source files', async ({
  nodes,
}) => {
  nodes.put({ node: ASH, movingTo: BIRCH, labels: { of: 'db' } })
  await nodes.until('the move', () => nodes.filesOn(ASH).length === 0)
  assert.equal(nodes.spec, { type: 'volume', name: 'data', node: BIRCH, labels: { of: 'db' } })
  assert.equal(nodes.filesOn(BIRCH), ['table'])
  nodes.put({ node: BIRCH, movingTo: ASH })
  await nodes.until('the reverse move', () => nodes.filesOn(BIRCH).length === 0)
  assert.equal(nodes.filesOn(ASH), ['table'])
})

test('an anonymous volume is deleted once it is not in the state, and a named volume is retained', async ({
  nodes,
}) => {
  const anonymous = 'ab'.repeat(32)
  for (const volume of [anonymous, 'other']) nodes.write(BIRCH, 'file', volume)
  await nodes.start(BIRCH)
  await nodes.until('the removal', () => nodes.filesOn(BIRCH, anonymous).length === 0)
  assert.equal(nodes.filesOn(BIRCH, 'other'), ['file'])
})

test('an interrupted transfer changes nothing, and the move is retried', async ({ nodes }) => {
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

test('an outdated state does not make a node delete newer files', async ({ nodes }) => {
  nodes.put({ node: ASH, movingTo: BIRCH })
  await nodes.until('the move', () => nodes.filesOn(ASH).length === 0)
  nodes.write(BIRCH, 'newer')
  // Simulates restoring a backup from before the move.
  nodes.put({ node: ASH })
  for (let round = 0; round < 5; round++) {
    nodes.pass()
    await new Promise(done => setTimeout(done, 30))
  }
  assert.equal(nodes.filesOn(BIRCH), ['newer', 'table'])
})

test('a node neither sends nor removes a volume for a peer that the state does not name', async ({
  nodes,
}) => {
  nodes.put({ node: ASH })
  const { signal } = new AbortController()
  const answer = createVolumeHandler({
    self: ASH,
    store: createVolumeStore(join(nodes.directory, ASH)),
    copies: await openCopies(join(nodes.directory, ASH)),
    state: () => nodes.consensus.state(),
    ...WITHOUT_REPLICATION,
  })
  const request = async (action: 'read' | 'remove') => {
    for await (const reply of answer({ type: 'volume', action, name: 'data' }, BIRCH, signal)) return reply
    return null
  }
  const refusal = await request('read').catch(thrown => thrown)
  assert.is(refusal.code, 'E_CONFLICT')
  assert.equal(await request('remove'), { type: 'volume', isDone: false, digest: null, history: [] })
  assert.equal(nodes.filesOn(ASH), ['table'])
})

test.run()
