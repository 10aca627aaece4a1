/** Flask on gunicorn with PostgreSQL. Its last step kills a machine. */
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { type Application, readList, submit } from './application.ts'
import { WITHIN_MS } from './platforms/platform.ts'

const NOTE = `Grüße; "quoted" & <b>'; DROP TABLE notes; --`
const HEADING = 'admin on https, theme dark'

const readNotes = async (page: Page) => ({
  heading: await page.getByRole('heading').textContent(),
  notes: await readList(page),
})

const addNote = async (page: Page, text: string): Promise<void> => {
  await page.getByLabel('Note').fill(text)
  await submit(page, 'Save')
}

export const NOTES: Application = {
  name: 'notes',
  isTenant: false,
  steps: [
    {
      rule: 'a user is redirected to HTTPS, logs in over HTTP/2, and writes a note',
      async observe({ page, project, takeErrors }) {
        await page.goto(`http://${project.hostname}/`)
        await page.getByLabel('User').fill('admin')
        await page.getByLabel('Password').fill('correct horse')
        await submit(page, 'Log in')
        await addNote(page, NOTE)
        return {
          ...(await readNotes(page)),
          url: page.url().replace(project.hostname, 'SITE'),
          protocol: await page.evaluate('performance.getEntriesByType("navigation")[0].nextHopProtocol'),
          errors: takeErrors(),
        }
      },
      expected: {
        heading: HEADING,
        notes: [`admin: ${NOTE}`],
        url: 'https://SITE/',
        protocol: 'h2',
        errors: [],
      },
    },
    {
      rule: 'after the machine of the web pod is killed, the user is still logged in and reads the note',
      isTuttiOnly: true,
      async observe({ page, takeErrors, environment: { cluster, dataHost } }) {
        const pod = (await cluster.pods(dataHost)).find(({ name }) => name === 'notes/web.1')
        const victim = cluster.lab.hosts.find(({ name }) => name === pod?.node)
        assert.ok(victim, 'the web pod is on a host')
        assert.is.not(victim, dataHost)
        victim.kill({ silent: true })
        await victim.isGone()
        await cluster.healthy('notes/web', 1, dataHost, WITHIN_MS)
        await page.reload()
        const reloaded = await readNotes(page)
        await addNote(page, 'after the failover')
        return { reloaded, notes: await readList(page), errors: takeErrors() }
      },
      expected: {
        reloaded: { heading: HEADING, notes: [`admin: ${NOTE}`] },
        notes: [`admin: ${NOTE}`, 'admin: after the failover'],
        errors: [],
      },
    },
  ],
}
