/** Shows a workload's health over the last hour as a coloured strip: as the nodes recorded it, then as the page saw it. */
import { computed, effect } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { toneOf } from '../../output/state-tone.ts'
import { age } from '../../output/time.ts'
import { updatedAtMs, workloads } from '../api/cluster.ts'
import {
  forgetPastHealth,
  loadPastHealth,
  PAST_MINUTES,
  type Period,
  pastHealth,
} from '../charts/past-health.ts'
import { workloadCondition } from './condition.ts'

const SHOWN_MS = { min: 30_000, max: PAST_MINUTES * 60_000 } as const
const DRAW_MS = 5_000
const PERIODS_MAX = 100

/** The health history of each workload since the page was opened. */
const histories = new Map<string, readonly Period[]>()
/**
 * When each workload disappeared. Its history is dropped later, because each scheduled run has a new name and the map
 * would grow without limit.
 */
const goneAtMs = new Map<string, number>()
const drawnAtMs = computed(() => Math.ceil(updatedAtMs.value / DRAW_MS) * DRAW_MS)

effect(() => {
  const sinceMs = Date.now()
  for (const workload of workloads.value) {
    const { name } = workload
    const tone = toneOf(workloadCondition(workload))
    const periods = histories.get(name) ?? []
    if (periods.at(-1)?.tone !== tone)
      histories.set(name, [...periods, { sinceMs, tone }].slice(-PERIODS_MAX))
  }
  const existing = new Set(workloads.value.map(({ name }) => name))
  for (const name of histories.keys()) {
    const goneMs = sinceMs - (goneAtMs.get(name) ?? sinceMs)
    if (existing.has(name)) goneAtMs.delete(name)
    else if (goneMs <= SHOWN_MS.max) goneAtMs.set(name, sinceMs - goneMs)
    else {
      histories.delete(name)
      goneAtMs.delete(name)
      forgetPastHealth(name)
    }
  }
})

export const HealthStrip = ({ name }: { readonly name: string }) => {
  const untilMs = drawnAtMs.value
  useEffect(() => loadPastHealth(name), [name])
  const seen = histories.get(name) ?? []
  const past =
    pastHealth.value.get(name)?.filter(({ sinceMs }) => sinceMs < (seen[0]?.sinceMs ?? untilMs)) ?? []
  const periods = [...past, ...seen]
  const knownMs = untilMs - (periods[0]?.sinceMs ?? untilMs)
  const shownMs = Math.max(SHOWN_MS.min, Math.min(SHOWN_MS.max, knownMs))
  const at = (ms: number): number => Math.max(0, Math.min(100, 100 - (100 * (untilMs - ms)) / shownMs))
  const parts = periods.map(({ sinceMs, tone }, position) => ({
    tone,
    from: at(sinceMs),
    to: at(periods[position + 1]?.sinceMs ?? untilMs),
  }))
  const known = parts.reduce((sum, { tone, from, to }) => sum + (tone === null ? 0 : to - from), 0)
  const start = parts[0]?.from ?? 100
  const good = parts.reduce((sum, { tone, from, to }) => sum + (tone === 'good' ? to - from : 0), 0)
  const colours = parts.map(({ tone, from, to }) => `var(--${tone ?? 'raised'}) ${from}% ${to}%`)
  // Faults are twice as high as the rest of the strip, so that they do not depend on colour alone.
  const faults = parts.map(
    ({ tone, from, to }) =>
      `${tone === 'bad' || tone === 'busy' ? `var(--${tone})` : 'transparent'} ${from}% ${to}%`,
  )
  const gradient = (before: string, stops: readonly string[]): string =>
    `linear-gradient(to right, ${[`${before} 0 ${start}%`, ...stops].join(', ')})`
  const label = `healthy for ${Math.round((100 * good) / (known || 1))} % of the last ${age(((100 - start) * shownMs) / 100)}`
  return (
    <span
      class="strip"
      role="img"
      title={label}
      aria-label={label}
      style={{
        background: `${gradient('transparent', faults)}, ${gradient('var(--raised)', colours)} center / 100% 50% no-repeat`,
      }}
    />
  )
}
