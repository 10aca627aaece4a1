/** The system under test: a real engine when recording, or a cluster of three Tutti nodes that share an engine. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ImageRegistry, startImageRegistry } from '../../contract/docker/image-registry.ts'
import { startDockerEngine } from '../../harness/docker-engine.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { COMPOSE_1, COMPOSE_5 } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { run } from '../../harness/run-command.ts'
import type { Command, Group } from '../command.ts'
import type { CommandResult } from '../records.ts'
import { normalize } from './normalize.ts'

const NODES = 3
const COMMAND_WITHIN_MS = 60_000
/** The host port for commands that publish one. */
const PORT = '8123'
/** The same digits may occur within a random id. */
const PORT_AS_WORD = new RegExp(`\\b${PORT}\\b`, 'g')

/** The newest API version of the real engine. A cluster also serves later versions, whose responses differ. */
export const ENGINE_API_VERSION = '1.41'

export type Server = {
  /** The address, in the format of DOCKER_HOST. */
  readonly host: string
  /** The names of its machines. */
  readonly nodes: readonly string[]
  close(): Promise<void>
}

export const startEngine = async (): Promise<Server> => {
  const engine = await startDockerEngine({ swarm: true })
  return { host: `unix://${engine.socket}`, nodes: [hostname()], close: async () => engine.close() }
}

export const startCluster = async (): Promise<Server> => {
  const engine = await startDockerEngine()
  const cluster = await LocalCluster.startOn(engine, NODES)
  return {
    host: cluster.node(0).connection.replace('unix:', 'unix://'),
    nodes: cluster.nodes.map(({ name }) => name),
    async close() {
      await cluster.stop()
      engine.close()
    },
  }
}

type OnResult = (group: Group, command: Command, result: CommandResult) => void

/** A server with the files, the registry and the docker program that its commands use. */
export class Subject {
  readonly #server: Server
  readonly #directory = mkdtempSync(join(tmpdir(), 'tutti-compat-'))
  #registry: ImageRegistry | null = null

  /** `client` is the path of the docker program. */
  constructor(server: Server, client: string) {
    this.#server = server
    mkdirSync(join(this.#directory, 'bin'))
    symlinkSync(client, join(this.#directory, 'bin', 'docker'))
  }

  async start(): Promise<this> {
    const plugins = join(this.#directory, 'config', 'cli-plugins')
    mkdirSync(plugins, { recursive: true })
    need(COMPOSE_1)
    symlinkSync(need(COMPOSE_5), join(plugins, 'docker-compose'))
    this.#registry = await startImageRegistry(join(this.#directory, 'registry'))
    return this
  }

  /** `last` is the index of the last command to run. */
  async runGroup(group: Group, onResult: OnResult, last = group.commands.length - 1): Promise<void> {
    // The folder has the same name for every server, because Compose names projects after it.
    const folder = join(this.#directory, 'work', group.name)
    mkdirSync(folder, { recursive: true })
    for (const [file, text] of Object.entries(group.files ?? {})) writeFileSync(join(folder, file), text)
    for (const command of group.commands.slice(0, last + 1))
      onResult(group, command, await this.#run(command, folder))
  }

  async #run({ line }: Command, folder: string): Promise<CommandResult> {
    const shell = ['-c', `cd ${folder} && ${line}`]
    // `timeout` also kills the client, which would otherwise hold the output open.
    const limit = ['-s', 'KILL', `${COMMAND_WITHIN_MS / 1_000}`]
    const { code, stdout, stderr } = await run('timeout', [...limit, '/bin/sh', ...shell], {
      timeoutMs: 2 * COMMAND_WITHIN_MS,
      env: {
        PATH: `${this.#directory}/bin:/usr/bin:/bin`,
        HOME: this.#directory,
        DOCKER_CONFIG: join(this.#directory, 'config'),
        DOCKER_HOST: this.#server.host,
        DOCKER_API_VERSION: ENGINE_API_VERSION,
        REGISTRY: this.#registry?.host,
        PORT,
        TERM: 'xterm',
      },
    })
    const clean = (output: string) => normalize(output.replaceAll(PORT_AS_WORD, 'PORT'), this.#server.nodes)
    return { code, stdout: clean(stdout), stderr: clean(stderr) }
  }

  async close(): Promise<void> {
    await this.#registry?.stop()
    await this.#server.close()
    rmSync(this.#directory, { recursive: true, force: true })
  }
}
