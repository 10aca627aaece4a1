/** The dashboard's login and routing. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Channel, list, openPage, type Responder, refusal, stream } from './page.ts'
import { live, node } from './views.ts'

const respondByDefault: Responder = ({ path }) => (path.startsWith('live') ? stream(live()).response : list())

test('a URL with invalid percent-encoding still shows a page', async () => {
  const page = await openPage('#/workloads/100%', respondByDefault)
  await page.shows('There is no workload 100%.')
  page.location.hash = '#/nodes/%E0%A4%A'
  await page.shows('There is no node %E0%A4%A.')
})

test('a shortcut to another page scrolls to the top, and history navigation does not scroll', async () => {
  const page = await openPage('', respondByDefault)
  await page.shows('as ash sees it')
  page.press('4')
  assert.equal([page.location.hash, page.scrolledTo], ['#/events', [0]])
  page.location.hash = '#/logs'
  assert.equal(page.scrolledTo, [0], 'going back keeps the scroll position')
})

test('a response that is not from a node is reported by its status', async () => {
  const page = await openPage('#/events', request =>
    request.path.startsWith('events') ? new Response('<html>', { status: 431 }) : respondByDefault(request),
  )
  await page.shows('the response has status 431')
})

test('bidirectional control characters are escaped in the page title', async () => {
  const page = await openPage(`#/workloads/${encodeURIComponent('\u202egnp')}`, respondByDefault)
  await page.shows('There is no workload')
  assert.is(page.title(), '\\u202egnp · workloads · trio')
})

test('a login link pasted into an open tab logs the user in', async () => {
  const page = await openPage(
    '',
    request => (request.path === '/ui/login' ? newSession() : respondByDefault(request)),
    {
      session: null,
    },
  )
  await page.shows('Or enter a token')
  page.location.hash = '#code=abc'
  await page.shows('as ash sees it')
  assert.is(page.location.hash, '', 'the code is removed from the URL')
})

test('the page shows an error when the node does not respond to a login link', async () => {
  const page = await openPage('#code=abc', () => null, { session: null })
  await page.shows('does not respond')
})

test('a malformed token is rejected at once', async () => {
  const page = await openPage('', respondByDefault, { session: null })
  await page.shows('Or enter a token')
  page.type(page.find('input'), 'tutti1_abc…')
  await page.submit()
  await page.shows('This is not a token')
})

test('a log-out ends the session in all tabs', async () => {
  const page = await openPage('', respondByDefault)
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

test('the next user sees no data of the previous user', async () => {
  const respond: Responder = ({ path, token }) => {
    if (!path.startsWith('live')) return list()
    if (token === 'Bearer old') return refusal(401, 'the session has ended')
    const isBound = token === 'Bearer bound'
    return stream(live(isBound ? { status: null, nodes: null } : { nodes: [node({ name: 'birch' })] }))
      .response
  }
  let isOver = false
  const page = await openPage('', request =>
    respond({ ...request, token: isOver && request.token === 'Bearer tutti' ? 'Bearer old' : request.token }),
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
