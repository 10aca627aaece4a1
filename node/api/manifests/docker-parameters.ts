/**
 * Parses `docker run` flags, given by their long names, into the fields of a container and its pod, and writes them
 * back. Fleet units have these flags as command-line arguments, and Mesos documents as `parameters`. The value syntax
 * is in `docker-flags.ts`, which workload files and the CLI use too. Pure.
 */
import type { ContainerSpec, Mount, PodTemplate } from '../../../scheduler/index.ts'
import { invalid } from '../../diagnostics/errors.ts'
import { emptyDirName, parseDevice, parseMount, parseUlimit, splitPair } from './docker-flags.ts'
import { omitUndefined, omitUnset } from './json.ts'
import { type Parsed, parseMemory } from './quantities.ts'
import { parseTmpfsOptions } from './tmpfs-options.ts'

export type DockerFlag = readonly [name: string, value: string]

/** `parse` returns null for an invalid value. `expected` describes a valid one, for the error message. */
type Parser<Value> = { readonly expected: string; parse(text: string): Value | null }

const SIZE: Parser<number> = {
  expected: 'a size such as 64m',
  parse(text) {
    const parsed = parseMemory(text)
    return parsed.ok ? parsed.value : null
  },
}
const SWAP: Parser<number> = {
  expected: 'a size such as 64m, or -1',
  parse: text => (text === '-1' ? -1 : SIZE.parse(text)),
}
const INTEGER: Parser<number> = {
  expected: 'an integer',
  parse: text => (/^-?\d{1,15}$/.test(text) ? Number(text) : null),
}
const BOOLEAN: Parser<boolean> = {
  expected: 'true or false',
  parse: text => (/^(?:|1|true)$/i.test(text) ? true : /^(?:0|false)$/i.test(text) ? false : null),
}
const CPU_SET: Parser<string> = {
  expected: 'a list such as 0-3,6',
  parse: text => (/^[\d,-]{1,256}$/.test(text) ? text : null),
}

/** Flags that map directly to a field of Docker's HostConfig. */
const OPTIONS = new Map<string, readonly [field: string, parser: Parser<unknown>]>([
  ['shm-size', ['ShmSize', SIZE]],
  ['init', ['Init', BOOLEAN]],
  ['memory-swap', ['MemorySwap', SWAP]],
  ['memory-swappiness', ['MemorySwappiness', INTEGER]],
  ['oom-kill-disable', ['OomKillDisable', BOOLEAN]],
  ['oom-score-adj', ['OomScoreAdj', INTEGER]],
  ['pids-limit', ['PidsLimit', INTEGER]],
  ['cpu-shares', ['CpuShares', INTEGER]],
  ['cpuset-cpus', ['CpusetCpus', CPU_SET]],
  ['cpuset-mems', ['CpusetMems', CPU_SET]],
  ['blkio-weight', ['BlkioWeight', INTEGER]],
])

/** Flags that share a Linux namespace with the node when their value is `host`. */
const NAMESPACES = { net: 'network', pid: 'pid', ipc: 'ipc', uts: 'uts', userns: 'user' } as const
const DNS_LISTS = { dns: 'servers', 'dns-search': 'search', 'dns-option': 'options' } as const

/**
 * The flags that every document format supports. The last four are ignored, because Tutti has its own labels, names and
 * logs.
 */
export const BASIC_FLAGS: readonly string[] =
  `env volume ulimit device cap-add cap-drop security-opt group-add add-host workdir user hostname entrypoint label name log-driver
  log-opt`.split(/\s+/)

export const ALL_FLAGS: readonly string[] = [
  ...BASIC_FLAGS,
  ...OPTIONS.keys(),
  ...Object.keys({ ...NAMESPACES, ...DNS_LISTS }),
  ...['read-only', 'stop-signal', 'sysctl', 'tmpfs'],
]

const parseValue = <Value>(key: string, text: string, { expected, parse }: Parser<Value>): Value => {
  const value = parse(text)
  if (value !== null) return value
  throw invalid(`the parameter ${key} must be ${expected}, got "${text.slice(0, 100)}"`)
}

const unwrap = <Value>(key: string, parsed: Parsed<Value>): Value => {
  if (parsed.ok) return parsed.value
  throw invalid(`the parameter ${key} ${parsed.message}`)
}

const parseVolume = (text: string): Mount => {
  const {
    path,
    hostPath,
    volume,
    emptyDir = 'data',
    readOnly,
    propagation,
  } = unwrap('volume', parseMount(text))
  const options = omitUndefined({ readOnly, propagation })
  if (hostPath !== undefined) return { path, source: { hostPath, create: 'directory' }, ...options }
  return { path, source: volume === undefined ? { emptyDir } : { volume }, ...options }
}

/** Parses a value such as `/run:rw,noexec,size=64m`. */
const parseTmpfs = (text: string): Mount => {
  const [path, options = ''] = splitPair(text, ':')
  const { unknown, size = '0', restrictions, access } = parseTmpfsOptions(options)
  if (unknown !== undefined) throw invalid(`the parameter tmpfs has the unsupported option "${unknown}"`)
  const memoryBytes = parseValue('tmpfs', size, SIZE)
  return { path, source: { emptyDir: emptyDirName(path), memoryBytes, ...restrictions }, ...access }
}

/** Parses `NAME=VALUE` strings into a map. The last value of a name wins, and the name `__proto__` is ignored. */
const parsePairs = <Value>(
  texts: readonly string[],
  separator: string,
  parse: (text: string) => Value,
): Record<string, Value> =>
  Object.fromEntries(
    texts
      .map(text => splitPair(text, separator))
      .map(([name, value = '']) => [name, parse(value)] as const)
      .filter(([name]) => name !== '__proto__'),
  )

