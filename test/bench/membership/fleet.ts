/**
 * A cluster of agents of one program, each in its own network namespace on one bridge. Each agent logs the state
 * changes of the other members. A change is timestamped when this process reads the line.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Bridge, setAddress } from '../../harness/bridge.ts'
import { Agent, type Launch } from './agent.ts'
import type { MemberEvent, Program } from './program.ts'
import { untilIdle } from './until-idle.ts'

const BRIDGE = 'br-agents'
const NETWORK = '10.78.0'
const JOINED_WITHIN_MS = 90_000
/** These signals trigger cleanup before this process exits. */
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
/** The maximum number of agents whose output is included in an error message. */
const OUTPUTS_MAX = 3

type State = 'alive' | 'dead'
type View = { readonly state: State; readonly atMs: number }

/** The durations of a join. */
export type Joined = {
  /** From process start until the first other agent sees the new one. */
  readonly firstMs: number
  /** From the first sighting until all agents see the new one. */
  readonly spreadMs: number
  /** From the first sighting until all agents, including the new one, see each other. */
  readonly mutualMs: number
}

/**
 * A false positive: `by` marked the healthy agent `about` as dead. `after` is the last agent that really failed, or
 * null.
 */
export type FalseAlarm = { readonly by: string; readonly about: string; readonly after: string | null }

export class Fleet {
  readonly program: Program
  readonly agents: Agent[] = []
  readonly falseAlarms: FalseAlarm[] = []
  readonly #bridge: Bridge
  readonly #directory: string
  readonly #ids = new Map<Agent, string>()
  /** The view of each running agent: the states of the others by id. */
  readonly #views = new Map<Agent, Map<string, View>>()
  /** Agents with an injected fault, until they are repaired. */
  readonly #failing = new Set<Agent>()
  #lastFailed: Agent | null = null
  readonly #waiting = new Set<() => void>()

  private constructor(program: Program, bridge: Bridge) {
    this.program = program
    this.#bridge = bridge
    this.#directory = mkdtempSync(join(tmpdir(), 'tutti-agents-'))
  }

