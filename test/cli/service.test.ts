/** Runs the package's unit file as systemd would: the daemon restarts, and its pods keep running. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Client } from '../../cli/client/client.ts'
import { killOrphans } from '../../cli/demo/orphans.ts'
import { Service } from '../harness/machine/service.ts'
import { until } from '../harness/run-command.ts'

const fileOf = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url))
const WITHIN_MS = 30_000

test('pods keep running while the systemd service restarts', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-service-'))
  symlinkSync(fileOf('cli/bin.mjs'), join(directory, 'tutti'))
  const data = join(directory, 'data')
  const service = new Service(readFileSync(fileOf('node/systemd/tutti.service'), 'utf8'), data, {
    PATH: `${directory}:${dirname(process.execPath)}:${process.env.PATH}`,
    TUTTI_DATA: data,
    TUTTI_START: '--listen 127.0.77.1:7701 --api off --runtime process',
  })
  const target = { addresses: [`unix:${join(data, 'tutti.sock')}`], token: null }
  const client = () => new Client({ target, node: null, signal: AbortSignal.timeout(WITHIN_MS) })
  const isReady = async () => ((await client().status()).hasQuorum ? true : null)
  const isUp = () => until('the node to respond', WITHIN_MS, () => isReady().catch(() => null))
  const podOf = () =>
    until('the pod to run', WITHIN_MS, async () => {
      const [pod] = await client().pods()
      return pod?.state === 'running' ? pod : null
    })
  try {
    service.start()
    await isUp()
    const container = { command: ['sleep', '1000'] }
    await client().apply({ spec: { name: 'web', pod: { containers: [container] } } })
    const before = await podOf()
    assert.is(await service.stop(), 0)
    assert.ok(service.members().length > 0, 'the pod outlives the daemon')
    service.start()
    await isUp()
    const after = await podOf()
    assert.equal([after.id, after.restarts], [before.id, 0])
    assert.equal(after.containers, before.containers)
  } finally {
    await service.stop()
    await killOrphans(directory)
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  }
})

test.run()
