/** A real browser for tests of the dashboard, with what a person can't see: errors of the console and faults that hinder some readers. */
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
const AXE = readFileSync(fileURLToPath(import.meta.resolve('axe-core/axe.min.js')), 'utf8')

export type Visit = {
  readonly page: Page
  /** Errors of the page and its console since the last call. A breach of the content security policy is one. */
  takeErrors(): readonly string[]
  /** What axe finds wrong on the page as it is. */
  axe(): Promise<readonly string[]>
  /** By how many pixels the page is wider than its window. */
  overflow(): Promise<number>
}

export type TestBrowser = {
  /** As another person: without the sessions of the others. */
  visit(size?: { readonly width: number; readonly height: number }): Promise<Visit>
  close(): Promise<void>
}

/** `trusts`: the file of an authority that signs certificates of web sites. */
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
      // Moving things have other colours for a moment.
      return visitOf(await browser.newContext({ viewport, reducedMotion: 'reduce' }))
    },
    async close() {
      await browser.close()
      if (home !== null) rmSync(home, { recursive: true, force: true })
    },
  }
}

/** Chromium reads this database of its user. */
const homeThatTrusts = (authority: string): string => {
  const home = mkdtempSync(join(tmpdir(), 'tutti-browser-'))
  const folder = join(home, '.pki', 'nssdb')
  mkdirSync(folder, { recursive: true })
  must('certutil', ['-N', '-d', `sql:${folder}`, '--empty-password'])
  must('certutil', ['-A', '-d', `sql:${folder}`, '-t', 'C,,', '-n', 'test', '-i', authority])
  return home
}

const visitOf = async (context: BrowserContext): Promise<Visit> => {
  context.setDefaultTimeout(WITHIN_MS)
  const page = await context.newPage()
  let errors: string[] = []
  page.on('pageerror', error => errors.push(error.stack ?? error.message))
  page.on('console', message => {
    if (message.type() === 'error' || message.type() === 'warning') errors.push(message.text())
  })
  return {
    page,
    takeErrors() {
      const taken = errors
      errors = []
      return taken
    },
    async axe() {
      // An expression, so that the policy of the page allows it.
      const found = await page.evaluate<AxeResult>(`${AXE}; axe.run({ resultTypes: ['violations'] })`)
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
