/** One host of the lab: its power, network link, container engine and Tutti daemon. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { chmodSync, closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readLiveProcess } from '../../cli/demo/processes.ts'
import { type Cable, plug, setAddress } from '../harness/bridge.ts'
import { LAUNCHER, NODE_LAUNCHER } from '../harness/program/launcher.ts'
import { attempt, type Finished, must, run, until } from '../harness/run-command.ts'
import { listOthersInNamespace, readComm } from './host-processes.ts'

const COMMAND_TIMEOUT_MS = 60_000
/** The size of a sparse file. */
const ENGINE_DISK_SIZE = '20G'
/**
 * The cgroup of all containers of a lab. Its name contains the PID, because all test processes share the cgroup tree.
 */
export const LAB_GROUP = `tutti-lab-${process.pid}`

export type HostOptions = {
  /**
   * Whether hosts have container engines. Without engines a lab starts in a second, and nodes run pods as processes.
   */
  readonly hasEngine: boolean
  /** Returns the node labels for a host number, such as `zone=north`. */
  readonly labelsOf?: (number: number) => readonly string[]
  /** The upstream DNS server. Defaults to the host's own loopback address, where no server responds. */
  readonly nameServer?: string
  /** Extra flags of `tutti start` on every host. */
  readonly nodeFlags?: readonly string[]
  /** Extra environment variables of the daemon on every host. */
  readonly nodeEnv?: Readonly<Record<string, string>>
  /** Gives each engine its own file system on a loop device. Its files are visible only inside the host. */
  readonly engineDisk?: 'ext4' | 'xfs'
}

export class Host implements Cable {
  readonly number: number
  readonly name: string
  readonly namespace: string
  /** The bridge side of the host's veth pair. */
  readonly link: string
  readonly directory: string
  readonly dataDirectory: string
  readonly dockerSocket: string
  address = ''
  #init: ChildProcess | null = null
  /**
   * The nsenter process that started the daemon. It stops itself when its child gets SIGSTOP, so it needs its own
   * SIGCONT.
   */
  #nsenter: ChildProcess | null = null
  /** Processes that were told to exit. `pgrep` stops finding them before they release their ports and locks. */
  #dying: number[] = []
  readonly #labDirectory: string
  /** Without an engine, the node runs pods as processes. */
  readonly #hasEngine: boolean
  readonly #nodeFlags: readonly string[]
  readonly #nodeEnv: HostOptions['nodeEnv']
  readonly #nameServer: string
  readonly #diskImage: string | null

  constructor(labDirectory: string, number: number, options: HostOptions) {
    this.#nameServer = options.nameServer ?? '127.0.0.1'
    const labels = (options.labelsOf?.(number) ?? []).flatMap(label => ['--label', label])
    this.#nodeFlags = [...labels, ...(options.nodeFlags ?? [])]
    this.#nodeEnv = options.nodeEnv
    this.#labDirectory = labDirectory
    this.#hasEngine = options.hasEngine
    this.number = number
    this.name = `h${number}`
    this.namespace = `tutti-h${number}`
    this.link = `tlv${number}`
    this.directory = join(labDirectory, this.name)
    this.dataDirectory = join(this.directory, 'tutti')
    this.dockerSocket = join(this.directory, 'docker.sock')
    mkdirSync(join(this.directory, 'docker'), { recursive: true })
    this.#diskImage = options.engineDisk === undefined ? null : this.#formatDisk(options.engineDisk)
  }

  /** Replaces the address of eth0, as a DHCP server would. */
  setAddress(address: string): void {
    setAddress(this, address)
    this.address = address
  }

  /**
   * Powers the host on: PID 1 starts the engine, if there is one. The disk keeps its content from before the last
   * crash.
   */
  boot(): void {
    const script = join(this.directory, 'init')
    writeFileSync(script, this.#initScript())
    chmodSync(script, 0o755)
    must('rm', ['-f', this.dockerSocket, join(this.directory, 'init.pid')])
    const log = openSync(join(this.directory, 'init.log'), 'a')
    // Not `ip netns exec`: it remounts /sys, and dockerd then misses the devices cgroup.
    this.#init = spawn(
      'nsenter',
      [
        `--net=/run/netns/${this.namespace}`,
        'unshare',
        '--mount',
        '--uts',
        '--ipc',
        '--pid',
        '--fork',
        '--kill-child',
        '--mount-proc',
        '--propagation',
        'private',
        script,
      ],
      { stdio: ['ignore', log, log], detached: true },
    )
    closeSync(log)
  }

