/** What a container reserves, and what it may use at most. Pure. */
import type { ContainerSpec, Resources } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty } from '../../../../../api/manifests/json.ts'
import { formatBytes, formatCpu, readQuantity } from '../../../../../api/manifests/kubernetes-quantity.ts'
import { Failure } from '../../../../../diagnostics/errors.ts'

type Amounts = Pick<ContainerSpec, 'resources' | 'limits'>

/** Those that have no effect are in the table of fields. */
const KNOWN = new Set(['cpu', 'memory', 'ephemeral-storage'])

const amountsOf = (fields: DocumentReader, path: string): Partial<Resources> => {
  for (const name of fields.names())
    if (!KNOWN.has(name) && readQuantity(fields.value(name), `${path}.${name}`) > 0)
      throw new Failure('E_INVALID', {
        message: `${path}.${name}: nodes of Tutti only have cpu and memory`,
        try: 'choose nodes by a label, and mount their devices with a hostPath',
      })
  const [cpu, memory] = [fields.value('cpu'), fields.value('memory')]
  return {
    ...(cpu === undefined ? {} : { cpuMillis: Math.ceil(readQuantity(cpu, `${path}.cpu`) * 1_000 - 1e-6) }),
    ...(memory === undefined ? {} : { memoryBytes: Math.ceil(readQuantity(memory, `${path}.memory`)) }),
  }
}

/**
 * In Kubernetes, a container without a limit may use more than it requests, and requests its limit if it says nothing else. In Tutti, what it
 * reserves is its limit unless the spec has another.
 */
export const readResources = (fields: DocumentReader, path: string): Amounts => {
  const most = amountsOf(fields.map('limits'), `${path}.limits`)
  const least = { ...most, ...amountsOf(fields.map('requests'), `${path}.requests`) }
  const resources = { cpuMillis: least.cpuMillis ?? 0, memoryBytes: least.memoryBytes ?? 0 }
  const { cpuMillis = 0, memoryBytes = 0 } = most
  const limits = {
    ...(cpuMillis === resources.cpuMillis ? {} : { cpuMillis }),
    ...(memoryBytes === resources.memoryBytes ? {} : { memoryBytes }),
  }
  return { resources, ...(Object.keys(limits).length > 0 ? { limits } : {}) }
}

/** Without a request, a container requests its limit. */
export const writeResources = ({ resources, limits }: Amounts): JsonMap => {
  const most = { ...resources, ...limits }
  const request = (least: number, limit: number, text: (amount: number) => string): string | null =>
    least === limit ? null : text(least)
  return omitEmpty({
    limits: omitEmpty({
      cpu: most.cpuMillis === 0 ? null : formatCpu(most.cpuMillis),
      memory: most.memoryBytes === 0 ? null : formatBytes(most.memoryBytes),
    }),
    requests: omitEmpty({
      cpu: request(resources.cpuMillis, most.cpuMillis, formatCpu),
      memory: request(resources.memoryBytes, most.memoryBytes, formatBytes),
    }),
  })
}
