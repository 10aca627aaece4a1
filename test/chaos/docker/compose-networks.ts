/** A Compose project with separate and internal networks, spread over hosts whose kernels enforce them. */
import * as assert from 'uvu/assert'
import { until } from '../../harness/run-command.ts'
import type { LabCluster } from '../cluster.ts'

const APPLIED_WITHIN_MS = 120_000

/** `first` is the first command that the service runs. Restarts are off, so if it fails, the deployment fails. */
const service = (host: string, first: string, fields: string): string =>
  `{ image: "busybox:latest", restart: "no", stop_grace_period: 0s, ${fields},
     command: "sh -c '${first} && echo ok > /tmp/index.html && { httpd -p 81 -h /tmp; exec httpd -f -p 80 -h /tmp; }'",
     deploy: { placement: { constraints: ["node.hostname == ${host}"] } } }`

export const checkSeparateNetworks = async (cluster: LabCluster): Promise<void> => {
  const [one, two, three] = cluster.lab.hosts
  assert.ok(one && two && three, 'the lab has three hosts')
  const file = `
name: nets
services:
  db: ${service(one.name, 'hostname -i', 'networks: [back], ports: ["8605:81"], healthcheck: { test: "wget -qO- http://db/", interval: 1s }')}
  api: ${service(two.name, 'wget -qO- http://db/', 'networks: [front, back], depends_on: [db]')}
  web: ${service(three.name, 'true', 'networks: [front]')}
  cache: ${service(three.name, 'true', 'networks: [other]')}
networks: { front: , other: , back: { internal: true } }
`
  const applied = await one.tutti(['apply', '-f', '-'], { input: file, timeoutMs: APPLIED_WITHIN_MS })
  assert.is(applied.code, 0, applied.stderr)
  const pods = await cluster.pods(one)
  const addressOf = (name: string): string =>
    pods.find(pod => pod.workload === `nets/${name}`)?.ownAddress ?? ''
  /** Returns those of `hosts` that the service `from` can reach. */
  const reached = async (from: string, hosts: readonly string[]): Promise<string> => {
    const script = `for host in ${hosts.join(' ')}; do timeout 5 wget -qO /dev/null http://$host/ 2>/dev/null && echo $host; done; true`
    return (await one.tutti(['exec', `nets/${from}.1`, '--', 'sh', '-c', script])).stdout.trim()
  }
  const [db, web, cache] = ['db', 'web', 'cache'].map(addressOf) as [string, string, string]
  const published = `${two.address}:8605`
  // Nodes load their firewall rules shortly after the pod's address is in the state.
  for (const [from, hosts, expected] of [
    ['web', ['api', published, db, cache], `api\n${published}`],
    ['db', ['api', web, cache], 'api'],
  ] as const) {
    let seen = ''
    const isRight = async () => {
      seen = await reached(from, hosts)
      return seen === expected || null
    }
    await until(`${from} to reach only ${expected}`, APPLIED_WITHIN_MS, isRight, () => seen)
  }
  // nginx and HAProxy configurations often hard-code Docker's embedded DNS server.
  const lookup = await one.tutti(['exec', 'nets/api.1', '--', 'nslookup', '-type=a', 'db.', '127.0.0.11'])
  assert.ok(lookup.stdout.includes(db), lookup.stdout + lookup.stderr)
  await one.tutti(['rm', 'nets/db', 'nets/api', 'nets/web', 'nets/cache'])
}
