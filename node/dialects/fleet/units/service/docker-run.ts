/** Converts between the `docker run …` command of a unit and a container spec. Pure. */
import type { ContainerSpec, PodTemplate, Port } from '../../../../../scheduler/index.ts'
import {
  BASIC_FLAGS,
  type DockerFlag,
  parseDockerFlags,
  writeBasicFlags,
} from '../../../../api/manifests/docker-parameters.ts'
import { omitUnset } from '../../../../api/manifests/json.ts'
import { parseMemory, parsePort } from '../../../../api/manifests/quantities.ts'
import { invalid } from '../../../../diagnostics/errors.ts'

/** The long name of each short flag. */
const SHORT: Readonly<Record<string, string>> = {
  a: 'attach',
  c: 'cpu-shares',
  d: 'detach',
  e: 'env',
  h: 'hostname',
  i: 'interactive',
  l: 'label',
  m: 'memory',
  p: 'publish',
  t: 'tty',
  u: 'user',
  v: 'volume',
  w: 'workdir',
}

/** Flags that take no value. */
const SWITCHES = new Set(['detach', 'interactive', 'tty', 'rm', 'privileged', 'sig-proxy', 'read-only'])
/** Flags that are ignored, because Tutti does their work itself or has no equivalent. */
const IGNORED = new Set(['detach', 'rm', 'sig-proxy', 'attach', 'cpu-shares', 'restart', 'interactive'])

type Run = {
  /** The flags that `parseDockerFlags` reads. */
  readonly flags: DockerFlag[]
  readonly ports: Port[]
  readonly switches: Set<string>
  memoryBytes: number
  network: string
  /** Looks up a variable of the unit for `-e NAME`. Null if it is not set, so that the flag has no effect. */
  readonly lookUp: (name: string) => string | null
}

type Container = Pick<ContainerSpec, 'image' | 'command' | 'env' | 'ports' | 'resources'> &
  Partial<ContainerSpec>
export type DockerRun = { readonly container: Container; readonly pod: Partial<PodTemplate> }

const readPort = (text: string, at: number): Port => {
  const parsed = parsePort(text)
  if (!parsed.ok) throw invalid(`-p of docker run ${parsed.message}`)
  return { ...parsed.value, name: at === 0 ? 'http' : `port-${at + 1}` }
}

const applyFlag = (run: Run, name: string, value: string): void => {
  if (IGNORED.has(name)) return
  switch (name) {
    case 'publish':
      run.ports.push(readPort(value, run.ports.length))
      return
    case 'env': {
      const own = value.includes('=') ? null : run.lookUp(value)
      if (value.includes('=') || own !== null)
        run.flags.push([name, own === null ? value : `${value}=${own}`])
      return
    }
    case 'memory': {
      const parsed = parseMemory(value)
      if (!parsed.ok) throw invalid(`--memory of docker run ${parsed.message}`)
      run.memoryBytes = parsed.value
      return
    }
    case 'net':
    case 'network':
      run.network = value
      return
    case 'tty':
    case 'privileged':
    case 'read-only':
      if (!/^(?:false|f|0)$/i.test(value)) run.switches.add(name)
      return
    default:
      if (!BASIC_FLAGS.includes(name))
        throw invalid({
          message: `--${name} of docker run is not supported in a unit`,
          try: 'a workload file (tutti help workload-file), or leave it out',
        })
      run.flags.push([name, value])
  }
}

/**
 * Long flags that old Docker versions accepted after a single dash. They are rejected, because `-link` would now parse
 * as `-l ink`.
 */
const SINGLE_DASH =
  /^-(?:attach|cidfile|cpu-shares|cpuset|detach|dns|dns-search|entrypoint|env|env-file|expose|hostname|interactive|link|lxc-conf|memory|name|net|networking|privileged|publish|publish-all|rm|sig-proxy|tty|user|volume|volumes-from|workdir)(?:=|$)/

