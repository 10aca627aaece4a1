/** Images of real software, built from Debian's packages. Every engine gets them in advance, as it would pull them from a registry. */
import { fileURLToPath } from 'node:url'
import * as assert from 'uvu/assert'
import type { Host } from '../chaos/host.ts'
import { DOCKER_20, FLASK_ROOT, POSTGRESQL_ROOT } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { run } from '../harness/run-command.ts'

const WITHIN_MS = 180_000
const PATH = 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** Debian's client builds without the buildx plugin. */
const docker = async ({ dockerSocket }: Host, ...args: readonly string[]): Promise<void> => {
  const words = ['--host', `unix://${dockerSocket}`, ...args]
  const { code, stdout, stderr } = await run(need(DOCKER_20), words, { timeoutMs: WITHIN_MS })
  assert.is(code, 0, `docker ${args.join(' ')}: ${stdout}${stderr}`)
}

/** `tutti-test/flask`: Python with Flask, gunicorn and psycopg2. */
export const loadFlaskImage = (host: Host): Promise<void> =>
  docker(host, 'import', '--change', PATH, need(FLASK_ROOT), 'tutti-test/flask')

/** `tutti-test/postgresql`: PostgreSQL 15. It takes `POSTGRES_PASSWORD`, and keeps its files in `/var/lib/postgresql/data`. */
export const loadPostgresqlImage = async (host: Host): Promise<void> => {
  await docker(host, 'import', need(POSTGRESQL_ROOT), 'tutti-test/postgresql-root')
  const folder = fileURLToPath(new URL('images/postgresql', import.meta.url))
  await docker(host, 'build', '--tag', 'tutti-test/postgresql', folder)
}
