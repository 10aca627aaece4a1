/** A large dependency graph of Chronos jobs. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { clientOf } from '../api-client.ts'

const LEVELS = 10
const WIDTH = 100
const END_MS = 300_000
const ALL = Array.from({ length: WIDTH }, (_, at) => at)
/** Each job depends on three jobs of the previous level, at these offsets. */
const STEPS = [0, 1, 37]
const FAILING_ONCE = ['job-2-7', 'job-5-0']

let cluster: LocalCluster
test.before(async () => {
  cluster = await LocalCluster.start(3)
})
test.after(() => cluster?.stop())

const nameOf = (level: number, at: number): string => `job-${level}-${at % WIDTH}`

test('1,000 jobs in ten levels run in dependency order, and failed jobs are retried', async () => {
  const client = await clientOf(cluster)
  const send = async (method: string, path: string, document?: object): Promise<void> => {
    const { status, text } = await client.send(method, `/v1/scheduler/${path}`, document)
    assert.is(status, 204, `${method} ${path}: ${text}`)
  }
  const log = join(cluster.directory, 'order.txt')
  const commandOf = (name: string): string =>
    FAILING_ONCE.includes(name)
      ? `if test -f ${log}.${name}; then echo ${name} >> ${log}; else touch ${log}.${name}; exit 1; fi`
      : `echo ${name} >> ${log}`
  const size = { cpus: 0.001, mem: 1 }
  await send('POST', 'iso8601', {
    name: 'begin',
    command: 'true',
    schedule: 'R1/2200-01-01T00:00:00Z/P1D',
    ...size,
  })
  for (let level = 0; level < LEVELS; level++)
    await Promise.all(
      ALL.map(at => {
        const name = nameOf(level, at)
        const parents = level === 0 ? ['begin'] : STEPS.map(step => nameOf(level - 1, at + step))
        return send('POST', 'dependency', { name, command: commandOf(name), parents, ...size })
      }),
    )
  await send('PUT', 'job/begin')
  const ended = (): readonly string[] => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : [])
  await until('all jobs to finish', END_MS, () =>
    Promise.resolve(ended().length >= LEVELS * WIDTH ? true : null),
  )

  const order = new Map(ended().map((name, at) => [name, at]))
  assert.is(order.size, LEVELS * WIDTH, 'every job ran')
  assert.is(ended().length, LEVELS * WIDTH, 'every job succeeded exactly once')
  for (let level = 1; level < LEVELS; level++)
    for (const at of ALL)
      for (const step of STEPS) {
        const [own, parent] = [nameOf(level, at), nameOf(level - 1, at + step)]
        assert.ok(order.get(own)! > order.get(parent)!, `${own} runs after ${parent}`)
      }
  for (const name of FAILING_ONCE) assert.ok(existsSync(`${log}.${name}`), `${name} failed first`)
})

test.run()