export type DockerSettings = {
  readonly env: Record<string, string>
  /** Docker's `--entrypoint` accepts one argument. Here the flag may be repeated, once for each argument. */
  readonly entrypoint: readonly string[]
  readonly user?: string
  readonly mounts: readonly Mount[]
  readonly container: Partial<ContainerSpec>
  readonly pod: Partial<PodTemplate>
}

/** Settings that a document expresses in its own fields rather than as flags. */
export type HostAccess = { readonly isPrivileged: boolean; readonly hasHostNetwork: boolean }

/** The caller must already have rejected the flags that its format does not support. Throws E_INVALID. */
export const parseDockerFlags = (flags: readonly DockerFlag[], access: HostAccess): DockerSettings => {
  const all = (key: string): readonly string[] =>
    flags.flatMap(([name, value]) => (name === key ? [value] : []))
  const last = <Value>(key: string, parser: Parser<Value>): Value | undefined =>
    all(key)
      .map(text => parseValue(key, text, parser))
      .at(-1)
  const isShared = (key: string): boolean => {
    const byDefault = key === 'net' ? 'bridge' : 'private'
    const parse = (text: string) => (text === 'host' ? true : text === byDefault ? false : null)
    return last(key, { expected: `host or ${byDefault}`, parse }) ?? (key === 'net' && access.hasHostNetwork)
  }
  const user = all('user').at(-1)
  return {
    env: parsePairs(all('env'), '=', String),
    entrypoint: all('entrypoint'),
    ...(user === undefined ? {} : { user }),
    mounts: [...all('volume').map(parseVolume), ...all('tmpfs').map(parseTmpfs)],
    container: omitUnset({
      workingDir: all('workdir').at(-1),
      groups: all('group-add'),
      ulimits: parsePairs(all('ulimit'), '=', text => unwrap('ulimit', parseUlimit(text))),
      stopSignal: all('stop-signal')
        .at(-1)
        ?.toUpperCase()
        .replace(/^(?!SIG)/, 'SIG'),
      security: omitUnset({
        privileged: access.isPrivileged && (true as const),
        readOnlyRootFilesystem: last('read-only', BOOLEAN) === true && (true as const),
        capAdd: all('cap-add'),
        capDrop: all('cap-drop'),
        devices: all('device').map(text => unwrap('device', parseDevice(text))),
        profiles: all('security-opt'),
      }),
      dockerOptions: omitUndefined(
        Object.fromEntries([...OPTIONS].map(([key, [field, parser]]) => [field, last(key, parser)])),
      ),
    }),
    pod: omitUnset({
      hostname: all('hostname').at(-1),
      hostAliases: parsePairs(all('add-host'), ':', String),
      hostNamespaces: Object.entries(NAMESPACES).flatMap(([key, name]) => (isShared(key) ? [name] : [])),
      dns: omitUnset({ servers: all('dns'), search: all('dns-search'), options: all('dns-option') }),
      sysctls: Object.fromEntries(
        all('sysctl')
          .map(text => splitPair(text, '='))
          .map(([name, value = '']) => [name, value]),
      ),
    }),
  }
}

/** Writes the `BASIC_FLAGS`, except for environment variables, mounts, the user and the entrypoint. */
export const writeBasicFlags = (
  { workingDir, groups = [], ulimits = {}, security = {} }: ContainerSpec,
  { hostname, hostAliases = {} }: PodTemplate,
): readonly DockerFlag[] => {
  const { capAdd = [], capDrop = [], profiles = [], devices = [] } = security
  return [
    ...(workingDir === undefined ? [] : ([['workdir', workingDir]] as const)),
    ...(hostname === undefined ? [] : ([['hostname', hostname]] as const)),
    ...groups.map(group => ['group-add', group] as const),
    ...capAdd.map(name => ['cap-add', name] as const),
    ...capDrop.map(name => ['cap-drop', name] as const),
    ...profiles.map(profile => ['security-opt', profile] as const),
    ...devices.map(
      ({ hostPath, path, permissions }) => ['device', `${hostPath}:${path}:${permissions}`] as const,
    ),
    ...Object.entries(ulimits).map(([name, limits]) => ['ulimit', `${name}=${limits.join(':')}`] as const),
    ...Object.entries(hostAliases).map(([name, to]) => ['add-host', `${name}:${to}`] as const),
  ]
}

/** Writes the flags that are not in `BASIC_FLAGS`, except for tmpfs mounts and the host network. */
export const writeExtendedFlags = (container: ContainerSpec, pod: PodTemplate): readonly DockerFlag[] => {
  const { dockerOptions = {}, security, stopSignal } = container
  const { dns = {}, sysctls = {}, hostNamespaces = [] } = pod
  const pairs: readonly (readonly [key: string, values: readonly string[]])[] = [
    ...[...OPTIONS].map(([key, [field, { parse }]]) => {
      const text = String(dockerOptions[field])
      // Other clients may set a value that the parameter cannot express.
      return [key, parse(text) === dockerOptions[field] ? [text] : []] as const
    }),
    ...Object.entries(NAMESPACES).map(
      ([key, name]) => [key, key !== 'net' && hostNamespaces.includes(name) ? ['host'] : []] as const,
    ),
    ...Object.entries(DNS_LISTS).map(([key, list]) => [key, dns[list] ?? []] as const),
    ['read-only', security?.readOnlyRootFilesystem ? ['true'] : []],
    ['stop-signal', stopSignal === undefined ? [] : [stopSignal]],
    ['sysctl', Object.entries(sysctls).map(([name, value]) => `${name}=${value}`)],
  ]
  return pairs.flatMap(([key, values]) => values.map(value => [key, value] as const))
}
