/**
 * `tutti start`: runs the node daemon in the foreground until Ctrl-C. Containers keep running when the daemon stops.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { StartOptions } from '../../node/config.ts'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { RunningNode } from '../../node/main.ts'
import type { Client } from '../client/client.ts'
import { clientFor } from '../client/client-for.ts'
import { type Call, type Command, type CommandContext, option, usage } from '../command.ts'
import { readJoinToken } from '../join-token.ts'
import { writeBanner } from '../output/banner.ts'
import { escapeLine } from '../output/escape.ts'
import type { Style } from '../output/style.ts'

const FIRST_TOKEN_USES = 2
const ADVICE_MS = 5000
const SETTLE_POLL_MS = 100
const LEADERLESS = ' ! there is no leader yet; running pods keep running. For details:'
/** The smallest number of voters that tolerates a failure. */
const VOTERS_MIN = 3
const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const

const parseOptions = async (call: Call, session: CommandContext): Promise<StartOptions> => {
  const { flags } = call
  const join = flags.list('join')
  const token = await readJoinToken(call, session)
  if (flags.text('token') !== null && join.length === 0) {
    throw usage('--token requires --join', { try: 'tutti start --join HOST:PORT --token …' })
  }
  const flag = [
    flags.text('podRange') !== null && '--pod-range',
    flags.text('serviceRange') !== null && '--service-range',
    flags.is('encryptPods') && '--encrypt-pods',
  ].find(name => name !== false)
  if (flag !== undefined && join.length > 0) {
    throw usage(`${flag} applies only to a new cluster`, {
      try: 'omit it: a joining node gets these settings from the cluster',
    })
  }
  return {
    join,
    token: join.length === 0 ? null : token,
    name: flags.text('name'),
    dataDirectory: flags.text('data'),
    listen: flags.text('listen'),
    api: flags.text('api'),
    labels: flags.pairs('label'),
    runtime: (flags.text('runtime') ?? 'auto') as StartOptions['runtime'],
    dockerSocket: flags.text('dockerSocket'),
    logLevel: (flags.text('logLevel') ?? 'warn') as StartOptions['logLevel'],
    logFile: flags.text('logFile'),
    advertise: flags.list('advertise'),
    network: (flags.text('network') ?? 'auto') as StartOptions['network'],
    podRange: flags.text('podRange'),
    serviceRange: flags.text('serviceRange'),
    encryptsPods: flags.is('encryptPods'),
    sitePorts: flags.text('sitePorts'),
    siteProxy: (flags.text('siteProxy') ?? 'own') as StartOptions['siteProxy'],
    trustedProxies: flags.list('trustedProxies'),
  }
}

const ORIGINS = { created: 'new cluster', joined: 'joined', resumed: 'back in' } as const

/** The banner lines that identify the node. */
const introduction = (node: RunningNode, style: Style): readonly string[] => {
  const api = node.apiUrl === null ? '' : ` · api ${node.apiUrl}`
  const name = style.paint('bold', escapeLine(node.name))
  return [
    ` ${style.done} ${ORIGINS[node.origin]} "${escapeLine(node.clusterName)}" · node ${name}${api} · peer ${node.peerAddress}`,
    `   identity ${escapeLine(node.id)} · runtime ${node.runtime} · data ${escapeLine(node.dataDirectory)}`,
    ...(node.runtime === 'process'
      ? ['   the process runtime is not a sandbox: commands run on this machine as this user']
      : []),
  ]
}

/** Warns that `systemctl restart` kills this node's pods, which the user would not otherwise learn. */
const unitWarning = ({ name, isUsers }: { readonly name: string; readonly isUsers: boolean }): string => {
  const unit = escapeLine(name)
  return ` ! systemd kills this node's pods whenever ${unit} stops or restarts. To keep them, add KillMode=process
   below [Service]: systemctl ${isUsers ? '--user ' : ''}edit ${unit}`
}

/** Waits until the node has quorum, and returns its status. An earlier status would give false warnings. */
const waitForQuorum = async (client: Client): ReturnType<Client['status']> => {
  for (;;) {
    const status = await client.status()
    if (status.hasQuorum) return status
    await pause(SETTLE_POLL_MS)
  }
}

/**
 * The next steps for the banner: a join command for a new cluster, or a warning if the cluster tolerates no failure.
 */
