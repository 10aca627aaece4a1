/** `tutti start`: becomes a node, and stays one until Ctrl-C. Containers run on when it stops. */
import { setTimeout as pause } from 'node:timers/promises'
import type { StartOptions } from '../../node/config.ts'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { RunningNode } from '../../node/main.ts'
import type { Client } from '../client/client.ts'
import { clientFor } from '../client/client-for.ts'
import { type Call, type Command, type CommandContext, option, usage } from '../command.ts'
import { joinTokenOf } from '../join-token.ts'
import { writeBanner } from '../output/banner.ts'
import { escapeLine } from '../output/escape.ts'
import type { Style } from '../output/style.ts'

const FIRST_TOKEN_USES = 2
const ADVICE_MS = 5000
const SETTLE_POLL_MS = 100
const LEADERLESS = ' ! no leader answers yet; what runs goes on. Look closer:'
/** Fewer cannot lose one. */
const VOTERS_MIN = 3
const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const

const optionsOf = async (call: Call, session: CommandContext): Promise<StartOptions> => {
  const { flags } = call
  const join = flags.list('join')
  const token = await joinTokenOf(call, session)
  if (flags.text('token') !== null && join.length === 0) {
    throw usage('--token belongs to --join', { try: 'tutti start --join HOST:PORT --token …' })
  }
  const flag = [
    flags.text('podRange') !== null && '--pod-range',
    flags.text('serviceRange') !== null && '--service-range',
    flags.is('encryptPods') && '--encrypt-pods',
  ].find(name => name !== false)
  if (flag !== undefined && join.length > 0) {
    throw usage(`${flag} is for a new cluster`, {
      try: 'leave it out: a node takes these settings from its cluster',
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

const WORDS = { created: 'new cluster', joined: 'joined', resumed: 'back in' } as const

/** Who this node is, as lines for people. */
const introduction = (node: RunningNode, style: Style): readonly string[] => {
  const api = node.apiUrl === null ? '' : ` · api ${node.apiUrl}`
  const name = style.paint('bold', escapeLine(node.name))
  return [
    ` ${style.done} ${WORDS[node.origin]} "${escapeLine(node.clusterName)}" · node ${name}${api} · peer ${node.peerAddress}`,
    `   identity ${escapeLine(node.id)} · runtime ${node.runtime} · data ${escapeLine(node.dataDirectory)}`,
    ...(node.runtime === 'process'
      ? ['   the process runtime is no sandbox: commands run on this machine as this user']
      : []),
  ]
}

/** Nothing else tells that `systemctl restart` is an outage for the pods of this node. */
const unitWarning = ({ name, isUsers }: { readonly name: string; readonly isUsers: boolean }): string => {
  const unit = escapeLine(name)
  return ` ! systemd ends this node's pods whenever ${unit} stops or restarts. To keep them, add KillMode=process
   below [Service]: systemctl ${isUsers ? '--user ' : ''}edit ${unit}`
}

/** The status once this node follows a leader: before that it knows too little to warn of anything. */
const settled = async (client: Client): ReturnType<Client['status']> => {
  for (;;) {
    const status = await client.status()
    if (status.hasQuorum) return status
    await pause(SETTLE_POLL_MS)
  }
}

/** What to do next: a paste-ready join line for a new cluster, a warning for one that no failure may meet. */
const advice = async (node: RunningNode, client: Client, name: string): Promise<readonly string[]> => {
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
  const { voters, toleratesCount, failureTolerance = toleratesCount, nodes } = await settled(client)
  const voting = voters.length === 1 ? '1 voter' : `${voters.length} voters`
  const size = `${nodes.alive} of ${nodes.total} nodes alive, ${voting}`
  if (failureTolerance > 0) return [`   ${size}`]
  // The leader adds voters one by one, within seconds.
  if (voters.length < VOTERS_MIN && nodes.alive >= VOTERS_MIN) return [`   ${size}, and more in a moment`]
  return [` ! ${size}: none may fail; add a node`]
}

export const command: Command = {
  options: [
    option('--join <address>', 'HOST:PORT of any member', { isRepeatable: true }),
    option('--token <token>', 'the join token, file:PATH, or - for standard input (or TUTTI_TOKEN)'),
    option('--name <name>', 'its name; default: the host name'),
    option('--data <directory>', 'the folder of its identity, log and socket', { completes: 'file' }),
    option('--listen <address>', 'HOST:PORT for peers; default: 0.0.0.0:7701'),
    option('--api <address>', 'HOST:PORT for the API, or off; default: 127.0.0.1:7700'),
    option(
      '--advertise <host>',
      'an address under which others reach it, best first; default: the machine’s',
      { isRepeatable: true },
    ),
    option('--label <pair>', 'KEY=VALUE for constraints and spreading', { isRepeatable: true }),
    option('--runtime <runtime>', 'what runs its pods; docker: images only, process: commands only', {
      choices: ['auto', 'docker', 'process'],
    }),
    {
      flags: '--docker-socket <path>',
      description: 'its container engine: PATH or tcp://HOST:PORT',
      completes: 'file',
    },
    option('--network <mode>', 'off: pods have only ports of this node', { choices: ['auto', 'off'] }),
    option('--pod-range <range>', 'addresses for the pods of a new cluster; default: 10.80.0.0/14'),
    option('--service-range <range>', 'addresses for the services of a new cluster; default: 10.84.0.0/16'),
    option('--encrypt-pods', 'WireGuard encrypts what the pods of a new cluster send to other nodes'),
    option('--site-ports <ports>', 'where web sites are answered, or off; default: 80,443'),
    option('--site-proxy <program>', 'haproxy: answers web sites on busy nodes', {
      choices: ['own', 'haproxy'],
    }),
    option('--trusted-proxies <ranges>', 'CIDR,… of proxies in front of sites, whose headers count', {
      isRepeatable: true,
    }),
    option('--log-level <level>', 'how much it logs', { choices: LOG_LEVELS }),
    option('--log-file <path>', 'log file; default: standard error', { completes: 'file' }),
  ],
  examples: [
    'tutti start',
    'tutti start --join 10.0.0.11:7701 --token file:/run/token --label zone=eu',
    'TUTTI_TOKEN=file:/run/token tutti start --join 10.0.0.11:7701',
  ],
  isEndless: () => true,
  async run(call, session) {
    const options = await optionsOf(call, session)
    const { keepCompiled, startNode, unitThatEndsPods } = await import('../../node/main.ts')
    const interrupted = new Promise<'interrupted'>(resolve => {
      if (session.signal.aborted) resolve('interrupted')
      session.signal.addEventListener('abort', () => resolve('interrupted'), { once: true })
    })
    const node = await Promise.race([interrupted, startNode(options)])
    // It waits for others, perhaps for long. The end of the process is as good to it as a crash: it may start again.
    if (node === 'interrupted') throw session.signal.reason
    const settings = { ...session.settings, connect: [`unix:${node.socketPath}`] }
    const signal = AbortSignal.any([session.signal, AbortSignal.timeout(ADVICE_MS)])
    const client = clientFor(settings, { node: null, signal })
    const name = session.ownName
    const unit = node.runtime === 'process' ? await unitThatEndsPods() : null
    const last = unit === null ? ' Ctrl-C stops the node; its containers run on' : unitWarning(unit)
    await writeBanner(session.terminal, introduction(node, session.style), async () => [
      // The node runs; a cluster that cannot answer yet (no quorum) is no reason to end it.
      ...(await advice(node, client, name).catch(() => [`${LEADERLESS} ${name} doctor`])),
      last,
    ])
    // By now all is loaded that a node needs from day to day.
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
