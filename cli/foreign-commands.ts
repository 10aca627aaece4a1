/** Suggests the Tutti equivalent when a user types a command or flag of docker, kubectl or nomad. */

type Names = Readonly<Record<string, readonly string[]>>

/** Inverts a table, to map each foreign name to its Tutti equivalent. */
const byForeign = (names: Names): ReadonlyMap<string, string> =>
  new Map(Object.entries(names).flatMap(([own, others]) => others.map(other => [other, own] as const)))

export const COMMANDS = byForeign({
  'tutti abort NAME': ['deployment fail'],
  'tutti activate NODE': ['uncordon'],
  'tutti apply -f FILE': [
    'create',
    'deploy',
    'edit',
    'patch',
    'service update',
    'set',
    'stack',
    'up',
    'update',
  ],
  'tutti apply -f docker-compose.yml': ['compose', 'compose up', 'stack deploy'],
  'tutti context rm NAME': ['logout'],
  'tutti diff -f FILE': ['job plan'],
  'tutti down': ['compose down'],
  'tutti drain NODE': ['cordon', 'node update'],
  'tutti events': ['get events'],
  'tutti explain NAME': ['describe'],
  'tutti history NAME': ['job history', 'rollout history'],
  'tutti leave': ['swarm leave'],
  'tutti logs NAME': ['service logs'],
  'tutti logs PROJECT': ['compose logs'],
  'tutti nodes': ['get no', 'get node', 'get nodes', 'node ls'],
  'tutti nodes NODE -o yaml': ['node inspect'],
  'tutti pause NAME': ['rollout pause'],
  'tutti promote NAME': ['deployment promote', 'job promote'],
  'tutti ps': ['compose ps', 'container', 'get', 'list', 'ls', 'pods'],
  'tutti ps -w NAME': ['rollout status'],
  'tutti ps NAME': ['port', 'service ps'],
  'tutti ps node/NODE': ['node ps'],
  'tutti restart NAME': ['rollout'],
  'tutti resume NAME': ['rollout resume'],
  'tutti rm NAME': ['delete', 'remove'],
  'tutti rm PROJECT/': ['stack rm'],
  'tutti rollback NAME': ['rollout undo', 'service rollback'],
  'tutti rollback NAME VERSION': ['job revert'],
  'tutti run --like PROJECT/SERVICE -- CMD': ['compose run'],
  'tutti scale NAME=COUNT': ['service scale'],
  'tutti services': ['get service', 'get services', 'get svc', 'service'],
  'tutti start': ['init', 'swarm'],
  'tutti start --join HOST:PORT': ['join', 'swarm join'],
  'tutti status': ['cluster-info', 'info'],
  'tutti stop NAME': ['kill'],
  'tutti token create': ['swarm join-token'],
  'tutti workloads': ['deployment', 'get deploy', 'get deployment', 'get deployments'],
  'tutti workloads NAME -o yaml': ['inspect'],
})

const FLAGS = byForeign({
  '--count': ['--instances', '--replicas', '--scale'],
  '--cpu': ['--cpus'],
  '--follow': ['--watch'],
  '--label': ['-l'],
  '--memory': ['--limit-memory', '--reserve-memory', '-m'],
  '--publish': ['--port'],
  '--tail': ['--lines', '-n'],
  '--watch': ['--follow', '-w'],
})

type Advice = { readonly why: string; readonly try?: string }

/** Advice for flags that have no equivalent. */
const WITHOUT_FLAG: Readonly<Record<string, Advice>> = {
  '--file': { why: 'apply reads files', try: 'tutti apply -f FILE' },
  '--force': { why: 'it is not needed: running pods are stopped and removed', try: 'tutti rm NAME' },
  '--name': {
    why: 'pods are started by run, which gives them a service',
    try: 'tutti run --name NAME IMAGE',
  },
  '--namespace': { why: 'the namespace is part of the name', try: 'tutti run --name prod/web IMAGE' },
  '--replicas': { why: 'the count follows the name', try: 'tutti scale web=3' },
  '--volumes': { why: 'volumes are kept, and tutti down lists them', try: 'tutti volume rm PROJECT/VOLUME' },
}
/** Restricts the advice for a flag to these commands. */
const ONLY_FOR: Readonly<Record<string, readonly string[]>> = {
  '--file': ['run', 'scale', 'restart'],
  '--force': ['rm'],
  '--name': ['service create'],
  '--volumes': ['down'],
}
const SHORT: Readonly<Record<string, readonly string[]>> = {
  '-f': ['--force', '--file'],
  '-n': ['--namespace'],
  '-v': ['--volumes'],
}

/** Returns the equivalent Tutti command line, or null if the foreign command is unknown. */
export const commandForForeign = (words: string): string | null => COMMANDS.get(words) ?? null

/** Returns advice for an unknown flag, or null. `known` is the flags that the command accepts. */
export const adviceForFlag = (flag: string, verb: string, known: readonly string[]): Advice | null => {
  const other = FLAGS.get(flag)
  if (other !== undefined && known.includes(other)) return { why: `did you mean ${other}?` }
  const names = SHORT[flag] ?? [flag]
  const name = names.find(
    each => Object.hasOwn(WITHOUT_FLAG, each) && ONLY_FOR[each]?.includes(verb) !== false,
  )
  return name === undefined ? null : (WITHOUT_FLAG[name] ?? null)
}
