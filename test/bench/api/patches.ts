/** The load of the API benchmark: each closed-loop client patches one environment variable of its own Deployment. */
import { freshValue } from '../contender.ts'
import { cpuMsOf, memoryOf } from '../process-cost.ts'
import { ApiClient } from './client.ts'
import type { ApiServers } from './servers.ts'

const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments'
const MEMORY_SAMPLE_MS = 500

export type PatchLoad = {
  readonly perSecond: number
  readonly p99Ms: number
  /** The CPU time of all servers for one patch. */
  readonly cpuMicros: number
  /** The highest sample of the servers' total resident memory. */
  readonly peakMB: number
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)

export const residentMB = ({ pids }: ApiServers): number => sum(pids.map(pid => memoryOf(pid).rssMB))

let writeCount = 0

const podSpec = (): object => ({
  containers: [
    {
      name: 'c',
      image: 'busybox',
      imagePullPolicy: 'Never',
      env: [{ name: 'V', value: freshValue(++writeCount) }],
    },
  ],
})

/** Creates one Deployment without replicas for each client. */
export const createDeployments = async (servers: ApiServers, count: number): Promise<void> => {
  const client = new ApiClient(servers)
  for (let number = 0; number < count; number++) {
    const name = `bench-${number}`
    const labels = { app: name }
    const template = { metadata: { labels }, spec: podSpec() }
    const spec = { replicas: 0, selector: { matchLabels: labels }, template }
    const body = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec }
    await client.send(number, { method: 'POST', path: DEPLOYMENTS, body })
  }
  client.close()
}

/** Spreads the clients over the servers, starting with the first. Rejects if any patch fails. */
export const patchDeployments = async (
  servers: ApiServers,
  { clients, forMs }: { readonly clients: number; readonly forMs: number },
): Promise<PatchLoad> => {
  const client = new ApiClient(servers)
  const cpuMs = (): number => sum(servers.pids.map(cpuMsOf))
  const latenciesMs: number[] = []
  const samplesMB: number[] = []
  const sampler = setInterval(() => samplesMB.push(residentMB(servers)), MEMORY_SAMPLE_MS)
  const [cpuBeforeMs, startedMs] = [cpuMs(), performance.now()]
  const patchUntilEnd = async (number: number): Promise<void> => {
    const call = {
      method: 'PATCH',
      path: `${DEPLOYMENTS}/bench-${number}`,
      contentType: 'application/merge-patch+json',
    }
    for (let sentMs = performance.now(); sentMs < startedMs + forMs; sentMs = performance.now()) {
      await client.send(number, { ...call, body: { spec: { template: { spec: podSpec() } } } })
      latenciesMs.push(performance.now() - sentMs)
    }
  }
  try {
    await Promise.all(Array.from({ length: clients }, (_, number) => patchUntilEnd(number)))
  } finally {
    clearInterval(sampler)
    client.close()
  }
  const { length } = latenciesMs.sort((a, b) => a - b)
  return {
    perSecond: (length / (performance.now() - startedMs)) * 1_000,
    p99Ms: latenciesMs[Math.floor(length * 0.99)]!,
    cpuMicros: ((cpuMs() - cpuBeforeMs) * 1_000) / length,
    peakMB: Math.max(residentMB(servers), ...samplesMB),
  }
}
