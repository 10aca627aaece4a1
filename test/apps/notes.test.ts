/** Flask on gunicorn with PostgreSQL, deployed from a folder by one `tutti apply`, and used by Chromium over HTTPS. */
import { fileURLToPath } from 'node:url'
import type { Page } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LabCluster } from '../chaos/cluster.ts'
import type { Host } from '../chaos/host.ts'
import { BRIDGE_ADDRESS } from '../chaos/lab.ts'
import { openBrowser, type TestBrowser, type Visit } from '../harness/browser/browser.ts'
import { startWebAuthority, type WebAuthority } from '../harness/network/web-authority.ts'
import { COMPOSE_2 } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { run, until } from '../harness/run-command.ts'
import { loadFlaskImage, loadPostgresqlImage } from './images.ts'

const FOLDER = fileURLToPath(new URL('notes/', import.meta.url))
const HOSTNAME = 'notes.example.com'
const SITE = `https://${HOSTNAME}/`
const CERTIFICATE_SECONDS = 3_600
const WITHIN_MS = 180_000
const NOTE = `Grüße; "quoted" & <b>'; DROP TABLE notes; --`

let cluster: LabCluster
let acme: WebAuthority
let browser: TestBrowser
let visit: Visit
/** It has the database, and the hostname resolves to it. The web pod runs on one of the two other hosts. */
let dataHost: Host

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await dataHost.tutti(args, { timeoutMs: WITHIN_MS })
  assert.is(code, 0, `tutti ${args.join(' ')}: ${stdout}${stderr}`)
  return stdout
}

test.before(async () => {
  cluster = await LabCluster.found(3, {
    hasEngine: true,
    labelsOf: number => [number === 1 ? 'tier=data' : 'tier=web'],
    nameServer: BRIDGE_ADDRESS,
  })
  dataHost = cluster.lab.host(1)
  acme = await startWebAuthority(CERTIFICATE_SECONDS, BRIDGE_ADDRESS)
  await acme.lead(HOSTNAME, [dataHost.address])
  await tutti(...acme.command)
  await loadPostgresqlImage(dataHost)
  for (const host of cluster.lab.hosts) await loadFlaskImage(host)
  browser = await openBrowser({ trusts: acme.root })
  visit = await browser.visit()
})

test.after(async () => {
  await browser?.close()
  acme?.stop()
  await cluster?.close()
})

const readNotes = async (page: Page) => ({
  heading: await page.getByRole('heading').textContent(),
  notes: await page.getByRole('listitem').allTextContents(),
})

const submit = async (page: Page, button: string): Promise<void> => {
  await Promise.all([page.waitForEvent('load'), page.getByRole('button', { name: button }).click()])
  assert.is(await page.title(), 'Notes', await page.content())
}

const addNote = async (page: Page, text: string): Promise<void> => {
  await page.getByLabel('Note').fill(text)
  await submit(page, 'Save')
}

const logInAndWrite = async (page: Page, url: string): Promise<void> => {
  await page.goto(url)
  assert.is(await page.title(), 'Log in', await page.content())
  await page.getByLabel('User').fill('admin')
  await page.getByLabel('Password').fill('correct horse')
  await submit(page, 'Log in')
  await addNote(page, NOTE)
}

test('on plain Docker, a user logs in and writes a note', async () => {
  const compose = async (...args: readonly string[]): Promise<void> => {
    const files = ['-f', `${FOLDER}compose.yaml`, '-f', `${FOLDER}on-docker.yaml`, '-p', 'reference']
    const env = { PATH: '/usr/bin:/bin', DOCKER_HOST: `unix://${dataHost.dockerSocket}` }
    const { code, stderr } = await run(need(COMPOSE_2), [...files, ...args], { timeoutMs: WITHIN_MS, env })
    assert.is(code, 0, stderr)
  }
  const url = `http://${dataHost.address}:8000/`
  await compose('up', '--detach')
  await until('gunicorn to serve', WITHIN_MS, () =>
    fetch(`${url}health`).then(
      ({ ok }) => ok || null,
      () => null,
    ),
  )
  const { page } = await browser.visit()
  await logInAndWrite(page, url)
  assert.equal(await readNotes(page), { heading: 'admin on http, theme dark', notes: [`admin: ${NOTE}`] })
  await compose('down', '--volumes', '--rmi', 'local')
})

test('one apply builds and deploys the folder, and the site gets a certificate', async () => {
  await tutti('apply', '-f', `${FOLDER}compose.yaml`)
  let sites = ''
  await until(
    'a certificate',
    WITHIN_MS,
    async () => {
      sites = await tutti('sites')
      return sites.includes(SITE) ? true : null
    },
    () => sites,
    500,
  )
})

test('a user logs in over HTTPS and HTTP/2, and writes a note', async () => {
  const { page, takeErrors } = visit
  await logInAndWrite(page, `http://${HOSTNAME}/`)
  assert.is(page.url(), SITE)
  assert.is(await page.evaluate('performance.getEntriesByType("navigation")[0].nextHopProtocol'), 'h2')
  assert.equal(await readNotes(page), { heading: 'admin on https, theme dark', notes: [`admin: ${NOTE}`] })
  assert.equal(takeErrors(), [])
})

test('after the machine of the web pod is killed, the user is still logged in and reads the note', async () => {
  const pod = (await cluster.pods(dataHost)).find(({ name }) => name === 'notes/web.1')
  const victim = cluster.lab.hosts.find(({ name }) => name === pod?.node)
  assert.ok(victim, 'the web pod is on a host')
  assert.is.not(victim, dataHost)
  victim.kill({ silent: true })
  await victim.isGone()
  await cluster.healthy('notes/web', 1, dataHost, WITHIN_MS)
  const { page, takeErrors } = visit
  await page.reload()
  assert.equal(await readNotes(page), { heading: 'admin on https, theme dark', notes: [`admin: ${NOTE}`] })
  await addNote(page, 'after the failover')
  assert.equal((await readNotes(page)).notes, [`admin: ${NOTE}`, 'admin: after the failover'])
  assert.equal(takeErrors(), [])
})

test.run()
