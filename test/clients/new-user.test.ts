/** A new user's first steps: from a folder with a Compose file to a web site with HTTPS. */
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
let acme: AcmeServer
let folder: string

test.before(async () => {
  acme = await startAcmeServer(90 * 86_400)
  engine = await startDockerEngine()
  cluster = await LocalCluster.startOn(engine, 3)
  const addresses = cluster.nodes.map(({ address }) => address)
  await acme.lead(HOST, addresses)
  folder = join(cluster.directory, 'shop')
  mkdirSync(join(folder, 'web'), { recursive: true })
  writeFileSync(join(folder, 'compose.yaml'), FILE)
  writeFileSync(join(folder, 'web', 'Dockerfile'), dockerfile('first'))
})
test.after(async () => {
  await cluster?.stop()
  engine?.close()
  acme?.stop()
})

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(cluster.node(0), args)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout + stderr
}

test('one command turns a folder into a web site, and a redeploy replaces only the changed service', async () => {
  await tutti(...acme.command)
  const apply = () => tutti('apply', '-f', join(folder, 'compose.yaml'))
  await apply()
  const site = { host: HOST, ca: readFileSync(acme.root) }
  const addresses = cluster.nodes.map(({ address }) => address)
  await until('every node to serve the site', 60_000, async () => {
    const seen = await Promise.all(
      addresses.map(address => fetchSite({ ...site, address }).catch(() => null)),
    )
    return seen.every(one => one?.text === 'first\n') ? true : null
  })
  const listPodIds = async (): Promise<readonly string[]> =>
    (await tutti('ps', '-o', 'json')).match(/"id": "[^"]+"/g) ?? []
  const before = await listPodIds()
  const stopPolling = pollSite(addresses, site)
  writeFileSync(join(folder, 'web', 'Dockerfile'), dockerfile('second'))
  const changed = await apply()
  assert.match(changed, /building shop\/web/)
  assert.match(changed, /shop\/db: no changes/)
  assert.match(changed, /shop\/worker: no changes/)
  await until('the new page', 30_000, async () =>
    (await fetchSite({ ...site, address: addresses[0]! })).text === 'second\n' ? true : null,
  )
  const { failures, count } = await stopPolling()
  assert.equal(failures, [])
  assert.ok(count > 20, `only ${count} requests`)
  assert.is(
    (await listPodIds()).filter(id => before.includes(id)).length,
    2,
    'the database and the worker keep running',
  )
})

test.run()
