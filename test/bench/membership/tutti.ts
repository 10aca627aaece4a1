/** Runs Tutti nodes with `tutti start`, and parses the gossip state of each member from their log output. */
import { join } from 'node:path'
import { Client } from '../../../cli/client/client.ts'
import { socketPath } from '../../../node/files/paths.ts'
import { LAUNCHER } from '../../harness/program/launcher.ts'
import { until } from '../../harness/run-command.ts'
import type { Agent, Launch } from './agent.ts'
import type { MemberEvent, Program } from './program.ts'

const PEER_PORT = 7701
const TOKEN_USES = 100
const REQUEST_TIMEOUT_MS = 5_000
const CREATED_WITHIN_MS = 30_000

const VIEWS = { 'member-alive': 'alive', 'member-dead': 'dead' } as const

export const tuttiProgram = (): Program => {
  let token: string | null = null
  return {
    name: 'Tutti',
    joinersMax: 1,
    create: agent => launch(agent, []),
    async join(agent, seed) {
      token ??= await createToken(seed)
      return launch(agent, ['--join', `${seed.address}:${PEER_PORT}`], { TUTTI_TOKEN: token })
    },
    resume: agent => launch(agent, []),
    parseEvent,
    appliedDeath,
  }
}

const launch = (
  agent: Agent,
  more: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Launch => ({
  argv: [
    process.execPath,
    LAUNCHER,
    'start',
    ...[
      '--name',
      agent.name,
      '--data',
      dataOf(agent),
      '--runtime',
      'process',
      '--log-format',
      'json',
      '--log-level',
      'info',
    ],
    ...more,
  ],
  env,
})

const dataOf = (agent: Agent): string => join(agent.directory, 'data')

export const parseEvent = (line: string): MemberEvent | null => {
  if (!line.startsWith('{')) return null
  const { msg, member, identity } = JSON.parse(line) as { msg?: string; member?: string; identity?: string }
  if (msg === 'node started' && identity !== undefined) return { type: 'self', id: identity }
  if (member === undefined || !isView(msg)) return null
  return { type: 'view', about: member, state: VIEWS[msg] }
}

const isView = (word: string | undefined): word is keyof typeof VIEWS =>
  word !== undefined && Object.hasOwn(VIEWS, word)

const clientOf = (agent: Agent, signal: AbortSignal): Client => {
  const target = { addresses: [`unix:${socketPath(dataOf(agent))}`], token: null }
  return new Client({ target, node: null, signal })
}

const createToken = async (first: Agent): Promise<string> => {
  const client = (): Client => clientOf(first, AbortSignal.timeout(REQUEST_TIMEOUT_MS))
  await until(
    'the first node to become leader',
    CREATED_WITHIN_MS,
    async () =>
      (
        await client()
          .status()
          .catch(() => null)
      )?.hasQuorum === true
        ? true
        : null,
    () => first.lastLines,
  )
  return (await client().createToken({ kind: 'join', uses: TOKEN_USES })).token
}

/** Resolves with the time at which `observer` applied the leader's verdict that `about` is dead. */
const appliedDeath = async (about: Agent, observer: Agent, signal: AbortSignal): Promise<number> => {
  const client = clientOf(observer, signal)
  const { index } = await client.status()
  for await (const { subject, verb } of client.events({ from: index + 1, follow: true }))
    if (subject === `node/${about.name}` && verb === 'dead') return performance.now()
  throw new Error(`the event stream of ${observer.name} has ended`)
}
