/**
 * The dashboard in a real browser, while nodes fail. The tests find elements by their accessible names, as a user does.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { LoginLink } from '../../node/dialects/native/schema/access.ts'
import { openBrowser, type TestBrowser, type Visit } from '../harness/browser/browser.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { until } from '../harness/run-command.ts'

/** The time from a node's failure until its pods run elsewhere, on a busy machine. */
const MOVED_WITHIN_MS = 60_000
/** A change in the cluster must appear on the page within this time. */
const SHOWN_WITHIN_MS = 3_000
const HELLO = 'echo "hello from $GREETER"; while :; do sleep 1; done'

const story = suite('dashboard')
let cluster: LocalCluster
let browser: TestBrowser
let visit: Visit

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(cluster.node(0), args)
  assert.is(code, 0, stderr)
  return stdout
}

const podsOn = (node: string) => visit.page.getByRole('region', { name: `Node ${node}` }).locator('.pod')
const tab = (name: string) =>
  visit.page
    .getByRole('navigation', { name: /^Parts of/ })
    .getByRole('link', { name, exact: true })
    .click()
const button = (name: string) => visit.page.getByRole('button', { name, exact: true }).click()
const confirm = (name: string) =>
  visit.page.getByRole('dialog').getByRole('button', { name, exact: true }).click()

story.before(async () => {
  ;[cluster, browser] = await Promise.all([LocalCluster.start(3), openBrowser()])
  const run = ['run', '--name', 'web', '--count', '3', '--env']
  await tutti(...run, 'GREETER=one', '--', 'sh', '-c', HELLO)
  await tutti(...run, 'GREETER=two', '--', 'sh', '-c', HELLO)
  visit = await browser.visit()
})

story.after.each(() => {
  assert.equal(visit.takeErrors(), [], 'no error in the console')
})

story.after(async () => {
  await browser?.close()
  await cluster?.stop()
})

story('a login link opens the nodes with their pods', async () => {
  const link: LoginLink = await cluster.node(0).client(AbortSignal.timeout(10_000)).createLoginLink()
  await visit.page.goto(`http://${cluster.node(0).apiAddress}${link.path}`)
  for (const { name } of cluster.nodes) await podsOn(name).first().waitFor()
})

story('a workload can be scaled with the keyboard alone', async () => {
  const { page } = visit
  await page.keyboard.press('2')
  await page.getByRole('heading', { name: 'Workloads' }).waitFor()
  await page.getByRole('link', { name: 'web', exact: true }).focus()
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: 'Scale' }).focus()
  await page.keyboard.press('Enter')
  await page.getByRole('spinbutton', { name: 'Pods' }).waitFor()
  await page.keyboard.press('ControlOrMeta+A')
  await page.keyboard.type('5')
  await page.getByText('tutti scale web=5').waitFor()
  await page.keyboard.press('Enter')
  await page.getByText('5 of 5 pods').waitFor({ timeout: MOVED_WITHIN_MS })
})

story('the logs tab shows output, and the terminal tab runs commands', async () => {
  const { page } = visit
  await tab('Logs')
  await page.getByText('hello from two').first().waitFor()
  await page.goto(page.url().replace(/#.*/, '#/pods/web.1?tab=terminal'))
  await page.locator('.xterm-rows').getByText(/[$#]/).first().waitFor()
  await page.keyboard.type('echo $((6*7)) is it\n')
  await page.locator('.xterm-rows').getByText('42 is it').waitFor()
})

story('killing a node on the chaos page shows its pods being rescheduled', async () => {
  const { page } = visit
  const victim = cluster.node(2).name
  await page.getByRole('link', { name: 'Chaos' }).click()
  await podsOn(victim).first().waitFor()
  await page
    .getByRole('group', { name: `Break ${victim}` })
    .getByRole('button', { name: 'Kill' })
    .click()
  await page.getByRole('spinbutton', { name: 'For how many seconds' }).fill('120')
  await page.getByText(`tutti chaos break kill ${victim} --for 120s`).waitFor()
  await confirm('Kill')
  await until('all pods to run elsewhere', MOVED_WITHIN_MS, async () => {
    const pods = await cluster.node(0).client(AbortSignal.timeout(10_000)).pods()
    const moved = pods.filter(({ node, state }) => node !== victim && state === 'running')
    return moved.length === 5 ? true : null
  })
  await podsOn(victim).first().waitFor({ state: 'detached', timeout: SHOWN_WITHIN_MS })
  await page.getByRole('link', { name: 'Machines' }).click()
  await page.getByText('5 of 5 pods healthy').waitFor()
})

story('a workload rolls back to its previous version', async () => {
  const { page } = visit
  await page.getByRole('link', { name: 'web', exact: true }).first().click()
  await button('Roll back')
  await page.getByText('tutti rollback web 1').waitFor()
  await confirm('Roll back')
  await tab('Logs')
  await page.getByText('hello from one').first().waitFor({ timeout: MOVED_WITHIN_MS })
})

story('when the node that serves the page dies, the page links to the other nodes', async () => {
  const { page } = visit
  assert.equal(visit.takeErrors(), [])
  cluster.node(0).kill()
  const alert = page.getByRole('alert')
  await alert.getByText('ash does not respond').waitFor()
  await alert.getByRole('link', { name: 'birch' }).click()
  await page.getByText('as birch sees it').waitFor()
  assert.not.match(page.url(), 'session')
  const others = visit.takeErrors().filter(text => !text.includes('net::ERR_'))
  assert.equal(others, [], 'the console has only network errors')
})

story.run()