const fetchAdvice = async (node: RunningNode, client: Client, name: string): Promise<readonly string[]> => {
  if (node.origin === 'created') {
    const { clusterKey } = await client.whoami()
    const { joinAddress, token } = await client.createToken({ kind: 'join', uses: FIRST_TOKEN_USES })
    return [
      '',
      ` Add a node (valid for 1 hour, ${FIRST_TOKEN_USES} uses):`,
      `   TUTTI_TOKEN=${escapeLine(token)} ${name} start --join ${escapeLine(joinAddress)}`,
      ` More: ${name} token create --uses 5 --ttl 24h`,
      ...(node.apiUrl?.startsWith('https:') === true
        ? [
            '',
            ` From elsewhere, with a token of ${name} token create --role operator (cluster key ${escapeLine(clusterKey)}):`,
            `   ${name} login ${node.apiUrl}`,
          ]
        : []),
    ]
  }
  const { voters, toleratesCount, failureTolerance = toleratesCount, nodes } = await waitForQuorum(client)
  const voting = voters.length === 1 ? '1 voter' : `${voters.length} voters`
  const size = `${nodes.alive} of ${nodes.total} nodes alive, ${voting}`
  if (failureTolerance > 0) return [`   ${size}`]
  // The leader adds voters one by one, within seconds.
  if (voters.length < VOTERS_MIN && nodes.alive >= VOTERS_MIN) return [`   ${size}, and more in a moment`]
  return [` ! ${size}: none may fail; add a node`]
}

export const command: Command = {
  options: [
    option('--join <address>', 'HOST:PORT of a member of the cluster to join', { isRepeatable: true }),
    option('--token <token>', 'join token, file:PATH, or - for standard input (or TUTTI_TOKEN)'),
    option('--name <name>', 'node name; default: the hostname'),
    option('--data <directory>', 'data directory for the identity, log and socket', { completes: 'file' }),
    option('--listen <address>', 'HOST:PORT for peers; default: 0.0.0.0:7701'),
    option('--api <address>', 'HOST:PORT for the API, or off; default: 127.0.0.1:7700'),
    option('--advertise <host>', 'address advertised to peers, best first; default: the machine’s', {
      isRepeatable: true,
    }),
    option('--label <pair>', 'node label for constraints and spreading: KEY=VALUE', { isRepeatable: true }),
    option('--runtime <runtime>', 'pod runtime; docker: images only, process: commands only', {
      choices: ['auto', 'docker', 'process'],
    }),
    option('--docker-socket <path>', 'container engine: PATH or tcp://HOST:PORT', { completes: 'file' }),
    option('--network <mode>', 'pod network; off: host ports only', { choices: ['auto', 'off'] }),
    option('--pod-range <range>', 'pod CIDR of a new cluster; default: 10.80.0.0/14'),
    option('--service-range <range>', 'service CIDR of a new cluster; default: 10.84.0.0/16'),
    option('--encrypt-pods', 'encrypt pod traffic between nodes with WireGuard (new cluster only)'),
    option('--site-ports <ports>', 'HTTP and HTTPS ports for sites, or off; default: 80,443'),
    option('--site-proxy <program>', 'reverse proxy for sites; haproxy suits busy nodes', {
      choices: ['own', 'haproxy'],
    }),
    option('--trusted-proxies <ranges>', 'CIDR,… of proxies whose forwarding headers are trusted', {
      isRepeatable: true,
    }),
    option('--log-level <level>', 'log level', { choices: LOG_LEVELS }),
    option('--log-file <path>', 'log file; default: standard error', { completes: 'file' }),
  ],
  examples: [
    'tutti start',
    'tutti start --join 10.0.0.11:7701 --token file:/run/token --label zone=eu',
    'TUTTI_TOKEN=file:/run/token tutti start --join 10.0.0.11:7701',
  ],
  isEndless: () => true,
  async run(call, session) {
    const options = await parseOptions(call, session)
    const { keepCompiled, startNode, unitThatEndsPods } = await import('../../node/main.ts')
    const interrupted = new Promise<'interrupted'>(resolve => {
      if (session.signal.aborted) resolve('interrupted')
      session.signal.addEventListener('abort', () => resolve('interrupted'), { once: true })
    })
    const node = await Promise.race([interrupted, startNode(options)])
    // Startup may wait a long time for other nodes. Exiting during startup is as safe as a crash: the node can start
    // again.
    if (node === 'interrupted') throw session.signal.reason
    const settings = { ...session.settings, connect: [`unix:${node.socketPath}`] }
    const signal = AbortSignal.any([session.signal, AbortSignal.timeout(ADVICE_MS)])
    const client = clientFor(settings, { node: null, signal })
    const name = session.ownName
    const unit = node.runtime === 'process' ? await unitThatEndsPods() : null
    const last = unit === null ? ' Ctrl-C stops the node; its containers run on' : unitWarning(unit)
    await writeBanner(session.terminal, introduction(node, session.style), async () => [
      // The node is running. A cluster that has no quorum yet is no reason to stop it.
      ...(await fetchAdvice(node, client, name).catch(() => [`${LEADERLESS} ${name} doctor`])),
      last,
    ])
    // Saves the compile cache, now that all modules for normal operation are loaded.
    keepCompiled()
    const end = await Promise.race([interrupted, node.ended])
    await node.stop()
    if (end !== null && end !== 'interrupted') {
      throw new Failure('E_INTERNAL', {
        message: `the node stopped: ${end}`,
        try: 'read its log, then start it again',
      })
    }
    const rest = unit === null ? '; containers run on' : ''
    session.terminal.note(end === null ? 'left the cluster\n' : `stopped${rest}\n`)
  },
}
