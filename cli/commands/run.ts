/** `tutti run`: creates a workload from flags. The node validates it like a workload file. */
import { readFileSync } from 'node:fs'
import { omitEmpty } from '../../node/api/manifests/json.ts'
import { findShellSyntax } from '../../node/api/manifests/shell-words.ts'
import { messageOf } from '../../node/diagnostics/errors.ts'
import { waitForBatch } from '../batch/wait.ts'
import {
  argument,
  type Call,
  type Command,
  type CommandContext,
  type Flags,
  type OptionSpec,
  option,
  usage,
} from '../command.ts'
import { readEnvFile } from '../compose/reader/env-file.ts'
import { escapeLine } from '../output/escape.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, report, reportAndWait } from '../output/report.ts'
import {
  awaitsEnd,
  BATCH_OPTIONS,
  batchFieldsOf,
  SCHEDULE_OPTIONS,
  scheduleFieldsOf,
} from '../run/batch-flags.ts'
import { containerFieldsOf, DOCKER_OPTIONS, podFieldsOf } from '../run/docker-flags.ts'
import { FOLDER_OPTIONS, readFolder } from '../run/folder.ts'
import { NO_HEALTHCHECK_OPTION, withImageHealth } from '../run/image-health.ts'
import { applyOpen } from '../run/publish.ts'
import { readSites, SITE_OPTIONS } from '../run/site-flags.ts'
import { textOf } from '../yaml/encoding.ts'

const options: readonly OptionSpec[] = [
  option('--name <name>', 'workload name; required unless a directory is built'),
  option('--rm', 'run once in the foreground, exit with its exit code, and remove it'),
  option('--like <workload>', 'like --rm, with the image, environment, volumes and networks of a workload', {
    completes: 'workload',
  }),
  option('--container <name>', 'with --like: container to copy; default: the first'),
  option('--count <number>', 'number of pods; default: the current count, or 1'),
  option('--kind <kind>', 'keep pods running, run one on each node, or run to completion', {
    choices: ['service', 'global', 'batch'],
  }),
  option('--image <image>', 'image to run, instead of the argument'),
  ...FOLDER_OPTIONS,
  option('-p, --publish <port>', 'publish a port: 8080:80 on every node, 80 on a free port of its node', {
    isRepeatable: true,
  }),
  ...SITE_OPTIONS,
  option('-e, --env <pair>', 'set an environment variable: KEY=VALUE, or KEY', { isRepeatable: true }),
  option('--env-file <path>', 'file of KEY=VALUE lines', { isRepeatable: true, completes: 'file' }),
  option('-l, --label <pair>', 'set a pod label: KEY=VALUE', { isRepeatable: true }),
  option('--health-http <path>', 'health check: GET PATH must return 2xx or 3xx'),
  option('--health-tcp', 'health check: the port must accept a connection'),
  option('--health-cmd <command>', 'health check: the command must exit with 0'),
  option('--health-interval <duration>', 'time between checks'),
  option('--health-timeout <duration>', 'timeout of each check'),
  option('--health-start-period <duration>', 'startup period in which failures are ignored'),
  option('--health-threshold <number>', 'consecutive failures before a pod is unhealthy'),
  option('--health-retries <number>', 'alias of --health-threshold'),
  NO_HEALTHCHECK_OPTION,
  option('--cpu <cores>', 'CPU cores to reserve: 0.5, 500m'),
  option('-m, --memory <bytes>', 'memory to reserve: 128M, 1G'),
  option('--constraint <condition>', "node constraint: 'zone==eu', 'disk in ssd,nvme'", {
    isRepeatable: true,
  }),
  option('--spread <label>', 'spread pods over the values of a node label', { isRepeatable: true }),
  option('--strategy <strategy>', 'placement strategy', { choices: ['spread', 'binpack', 'random'] }),
  option('--max-per-node <number>', 'maximum number of pods per node'),
  option('--restart <policy>', 'restart policy: always, on-failure, on-failure:5 or never'),
  ...SCHEDULE_OPTIONS,
  ...BATCH_OPTIONS,
  ...DOCKER_OPTIONS,
  option('--sleep-after <duration>', 'scale to zero after this time without a connection'),
  option('--check-index <index>', 'fail if the workload changed after this index (0: if it exists)'),
  option('--dry-run', 'show the changes without applying them'),
  DETACH_OPTION,
]

