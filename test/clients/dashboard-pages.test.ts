/**
 * Checks every dashboard page for accessibility, for overflow on small screens, and for escaping of untrusted strings,
 * and the pages for projects, storage and applying a file. The nodes have the real API and state machine.
 */

import type { Locator } from 'playwright-core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isDangerous } from '../../cli/output/escape.ts'
import type { LoginLink } from '../../node/dialects/native/schema/access.ts'
import { type ApiCluster, closeAll } from '../harness/api/api-cluster.ts'
import { ask } from '../harness/api/client.ts'
import { openBrowser, type TestBrowser, type Visit } from '../harness/browser/browser.ts'
import {
  HOSTILE,
  PASSWORD,
  startDashboardCluster,
  workloadFile,
  write,
} from '../harness/browser/dashboard-cluster.ts'

const ESCAPED = '<img src=x onerror=alert(1)>\\x1b[2J\\u202egnp.exe\\u2066'

/** The pages that display `HOSTILE`. */
const HOSTILE_PAGES = [
  '/workloads',
  '/workloads/odd',
  '/workloads/odd?tab=logs',
  '/pods/odd.1',
  '/pods/odd.1?tab=logs',
  '/nodes/ash',
  '/logs',
  '/events',
  `/workloads?project=${encodeURIComponent(HOSTILE)}`,
  '/configs/shop%2Fsettings',
  '/images',
  '/',
  `/nodes/${encodeURIComponent(HOSTILE)}`,
]
const OTHER_PAGES = [
  '/volumes',
  '/configs',
  '/secrets',
  '/sites',
  '/apply',
  '/workloads/odd?tab=spec',
  '/workloads/odd?tab=history',
  '/workloads/odd?tab=why',
  '/pods/odd.1?tab=why',
  '/pods/web.1?tab=terminal',
  '/consensus',
  '/access',
  '/batches',
  '/chaos',
]
const PAGES = [...HOSTILE_PAGES, ...OTHER_PAGES]

const DESKTOP = { width: 1280, height: 800 }
const PHONE = { width: 320, height: 640 }

const test = suite('dashboard pages')
let browser: TestBrowser
let visit: Visit
let cluster: ApiCluster

const open = async (path: string, { page }: Visit = visit): Promise<void> => {
  // The detour makes sure that the previous page is gone.
  const detour = page.getByText('There is no such page.')
  await page.evaluate("location.hash = '#/nowhere'")
  await detour.waitFor()
  await page.evaluate(`location.hash = ${JSON.stringify(`#${path}`)}`)
  await detour.waitFor({ state: 'detached' })
  await page.locator('main h1').waitFor()
  await page.locator('main').getByText('…', { exact: true }).first().waitFor({ state: 'detached' })
}

/** Checks the current page in both themes at both widths, and ends at desktop width. */
const inspect = async (what: string, { page, axe, overflow, takeErrors }: Visit = visit): Promise<void> => {
  for (const size of [PHONE, DESKTOP]) {
    await page.setViewportSize(size)
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme })
      assert.equal(await axe(), [], `${what}, ${colorScheme}, ${size.width} pixels`)
    }
    assert.is(await overflow(), 0, `${what} fits into ${size.width} pixels`)
  }
  assert.is(await page.locator('img[src=x]').count(), 0, what)
  assert.not(isDangerous((await page.locator('body').textContent()) ?? ''), what)
  assert.equal(takeErrors(), [], what)
}

const storedSpec = (name: string) => cluster.world.log.state.workloads.get(name)?.spec
const row = (text: string): Locator => visit.page.getByRole('row').filter({ hasText: text })
const press = (name: string | RegExp, { page }: Visit = visit): Promise<void> =>
  page.getByRole('button', { name }).click()
const result = ({ page }: Visit = visit): Locator => page.getByRole('region', { name: 'Result' })

const showDiff = async (text: string, to: Visit = visit): Promise<void> => {
  await to.page.getByLabel('Workload file or Compose file').fill(text)
  await press('Show the diff', to)
}

const logIn = async (token: string, path: string): Promise<Visit> => {
  const other = await browser.visit()
  await other.page.goto(`http://127.0.0.1:${cluster.remote.port}/#session=${token}`)
  await other.page.locator('main h1').waitFor()
  await open(path, other)
  return other
}

test.before(async () => {
  browser = await openBrowser()
  cluster = await startDashboardCluster()
  const { local, remote } = cluster
  const link = await ask(local, '/tutti/v1/login-links', { method: 'POST', body: {} })
  visit = await browser.visit()
  await visit.page.goto(`http://127.0.0.1:${remote.port}${link.json<LoginLink>().path}`)
  await visit.page.locator('.machine').first().waitFor()
})

test.after(async () => {
  await browser?.close()
  await closeAll()
})

test('every page is accessible, fits a phone, and escapes HTML and terminal codes', async () => {
  for (const path of PAGES) {
    await open(path)
    if (HOSTILE_PAGES.includes(path)) await visit.page.getByText(ESCAPED).first().waitFor()
    await inspect(path)
  }
})

