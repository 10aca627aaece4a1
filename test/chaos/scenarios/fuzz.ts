/**
 * The long fuzzing run: a million malformed frames, tokens, calls and gossip messages. The test suite sends a few
 * thousand.
 */
import { fuzz as attack } from '../fuzz/fuzz.ts'
import { type ChaosOptions, timed } from './options.ts'

export const fuzz = async ({ count, seed }: Pick<ChaosOptions, 'count' | 'seed'>): Promise<void> => {
  await timed(`${count} malformed messages, seed ${seed}`, async () => {
    const { countOf, grownBytes } = await attack({ count, seed })
    for (const [kind, sent] of Object.entries(countOf)) console.log(`  ${kind}: ${sent}`)
    console.log(`  the heap grew by ${(grownBytes / 1024 / 1024).toFixed(1)} MiB`)
  })
}
