/** A web site from one command: its certificates, a real browser, and no failed request while the cluster changes. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Diagnosis } from '../../node/api/operations/doctor/diagnosis.ts'
import { openBrowser } from '../harness/browser/browser.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { type AcmeServer, startAcmeServer } from '../harness/network/acme-server.ts'
import { fetchSite, pollSite, type SiteResponse } from '../harness/network/site-client.ts'
import { until } from '../harness/run-command.ts'

const HOST = 'shop.example.com'
/** A certificate is renewed when a third of this lifetime is left. */
const VALID_SECONDS = 60
/** These checks of `tutti doctor` measure the load from the other test files: a peer may stall after it reported its lag. */
const TIMED_CHECKS = ['event loop', 'mtu']
const APP = `
const server = require('node:http').createServer((request, response) => {
  response.setHeader('content-type', 'text/html')
  response.end('<title>Shop ' + process.env.VERSION + '</title><p>' + request.headers['x-forwarded-proto'])
}).listen(process.env.PORT, process.env.HOST)
process.on('SIGTERM', () => server.close(() => process.exit(0)))`

const test = suite('web sites')
let cluster: LocalCluster
let acme: AcmeServer

test.before(async () => {
  acme = await startAcmeServer(VALID_SECONDS)
  cluster = await LocalCluster.start(4)
  await acme.lead(
    HOST,
    cluster.nodes.map(({ address }) => address),
  )
})
test.after(async () => {
  await cluster?.stop()
  acme?.stop()
})

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(cluster.node(0), args)
  assert.is(code, 0, `${stdout}${stderr}`)
  return stdout
}
const runShop = (version: string): Promise<string> =>
  tutti(
    'run',
    '--name',
    'shop',
    '--count',
    '3',
    '--site',
    HOST,
    '-e',
    `VERSION=${version}`,
    '--',
    process.execPath,
    '-e',
    APP,
  )

const visit = (address: string): Promise<SiteResponse> =>
  fetchSite({ host: HOST, ca: readFileSync(acme.root), address })

test('after one command, every node serves the site with a valid certificate', async () => {
  await tutti(...acme.command)
  await runShop('1')
  await until('a certificate', 30_000, async () =>
    (await tutti('sites')).includes(`https://${HOST}/`) ? true : null,
  )
  for (const { name, address } of cluster.nodes) {
    // The certificate reaches the other nodes later.
    const { text } = await until(`${name} to serve the site`, 30_000, () => visit(address).catch(() => null))
    assert.match(text, '<title>Shop 1</title><p>https')
  }
  const doctor = await cluster.tutti(cluster.node(0), ['doctor', '-o', 'json'])
  const checks = JSON.parse(doctor.stdout).items as readonly Diagnosis[]
  assert.is(checks.find(({ check }) => check === 'sites')?.text, 'all are served')
  assert.equal(
    checks.filter(({ check, state }) => state === 'failure' && !TIMED_CHECKS.includes(check)),
    [],
  )
})

test('a browser loads the site without a warning', async () => {
  const browser = await openBrowser({ trusts: acme.root })
  try {
    const { page, takeErrors } = await browser.visit()
    // Plain HTTP redirects to HTTPS.
    await page.goto(`http://${HOST}/`)
    assert.equal([page.url(), await page.title()], [`https://${HOST}/`, 'Shop 1'])
    assert.equal(
      takeErrors().filter(error => !error.includes('favicon')),
      [],
    )
  } finally {
    await browser.close()
  }
})

test('no request fails during an update, a certificate renewal or the death of another node', async () => {
  const survivors = cluster.nodes.slice(0, 3).map(({ address }) => address)
  const stopPolling = pollSite(survivors, { host: HOST, ca: readFileSync(acme.root) })
  const before = (await visit(survivors[0]!)).serial
  await runShop('2')
  assert.match((await visit(survivors[1]!)).text, 'Shop 2')
  await until('a renewed certificate', VALID_SECONDS * 1_000, async () => {
    const now = await visit(survivors[2]!).catch(() => null)
    return now !== null && now.serial !== before ? true : null
  })
  cluster.node(3).kill()
  await until('three pods to run on the surviving nodes', 30_000, async () => {
    const lines = (await tutti('ps')).split('\n').filter(line => line.includes('running'))
    return lines.length === 3 && !lines.some(line => line.includes(cluster.node(3).name)) ? true : null
  })
  const { failures, count } = await stopPolling()
  assert.equal(failures, [])
  assert.ok(count > 100, `only ${count} requests`)
})

test.run()
