/** Who is in, and what address shows what. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Answer, Channel, list, openPage, refusal, stream } from './page.ts'
import { live, node } from './views.ts'

const usual: Answer = ({ path }) => (path.startsWith('live') ? stream(live()).response : list())

test('an address with a lone percent sign shows a page', async () => {
  const page = await openPage('#/workloads/100%', usual)
  await page.shows('There is no workload 100%.')
  page.location.hash = '#/nodes/%E0%A4%A'
  await page.shows('There is no node %E0%A4%A.')
})

test('another page begins at its top, and another part of it stays where it is', async () => {
  const page = await openPage('', usual)
  await page.shows('as ash sees it')
  page.press('4')
  assert.equal([page.location.hash, page.scrolledTo], ['#/events', [0]])
  page.location.hash = '#/logs'
  assert.equal(page.scrolledTo, [0], 'the way back leads to where its reader was')
})

test('an answer that is not from a node is told by its status', async () => {
  const page = await openPage('#/events', asked =>
    asked.path.startsWith('events') ? new Response('<html>', { status: 431 }) : usual(asked),
  )
  await page.shows('the response has status 431')
})

test('the title of the page has no characters that turn its direction', async () => {
  const page = await openPage(`#/workloads/${encodeURIComponent('\u202egnp')}`, usual)
  await page.shows('There is no workload')
  assert.is(page.title(), '\\u202egnp · workloads · trio')
})

test('a login link that is pasted into an open tab lets its reader in', async () => {
  const page = await openPage('', asked => (asked.path === '/ui/login' ? newSession() : usual(asked)), {
    session: null,
  })
  await page.shows('Or enter a token')
  page.location.hash = '#code=abc'
  await page.shows('as ash sees it')
  assert.is(page.location.hash, '', 'the code leaves the address')
})

test('when the node does not answer to a login link, the page says so', async () => {
  const page = await openPage('#code=abc', () => null, { session: null })
  await page.shows('does not respond')
})

test('text that can be no token is refused at once', async () => {
  const page = await openPage('', usual, { session: null })
  await page.shows('Or enter a token')
  page.type(page.find('input'), 'tutti1_abc…')
  await page.submit()
  await page.shows('This is not a token')
})

test('a log-out ends the session in all tabs', async () => {
  const page = await openPage('', usual)
  await page.shows('as ash sees it')
  const other = new Channel('tutti sessions')
  const heard: unknown[] = []
  other.addEventListener('message', ({ data }: MessageEventInit) => heard.push(data))
  other.postMessage('log out')
  await page.shows('Or enter a token')
  page.type(page.find('input'), 'another')
  await page.submit()
  page.location.hash = '#/access'
  await page.shows('as ash sees it')
})

test('the next reader sees nothing of the one before', async () => {
  const answer: Answer = ({ path, token }) => {
    if (!path.startsWith('live')) return list()
    if (token === 'Bearer old') return refusal(401, 'the session has ended')
    const isBound = token === 'Bearer bound'
    return stream(live(isBound ? { status: null, nodes: null } : { nodes: [node({ name: 'birch' })] }))
      .response
  }
  let isOver = false
  const page = await openPage('', asked =>
    answer({ ...asked, token: isOver && asked.token === 'Bearer tutti' ? 'Bearer old' : asked.token }),
  )
  await page.shows('birch')
  isOver = true
  new Channel('tutti sessions').postMessage('log out')
  await page.shows('Or enter a token')
  page.type(page.find('input'), 'bound')
  await page.submit()
  await page.hides('Or enter a token')
  await page.hides('birch')
})

const newSession = (): Response => Response.json({ session: 'tuttis1.a.b' })

test.run()