  /** Starts `count` agents and waits until they see each other. */
  static async open(program: Program, count: number): Promise<Fleet> {
    const fleet = new Fleet(program, Bridge.open(BRIDGE, NETWORK))
    process.on('exit', fleet.#onExit)
    for (const signal of SIGNALS) process.on(signal, fleet.#onSignal)
    try {
      while (fleet.agents.length < count) {
        await fleet.grow(
          Math.min(count - fleet.agents.length, fleet.agents.length === 0 ? 1 : program.joinersMax),
        )
        await untilIdle()
      }
      return fleet
    } catch (thrown) {
      await fleet.close()
      throw thrown
    }
  }

  /** Joins `count` agents concurrently, and waits until all agents see each other. */
  async grow(count: number): Promise<void> {
    const added = Array.from({ length: count }, () => this.#prepare())
    for (const agent of added) this.#start(agent, await this.#launchOf(agent))
    await this.allAlive()
  }

  /** Joins one agent and measures the propagation. */
  async join(): Promise<Joined> {
    const agent = this.#prepare()
    const launch = await this.#launchOf(agent)
    const startedMs = performance.now()
    this.#start(agent, launch)
    await this.allAlive()
    const others = this.#viewsOf(agent).map(atMsOf)
    const own = [...(this.#views.get(agent)?.values() ?? [])].map(atMsOf)
    const firstMs = Math.min(...others)
    return {
      firstMs: firstMs - startedMs,
      spreadMs: Math.max(...others) - firstMs,
      mutualMs: Math.max(...others, ...own) - firstMs,
    }
  }

  /** Creates an agent with its namespace, without starting it. */
  #prepare(): Agent {
    const location = { network: NETWORK, directory: this.#directory }
    const agent = new Agent(this.agents.length, location)
    mkdirSync(agent.directory)
    this.#bridge.connect(agent)
    setAddress(agent, agent.address)
    this.agents.push(agent)
    return agent
  }

  async #launchOf(agent: Agent): Promise<Launch> {
    const [first] = this.agents
    if (first === undefined || first === agent) return this.program.create(agent)
    return this.program.join(agent, first)
  }

  /** From now on, marking this agent as dead is not a false positive. */
  expectFailure(agent: Agent): void {
    this.#failing.add(agent)
    this.#lastFailed = agent
  }

  /** Records that the agent is healthy again. */
  repaired(agent: Agent): void {
    this.#failing.delete(agent)
  }

  /** Restarts an agent that was killed. */
  resume(agent: Agent): void {
    this.#start(agent, this.program.resume(agent, this.otherThan(agent)))
  }

  otherThan(agent: Agent): Agent {
    const other = this.agents.find(one => one !== agent)
    if (other === undefined) throw new Error('there is no other agent')
    return other
  }

  #start(agent: Agent, launch: Launch): void {
    this.#views.set(agent, new Map())
    agent.start(launch, line => {
      const event = this.program.parseEvent(line)
      if (event !== null) this.#apply(agent, event)
    })
  }

  #apply(agent: Agent, event: MemberEvent): void {
    if (event.type === 'self') this.#ids.set(agent, event.id)
    else {
      const views = this.#views.get(agent)
      // Keep the first timestamp if a state is logged repeatedly.
      if (views?.get(event.about)?.state !== event.state)
        views?.set(event.about, { state: event.state, atMs: performance.now() })
      if (event.state === 'dead' && !this.#failing.has(agent)) this.#noteFalseAlarm(agent, event.about)
    }
    for (const check of this.#waiting) check()
  }

  #noteFalseAlarm(by: Agent, id: string): void {
    const about = this.agents.find(agent => this.#idOf(agent) === id)
    if (about === undefined || this.#failing.has(about)) return
    this.falseAlarms.push({ by: by.name, about: about.name, after: this.#lastFailed?.name ?? null })
  }

  /** Falls back to the agent's name for programs that have no member IDs. */
  #idOf(agent: Agent): string {
    return this.#ids.get(agent) ?? agent.name
  }

  /**
   * Waits until all other agents see `about` in this state. Returns the time of the last change, on this process's
   * clock.
   */
  async stateForAll(about: Agent, state: State, withinMs: number): Promise<number> {
    await this.#until(`${about.name} is not ${state} for all others`, withinMs, () =>
      this.#viewsOf(about).every(view => view?.state === state),
    )
    return Math.max(...this.#viewsOf(about).map(view => view?.atMs ?? 0))
  }

  /** Returns how each healthy other agent sees `about`. */
  #viewsOf(about: Agent): readonly (View | undefined)[] {
    const id = this.#idOf(about)
    const others = this.agents.filter(agent => agent !== about && !this.#failing.has(agent))
    return others.map(agent => this.#views.get(agent)?.get(id))
  }

  /** Waits until all agents see each other as alive. */
  allAlive(withinMs = JOINED_WITHIN_MS): Promise<void> {
    return this.#until('the agents do not know each other', withinMs, () =>
      this.agents.every(agent => {
        const views = this.#views.get(agent)
        return this.agents.every(other => other === agent || views?.get(this.#idOf(other))?.state === 'alive')
      }),
    )
  }

  async #until(what: string, withinMs: number, condition: () => boolean): Promise<void> {
    if (condition()) return
    await new Promise<void>((resolve, reject) => {
      const end = (): void => {
        clearTimeout(timer)
        this.#waiting.delete(check)
      }
      const timer = setTimeout(() => {
        end()
        reject(new Error(`timed out after ${withinMs} ms: ${what}\n${this.#describe()}`))
      }, withinMs)
      const check = (): void => {
        if (!condition()) return
        end()
        resolve()
      }
      this.#waiting.add(check)
    })
  }

  /** Lists the agents with incomplete views, and the last output of a few of them. */
  #describe(): string {
    const incomplete = this.agents.flatMap(agent => {
      const views = this.#views.get(agent)
      const missing = this.agents.flatMap(other => {
        const state = views?.get(this.#idOf(other))?.state ?? 'unknown'
        return other === agent || state === 'alive' ? [] : [`${other.name} ${state}`]
      })
      return missing.length === 0 ? [] : [{ agent, text: `${agent.name}: ${missing.join(', ')}` }]
    })
    const exited = this.agents.filter(agent => agent.pid === null)
    const shown = [...exited, ...incomplete.map(({ agent }) => agent)].slice(0, OUTPUTS_MAX)
    const outputs = shown.map(agent => `${agent.name} printed last:\n${agent.lastLines}`)
    return [...incomplete.map(({ text }) => text), ...outputs].join('\n')
  }

  async close(): Promise<void> {
    await Promise.all(this.agents.map(agent => agent.kill()))
    process.off('exit', this.#onExit)
    for (const signal of SIGNALS) process.off(signal, this.#onSignal)
    this.#remove()
  }

  readonly #onExit = (): void => {
    for (const agent of this.agents) agent.killNow()
    this.#remove()
  }

  readonly #onSignal = (): void => process.exit(1)

  #remove(): void {
    this.#bridge.close()
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }
}

const atMsOf = (view: View | undefined): number => view?.atMs ?? Number.POSITIVE_INFINITY
