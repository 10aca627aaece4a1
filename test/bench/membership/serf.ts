/**
 * Runs Debian's Serf with default settings. Its log is used for timing, because its event handlers coalesce events and
 * so lag.
 */
import { spawnSync } from 'node:child_process'
import { SERF } from '../../harness/prerequisites/peers.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import type { Agent, Launch } from './agent.ts'
import type { MemberEvent, Program } from './program.ts'

const PORT = 7946
const VIEWS = { Join: 'alive', Failed: 'dead', Leave: 'dead' } as const
const EVENT = /serf: EventMember(Join|Failed|Leave): (\S+)/

export const serfProgram = (): Program => {
  need(SERF)
  const version = spawnSync('dpkg-query', ['-W', 'serf'], { encoding: 'utf8' }).stdout.trim().split('\t')[1]
  return {
    name: `Serf ${version}, as \`serf agent\` starts it`,
    joinersMax: 10,
    create: agent => launch(agent, []),
    join: async (agent, seed) => launch(agent, [`-join=${seed.address}`]),
    resume: (agent, seed) => launch(agent, [`-join=${seed.address}`]),
    parseEvent,
    appliedDeath: null,
  }
}

const launch = (agent: Agent, more: readonly string[]): Launch => ({
  argv: ['serf', 'agent', `-node=${agent.name}`, `-bind=${agent.address}:${PORT}`, ...more],
})

export const parseEvent = (line: string): MemberEvent | null => {
  const event = EVENT.exec(line)
  return event === null
    ? null
    : { type: 'view', about: event[2] ?? '', state: VIEWS[event[1] as keyof typeof VIEWS] }
}
