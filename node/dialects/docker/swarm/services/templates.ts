/**
 * Placeholders such as `{{.Task.Slot}}`. Those that only a pod can fill in become the variables that all containers have. The name of the
 * service is known before. Pure.
 */
import { invalid } from '../../../../diagnostics/errors.ts'

/** Without its end, it takes the rest of the text, so that no character is read twice. */
const PLACEHOLDER = /\{\{(.*?)(\}\}|$)/gs
/** A service may repeat a label in thousands of placeholders. */
const LABEL_LENGTH_MAX = 1_024

const fill = (text: string, valueFor: (expression: string) => string): string =>
  text.replace(PLACEHOLDER, (all, inner: string, end: string) =>
    end === '' || inner.trim().includes('\n') ? all : valueFor(inner.trim()),
  )

/** Containers do not have it by themselves. */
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

/** Null: it is none of the service. */
const ofService = (expression: string, { name, labels }: Service): string | null => {
  if (expression === '.Service.Name') return name
  const label =
    /^\.Service\.Labels\.([\w-]+)$/.exec(expression)?.[1] ??
    /^index \.Service\.Labels "([^"]+)"$/.exec(expression)?.[1]
  if (label === undefined) return null
  const value = Object.hasOwn(labels, label) ? (labels[label] ?? '') : ''
  if (value.length <= LABEL_LENGTH_MAX) return value
  throw invalid(`{{${expression}}}: a label in a placeholder has at most ${LABEL_LENGTH_MAX} characters`)
}

const refuse = (path: string, expression: string, known: readonly string[]): never => {
  throw invalid({
    message: `${path}: {{${expression}}} is not supported`,
    why: `there are ${[...known, '.Service.Name', '.Service.Labels.NAME'].join(', ')}`,
  })
}

/** For texts in which `$(NAME)` is replaced. What looks like that in the text itself stays as it is. */
export const withVariables = (text: string, path: string, service: Service): string =>
  fill(text.replace(/\$\(/g, '$$$$('), expression => {
    const known = ofService(expression, service)
    if (known !== null) return known
    const variable = Object.hasOwn(VARIABLES, expression) ? VARIABLES[expression] : undefined
    return variable === undefined ? refuse(path, expression, Object.keys(VARIABLES)) : `$(${variable})`
  })

/** The way back. */
export const withPlaceholders = (text: string): string =>
  text.replace(/\$\$\(|\$\((\w+)\)/g, (all, name: string | undefined) => {
    if (name === undefined) return '$('
    const placeholder = PLACEHOLDERS.get(name)
    return placeholder === undefined ? all : `{{${placeholder}}}`
  })

/** Host names have placeholders of their own. */
const IN_HOSTNAMES: Readonly<Record<string, string>> = {
  '.Task.Slot': '$(SLOT)',
  '.Node.Hostname': '$(NODE)',
}

export const hostnameFrom = (text: string, path: string, service: Service): string =>
  fill(text, expression => {
    const own = Object.hasOwn(IN_HOSTNAMES, expression) ? IN_HOSTNAMES[expression] : undefined
    return own ?? ofService(expression, service) ?? refuse(path, expression, Object.keys(IN_HOSTNAMES))
  })

export const hostnameTo = (hostname: string): string =>
  Object.entries(IN_HOSTNAMES).reduce(
    (text, [expression, own]) => text.replaceAll(own, `{{${expression}}}`),
    hostname,
  )
