/**
 * `npm run screenshots`: starts a real cluster, and takes the README's pictures of the dashboard. With `--all FOLDER`,
 * it also writes every page there, in both themes and at two widths. It requires root and `npm run test:setup`, and npm
 * runs it in a network namespace of its own.
 */
import { mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { isWithin } from '../../cli/compose/workload-form.ts'
import { openBrowser } from '../harness/browser/browser.ts'
import { must } from '../harness/run-command.ts'
import { captureAll, captureOverview } from './pictures.ts'
import { openScene, pathOf } from './scene.ts'

/** Nodes record their usage once a minute, and the charts need a few values. */
const HISTORY_MS = 120_000
const IMAGES = pathOf('../../cli/docs/images')

const { all } = parseArgs({ options: { all: { type: 'string' } } }).values
if (all !== undefined && isWithin(resolve(all), pathOf('../..'))) {
  console.error('--all requires a folder outside the repository, such as /tmp/pages')
  process.exit(2)
}

must('ip', ['link', 'set', 'lo', 'up'])
const scene = await openScene()
const browser = await openBrowser()
try {
  const node = scene.cluster.node(0)
  const createLink = async (): Promise<string> =>
    `http://${node.apiAddress}${(await node.client(AbortSignal.timeout(10_000)).createLoginLink()).path}`
  console.log(`The projects are running. Recording ${HISTORY_MS / 60_000} minutes of history.`)
  await pause(HISTORY_MS)
  if (all !== undefined) {
    mkdirSync(all, { recursive: true })
    await captureAll(browser, await createLink(), all)
  }
  await captureOverview(browser, await createLink(), IMAGES)
  console.log(`The pictures are in ${[IMAGES, all ?? []].flat().join(' and ')}`)
} finally {
  await browser.close()
  await scene.close()
}
