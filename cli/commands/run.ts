/** `tutti run`: a workload from flags. The node checks it as strictly as a workload file. */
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
import { FOLDER_OPTIONS, folderOf } from '../run/folder.ts'
import { NO_HEALTHCHECK_OPTION, withImageHealth } from '../run/image-health.ts'
import { applyOpen } from '../run/publish.ts'
import { SITE_OPTIONS, sitesOfFlags } from '../run/site-flags.ts'
import { textOf } from '../yaml/encoding.ts'

const options: readonly OptionSpec[] = [
  option('--name <name>', 'the name of the workload; needed, unless a folder is built'),
  option('--rm', 'run once with the output here, then remove it; the exit code is the command’s'),
  option('--like <workload>', 'the same, with the image, variables, volumes and networks of a workload', {
    completes: 'workload',
  }),
  option('--container <name>', 'with --like: the container to copy; default: the first'),
  option('--count <number>', 'number of pods; default: as many as run, or 1'),
  option('--kind <kind>', 'keep pods running, run one on each node, or run to completion', {
    choices: ['service', 'global', 'batch'],
  }),
  option('--image <image>', 'the image, as a flag'),
  ...FOLDER_OPTIONS,
  option('-p, --publish <port>', '8080:80 opens 8080 on every node; 80 any port of its own node', {
    isRepeatable: true,
  }),
  ...SITE_OPTIONS,
  option('-e, --env <pair>', 'KEY=VALUE, or KEY as it is set here', { isRepeatable: true }),
  option('--env-file <path>', 'a file of KEY=VALUE lines', { isRepeatable: true, completes: 'file' }),
  option('-l, --label <pair>', 'KEY=VALUE on its pods', { isRepeatable: true }),
  option('--health-http <path>', 'healthy when GET PATH answers 2xx or 3xx'),
  option('--health-tcp', 'healthy when its port takes a connection'),
  option('--health-cmd <command>', 'healthy when the command ends with 0'),
  option('--health-interval <duration>', 'time between checks'),
  option('--health-timeout <duration>', 'time that a check may take'),
  option('--health-start-period <duration>', 'time in which failures do not count'),
  option('--health-threshold <number>', 'failures in a row that make it unhealthy'),
  option('--health-retries <number>', 'the same, as docker run calls it'),
  NO_HEALTHCHECK_OPTION,
  option('--cpu <cores>', 'reserve cores: 0.5, 500m'),
  option('-m, --memory <bytes>', 'reserve memory: 128M, 1G'),
  option('--constraint <condition>', "only nodes with 'zone==eu', 'disk in ssd,nvme', …", {
    isRepeatable: true,
  }),
  option('--spread <label>', 'spread over the values of a label', { isRepeatable: true }),
  option('--strategy <strategy>', 'how nodes are chosen', { choices: ['spread', 'binpack', 'random'] }),
  option('--max-per-node <number>', 'most pods on one node'),
  option('--restart <policy>', 'always, on-failure, on-failure:5 or never'),
  ...SCHEDULE_OPTIONS,
  ...BATCH_OPTIONS,
  ...DOCKER_OPTIONS,
  option('--sleep-after <duration>', 'no pods after this time without a connection'),
  option('--check-index <index>', 'refuse when it changed since (0: when it exists)'),
  option('--dry-run', 'show what would change, and change nothing'),
  DETACH_OPTION,
]

/** What other tools have in place of `never` and `always`. */
const RESTARTS: Readonly<Record<string, string>> = { no: 'never', 'unless-stopped': 'always' }

const restartOf = (flags: Flags): unknown => {
  const [policy = '', attempts] = flags.text('restart')?.split(':') ?? []
  if (policy === '') return null
  const known = RESTARTS[policy] ?? policy
  if (!['always', 'on-failure', 'never'].includes(known))
    throw usage(`--restart must be always, on-failure or never, got "${policy}"`)
  return attempts === undefined ? known : { policy: known, attempts }
}

export type Environment = Readonly<Record<string, string | undefined>>

/** A name without a value takes the one that it has here, and is left out without one. */
const envOf = (flags: Flags, environment: Environment): Readonly<Record<string, string>> => {
  const fromFiles = flags.list('envFile').map(file => variablesOf(file, environment))
  const pairs = flags.list('env').flatMap((pair): readonly (readonly [string, string])[] => {
    const at = pair.indexOf('=')
    if (at === 0) throw usage(`--env must be KEY=VALUE, got "${pair}"`)
    if (at > 0) return [[pair.slice(0, at), pair.slice(at + 1)]]
    const value = environment[pair]
    return value === undefined ? [] : [[pair, value]]
  })
  return Object.assign({}, ...fromFiles, Object.fromEntries(pairs))
}

const variablesOf = (file: string, environment: Environment): Readonly<Record<string, string>> => {
  try {
    return readEnvFile(textOf(readFileSync(file), file), environment)
  } catch (thrown) {
    throw usage(`--env-file ${file} cannot be read`, { why: messageOf(thrown) })
  }
}

/** `curl -f localhost || exit 1`, as `docker run --health-cmd` takes it. */
const shellIfNeeded = (command: string | null): string | readonly string[] | null =>
  command !== null && findShellSyntax(command) !== null ? ['sh', '-c', command] : command

const healthOf = (flags: Flags): Record<string, unknown> =>
  omitEmpty({
    http: flags.text('healthHttp'),
    tcp: flags.is('healthTcp') ? true : null,
    exec: shellIfNeeded(flags.text('healthCmd')),
    interval: flags.text('healthInterval'),
    timeout: flags.text('healthTimeout'),
    startPeriod: flags.text('healthStartPeriod'),
    threshold: flags.whole('healthThreshold', 1) ?? flags.whole('healthRetries', 1),
  })

/** The workload as it would stand in a file; defaults stay unsaid. Throws E_USAGE. */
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
      why: 'run needs an image, or a command after --',
      try: 'tutti run --name web --count 3 nginx:1.27    or: tutti run --name web -- ./server',
    })
  }
  const name = flags.text('name') ?? built.name ?? null
  if (name === null) throw usage('run needs a name', { try: `tutti run --name web ${image ?? '-- …'}` })
  const container = omitEmpty({
    image,
    command: rest,
    ports: flags.list('publish'),
    env: envOf(flags, environment),
    resources: omitEmpty({ cpu: flags.text('cpu'), memory: flags.text('memory') }),
    health: healthOf(flags),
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
      restart: restartOf(flags),
      sleepAfter: flags.text('sleepAfter'),
      sites: sitesOfFlags(flags),
      ...scheduleFieldsOf(flags),
      ...batchFieldsOf(flags),
    }),
  }
}

/** Everything else must be right before an image is built, which may take long. */
const specOf = async (
  call: Call,
  session: CommandContext,
  fallback: { readonly name?: string } = {},
): Promise<ReturnType<typeof workloadOf>> => {
  const { environment } = session.settings
  const folder = folderOf(call)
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
    readEnv: () => envOf(call.flags, session.settings.environment),
    readSpec: (own, name) => specOf(own, session, { name }),
  })
}

export const command: Command = {
  arguments: [
    argument(
      'image',
      'the image to run, or a folder to build it from; without one, the command after -- runs on the host',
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
    if (call.flags.has('container')) throw usage('--container needs --like')
    if (call.args.length > 1)
      throw usage(`tutti run: too many arguments: "${call.args[1]}"`, { why: 'a command comes after --' })
    const spec = await specOf(call, session)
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
