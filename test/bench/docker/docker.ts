/**
 * Times Docker's own client against a Tutti node, and directly against the node's engine: `docker run` until the
 * container runs, and `docker ps` with many containers.
 */
import { LabCluster } from '../../chaos/cluster.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { needDockerClients } from '../../harness/prerequisites/clients.ts'
import { run, until } from '../../harness/run-command.ts'
import { medianOf } from '../failover.ts'
import { type BenchOptions, type Report, rowOf } from '../row.ts'

const IMAGE = 'busybox:latest'
const COMMAND = ['sleep', '100000']
const ROUNDS = 20
const LISTED = 300
const QUICK_LISTED = 30
const RUN_WITHIN_MS = 600_000

type Client = (...args: readonly string[]) => Promise<{ readonly output: string; readonly tookMs: number }>

const clientOf = (program: string, socket: string): Client => {
  const env = { PATH: process.env.PATH, HOME: '/nonexistent', DOCKER_HOST: `unix://${socket}` }
  return async (...args) => {
    const startedMs = performance.now()
    const { code, stdout, stderr } = await run(program, args, { timeoutMs: 60_000, env })
    if (code !== 0) throw new Error(`docker ${args.join(' ')}: ${stderr}`)
    return { output: stdout.trim(), tookMs: performance.now() - startedMs }
  }
}

const startMs = async (docker: Client): Promise<number> => {
  const { output, tookMs } = await docker('run', '--detach', IMAGE, ...COMMAND)
  await docker('rm', '--force', output)
  return tookMs
}

export const benchDocker = async ({ trials, isQuick }: BenchOptions, report: Report): Promise<void> => {
  // The newest clients reject engines as old as Debian's.
  const program = needDockerClients().at(-1)!
  const cluster = await LabCluster.found(1)
  try {
    const host = cluster.lab.host(1)
    const ours = clientOf(program, `${host.dataDirectory}/tutti.sock`)
    const engine = clientOf(program, host.dockerSocket)
    // Warm-up: the first runs load code and build an image.
    for (const docker of [engine, ours]) await startMs(docker)
    const [through, direct]: [number[], number[]] = [[], []]
    for (let round = 0; round < (trials ?? ROUNDS); round++) {
      direct.push(await startMs(engine))
      through.push(await startMs(ours))
    }
    report.note(
      `ours: ${program} and a node; peer: the same and the node’s engine; medians of ${through.length} rounds`,
    )
    report.rows(rowOf('docker run ms', 1, medianOf(through), medianOf(direct)))
    const count = isQuick ? QUICK_LISTED : LISTED
    report.progress(`creating and listing ${count} containers`)
    const lists = await listMs(program, engine, count)
    report.rows(rowOf(`docker ps ms, ${count} containers`, 1, lists.ours, lists.engine))
  } finally {
    await cluster.close()
  }
}

/**
 * Times `docker ps`. The node runs plain processes, because starting this many containers takes minutes. The engine
 * gets the same number of containers, which are created but never started.
 */
const listMs = async (program: string, engine: Client, count: number) => {
  const cluster = await LocalCluster.start(1)
  try {
    const node = cluster.node(0)
    const ours = clientOf(program, node.connection.replace('unix:', ''))
    const args = ['run', '--name', 'many', '--detach', '--count', String(count), '--', ...COMMAND]
    const { code, stderr } = await cluster.tutti(node, args)
    if (code !== 0) throw new Error(`tutti run: ${stderr}`)
    await until(`${count} containers to run`, RUN_WITHIN_MS, async () =>
      (await ours('ps', '--quiet')).output.split('\n').length >= count ? true : null,
    )
    for (let created = 0; created < count; created++) await engine('create', IMAGE, ...COMMAND)
    const times: { readonly ours: number; readonly engine: number }[] = []
    for (let round = 0; round < ROUNDS; round++)
      times.push({ engine: (await engine('ps', '--all')).tookMs, ours: (await ours('ps', '--all')).tookMs })
    return { ours: medianOf(times.map(time => time.ours)), engine: medianOf(times.map(time => time.engine)) }
  } finally {
    await cluster.stop()
  }
}
