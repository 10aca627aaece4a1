/** Validates a new container as Docker does. The errors use Docker's wording, which clients and scripts match. Pure. */

import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { invalid } from '../../../../diagnostics/errors.ts'

/** Returns an error message, or a falsy value if the body is valid. */
type Check = (body: DocumentReader, host: DocumentReader) => string | false | null | undefined

const MEMORY_BYTES_MIN = 6 * 2 ** 20
const NANOS_PER_MS = 1_000_000
const CPU_MICROS_MIN = 1_000
const CPU_MICROS_MAX = 1_000_000
const OOM_SCORE_MAX = 1_000

const CONFIG: readonly Check[] = [
  body => !body.has('Cmd') && [undefined, ''].includes(body.texts('Entrypoint')[0]) && 'No command specified',
  body => {
    const bad = body.texts('Env').find(text => text === '' || text.startsWith('='))
    return bad !== undefined && `invalid environment variable: ${bad}`
  },
  body => {
    const directory = body.text('WorkingDir', '')
    return (
      !/^(?:\/|$)/.test(directory) &&
      `the working directory '${directory}' is invalid, it needs to be an absolute path`
    )
  },
  body => {
    const health = body.map('Healthcheck')
    const isShort = (name: string): boolean => {
      const nanos = health.number(name, 0)
      return nanos !== 0 && nanos < NANOS_PER_MS
    }
    const short = ['Interval', 'Timeout', 'StartPeriod'].find(isShort)
    return short !== undefined && `${short} in Healthcheck cannot be less than 1ms`
  },
  body => body.map('Healthcheck').number('Retries', 0) < 0 && 'Retries in Healthcheck cannot be negative',
]

const LIFECYCLE: readonly Check[] = [
  (_, host) => {
    const policy = host.map('RestartPolicy')
    const [name, count] = [policy.text('Name', ''), policy.number('MaximumRetryCount', 0)]
    if (count < 0) return 'maximum retry count cannot be negative'
    const hasRestart = name !== '' && name !== 'no'
    if (host.flag('AutoRemove') && hasRestart)
      return "can't create 'AutoRemove' container with restart policy"
    const isCounted = name === '' || name === 'on-failure'
    return count > 0 && !isCounted && `maximum retry count cannot be used with restart policy '${name}'`
  },
]

const RESOURCES: readonly Check[] = [
  (_, host) => {
    const [memory = 0, swap = 0, reservation = 0] = ['Memory', 'MemorySwap', 'MemoryReservation'].map(name =>
      host.number(name, 0),
    )
    if (memory !== 0 && memory < MEMORY_BYTES_MIN) return 'Minimum memory limit allowed is 6MB'
    if (memory > 0 && swap > 0 && swap < memory)
      return 'Minimum memoryswap limit should be larger than memory limit, see usage'
    if (memory === 0 && swap > 0)
      return 'You should always set the Memory limit when using Memoryswap limit, see usage'
    if (reservation !== 0 && reservation < MEMORY_BYTES_MIN)
      return 'Minimum memory reservation allowed is 6MB'
    return (
      memory > 0 &&
      memory < reservation &&
      'Minimum memory limit can not be less than memory reservation limit, see usage'
    )
  },
  (_, host) => {
    const value = host.number('MemorySwappiness', 0)
    return (value < -1 || value > 100) && `Invalid value: ${value}, valid memory swappiness range is 0-100`
  },
  (_, host) => {
    const value = host.number('KernelMemory', 0)
    return value !== 0 && value < MEMORY_BYTES_MIN && 'Minimum kernel memory limit allowed is 6MB'
  },
  (_, host) => {
    const [nanos = 0, period = 0, quota = 0] = ['NanoCpus', 'CpuPeriod', 'CpuQuota'].map(name =>
      host.number(name, 0),
    )
    if (nanos > 0 && period > 0) return 'Conflicting options: Nano CPUs and CPU Period cannot both be set'
    if (nanos > 0 && quota > 0) return 'Conflicting options: Nano CPUs and CPU Quota cannot both be set'
    if (nanos < 0) return 'Range of CPUs is from 0.01 to that of the largest node'
    if (period !== 0 && (period < CPU_MICROS_MIN || period > CPU_MICROS_MAX))
      return 'CPU cfs period can not be less than 1ms (i.e. 1000) or larger than 1s (i.e. 1000000)'
    return quota > 0 && quota < CPU_MICROS_MIN && 'CPU cfs quota can not be less than 1ms (i.e. 1000)'
  },
  (_, host) => host.number('ShmSize', 0) < 0 && 'SHM size can not be less than 0',
  (_, host) => {
    const value = host.number('OomScoreAdj', 0)
    return (
      Math.abs(value) > OOM_SCORE_MAX && `Invalid value ${value}, range for oom score adj is [-1000, 1000]`
    )
  },
]

