/** Django with a migration, an RQ worker, Redis, PostgreSQL, and nginx for static files, on a front and a back network. */
import { until } from '../harness/run-command.ts'
import { type Application, readList, submit } from './application.ts'
import { WITHIN_MS } from './platforms/platform.ts'

/** Prints for each `host:port` whether it accepts a connection. An isolated address drops packets, so that attempt times out. */
const PROBE = `
import socket, sys
for target in sys.argv[1:]:
    try:
        socket.create_connection(target.split(":"), timeout=3)
        print("open")
    except OSError:
        print("closed")
`

export const WORDS: Application = {
  name: 'words',
  isTenant: true,
  steps: [
    {
      rule: 'the migration has completed, and all other services run',
      observe: ({ project }) => project.listRunning(),
      expected: ['db', 'redis', 'static', 'web', 'worker'],
    },
    {
      rule: 'a one-off command has the environment variables of the override file, and reaches the database',
      async observe({ project }) {
        const user = ['--username', 'ada', '--email', 'ada@example.com']
        const { code, stdout, stderr } = await project.run('web', [
          './manage.py',
          'createsuperuser',
          '--noinput',
          ...user,
        ])
        return code === 0 ? stdout : stderr
      },
      expected: 'Superuser created successfully.\n',
    },
    {
      rule: 'a failing one-off command returns its output, its errors and its exit code',
      async observe({ project }) {
        const { code, stdout, stderr } = await project.run('web', [
          './manage.py',
          'import_texts',
          'only once',
          '',
        ])
        return { code, stdout, error: /^CommandError.*/m.exec(stderr)?.[0] ?? stderr }
      },
      expected: { code: 3, stdout: 'imported only once\n', error: 'CommandError: a text is empty' },
    },
    {
      rule: 'a user logs in, gets the style sheet from nginx, and sees the result of the worker',
      async observe({ page, project, takeErrors }) {
        await page.goto(`https://${project.hostname}/`)
        await page.getByLabel('Username').fill('ada')
        await page.getByLabel('Password').fill('correct horse')
        await submit(page, 'Log in')
        await page.getByLabel('Text').fill('one two three')
        await submit(page, 'Count')
        const readCounted = async (): Promise<readonly string[] | null> => {
          await page.reload()
          const texts = await readList(page)
          return texts.some(text => text.endsWith('queued')) ? null : texts
        }
        return {
          texts: await until('the worker', WITHIN_MS, readCounted, undefined, 300),
          heading: await page.getByRole('heading').textContent(),
          colour: await page.evaluate('getComputedStyle(document.querySelector("h1")).color'),
          errors: takeErrors(),
        }
      },
      expected: {
        texts: ['only once: 2', 'one two three: 3'],
        heading: 'Staging: ada on https',
        colour: 'rgb(0, 100, 0)',
        errors: [],
      },
    },
    {
      rule: 'a service on the front network cannot reach the database by name or by address',
      async observe({ project }) {
        const [address] = (await project.exec('web', ['getent', 'hosts', 'db'])).split(' ')
        const probe = ['python3', '-c', PROBE, 'web:8000', 'db:5432', `${address}:5432`]
        const [web, front] = await Promise.all(['web', 'static'].map(service => project.exec(service, probe)))
        return { web, front }
      },
      expected: { web: 'open\nopen\nopen\n', front: 'open\nclosed\nclosed\n' },
    },
    {
      rule: 'the project logs include the output of all services, including the completed migration',
      async observe({ project }) {
        const logs = await project.readLogs()
        const lines = ['Applying words.0001_initial... OK', 'counted 3 words', 'GET /static/css/site.css']
        return { missing: lines.filter(line => !logs.includes(line)) }
      },
      expected: { missing: [] },
    },
  ],
}
