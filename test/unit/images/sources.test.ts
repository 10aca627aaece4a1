import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { createCopyOf } from '../../../node/images/sources.ts'
import type { PeerApi } from '../../../node/peers/peer-api.ts'
import type { Node, NodeId } from '../../../scheduler/index.ts'
import { nodeFacts } from '../../harness/api/world.ts'
import { objectTable } from '../../harness/objects.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const node = (name: string, changes: Partial<Node> = {}): Node =>
  ({ ...nodeFacts(name), state: 'alive', runtime: 'docker', ...changes }) as Node

type Held = 'idle' | 'busy' | 'away' | 'none'

const fleet = (held: Record<string, Held>, nodes = Object.keys(held).map(name => node(name))) => {
  const clock = virtualClock(0)
  const queried: string[] = []
  const image: PeerApi['image'] = async ({ name }, { isWanted }) => {
    queried.push(isWanted ? `${name}!` : name)
    if (held[name] === 'away') throw new Failure('E_UNREACHABLE', 'away')
    const id = held[name] === 'none' ? null : 'sha256:1'
    const platform = name === 'arm' ? 'linux/arm64' : 'linux/amd64'
    return { id, bytes: 1, platform, isBusy: held[name] === 'busy', archive: (async function* () {})() }
  }
  const copyOf = createCopyOf({
    self: 'peer-me' as NodeId,
    state: () => ({
      nodes: new Map([node('me'), ...nodes].map(each => [each.id, each])),
      pods: new Map(),
      podsByNode: new Map(),
      objects: objectTable(),
    }),
    peers: { image },
    clock,
    random: () => 0,
  })
  const take = (digest: string | null, waits = false) =>
    copyOf(
      { image: 'web:1', digest, platform: 'linux/amd64' },
      { signal: new AbortController().signal, waits },
    )
  return { held, queried, clock, take }
}

test('an image is copied from a node that has it and is not busy', async () => {
  const { take, queried } = fleet({ ash: 'none', birch: 'busy', cedar: 'away', elm: 'idle' })
  const copy = await take('sha256:d')
  assert.is(copy !== null && copy !== 'busy' && copy.from, 'elm')
  assert.equal(queried, ['ash', 'birch', 'cedar', 'elm', 'elm!'])
  assert.is(await fleet({ ash: 'none', cedar: 'away' }).take(null), null)
  assert.is(await fleet({ ash: 'busy' }).take(null), 'busy')
  assert.is(
    await fleet({ arm: 'idle' }).take('sha256:d'),
    null,
    'an image for another platform is not copied, even with the same digest',
  )
})

test('a node that requires a copy waits until a source is no longer busy', async () => {
  const { take, held, clock } = fleet({ ash: 'busy' })
  const copy = take(null, true)
  await new Promise(setImmediate)
  held.ash = 'idle'
  clock.advance(2_000)
  assert.is.not(await copy, 'busy')
})

test('only live nodes with a container runtime are queried, and fewer if a registry has the image', async () => {
  const odd = [node('dead', { state: 'dead' }), node('commands', { runtime: 'process' })]
  const { take, queried } = fleet({}, odd)
  assert.equal([await take(null), queried], [null, []])
  const many = fleet(Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`n${at}`, 'none'] as const)))
  await many.take('sha256:d')
  assert.is(many.queried.length, 8)
  await many.take(null)
  assert.is(many.queried.length, 8 + 64)
})

test.run()
