/** Debian's WordPress on Apache with MariaDB, as a staging site behind a password. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { get } from 'node:https'
import { buffer } from 'node:stream/consumers'
import { type Application, type Session, submit } from './application.ts'

const GUEST = 'guest:staging password'
const ADMIN_PASSWORD = 'correct horse battery staple 4711'
const HSTS = 'max-age=31536000; includeSubDomains'
/** Close to PHP's default limit for uploads. */
const UPLOAD = Buffer.from(randomBytes(900_000).toString('hex'))

const download = ({ project, environment }: Session, path: string, auth?: string) =>
  new Promise<{ status: number; challenge: string; hsts: string; body: Buffer }>((resolve, reject) => {
    const options = { ca: readFileSync(environment.caFile), auth, agent: false }
    get(`https://${project.hostname}${path}`, options, response => {
      const { 'www-authenticate': challenge = '', 'strict-transport-security': hsts = '' } = response.headers
      buffer(response).then(
        body => resolve({ status: response.statusCode ?? 0, challenge, hsts, body }),
        reject,
      )
    }).on('error', reject)
  })

export const BLOG: Application = {
  name: 'blog',
  isTenant: true,
  steps: [
    {
      rule: 'the site requires basic auth, and every response has HSTS',
      async observe(session) {
        const responses = await Promise.all(
          [undefined, 'guest:wrong', GUEST].map(auth => download(session, '/readme.html', auth)),
        )
        // Parameters after the realm, such as the charset, are optional (RFC 7617).
        return responses.map(({ status, challenge, hsts }) => [status, challenge.split(',')[0], hsts])
      },
      expected: [
        [401, 'Basic realm="Staging"', HSTS],
        [401, 'Basic realm="Staging"', HSTS],
        [200, '', HSTS],
      ],
    },
    {
      rule: 'the owner installs WordPress and logs in over HTTPS',
      async observe({ page, project }) {
        // The browser remembers the password for the site, as it does after its dialog.
        await page.goto(`https://${encodeURI(GUEST)}@${project.hostname}/readme.html`)
        await page.goto(`https://${project.hostname}/`)
        await page.getByLabel('Site Title').fill('Käse & Brot')
        await page.getByLabel('Username').fill('ada')
        await page.locator('#pass1').fill(ADMIN_PASSWORD)
        await page.getByLabel('Your Email').fill('ada@example.com')
        await submit(page, 'Install WordPress')

        await page.goto(`https://${project.hostname}/wp-admin/media-new.php?browser-uploader`)
        // The page moves the focus and empties the password field once, shortly after it has loaded.
        await page.locator('#user_login:focus').fill('ada')
        await page.getByLabel('Password', { exact: true }).fill(ADMIN_PASSWORD)
        await submit(page, 'Log In')
        const cookies = await page.context().cookies()
        return {
          title: await page.title(),
          greeting: await page.locator('#wp-admin-bar-my-account > a').textContent(),
          secureCookies: cookies.filter(({ name, secure }) => secure && /_(sec|logged_in)_/.test(name))
            .length,
        }
      },
      expected: {
        title: 'Upload New Media ‹ Käse & Brot — WordPress',
        greeting: 'Howdy, ada',
        secureCookies: 3,
      },
    },
    {
      rule: 'a file that the owner uploads to the volume is served unchanged',
      async observe(session) {
        const { page } = session
        await page
          .locator('#async-upload')
          .setInputFiles({ name: 'menu.txt', mimeType: 'text/plain', buffer: UPLOAD })
        await submit(page, 'Upload')
        const stored = await session.project.exec('wordpress', [
          'find',
          '/var/lib/wordpress',
          '-name',
          'menu.txt',
        ])
        const { status, body } = await download(
          session,
          stored.trim().replace('/var/lib/wordpress', ''),
          GUEST,
        )
        return { page: new URL(page.url()).pathname, status, isUnchanged: body.equals(UPLOAD) }
      },
      expected: { page: '/wp-admin/upload.php', status: 200, isUnchanged: true },
    },
  ],
}