/** Docker's names for the restart policies `never` and `always`. */
const RESTARTS: Readonly<Record<string, string>> = { no: 'never', 'unless-stopped': 'always' }

const parseRestart = (flags: Flags): unknown => {
  const [policy = '', attempts] = flags.text('restart')?.split(':') ?? []
  if (policy === '') return null
  const known = RESTARTS[policy] ?? policy
  if (!['always', 'on-failure', 'never'].includes(known))
    throw usage(`--restart must be always, on-failure or never, got "${policy}"`)
  return attempts === undefined ? known : { policy: known, attempts }
}

export type Environment = Readonly<Record<string, string | undefined>>

/**
 * Reads `--env-file` and `--env`. A name without a value inherits it from the CLI's environment, and is omitted if it
 * is unset there.
 */
const collectEnv = (flags: Flags, environment: Environment): Readonly<Record<string, string>> => {
  const fromFiles = flags.list('envFile').map(file => loadEnvFile(file, environment))
  const pairs = flags.list('env').flatMap((pair): readonly (readonly [string, string])[] => {
    const at = pair.indexOf('=')
    if (at === 0) throw usage(`--env must be KEY=VALUE, got "${pair}"`)
    if (at > 0) return [[pair.slice(0, at), pair.slice(at + 1)]]
    const value = environment[pair]
    return value === undefined ? [] : [[pair, value]]
  })
  return Object.assign({}, ...fromFiles, Object.fromEntries(pairs))
}

const loadEnvFile = (file: string, environment: Environment): Readonly<Record<string, string>> => {
  try {
    return readEnvFile(textOf(readFileSync(file), file), environment)
  } catch (thrown) {
    throw usage(`--env-file ${file} cannot be read`, { why: messageOf(thrown) })
  }
}

/**
 * Wraps a command with shell syntax, such as `curl -f localhost || exit 1`, in `sh -c`, as `docker run --health-cmd`
 * does.
 */
const shellIfNeeded = (command: string | null): string | readonly string[] | null =>
  command !== null && findShellSyntax(command) !== null ? ['sh', '-c', command] : command

const buildHealth = (flags: Flags): Record<string, unknown> =>
  omitEmpty({
    http: flags.text('healthHttp'),
    tcp: flags.is('healthTcp') ? true : null,
    exec: shellIfNeeded(flags.text('healthCmd')),
    interval: flags.text('healthInterval'),
    timeout: flags.text('healthTimeout'),
    startPeriod: flags.text('healthStartPeriod'),
    threshold: flags.whole('healthThreshold', 1) ?? flags.whole('healthRetries', 1),
  })

/** Builds the workload in the format of a workload file, omitting defaults. Throws E_USAGE. */
export const workloadOf = (
  call: Call,
  environment: Environment = {},
  built: { readonly image?: string; readonly name?: string } = {},
): Record<string, unknown> & { readonly name: string } => {
  const { flags, args, rest } = call
  const image = flags.text('image') ?? built.image ?? args[0] ?? null
  if (flags.text('image') !== null && args.length > 0)
    throw usage(`two images are given: "${flags.text('image')}" and "${args[0]}"`)
  if (image === null && (rest === null || rest.length === 0)) {
    throw usage('there is nothing to run', {
      why: 'run requires an image, or a command after --',
      try: 'tutti run --name web --count 3 nginx:1.27    or: tutti run --name web -- ./server',
    })
  }
  const name = flags.text('name') ?? built.name ?? null
  if (name === null) throw usage('run requires a name', { try: `tutti run --name web ${image ?? '-- …'}` })
  const container = omitEmpty({
    image,
    command: rest,
    ports: flags.list('publish'),
    env: collectEnv(flags, environment),
    resources: omitEmpty({ cpu: flags.text('cpu'), memory: flags.text('memory') }),
    health: buildHealth(flags),
    ...containerFieldsOf(flags),
  })
  const place = omitEmpty({
    strategy: flags.text('strategy'),
    constraints: flags.list('constraint'),
    spread: flags.list('spread'),
    maxPerNode: flags.whole('maxPerNode', 1),
  })
  return {
    name,
    ...omitEmpty({
      count: flags.whole('count'),
      pod: { ...omitEmpty({ labels: flags.pairs('label') }), ...podFieldsOf(flags), containers: [container] },
      place,
      restart: parseRestart(flags),
      sleepAfter: flags.text('sleepAfter'),
      sites: readSites(flags),
      ...scheduleFieldsOf(flags),
      ...batchFieldsOf(flags),
    }),
  }
}

