/**
 * The Docker `parameters` of documents for Mesos, Marathon and Chronos. Beyond those that every dialect with `docker run` flags has, these set DNS, namespaces and the options
 * of the engine. Pure.
 */
import type { ContainerSpec, Mount, PodTemplate } from '../../../scheduler/index.ts'
import { invalid } from '../../diagnostics/errors.ts'
import { emptyDirName } from './docker-flags.ts'
import { DOCKER_PARAMETERS, type DockerParts, noParts, readParameter } from './docker-parameters.ts'
import type { DocumentReader } from './document-reader.ts'
import { type JsonMap, omitUnset } from './json.ts'
import { writeParameters } from './parameters.ts'
import { parseMemory } from './quantities.ts'
import { isKnownTmpfsOption, tmpfsOptionsOf } from './tmpfs-options.ts'

/** Null: the text is no such value. */
type Parser<Value> = { readonly wanted: string; parse(text: string): Value | null }

const SIZE: Parser<number> = {
  wanted: 'a size such as 64m',
  parse(text) {
    const parsed = parseMemory(text)
    return parsed.ok ? parsed.value : null
  },
}
const SWAP: Parser<number> = {
  wanted: 'a size such as 64m, or -1',
  parse: text => (text === '-1' ? -1 : SIZE.parse(text)),
}
const INTEGER: Parser<number> = {
  wanted: 'an integer',
  parse: text => (/^-?\d{1,15}$/.test(text) ? Number(text) : null),
}
const SWITCH: Parser<boolean> = {
  wanted: 'true or false',
  parse: text => (/^(?:|1|true)$/i.test(text) ? true : /^(?:0|false)$/i.test(text) ? false : null),
}
const CPU_SET: Parser<string> = {
  wanted: 'a list such as 0-3,6',
  parse: text => (/^[\d,-]{1,256}$/.test(text) ? text : null),
}

/** Parameters that are a field of Docker's HostConfig. */
const OPTIONS = new Map<string, readonly [field: string, parser: Parser<unknown>]>([
  ['shm-size', ['ShmSize', SIZE]],
  ['init', ['Init', SWITCH]],
  ['memory-swap', ['MemorySwap', SWAP]],
  ['memory-swappiness', ['MemorySwappiness', INTEGER]],
  ['oom-kill-disable', ['OomKillDisable', SWITCH]],
  ['oom-score-adj', ['OomScoreAdj', INTEGER]],
  ['pids-limit', ['PidsLimit', INTEGER]],
  ['cpu-shares', ['CpuShares', INTEGER]],
  ['cpuset-cpus', ['CpusetCpus', CPU_SET]],
  ['cpuset-mems', ['CpusetMems', CPU_SET]],
  ['blkio-weight', ['BlkioWeight', INTEGER]],
])

/** With the value `host`, these share a namespace with the node. */
const NAMESPACES = { net: 'network', pid: 'pid', ipc: 'ipc', uts: 'uts', userns: 'user' } as const
const DNS_LISTS = { dns: 'servers', 'dns-search': 'search', 'dns-option': 'options' } as const
const ALIASES = new Map([
  ['network', 'net'],
  ['dns-opt', 'dns-option'],
])
const OTHERS = ['read-only', 'stop-signal', 'sysctl', 'tmpfs'] as const
const OWN_KEYS: ReadonlySet<string> = new Set([
  ...OPTIONS.keys(),
  ...Object.keys(NAMESPACES),
  ...Object.keys(DNS_LISTS),
  ...OTHERS,
])

const parseValue = <Value>(key: string, text: string, { wanted, parse }: Parser<Value>): Value => {
  const value = parse(text)
  if (value !== null) return value
  throw invalid(`the parameter ${key} must be ${wanted}, got "${text.slice(0, 100)}"`)
}

