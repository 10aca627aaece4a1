/**
 * Detects memory and PID pressure on this machine, with hysteresis: pressure ends only at twice the threshold, so that
 * the result does not flap.
 */
import { readFileSync } from 'node:fs'
import { freemem, totalmem } from 'node:os'
import type { Pressure } from '../membership/metadata/pressure.ts'

export type Headroom = { readonly free: number; readonly total: number }

/** A value is null if it cannot be measured, as with PIDs on systems other than Linux. */
export type Headrooms = Readonly<Record<Pressure, Headroom | null>>

/**
 * The memory threshold is the kubelet's default (`--eviction-hard memory.available<100Mi`). The kubelet has no default
 * for PIDs.
 */
const LIMITS: Readonly<Record<Pressure, number>> = { memory: 100 * 1024 * 1024, pids: 1_000 }
/** On small machines, the thresholds are capped at this share of the total. */
const SHARE = 0.05

export const measureMachine = (): Headrooms => ({
  memory: { free: freemem(), total: totalmem() },
  pids: processIds(),
})

const processIds = (): Headroom | null => {
  try {
    const [pidMax, threads] = ['pid_max', 'threads-max'].map(name =>
      Number(readFileSync(`/proc/sys/kernel/${name}`, 'utf8')),
    )
    // In `0.20 0.18 0.12 1/80 11206`, 80 is the number of processes and threads.
    const used = Number(/\/(\d+)/.exec(readFileSync('/proc/loadavg', 'utf8'))?.[1])
    const total = Math.min(pidMax!, threads!)
    return Number.isFinite(total - used) ? { free: total - used, total } : null
  } catch {
    return null
  }
}

/** Returns a function that measures the machine and lists the current pressures. */
export const createPressureCheck = (measure = measureMachine): (() => readonly Pressure[]) => {
  let last: readonly Pressure[] = []
  return () => {
    const measured = measure()
    last = (['memory', 'pids'] as const).filter(pressure => {
      const left = measured[pressure]
      const factor = last.includes(pressure) ? 2 : 1
      return left !== null && left.free < factor * Math.min(LIMITS[pressure], SHARE * left.total)
    })
    return last
  }
}
