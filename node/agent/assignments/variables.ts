/** Expands `$(NAME)` in commands and environment variables. `$$(NAME)` is the literal `$(NAME)`, and unknown names stay as they are. Pure. */
import { Failure } from '../../diagnostics/errors.ts'

/** `isSecret` is a taint: a string that includes a secret value becomes secret too. */
export type Variable = { readonly value: string; readonly isSecret: boolean }

export type Variables = ReadonlyMap<string, Variable>

const REFERENCE = /\$\$|\$\(([^()]*)\)/g

/**
 * Linux's limit on arguments and environment (ARG_MAX). Without a limit, thirty variables that each double the previous
 * one would exhaust the node's memory.
 */
const INSERTED_LENGTH_MAX = 2 * 1024 * 1024

/** Counts the characters that references have inserted so far. All strings of one process share a counter. */
type Inserted = { length: number }

/** Throws E_COMMAND_INVALID when references insert too much. */
export const expand = (
  text: string,
  lookUp: (name: string) => Variable | null,
  inserted: Inserted = { length: 0 },
): Variable => {
  let isSecret = false
  const value = text.replace(REFERENCE, (reference, name: string | undefined) => {
    if (name === undefined) return '$'
    const found = lookUp(name)
    inserted.length += found?.value.length ?? 0
    if (inserted.length > INSERTED_LENGTH_MAX)
      throw new Failure('E_COMMAND_INVALID', {
        message: `References such as $(${name}) expand to more than ${INSERTED_LENGTH_MAX} characters.`,
        why: 'Linux limits the size of the arguments and environment variables of a program',
        try: 'mount large values as files',
      })
    isSecret ||= found?.isSecret === true
    return found?.value ?? reference
  })
  return { value, isSecret }
}

/**
 * Expands variables that may reference each other, in any order. A circular reference resolves to the value in
 * `others`, or else stays literal.
 */
export const expandAll = (own: Readonly<Record<string, string>>, others: Variables): Variables => {
  const expanded = new Map<string, Variable>()
  const inserted: Inserted = { length: 0 }
  const open = new Set<string>()
  const lookUp = (name: string): Variable | null => {
    const done = expanded.get(name)
    if (done !== undefined) return done
    const text = Object.hasOwn(own, name) ? own[name] : undefined
    // A self-reference such as `PATH: /opt/bin:$(PATH)` extends the inherited value.
    if (text === undefined || open.has(name)) return others.get(name) ?? null
    open.add(name)
    const variable = expand(text, lookUp, inserted)
    open.delete(name)
    expanded.set(name, variable)
    return variable
  }
  for (const name of Object.keys(own)) lookUp(name)
  return expanded
}
