/**
 * Translates Swarm's template placeholders, such as `{{.Task.Slot}}`. Task and node placeholders become references to
 * the pod's built-in environment variables. Service placeholders are substituted immediately. Pure.
 */
import { invalid } from '../../../../diagnostics/errors.ts'

/** An unterminated placeholder consumes the rest of the string, which keeps matching linear. */
const PLACEHOLDER = /\{\{(.*?)(\}\}|$)/gs
/** Bounds the expansion, because a service may repeat a label in thousands of placeholders. */
const LABEL_LENGTH_MAX = 1_024

const fill = (text: string, valueFor: (expression: string) => string): string =>
  text.replace(PLACEHOLDER, (all, inner: string, end: string) =>
    end === '' || inner.trim().includes('\n') ? all : valueFor(inner.trim()),
  )

/** This variable is not built in, so it is added to containers that need it. */
export const NODE_ID = 'TUTTI_NODE_ID'

const VARIABLES: Readonly<Record<string, string>> = {
  '.Task.Slot': 'TUTTI_SLOT',
  '.Task.Name': 'TUTTI_POD',
  '.Task.ID': 'TUTTI_POD_ID',
  '.Node.Hostname': 'TUTTI_NODE',
  '.Node.ID': NODE_ID,
}
const PLACEHOLDERS = new Map(Object.entries(VARIABLES).map(([placeholder, name]) => [name, placeholder]))

export type Service = { readonly name: string; readonly labels: Readonly<Record<string, string>> }

export const hasTemplate = (text: string): boolean => text.includes('{{')

/** Evaluates a `.Service` expression. Returns null for any other expression. */
const evalService = (expression: string, { name, labels }: Service): string | null => {
  if (expression === '.Service.Name') return name
  const label =
    /^\.Service\.Labels\.([\w-]+)$/.exec(expression)?.[1] ??
    /^index \.Service\.Labels "([^"]+)"$/.exec(expression)?.[1]
  if (label === undefined) return null
  const value = Object.hasOwn(labels, label) ? (labels[label] ?? '') : ''
  if (value.length <= LABEL_LENGTH_MAX) return value
  throw invalid(`{{${expression}}}: a label in a placeholder has at most ${LABEL_LENGTH_MAX} characters`)
}

const reject = (path: string, expression: string, known: readonly string[]): never => {
  throw invalid({
    message: `${path}: {{${expression}}} is not supported`,
    why: `the supported placeholders are ${[...known, '.Service.Name', '.Service.Labels.NAME'].join(', ')}`,
  })
}

/** Converts placeholders to `$(NAME)` references, and escapes any literal `$(` in the string. */
export const withVariables = (text: string, path: string, service: Service): string =>
  fill(text.replace(/\$\(/g, '$$$$('), expression => {
    const known = evalService(expression, service)
    if (known !== null) return known
    const variable = Object.hasOwn(VARIABLES, expression) ? VARIABLES[expression] : undefined
    return variable === undefined ? reject(path, expression, Object.keys(VARIABLES)) : `$(${variable})`
  })

/** The inverse of `withVariables`. */
export const withPlaceholders = (text: string): string =>
  text.replace(/\$\$\(|\$\((\w+)\)/g, (all, name: string | undefined) => {
    if (name === undefined) return '$('
    const placeholder = PLACEHOLDERS.get(name)
    return placeholder === undefined ? all : `{{${placeholder}}}`
  })

/** Hostnames use different variables. */
const IN_HOSTNAMES: Readonly<Record<string, string>> = {
  '.Task.Slot': '$(SLOT)',
  '.Node.Hostname': '$(NODE)',
}

export const hostnameFrom = (text: string, path: string, service: Service): string =>
  fill(text, expression => {
    const own = Object.hasOwn(IN_HOSTNAMES, expression) ? IN_HOSTNAMES[expression] : undefined
    return own ?? evalService(expression, service) ?? reject(path, expression, Object.keys(IN_HOSTNAMES))
  })

export const hostnameTo = (hostname: string): string =>
  Object.entries(IN_HOSTNAMES).reduce(
    (text, [expression, own]) => text.replaceAll(own, `{{${expression}}}`),
    hostname,
  )
