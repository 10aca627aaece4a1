/** PostgreSQL and SQLite in one pod on three lab hosts, each in its own volume. Sharing a pod makes them share each fault. */
import { join } from 'node:path'
import type { VolumeView } from '../../../node/dialects/native/schema/api.ts'
import { LABEL } from '../../../node/runtime/docker/containers.ts'
import { run, until } from '../../harness/run-command.ts'
import { LabCluster } from '../cluster.ts'
import type { Host, HostOptions } from '../host.ts'
import { IMAGE, loadDatabaseImage, POSTGRESQL_BIN } from './image.ts'
import { type Database, Journal, lastAckMsOf } from './journal.ts'

export const WORKLOAD = 'db'
/** Long enough for a gigabyte on a starved machine. */
export const STEP_TIMEOUT_MS = 300_000
const PUBLISHED_PORT = 15_432
const POLL_MS = 200

export type Setup = {
  /** Each is also the name of its container and its volume. */
  readonly names: readonly Database[]
  /** The size of each database. */
  readonly megabytes: number
  readonly engineDisk?: HostOptions['engineDisk']
}

/** Fields of a mount in a workload file. */
export type Policy = {
  readonly replicas?: number
  readonly copyEvery?: string
  readonly maxDataLoss?: string
  readonly backup?: { readonly schedule: string }
}

export class Databases {
  readonly cluster: LabCluster
  readonly journal: Journal
  readonly names: readonly Database[]
  readonly #megabytes: number
  readonly #clientRoot: string
  /** Hosts that the test has killed or unplugged. */
  readonly lost = new Set<Host>()

  private constructor(cluster: LabCluster, { names, megabytes }: Setup) {
    this.cluster = cluster
    this.names = names
    this.#megabytes = megabytes
    this.journal = new Journal(join(cluster.lab.directory, 'journal'))
    this.#clientRoot = loadDatabaseImage(cluster.lab)
  }

  /** Creates the cluster, with each host in its own zone. */
  static async open(setup: Setup): Promise<Databases> {
    const cluster = await LabCluster.found(3, {
      hasEngine: true,
      // The flags of `cli/bin.mjs`, which the test runner's launcher bypasses. They decide what a bulk transfer costs.
      nodeEnv: { NODE_OPTIONS: '--expose-gc --v8-pool-size=2 --max-semi-space-size=8' },
      labelsOf: number => [`zone=z${number}`],
      ...(setup.engineDisk === undefined ? {} : { engineDisk: setup.engineDisk }),
    })
    try {
      return new Databases(cluster, setup)
    } catch (thrown) {
      await cluster.close()
      throw thrown
    }
  }

  get hosts(): readonly Host[] {
    return this.cluster.lab.hosts.filter(host => !this.lost.has(host))
  }

