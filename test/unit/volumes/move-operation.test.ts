/** The operation behind `tutti volume move`: which commands it writes, and what it tells the user. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Call, OperationDeps } from '../../../node/api/operations/operation.ts'
import { transferOperations } from '../../../node/api/operations/volumes/transfers.ts'
import { VOLUME_KIND } from '../../../scheduler/index.ts'
import { id, World } from '../scheduler/fixtures.ts'

const CALL = {
  caller: { role: 'admin', name: 'root', namespace: null, grants: [] },
  requestId: 'r',
} as unknown as Call
const NAMES = ['data', 'wal']

const start = ({ protocol = 5, problem = null as string | null, options = {} } = {}) => {
  const world = new World()
  world.facts = { protocol }
  world.init('ash', 'birch')
  for (const name of NAMES)
    world.ok({
      type: 'object/Put',
      spec: { type: 'volume', name, node: id('ash'), ...options },
      checkIndex: 0,
    })
  const mounts = NAMES.map(volume => ({ path: `/${volume}`, source: { volume } }))
  world.apply({ name: 'db', count: 1 }, { mounts }).settle()
  const gateway = {
    read: async () => world.state,
    submit: async (command: Parameters<World['ok']>[0]) => world.ok(command).state.index,
    transaction: async (_: unknown, act: () => Promise<unknown>) => ({
      result: await act(),
      index: world.state.index,
    }),
  }
  const { move } = transferOperations({ gateway } as unknown as OperationDeps, async () => ({
    type: 'volumeOffer',
    problem,
    history: [],
  }))
  return {
    move: (to: string) => move.run(CALL, { name: 'data', to, isForced: false }),
    rows: () => NAMES.map(name => VOLUME_KIND.get(world.state, name)!),
  }
}

test("a move and its cancellation cover all of a pod's volumes, and stop no pod yet", async () => {
  const { move, rows } = start()
  assert.not.match((await move('birch')).message, 'warning')
  for (const { spec, status } of rows())
    assert.equal([status?.move?.to, spec.movingTo], [id('birch'), undefined])
  assert.is((await move('birch')).changed, false)
  await move('ash')
  for (const { status } of rows()) assert.is(status?.move, undefined)
})

test('a move warns about what a tar archive loses if a node lacks rsync', async () => {
  const { message } = await start({ problem: 'rsync is not installed' }).move('birch')
  assert.match(message, /warning: ash cannot use rsync \(rsync is not installed\).*extended attributes/)
})

test('with a member of an earlier version, the group moves without pre-copy, and with a warning', async () => {
  const { move, rows } = start({ protocol: 4 })
  assert.match((await move('birch')).message, /warning: .*earlier version/)
  for (const { spec, status } of rows()) assert.equal([spec.movingTo, status], [id('birch'), undefined])
})

test('a volume that mounts a host directory does not move without --force', async () => {
  const { move } = start({ options: { options: { type: 'none', o: 'bind', device: '/srv' } } })
  assert.match((await move('birch').catch(thrown => thrown)).hint, '--force')
})

test('a tmpfs volume has no files to lose, and moves without --force as in released versions', async () => {
  const { move } = start({ options: { options: { type: 'tmpfs', device: 'tmpfs' } } })
  assert.is((await move('birch')).changed, true)
})

test.run()