/** `/run:rw,noexec,size=64m` */
const parseTmpfs = (text: string): Mount => {
  const [path = '', ...rest] = text.split(':')
  const options = rest.join(':').split(',')
  const unknown = options.find(option => !isKnownTmpfsOption(option))
  if (unknown !== undefined) throw invalid(`the parameter tmpfs has the unsupported option "${unknown}"`)
  const size = options.findLast(option => option.startsWith('size='))?.slice('size='.length) ?? '0'
  return {
    path,
    source: {
      emptyDir: emptyDirName(path),
      memoryBytes: parseValue('tmpfs', size, SIZE),
      ...tmpfsOptionsOf(options),
    },
    ...(options.includes('ro') ? { readOnly: true } : {}),
  }
}

type DockerSettings = Pick<DockerParts, 'env' | 'mounts' | 'entrypoint' | 'user'> & {
  readonly container: Partial<ContainerSpec>
  readonly pod: Partial<PodTemplate>
}

/** `place`: where the document has them. `asked`: what other fields of the document say. Throws E_INVALID. */
export const readDockerSettings = (
  docker: DocumentReader,
  place: string,
  asked: { readonly isPrivileged: boolean; readonly hasHostNetwork: boolean },
): DockerSettings => {
  const parts = noParts()
  const own = new Map<string, string[]>()
  for (const parameter of docker.maps('parameters')) {
    const [name, value] = [parameter.text('key'), parameter.text('value', '')]
    const key = ALIASES.get(name) ?? name
    if (OWN_KEYS.has(key)) own.set(key, [...(own.get(key) ?? []), value])
    else if (!readParameter(parts, key, value))
      throw invalid({
        message: `${place} has "${key.slice(0, 100)}", which is not supported`,
        why: `there are ${[...DOCKER_PARAMETERS, ...OWN_KEYS].join(', ')}`,
        try: 'one of these, or a workload file (tutti help workload-file)',
      })
  }
  const all = (key: string): readonly string[] => own.get(key) ?? []
  const last = <Value>(key: string, parser: Parser<Value>): Value | undefined =>
    all(key)
      .map(text => parseValue(key, text, parser))
      .at(-1)
  const isShared = (key: string): boolean => {
    const usual = key === 'net' ? 'bridge' : 'private'
    const parse = (text: string) => (text === 'host' ? true : text === usual ? false : null)
    return last(key, { wanted: `host or ${usual}`, parse }) ?? (key === 'net' && asked.hasHostNetwork)
  }
  const { env, mounts, entrypoint, user, workingDir, groups, ulimits, capAdd, capDrop, devices, profiles } =
    parts
  return {
    env,
    entrypoint,
    ...(user === undefined ? {} : { user }),
    mounts: [...mounts, ...all('tmpfs').map(parseTmpfs)],
    container: omitUnset({
      workingDir,
      groups,
      ulimits,
      stopSignal: all('stop-signal')
        .at(-1)
        ?.toUpperCase()
        .replace(/^(?!SIG)/, 'SIG'),
      security: omitUnset({
        privileged: asked.isPrivileged && (true as const),
        readOnlyRootFilesystem: last('read-only', SWITCH) === true && (true as const),
        capAdd,
        capDrop,
        devices,
        profiles,
      }),
      dockerOptions: Object.fromEntries(
        [...OPTIONS].flatMap(([key, [field, parser]]) => (own.has(key) ? [[field, last(key, parser)]] : [])),
      ),
    }),
    pod: omitUnset({
      hostname: parts.hostname,
      hostAliases: parts.hosts,
      hostNamespaces: Object.entries(NAMESPACES).flatMap(([key, name]) => (isShared(key) ? [name] : [])),
      dns: omitUnset({ servers: all('dns'), search: all('dns-search'), options: all('dns-option') }),
      sysctls: Object.fromEntries(
        all('sysctl').map(text => [text.split('=', 1)[0]!, text.split('=').slice(1).join('=')]),
      ),
    }),
  }
}

/** Without the host network, which each document has a field for. */
export const writeDockerSettings = (container: ContainerSpec, pod: PodTemplate): readonly JsonMap[] => {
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
  return [
    ...writeParameters(container, pod),
    ...pairs.flatMap(([key, values]) => values.map(value => ({ key, value }))),
  ]
}