/**
 * Builds the workload, and its image if the argument is a directory. The flags are validated first, because a build may
 * take long.
 */
const buildSpec = async (
  call: Call,
  session: CommandContext,
  fallback: { readonly name?: string } = {},
): Promise<ReturnType<typeof workloadOf>> => {
  const { environment } = session.settings
  const folder = readFolder(call)
  if (folder === null) return workloadOf(call, environment, fallback)
  const { name, build } = folder
  workloadOf(call, environment, { name, image: build.name })
  const { imageOf } = await import('../images/build.ts')
  const isDryRun = call.flags.is('dryRun')
  const image = await imageOf(build, session, { what: escapeLine(name), isDryRun })
  return workloadOf(call, environment, { name, image })
}

const isOneOff = (flags: Flags): boolean => flags.is('rm') || flags.has('like')

const runOnce = async (call: Call, session: CommandContext): Promise<number> => {
  const { runOneOff } = await import('../run/one-off.ts')
  return runOneOff(call, session, {
    options,
    readEnv: () => collectEnv(call.flags, session.settings.environment),
    readSpec: (own, name) => buildSpec(own, session, { name }),
  })
}

export const command: Command = {
  arguments: [
    argument(
      'image',
      'image, or directory to build; if omitted, the command after -- runs on the host',
      'optional',
    ),
    argument('command', 'with --rm, the command may follow the image without --', 'any'),
  ],
  options,
  takesCommand: true,
  timeoutMs: DEPLOY_TIMEOUT_MS,
  passesFlags: words => !words.includes('--') && words.some(word => /^--(?:rm$|like(?:=|$))/.test(word)),
  isEndless: flags => isOneOff(flags) || awaitsEnd(flags),
  examples: [
    'tutti run --name web --count 3 -p 8080:80 --health-http / nginx:1.27',
    "tutti run --name hello --count 6 -- sh -c 'exec python3 -m http.server --bind $HOST $PORT'",
    "tutti run --name db --constraint 'disk==ssd' --memory 512M -e POSTGRES_PASSWORD=x postgres:17",
    'tutti run --name shop -p 8080:80 .',
    'tutti run --like shop/web -- python manage.py migrate',
    'tutti run --rm -it alpine sh',
    'tutti run --name resize --batch --count 10 --parallelism 3 IMAGE',
    'tutti run --name db -v data:/var/lib/mysql --env-file db.env mariadb:11',
    "tutti run --name backup --schedule '0 3 * * *' --time-zone Europe/Berlin backup:2",
  ],
  async run(call, session) {
    if (isOneOff(call.flags)) return runOnce(call, session)
    if (call.flags.has('container')) throw usage('--container requires --like')
    if (call.args.length > 1)
      throw usage(`tutti run: too many arguments: "${call.args[1]}"`, { why: 'a command comes after --' })
    const spec = await buildSpec(call, session)
    const checkIndex = call.flags.whole('checkIndex')
    const isDryRun = call.flags.is('dryRun')
    const request = {
      spec: withImageHealth(spec, call.flags),
      ...(checkIndex === null ? {} : { checkIndex }),
      ...(isDryRun ? { dryRun: true } : {}),
    }
    const result = await applyOpen(request, session)
    const written = [{ name: spec.name, result }]
    const isAwaited = awaitsEnd(call.flags)
    if (!isDryRun && !isAwaited) return reportAndWait(written, call, session)
    await report(written, session)
    return isAwaited ? waitForBatch({ workload: spec.name, index: result.index }, session) : 0
  },
}
