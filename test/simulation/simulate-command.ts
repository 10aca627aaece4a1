/** Runs a simulator's command line for tests. It has no time limit: the runner limits the CPU time of the whole test file. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { Finished } from '../harness/run-command.ts'

const SIMULATE = new URL('./simulate.ts', import.meta.url)
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024

export const runSimulator = (script: URL, args: readonly string[]): Promise<Finished> =>
  new Promise(resolve => {
    const options = { maxBuffer: OUTPUT_BYTES_MAX }
    const child = execFile(
      process.execPath,
      ['--no-warnings', fileURLToPath(script), ...args],
      options,
      (_, stdout, stderr) => resolve({ code: child.exitCode ?? 137, stdout, stderr }),
    )
  })

/** Runs `npm run simulate`. */
export const simulate = (...args: readonly string[]): Promise<Finished> => runSimulator(SIMULATE, args)
