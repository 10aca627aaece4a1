/**
 * The volume controller. Runs on the leader, chooses standbys, promotes a copy when a volume's node is dead and fenced,
 * and raises alerts. The rules are in `scheduler/volumes/`. It sets no timer while no volume has a policy.
 */
import { managedVolumes, planVolumes, protocolLevel, versionOfRows } from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { pipeEnd } from '../actor/pipe-end.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { loadCalendar, nextTime } from '../schedules/calendar.ts'

export type VolumesDeps = { readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe'> }

export type VolumesMessage =
  | { readonly type: 'volumes/StateChanged' }
  | { readonly type: 'volumes/Check' }
  | { readonly type: 'volumes/CalendarLoaded' }
  | { readonly type: 'volumes/Submitted' }

/** A changed node may allow a failover, so it is checked almost at once. */
const NODES_DEBOUNCE_MS = 20
/** The delay after any other change. It also paces the retries of rejected commands. */
const DEBOUNCE_MS = 500
/** The interval without changes, for the rules that depend only on time. */
const CHECK_MS = 10_000
/** The most commands in flight. The next check finds the rest. */
const COMMANDS_MAX = 64
const SUBMIT_TIMEOUT_MS = 5_000

export const volumesActor = ({ consensus }: VolumesDeps): Behavior<VolumesMessage> => {
  let unsubscribe = (): void => undefined
  let planned: { readonly atMs: number; readonly cancel: () => void } | null = null
  let calendar: 'absent' | 'loading' | 'loaded' = 'absent'
  let nodesVersion = -1
  let isNotified = false
  let isSubmitting = false

  /** Schedules a check, unless one is already scheduled earlier. */
  const checkIn = (delayMs: number, ctx: ActorContext<VolumesMessage>): void => {
    const atMs = ctx.monotonicMs() + delayMs
    if (planned !== null && planned.atMs <= atMs) return
    planned?.cancel()
    planned = { atMs, cancel: ctx.after(delayMs, { type: 'volumes/Check' }) }
  }

  const checkSoon = (ctx: ActorContext<VolumesMessage>): void =>
    checkIn(versionOfRows(consensus.state().nodes) === nodesVersion ? DEBOUNCE_MS : NODES_DEBOUNCE_MS, ctx)

  const check = (ctx: ActorContext<VolumesMessage>): void => {
    planned = null
    const state = consensus.state()
    const volumes = managedVolumes(state)
    if (isSubmitting || volumes.length === 0 || protocolLevel(state) < 5) return
    nodesVersion = versionOfRows(state.nodes)
    checkIn(CHECK_MS, ctx)
    const cron = volumes.find(({ spec }) => spec.policy?.backup)?.spec.policy?.backup?.schedule
    if (cron !== undefined && calendar === 'absent') {
      calendar = 'loading'
      pipeEnd(
        ctx,
        loadCalendar([{ cron }]),
        { type: 'volumes/CalendarLoaded' },
        'failed to load the calendar',
      )
    }
    const atMs = ctx.wallMs()
    const commands = planVolumes(state, { nowMs: atMs, nextTime })
      // Without the calendar, every backup would seem to be on time.
      .filter(({ type }) => type !== 'volume/Alert' || calendar !== 'loading')
      .slice(0, COMMANDS_MAX)
    if (commands.length === 0) return
    isSubmitting = true
    for (const command of commands)
      if (command.type === 'volume/Promote')
        ctx.log.warn('promoting a standby copy', { volume: command.volumes[0]!.name, node: command.to })
    const work = commands.map(command =>
      consensus.submit({ ...command, atMs }, { timeoutMs: SUBMIT_TIMEOUT_MS }),
    )
    pipeEnd(ctx, Promise.all(work), { type: 'volumes/Submitted' }, 'failed to commit a change of volumes')
  }

  return {
    start(ctx) {
      const notify = (): void => {
        if (isNotified || managedVolumes(consensus.state()).length === 0) return
        isNotified = true
        ctx.self.send({ type: 'volumes/StateChanged' })
      }
      unsubscribe = consensus.subscribe(notify)
      notify()
    },
    stop: () => unsubscribe(),
    receive(message, ctx) {
      if (message.type === 'volumes/Check') return check(ctx)
      if (message.type === 'volumes/StateChanged') isNotified = false
      if (message.type === 'volumes/CalendarLoaded') calendar = 'loaded'
      if (message.type === 'volumes/Submitted') isSubmitting = false
      checkSoon(ctx)
    },
  }
}
