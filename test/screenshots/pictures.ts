/** Takes the pictures of a running cluster's dashboard. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import type { TestBrowser } from '../harness/browser/browser.ts'
import { pathOf } from './scene.ts'

const THEMES = ['light', 'dark'] as const
const SIZES = { desktop: { width: 1280, height: 800 }, phone: { width: 390, height: 844 } } as const
/** Streams and polled lists have no end to wait for. */
const SETTLE_MS = 1_200
const CALM_WITHIN_MS = 45_000
/** Long lists are cut off, because their remaining rows look alike. */
const HEIGHT_MAX = 1_700

type View = { readonly path: string; readonly prepare?: (page: Page) => Promise<unknown> }

const click = (page: Page, name: string): Promise<void> => page.getByRole('button', { name }).click()

const showDiff = async (page: Page, text: string, result: string): Promise<void> => {
  await page.getByLabel('Workload file or Compose file').fill(text)
  await click(page, 'Show the diff')
  await page.locator(`.plan ${result}`).first().waitFor()
}

const changedWeb = (): string =>
  (
    readFileSync(pathOf('projects.yaml'), 'utf8')
      .split('---\n')
      .find(text => text.startsWith('name: shop/web')) ?? ''
  )
    .replace('count: 3', 'count: 4')
    .replace('2.4.1', '2.5.0')

const COMPOSE = `name: wiki
services:
  web:
    image: blog-web:1.8.0
    pull_policy: never
    container_name: wiki
    ports: ["8080:80"]
    configs: [motd]
configs:
  motd:
    content: Welcome
`

const tabs = (name: string, path: string, names: readonly string[]): Readonly<Record<string, View>> =>
  Object.fromEntries([
    [name, { path }],
    ...names.map(tab => [`${name}-${tab}`, { path: `${path}?tab=${tab}` }]),
  ])

const VIEWS: Readonly<Record<string, View>> = {
  machines: { path: '/' },
  node: { path: '/nodes/ash' },
  ...Object.fromEntries(
    [
      'workloads',
      'batches',
      'sites',
      'volumes',
      'configs',
      'secrets',
      'images',
      'logs',
      'events',
      'consensus',
      'access',
      'chaos',
      'apply',
    ].map(name => [name, { path: `/${name}` }]),
  ),
  'apply-diff': { path: '/apply', prepare: page => showDiff(page, changedWeb(), '.card') },
  'apply-compose': { path: '/apply', prepare: page => showDiff(page, COMPOSE, '.card') },
  'apply-rejected': {
    path: '/apply',
    prepare: page => showDiff(page, COMPOSE.replace('image: blog-web:1.8.0', 'build: .'), '.problem'),
  },
  config: { path: '/configs/shop%2Fnginx' },
  ...tabs('workload', '/workloads/shop%2Fweb', ['logs', 'history', 'why', 'spec']),
  'workload-failing': { path: '/workloads/reports%2Fworker' },
  'workload-completed': { path: '/workloads/shop%2Fmigrate' },
  'workload-schedule': { path: '/workloads/shop%2Fbackup' },
  ...tabs('pod', '/pods/shop%2Fweb.1', ['logs', 'terminal', 'why']),
  dialog: { path: '/workloads/shop%2Fweb', prepare: page => click(page, 'Scale') },
  // A narrow screen has a menu button, and a wide one has a keyboard.
  menu: {
    path: '/workloads',
    prepare: async page =>
      (await page.getByRole('button', { name: 'Menu' }).isVisible())
        ? click(page, 'Menu')
        : page.keyboard.press('?'),
  },
}

const open = async (page: Page, { path, prepare }: View): Promise<void> => {
  await page.evaluate(`location.hash = ${JSON.stringify(`#${path}`)}`)
  await page.locator('main h1').waitFor()
  await page.locator('main').getByText('…', { exact: true }).first().waitFor({ state: 'detached' })
  await prepare?.(page)
  await page.evaluate('scrollTo(0, 0)')
  await page.waitForTimeout(SETTLE_MS)
}

const capture = async (page: Page, prefix: string, heightMax: number): Promise<void> => {
  const clip = { x: 0, y: 0, width: page.viewportSize()?.width ?? 0, height: heightMax }
  for (const colorScheme of THEMES) {
    await page.emulateMedia({ colorScheme })
    await page.screenshot({ path: `${prefix}-${colorScheme}.png`, fullPage: true, clip })
  }
}

/** Writes `dashboard-light.png` and `dashboard-dark.png`. `link` logs in. */
export const captureOverview = async (browser: TestBrowser, link: string, folder: string): Promise<void> => {
  const { page } = await browser.visit(SIZES.desktop)
  await page.goto(link)
  await open(page, {
    path: '/',
    prepare: () => page.getByText('? of').first().waitFor({ state: 'detached' }),
  })
  // All nodes report this machine's CPU. If something else keeps it busy, the picture shows that.
  await page
    .locator('.meter .bad')
    .first()
    .waitFor({ state: 'detached', timeout: CALM_WITHIN_MS })
    .catch(() => console.log('The CPU is busy.'))
  await capture(page, join(folder, 'dashboard'), SIZES.desktop.height)
  await page.close()
}

/** Writes `VIEW-SIZE-THEME.png` for every view. */
export const captureAll = async (browser: TestBrowser, link: string, folder: string): Promise<void> => {
  const { page } = await browser.visit()
  const captureSizes = async (name: string, show: () => Promise<unknown>): Promise<void> => {
    for (const [size, viewport] of Object.entries(SIZES)) {
      await page.setViewportSize(viewport)
      await show()
      await capture(page, join(folder, `${name}-${size}`), HEIGHT_MAX)
      await page.keyboard.press('Escape')
    }
  }
  await page.goto(new URL(link).origin)
  await captureSizes('login', () => page.getByLabel('Or enter a token').waitFor())
  await page.goto(link)
  await page.locator('.machine').first().waitFor()
  for (const [name, view] of Object.entries(VIEWS)) await captureSizes(name, () => open(page, view))
  await page.close()
}
