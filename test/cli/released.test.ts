/** The current daemon starts from a data directory that the first released version wrote. */
import { cpSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../harness/local-cluster.ts'

const FIXTURE = new URL('../contract/storage/fixtures/released/', import.meta.url)
const RELEASED = fileURLToPath(new URL('data/', FIXTURE))
const meaning: { cluster: { createdAtMs: number }; tokens: { id: string }[] } = JSON.parse(
  readFileSync(new URL('meaning.json', FIXTURE), 'utf8'),
)
/** The daemon's clock starts shortly after the recording, because tokens are deleted a week after they have ended. */
const STARTS_AT_MS = meaning.cluster.createdAtMs + 10 * 60_000
const SHIFT_CLOCK = `const { now } = Date; Date.now = () => now() + ${STARTS_AT_MS - Date.now()}`

const test = suite<{ cluster: LocalCluster }>('released')

test.before(async context => {
  const preload = `--import=data:text/javascript,${encodeURIComponent(SHIFT_CLOCK)}`
  process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} ${preload}`
  context.cluster = LocalCluster.create()
  cpSync(RELEASED, context.cluster.prepare().directory, { recursive: true })
  await context.cluster.launch(1)
})
test.after(({ cluster }) => cluster.stop())

test('a data directory of the first release keeps its workloads, nodes, tokens and audit trail', async ({
  cluster,
}) => {
  const ash = cluster.node(0)
  const names = async (...args: readonly string[]): Promise<readonly string[]> => {
    const done = await cluster.tutti(ash, [...args, '-q'])
    assert.is(done.code, 0, done.stderr)
    return done.stdout.trim().split('\n').sort()
  }
  const workloads = ['agent', 'asleep', 'broken', 'nowhere', 'prod/shop', 'sums', 'web']
  assert.equal(await names('jobs'), workloads)
  assert.equal(await names('nodes'), ['ash', 'birch'])
  assert.equal(await names('token', 'ls'), meaning.tokens.map(({ id }) => id).sort())
  const trail = await cluster.tutti(ash, ['audit'])
  assert.match(trail.stdout, /node\/Drain +node\/birch/)
  const run = await cluster.tutti(ash, ['run', '--name', 'fresh', '--', 'sleep', '1000'])
  assert.is(run.code, 0, run.stderr)
})

test.run()
