/** What a new user has is a folder with a Compose file, and what they want is a web site. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { type AcmeServer, startAcmeServer } from '../harness/network/acme-server.ts'
import { fetchSite, pollSite } from '../harness/network/site-client.ts'
import { until } from '../harness/run-command.ts'

const HOST = 'shop.example.com'
const FILE = `
services:
  web:
    build: ./web
    labels: { tutti.sites: ${HOST} }
    depends_on: { db: { condition: service_healthy } }
  db:
    image: ${TEST_IMAGE}
    command: sh -c "test -f /data/order || date +%s%N > /data/order; exec httpd -f -p 3306 -h /data"
    volumes: ["data:/data"]
    healthcheck: { test: [CMD, wget, -qO, /dev/null, "http://127.0.0.1:3306/order"], interval: 1s }
  worker:
    image: ${TEST_IMAGE}
    command: sh -c "while sleep 1; do wget -qO- http://db:3306/order; done"
volumes: { data: }
`
const dockerfile = (text: string): string =>
  `FROM ${TEST_IMAGE}\nRUN mkdir /www && echo "${text}" > /www/index.html\nEXPOSE 80\nCMD ["httpd", "-f", "-p", "80", "-h", "/www"]\n`

const test = suite('a new user')
let engine: DockerEngine
let cluster: LocalCluster
let authority: AcmeServer
let folder: string

test.before(async () => {
  authority = await startAcmeServer(90 * 86_400)
  engine = await startDockerEngine()
  cluster = await LocalCluster.startOn(engine, 3)
  const addresses = cluster.nodes.map(({ address }) => address)
  await authority.lead(HOST, addresses)
  folder = join(cluster.directory, 'shop')
  mkdirSync(join(folder, 'web'), { recursive: true })
  writeFileSync(join(folder, 'compose.yaml'), FILE)
  writeFileSync(join(folder, 'web', 'Dockerfile'), dockerfile('first'))
})
test.after(async () => {
  await cluster?.stop()
  engine?.close()
  authority?.stop()
})

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(cluster.node(0), args)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout + stderr
}

test('one command makes a web site of a folder, and the next one changes only what has changed', async () => {
  await tutti(...authority.command)
  const apply = () => tutti('apply', '-f', join(folder, 'compose.yaml'))
  await apply()
  const site = { host: HOST, ca: readFileSync(authority.root) }
  const addresses = cluster.nodes.map(({ address }) => address)
  await until('the site on every node', 60_000, async () => {
    const seen = await Promise.all(
      addresses.map(address => fetchSite({ ...site, address }).catch(() => null)),
    )
    return seen.every(one => one?.text === 'first\n') ? true : null
  })
  const podsOf = async (): Promise<readonly string[]> =>
    (await tutti('ps', '-o', 'json')).match(/"id": "[^"]+"/g) ?? []
  const before = await podsOf()
  const end = pollSite(addresses, site)
  writeFileSync(join(folder, 'web', 'Dockerfile'), dockerfile('second'))
  const changed = await apply()
  assert.match(changed, /building shop\/web/)
  assert.match(changed, /shop\/db: no changes/)
  assert.match(changed, /shop\/worker: no changes/)
  await until('the new page', 30_000, async () =>
    (await fetchSite({ ...site, address: addresses[0]! })).text === 'second\n' ? true : null,
  )
  const { failures, count } = await end()
  assert.equal(failures, [])
  assert.ok(count > 20, `${count} visits`)
  assert.is(
    (await podsOf()).filter(id => before.includes(id)).length,
    2,
    'the database and the worker run on',
  )
})

test.run()
