/** A real Kubernetes control plane on loopback, with simulated nodes. It stops when this process exits. */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ETCD, KUBERNETES_SERVER } from '../../../harness/prerequisites/peers.ts'
import { need } from '../../../harness/prerequisites/prerequisite.ts'
import { run, until } from '../../../harness/run-command.ts'
import {
  ACCOUNT_KEY_FILE,
  apiServerFlags,
  etcdUrlFlags,
  type Flags,
  formatFlags,
  writeCredentials,
} from './flags.ts'
import { simulateNodes } from './simulated-nodes.ts'

const ADDRESS = '127.0.0.1'
const TOKEN = 'admin'
const READY_WITHIN_MS = 120_000
const LOG_TAIL_LINES = 15

export type RealServer = {
  /** The contents of a kubeconfig file. */
  readonly kubeconfig: string
  stop(): void
}

type KubernetesPrograms = Readonly<Record<'etcd' | 'apiServer' | 'controllerManager' | 'scheduler', string>>

const needPrograms = (): KubernetesPrograms => {
  const folder = need(KUBERNETES_SERVER)
  return {
    etcd: need(ETCD),
    apiServer: join(folder, 'kube-apiserver'),
    controllerManager: join(folder, 'kube-controller-manager'),
    scheduler: join(folder, 'kube-scheduler'),
  }
}

/** `kubectl` is the program that polls until the server and its nodes are ready. */
export const startRealServer = async (kubectl: string): Promise<RealServer> => {
  const server = new Server(needPrograms(), kubectl)
  process.once('exit', () => server.stop())
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1))
  try {
    await server.start()
  } catch (thrown) {
    server.stop()
    throw thrown
  }
  return server
}

class Server implements RealServer {
  kubeconfig = ''
  readonly #programs: KubernetesPrograms
  readonly #kubectl: string
  readonly #directory = mkdtempSync(join(tmpdir(), 'tutti-kubernetes-'))
  readonly #children: ChildProcess[] = []
  readonly #ending = new AbortController()

  constructor(programs: KubernetesPrograms, kubectl: string) {
    this.#programs = programs
    this.#kubectl = kubectl
  }

  get #configPath(): string {
    return join(this.#directory, 'kubeconfig')
  }

  async start(): Promise<void> {
    const [etcd, peers, api, controllers, scheduler] = (await freePorts(5)) as Ports
    this.kubeconfig = kubeconfigOf(api)
    writeFileSync(this.#configPath, this.kubeconfig, { mode: 0o600 })
    writeCredentials(this.#directory, TOKEN)
    this.#startEtcd(etcd, peers)
    this.#startApi(api, etcd)
    await this.#kubectlWorks('get', '--raw', '/readyz')
    const local = { kubeconfig: 'kubeconfig', 'bind-address': ADDRESS, 'leader-elect': 'false' }
    this.#run(this.#programs.controllerManager, {
      ...local,
      'secure-port': controllers,
      'service-account-private-key-file': ACCOUNT_KEY_FILE,
      'root-ca-file': 'certificates/apiserver.crt',
      // Simulated nodes report their status only once.
      'node-monitor-grace-period': '24h',
    })
    this.#run(this.#programs.scheduler, { ...local, 'secure-port': scheduler })
    await this.#startNodes(api)
  }

  #startEtcd(port: number, peerPort: number): void {
    const peers = `http://${ADDRESS}:${peerPort}`
    this.#run(this.#programs.etcd, {
      'data-dir': 'etcd',
      ...etcdUrlFlags(`http://${ADDRESS}:${port}`, peers),
      'initial-cluster': `default=${peers}`,
    })
  }

  #startApi(port: number, etcd: number): void {
    this.#run(this.#programs.apiServer, {
      ...apiServerFlags(ADDRESS, port, etcd),
      'cert-dir': 'certificates',
      // An address reserved for documentation (RFC 5737). Nothing connects to it.
      'advertise-address': '192.0.2.1',
    })
  }

  async #startNodes(port: number): Promise<void> {
    const ca = readFileSync(join(this.#directory, 'certificates', 'apiserver.crt'), 'utf8')
    await simulateNodes({ port, token: TOKEN, ca }, this.#ending.signal)
    await this.#kubectlWorks('wait', 'node', '--all', '--for=condition=Ready', '--timeout=30s')
  }

  async #kubectlWorks(...args: readonly string[]): Promise<void> {
    let seen = ''
    await until(
      `kubectl ${args.join(' ')}`,
      READY_WITHIN_MS,
      async () => {
        const env = { ...process.env, KUBECONFIG: this.#configPath, HOME: this.#directory }
        const { code, stderr } = await run(this.#kubectl, args, { timeoutMs: 40_000, env })
        seen = stderr
        return code === 0 ? true : null
      },
      () => seen,
      500,
    )
  }

  #run(program: string, flags: Flags): void {
    this.#spawn(program, program, formatFlags(flags))
  }

  #spawn(name: string, program: string, args: readonly string[]): void {
    const log: string[] = []
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', '--', program, ...args], {
      cwd: this.#directory,
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    child.stderr.on('data', chunk => {
      log.push(...`${chunk}`.split('\n'))
      log.splice(0, log.length - LOG_TAIL_LINES)
    })
    child.on('exit', code => {
      if (!this.#children.includes(child)) return
      console.error(`${name} exited with code ${code}:\n${log.join('\n')}`)
      process.exit(1)
    })
    this.#children.push(child)
  }

  stop(): void {
    this.#ending.abort()
    for (const child of this.#children.splice(0)) child.kill('SIGKILL')
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 })
  }
}

type Ports = [number, number, number, number, number]

const freePorts = async (count: number): Promise<readonly number[]> => {
  const servers = Array.from({ length: count }, () => createServer().listen(0, ADDRESS))
  await Promise.all(servers.map(server => new Promise(resolve => server.once('listening', resolve))))
  const ports = servers.map(server => {
    const address = server.address()
    return typeof address === 'object' && address !== null ? address.port : 0
  })
  await Promise.all(servers.map(server => new Promise(resolve => server.close(resolve))))
  return ports
}

const kubeconfigOf = (port: number): string => `apiVersion: v1
kind: Config
clusters: [{ name: real, cluster: { server: "https://${ADDRESS}:${port}", insecure-skip-tls-verify: true } }]
users: [{ name: admin, user: { token: ${TOKEN} } }]
contexts: [{ name: real, context: { cluster: real, user: admin } }]
current-context: real
`
