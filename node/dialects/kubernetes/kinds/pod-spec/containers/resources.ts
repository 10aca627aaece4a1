/** Translates a container's resource requests and limits. Pure. */
import type { ContainerSpec, Resources } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitEmpty } from '../../../../../api/manifests/json.ts'
import { formatBytes, formatCpu, readQuantity } from '../../../../../api/manifests/kubernetes-quantity.ts'
import { Failure } from '../../../../../diagnostics/errors.ts'

type Amounts = Pick<ContainerSpec, 'resources' | 'limits'>

/** The accepted resource names. `ephemeral-storage` has no effect, and template-fields.ts warns about it. */
const KNOWN = new Set(['cpu', 'memory', 'ephemeral-storage'])

const readAmounts = (fields: DocumentReader, path: string): Partial<Resources> => {
  for (const name of fields.names())
    if (!KNOWN.has(name) && readQuantity(fields.value(name), `${path}.${name}`) > 0)
      throw new Failure('E_INVALID', {
        message: `${path}.${name}: nodes of Tutti only have cpu and memory`,
        try: 'select nodes by label, and mount their devices with a hostPath',
      })
  const [cpu, memory] = [fields.value('cpu'), fields.value('memory')]
  return {
    ...(cpu === undefined ? {} : { cpuMillis: Math.ceil(readQuantity(cpu, `${path}.cpu`) * 1_000 - 1e-6) }),
    ...(memory === undefined ? {} : { memoryBytes: Math.ceil(readQuantity(memory, `${path}.memory`)) }),
  }
}

/**
 * In Kubernetes, a missing limit means unlimited, and a missing request defaults to the limit. In Tutti, the limit
 * defaults to the request (`resources`), so `limits` holds only the values that differ, with 0 for unlimited.
 */
export const readResources = (fields: DocumentReader, path: string): Amounts => {
  const max = readAmounts(fields.map('limits'), `${path}.limits`)
  const min = { ...max, ...readAmounts(fields.map('requests'), `${path}.requests`) }
  const resources = { cpuMillis: min.cpuMillis ?? 0, memoryBytes: min.memoryBytes ?? 0 }
  const { cpuMillis = 0, memoryBytes = 0 } = max
  const limits = {
    ...(cpuMillis === resources.cpuMillis ? {} : { cpuMillis }),
    ...(memoryBytes === resources.memoryBytes ? {} : { memoryBytes }),
  }
  return { resources, ...(Object.keys(limits).length > 0 ? { limits } : {}) }
}

/** Omits a request that equals its limit, because that is Kubernetes' default. */
export const writeResources = ({ resources, limits }: Amounts): JsonMap => {
  const max = { ...resources, ...limits }
  const request = (min: number, limit: number, text: (amount: number) => string): string | null =>
    min === limit ? null : text(min)
  return omitEmpty({
    limits: omitEmpty({
      cpu: max.cpuMillis === 0 ? null : formatCpu(max.cpuMillis),
      memory: max.memoryBytes === 0 ? null : formatBytes(max.memoryBytes),
    }),
    requests: omitEmpty({
      cpu: request(resources.cpuMillis, max.cpuMillis, formatCpu),
      memory: request(resources.memoryBytes, max.memoryBytes, formatBytes),
    }),
  })
}
