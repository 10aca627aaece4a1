/**
 * A sample dialect with flat, Docker-style documents that describe one unnamed container. It passes the dialect
 * contract suite.
 */
import { DocumentReader } from '../../../node/api/manifests/document-reader.ts'
import { fieldTable } from '../../../node/api/manifests/fields.ts'
import type { Json } from '../../../node/api/manifests/json.ts'
import { byPrefix, mergeRules } from '../../../node/api/manifests/merge.ts'
import type { Translation } from '../../../node/api/manifests/shared-workload.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { RestartPolicy } from '../../../scheduler/index.ts'
import { baseSpec } from './deployments.ts'

const MEBIBYTE = 2 ** 20

type Container = {
  readonly Name: string
  readonly Image: string
  readonly Replicas: number
  readonly Cmd?: readonly string[]
  readonly Env?: readonly string[]
  readonly MemoryMb?: number
  readonly Restart?: 'always' | 'on-failure' | 'never'
  readonly OnBuild?: readonly string[]
}

const restartOf = (text: string): RestartPolicy['policy'] => {
  if (text === 'always' || text === 'on-failure' || text === 'never') return text
  throw new Failure('E_INVALID', `Restart must be always, on-failure or never, got "${text}"`)
}

export const containers: Translation = {
  name: 'containers',
  fields: fieldTable({
    Name: 'name',
    Image: 'pod.containers[].image',
    Replicas: 'count',
    Cmd: 'pod.containers[].command',
    Env: 'pod.containers[].env',
    MemoryMb: 'pod.containers[].resources.memoryBytes',
    Restart: 'restart.policy',
    OnBuild: 'stored',
    Id: 'output',
  }),
  rules: mergeRules({ Env: byPrefix('=') }),
  read(document, current) {
    const fields = new DocumentReader(document)
    const container = {
      name: current?.pod.containers[0]?.name ?? 'main',
      image: fields.text('Image'),
      command: fields.texts('Cmd'),
      env: Object.fromEntries(
        fields.texts('Env').map(text => [byPrefix('=')(text), text.replace(/^[^=]*=?/, '')]),
      ),
      ports: [],
      resources: { cpuMillis: 0, memoryBytes: fields.number('MemoryMb', 0) * MEBIBYTE },
      health: null,
    }
    return {
      ...baseSpec,
      name: fields.text('Name'),
      count: fields.number('Replicas'),
      pod: { labels: {}, containers: [container] },
      restart: { ...baseSpec.restart, policy: restartOf(fields.text('Restart', 'always')) },
    }
  },
  write({ name, count, pod, restart }) {
    const { image, command, env, resources } = pod.containers[0]!
    const memoryMb = Math.floor(resources.memoryBytes / MEBIBYTE)
    return {
      Name: name,
      Image: image ?? '',
      Replicas: count,
      ...(command.length > 0 ? { Cmd: command } : {}),
      ...(Object.keys(env).length > 0 ? { Env: Object.entries(env).map(entry => entry.join('=')) } : {}),
      ...(memoryMb > 0 ? { MemoryMb: memoryMb } : {}),
      ...(restart.policy === 'always' ? {} : { Restart: restart.policy }),
    } satisfies Container as Json
  },
}

export const containerExamples: readonly Container[] = [
  { Name: 'web', Image: 'nginx:1', Replicas: 1 },
  {
    Name: 'web',
    Image: 'httpd',
    Replicas: 2,
    Cmd: ['serve', '-v'],
    Env: ['B=two', 'A=one'],
    MemoryMb: 64,
    Restart: 'never',
    OnBuild: [],
  },
]
