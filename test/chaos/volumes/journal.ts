/**
 * The writers' own records of their acknowledged writes. Each start of a database has a new writer, which appends to its
 * own file outside the volume. All hosts of a lab share one clock.
 */
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export type Database = 'postgresql' | 'sqlite'

export type Writer = {
  readonly name: string
  readonly node: string
  /** When each write was acknowledged. Write number 1 is at index 0. Never empty. */
  readonly acksMs: readonly number[]
}

export const lastAckMsOf = ({ acksMs }: Writer): number => acksMs.at(-1)!

export class Journal {
  readonly directory: string

  constructor(directory: string) {
    this.directory = directory
    mkdirSync(directory)
    chmodSync(directory, 0o777)
  }

  /** Returns the writers that have an acknowledged write, in the order of their first. */
  writers(database: Database): readonly Writer[] {
    return readdirSync(this.directory)
      .filter(name => name.startsWith(`${database}.`))
      .map(name => ({ name, node: name.split('.')[1]!, acksMs: this.#readAcks(name) }))
      .filter(({ acksMs }) => acksMs.length > 0)
      .sort((a, b) => a.acksMs[0]! - b.acksMs[0]!)
  }

  /** Returns the longest time between two acknowledged writes, of those that ended after `sinceMs`. */
  longestGapMs(database: Database, sinceMs: number): number {
    const acksMs = this.writers(database).flatMap(writer => writer.acksMs)
    return acksMs.reduce(
      (longestMs, atMs, index) =>
        index > 0 && atMs > sinceMs ? Math.max(longestMs, atMs - acksMs[index - 1]!) : longestMs,
      0,
    )
  }

  /** Stops or resumes all writers. */
  hold(isHeld: boolean): void {
    const path = join(this.directory, 'hold')
    if (isHeld) writeFileSync(path, '')
    else rmSync(path, { force: true })
  }

  #readAcks(name: string): readonly number[] {
    // The last line may be incomplete.
    const lines = readFileSync(join(this.directory, name), 'utf8').split('\n').slice(0, -1)
    return lines.map((line, index) => {
      const [number, atMs] = line.split('|').map(Number)
      if (number !== index + 1 || !Number.isFinite(atMs)) throw new Error(`${name} has the record "${line}"`)
      return atMs!
    })
  }
}
