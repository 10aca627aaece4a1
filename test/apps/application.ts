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
  /** The expected observation on both platforms, so that a step which fails the same way on both does not pass. */
  readonly expected: unknown
  /** Set for steps that Docker cannot perform. */
  readonly isTuttiOnly?: true
}

export type Application = {
  /** The name of the application's folder, next to this file. */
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
