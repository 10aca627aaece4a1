/**
 * Measures the wall time of a short CLI command, from process start to exit. The baseline is an empty Node.js program.
 */
import { FakeApi } from '../harness/api/fake-api.ts'
import { LAUNCHER } from '../harness/program/launcher.ts'
import { run } from '../harness/run-command.ts'
import { medianOf } from './failover.ts'
import { type BenchOptions, type Report, rowOf } from './row.ts'

const ROUNDS = 20

export const benchCli = async ({ trials }: BenchOptions, report: Report): Promise<void> => {
  const rounds = trials ?? ROUNDS
  const api = await FakeApi.start()
  const env = { PATH: process.env.PATH, HOME: api.directory, TUTTI_CONNECT: `unix:${api.socket}` }
  const timeOf = async (...args: readonly string[]): Promise<number> => {
    const startedMs = performance.now()
    const { code, stderr } = await run(process.execPath, args, { timeoutMs: 20_000, env })
    if (code !== 0) throw new Error(`node ${args.join(' ')} exited with ${code}: ${stderr}`)
    return performance.now() - startedMs
  }
  try {
    // The first run fills the compile cache.
    await timeOf(LAUNCHER, 'ps')
    const ours: number[] = []
    const peer: number[] = []
    // Alternate between the two, because the machine's background load varies.
    for (let round = 0; round < rounds; round++) {
      peer.push(await timeOf('-e', '0'))
      ours.push(await timeOf(LAUNCHER, 'ps'))
    }
    report.note(`ours: tutti ps against a fake node; peer: node -e 0; ${rounds} rounds each`)
    report.rows(
      rowOf('tutti ps ms, median', 1, medianOf(ours), medianOf(peer)),
      rowOf('tutti ps ms, best', 1, Math.min(...ours), Math.min(...peer)),
    )
  } finally {
    await api.stop()
  }
}
