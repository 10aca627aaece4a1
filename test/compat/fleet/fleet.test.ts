/** The requests of fleetctl, in its order and with its patience. With FLEETCTL=PATH, the program itself. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { socketPath } from '../../../node/files/paths.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { type Asked, ask, runClient } from './client.ts'

const PATIENCE_MS = 30_000
const program = process.env.FLEETCTL
const records = JSON.parse(readFileSync(join(import.meta.dirname, 'requests.json'), 'utf8')) as Readonly<
  Record<string, readonly Asked[]>
>

let cluster: LocalCluster
let socket = ''
test.before(async () => {
  cluster = await LocalCluster.start(3)
  socket = socketPath(cluster.node(0).directory)
})
test.after(() => cluster?.stop())

if (program !== undefined)
  test('fleetctl does its work', async () => {
    await runClient(program, { socket, directory: cluster.directory })
  })
else
  for (const [command, questions] of Object.entries(records))
    test(`fleetctl ${command}`, async () => {
      for (const { answer, ...question } of questions)
        await until(
          `${question.method} ${question.path}: ${JSON.stringify(answer)}`,
          PATIENCE_MS,
          async () => {
            const { answer: now } = await ask(socket, question)
            // It asks again only for what it waits for.
            if (question.method !== 'GET') assert.equal(now, answer, `${question.method} ${question.path}`)
            return now.status === answer.status && now.states === answer.states ? true : null
          },
        )
    })

test.run()
