/** The benchmark's interface to a program with failure detection (Tutti or Serf). */
import type { Agent, Launch } from './agent.ts'

/** An event from an agent's log: its own ID, or the state of another agent in its view. A suspect counts as alive. */
export type MemberEvent =
  | { readonly type: 'self'; readonly id: string }
  | { readonly type: 'view'; readonly about: string; readonly state: 'alive' | 'dead' }

export type Program = {
  readonly name: string
  /** The maximum number of concurrent joins. */
  readonly joinersMax: number
  /** Returns the command for the first agent. */
  create(agent: Agent): Launch
  /** Returns the command for an agent that joins through `seed`. */
  join(agent: Agent, seed: Agent): Promise<Launch>
  /** Returns the command that restarts a killed agent with its old data. */
  resume(agent: Agent, seed: Agent): Launch
  /** Parses a line of an agent's output. Returns null if the line is not about membership. */
  parseEvent(line: string): MemberEvent | null
  /**
   * Resolves with the time at which `observer` applied the verdict on `about`. Null if the program has no replicated
   * log.
   */
  appliedDeath: ((about: Agent, observer: Agent, signal: AbortSignal) => Promise<number>) | null
}
