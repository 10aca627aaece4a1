/** Knot DNS as the primary name server of a few zones, which accept dynamic updates with one TSIG key. */
import { Resolver } from 'node:dns/promises'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { KNOT } from '../prerequisites/catalog.ts'
import { need } from '../prerequisites/prerequisite.ts'
import { until } from '../run-command.ts'
import { startProgram } from './acme-server.ts'

export const TSIG = { name: 'tutti', secret: Buffer.alloc(32, 7).toString('base64') }

export type Knot = {
  /** The knotc command for this server. */
  readonly knotc: string
  /** Returns the TXT records of a name. */
  txt(name: string): Promise<readonly string[]>
  stop(): void
}

/** `zones` has the lines of each zone file, without SOA and NS. */
export const startKnot = async (
  address: string,
  zones: Readonly<Record<string, readonly string[]>>,
): Promise<Knot> => {
  const knotd = need(KNOT)
  const folder = mkdtempSync(join(tmpdir(), 'tutti-knot-'))
  const names = Object.keys(zones)
  const head = ['$TTL 60', '@ SOA ns admin 1 60 60 600 60', '@ NS ns', `ns A ${address}`]
  for (const [name, lines] of Object.entries(zones))
    writeFileSync(join(folder, `${name}.zone`), [...head, ...lines, ''].join('\n'))
  const config = join(folder, 'knot.conf')
  writeFileSync(
    config,
    `server:
  listen: ${address}@53
  rundir: ${folder}
database:
  storage: ${folder}
key:
  - id: ${TSIG.name}
    algorithm: hmac-sha256
    secret: ${TSIG.secret}
acl:
  - id: update
    key: ${TSIG.name}
    action: update
template:
  - id: default
    storage: ${folder}
    acl: update
zone:
${names.map(name => `  - domain: ${name}\n`).join('')}`,
  )
  const program = startProgram([knotd, '-c', config])
  const createResolver = (): Resolver => {
    const resolver = new Resolver({ timeout: 1_000 })
    resolver.setServers([address])
    return resolver
  }
  for (const name of names)
    await until(`the zone ${name}`, 20_000, () =>
      createResolver()
        .resolveSoa(name)
        .catch(() => null),
    )
  return {
    knotc: `${join(dirname(knotd), 'knotc')} -c ${config}`,
    txt: name =>
      createResolver()
        .resolveTxt(name)
        .then(
          records => records.flat(),
          thrown => (['ENOTFOUND', 'ENODATA'].includes(thrown.code) ? [] : Promise.reject(thrown)),
        ),
    stop() {
      program.kill('SIGKILL')
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
