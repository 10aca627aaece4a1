/** The two systems of the API benchmark: three Tutti nodes, and three kube-apiservers on three etcd nodes. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  apiServerFlags,
  etcdUrlFlags,
  type Flags,
  formatFlags,
  writeCredentials,
} from '../../compat/kubernetes/real/flags.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { ETCD, KUBERNETES_SERVER } from '../../harness/prerequisites/peers.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { buildProgram } from '../../harness/program/build.ts'
import { until } from '../../harness/run-command.ts'
import { NODES } from '../contender.ts'
import { converged } from '../fleet.ts'
import { ApiClient, type Endpoints } from './client.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const READY_WITHIN_MS = 120_000
const POLL_MS = 500

export type ApiServers = Endpoints & {
  /** The PIDs of all processes that serve or store the API. */
  readonly pids: readonly number[]
  /** Stops all processes and deletes their files. */
  stop(): Promise<void>
}

/** Builds the bundle that an installed package runs, and returns its launcher. A clone also keeps its sources in memory. */
export const buildLauncher = (): string => join(dirname(buildProgram(ROOT)), 'cli', 'bin.mjs')

export const startTuttiApi = async (launcher: string): Promise<ApiServers> => {
  const cluster = LocalCluster.create()
  const signal = AbortSignal.timeout(READY_WITHIN_MS)
  const first = cluster.prepare()
  first.start({ runtime: 'process', join: null, token: null, launcher })
  await first.ready(signal)
  const joining = { join: first.peerAddress, token: await cluster.createToken(NODES - 1) }
  while (cluster.nodes.length < NODES) cluster.prepare().start({ runtime: 'process', ...joining, launcher })
  await Promise.all(cluster.nodes.map(node => node.ready(signal)))
  const client = first.client(signal)
  await until(`${NODES} voters`, READY_WITHIN_MS, async () =>
    (await client.raft())[0]?.voters.length === NODES ? true : null,
  )
  const { token } = await client.createToken({ kind: 'api', role: 'admin' })
  await converged(cluster, READY_WITHIN_MS)
  return {
    token,
    addresses: cluster.nodes.map(node => node.apiAddress),
    pids: cluster.nodes.flatMap(node => node.pid ?? []),
    stop: () => cluster.stop(),
  }
}

/** A loopback range next to that of Tutti's nodes. */
const HOSTS = Array.from({ length: NODES }, (_, position) => `127.0.79.${position + 1}`)
const PORTS = { etcd: 2379, etcdPeers: 2380, api: 6443 } as const

const etcdFlags = (host: string): Flags => ({
  name: host,
  'data-dir': `etcd-${host}`,
  ...etcdUrlFlags(`http://${host}:${PORTS.etcd}`, `http://${host}:${PORTS.etcdPeers}`),
  'initial-cluster': HOSTS.map(each => `${each}=http://${each}:${PORTS.etcdPeers}`).join(),
})

/** Each server uses the etcd node of its own host, as in kubeadm's stacked topology. */
const serverFlags = (host: string): Flags => ({
  ...apiServerFlags(host, PORTS.api, PORTS.etcd),
  'cert-dir': `certificates-${host}`,
  // A loopback address may be advertised only if the server does not publish its endpoints.
  'advertise-address': host,
  'endpoint-reconciler-type': 'none',
})

/** Runs no controller manager and no scheduler, so the peer has less to do than a real control plane. */
export const startKubernetesApi = async (): Promise<ApiServers> => {
  const [etcd, apiServer] = [need(ETCD), join(need(KUBERNETES_SERVER), 'kube-apiserver')]
  const directory = mkdtempSync(join(tmpdir(), 'tutti-bench-kubernetes-'))
  const token = randomUUID()
  writeCredentials(directory, token)
  const run = (program: string, flags: Flags): ChildProcess =>
    // The kernel ends the child even if this process is killed.
    spawn('setpriv', ['--pdeathsig', 'KILL', '--', program, ...formatFlags(flags)], {
      cwd: directory,
      stdio: 'ignore',
    })
  const children = HOSTS.flatMap(host => [run(etcd, etcdFlags(host)), run(apiServer, serverFlags(host))])
  const exits = children.map(child => new Promise(resolve => child.once('exit', resolve)))
  const servers: ApiServers = {
    token,
    addresses: HOSTS.map(host => `${host}:${PORTS.api}`),
    pids: children.flatMap(child => child.pid ?? []),
    async stop() {
      for (const child of children) child.kill('SIGKILL')
      await Promise.all(exits)
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
    },
  }
  await untilReady(servers).catch(async thrown => {
    await servers.stop()
    throw thrown
  })
  return servers
}

const untilReady = async (endpoints: Endpoints): Promise<void> => {
  const client = new ApiClient(endpoints)
  let seen = ''
  const isReady = (position: number): Promise<true | null> =>
    client.send(position, { method: 'GET', path: '/readyz' }).then(
      () => true,
      (error: Error) => {
        seen = error.message
        return null
      },
    )
  try {
    for (const position of endpoints.addresses.keys())
      await until(
        'kube-apiserver to be ready',
        READY_WITHIN_MS,
        () => isReady(position),
        () => seen,
        POLL_MS,
      )
  } finally {
    client.close()
  }
}
