/**
 * The recorded results of real servers: one text file for each group of commands, written by `docker/record.ts` and
 * `kubernetes/record.ts`.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export type CommandResult = { readonly code: number; readonly stdout: string; readonly stderr: string }

type Command = { readonly name: string; readonly line: string }

type Group = { readonly name: string; readonly commands: readonly Command[] }

export type Records = {
  /** Returns the results by command name. Throws if a command has no record with its current command line. */
  read(group: Group): ReadonlyMap<string, CommandResult>
  /** `results` are in the order of the commands. */
  write(group: Group, results: readonly CommandResult[]): void
}

/** `version` is the client's version, because each version prints different output. */
export const recordsOf = (server: 'docker' | 'kubernetes', version: string): Records => {
  const folder = fileURLToPath(new URL(`${server}/records/${version}`, import.meta.url))
  const pathOf = ({ name }: Group): string => join(folder, `${name}.txt`)
  return {
    read(group) {
      const text = readFileSync(pathOf(group), 'utf8')
      return new Map(
        group.commands.map(command => {
          const result = findResult(text, command)
          if (result === null)
            throw new Error(
              `${group.name}: ${command.name} is not recorded yet: run node test/compat/${server}/record.ts ${group.name}`,
            )
          return [command.name, result]
        }),
      )
    },
    write(group, results) {
      const texts = group.commands.map((command, position) => formatResult(command, results[position]!))
      mkdirSync(folder, { recursive: true })
      writeFileSync(pathOf(group), texts.join('\n'))
    },
  }
}

const HEAD = '$$$ '
const ERRORS = '$$$ errors'
const CODE = '$$$ exit code '

/** Returns `NAME: LINE`. The title includes the command line, so that editing a command invalidates its record. */
const titleOf = ({ name, line }: Command): string => `${name}: ${line.replaceAll('\n', '\\n')}`

const formatResult = (command: Command, { code, stdout, stderr }: CommandResult): string => {
  const errors = stderr === '' ? '' : `${ERRORS}\n${withNewline(stderr)}`
  return `${HEAD}${titleOf(command)}\n${withNewline(stdout)}${errors}${code === 0 ? '' : `${CODE}${code}\n`}`
}

const withNewline = (text: string): string => (text === '' || text.endsWith('\n') ? text : `${text}\n`)

const findResult = (text: string, command: Command): CommandResult | null => {
  const head = `${HEAD}${titleOf(command)}\n`
  const start = text.startsWith(head) ? 0 : text.indexOf(`\n${head}`) + 1
  return text.startsWith(head, start) ? parse(text.slice(start + head.length)) : null
}

/** Parses one result. It ends at the empty line before the next command, or at the end of the file. */
const parse = (rest: string): CommandResult => {
  const next = rest.search(/^\$\$\$ (?!errors$|exit code \d+$)/m)
  const own = next < 0 ? rest : rest.slice(0, next - 1)
  const code = /^\$\$\$ exit code (\d+)\n$/m.exec(own)
  const texts = code === null ? own : own.slice(0, code.index)
  const errors = texts.startsWith(`${ERRORS}\n`) ? 0 : texts.indexOf(`\n${ERRORS}\n`) + 1
  const hasErrors = texts.startsWith(`${ERRORS}\n`, errors)
  return {
    code: Number(code?.[1] ?? 0),
    stdout: hasErrors ? texts.slice(0, errors) : texts,
    stderr: hasErrors ? texts.slice(errors + ERRORS.length + 1) : '',
  }
}
