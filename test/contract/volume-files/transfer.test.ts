/** A pull makes a side equal to a peer's files, and a peer reads only what it is allowed to. */
import { spawnSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { conflict, Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { generateIdentity } from '../../../node/transport/identity.ts'
import { createLibp2pTransport } from '../../../node/transport/libp2p.ts'
import { buildRsync } from '../../../node/volumes/files/rsync.ts'
import {
  type AuthorizeRead,
  FILES_SERVICE,
  type PullOptions,
  type ReadRequest,
} from '../../../node/volumes/files/volume-files.ts'
import { ATTR, PYTHON_3, RSYNC } from '../../harness/prerequisites/catalog.ts'
import { need, needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { failureFrom } from '../runtime-suite.ts'
import { mesh, withRecording } from '../transport/world.ts'
import {
  cleanUp,
  describeFiles,
  fillVolume,
  MAPPER,
  MIB,
  makeDirectory,
  mountDirectory,
  never,
  onCleanUp,
  openFiles,
  sh,
  startWriter,
  writeMapped,
} from './world.ts'

needRoot()
for (const prerequisite of [RSYNC, ATTR]) need<unknown>(prerequisite)
const purpose = { type: 'copy', epoch: 3 }

test.after.each(cleanUp)

const startTransport = async () => {
  const { privateKey } = await generateIdentity()
  const transport = withRecording(
    await createLibp2pTransport({ privateKey, listen: '127.0.0.1:0', clock: systemClock(), log: silentLog }),
  )
  await transport.start()
  onCleanUp(() => transport.stop())
  return transport
}

const twoNodes = async ({
  authorize = async () => undefined,
  directory = makeDirectory(),
}: {
  readonly authorize?: AuthorizeRead
  readonly directory?: string
} = {}) => {
  const [ash, oak] = [await startTransport(), await startTransport()]
  const [source, target] = [openFiles({ authorize }), openFiles({ transport: oak, directory })]
  ash.onOpen(source.accept, FILES_SERVICE)
  await mesh(ash, oak)
  const from = { id: ash.self, name: 'ash' }
  const pull = (options: Partial<PullOptions> = {}, name = 'data') =>
    target.pull(name, { from, source: { type: 'live' }, purpose, into: 'copy', signal: never, ...options })
  return {
    source,
    target,
    from,
    pull,
    targetId: oak.self,
    live: await source.live('data'),
    side: await target.side('data', 'copy'),
  }
}

test('a pull preserves everything, and the next one sends only differences', async () => {
  const { pull, live, side } = await twoNodes()
  fillVolume(live)
  const first = await pull()
  assert.is(describeFiles(side), describeFiles(live))
  assert.ok(statSync(join(side, 'sparse')).blocks * 512 < MIB, 'holes stay holes')
  assert.ok(first.receivedBytes > 3 * MIB && first.totalBytes > 19 * MIB, JSON.stringify(first))
  sh(
    live,
    `echo patch 1<> sub/large; echo SMALL > sub/small; touch -d @1500000000 sub/small; rm first link; echo parted > first`,
  )
  const second = await pull({ isUrgent: true })
  assert.is(describeFiles(side), describeFiles(live))
  assert.ok(second.receivedBytes < MIB / 10, JSON.stringify(second))
})

test('what a basis has is not sent again, and what it has wrong is', async () => {
  const { target, pull, live, side } = await twoNodes()
  const outside = makeDirectory()
  sh(live, `ln -s ${outside} sub`)
  await pull()
  sh(live, `rm sub; mkdir sub; head -c ${3 * MIB} /dev/urandom > sub/large; touch -d @1500000000 sub/large`)
  await pull({ into: 'basis' })
  const basis = await target.side('data', 'basis')
  const before = describeFiles(basis)
  sh(live, 'echo patch 1<> sub/large; touch -d @1500000000 sub/large')
  const { receivedBytes } = await pull({ basis: 'basis' })
  assert.is(describeFiles(side), describeFiles(live))
  assert.ok(receivedBytes < MIB / 10, `${receivedBytes} bytes were sent`)
  assert.is(describeFiles(basis), before)
  assert.is(sh(outside, 'ls'), '', 'no symlink of the side is followed')
})

test('a write through mmap is pulled, from the live files and from a capture', async () => {
  const { source, target, from, pull, live, side } = await twoNodes()
  sh(live, 'truncate -s 2M mapped')
  const writer = await startWriter(live, [need(PYTHON_3), '-c', MAPPER])
  source.running.push(writer)
  await pull()
  await writeMapped(writer, 'b')
  await pull()
  assert.is(sh(side, 'head -c 1 mapped'), 'b')
  for (const letter of ['c', 'd']) {
    await writeMapped(writer, letter)
    const { id, release } = await target.captureOn(from, ['data'], { purpose, signal: never })
    await writeMapped(writer, 'x')
    await pull({ source: { type: 'capture', id } })
    assert.is(sh(side, 'head -c 1 mapped'), letter)
    const other = await failureFrom(pull({ source: { type: 'capture', id } }, 'other'))
    assert.is(other.code, 'E_NOT_FOUND', 'the capture opens no other volume')
    await release()
  }
})

test('a pull fails if the permission is missing at its start or at its end', async () => {
  const requests: ReadRequest[] = []
  const authorize: AuthorizeRead = async request => {
    if (requests.push(request) !== 2) throw conflict('the volume has another owner')
  }
  const { pull, live, side, targetId } = await twoNodes({ authorize })
  sh(live, 'echo data > file')
  assert.is((await failureFrom(pull())).message, 'the volume has another owner')
  assert.is(sh(side, 'ls'), '')
  assert.equal(requests, [{ from: targetId, names: ['data'], source: 'live', purpose }])
  assert.is((await failureFrom(pull())).message, 'the volume has another owner')
})

test('a timeout on the peer is not reported as an unreachable node', async () => {
  const { target, from } = await twoNodes({
    authorize: () => Promise.reject(new Failure('E_TIMEOUT', 'too slow')),
  })
  const { code, message } = await failureFrom(target.captureOn(from, ['data'], { purpose, signal: never }))
  assert.equal([code, message], ['E_TIMEOUT', 'too slow'])
})

test('an interrupted pull fails, and the next one completes the side', async () => {
  const { source, pull, live, side } = await twoNodes()
  sh(live, `head -c ${8 * MIB} /dev/urandom > large`)
  const cancelled = new AbortController()
  const midway = (act: () => void) => (bytes: number) => void (bytes > MIB && act())
  const progress = midway(() => cancelled.abort(conflict('cancelled')))
  assert.is((await failureFrom(pull({ signal: cancelled.signal, progress }))).message, 'cancelled')
  await pull()
  assert.is(describeFiles(side), describeFiles(live))
  sh(live, `head -c ${8 * MIB} /dev/urandom > large`)
  assert.is((await failureFrom(pull({ progress: midway(source.stop) }))).code, 'E_UNREACHABLE')
})

test('a pull that would fill the disk fails before it writes', async () => {
  const { pull, live, side } = await twoNodes({
    directory: mountDirectory('mount -t tmpfs -o size=2m tmpfs'),
  })
  sh(live, `head -c ${3 * MIB} /dev/urandom > large`)
  assert.is((await failureFrom(pull())).code, 'E_DISK_FULL')
  assert.is(sh(side, 'ls'), '')
})

test('rsync cannot follow a symlink out of a volume', () => {
  const root = makeDirectory()
  sh(
    root,
    `mkdir from to other; echo private > other/file; echo own > from/file; ln -s ${root}/other from/link`,
  )
  const [program = '', ...args] = buildRsync(['--recursive', '--copy-links'], {
    from: join(root, 'from'),
    to: join(root, 'to'),
  })
  spawnSync(program, args)
  assert.is(sh(root, 'find to -type f'), 'to/file\n')
})

test.run()