  /** Waits until the host has booted and its engine, if any, responds. */
  async isUp(): Promise<void> {
    await until(`${this.name} to boot`, 20_000, () => (this.#initPid() === null ? null : true), undefined, 10)
    if (this.#hasEngine) await this.#engineIsUp()
  }

  async #engineIsUp(): Promise<void> {
    await until(
      `the engine of ${this.name}`,
      60_000,
      () =>
        spawnSync('docker', ['-H', `unix://${this.dockerSocket}`, 'version'], {
          stdio: 'ignore',
          timeout: 5_000,
        }).status === 0
          ? true
          : null,
      () => this.#tail('dockerd.log'),
      100,
    )
    must('nsenter', [`--net=/run/netns/${this.namespace}`, 'iptables', '-w', '-P', 'FORWARD', 'ACCEPT'])
  }

  importImage(): void {
    if (!this.#hasEngine) return
    if (
      spawnSync('docker', ['-H', `unix://${this.dockerSocket}`, 'image', 'inspect', 'busybox:latest'], {
        stdio: 'ignore',
      }).status === 0
    )
      return
    must('sh', [
      '-c',
      `tar c -C '${this.#labDirectory}/image' . | docker -H unix://${this.dockerSocket} import - busybox:latest`,
    ])
  }

  /** Runs a command on the host and returns its output. */
  inside([command = '', ...args]: readonly string[]): string {
    return must('nsenter', [...this.#enter(), command, ...args])
  }

  /** Like `inside`, for a command that takes long. */
  async execute(command: readonly string[], timeoutMs: number): Promise<string> {
    const { code, stdout, stderr } = await run('nsenter', [...this.#enter(), ...command], { timeoutMs })
    if (code !== 0) throw new Error(`${command.join(' ')} on ${this.name}: ${stderr} (${code})`)
    return stdout
  }

  docker(...args: string[]): string {
    return must('docker', ['-H', `unix://${this.dockerSocket}`, ...args])
  }

  /** Returns the names of the pods that run here, according to the container engine. */
  runningPods(): string[] {
    if (!this.isOn()) return []
    const done = spawnSync(
      'docker',
      [
        '-H',
        `unix://${this.dockerSocket}`,
        'ps',
        '--format',
        '{{.Label "tutti.pod-name"}}',
        '--filter',
        'label=tutti.container',
      ],
      { encoding: 'utf8', timeout: 10_000 },
    )
    return (done.stdout ?? '').split('\n').filter(name => name !== '')
  }

  /** Crashes the machine. With `silent`, the link goes down first, so peers get neither FIN nor RST. */
  kill(options: { readonly silent: boolean }): void {
    if (options.silent) this.unplug()
    this.killInit()
  }

  /** Reconnects the host and powers it on. Does not start the daemon. */
  async revive(): Promise<void> {
    await this.isGone()
    this.plug()
    this.boot()
    await this.isUp()
  }

  isOn(): boolean {
    return this.#initPid() !== null
  }

  unplug(): void {
    plug(this, false)
  }

  plug(): void {
    plug(this, true)
  }

  /** Starts a program inside the host, with its output in `NAME.log`. It runs until it or the host is killed. */
  startProgram(
    name: string,
    command: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): ChildProcess {
    const log = openSync(join(this.directory, `${name}.log`), 'a')
    const child = spawn('nsenter', [...this.#enter(), ...command], {
      stdio: ['ignore', log, log],
      detached: true,
      env: { ...process.env, ...env, NO_COLOR: '1' },
    })
    child.unref()
    closeSync(log)
    return child
  }

  /** Returns the tail of the output of a program that `startProgram` started. */
  programLog(name: string): string {
    return this.#tail(`${name}.log`)
  }

  startNode(args: readonly string[], env: Readonly<Record<string, string>> = {}): void {
    const start = [
      process.execPath,
      NODE_LAUNCHER,
      'start',
      '--name',
      this.name,
      '--data',
      this.dataDirectory,
    ]
    const runtime = this.#hasEngine ? ['--docker-socket', this.dockerSocket] : ['--runtime', 'process']
    const command = [...start, ...runtime, ...this.#nodeFlags, ...args]
    this.#nsenter = this.startProgram('node', command, { ...this.#nodeEnv, ...env })
  }

  /** Finds the daemon's PID by its command line. Returns null if the daemon is not running. */
  nodePid(): number | null {
    const done = spawnSync('pgrep', ['-f', `start --name ${this.name} --data ${this.dataDirectory} `], {
      encoding: 'utf8',
    })
    const pids = (done.stdout ?? '')
      .split('\n')
      .filter(pid => pid !== '')
      .map(Number)
    const own = pids.filter(pid => !readComm(pid).startsWith('nsenter'))
    return own.length === 0 ? null : Math.max(...own)
  }

  /** Signals the daemon's processes on this host, but not the engine or the containers. */
  signalNode(signal: NodeJS.Signals): void {
    const done = spawnSync('pgrep', ['-f', `start --name ${this.name} --data ${this.dataDirectory} `], {
      encoding: 'utf8',
    })
    for (const pid of (done.stdout ?? '').split('\n').filter(text => text !== '')) {
      if (readComm(Number(pid)).startsWith('nsenter')) continue
      attempt('kill', [`-${signal}`, pid])
      if (signal === 'SIGKILL' || signal === 'SIGTERM') this.#dying.push(Number(pid))
    }
    if (signal === 'SIGCONT') this.#nsenter?.kill('SIGCONT')
  }

  /** Freezes or resumes the host's dockerd. While frozen, it accepts connections but never responds. */
  signalEngine(signal: 'SIGSTOP' | 'SIGCONT'): void {
    must('pkill', [`-${signal}`, '-f', `^dockerd --data-root ${this.directory}/docker `])
  }

  async nodeIsGone(): Promise<void> {
    await until(`the daemon on ${this.name} to exit`, 20_000, () =>
      this.nodePid() === null && this.#haveAllExited() ? true : null,
    )
  }

  /** Runs a CLI command on this host against its own node's socket. */
  tutti(
    args: readonly string[],
    options: { readonly timeoutMs?: number; readonly input?: string } = {},
  ): Promise<Finished> {
    const env = {
      ...process.env,
      TUTTI_CONNECT: `unix:${join(this.dataDirectory, 'tutti.sock')}`,
      NO_COLOR: '1',
    }
    return run(process.execPath, [LAUNCHER, ...args], {
      timeoutMs: options.timeoutMs ?? COMMAND_TIMEOUT_MS,
      env,
      ...(options.input === undefined ? {} : { input: options.input }),
    })
  }

  nodeLog(): string {
    return this.programLog('node')
  }

  killInit(): void {
    const pid = this.#initPid()
    if (pid !== null) {
      this.#dying.push(...listOthersInNamespace(pid))
      attempt('kill', ['-9', String(pid)])
    }
    this.#init?.kill('SIGKILL')
    this.#nsenter?.kill('SIGKILL')
  }

  /** Waits until the kernel has torn down the host. */
  async isGone(): Promise<void> {
    await until(`${this.name} to be gone`, 20_000, () =>
      this.#initPid() === null && this.#haveAllExited() ? true : null,
    )
    this.#init = null
  }

  #formatDisk(type: string): string {
    const image = join(this.directory, 'disk.img')
    must('truncate', ['--size', ENGINE_DISK_SIZE, image])
    must(`mkfs.${type}`, ['-q', image])
    return image
  }

  #haveAllExited(): boolean {
    this.#dying = this.#dying.filter(pid => readLiveProcess(pid) !== null)
    return this.#dying.length === 0
  }

  #initPid(): number | null {
    const file = join(this.directory, 'init.pid')
    const outer = this.#init?.pid
    if (outer === undefined) return null
    const children = spawnSync('pgrep', ['-f', '-x', `/bin/bash ${join(this.directory, 'init')}`], {
      encoding: 'utf8',
    })
    const pid = (children.stdout ?? '').split('\n').filter(text => text !== '')[0]
    if (pid === undefined) return null
    writeFileSync(file, pid)
    return Number(pid)
  }

  #enter(): string[] {
    const pid = this.#initPid()
    if (pid === null) throw new Error(`${this.name} is off`)
    return ['-t', String(pid), '-m', '-u', '-i', '-n', '-p', '--']
  }

  #tail(file: string): string {
    const path = join(this.directory, file)
    return existsSync(path) ? readFileSync(path, 'utf8').slice(-4_000) : ''
  }

  #initScript(): string {
    return `#!/bin/bash
# PID 1 of ${this.name}
hostname ${this.name}
mount -t tmpfs tmpfs /run -o mode=755
echo nameserver ${this.#nameServer} > /run/resolv.conf && mount --bind /run/resolv.conf /etc/resolv.conf
${this.#hasEngine ? this.#engineScript() : ''}
while :; do wait; sleep 1; done
`
  }

  #engineScript(): string {
    return `mkdir -p /run/exec
${this.#diskImage === null ? '' : `mount -o loop,discard ${this.#diskImage} ${this.directory}/docker || exit 1`}
iptables -w -P FORWARD ACCEPT
export DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1
dockerd --data-root ${this.directory}/docker --exec-root /run/exec -H unix://${this.dockerSocket} --pidfile /run/dockerd.pid \\
  --bip 10.42.${this.number}.1/24 --cgroup-parent /${LAB_GROUP}/${this.name} --storage-driver overlay2 --log-level warn \\
  >>${this.directory}/dockerd.log 2>&1 &`
  }
}
