/**
 * Checks every dashboard page for accessibility, for overflow on small screens, and for escaping of untrusted strings.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isDangerous } from '../../cli/output/escape.ts'
import type { LoginLink } from '../../node/dialects/native/schema/access.ts'
import { closeAll, startApiCluster } from '../harness/api/api-cluster.ts'
import { ask } from '../harness/api/client.ts'
import { AT_MS, spec } from '../harness/api/world.ts'
import { openBrowser, type TestBrowser, type Visit } from '../harness/browser/browser.ts'

/** HTML, a terminal escape sequence that clears the screen, and Unicode bidirectional control characters. */
const HOSTILE = '<img src=x onerror=alert(1)>\u001b[2J\u202egnp.exe\u2066'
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
  `/nodes/${encodeURIComponent(HOSTILE)}`,
]
const OTHER_PAGES = [
  '/',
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

const test = suite('dashboard pages')
let browser: TestBrowser
let visit: Visit

const open = async (page: string): Promise<void> => {
  await visit.page.evaluate(`location.hash = ${JSON.stringify(`#${page}`)}`)
  await visit.page.locator('main h1, main .empty').first().waitFor()
  await visit.page.locator('main').getByText('…', { exact: true }).first().waitFor({ state: 'detached' })
}

test.before(async () => {
  browser = await openBrowser()
  const { world, local, remote } = await startApiCluster(['ash', 'birch', 'cedar'])
  const { pod } = spec('any')
  const [main] = pod.containers
  const container = { ...main!, image: HOSTILE, command: [HOSTILE], env: { A: HOSTILE } }
  world.apply(spec('web'))
  world.apply(spec('odd', { count: 2, pod: { ...pod, labels: { a: HOSTILE }, containers: [container] } }))
  world.apply(spec('nightly', { kind: 'batch', schedule: { cron: '0 3 * * *' } }))
  world.apply(spec('report', { kind: 'batch', schedule: { after: ['nightly'] } }))
  world.settle()
  for (const { id } of world.log.state.pods.values()) {
    world.lines.set(id, [{ container: 'main', stream: 'stdout', atMs: AT_MS, line: HOSTILE }])
    world.report({ id, health: 'unhealthy', reason: HOSTILE })
  }
  const [ash] = world.log.state.nodes.values()
  world.log.commit({
    type: 'node/Update',
    atMs: AT_MS,
    node: { ...ash!, labels: { chaos: 'allowed', a: HOSTILE } },
  })
  const link = await ask(local, '/tutti/v1/login-links', { method: 'POST', body: {} })
  visit = await browser.visit()
  await visit.page.goto(`http://127.0.0.1:${remote.port}${link.json<LoginLink>().path}`)
  await visit.page.locator('.machine').first().waitFor()
})

test.after(async () => {
  await browser?.close()
  await closeAll()
})

test('HTML and terminal codes are escaped in labels, images, commands, reasons and log lines', async () => {
  const { page } = visit
  for (const path of PAGES) {
    await open(path)
    if (HOSTILE_PAGES.includes(path)) await page.getByText(ESCAPED).first().waitFor()
    assert.is(await page.locator('img[src=x]').count(), 0, path)
    assert.not(isDangerous((await page.locator('body').textContent()) ?? ''), path)
    assert.equal(visit.takeErrors(), [], path)
  }
})

test('the batch graph draws a batch to the right of its dependency', async () => {
  await open('/batches')
  const leftOf = async (name: string): Promise<number> =>
    (await visit.page.locator('.jobs a', { hasText: name }).boundingBox())!.x
  assert.ok((await leftOf('nightly')) < (await leftOf('report')))
})

for (const colorScheme of ['light', 'dark'] as const)
  test(`axe finds no accessibility violations in the ${colorScheme} colour scheme`, async () => {
    await visit.page.emulateMedia({ colorScheme })
    for (const path of PAGES) {
      await open(path)
      assert.equal(await visit.axe(), [], path)
    }
  })

test('no page overflows a screen that is 320 pixels wide', async () => {
  await visit.page.setViewportSize({ width: 320, height: 640 })
  for (const path of PAGES) {
    await open(path)
    assert.is(await visit.overflow(), 0, path)
  }
  assert.equal(visit.takeErrors(), [])
})

test.run()
