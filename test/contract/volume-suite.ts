/** The contract of `VolumeStore` in node/runtime/pod-sandbox.ts, as tests that run against every implementation. */

import { type Header, pack } from 'tar-stream'
import type { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { VolumeStore } from '../../node/runtime/pod-sandbox.ts'
import { failureFrom } from './runtime-suite.ts'

type Entry = Partial<Header> & { readonly name: string; readonly text?: string }

/** Yields a tar of these entries. If `hasEnd` is false, the stream is truncated and throws. */
export async function* tarOf(entries: readonly Entry[], hasEnd = true): AsyncGenerator<Uint8Array> {
  const tar = pack()
  for (const { text = '', ...header } of entries) tar.entry(header as Header, text)
  tar.finalize()
  const chunks: Buffer[] = []
  for await (const chunk of tar) chunks.push(chunk as Buffer)
  const whole = Buffer.concat(chunks)
  yield hasEnd ? whole : whole.subarray(0, 700)
  if (!hasEnd) throw new Error('the other node is gone')
}

const bytesOf = async (store: VolumeStore, name: string): Promise<Buffer> => {
  const chunks: Uint8Array[] = []
  for await (const chunk of store.read(name)) chunks.push(chunk)
  return Buffer.concat(chunks)
}

export const addVolumeTests = <T>(
  test: ReturnType<typeof suite<T>>,
  storeOf: (context: T) => VolumeStore | undefined,
): void => {
  const volumeTest = (rule: string, act: (volumes: VolumeStore) => Promise<void>) =>
    test(rule, async context => {
      const volumes = storeOf(context)
      assert.ok(volumes, 'the runtime has a volume store')
      if (volumes !== undefined) await act(volumes)
    })
  const names = async (store: VolumeStore) => (await store.list()).map(({ name }) => name).sort()

  volumeTest('volumes are listed, and create and remove are idempotent', async volumes => {
    for (const name of ['data', 'data', 'data-web.1']) await volumes.create(name)
    assert.equal(await names(volumes), ['data', 'data-web.1'])
    for (const name of ['data', 'data', 'data-web.1', 'never']) await volumes.remove(name)
    assert.equal(await names(volumes), [])
  })

  volumeTest('the files of a volume are exported and imported as tar', async volumes => {
    await volumes.create('first')
    const entries = [
      { name: 'folder', type: 'directory', mode: 0o750 },
      { name: 'folder/file', text: 'kept', mode: 0o640, uid: 999, gid: 998 },
      { name: 'link', type: 'symlink', linkname: '/usr/share/elsewhere' },
    ] as const
    await volumes.write('first', tarOf(entries))
    await volumes.write('second', volumes.read('first'))
    assert.ok((await bytesOf(volumes, 'second')).includes('kept'), 'the file is copied')
    assert.ok((await bytesOf(volumes, 'second')).includes('/usr/share/elsewhere'), 'the symlink is copied')
    for (const name of ['first', 'second']) await volumes.remove(name)
  })

  volumeTest('a tar that is truncated or escapes the volume changes nothing', async volumes => {
    await volumes.write('data', tarOf([{ name: 'file', text: 'of before' }]))
    for (const tar of [
      tarOf([{ name: 'file', text: 'new'.repeat(1_000) }], false),
      tarOf([{ name: '../../escaped', text: 'out' }]),
      tarOf([
        { name: 'out', type: 'symlink', linkname: '/tmp' },
        { name: 'out/tutti-escaped', text: 'out' },
      ]),
    ]) {
      await failureFrom(volumes.write('data', tar))
      assert.ok((await bytesOf(volumes, 'data')).includes('of before'), 'the old file remains')
    }
    await volumes.remove('data')
  })

  volumeTest('reading a missing volume fails with E_NOT_FOUND', async volumes => {
    assert.is((await failureFrom(bytesOf(volumes, 'never'))).code, 'E_NOT_FOUND')
  })
}
