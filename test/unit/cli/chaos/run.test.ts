/** `tutti chaos run` against a fake node. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Checker } from '../../../../cli/chaos/checker.ts'
import { seededRandom } from '../../../../cli/chaos/random.ts'
import { buildSchedule } from '../../../../cli/chaos/schedule.ts'
import { tutti } from '../../../harness/fake-terminal.ts'

/** Starts a fake node. Its cluster also has a node that was dead before the run. */
const startNode = async (
  onFault: (() => void) | 'refuse',
  others: readonly string[] = [],
): Promise<Server> => {
  const written: string[] = []
  const server = createServer((request, response) => {
    const { port } = server.address() as AddressInfo
    const { method = '', url = '', headers } = request
    const what = `${method} ${new URL(url, 'http://node').pathname.replace('/tutti/v1/', '')}`
    const id = String(headers['tutti-request-id'])
    const labels = { chaos: 'allowed' }
    const responses: Readonly<Record<string, () => unknown>> = {
      'GET status': () => ({ term: 1, leader: 'ash', hasQuorum: true, nodes: { alive: 1, total: 2 } }),
      'GET nodes': () => ({
        items: [
          { name: 'ash', state: 'alive', labels, apiAddress: `127.0.0.1:${port}` },
          ...others.map(name => ({ name, state: 'alive', labels, apiAddress: `127.0.0.1:${port}` })),
          { name: 'birch', state: 'dead', labels, apiAddress: null },
        ],
      }),
      'GET workloads': () => ({ items: [] }),
      'GET audit': () => ({
        type: 'record',
        text: JSON.stringify({ requestId: written.at(-1), outcome: 'ok' }),
      }),
      'POST tokens': () => ({ token: 'secret' }),
      'POST configs': () => written.push(id) && { index: written.length },
      'POST chaos': () => {
        if (onFault === 'refuse') response.statusCode = 409
        else onFault()
        return onFault === 'refuse'
          ? { error: { code: 'E_CONFLICT', message: 'ash is broken already' } }
          : { message: 'done' }
      },
    }
    request.resume().on('end', () => response.end(`${JSON.stringify(responses[what]?.() ?? {})}\n`))
  })
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  return server
}

test('an interrupted run prints its report at once', async () => {
  const interruption = new AbortController()
  const server = await startNode(() => setTimeout(() => interruption.abort(), 300))
  const { port } = server.address() as AddressInfo
  try {
    const startedMs = performance.now()
    const { code, out } = await tutti(
      '',
      ['chaos', 'run', '--for', '1m', '--connect', `http://127.0.0.1:${port}`],
      {
        signal: interruption.signal,
      },
    )
    assert.is(code, 130)
    assert.ok(performance.now() - startedMs < 20_000, 'it does not wait for the end of the minute')
    assert.match(out, /^1 faults/)
    assert.not.match(out, /not all nodes have recovered/, 'a node that was already dead is ignored')
  } finally {
    server.closeAllConnections()
    server.close()
  }
})

test('a run in which no fault was injected fails', async () => {
  const server = await startNode('refuse')
  const { port } = server.address() as AddressInfo
  try {
    const args = ['chaos', 'run', '--for', '1s', '--connect', `http://127.0.0.1:${port}`]
    const { code, out, err } = await tutti('', args)
    assert.is(code, 8, err)
    assert.match(out, /^0 faults, 1 skipped/)
    assert.match(err, /skipped, ash is broken already/)
  } finally {
    server.closeAllConnections()
    server.close()
  }
})

test('a flag of another fault is rejected', async () => {
  const { code, err } = await tutti('', ['chaos', 'break', 'kill', 'ash', '--from', 'birch'])
  assert.is(code, 2)
  assert.match(err, /kill does not accept --from/)
})

test('a run is rejected when several nodes advertise a loopback API address', async () => {
  const server = await startNode(() => undefined, ['cedar'])
  const { port } = server.address() as AddressInfo
  try {
    const { code, err } = await tutti('', ['chaos', 'run', '--connect', `http://127.0.0.1:${port}`])
    assert.is(code, 2, err)
    assert.match(err, /the API of ash, cedar is not reachable from other machines/)
  } finally {
    server.closeAllConnections()
    server.close()
  }
})

test('invalid flags are rejected before any fault is injected', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-chaos-'))
  const refusalOf = async (...flags: string[]) => {
    const { code, err } = await tutti(join(folder, 'none.sock'), ['chaos', 'run', ...flags])
    assert.is(code, 2, err)
    return err
  }
  try {
    assert.match(await refusalOf('--every', '0s'), /--every/)
    assert.match(await refusalOf('--load', 'web'), /--load/)
    assert.match(await refusalOf('--report', join(folder, 'missing', 'report.json')), /cannot be written/)
    assert.not.ok(existsSync(join(folder, 'missing')))
  } finally {
    rmSync(folder, { recursive: true })
  }
})

test('no fault is longer than nodes allow', () => {
  const planned = buildSchedule({ forMs: 36_000_000, everyMs: 7_200_000, faults: ['pause'] }, seededRandom(1))
  assert.equal(
    planned.map(({ request }) => request.forMs),
    Array(5).fill(600_000),
  )
})

test('early writes are not reported lost after newer ones have displaced them from the audit trail', () => {
  const checker = new Checker(0)
  for (const id of ['displaced', 'never there', 'kept', 'gone again', 'newest']) checker.write(id, true, 1)
  checker.recorded(new Set(['displaced', 'gone again']))
  assert.equal(checker.verdict(new Set(['kept', 'newest']), 2).writes.lost, ['never there', 'gone again'])
})

test.run()
