/** What a real server answered: one text file for each group of commands, made by `docker/record.ts` and `kubernetes/record.ts`. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export type Answer = { readonly code: number; readonly stdout: string; readonly stderr: string }

type Command = { readonly name: string; readonly line: string }

type Group = { readonly name: string; readonly commands: readonly Command[] }

export type Records = {
  /** By the name of the command. Throws for a command that was not recorded as it is now. */
  read(group: Group): ReadonlyMap<string, Answer>
  /** `answers`: in the order of the commands. */
  write(group: Group, answers: readonly Answer[]): void
}

/** `version`: of the client, because each has its own words. */
export const recordsOf = (server: 'docker' | 'kubernetes', version: string): Records => {
  const folder = fileURLToPath(new URL(`${server}/records/${version}`, import.meta.url))
  const pathOf = ({ name }: Group): string => join(folder, `${name}.txt`)
  return {
    read(group) {
      const text = readFileSync(pathOf(group), 'utf8')
      return new Map(
        group.commands.map(command => {
          const answer = answerIn(text, command)
          if (answer === null)
            throw new Error(
              `${group.name}: ${command.name} is not recorded yet: run node test/compat/${server}/record.ts ${group.name}`,
            )
          return [command.name, answer]
        }),
      )
    },
    write(group, answers) {
      const texts = group.commands.map((command, position) => textOf(command, answers[position]!))
      mkdirSync(folder, { recursive: true })
      writeFileSync(pathOf(group), texts.join('\n'))
    },
  }
}

const HEAD = '$$$ '
const ERRORS = '$$$ errors'
const CODE = '$$$ exit code '

/** `NAME: LINE`, as in the group: a record of another line is no answer to this one. */
const titleOf = ({ name, line }: Command): string => `${name}: ${line.replaceAll('\n', '\\n')}`

const textOf = (command: Command, { code, stdout, stderr }: Answer): string => {
  const errors = stderr === '' ? '' : `${ERRORS}\n${withEnd(stderr)}`
  return `${HEAD}${titleOf(command)}\n${withEnd(stdout)}${errors}${code === 0 ? '' : `${CODE}${code}\n`}`
}

const withEnd = (text: string): string => (text === '' || text.endsWith('\n') ? text : `${text}\n`)

const answerIn = (text: string, command: Command): Answer | null => {
  const head = `${HEAD}${titleOf(command)}\n`
  const start = text.startsWith(head) ? 0 : text.indexOf(`\n${head}`) + 1
  return text.startsWith(head, start) ? parse(text.slice(start + head.length)) : null
}

/** The next command, or the end, follows an empty line. */
const parse = (rest: string): Answer => {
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
