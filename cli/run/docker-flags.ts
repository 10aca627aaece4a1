/** Flags of `tutti run` that have the names and forms of `docker run`, as fields of a workload file. */

import { CONTENT_KEY, parsePropagation, splitPair } from '../../node/api/manifests/docker-flags.ts'
import { omitEmpty } from '../../node/api/manifests/json.ts'
import { splitWords } from '../../node/api/manifests/shell-words.ts'
import { parseTmpfsOptions } from '../../node/api/manifests/tmpfs-options.ts'
import { type Flags, type OptionSpec, option, usage } from '../command.ts'

const repeatable = (flags: string, description: string): OptionSpec => ({
  flags,
  description,
  isRepeatable: true,
})

export const DOCKER_OPTIONS: readonly OptionSpec[] = [
  repeatable('-v, --volume <mount>', 'VOLUME:PATH, /HOST:PATH or PATH, perhaps with :ro'),
  repeatable('--mount <fields>', 'type=bind,source=/srv,target=/srv'),
  repeatable('--tmpfs <path>', 'a directory in memory: /run:size=64m'),
  repeatable('--secret <name>', 'as the file /run/secrets/NAME; or source=NAME,target=PATH'),
  repeatable('--config <name>', 'as the file /NAME; or source=NAME,target=PATH'),
  option('--entrypoint <command>', "in place of the image's"),
  option('-w, --workdir <path>', 'where the command runs'),
  option('-u, --user <user>', 'as whom: app, 1000:1000'),
  repeatable('--group-add <group>', 'a further group of its processes'),
  option('--hostname <name>', 'its host name'),
  repeatable('--add-host <host>', 'HOST:ADDRESS for /etc/hosts'),
  repeatable('--dns <address>', 'a name server'),
  repeatable('--dns-search <domain>', 'a domain to search'),
  repeatable('--dns-option <option>', 'such as ndots:2'),
  option('--network <name>', 'in which pods find each other by name; or host'),
  option('--pid <mode>', 'host: sees the processes of the node', { choices: ['host'] }),
  option('--ipc <mode>', 'host: shares the memory of the node', { choices: ['host'] }),
  option('--read-only', 'only mounts can be written'),
  option('--privileged', 'all rights on the node'),
  repeatable('--cap-add <capability>', 'such as NET_ADMIN'),
  repeatable('--cap-drop <capability>', 'such as ALL'),
  repeatable('--security-opt <profile>', 'such as seccomp=unconfined'),
  repeatable('--device <device>', '/dev/fuse, or HOST:PATH:rwm'),
  repeatable('--ulimit <limit>', 'nofile=1024 or nofile=1024:2048'),
  repeatable('--sysctl <setting>', 'net.core.somaxconn=1024'),
  option('--cpus <cores>', 'use at most so many cores'),
  option('--shm-size <bytes>', 'size of /dev/shm'),
  option('--pids-limit <number>', 'most processes'),
  option('--init', 'run a program that ends orphaned processes'),
  option('--stop-signal <signal>', 'such as SIGINT'),
  option('--stop-timeout <duration>', 'between the stop signal and the kill'),
  option('--pull <policy>', 'when to pull', { choices: ['missing', 'always', 'never'] }),
  option('-i, --interactive', 'keep its input open; with --rm and --like, connect standard input'),
  option('-t, --tty', 'give it a terminal'),
]

/** True or null: a flag that was not given says nothing. */
const set = (flags: Flags, name: string): true | null => (flags.is(name) ? true : null)

export const containerFieldsOf = (flags: Flags): Record<string, unknown> => {
  const entrypoint = flags.text('entrypoint')
  const pids = flags.whole('pidsLimit')
  const shared = flags.text('shmSize')
  return omitEmpty({
    entrypoint: entrypoint === null ? null : wordsOf(entrypoint),
    workingDir: flags.text('workdir'),
    user: flags.text('user'),
    groups: flags.list('groupAdd'),
    mounts: mountsOf(flags),
    ulimits: flags.pairs('ulimit'),
    limits: omitEmpty({ cpu: flags.text('cpus') }),
    stopSignal: flags.text('stopSignal'),
    pullPolicy: flags.text('pull'),
    tty: set(flags, 'tty'),
    stdin: flags.is('interactive') ? 'open' : null,
    security: omitEmpty({
      privileged: set(flags, 'privileged'),
      readOnlyRootFilesystem: set(flags, 'readOnly'),
      capAdd: flags.list('capAdd'),
      capDrop: flags.list('capDrop'),
      devices: flags.list('device'),
      profiles: flags.list('securityOpt'),
    }),
    dockerOptions: omitEmpty({
      Init: set(flags, 'init'),
      PidsLimit: pids,
      ShmSize: shared === null ? null : flags.bytes('shmSize'),
    }),
  })
}

