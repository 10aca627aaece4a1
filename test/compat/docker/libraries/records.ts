/**
 * Reads and writes the results that the libraries got from a real engine. `record.ts` creates one file for each part.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { Step } from './differences.ts'

const FOLDER = fileURLToPath(new URL('../records/libraries', import.meta.url))
const pathOf = (part: string): string => `${FOLDER}/${part}.json`

export const readSteps = (part: string): readonly Step[] => JSON.parse(readFileSync(pathOf(part), 'utf8'))

export const writeSteps = (part: string, steps: readonly Step[]): void => {
  mkdirSync(FOLDER, { recursive: true })
  writeFileSync(pathOf(part), `${JSON.stringify(steps, null, 2)}\n`)
}
