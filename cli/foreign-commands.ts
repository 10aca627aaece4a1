/** Commands and flags of docker and kubectl, and what does the same here. */

type Names = Readonly<Record<string, readonly string[]>>

/** What is called otherwise elsewhere, by its names there. */
const byForeign = (names: Names): ReadonlyMap<string, string> =>
  new Map(Object.entries(names).flatMap(([own, others]) => others.map(other => [other, own] as const)))

/** Commands. */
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

/** Flags. */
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

/** Flags for which there is none here, and why or what helps. */
const WITHOUT_FLAG: Readonly<Record<string, Advice>> = {
  '--file': { why: 'apply reads files', try: 'tutti apply -f FILE' },
  '--force': { why: 'it is not needed: running pods are stopped and removed', try: 'tutti rm NAME' },
  '--name': {
    why: 'pods are started by run, which gives them a service',
    try: 'tutti run --name NAME IMAGE',
  },
  '--namespace': { why: 'the namespace is part of the name', try: 'tutti run --name prod/web IMAGE' },
  '--replicas': { why: 'the number follows the name', try: 'tutti scale web=3' },
  '--volumes': { why: 'volumes stay, and tutti down names them', try: 'tutti volume rm PROJECT/VOLUME' },
}
/** The commands for which the advice is true, where it isn't for all. */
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

/** The command line that does the same; null for a word that isn't known from elsewhere. */
export const commandForForeign = (words: string): string | null => COMMANDS.get(words) ?? null

/** What to say of a flag that the verb doesn't know; `known` are those that it does. Null: nothing. */
export const adviceForFlag = (flag: string, verb: string, known: readonly string[]): Advice | null => {
  const other = FLAGS.get(flag)
  if (other !== undefined && known.includes(other)) return { why: `did you mean ${other}?` }
  const names = SHORT[flag] ?? [flag]
  const name = names.find(
    each => Object.hasOwn(WITHOUT_FLAG, each) && ONLY_FOR[each]?.includes(verb) !== false,
  )
  return name === undefined ? null : (WITHOUT_FLAG[name] ?? null)
}
