/**
 * Normalizes the output of kubectl: replaces generated names, times, addresses, versions and node names, which differ
 * between runs.
 */

/** The alphabet of the names that Kubernetes generates. */
const CHAR = '[bcdfghjklmnpqrstvwxz2456789]'
const UUID = '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}'

const RULES: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  // kubectl's log: drops lines about retries and watches shorter than a second, and the time and process id of the
  // other lines.
  [/^[EWI]\d{4} .*(?:"Unhandled Error"|very short watch).*\n/gm, ''],
  [/^([EWI])\d{4} [\d:.]+ +\d+ /gm, '$1 '],
  // `script` emits this at the end of its own stdin.
  [/\^@/g, ''],
  [/\b[0-9a-f]{64}\b/g, 'ID'],
  [new RegExp(UUID, 'g'), 'UID'],
  // The name suffixes of Tutti's pods, of a Deployment's pods, of other workloads' pods, and then of ReplicaSets.
  [/-\d+-[0-9a-f]{5}\b/g, '-ID'],
  [new RegExp(`-${CHAR}{7,10}-${CHAR}{5}\\b`, 'g'), '-ID'],
  [new RegExp(`-(?=[a-z]*\\d|${CHAR}{5})${CHAR}{5}\\b`, 'g'), '-ID'],
  [new RegExp(`-${CHAR}{8,10}\\b`, 'g'), '-HASH'],
  [new RegExp(`(pod-template-hash["']?[=:] ?["']?)${CHAR}{7,10}\\b`, 'g'), '$1HASH'],
  [/\b(resourceVersion"?: ?"?)\d+/g, '$1VERSION'],
  [/\b(generation|observedGeneration)("?: ?)\d+/gi, '$1$2N'],
  [/\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?( [A-Z]{3,4})?/g, 'TIME'],
  [/\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun), \d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d [+-]\d{4}/g, 'TIME'],
  [/(?<![\w.=-])(\d+m)?\d+s\b(?= |\)|$)/gm, 'AGE'],
  // An age in whole minutes, in the list of nodes.
  [/\b\d+m(?= +v1\.\d+\.\d+)/g, 'AGE'],
  // The same, at the end of a row that has a READY column.
  [/^(\S+ +\d+\/\d+ .* )\d+m$/gm, '$1AGE'],
  [/\bv1\.\d+\.\d+(\+tutti[\w.]*)?/g, 'RELEASE'],
  [/\b\d{1,3}(\.\d{1,3}){3}(:\d{4,5})?(\/\d+)?\b/g, 'ADDRESS'],
]

const MANAGED_FIELDS = /^( *)managedFields:\n((?:\1[- ] .*\n)+)/gm

/** Sorts `managedFields` by manager. Servers sort by time in whole seconds first, so their order depends on timing. */
const sortManagedFields = (yaml: string): string =>
  yaml.replaceAll(MANAGED_FIELDS, (_, indent: string, list: string) => {
    const managerOf = (entry: string): string => /manager: (.*)/.exec(entry)?.[1] ?? ''
    const entries = list.split(new RegExp(`^(?=${indent}- )`, 'm'))
    const sorted = entries.toSorted((one, other) => managerOf(one).localeCompare(managerOf(other)))
    return `${indent}managedFields:\n${sorted.join('')}`
  })

/**
 * A diff also shows `managedFields`, with their order and times. They cannot be sorted there, so hunks with an existing
 * entry are dropped.
 */
const dropManagedFieldsHunks = (diff: string): string =>
  diff.replaceAll(/^@@ .* @@\n(?:[ +-].*\n)+/gm, hunk => (/^[ -] +manager: /m.test(hunk) ? '' : hunk))

/**
 * `nodes` are the names of the server's machines. Column padding is collapsed, because it depends on the longest value.
 */
export const normalize = (output: string, nodes: readonly string[]): string => {
  const named = nodes.reduce(
    (text, node) => text.replaceAll(new RegExp(`\\b${node}\\b`, 'g'), 'NODE'),
    dropManagedFieldsHunks(sortManagedFields(output.replaceAll('\r\n', '\n'))),
  )
  return RULES.reduce((text, [pattern, replacement]) => text.replaceAll(pattern, replacement), named)
    .replaceAll(/(?<=\S)[ \t]{2,}/g, '  ')
    .replaceAll(/[ \t]+$/gm, '')
    .replace(/(?<=[^\n])$/, '\n')
}
