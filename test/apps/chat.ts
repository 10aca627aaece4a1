/** A chat room on Python's library websockets, whose source is a read-only folder of the project. */
import { createHash, randomBytes } from 'node:crypto'
import type { Page } from 'playwright-core'
import { until } from '../harness/run-command.ts'
import { type Application, readList, type Session } from './application.ts'
import { WITHIN_MS } from './platforms/platform.ts'

const FILE = randomBytes(2 * 1024 * 1024)
const CONNECTED = 'connected with chat.v1 and permessage-deflate'

const awaitLine = (page: Page, start: string): Promise<void> =>
  page.getByRole('listitem').filter({ hasText: start }).waitFor()

const join = async ({ project }: Session, page: Page, name: string): Promise<void> => {
  await page.goto(`https://${project.hostname}/?name=${name}`)
  await awaitLine(page, `${name} joined`)
}

const send = async (page: Page, message: string): Promise<void> => {
  await page.getByLabel('Message').fill(message)
  await page.getByRole('button', { name: 'Send' }).click()
}

export const CHAT: Application = {
  name: 'chat',
  isTenant: true,
  steps: [
    {
      rule: 'two users exchange text and a large file over WebSocket, and get the close code of the server',
      async observe(session) {
        const ada = session.page
        const bob = await ada.context().newPage()
        await join(session, ada, 'ada')
        await join(session, bob, 'bob')
        await send(ada, 'Grüße 👋')
        await awaitLine(bob, 'ada:')
        await bob.getByLabel('File').setInputFiles({ name: 'photo', mimeType: 'image/png', buffer: FILE })
        await send(bob, '')
        await awaitLine(bob, 'file')
        await send(bob, '/quit')
        await Promise.all([awaitLine(bob, 'closed'), awaitLine(ada, 'bob left')])
        return { ada: await readList(ada), bob: await readList(bob), errors: session.takeErrors() }
      },
      expected: {
        ada: [CONNECTED, 'ada joined release 1', 'bob joined release 1', 'ada: Grüße 👋', 'bob left'],
        bob: [
          CONNECTED,
          'bob joined release 1',
          'ada: Grüße 👋',
          `file ${createHash('sha256').update(FILE).digest('hex')}`,
          'closed with 4000 goodbye, bob',
        ],
        errors: [],
      },
    },
    {
      rule: 'a restart of the project lets the server close its connections, and the user joins again',
      async observe(session) {
        const { page, project } = session
        await project.restart()
        await awaitLine(page, 'closed')
        const last = (await readList(page)).at(-1)
        await join(session, page, 'ada')
        return [last, ...(await readList(page))]
      },
      expected: ['closed with 1001', CONNECTED, 'ada joined release 1'],
    },
    {
      rule: 'changing an environment variable deploys a new version',
      async observe(session) {
        await send(session.page, '/quit')
        await awaitLine(session.page, 'closed')
        await session.project.up({ RELEASE: '2' })
        await join(session, session.page, 'eve')
        return readList(session.page)
      },
      expected: [CONNECTED, 'eve joined release 2'],
    },
    {
      rule: 'the logs of the previous version are readable after the deploy',
      isTuttiOnly: true,
      async observe({ project, environment: { cluster, dataHost } }) {
        const hasStopped = async (): Promise<true | null> =>
          (await cluster.pods(dataHost)).filter(({ workload }) => workload === 'chat/server').length === 1 ||
          null
        await until('the previous pod to stop', WITHIN_MS, hasStopped, undefined, 200)
        return (await project.readLogs(['--previous'])).match(/\w+ joined release \d/g)
      },
      expected: ['ada joined release 1'],
    },
  ],
}
