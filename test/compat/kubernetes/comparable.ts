/** Replaces what differs between any two runs of a command: names that a server makes, times, addresses, versions and nodes. */

/** The letters and digits that Kubernetes makes names of. */
const MADE = '[bcdfghjklmnpqrstvwxz2456789]'
const UUID = '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}'

const RULES: readonly (readonly [found: RegExp, instead: string])[] = [
  // The client's log: its time and process; and whatever it tried again meanwhile, or ended itself within a second.
  [/^[EWI]\d{4} .*(?:"Unhandled Error"|very short watch).*\n/gm, ''],
  [/^([EWI])\d{4} [\d:.]+ +\d+ /gm, '$1 '],
  // What `script` types when its own input has ended.
  [/\^@/g, ''],
  [/\b[0-9a-f]{64}\b/g, 'ID'],
  [new RegExp(UUID, 'g'), 'UID'],
  // Pods: of a cluster, of a deployment, and of another workload. Then replica sets.
  [/-\d+-[0-9a-f]{5}\b/g, '-ID'],
  [new RegExp(`-${MADE}{7,10}-${MADE}{5}\\b`, 'g'), '-ID'],
  [new RegExp(`-(?=[a-z]*\\d|${MADE}{5})${MADE}{5}\\b`, 'g'), '-ID'],
  [new RegExp(`-${MADE}{8,10}\\b`, 'g'), '-HASH'],
  [new RegExp(`(pod-template-hash["']?[=:] ?["']?)${MADE}{7,10}\\b`, 'g'), '$1HASH'],
  [/\b(resourceVersion"?: ?"?)\d+/g, '$1VERSION'],
  [/\b(generation|observedGeneration)("?: ?)\d+/gi, '$1$2N'],
  [/\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?( [A-Z]{3,4})?/g, 'TIME'],
  [/\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun), \d\d [A-Z][a-z]{2} \d{4} \d\d:\d\d:\d\d [+-]\d{4}/g, 'TIME'],
  [/(?<![\w.=-])(\d+m)?\d+s\b(?= |\)|$)/gm, 'AGE'],
  // An age of some whole minutes, in the list of nodes.
  [/\b\d+m(?= +v1\.\d+\.\d+)/g, 'AGE'],
  [/\bv1\.\d+\.\d+(\+tutti[\w.]*)?/g, 'RELEASE'],
  [/\b\d{1,3}(\.\d{1,3}){3}(:\d{4,5})?(\/\d+)?\b/g, 'ADDRESS'],
]

const MANAGED_FIELDS = /^( *)managedFields:\n((?:\1[- ] .*\n)+)/gm

/** Servers sort these entries by time in whole seconds, then by manager. So their order depends on when a second ends. */
const sortManagedFields = (yaml: string): string =>
  yaml.replaceAll(MANAGED_FIELDS, (_, indent: string, list: string) => {
    const managerOf = (entry: string): string => /manager: (.*)/.exec(entry)?.[1] ?? ''
    const entries = list.split(new RegExp(`^(?=${indent}- )`, 'm'))
    const sorted = entries.toSorted((one, other) => managerOf(one).localeCompare(managerOf(other)))
    return `${indent}managedFields:\n${sorted.join('')}`
  })

/** A diff shows the same entries, with their order and times. They cannot be sorted there, so hunks with an existing entry are left out. */
const dropManagedFieldsHunks = (diff: string): string =>
  diff.replaceAll(/^@@ .* @@\n(?:[ +-].*\n)+/gm, hunk => (/^[ -] +manager: /m.test(hunk) ? '' : hunk))

/** `nodes`: the names of its machines. Columns are as wide as their longest value, so their width is left out. */
export const comparable = (output: string, nodes: readonly string[]): string => {
  const named = nodes.reduce(
    (text, node) => text.replaceAll(new RegExp(`\\b${node}\\b`, 'g'), 'NODE'),
    dropManagedFieldsHunks(sortManagedFields(output.replaceAll('\r\n', '\n'))),
  )
  return RULES.reduce((text, [found, instead]) => text.replaceAll(found, instead), named)
    .replaceAll(/(?<=\S)[ \t]{2,}/g, '  ')
    .replaceAll(/[ \t]+$/gm, '')
    .replace(/(?<=[^\n])$/, '\n')
}
