/**
 * Commands that apply one change to each named object in turn, such as `tutti pause web db`. The keys are the command
 * names in `verbs.ts`.
 */
import type { WriteResult } from '../../node/dialects/native/schema/api.ts'
import type { RolloutAction } from '../../scheduler/index.ts'
import type { Client } from '../client/client.ts'
import { type ArgumentSpec, type Command, type Flags, type OptionSpec, option } from '../command.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, report, reportAndWait, type Written } from '../output/report.ts'
import { nodeName } from '../target.ts'
import { PROJECT_COMMANDS } from './project/commands.ts'
import { POLICY_OPTIONS, readPolicyFlags } from './volume/policy-flags.ts'

type Change = {
  readonly argument: Omit<ArgumentSpec, 'count'>
  readonly options?: readonly OptionSpec[]
  readonly examples: readonly string[]
  /** Whether the change replaces pods, so that the command waits for the new ones. */
  readonly awaitsPods?: boolean
  /** Normalizes an argument to the name of the object. */
  readonly nameOf?: (typed: string) => string
  apply(client: Client, name: string, flags: Flags): Promise<WriteResult>
}

const changeEach = ({
  argument,
  options = [],
  examples,
  awaitsPods = false,
  nameOf = typed => typed,
  apply,
}: Change): Command => ({
  arguments: [{ ...argument, count: 'many' }],
  options: awaitsPods ? [...options, DETACH_OPTION] : options,
  examples,
  ...(awaitsPods ? { timeoutMs: DEPLOY_TIMEOUT_MS } : {}),
  async run(call, session) {
    const written: Written[] = []
    for (const name of call.args.map(nameOf))
      written.push({ name, result: await apply(session.client, name, call.flags) })
    if (awaitsPods) return reportAndWait(written, call, session)
    await report(written, session)
    return 0
  },
})

const WORKLOAD = { name: 'workload', description: 'workload name', completes: 'workload' } as const

const steer = (action: RolloutAction): Command =>
  changeEach({
    argument: WORKLOAD,
    examples: [`tutti ${action} web`],
    awaitsPods: action !== 'pause',
    apply: (client, name) => client.steer(name, { action }),
  })

const removeConfigs = (kind: 'config' | 'secret'): Command =>
  changeEach({
    argument: { name: 'name', description: `${kind} name`, completes: kind },
    examples: [`tutti ${kind} rm app`],
    apply: (client, name) => client.removeConfig(kind, name),
  })

export const CHANGES: Readonly<Record<string, Command>> = {
  ...PROJECT_COMMANDS,
  pause: steer('pause'),
  resume: steer('resume'),
  abort: steer('abort'),
  promote: steer('promote'),
  'backup-target rm': changeEach({
    argument: { name: 'target', description: 'backup target name' },
    examples: ['tutti backup-target rm disk'],
    apply: (client, name) => client.removeBackupTarget(name),
  }),
  'service rm': changeEach({
    argument: { name: 'service', description: 'service name', completes: 'service' },
    examples: ['tutti service rm db'],
    apply: (client, name) => client.removeService(name),
  }),
  'volume create': changeEach({
    argument: { name: 'volume', description: 'volume name' },
    options: [
      option('--on <node>', 'node for the volume and its pods', { completes: 'node' }),
      option('--shared', 'create a directory on each node, so that pods can run anywhere'),
      option('--driver <plugin>', 'Docker volume plugin that provides shared storage'),
      option('--opt <pair>', 'driver option, KEY=VALUE: for NFS and CIFS type, device and o', {
        isRepeatable: true,
      }),
      option('--exclusive', 'let only one node at a time mount the shared storage'),
      ...POLICY_OPTIONS,
    ],
    examples: [
      'tutti volume create data --on ash',
      'tutti volume create cache --shared',
      'tutti volume create media --opt type=nfs --opt device=:/media --opt o=addr=10.0.0.5,nfsvers=4.1',
    ],
    apply(client, name, flags) {
      const on = flags.text('on')
      const policy = readPolicyFlags(flags)
      const [driver, options] = [flags.text('driver'), flags.pairs('opt')]
      // Released nodes reject these fields.
      const storage = {
        ...(driver === null ? {} : { driver }),
        ...(Object.keys(options).length === 0 ? {} : { options }),
        ...(flags.is('exclusive') ? { exclusive: true } : {}),
      }
      return client.createVolume({
        name,
        node: on && nodeName(on),
        shared: flags.is('shared'),
        ...storage,
        ...(policy && { policy }),
      })
    },
  }),
  'sites unshare': changeEach({
    argument: { name: 'hostname', description: 'shared hostname' },
    examples: ['tutti sites unshare example.com'],
    apply: (client, host) => client.shareSite({ host, namespaces: [] }),
  }),
  'shares remove': changeEach({
    argument: { name: 'namespace', description: 'namespace or Mesos role' },
    examples: ['tutti shares remove prod'],
    apply: (client, name) => client.removeShare(name),
  }),
  'config rm': removeConfigs('config'),
  'secret rm': removeConfigs('secret'),
  activate: changeEach({
    argument: { name: 'node', description: 'node name', completes: 'node' },
    examples: ['tutti activate ash'],
    nameOf: nodeName,
    apply: (client, name) => client.activate(name),
  }),
  'node rm': changeEach({
    argument: { name: 'node', description: 'node name', completes: 'node' },
    options: [option('--force', 'also evict a running node, or one with the only copy of a volume')],
    examples: ['tutti node rm ash', 'tutti node rm --force ash'],
    apply: (client, name, flags) => client.removeNode(nodeName(name), { force: flags.is('force') }),
  }),
  'token revoke': changeEach({
    argument: { name: 'id', description: 'token id (see token ls)', completes: 'token' },
    examples: ['tutti token revoke b7k'],
    apply: (client, id) => client.revokeToken(id),
  }),
}