const isContainerMode = (mode: string): boolean => mode.startsWith('container:')

const NAMESPACES: readonly Check[] = [
  (body, host) => {
    const mode = host.text('NetworkMode', '')
    if (mode === 'host' && host.texts('Links').length > 0)
      return "conflicting options: host type networking can't be used with links. This would result in undefined behavior"
    if (!isContainerMode(mode)) return null
    if (mode === 'container:') return 'Invalid network mode: invalid container format container:<name|id>'
    const conflicts: readonly (readonly [boolean, string])[] = [
      [body.text('Hostname', '') !== '', 'hostname and the network mode'],
      [
        host.texts('Links').length > 0,
        "container type network can't be used with links. This would result in undefined behavior",
      ],
      [host.texts('Dns').length > 0, 'dns and the network mode'],
      [host.texts('ExtraHosts').length > 0, 'custom host-to-IP mapping and the network mode'],
      [body.text('MacAddress', '') !== '', 'mac-address and the network mode'],
      [host.map('PortBindings').names().length > 0, 'port publishing and the container type network mode'],
      [body.map('ExposedPorts').names().length > 0, 'port exposing and the container type network mode'],
    ]
    const [, conflict] = conflicts.find(([is]) => is) ?? []
    return conflict !== undefined && `conflicting options: ${conflict}`
  },
  (body, host) =>
    host.text('UTSMode', '') === 'host' &&
    body.text('Hostname', '') !== '' &&
    'conflicting options: hostname and the UTS mode',
  (_, host) => {
    const mode = host.text('CgroupnsMode', '')
    return !['', 'host', 'private'].includes(mode) && `invalid cgroup namespace mode: ${mode}`
  },
  (_, host) => {
    const bad = host.texts('ExtraHosts').find(text => !/^[^:]+:./.test(text))
    return bad !== undefined && `bad format for add-host: "${bad}"`
  },
  (_, host) => {
    const bad = host.texts('Links').find(text => text === '' || text.split(':').length > 2)
    return bad !== undefined && `bad format for links: ${bad}`
  },
]

/** Fields that can join another container's namespace. In Tutti, only containers of the same pod share namespaces. */
const SHARED: Readonly<Record<string, string>> = {
  NetworkMode: 'network',
  PidMode: 'PID',
  IpcMode: 'IPC',
}

const checkShared: Check = (_, host) => {
  const field = Object.keys(SHARED).find(name => isContainerMode(host.text(name, '')))
  return (
    field !== undefined &&
    `${host.text(field)} as the ${SHARED[field]} namespace is not supported: describe both containers as one pod, for tutti apply`
  )
}

/** Throws E_INVALID for the first failed check. `body` must already be merged with the image's config. */
export const checkBody = (body: DocumentReader): void => {
  const host = body.map('HostConfig')
  for (const check of [...CONFIG, ...LIFECYCLE, ...RESOURCES, ...NAMESPACES, checkShared]) {
    const message = check(body, host)
    if (message) throw invalid(message)
  }
}