/** Parses the arguments after `docker run`. Throws E_INVALID. */
export const readDockerRun = (words: readonly string[], lookUp: Run['lookUp']): DockerRun => {
  const run: Run = { flags: [], ports: [], switches: new Set(), memoryBytes: 0, network: '', lookUp }
  let at = 0
  while (words[at]?.startsWith('-')) {
    const word = words[at++]!
    const [, long, value] = /^--([^=]+)(?:=([\s\S]*))?$/.exec(word) ?? []
    if (long !== undefined) {
      applyFlag(run, long, value ?? (SWITCHES.has(long) ? 'true' : (words[at++] ?? '')))
      continue
    }
    if (SINGLE_DASH.test(word))
      throw invalid({
        message: `docker run has no flag ${word.split('=', 1)[0]}`,
        try: 'two dashes before a long flag',
      })
    // Short flags may be combined, and a value may be attached or separate: `-dit`, `-p80:80`, `-e A=1`.
    for (let letter = 1; letter < word.length; letter++) {
      const name = SHORT[word[letter]!]
      if (name === undefined) throw invalid(`docker run has no flag -${word[letter]}`)
      if (SWITCHES.has(name)) {
        applyFlag(run, name, 'true')
        continue
      }
      applyFlag(run, name, word.slice(letter + 1).replace(/^=/, '') || (words[at++] ?? ''))
      break
    }
  }
  const image = words[at]
  if (image === undefined) throw invalid('docker run needs an image')
  const { flags, ports, switches, memoryBytes, network } = run
  const { env, entrypoint, user, mounts, container, pod } = parseDockerFlags(
    [...flags, ['read-only', String(switches.has('read-only'))]],
    { isPrivileged: switches.has('privileged'), hasHostNetwork: network === 'host' },
  )
  const networks = ['', 'host', 'bridge'].includes(network) ? [] : [{ name: network, aliases: [] }]
  return {
    container: {
      image,
      command: words.slice(at + 1),
      env,
      ports,
      resources: { cpuMillis: 0, memoryBytes },
      ...omitUnset({ entrypoint, user, mounts, tty: switches.has('tty') && (true as const) }),
      ...container,
    },
    pod: { ...pod, ...omitUnset({ networks }) },
  }
}

const formatPort = ({ container, host, protocol, hostAddress }: Port): string =>
  `${hostAddress === undefined ? '' : `${hostAddress}:`}${host ?? ''}${host === null && hostAddress === undefined ? '' : ':'}${container}${protocol === 'tcp' ? '' : `/${protocol}`}`

/** Returns the shortest `docker run` command for the container. */
export const writeDockerRun = (container: ContainerSpec, pod: PodTemplate): readonly string[] => {
  const {
    image,
    command,
    env,
    ports,
    resources,
    mounts = [],
    security,
    user,
    tty,
    entrypoint = [],
  } = container
  const flag = (name: string, value: string | null): readonly string[] =>
    value === null ? [] : [`--${name}=${value}`]
  const [network] = pod.networks ?? []
  return [
    '/usr/bin/docker',
    'run',
    ...Object.entries(env).flatMap(([name, value]) => ['-e', `${name}=${value}`]),
    ...ports.flatMap(port => (port.internal ? [] : ['-p', formatPort(port)])),
    ...mounts.flatMap(({ path, source, readOnly }) => {
      const end = readOnly ? ':ro' : ''
      if ('hostPath' in source) return ['-v', `${source.hostPath}:${path}${end}`]
      if ('volume' in source) return ['-v', `${source.volume}:${path}${end}`]
      return 'emptyDir' in source && !readOnly ? ['-v', path] : []
    }),
    ...(resources.memoryBytes ? flag('memory', String(resources.memoryBytes)) : []),
    ...flag('user', user ?? null),
    ...(tty ? ['-t'] : []),
    ...(security?.privileged ? ['--privileged'] : []),
    ...(security?.readOnlyRootFilesystem ? ['--read-only'] : []),
    ...(pod.hostNamespaces?.includes('network') ? ['--net=host'] : flag('net', network?.name ?? null)),
    ...entrypoint.map(word => `--entrypoint=${word}`),
    ...writeBasicFlags(container, pod).map(([name, value]) => `--${name}=${value}`),
    image ?? '',
    ...command,
  ]
}
