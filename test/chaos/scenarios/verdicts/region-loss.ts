/**
 * Six nodes in three regions, 100 ms apart. When a region is partitioned, its pods fail over to standby capacity in
 * another region, preempting the batch jobs that borrowed it. When the region returns, the pods move back and none runs
 * twice.
 */
import { request } from 'node:http'
import * as assert from 'uvu/assert'
import { Distance } from '../../../harness/network/distance.ts'
import { until } from '../../../harness/run-command.ts'
import { LabCluster } from '../../cluster.ts'
import type { Host } from '../../host.ts'
import { timed } from '../options.ts'
import { formatSeconds, WITHOUT_ENGINE } from './work.ts'

const REGIONS = ['asia', 'eu', 'us'] as const
const ONE_WAY_MS = 100
const FAIL_OVER_MS = 10_000
/** Nodes that return are on probation first. */
const RETURN_MS = 120_000
/** The poll interval is long, because each poll starts a process on every host. */
const POLL_MS = 500
const PORT = 8080
const PODS = 2

const regionOf = ({ number }: Pick<Host, 'number'>): string => REGIONS[number % REGIONS.length]!

const SERVER = "require('node:http').createServer((_, reply) => reply.end()).listen(process.env.PORT)"
const BATCH = 'sleep 100000'
const BATCH_PODS = 4

const manifestOf = (home: string, others: readonly string[], cpu: number): string =>
  [
    {
      name: 'shop',
      count: PODS,
      place: { regions: [home, ...others], standby: '100 %' },
      service: { ports: [{ port: 80, target: 'http', published: PORT }] },
      pod: {
        containers: [
          {
            command: [process.execPath, '-e', SERVER],
            ports: [{ name: 'http', container: 80 }],
            resources: { cpu },
          },
        ],
      },
    },
    {
      name: 'render',
      kind: 'batch',
      count: BATCH_PODS,
      priority: -1,
      place: { regions: others },
      // The batch job ignores SIGTERM.
      pod: { containers: [{ command: ['sh', '-c', `trap '' TERM; exec ${BATCH}`], resources: { cpu } }] },
    },
  ]
    .map(document => JSON.stringify(document))
    .join('\n---\n')

/** With `isLong`, also partitions a region that does not contain the leader. */
export const regionLoss = async ({ isLong }: { readonly isLong: boolean }): Promise<void> => {
  const cluster = await LabCluster.found(6, {
    ...WITHOUT_ENGINE,
    labelsOf: number => [`region=${regionOf({ number })}`],
  })
  try {
    const locations = cluster.lab.hosts.map(({ namespace, address, number }) => ({
      namespace,
      address,
      region: regionOf({ number }),
    }))
    const distance = await Distance.between(locations, ONE_WAY_MS)
    try {
      for (const isLeading of isLong ? [false, true] : [true])
        await timed(
          `a region${isLeading ? ' with the leader' : ''} is partitioned, and another one takes over`,
          () => lose(cluster, distance, isLeading),
        )
    } finally {
      distance.close()
    }
  } finally {
    await cluster.close()
  }
}

/** Counts the processes that really run on the hosts, regardless of the cluster's state. */
const countOn = (hosts: readonly Host[], command: string): number =>
  hosts
    .flatMap(host => host.inside(['ps', '-eww', '-o', 'args=']).split('\n'))
    .filter(line => line === command).length

const shopsOn = (hosts: readonly Host[]): number => countOn(hosts, `${process.execPath} -e ${SERVER}`)

/** Requests the published port on a host. Returns null on an error or timeout. */
const probe = (host: Host): Promise<string | null> =>
  new Promise(done => {
    const call = request({ host: host.address, port: PORT, agent: false, timeout: 1_000 }, reply => {
      reply.resume()
      reply.on('end', () => done(reply.statusCode === 200 ? 'answer' : null))
    })
    call.on('timeout', () => call.destroy())
    call.on('error', () => done(null))
    call.end()
  })

const lose = async (cluster: LabCluster, distance: Distance, isLeading: boolean): Promise<void> => {
  const { hosts } = cluster.lab
  const leader = await cluster.leader(hosts[0]!)
  const home = REGIONS.find(region => (region === regionOf(leader)) === isLeading)!
  const others = REGIONS.filter(region => region !== home)
  const lost = hosts.filter(host => regionOf(host) === home)
  const rest = hosts.filter(host => !lost.includes(host))
  const witness = rest[0]!
  const namesOf = (some: readonly Host[]): readonly string[] => some.map(({ name }) => name)
  const [{ cpuMillis = 0 } = {}] = (await cluster.nodes(witness)).map(({ capacity }) => capacity)
  await until(
    'earlier batch jobs to exit',
    60_000,
    () => (countOn(hosts, BATCH) === 0 ? true : null),
    undefined,
    POLL_MS,
  )
  const applied = await witness.tutti(['apply', '-f', '-'], {
    input: manifestOf(home, others, cpuMillis / 1_000),
  })
  assert.is(applied.code, 0, applied.stderr)
  const isAtHome = async (): Promise<true | null> =>
    shopsOn(lost) === PODS &&
    shopsOn(rest) === 0 &&
    countOn(hosts, BATCH) === BATCH_PODS &&
    (await probe(witness)) !== null
      ? true
      : null
  await until(
    'the shop to run in its home region, and the batch jobs elsewhere',
    60_000,
    isAtHome,
    undefined,
    POLL_MS,
  )

  await distance.cut(home)
  const sinceMs = performance.now()
  await until('a response from another region', FAIL_OVER_MS, async () => {
    const isServed = (await cluster.pods(witness)).some(
      ({ name, node, state }) =>
        name.startsWith('shop.') && state === 'running' && namesOf(rest).includes(node ?? ''),
    )
    return isServed ? probe(witness) : null
  })
  console.log(`  served from another region after ${formatSeconds(performance.now() - sinceMs)}`)
  await until('all pods of the shop to run elsewhere', FAIL_OVER_MS, () =>
    shopsOn(rest) === PODS ? true : null,
  )
  assert.is(countOn(rest, BATCH), BATCH_PODS - PODS)

  await distance.heal(home)
  await until('the shop to run only in its home region again', RETURN_MS, isAtHome, undefined, POLL_MS)
  const removed = await witness.tutti(['rm', 'shop', 'render'])
  assert.is(removed.code, 0, removed.stderr)
}