test('the batch graph draws a batch to the right of its dependency', async () => {
  await open('/batches')
  const leftOf = async (name: string): Promise<number> =>
    (await visit.page.locator('.jobs a', { hasText: name }).boundingBox())!.x
  assert.ok((await leftOf('nightly')) < (await leftOf('report')))
})

test('the menu opens every page on a phone, and the keys open them on a desktop', async () => {
  const { page } = visit
  await page.setViewportSize(PHONE)
  await press('Menu')
  await inspect('the open menu')
  await page.setViewportSize(PHONE)
  await page.getByRole('link', { name: 'Secrets' }).click()
  await page.getByRole('heading', { name: 'Secrets' }).waitFor()
  await page.getByRole('navigation', { name: 'Pages' }).waitFor({ state: 'hidden' })
  await page.setViewportSize(DESKTOP)
  const keys = {
    2: 'Workloads',
    3: 'Logs',
    4: 'Events',
    5: 'Consensus',
    6: 'Access',
    7: 'Sites',
    8: 'Batches',
    9: 'Chaos',
    v: 'Volumes',
  }
  for (const [key, name] of Object.entries(keys)) {
    await page.keyboard.press(key)
    await page.getByRole('heading', { name, level: 1 }).waitFor()
  }
})

test('pods in the same state have the same colour, whatever their workload', async () => {
  await open('/')
  const colourOf = (pod: string) =>
    visit.page.evaluate(`getComputedStyle(document.querySelector('[data-slot="${pod}"]')).backgroundColor`)
  assert.is(await colourOf('shop/db.1'), await colourOf('shop/web.1'))
  assert.is(await colourOf('web.1'), await colourOf('odd.1'))
  assert.is.not(await colourOf('shop/web.1'), await colourOf('web.1'))
})

test("a project's card leads to its workloads", async () => {
  await open('/')
  await visit.page.locator('.projects a', { hasText: /^shop . healthy 2\shealthy$/ }).click()
  await visit.page.getByRole('link', { name: 'All projects' }).waitFor()
  assert.equal(await visit.page.locator('tbody a').allTextContents(), ['shop', 'db', 'web'])
})

test("the storage pages show what uses each object, and never a secret's value", async () => {
  for (const [path, name] of [
    ['/volumes', 'shop/data'],
    ['/configs', 'shop/settings'],
    ['/images', 'postgres:17'],
    ['/secrets', 'shop/password'],
  ] as const) {
    await open(path)
    await row(name).getByRole('link', { name: 'shop/db' }).waitFor()
  }
  assert.not.match(await visit.page.content(), new RegExp(`${PASSWORD}|${btoa(PASSWORD)}`))
  await write(cluster, '/workloads/shop%2Fdb/stop', {})
  cluster.world.settle()
  await open('/volumes')
  await row('not mounted').getByRole('link', { name: 'shop/db' }).waitFor()
})

test('a workload file is applied only after its diff, and an edit discards the diff', async () => {
  await open('/apply')
  await showDiff(workloadFile('api', 2))
  await result().getByText('api will be created').waitFor()
  assert.is(storedSpec('api'), undefined)
  await press('Apply the diff')
  await result().getByRole('link', { name: 'api' }).waitFor()
  assert.is(storedSpec('api')?.count, 2)
  await showDiff(workloadFile('api', 3, HOSTILE))
  await result().locator('ins', { hasText: ESCAPED }).waitFor()
  assert.equal(await result().locator('del').allTextContents(), ['- 2', '- one'])
  await inspect('a diff')
  await visit.page.getByLabel('Workload file or Compose file').fill(workloadFile('api', 4))
  await result().getByText('The diff appears here.').waitFor()
})

test('a change by another client after the diff is not overwritten, and the new diff is shown', async () => {
  await showDiff(workloadFile('api', 3))
  await result().getByText('- 2').waitFor()
  await write(cluster, '/workloads/api/scale', { count: 5 })
  await press('Apply the diff')
  await result().getByText('api was changed by another client').waitFor()
  await result().getByText('- 5').waitFor()
  assert.is(storedSpec('api')?.count, 5)
  // This time the other client writes after the page's last check, immediately before the page's write.
  await visit.page.route(
    '**/tutti/v1/workloads',
    route => write(cluster, '/workloads/api/scale', { count: 6 }).then(() => route.continue()),
    { times: 1 },
  )
  await press('Apply the diff')
  await result().getByText('- 6').waitFor()
  assert.is(storedSpec('api')?.count, 6)
  assert.match(visit.takeErrors().join(), /409/)
  await press('Apply the diff')
  await result().getByRole('heading', { name: 'Applied' }).waitFor()
  assert.is(storedSpec('api')?.count, 3)
})

const composeFile = (fields: string, motd = 'hello'): string => `
services:
  app:
    image: nginx
    pull_policy: never
    depends_on: [cache]
    configs: [motd]
    ${fields}
  cache: { image: redis, pull_policy: never }
configs:
  motd: { content: ${motd} }
`