export const podFieldsOf = (flags: Flags): Record<string, unknown> => {
  const network = flags.text('network')
  const shared = [
    ...(network === 'host' ? ['network'] : []),
    ...(['pid', 'ipc'] as const).filter(name => flags.text(name) !== null),
  ]
  return omitEmpty({
    hostname: flags.text('hostname'),
    hostAliases: hostsOf(flags.list('addHost')),
    dns: omitEmpty({
      servers: flags.list('dns'),
      search: flags.list('dnsSearch'),
      options: flags.list('dnsOption'),
    }),
    networks: network === null || network === 'host' || network === 'bridge' ? null : [network],
    hostNamespaces: shared,
    stopGrace: flags.text('stopTimeout'),
    sysctls: flags.pairs('sysctl'),
  })
}

export const wordsOf = (text: string): readonly string[] => {
  const split = splitWords(text)
  if (split.ok) return split.words
  throw usage(`--entrypoint ${split.message}`)
}

/** The address may hold colons itself. */
const hostsOf = (hosts: readonly string[]): Record<string, unknown> =>
  Object.fromEntries(
    hosts.map(text => {
      const [host, address] = splitPair(text, /[=:]/)
      if (host === '' || address === undefined) throw usage(`--add-host must be HOST:ADDRESS, got "${text}"`)
      return [host, address.replace(/^\[(.*)\]$/, '$1')]
    }),
  )

const mountsOf = (flags: Flags): readonly unknown[] => [
  ...flags.list('volume'),
  ...flags.list('mount').map(mountOf),
  ...flags.list('tmpfs').map(tmpfsOf),
  ...flags.list('secret').map(text => configOf('secret', text)),
  ...flags.list('config').map(text => configOf('config', text)),
]

/** `a=1,b`: a word without a value is true. */
const fieldsOf = (text: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    text.split(',').map(field => {
      const [name, value = 'true'] = splitPair(field, '=')
      return [name, value]
    }),
  )

const tmpfsOf = (text: string): Record<string, unknown> => {
  const [path = '', options = ''] = text.split(':')
  const { unknown, size = 0, restrictions, access } = parseTmpfsOptions(options)
  if (unknown !== undefined)
    throw usage(`--tmpfs knows size, mode, uid, gid, noexec, nosuid, nodev and ro, not "${unknown}"`)
  return { path, emptyDir: directoryName(path), memory: size, ...restrictions, ...access }
}

/** Unlike `emptyDirName`, this keeps upper case and the full length. Another name would replace running pods. */
const directoryName = (path: string): string =>
  path.replace(/[^A-Za-z0-9]+/g, '-').replace(/^-|-$/g, '') || 'root'

const mountOf = (text: string): Record<string, unknown> => {
  const { type = 'volume', source, src, target, destination, dst, readonly, ro, ...others } = fieldsOf(text)
  const {
    'bind-propagation': propagation,
    'volume-subpath': subPath,
    'tmpfs-size': size,
    ...unknown
  } = others
  const path = target ?? destination ?? dst
  const from = source ?? src
  const [stray] = Object.keys(unknown)
  if (stray !== undefined)
    throw usage(`--mount does not know "${stray}"`, {
      try: '--mount type=bind,source=/srv,target=/srv,readonly',
    })
  if (path === undefined) throw usage(`--mount needs a target, got "${text}"`)
  if (from === undefined && (type === 'bind' || type === 'config'))
    throw usage(`--mount type=${type} needs a source, got "${text}"`)
  const more = omitEmpty({
    subPath,
    readOnly: [readonly, ro].some(value => value === 'true' || value === '1') ? true : null,
    ...(propagation === undefined ? {} : propagated(propagation)),
  })
  switch (type) {
    case 'bind':
      return { path, hostPath: from, ...more }
    case 'volume':
      return from === undefined
        ? { path, emptyDir: directoryName(path), ...more }
        : { path, volume: from, ...more }
    // A directory with a file for each key.
    case 'config':
      return { path, config: from, ...more }
    case 'tmpfs':
      return { path, emptyDir: directoryName(path), memory: size ?? 0, ...more }
    default:
      throw usage(`--mount takes the types bind, volume, config and tmpfs, got "${type}"`)
  }
}

const propagated = (word: string): Record<string, unknown> => {
  const parsed = parsePropagation(word)
  if (parsed.ok) return parsed.value
  throw usage(`bind-propagation of --mount ${parsed.message}`)
}

/** `db`, `source=db,target=/etc/db,mode=0400`: one file. `key`: of a config that has several. */
const configOf = (kind: 'secret' | 'config', text: string): Record<string, unknown> => {
  const fields = text.includes('=') ? fieldsOf(text) : { source: text }
  const { source, src, target, mode, uid, gid, key, ...unknown } = fields as Readonly<Record<string, string>>
  const config = source ?? src
  const [stray] = Object.keys(unknown)
  if (config === undefined || stray !== undefined)
    throw usage(`--${kind} must be a name, or source=NAME,target=PATH, got "${text}"`)
  const parent = kind === 'secret' ? '/run/secrets/' : '/'
  return omitEmpty({
    path: target?.startsWith('/') ? target : `${parent}${target ?? config}`,
    config,
    subPath: key ?? CONTENT_KEY,
    mode,
    user: uid === undefined && gid === undefined ? null : `${uid ?? 0}:${gid ?? 0}`,
  })
}
