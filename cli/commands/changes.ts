/** Commands that change each thing they name, one after the other, such as `tutti pause web db`. Their names are those of the verbs. */
import type { WriteResult } from '../../node/dialects/native/schema.ts'
import type { RolloutAction } from '../../scheduler/index.ts'
import type { Client } from '../client/client.ts'
import { type ArgumentSpec, type Command, type Flags, type OptionSpec, option } from '../command.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, report, reportAndWait, type Written } from '../output/report.ts'
import { nodeName } from '../target.ts'
import { PROJECT_COMMANDS } from './project/commands.ts'

type Change = {
  readonly argument: Omit<ArgumentSpec, 'count'>
  readonly options?: readonly OptionSpec[]
  readonly examples: readonly string[]
  /** Whether it replaces pods: the command waits for the new ones. */
  readonly awaitsPods?: boolean
  /** By what was typed. */
  readonly nameOf?: (typed: string) => string
  make(client: Client, name: string, flags: Flags): Promise<WriteResult>
}

const changeEach = ({
  argument,
  options = [],
  examples,
  awaitsPods = false,
  nameOf = typed => typed,
  make,
}: Change): Command => ({
  arguments: [{ ...argument, count: 'many' }],
  options: awaitsPods ? [...options, DETACH_OPTION] : options,
  examples,
  ...(awaitsPods ? { timeoutMs: DEPLOY_TIMEOUT_MS } : {}),
  async run(call, session) {
    const written: Written[] = []
    for (const name of call.args.map(nameOf))
      written.push({ name, result: await make(session.client, name, call.flags) })
    if (awaitsPods) return reportAndWait(written, call, session)
    await report(written, session)
    return 0
  },
})

const WORKLOAD = { name: 'workload', description: 'which', completes: 'workload' } as const

const steer = (action: RolloutAction): Command =>
  changeEach({
    argument: WORKLOAD,
    examples: [`tutti ${action} web`],
    awaitsPods: action !== 'pause',
    make: (client, name) => client.steer(name, { action }),
  })

const removeConfigs = (kind: 'config' | 'secret'): Command =>
  changeEach({
    argument: { name: 'name', description: `of a ${kind}`, completes: kind },
    examples: [`tutti ${kind} rm app`],
    make: (client, name) => client.removeConfig(kind, name),
  })

export const CHANGES: Readonly<Record<string, Command>> = {
  ...PROJECT_COMMANDS,
  pause: steer('pause'),
  resume: steer('resume'),
  abort: steer('abort'),
  promote: steer('promote'),
  'service rm': changeEach({
    argument: { name: 'service', description: 'which', completes: 'service' },
    examples: ['tutti service rm db'],
    make: (client, name) => client.removeService(name),
  }),
  'volume create': changeEach({
    argument: { name: 'volume', description: 'its name' },
    options: [
      option('--on <node>', 'where its files and pods shall be', { completes: 'node' }),
      option('--shared', 'a directory on each node, for pods that may run anywhere'),
    ],
    examples: ['tutti volume create data --on ash', 'tutti volume create cache --shared'],
    make(client, name, flags) {
      const on = flags.text('on')
      return client.createVolume({ name, node: on && nodeName(on), shared: flags.is('shared') })
    },
  }),
  'sites unshare': changeEach({
    argument: { name: 'hostname', description: 'as it was shared' },
    examples: ['tutti sites unshare example.com'],
    make: (client, host) => client.shareSite({ host, namespaces: [] }),
  }),
  'shares remove': changeEach({
    argument: { name: 'namespace', description: 'or a role of Mesos' },
    examples: ['tutti shares remove prod'],
    make: (client, name) => client.removeShare(name),
  }),
  'config rm': removeConfigs('config'),
  'secret rm': removeConfigs('secret'),
  activate: changeEach({
    argument: { name: 'node', description: 'which', completes: 'node' },
    examples: ['tutti activate ash'],
    nameOf: nodeName,
    make: (client, name) => client.activate(name),
  }),
  'node rm': changeEach({
    argument: { name: 'node', description: 'which', completes: 'node' },
    options: [
      option(
        '--force',
        'also a node that runs, which is cut off at once, or one with the only copy of a volume',
      ),
    ],
    examples: ['tutti node rm ash', 'tutti node rm --force ash'],
    make: (client, name, flags) => client.removeNode(nodeName(name), { force: flags.is('force') }),
  }),
  'token revoke': changeEach({
    argument: { name: 'id', description: 'the token’s id, as token ls shows it', completes: 'token' },
    examples: ['tutti token revoke b7k'],
    make: (client, id) => client.revokeToken(id),
  }),
}
