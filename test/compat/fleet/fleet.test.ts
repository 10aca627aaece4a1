/**
 * Replays the recorded requests of fleetctl in order, and polls as it does. With FLEETCTL=PATH, runs the real program
 * instead.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { socketPath } from '../../../node/files/paths.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { type RecordedRequest, runClient, send } from './client.ts'

const POLL_TIMEOUT_MS = 30_000
const program = process.env.FLEETCTL
const records = JSON.parse(readFileSync(join(import.meta.dirname, 'requests.json'), 'utf8')) as Readonly<
  Record<string, readonly RecordedRequest[]>
>

let cluster: LocalCluster
let socket = ''
test.before(async () => {
  cluster = await LocalCluster.start(3)
  socket = socketPath(cluster.node(0).directory)
})
test.after(() => cluster?.stop())

if (program !== undefined)
  test('every fleetctl command succeeds with the expected output', async () => {
    await runClient(program, { socket, directory: cluster.directory })
  })
else
  for (const [command, requests] of Object.entries(records))
    test(`fleetctl ${command}`, async () => {
      for (const { answer, ...sent } of requests)
        await until(`${sent.method} ${sent.path}: ${JSON.stringify(answer)}`, POLL_TIMEOUT_MS, async () => {
          const { answer: now } = await send(socket, sent)
          // fleetctl repeats only GET requests, so any other must match the first time.
          if (sent.method !== 'GET') assert.equal(now, answer, `${sent.method} ${sent.path}`)
          return now.status === answer.status && now.states === answer.states ? true : null
        })
    })

test.run()
