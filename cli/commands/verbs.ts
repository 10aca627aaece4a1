/** The table of verbs in help order. Reading it loads none of them. */
import type { Command, Verb } from '../command.ts'

/** The words after the module are former names. A verb without a module is one of `changes.ts`. */
type Row = readonly [name: string, summary: string, load?: Verb['load'], ...aliases: readonly string[]]

type Kind = 'config' | 'secret'

const configRows = (kind: Kind): readonly Row[] => {
  const from = (load: () => Promise<{ commandFor(kind: Kind): Command }>) => async () => ({
    command: (await load()).commandFor(kind),
  })
  const secrecy = kind === 'secret' ? ', which nobody else can read' : ''
  return [
    [
      `${kind} create`,
      `create a ${kind}: files and values for containers${secrecy}`,
      from(() => import('./config/create.ts')),
    ],
    [`${kind} ls`, `list ${kind}s and the workloads that use them`, from(() => import('./config/ls.ts'))],
    [
      `${kind} show`,
      kind === 'secret' ? 'show a secret without its values' : 'show the values of a config',
      from(() => import('./config/show.ts')),
    ],
    [
      `${kind} set`,
      `change the values of a ${kind}, or go back to earlier ones`,
      from(() => import('./config/set.ts')),
    ],
    [`${kind} history`, `list the versions of a ${kind}`, from(() => import('./config/history.ts'))],
    [`${kind} rm`, `remove ${kind}s that no workload uses`],
  ]
}

const WORKLOADS: readonly Row[] = [
  ['run', 'run an image or a command as a workload', () => import('./run.ts')],
  ['apply', 'create or change workloads from a file', () => import('./apply.ts')],
  ['ps', 'list pods with their node, state and health', () => import('./ps.ts')],
  ['workloads', 'list workloads', () => import('./workloads.ts'), 'jobs'],
  ['scale', 'change the number of pods', () => import('./scale.ts')],
  ['autoscale', 'let the cluster change the number of pods with the load', () => import('./autoscale.ts')],
  ['logs', 'show the output of pods', () => import('./logs.ts')],
  ['stats', 'show what containers use: processor, memory, network, disk', () => import('./stats.ts')],
  ['top', 'watch nodes and pods by what they use', () => import('./top.ts')],
  ['exec', 'run a command in a container on any node', () => import('./session/exec.ts')],
  ['debug', 'start a container with tools beside a running one', () => import('./session/debug.ts')],
  ['attach', 'show the raw output of a container until it ends', () => import('./session/attach.ts')],
  ['cp', 'copy files between this machine and a container', () => import('./session/cp.ts')],
  [
    'port-forward',
    'reach ports of a pod on any node from this machine',
    () => import('./session/port-forward.ts'),
  ],
  ['stop', 'stop workloads or projects, and keep their definition'],
  ['restart', 'start stopped workloads, or replace all pods one by one'],
  [
    'dispatch',
    'begin a run of a batch with a schedule or parameters',
    () => import('./schedules/dispatch.ts'),
  ],
  ['runs', 'list the runs of such a batch, and how each went', () => import('./schedules/runs.ts')],
  ['graph', 'draw which batches follow which', () => import('./schedules/graph.ts')],
  ['history', 'list the versions of a workload, and how each went', () => import('./updates/history.ts')],
  ['diff', 'compare versions of a workload, or a file with what runs', () => import('./updates/diff.ts')],
  ['rollback', 'go back to the version that ran before an update', () => import('./updates/rollback.ts')],
  ['pause', 'pause the update of a workload'],
  ['resume', 'let a paused update go on'],
  ['abort', 'end an update and go back to the version before'],
  ['promote', 'let an update go on after its first pods, or switch over to the new ones'],
  ['rm', 'remove workloads, projects, or a dead node'],
  ['down', 'remove a Compose project, and keep its volumes and secrets', () => import('./project/down.ts')],
  [
    'services',
    'list services with their addresses and ports, or what is behind one',
    () => import('./services/ls.ts'),
    'service ls',
  ],
  [
    'service create',
    'give what runs outside the cluster a name inside',
    () => import('./services/create.ts'),
  ],
  ['service rm', 'remove such a service'],
  [
    'sites',
    'list the host names that the cluster answers, with their certificates',
    () => import('./services/sites.ts'),
  ],
  ['sites share', 'let further namespaces use a hostname', () => import('./services/share-site.ts')],
  ['sites unshare', 'leave a hostname to its owner alone'],
  ['dig', 'show what a name leads to, as pods see it', () => import('./services/dig.ts')],
  ['images', 'list images with their size, nodes and workloads', () => import('./images.ts')],
  ['volume ls', 'list volumes with their node, size and pods', () => import('./volume/ls.ts')],
  ['volume create', 'create a volume on a node'],
  ['volume rm', 'remove volumes with their files', () => import('./volume/rm.ts')],
  ['volume move', 'move a volume with its files and pods to another node', () => import('./volume/move.ts')],
  ['explain', 'why a pod is where it is, or what an error code means', () => import('./explain.ts')],
  ...configRows('config'),
  ...configRows('secret'),
  [
    'secret recovery-key',
    'create the key that opens the secrets of backups',
    () => import('./config/recovery-key.ts'),
  ],
  [
    'secret unlock',
    'open the secrets of a cluster that was restored on new machines',
    () => import('./config/unlock.ts'),
  ],
]

