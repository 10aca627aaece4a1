/** `tutti upgrade`: another version on all machines, node by node, for as long as the cluster stays as healthy as it was. */
import { basename } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { NodeView } from '../../../node/dialects/native/schema.ts'
import type { Client } from '../../client/client.ts'
import { argument, type Command, type CommandContext, option } from '../../command.ts'
import { escapeLine, escapeText } from '../../output/escape.ts'
import { elapsed } from '../../output/time.ts'
import { nodeName } from '../../target.ts'
import { type Machine, machineOf, runOn } from './machine.ts'
import { readPackage, type Scripts, scriptsFor } from './package-file.ts'
import { clusterProblems } from './problems.ts'
import { replaceNode } from './replace-node.ts'

const ALL_WITHIN_MS = 4 * 60 * 60_000
const NODE_WITHIN_MS = 180_000
/** A node that was busy may be suspect for some seconds. */
const READY_WITHIN_MS = 20_000
const LOOK_AGAIN_MS = 1_000

/** All nodes, or those that were named. Throws E_NOT_FOUND. */
const chosen = (nodes: readonly NodeView[], names: readonly string[], own: string): readonly NodeView[] => {
  const members = nodes.filter(({ state }) => state !== 'left')
  const unknown = names.find(name => !members.some(node => node.name === name))
  if (unknown !== undefined)
    throw new Failure('E_NOT_FOUND', { message: `there is no node ${unknown}`, try: 'tutti nodes' })
  return inOrder(names.length === 0 ? members : members.filter(({ name }) => names.includes(name)), own)
}

const problemsOf = async (client: Client): Promise<readonly string[]> => {
  const [found, workloads, { hasQuorum }] = await Promise.all([
    clusterProblems(client),
    client.workloads(),
    client.status(),
  ])
  return [
    ...found.values(),
    ...workloads
      .filter(({ update }) => update?.state === 'updating')
      .map(({ name }) => `${name} is being updated`),
    ...(hasQuorum ? [] : ['the cluster has no quorum']),
  ]
}

/** A cluster that already has a problem may not survive the restart of a node. Some pass in a moment. Throws E_CONFLICT. */
const checkCluster = async (client: Client, signal: AbortSignal): Promise<void> => {
  const untilMs = performance.now() + READY_WITHIN_MS
  let problems = await problemsOf(client)
  while (problems.length > 0 && performance.now() < untilMs) {
    await pause(LOOK_AGAIN_MS, undefined, { signal })
    problems = await problemsOf(client)
  }
  if (problems.length === 0) return
  throw new Failure('E_CONFLICT', {
    message: 'the cluster is not ready for an upgrade; nothing was done',
    why: escapeText(problems.join('\n')),
    try: 'tutti doctor, or --force to upgrade nevertheless',
  })
}

const checkMachines = async (
  machines: readonly Machine[],
  { check }: Scripts,
  signal: AbortSignal,
): Promise<void> => {
  const results = await Promise.allSettled(
    machines.map(machine => runOn(machine, check, { input: null, signal })),
  )
  const reasons = results.flatMap((result, position) =>
    result.status === 'fulfilled' ? [] : [`${machines[position]?.node}: ${whyOf(result.reason)}`],
  )
  if (reasons.length === 0) return
  throw new Failure('E_CONFLICT', {
    message: `${reasons.length === 1 ? 'a machine' : `${reasons.length} machines`} cannot be upgraded from here; nothing was done`,
    why: reasons.join('\n'),
    try: '--node NAME for the others, or the steps by hand: tutti help upgrading',
  })
}

const whyOf = (thrown: unknown): string =>
  thrown instanceof Failure ? (thrown.why ?? thrown.message) : String(thrown)

const namesOf = (machines: readonly Machine[]): string => machines.map(({ node }) => node).join(', ')

/** The node on this machine, if the connection is a socket here. */
const isLocal = (session: CommandContext): boolean =>
  session.settings.connect.every(address => address.startsWith('unix:') || address.startsWith('/'))

