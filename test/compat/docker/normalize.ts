/**
 * Normalizes the output of docker commands: replaces ids, times, sizes, addresses and node names, which differ between
 * runs.
 */

const RULES: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  // The test engine does not enable IP forwarding on the machine, and warns about that.
  [/^( ---> \[Warning\] |WARNING: )?IPv4 forwarding is disabled. Networking will not work.\n+/gm, ''],
  // After a failed start, docker 20.10 cancels its wait call, and logs that unless it exits first.
  [/^time="[^"]+" level=error msg="error waiting for container: context canceled"\n/gm, ''],
  [/\b(sha256:)?[0-9a-f]{64}\b/g, 'ID'],
  // A short id may consist of digits alone.
  [/\b(sha256:)?[0-9a-f]{12}\b/g, 'ID'],
  [/\b(?=[a-z]*\d)(?=\d*[a-z])[0-9a-z]{25}\b/g, 'ID'],
  // The short task ids of `docker service ps`.
  [/\b(?=[a-z]*\d)(?=\d*[a-z])[0-9a-z]{12}\b/g, 'ID'],
  [/\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?( [A-Z]{3,4})?/g, 'TIME'],
  [/\b(About an?|Less than a|\d+(\.\d+)?) (second|minute|hour|day|week|month|year)s?\b/g, 'DURATION'],
  [/\b\d+(\.\d+)? ?[kKMGT]?i?B\b/g, 'SIZE'],
  [/\b([0-9a-f]{2}:){5}[0-9a-f]{2}\b/g, 'MAC'],
  [/\b\d{1,3}(\.\d{1,3}){3}(\/\d+)?\b/g, 'ADDRESS'],
  [/\[?::1?\]?(?=:\d|\/)/g, 'ADDRESS'],
  // CPU architectures, as images and as the kernel name them.
  [/\b(amd64|arm64)\b/g, 'ARCHITECTURE'],
  [/\b(x86_64|aarch64)\b/g, 'MACHINE'],
  // `script` emits this at the end of its own stdin.
  [/\^@/g, ''],
  // The client's temporary home directory.
  [/[\w/-]*\/tutti-compat-\w+/g, '/tmp/HOME'],
  // Ephemeral ports that the engine assigns.
  [/\b(ADDRESS:)\d{5}\b/g, '$1PORT'],
  // The rules below table headers.
  [/-{10,}/g, '----------'],
]

/**
 * `nodes` are the names of the server's machines. Column padding is collapsed, because it depends on the longest value.
 */
export const normalize = (output: string, nodes: readonly string[]): string => {
  const named = nodes.reduce(
    (text, node) => text.replaceAll(new RegExp(`\\b${node}\\b`, 'g'), 'NODE'),
    output.replaceAll(/\r+\n/g, '\n'),
  )
  return RULES.reduce((text, [pattern, replacement]) => text.replaceAll(pattern, replacement), named)
    .replaceAll(/[ \t]{2,}/g, '  ')
    .replaceAll(/[ \t]+$/gm, '')
}
