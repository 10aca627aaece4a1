/**
 * A worker thread that repeats the last progress message while a benchmark is silent. A timer on the main thread would
 * not do, because simulations block its event loop for minutes.
 */
import { writeSync } from 'node:fs'
import { parentPort } from 'node:worker_threads'

const SILENCE_MS_MAX = 10_000
const STDERR = 2

let activity = ''
let startedMs = performance.now()

const timer = setInterval(() => {
  const seconds = ((performance.now() - startedMs) / 1_000).toFixed(0)
  try {
    // A worker's `console` goes through the main thread.
    writeSync(STDERR, `  … ${activity} (${seconds} s)\n`)
  } catch {
    // A full pipe must not end the benchmark.
  }
}, SILENCE_MS_MAX)

// The main thread posts each progress message, and null for all other output.
parentPort!.on('message', (text: string | null) => {
  timer.refresh()
  if (text === null) return
  activity = text
  startedMs = performance.now()
})