export const command: Command = {
  arguments: [
    argument('package', 'the new version: a .deb, the .tgz of npm, or tutti-linux-x64', 'one', {
      completes: 'file',
    }),
  ],
  options: [
    option('--node <name>', 'only this node (repeatable); default: all', {
      isRepeatable: true,
      completes: 'node',
    }),
    option('--ssh <command>', 'how to reach other machines; default: ssh'),
    option('--restart <command>', 'restarts a node that is not the service tutti of systemd'),
    option('--wait <duration>', 'how long a node may take to be as healthy as before; default: 3m'),
    option('--force', 'begin although the cluster has problems'),
    option('--dry-run', 'check the cluster and the machines, and change nothing'),
  ],
  examples: [
    'tutti upgrade tutti_0.2.0_amd64.deb',
    "tutti upgrade tutti_0.2.0_amd64.deb --ssh 'ssh -l admin'",
    'tutti upgrade tutti_0.1.0_amd64.deb --node ash --force     (the way back)',
  ],
  timeoutMs: ALL_WITHIN_MS,
  async run(call, session) {
    const { flags } = call
    const { signal, terminal, errorStyle } = session
    // A node that has just started tells old data, which is no news here.
    const client = session.client.with({ onMeta: () => {} })
    const path = call.args[0] as string
    const scripts = scriptsFor(await readPackage(path), flags.text('restart'))
    const status = await client.status()
    const nodes = chosen(await client.nodes(), flags.list('node').map(nodeName), status.node)
    const ssh = flags.text('ssh') ?? 'ssh'
    const machines = nodes.map(node =>
      machineOf(node, { isHere: isLocal(session) && node.name === status.node, ssh }),
    )
    if (!flags.is('force')) await checkCluster(client, signal)
    await checkMachines(machines, scripts, signal)
    if (flags.is('dryRun')) {
      terminal.note(`${errorStyle.done} ready: ${escapeLine(namesOf(machines))}, in this order\n`)
      return
    }
    const withinMs = flags.duration('wait') ?? NODE_WITHIN_MS
    let left = machines
    while (left.length > 0) {
      // Another node may lead by this time.
      const [next] = inOrder(await client.nodes(), status.node).filter(({ name }) =>
        left.some(({ node }) => node === name),
      )
      const machine = left.find(({ node }) => node === next?.name)
      // The others have left the cluster meanwhile.
      if (machine === undefined) break
      left = left.filter(other => other !== machine)
      const startedMs = performance.now()
      terminal.note(`${errorStyle.state('updating')} ${escapeLine(machine.node)}\n`)
      await replaceNode({ machine, script: scripts.install, path, client, signal, withinMs }).catch(
        thrown => {
          throw signal.aborted ? thrown : stopped(thrown, machine, left)
        },
      )
      const took = elapsed(performance.now() - startedMs)
      terminal.note(
        `${errorStyle.done} ${escapeLine(machine.node)} runs ${escapeLine(basename(path))}  ${took}\n`,
      )
    }
  },
}

const stopped = (thrown: unknown, { node, shell }: Machine, others: readonly Machine[]): Failure => {
  const left = namesOf(others)
  return new Failure('E_DEPLOY_FAILED', {
    message: `the upgrade has stopped at ${node}${left === '' ? '' : `; ${left} not touched`}`,
    why: whyOf(thrown),
    // This command can't do it through a node that is down.
    try:
      shell.length === 0
        ? 'install the package of the version before on this machine: tutti help upgrading'
        : `tutti upgrade PACKAGE --node ${node} --force, with the package of the version before`,
  })
}

const ROLES: readonly NodeView['role'][] = ['learner', 'voter', 'leader']

/** Learners first and the leader last, so that leadership moves once. Of equals, the node that the command talks to (`own`) is the last. */
export const inOrder = <Node extends Pick<NodeView, 'name' | 'role'>>(
  nodes: readonly Node[],
  own: string,
): readonly Node[] =>
  [...nodes].sort(
    (a, b) =>
      ROLES.indexOf(a.role) - ROLES.indexOf(b.role) || Number(a.name === own) - Number(b.name === own),
  )
