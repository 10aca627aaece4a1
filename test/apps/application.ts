/** An application under test: a folder with a Compose file, and the steps of a session with it. */
import type { Page } from 'playwright-core'
import type { Visit } from '../harness/browser/browser.ts'
import type { Environment } from './environment.ts'
import type { Project } from './platforms/platform.ts'

/** One user on one platform. The page keeps its cookies from step to step. */
export type Session = Visit & { readonly project: Project; readonly environment: Environment }

export type Step = {
  /** The name of the test. */
  readonly rule: string
  /** What the user sees. Observations must not contain the hostname, which differs between the platforms. */
  observe(session: Session): Promise<unknown>
  /** The observation on Docker, and therefore on Tutti. It keeps a session that fails on both from passing. */
  readonly expected: unknown
  /** For what Docker cannot do. */
  readonly isTuttiOnly?: true
}

export type Application = {
  /** Its folder beside this file. */
  readonly name: string
  /** Whether it is deployed with a token for its namespace only. */
  readonly isTenant: boolean
  readonly steps: readonly Step[]
}

/** Clicks a button, and waits for the page that follows. */
export const submit = async (page: Page, button: string): Promise<void> => {
  await Promise.all([
    page.waitForEvent('load'),
    page.getByText(button, { exact: true }).and(page.locator('button, input')).click(),
  ])
}

export const readList = (page: Page): Promise<readonly string[]> =>
  page.getByRole('listitem').allTextContents()
