/** One row of a comparison: what a person types, and which differences from the real server are meant. */
import type { Answer } from './records.ts'

export type Command = {
  /** Unique in its group. */
  readonly name: string
  /** For `sh -c`, in a folder with the files of its group. */
  readonly line: string
  /** Absent: exit code, output and errors agree, but for what differs between any two runs. */
  readonly differs?: Difference
}

export type Difference = {
  /** Why users accept it. */
  readonly why: string
  /** What is not compared. */
  readonly in: readonly Part[]
}

export type Part = keyof Answer

/** Its commands run in this order. */
export type Group = {
  /** Also of its record. */
  readonly name: string
  readonly files?: Readonly<Record<string, string>>
  readonly commands: readonly Command[]
}

/** Differences that only one version of a client shows, by `GROUP:COMMAND`. */
export type Differences = Readonly<Record<string, Difference>>

export const withDifferences = <Of extends Group>(group: Of, differences: Differences): Of => ({
  ...group,
  commands: group.commands.map(command => {
    const differs = differences[`${group.name}:${command.name}`]
    return differs === undefined ? command : { ...command, differs }
  }),
})
