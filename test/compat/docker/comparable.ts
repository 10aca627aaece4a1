/** Replaces what differs between any two runs of a command: ids, times, sizes, addresses and names of nodes. */

const RULES: readonly (readonly [found: RegExp, instead: string])[] = [
  // The test engine leaves the machine's settings alone.
  [/^( ---> \[Warning\] |WARNING: )?IPv4 forwarding is disabled. Networking will not work.\n+/gm, ''],
  // After a failed start, docker 20.10 cancels its wait call, and logs that unless it exits first.
  [/^time="[^"]+" level=error msg="error waiting for container: context canceled"\n/gm, ''],
  [/\b(sha256:)?[0-9a-f]{64}\b/g, 'ID'],
  // A short id may consist of digits alone.
  [/\b(sha256:)?[0-9a-f]{12}\b/g, 'ID'],
  [/\b(?=[a-z]*\d)(?=\d*[a-z])[0-9a-z]{25}\b/g, 'ID'],
  // What `docker service ps` shows of an id.
  [/\b(?=[a-z]*\d)(?=\d*[a-z])[0-9a-z]{12}\b/g, 'ID'],
  [/\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?( [A-Z]{3,4})?/g, 'TIME'],
  [/\b(About an?|Less than a|\d+(\.\d+)?) (second|minute|hour|day|week|month|year)s?\b/g, 'DURATION'],
  [/\b\d+(\.\d+)? ?[kKMGT]?i?B\b/g, 'SIZE'],
  [/\b([0-9a-f]{2}:){5}[0-9a-f]{2}\b/g, 'MAC'],
  [/\b\d{1,3}(\.\d{1,3}){3}(\/\d+)?\b/g, 'ADDRESS'],
  [/\[?::1?\]?(?=:\d|\/)/g, 'ADDRESS'],
  // What processors are called for images, and by the kernel.
  [/\b(amd64|arm64)\b/g, 'ARCHITECTURE'],
  [/\b(x86_64|aarch64)\b/g, 'MACHINE'],
  // What `script` types when its own input has ended.
  [/\^@/g, ''],
  // The home of a client, wherever temporary files are.
  [/[\w/-]*\/tutti-compat-\w+/g, '/tmp/HOME'],
  // Ports that the engine chooses.
  [/\b(ADDRESS:)\d{5}\b/g, '$1PORT'],
  // Lines below the heads of tables.
  [/-{10,}/g, '----------'],
]

/** `nodes`: the names of its machines. Columns are as wide as their longest value, so their width is left out. */
export const comparable = (output: string, nodes: readonly string[]): string => {
  const named = nodes.reduce(
    (text, node) => text.replaceAll(new RegExp(`\\b${node}\\b`, 'g'), 'NODE'),
    output.replaceAll(/\r+\n/g, '\n'),
  )
  return RULES.reduce((text, [found, instead]) => text.replaceAll(found, instead), named)
    .replaceAll(/[ \t]{2,}/g, '  ')
    .replaceAll(/[ \t]+$/gm, '')
}
