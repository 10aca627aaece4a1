/**
 * A lab of hosts on one machine. Each host is a network namespace on a shared bridge, with private PID, mount, UTS and
 * IPC namespaces and optionally its own dockerd. Killing a host's PID 1 simulates a machine crash: the kernel kills its
 * engine, containers and daemon at once. Requires root on Linux. `close` removes everything, and so does process exit.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Bridge, type Cable } from '../harness/bridge.ts'
import { DOCKER_ENGINE, NETWORK_TOOLS } from '../harness/prerequisites/catalog.ts'
import { need, needRoot } from '../harness/prerequisites/prerequisite.ts'
import { attempt, must } from '../harness/run-command.ts'
import { Host, type HostOptions, LAB_GROUP } from './host.ts'

const BRIDGE = 'br-tutti'
/** The lab's /24 prefix. The bridge is firewalled, so no traffic leaves it. */
export const NETWORK = '10.77.0'
/** The address at which hosts reach servers in the test process. */
export const BRIDGE_ADDRESS = `${NETWORK}.254`
/** By default, all containers together would get the share of a single process. */
const CONTAINER_SHARES = 16_384

export class Lab {
  readonly directory: string
  readonly hosts: Host[] = []
  readonly #bridge: Bridge
  readonly #options: HostOptions
  #isClosed = false
  readonly #onExit = () => this.closeNow()
  readonly #onSignal = () => {
    this.closeNow()
    process.exit(1)
  }

  private constructor(directory: string, bridge: Bridge, options: HostOptions) {
    this.directory = directory
    this.#bridge = bridge
    this.#options = options
  }

  /** Creates a lab without hosts. Removes the leftovers of a previous lab. */
  static async open(options: HostOptions = { hasEngine: true }): Promise<Lab> {
    needRoot()
    need(NETWORK_TOOLS)
    need(DOCKER_ENGINE)
    const lab = new Lab(mkdtempSync(join(tmpdir(), 'tutti-lab-')), Bridge.open(BRIDGE, NETWORK), options)
    process.on('exit', lab.#onExit)
    process.on('SIGTERM', lab.#onSignal)
    process.on('SIGINT', lab.#onSignal)
    if (options.hasEngine) {
      createImageRoot(lab.directory)
      weighContainers(CONTAINER_SHARES)
    }
    return lab
  }

  /**
   * Adds hosts and waits until they have booted and their engines respond. Host numbers start at 1 and are never
   * reused.
   */
  async add(count: number): Promise<readonly Host[]> {
    const added = Array.from(
      { length: count },
      (_, offset) => new Host(this.directory, this.hosts.length + offset + 1, this.#options),
    )
    for (const host of added) {
      this.#bridge.connect(host)
      host.setAddress(`${NETWORK}.${host.number}`)
      this.hosts.push(host)
      host.boot()
    }
    await Promise.all(added.map(host => host.isUp()))
    for (const host of added) host.importImage()
    return added
  }

  /** Attaches a machine that is not a lab host to the bridge. */
  connect(cable: Cable): void {
    this.#bridge.connect(cable)
  }

  host(number: number): Host {
    const host = this.hosts[number - 1]
    if (host === undefined) throw new Error(`the lab has no host ${number}`)
    return host
  }

  /** Idempotent and synchronous, so that it also works in an exit handler. */
  closeNow(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    for (const host of this.hosts) host.killInit()
    this.#bridge.close()
    removeCgroups()
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }

  async close(): Promise<void> {
    this.closeNow()
    process.off('exit', this.#onExit)
    process.off('SIGTERM', this.#onSignal)
    process.off('SIGINT', this.#onSignal)
    await Promise.all(this.hosts.map(host => host.isGone()))
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }
}

/** Creates the root file system of the test image: a static busybox with its applets. */
const createImageRoot = (directory: string): void => {
  const root = join(directory, 'image')
  mkdirSync(join(root, 'bin'), { recursive: true })
  mkdirSync(join(root, 'www'), { recursive: true })
  mkdirSync(join(root, 'tmp'), { recursive: true })
  writeFileSync(join(root, 'www', 'index.html'), 'tutti\n')
  must('cp', ['/bin/busybox', join(root, 'bin', 'busybox')])
  for (const applet of must('/bin/busybox', ['--list'])
    .split('\n')
    .filter(name => name !== '' && name !== 'busybox')) {
    attempt('ln', ['-s', 'busybox', join(root, 'bin', applet)])
  }
}

/** Sets the CPU weight that all containers of the lab have together. A session outside of them has 1,024. */
export const weighContainers = (shares: number): void => {
  const group = `/sys/fs/cgroup/cpu/${LAB_GROUP}`
  if (!existsSync('/sys/fs/cgroup/cpu')) return
  mkdirSync(group, { recursive: true })
  writeFileSync(join(group, 'cpu.shares'), String(shares))
}

const removeCgroups = (): void => {
  for (const controller of existsSync('/sys/fs/cgroup') ? readdirSync('/sys/fs/cgroup') : []) {
    const folder = join('/sys/fs/cgroup', controller, LAB_GROUP)
    if (existsSync(folder)) attempt('find', [folder, '-depth', '-type', 'd', '-exec', 'rmdir', '{}', ';'])
  }
}
