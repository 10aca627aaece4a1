/** `tutti monitoring`: writes what Prometheus and Grafana need to watch the cluster. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { messageOf } from '../../node/diagnostics/errors.ts'
import { textOf } from '../../node/transport/host-port.ts'
import { apiAddressOf, namesOfClosed } from '../client/api-address.ts'
import { fetchAuthority } from '../client/trust.ts'
import { argument, type Command, option, usage } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import { span } from '../output/time.ts'

const TTL_MS_DEFAULT = 365 * 24 * 3_600_000
/** Ready to use, without anything of this cluster. */
const READY = ['alerts.yml', 'grafana.json']
const FOLDER = fileURLToPath(new URL('../monitoring/', import.meta.url))

/** How Prometheus proves who it is, and knows the nodes. Its version 2.42 sends no `Bearer` to the lists of nodes unless it is told to. */
const clientConfig = (indent: string): string =>
  ['authorization:', '  type: Bearer', '  credentials_file: token', 'tls_config:', '  ca_file: authority.crt']
    .map(line => `${indent}${line}\n`)
    .join('')

/** Asks every node, also those that join later: each of them can tell Prometheus of the others. */
const prometheusConfig = (servers: readonly string[]): string => `# Made by \`tutti monitoring\`.
global:
  scrape_interval: 15s
rule_files:
  - alerts.yml
scrape_configs:
  - job_name: tutti
    scheme: https
${clientConfig('    ')}    http_sd_configs:
${servers
  .map(
    server =>
      `      - url: https://${server}/metrics/targets\n        refresh_interval: 30s\n${clientConfig('        ')}`,
  )
  .join('')}`

/** Throws E_USAGE for a folder that takes no files. */
const writerIn =
  (folder: string) =>
  (name: string, text: string): void => {
    try {
      mkdirSync(folder, { recursive: true })
      writeFileSync(join(folder, name), text, { mode: 0o600 })
    } catch (thrown) {
      throw usage(`${name} cannot be written to ${folder}`, { why: messageOf(thrown) })
    }
  }

export const command: Command = {
  arguments: [argument('directory', 'where the files go', 'one', { completes: 'file' })],
  options: [option('--ttl <duration>', 'how long the token is valid; default: 365d')],
  examples: ['tutti monitoring ./prometheus && prometheus --config.file=prometheus/prometheus.yml'],
  async run({ args: [directory = '.'], flags }, session) {
    const { client, signal, terminal } = session
    const ttlMs = flags.duration('ttl') ?? TTL_MS_DEFAULT
    const folder = resolve(directory)
    const write = writerIn(folder)
    // First, so that no token is made for a folder that takes no files.
    for (const name of READY) write(name, readFileSync(join(FOLDER, name), 'utf8'))
    const server = await apiAddressOf(session, 'Prometheus')
    const { clusterKey } = await client.whoami()
    const authority = session.settings.authority ?? (await fetchAuthority(server, clusterKey, signal))
    const { token } = await client.createToken({ kind: 'api', role: 'viewer', name: 'prometheus', ttlMs })
    const nodes = (await client.nodes()).filter(({ state }) => state === 'alive')
    // The node that this command uses is the first.
    const servers = new Set([textOf(server), ...nodes.flatMap(({ apiAddress }) => apiAddress ?? [])])
    write('prometheus.yml', prometheusConfig([...servers]))
    write('token', token)
    write('authority.crt', authority)
    await terminal.write(`${escapeLine(join(folder, 'prometheus.yml'))}\n`)
    const closed = namesOfClosed(nodes).map(escapeLine).join(', ')
    if (closed !== '')
      terminal.note(
        `Prometheus cannot ask ${closed}: their API is open on their own machine only. Start them with --api HOST:7700.\n`,
      )
    terminal.note(`grafana.json is a dashboard to import. The token is valid for ${span(ttlMs)}.\n`)
  },
}
