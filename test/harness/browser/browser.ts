/** A real browser for tests of the dashboard. It also reports console errors and accessibility violations. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type BrowserContext, chromium, type Page } from 'playwright-core'
import { CHROMIUM } from '../prerequisites/catalog.ts'
import { need } from '../prerequisites/prerequisite.ts'
import { must } from '../run-command.ts'

const PROGRAM = '/usr/bin/chromium'
const FLAGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]
const WITHIN_MS = 20_000
/** xterm.js warns when one of its idle tasks is descheduled. That measures the machine's load, not the page. */
const SLOW_MACHINE = /^task queue exceeded allotted deadline by \d+ms$/
const AXE = readFileSync(fileURLToPath(import.meta.resolve('axe-core/axe.min.js')), 'utf8')

export type Visit = {
  readonly page: Page
  /**
   * Returns the errors of the page and its console since the last call, including violations of the content security
   * policy.
   */
  takeErrors(): readonly string[]
  /** Returns the accessibility violations that axe finds on the current page. */
  axe(): Promise<readonly string[]>
  /** By how many pixels the page is wider than its window. */
  overflow(): Promise<number>
}

export type TestBrowser = {
  /** Opens a page in a new browser context, which shares no session with the others. */
  visit(size?: { readonly width: number; readonly height: number }): Promise<Visit>
  close(): Promise<void>
}

/** `trusts` is the certificate file of a CA that the browser should trust. */
export const openBrowser = async ({ trusts }: { readonly trusts?: string } = {}): Promise<TestBrowser> => {
  need(CHROMIUM)
  const home = trusts === undefined ? null : homeThatTrusts(trusts)
  const browser = await chromium.launch({
    executablePath: PROGRAM,
    args: FLAGS,
    ...(home === null ? {} : { env: { ...process.env, HOME: home } as Record<string, string> }),
  })
  return {
    async visit(viewport = { width: 1280, height: 800 }) {
      // Animations change colours temporarily, which would affect contrast checks.
      return visitOf(await browser.newContext({ viewport, reducedMotion: 'reduce' }))
    },
    async close() {
      await browser.close()
      if (home !== null) rmSync(home, { recursive: true, force: true })
    },
  }
}

/** Creates a home directory whose NSS database, which Chromium reads, trusts the CA. */
const homeThatTrusts = (caFile: string): string => {
  const home = mkdtempSync(join(tmpdir(), 'tutti-browser-'))
  const folder = join(home, '.pki', 'nssdb')
  mkdirSync(folder, { recursive: true })
  must('certutil', ['-N', '-d', `sql:${folder}`, '--empty-password'])
  must('certutil', ['-A', '-d', `sql:${folder}`, '-t', 'C,,', '-n', 'test', '-i', caFile])
  return home
}

const visitOf = async (context: BrowserContext): Promise<Visit> => {
  context.setDefaultTimeout(WITHIN_MS)
  const page = await context.newPage()
  let errors: string[] = []
  page.on('pageerror', error => errors.push(error.stack ?? error.message))
  page.on('console', message => {
    const isFault =
      message.type() === 'error' || (message.type() === 'warning' && !SLOW_MACHINE.test(message.text()))
    if (isFault) errors.push(message.text())
  })
  return {
    page,
    takeErrors() {
      const taken = errors
      errors = []
      return taken
    },
    async axe() {
      // Evaluated as an expression, so that the content security policy allows it.
      if (await page.evaluate('window.axe === undefined')) await page.evaluate(`${AXE}; 0`)
      const found = await page.evaluate<AxeResult>(
        `axe.run({ resultTypes: ['violations'] }).then(({ violations }) => ({ violations }))`,
      )
      return found.violations.flatMap(({ id, nodes }) =>
        nodes.map(({ html, failureSummary }) => `${id}: ${html.slice(0, 200)} ${failureSummary}`),
      )
    },
    overflow: () => page.evaluate('document.documentElement.scrollWidth - innerWidth'),
  }
}

type AxeResult = {
  readonly violations: readonly {
    readonly id: string
    readonly nodes: readonly { readonly html: string; readonly failureSummary?: string }[]
  }[]
}
