/** The types of a compatibility test: a command line, and its intended differences from the real server. */
import type { CommandResult } from './records.ts'

export type Command = {
  /** Unique in its group. */
  readonly name: string
  /** Runs with `sh -c`, in a folder with the files of its group. */
  readonly line: string
  /** Absent if the exit code, stdout and stderr must all match the record after normalization. */
  readonly differs?: Difference
}

export type Difference = {
  /** Why the difference is acceptable to users. */
  readonly why: string
  /** The parts of the result that are not compared. */
  readonly in: readonly Part[]
}

export type Part = keyof CommandResult

/** A group of commands, which run in order. */
export type Group = {
  /** Also the name of the group's record file. */
  readonly name: string
  readonly files?: Readonly<Record<string, string>>
  readonly commands: readonly Command[]
}

/** Differences that appear with only one client version, keyed by `GROUP:COMMAND`. */
export type Differences = Readonly<Record<string, Difference>>

export const withDifferences = <Of extends Group>(group: Of, differences: Differences): Of => ({
  ...group,
  commands: group.commands.map(command => {
    const differs = differences[`${group.name}:${command.name}`]
    return differs === undefined ? command : { ...command, differs }
  }),
})
