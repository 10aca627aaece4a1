/** Fixture: `tutti apply` of Compose projects against the real API, run on a node or on another machine. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as assert from 'uvu/assert'
import { Client } from '../../../cli/client/client.ts'
import { type CommandContext, Flags } from '../../../cli/command.ts'
import { command } from '../../../cli/commands/apply.ts'
import { makeStyle } from '../../../cli/output/style.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { configOfPod, type Grant, isEnded, type NodeNetwork } from '../../../scheduler/index.ts'
import { startApiCluster } from '../../harness/api/api-cluster.ts'
import { clientOf } from '../../harness/api/tenants/tenant.ts'
import { AT_MS, nodeFacts } from '../../harness/api/world.ts'

/**
 * Where the command runs: on a laptop, on a node, or with a token for the namespace `shop` that has these permissions.
 */
export type Origin = 'laptop' | 'ash' | 'birch' | readonly Grant[]

const NAMES = ['ash', 'birch']
const WITH_ADDRESSES: NodeNetwork = { pods: 'addresses', services: 'kernel' }

export const startShop = async (network: NodeNetwork | null = WITH_ADDRESSES) => {
  const cluster = await startApiCluster(NAMES)
  const { world } = cluster
  const { state } = world.log
  for (const [at, name] of NAMES.entries()) {
    const node = { ...nodeFacts(name, `127.0.0.${at + 1}`), ...(network === null ? {} : { network }) }
    world.log.commit({ type: 'node/Update', atMs: AT_MS, node })
  }
  const directory = join(cluster.directory, 'shop')
  const signal = new AbortController().signal

  const sessionAt = async (origin: Origin, note: (text: string) => void): Promise<CommandContext> => {
    const target =
      typeof origin === 'string'
        ? {
            addresses: [`unix:${join(cluster.directory, origin === 'birch' ? 'birch.sock' : 'ash.sock')}`],
            token: null,
          }
        : {
            addresses: [`http://127.0.0.1:${cluster.remote.port}`],
            token: await cluster.tokenFor('operator', { namespace: 'shop', grants: origin }),
          }
    const style = makeStyle({ isAscii: true, hasColour: false })
    return {
      client: new Client({ target: { ...target, authority: null }, node: null, signal }),
      // The command never connects to this address. It only checks whether the cluster is on this machine.
      settings: {
        connect: origin === 'laptop' ? ['https://cluster.invalid:7700'] : target.addresses,
        environment: {},
      },
      terminal: { note, write: async (text: string) => note(text), columns: () => undefined },
      style,
      errorStyle: style,
      format: 'table',
      signal,
    } as unknown as CommandContext
  }

  const write = (files: Readonly<Record<string, string | Buffer>>, mode = 0o644): void => {
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(join(directory, name)), { recursive: true })
      writeFileSync(join(directory, name), content, { mode })
    }
  }

  /**
   * `services` holds the YAML below `services:`, optionally followed by `---` and other sections. Returns the command's
   * output.
   */
  const apply = async (services: string, origin: Origin = 'laptop', folder = '.'): Promise<string> => {
    const [own = '', rest = ''] = services.split('\n---\n')
    write({ [`${folder}/compose.yaml`]: `name: shop\nservices:\n${own.replace(/^/gm, '  ')}\n${rest}\n` })
    let output = ''
    const flags = new Flags({ file: [join(directory, folder, 'compose.yaml')], detach: true })
    await command.run({ args: [], rest: null, flags }, await sessionAt(origin, text => (output += text)))
    world.settle()
    return output
  }

  const specOf = (service: string) => state.workloads.get(`shop/${service}`)!.spec
  const podsOf = (service: string) =>
    [...state.pods.values()].filter(pod => pod.workload === `shop/${service}` && !isEnded(pod.state))

  return {
    world,
    docker: clientOf(cluster.local),
    directory,
    write,
    apply,
    specOf,
    client: (await sessionAt('ash', () => undefined)).client,
    refusalOf: (services: string, origin: Origin = 'laptop'): Promise<string> =>
      apply(services, origin).then(
        output => assert.unreachable(`expected a rejection, got: ${output}`) as never,
        thrown => (thrown instanceof Failure ? `${thrown.message} ${thrown.hint}` : Promise.reject(thrown)),
      ),
    podIdsOf: (service: string) => podsOf(service).map(({ id }) => id),
    nodesOf: (service: string) => podsOf(service).map(({ node }) => state.nodes.get(node)?.name),
    /** Describes each mount of the first container by path: `644 text`, `secret 600`, `volume NAME` or `host PATH`. */
    mountsOf(service: string): Readonly<Record<string, string>> {
      const entries = (specOf(service).pod.containers[0]?.mounts ?? []).flatMap(
        ({ path, source, subPath }) => {
          if ('volume' in source)
            return [[path, `volume ${join(source.volume.replace(/-\w{6}$/, ''), subPath ?? '')}`]]
          if ('hostPath' in source) return [[path, `host ${source.hostPath.replace(directory, '.')}`]]
          return ('projected' in source ? source.projected : [source]).flatMap(part => {
            if (!('config' in part)) return []
            const { data, secret } = configOfPod(state, `shop/${service}`, part)!.spec
            const mode = part.mode?.toString(8)
            return Object.entries(part.keys ?? {}).map(([key, name]) => [
              subPath === undefined ? `${path}/${name}` : path,
              secret ? `secret ${mode}` : `${mode} ${Buffer.from(data[key]!, 'base64').toString('latin1')}`,
            ])
          })
        },
      )
      return Object.fromEntries(entries)
    },
  }
}

/** The YAML of a service `web` with these `volumes`. */
export const webWith = (...volumes: readonly string[]): string =>
  `web: { image: nginx, volumes: ${JSON.stringify(volumes)} }`
