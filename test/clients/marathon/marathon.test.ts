/** Unmodified Marathon and Chronos clients, against a cluster of three nodes. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { CHRONOS_PY, DCOS, MARATHON_JS, MARATHON_PY } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { run } from '../../harness/run-command.ts'

const FOLDER = import.meta.dirname
let cluster: LocalCluster
let token = ''

test.before(async () => {
  cluster = await LocalCluster.start(3)
  const client = cluster.node(0).client(AbortSignal.timeout(10_000))
  token = (await client.createToken({ kind: 'api', role: 'admin' })).token
})
test.after(() => cluster?.stop())

test('the examples in the manual of python3-marathon work', async () => {
  const server = `http://${cluster.node(1).apiAddress}`
  const done = await run(need(MARATHON_PY), [join(FOLDER, 'apps.py'), server, token], {
    timeoutMs: 300_000,
  })
  assert.is(done.code, 0, done.stdout + done.stderr)
  assert.match(done.stdout, 'all done')
})

test('the examples in the manual of dcos marathon work', async () => {
  const url = `http://${cluster.node(2).apiAddress}`
  const folder = join(cluster.directory, 'dcos')
  mkdirSync(folder)
  const config = join(folder, 'dcos.toml')
  const lines = [
    '[core]',
    `dcos_url = "${url}"`,
    `dcos_acs_token = "${token}"`,
    '[marathon]',
    `url = "${url}"`,
  ]
  writeFileSync(config, `${lines.join('\n')}\n`, { mode: 0o600 })
  const program = need(DCOS)
  const done = await run('sh', ['-c', `cd ${folder} && sh ${join(FOLDER, 'dcos.sh')} ${program}`], {
    timeoutMs: 300_000,
    env: { ...process.env, DCOS_CONFIG: config, PATH: `${dirname(program)}:${process.env.PATH}` },
  })
  assert.is(done.code, 0, done.stdout + done.stderr)
  assert.match(done.stdout, 'all done')
})

test('the examples in the manuals of marathon-node and marathon-event-bus-client work', async () => {
  const server = `http://${cluster.node(0).apiAddress}`
  const script = join(FOLDER, 'libraries.cjs')
  const done = await run(process.execPath, [script, need(MARATHON_JS), server, token], {
    timeoutMs: 300_000,
  })
  assert.is(done.code, 0, done.stdout + done.stderr)
  assert.match(done.stdout, 'all done')
})

test('the examples in the manual of chronos-python work', async () => {
  const server = cluster.node(1).apiAddress
  const done = await run(need(CHRONOS_PY), [join(FOLDER, 'jobs.py'), server, token], { timeoutMs: 300_000 })
  assert.is(done.code, 0, done.stdout + done.stderr)
  assert.match(done.stdout, 'all done')
})

test.run()