  /** Creates or updates the workload, and waits until all databases accept writes. */
  async apply(policy: Policy): Promise<void> {
    const containers = this.names.map(name => ({
      name,
      image: IMAGE,
      command: [`start-${name}`],
      env: { MEGABYTES: String(this.#megabytes) },
      ports: name === 'postgresql' ? [5_432] : [],
      // PostgreSQL's fast shutdown. After SIGTERM it would wait for its clients.
      stopSignal: 'SIGINT',
      mounts: [{ volume: name, path: '/data', ...policy }, `${this.journal.directory}:/journal`],
    }))
    const service = { ports: [`${PUBLISHED_PORT}:5432`] }
    const file = { name: WORKLOAD, service, pod: { hostname: '$(NODE)', containers } }
    await this.tutti(['apply', '--detach', '-f', '-'], JSON.stringify(file))
    await this.waitForWrites(Date.now())
  }

  /** Runs a command on a reachable host, and returns its output. Throws if it fails. */
  async tutti(args: readonly string[], input = ''): Promise<string> {
    const { code, stdout, stderr } = await this.hosts[0]!.tutti(args, { input, timeoutMs: STEP_TIMEOUT_MS })
    if (code !== 0) throw new Error(`tutti ${args.join(' ')}: ${stderr}${stdout}${this.describe()}`)
    return stdout
  }

  /** Returns the command that runs a client of PostgreSQL outside all pods. */
  clientCommand(program: string, address: string, port: number): readonly string[] {
    const server = ['--host', address, '--port', String(port), '--username', 'postgres']
    return ['chroot', this.#clientRoot, join(POSTGRESQL_BIN, program), ...server]
  }

  /** Runs a client of PostgreSQL against the published port of a reachable host. */
  runClient(program: string, args: readonly string[]) {
    const [command = '', ...server] = this.clientCommand(program, this.hosts[0]!.address, PUBLISHED_PORT)
    return run(command, [...server, ...args], { timeoutMs: STEP_TIMEOUT_MS })
  }

  /** Returns the rows of the result, with `|` between the columns. */
  async query(database: Database, sql: string): Promise<readonly string[]> {
    if (database === 'sqlite') {
      const command = ['sqlite3', '-bail', '-cmd', '.timeout 60000', '/data/app.db', sql]
      return splitLines(await this.tutti(['exec', '--container', database, WORKLOAD, ...command]))
    }
    const { code, stdout, stderr } = await this.runClient('psql', ['-qAt', '--command', sql])
    if (code !== 0) throw new Error(`${sql}: ${stderr}`)
    return splitLines(stdout)
  }

  /**
   * Waits until each database has acknowledged a write on a reachable host after `sinceMs`, and PostgreSQL responds at
   * its published port. Returns that host.
   */
  async waitForWrites(sinceMs: number): Promise<Host> {
    const findHost = (database: Database): Host | null => {
      const writer = this.journal.writers(database).at(-1)
      if (writer === undefined || lastAckMsOf(writer) <= sinceMs) return null
      return this.hosts.find(host => host.name === writer.node) ?? null
    }
    const host = await this.until('all databases to accept writes', () => {
      const [first = null, ...others] = this.names.map(findHost)
      return others.every(other => other === first) ? first : null
    })
    await this.until('PostgreSQL to respond at its published port', async () =>
      (await this.runClient('pg_isready', ['--timeout', '1'])).code === 0 ? true : null,
    )
    return host
  }

  /** Waits until all hosts are voters, so that the cluster survives the loss of any one. */
  async waitForVoters(): Promise<void> {
    await this.until('three voters', async () => {
      const views = await Promise.all(this.hosts.map(host => this.cluster.raft(host)))
      return views.every(view => view?.hasQuorum && !view.isJoint && view.voters.length === 3) || null
    })
  }

  async volumes(): Promise<readonly VolumeView[]> {
    return this.cluster.volumes(this.hosts[0]!)
  }

  /** Waits until a reachable standby has a copy of all volumes that is newer than `sinceMs`, and recent enough. */
  waitForCopy(
    sinceMs: number,
    ageMsMax = Number.POSITIVE_INFINITY,
  ): Promise<{ readonly standby: Host; readonly asOfMs: number }> {
    return this.until('a standby copy', async () => {
      const copies = (await this.volumes()).map(volume => volume.copies[0])
      const asOfMs = Math.min(...copies.map(copy => Date.parse(copy?.asOf ?? '')))
      const standby = this.hosts.find(host => copies.every(copy => copy?.node === host.name))
      const isRecent = asOfMs > Math.max(sinceMs, Date.now() - ageMsMax)
      return copies.length > 0 && standby !== undefined && isRecent ? { standby, asOfMs } : null
    })
  }

  /** Returns the host path of a volume's live files. */
  livePath(host: Host, volume: Database): string {
    const names = splitLines(
      host.docker('volume', 'ls', '--quiet', `--filter=label=${LABEL.volume}=${volume}`),
    )
    if (names.length !== 1) throw new Error(`${host.name} has the volumes [${names}] for ${volume}`)
    return host.docker('volume', 'inspect', '--format', '{{.Mountpoint}}', names[0]!).trim()
  }

  until<Result>(what: string, poll: () => Promise<Result | null> | Result | null): Promise<Result> {
    return until(what, STEP_TIMEOUT_MS, poll, () => this.describe(), POLL_MS)
  }

  describe(): string {
    return this.cluster.lab.hosts.map(host => `\nlog of ${host.name}:\n${host.nodeLog()}`).join('')
  }
}

const splitLines = (text: string): readonly string[] => text.split('\n').filter(line => line !== '')