const CLUSTER: readonly Row[] = [
  ['demo', 'three nodes and a sample workload on this machine', () => import('./demo.ts')],
  ['start', 'run a node: a new cluster, or one that joins', () => import('./start.ts')],
  ['status', 'the cluster at a glance', () => import('./status.ts')],
  ['nodes', 'list nodes', () => import('./nodes/nodes.ts')],
  ['drain', 'move the work away from nodes', () => import('./nodes/drain.ts')],
  ['activate', 'let drained nodes take work again'],
  [
    'shares',
    'list who has what share of the cluster, and what each may have',
    () => import('./shares/ls.ts'),
  ],
  ['shares set', 'give a namespace a weight, a guarantee or a limit', () => import('./shares/set.ts')],
  ['shares remove', 'remove such settings'],
  [
    'machines',
    'show what machines the cluster has asked for, why, and which are idle',
    () => import('./machines/ls.ts'),
  ],
  [
    'machines set',
    'let the cluster ask for machines when it needs them, and give them back',
    () => import('./machines/set.ts'),
  ],
  ['machines off', 'let it ask for none', () => import('./machines/off.ts')],
  ['voters', 'set the maximum number of voters: 3, 5 or 7', () => import('./policy/voters.ts')],
  ['zone-loss', 'set how long the pods of a lost zone wait for it', () => import('./policy/zone-loss.ts')],
  [
    'region-loss',
    'set how long the pods of a lost region wait for it',
    () => import('./policy/region-loss.ts'),
  ],
  ['leave', 'move the work away and take this node out of the cluster', () => import('./nodes/leave.ts')],
  ['node rm', 'remove a dead node from the cluster'],
  ['events', 'list events, or follow them', () => import('./events.ts')],
  ['raft', 'the state of Raft: term, log, followers', () => import('./raft.ts')],
  ['members', 'the nodes as gossip sees them, and why they vote', () => import('./nodes/members.ts')],
  ['actors', 'the live actors of a node', () => import('./actors.ts')],
  [
    'monitoring',
    'write what Prometheus and Grafana need to watch the cluster',
    () => import('./monitoring.ts'),
  ],
  ['doctor', 'check the cluster for problems', () => import('./doctor.ts')],
  ['upgrade', 'install another version on all nodes, one by one', () => import('./upgrade/upgrade.ts')],
  ['recover', 'recover the cluster after a permanent loss of quorum', () => import('./recovery/recover.ts')],
  [
    'repair',
    'repair a stopped node with a damaged log from the others',
    () => import('./recovery/repair.ts'),
  ],
  ['backup', 'write the state of the cluster to a file', () => import('./recovery/backup.ts')],
  ['restore', 'create a node from a backup, or test the backup', () => import('./recovery/restore.ts')],
  [
    'chaos run',
    'break nodes for a while, and judge how the cluster bears it',
    () => import('./chaos/run.ts'),
  ],
  ['chaos break', 'break one node on purpose', () => import('./chaos/break.ts')],
]

const ACCESS: readonly Row[] = [
  ['ui', 'open the dashboard in a browser', () => import('./access/ui.ts')],
  ['login', 'log in to a cluster with a token', () => import('./access/login.ts')],
  ['kubeconfig', 'let kubectl manage the cluster', () => import('./access/kubeconfig.ts')],
  ['proxy', 'open the API on this machine for programs without a token', () => import('./access/proxy.ts')],
  ['context ls', 'list the clusters you are logged in to', () => import('./access/context-ls.ts')],
  ['context use', 'choose the cluster for the next commands', () => import('./access/context-use.ts')],
  ['context rm', 'delete saved clusters and their tokens', () => import('./access/context-rm.ts')],
  ['audit', 'show who changed what, and refused attempts', () => import('./access/audit.ts')],
  ['token create', 'create a token for a new node or for the API', () => import('./access/token-create.ts')],
  ['token ls', 'list tokens', () => import('./access/token-ls.ts')],
  ['token revoke', 'revoke tokens'],
  ['shell', 'an interactive prompt for these commands, with completion', () => import('./shell.ts')],
  [
    'completion',
    'print the completion script for bash, zsh, fish or powershell',
    () => import('./completion.ts'),
  ],
  ['version', 'the versions of this program and of the node', () => import('./version.ts')],
]

const inGroup = (group: Verb['group'], rows: readonly Row[]): readonly Verb[] =>
  rows.map(([name, summary, load, ...aliases]) => ({
    name,
    aliases,
    summary,
    group,
    load: load ?? (async () => ({ command: (await import('./changes.ts')).CHANGES[name] as Command })),
  }))

export const VERBS: readonly Verb[] = [
  ...inGroup('workloads', WORKLOADS),
  ...inGroup('cluster', CLUSTER),
  ...inGroup('access', ACCESS),
]

/** First words of verbs of two words. */
export const NOUNS: ReadonlySet<string> = new Set(
  VERBS.flatMap(verb => (verb.name.includes(' ') ? [verb.name.slice(0, verb.name.indexOf(' '))] : [])),
)

export const verbNamed = (name: string): Verb | undefined =>
  VERBS.find(verb => verb.name === name || verb.aliases.includes(name))