test('a Compose file is applied with its variables, configs and warnings, as the CLI translates it', async () => {
  const { page } = visit
  const text = composeFile(
    'environment: { WORD: "$WORD" }\n    ports: ["8080:80"]\n    logging: { driver: gelf }',
  )
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'wiki.yaml', mimeType: 'text/yaml', buffer: Buffer.from(text) })
  await page.getByText('wiki.yaml').waitFor()
  await press('Show the diff')
  await result().getByText('wiki.yaml requires a valid project name').waitFor()
  await page.getByLabel(/^Project/).fill('wiki')
  await press('Show the diff')
  await result().getByText('variables that are not set: WORD').waitFor()
  await page.getByLabel(/^Variables/).fill('WORD=grüß')
  await press('Show the diff')
  await result()
    .getByText(/Warning: wiki\.yaml:\d+:\d+ +services\.app\.logging/)
    .waitFor()
  await press('Apply the diff')
  await result().getByRole('link', { name: 'wiki/app' }).waitFor()
  assert.is(storedSpec('wiki/app')?.pod.containers[0]?.env.WORD, 'grüß')
  assert.is(storedSpec('wiki/app')?.service?.ports?.[0]?.nodePort, 8080)
  await inspect('an applied project')
  await press('Show the diff')
  await result().getByText('The cluster already matches the file').waitFor()
  // Writing the config changes the index of its workload, which must not count as another client's change.
  await showDiff(composeFile('', 'goodbye'))
  await result().getByText('+ goodbye').waitFor()
  await press('Apply the diff')
  await result().getByRole('link', { name: 'wiki/app' }).waitFor()
  assert.equal(storedSpec('wiki/app')?.pod.containers[0]?.env, {})
})

test('a Compose file that needs its folder is rejected with the command to use', async () => {
  const { index } = cluster.world.log.state
  for (const [field, reason] of [
    ['build: .', 'wiki/app is built from a build context'],
    ['env_file: [{ path: app.env, required: false }]', 'it refers to app.env'],
    ['volumes: ["./html:/srv"]', 'it has a bind mount of ./html'],
    ['volumes: ["~/html:/srv"]', 'it refers to a path below ~'],
    ['extends: { file: base.yaml, service: app }', 'it refers to base.yaml'],
  ] as const) {
    await showDiff(composeFile(field))
    await result()
      .getByRole('alert')
      .filter({ hasText: reason })
      .getByText('tutti apply -f wiki.yaml -p wiki')
      .waitFor()
  }
  assert.is(cluster.world.log.state.index, index, 'nothing was written')
})

test('a dropped file is read, and its errors have their positions', async () => {
  await open('/apply')
  await visit.page.getByLabel('Workload file or Compose file').waitFor()
  const file = `new File([${JSON.stringify(`name: web\n${JSON.stringify(HOSTILE)}: 1\npod: { containers: [{ image: nginx }] }`)}], 'web.yaml')`
  await visit.page.evaluate(`{
    const dataTransfer = new DataTransfer()
    dataTransfer.items.add(${file})
    document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }))
  }`)
  await visit.page.getByText('web.yaml').waitFor()
  await press('Show the diff')
  await result().getByText('web.yaml:2:1').waitFor()
  await inspect('a rejected file')
})

test('a viewer is offered no change', async () => {
  const viewer = await logIn(await cluster.tokenFor('viewer'), '/apply')
  await viewer.page.getByText('requires the role operator').waitFor()
  await open('/workloads/web', viewer)
  assert.equal(await viewer.page.locator('main .bar .actions button').allTextContents(), [])
  await open('/access', viewer)
  await press('Log out', viewer)
  await viewer.page.getByLabel('Or enter a token').waitFor()
  await inspect('the login page', viewer)
  await viewer.page.close()
})

test('a namespace-scoped token sees and changes only its own project', async () => {
  const tenant = await logIn(await cluster.tokenFor('operator', { namespace: 'shop' }), '/configs')
  assert.equal(await tenant.page.locator('td:first-child').allTextContents(), ['shop/settings'])
  await open('/apply', tenant)
  await showDiff(workloadFile('web', 2), tenant)
  await result(tenant).getByText('shop/web will be changed').waitFor()
  await press('Apply the diff', tenant)
  await result(tenant).getByRole('link', { name: 'shop/web' }).waitFor()
  assert.equal([storedSpec('shop/web')?.count, storedSpec('web')?.count], [2, 1])
  assert.equal(tenant.takeErrors(), [], 'no request was denied')
  await showDiff(workloadFile('wiki/app', 2), tenant)
  await result(tenant).getByText('wiki/app is in another namespace').waitFor()
  await showDiff(
    'name: shop\nservices: { a: { image: a, pull_policy: never, secrets: [key] } }\nsecrets: { key: { content: a } }',
    tenant,
  )
  await result(tenant).getByText('requires the permission secrets').waitFor()
  await tenant.page.close()
})

test.run()
