/**
 * Registers one test for each recorded command, which checks that a cluster gives the same result as the real server
 * did. When run directly with `node`, a test file accepts group names or GROUP:COMMAND as arguments, and prints both
 * results.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Command, Group, Part } from './command.ts'
import type { CommandResult, Records } from './records.ts'

export type Run<Of extends Group = Group> = {
  readonly groups: readonly Of[]
  /** Returns the index of the last command to run. The earlier commands run too, because it needs what they create. */
  last(group: Of): number
  onResult(group: Of, command: Command, result: CommandResult): void
}

export type Comparison<Of extends Group> = {
  readonly groups: readonly Of[]
  readonly records: Records
  /** Starts a cluster. */
  start(): Promise<{
    /** Resolves some time after the last result, when the cleanup is done. */
    run(run: Run<Of>): Promise<void>
    close(): Promise<void>
  }>
}

const PARTS: readonly Part[] = ['code', 'stdout', 'stderr']

const idOf = (group: Group, command: Command): string => `${group.name}:${command.name}`

const print = (id: string, line: string, results: Readonly<Record<string, CommandResult>>): void => {
  console.log(`\n=== ${id}: ${line}`)
  for (const [server, { code, stdout, stderr }] of Object.entries(results))
    console.log(`--- ${server}: ${code}\n${stdout}${stderr.replaceAll(/^(?=.)/gm, '! ')}`)
}

export const compareWithRecords = <Of extends Group>(comparison: Comparison<Of>): void => {
  const { records } = comparison
  const chosen = process.argv.slice(2)
  const isChosen = (group: Of, command: Command): boolean =>
    chosen.length === 0 || chosen.includes(group.name) || chosen.includes(idOf(group, command))
  const last = (group: Of): number => group.commands.findLastIndex(command => isChosen(group, command))
  const groups = comparison.groups.filter(group => last(group) >= 0)
  const results = new Map(
    groups.flatMap(group =>
      group.commands.map(command => [idOf(group, command), Promise.withResolvers<CommandResult>()] as const),
    ),
  )
  // Avoids an unhandled rejection. The command's own test reports the error.
  for (const { promise } of results.values()) promise.catch(() => undefined)

  let cluster: Awaited<ReturnType<Comparison<Of>['start']>> | undefined
  let finished: Promise<void> | undefined

  test.before(async () => {
    cluster = await comparison.start()
    const onResult: Run<Of>['onResult'] = (group, command, result) =>
      results.get(idOf(group, command))?.resolve(result)
    finished = cluster.run({ groups, last, onResult }).catch(thrown => {
      for (const result of results.values()) result.reject(thrown)
    })
  })

  test.after(async () => {
    await finished
    await cluster?.close()
  })

  const compare = async (group: Of, command: Command, expected: CommandResult): Promise<void> => {
    const id = idOf(group, command)
    const got = await results.get(id)!.promise
    if (chosen.length > 0) print(id, command.line, { recorded: expected, cluster: got })
    const parts = PARTS.filter(
      part => command.differs?.in.includes(part) !== true && expected[part] !== got[part],
    )
    for (const part of parts) assert.is(got[part], expected[part], `${part} of: ${command.line}`)
  }

  for (const group of groups) {
    const record = records.read(group)
    for (const command of group.commands.filter(command => isChosen(group, command)))
      test(`${group.name}: ${command.name}`, () => compare(group, command, record.get(command.name)!))
  }
}
