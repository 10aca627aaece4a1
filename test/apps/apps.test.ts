/**
 * Real applications, deployed from a client machine outside the cluster. Each step of a session runs against
 * `docker compose up` of the same folder, and against Tutti. Both must produce the same result.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { until } from '../harness/run-command.ts'
import type { Application, Session, Step } from './application.ts'
import { BLOG } from './blog.ts'
import { CHAT } from './chat.ts'
import { type Environment, openEnvironment, type Platform } from './environment.ts'
import { NOTES } from './notes.ts'
import { ORDERS } from './orders.ts'
import { PAGES_RUN } from './page-list.ts'
import { startPages } from './pages.ts'
import { WITHIN_MS } from './platforms/platform.ts'
import { WORDS } from './words.ts'

/** `WORDS` is first, so that nodes copy its images while other tests wait. `NOTES` is last, because it kills a machine. */
const APPLICATIONS: readonly Application[] = [WORDS, CHAT, ORDERS, BLOG, NOTES]
const PLATFORMS: readonly Platform[] = ['docker', 'tutti']

const cleanUps: (() => unknown)[] = []
const sessions = new Map<string, Promise<Session>>()
let environment: Environment

const deploy = async (platform: Platform, { name, isTenant }: Application): Promise<Session> => {
  const project = await environment.openProject(platform, name, isTenant)
  await project.up()
  const visit = await environment.browser.visit()
  visit.page.context().setDefaultTimeout(WITHIN_MS / 3)
  return { ...visit, project, environment }
}

const sessionOf = (platform: Platform, { name }: Application): Promise<Session> =>
  sessions.get(`${platform}/${name}`) ?? Promise.reject(new Error(`${name} was not deployed`))

test.before(async () => {
  environment = await openEnvironment(cleanUp => cleanUps.unshift(cleanUp))
  // Each platform deploys one application after another, while the tests of the earlier ones run.
  for (const platform of PLATFORMS) {
    let previous: Promise<unknown> = Promise.resolve()
    for (const application of APPLICATIONS) {
      const session = previous.then(() => deploy(platform, application))
      sessions.set(`${platform}/${application.name}`, session)
      // The application's own tests report the failure.
      previous = session.catch(() => {})
    }
  }
})

test.after(async () => {
  for (const cleanUp of cleanUps) await cleanUp()
})

const compare = async (application: Application, { observe, expected, isTuttiOnly }: Step): Promise<void> => {
  const platforms = isTuttiOnly ? PLATFORMS.filter(platform => platform === 'tutti') : PLATFORMS
  // Waits for both platforms before the next step begins, even if one fails.
  const results = await Promise.allSettled(platforms.map(each => sessionOf(each, application).then(observe)))
  for (const [at, result] of results.entries()) {
    const platform = `on ${platforms[at]}`
    if (result.status === 'rejected') throw new Error(`${platform}: ${result.reason.message}`)
    assert.equal(result.value, expected, platform)
  }
}

/**
 * The step that removes a project. It also frees the CPU that health checks and pages would take from later
 * applications.
 */
const removal = ({ name }: Application): Step => ({
  rule: 'one command removes all containers of the project',
  async observe({ project, page }) {
    await page.context().close()
    await project.remove()
    const isEmpty = (): true | null => project.countContainers() === 0 || null
    return until(`the containers of ${name} to stop`, WITHIN_MS, isEmpty, undefined, 500)
  },
  expected: true,
})

/** The pages run concurrently, when the earlier applications are gone and before `NOTES` kills a machine. */
const addPageTests = (): void => {
  let runs: ReadonlyMap<string, Promise<Error | null>> | undefined
  for (const page of PAGES_RUN)
    test(`the commands of ${page} work as written`, async () => {
      runs ??= startPages(environment)
      const error = await runs.get(page)
      if (error !== null) throw error
    })
}

for (const application of APPLICATIONS) {
  if (application === NOTES) addPageTests()
  const steps = application === NOTES ? application.steps : [...application.steps, removal(application)]
  for (const step of steps) test(`${application.name}: ${step.rule}`, () => compare(application, step))
}

test.run()
