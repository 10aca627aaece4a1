/** Drives Compose projects on three hosts with the real client: up, scale, lose a host, up again, and down. */
import { fileURLToPath } from 'node:url'
import * as assert from 'uvu/assert'
import { run, until } from '../../harness/run-command.ts'
import type { LabCluster } from '../cluster.ts'
import type { Host } from '../host.ts'

const COMMAND_WITHIN_MS = 120_000
const MOVED_WITHIN_MS = 60_000

export type Compose = {
  /** The command prefix: `docker-compose`, or `docker compose`. */
  readonly argv: readonly string[]
  readonly environment: Readonly<Record<string, string>>
}

export type Project = {
  /** The name of the project's directory. */
  readonly name: string
  /** Global options for each command, such as a profile. */
  readonly options: readonly string[]
  /** The service whose container sends the test requests. */
  readonly from: string
  /** The expected response for each URL. */
  readonly pages: Readonly<Record<string, RegExp>>
  /** The service that is scaled. */
  readonly scaled: string
  readonly services: readonly string[]
}

export const PROJECTS: readonly Project[] = [
  {
    name: 'shop',
    options: [],
    from: 'web',
    pages: {
      'http://web/': /^order\nwarm$/,
      'http://db:3306/order': /^order$/,
      'http://cache:6379/state': /^warm$/,
    },
    scaled: 'cache',
    services: ['cache', 'db', 'web'],
  },
  {
    name: 'built',
    options: [],
    from: 'client',
    pages: { 'http://web/': /^built page\nhello$/ },
    scaled: 'web',
    services: ['client', 'web'],
  },
  {
    name: 'profiles',
    options: ['--profile', 'debug'],
    from: 'client',
    pages: { 'http://web/': /^good morning$/, 'http://shop/': /^good morning$/ },
    scaled: 'web',
    services: ['client', 'web'],
  },
]

export class ProjectRun {
  readonly #compose: Compose
  readonly #project: Project
  readonly #host: Host

  /** The client connects to the node on `host`. */
  constructor(compose: Compose, project: Project, host: Host) {
    this.#compose = compose
    this.#project = project
    this.#host = host
  }

  async #client(argv: readonly string[]): Promise<string> {
    const [program = '', ...args] = argv
    const { code, stdout, stderr } = await run(program, args, {
      timeoutMs: COMMAND_WITHIN_MS,
      env: { ...this.#compose.environment, DOCKER_HOST: `unix://${this.#host.dataDirectory}/tutti.sock` },
    })
    assert.is(code, 0, `${argv.join(' ')} fails: ${stderr}`)
    return stdout.trim()
  }

  compose(...args: readonly string[]): Promise<string> {
    const folder = fileURLToPath(new URL(`${this.#project.name}/`, import.meta.url))
    const projectFlags = ['--project-directory', folder, '-f', `${folder}compose.yaml`]
    return this.#client([...this.#compose.argv, ...projectFlags, ...this.#project.options, ...args])
  }

  docker(...args: readonly string[]): Promise<string> {
    return this.#client(['docker', ...args])
  }

  /** Waits until every service is reachable by name from a container of the project. */
  async reachesAll(): Promise<void> {
    for (const [url, page] of Object.entries(this.#project.pages))
      await until(`${url} to respond`, MOVED_WITHIN_MS, async () => {
        const args = ['exec', '-T', this.#project.from, 'wget', '-q', '-O', '-', url]
        return page.test(await this.compose(...args).catch(() => '')) ? true : null
      })
  }

  /** Maps the name of each running container to its host. */
  async places(): Promise<ReadonlyMap<string, string>> {
    const filter = `label=com.docker.compose.project=${this.#project.name}`
    const ids = (await this.docker('ps', '-q', '--filter', filter)).split('\n').filter(id => id !== '')
    if (ids.length === 0) return new Map()
    const lines = await this.docker('inspect', '-f', '{{.Name}} {{.Node.Name}}', ...ids)
    return new Map(lines.split('\n').map(line => line.split(' ') as [string, string]))
  }
}

export const composeUpToDown = async (
  { lab }: LabCluster,
  compose: Compose,
  project: Project,
): Promise<void> => {
  const [first] = lab.hosts as [Host]
  const client = new ProjectRun(compose, project, first)
  const { scaled, services } = project
  await client.compose('up', '-d')
  await client.reachesAll()
  await client.compose('up', '-d', '--scale', `${scaled}=3`)
  const places = await client.places()
  assert.is(places.size, services.length + 2, [...places].join('; '))
  // Spare the database's host: its volume is local, so the database could not move.
  const withVolume = [...places].find(([name]) => name.includes('db'))?.[1]
  const victim = lab.hosts.find(({ name }) => name !== first.name && name !== withVolume)!
  victim.kill({ silent: true })
  await until('all containers to run elsewhere', MOVED_WITHIN_MS, async () => {
    const now = [...(await client.places()).values()]
    return now.length === places.size && !now.includes(victim.name) ? true : null
  })
  await client.compose('up', '-d', '--scale', `${scaled}=3`)
  await client.reachesAll()
  await victim.revive()
  victim.startNode([])
  await client.compose('down', '-v')
  assert.is((await client.places()).size, 0, 'down removes all containers')
}
