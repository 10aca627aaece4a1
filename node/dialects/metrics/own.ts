/** A node's metrics about itself: the daemon process, Raft, gossip, actors and the API. */
import type { ActorStatus } from '../../actor/actor.ts'
import type { ViewInput } from '../../api/operations/view-input.ts'
import { DURATION_BOUNDS, type RequestCounts } from '../../api/requests/counts.ts'
import { nameOfNode } from '../../api/requests/names.ts'
import { type Family, familiesOf, metric } from './text.ts'

const seconds = (ms: number | null | undefined): number | null => (ms == null ? null : ms / 1_000)

export const programFamilies = (
  { self, uptimeMs, nowMs }: ViewInput,
  loopLagMs: number,
): readonly Family[] => {
  const { user, system } = process.cpuUsage()
  return [
    ...familiesOf([self], { version: node => node.version, runtime: node => node.runtime }, [
      ['tutti_build_info', 'The version of the node, as labels. Always 1.', () => 1],
    ]),
    metric('process_cpu_seconds_total', 'CPU time that the daemon has used.', (user + system) / 1_000_000),
    metric('process_resident_memory_bytes', 'Resident memory of the daemon.', process.memoryUsage.rss()),
    metric(
      'process_start_time_seconds',
      'When the daemon started, in Unix time.',
      (nowMs - uptimeMs) / 1_000,
    ),
    metric('tutti_loop_delay_seconds', 'The longest recent delay of the event loop.', seconds(loopLagMs)),
  ]
}

export const raftFamilies = ({ status, state }: ViewInput): readonly Family[] => [
  metric('tutti_raft_is_leader', 'Whether this node is the leader.', status.role === 'leader'),
  metric('tutti_raft_has_quorum', 'Whether this node sees a quorum.', status.hasQuorum),
  metric('tutti_raft_term', 'The current Raft term.', status.term),
  metric('tutti_raft_last_index', 'The index of the last log entry.', status.lastIndex),
  metric('tutti_raft_commit_index', 'The index of the last committed entry.', status.commitIndex),
  metric('tutti_raft_applied_index', 'The index of the last applied entry.', status.appliedIndex),
  metric('tutti_raft_voters', 'The number of voters.', status.voters.length),
  metric('tutti_raft_state_age_seconds', 'How stale the local state may be.', seconds(status.ageMs)),
  metric('tutti_raft_write_seconds', 'The typical duration of a log write.', seconds(status.writes?.usualMs)),
  metric(
    'tutti_raft_write_worst_seconds',
    'The longest recent write to the log.',
    seconds(status.writes?.worstMs),
  ),
  metric('tutti_raft_is_stopped', 'Whether a disk error has stopped Raft here.', status.fatal !== null),
  ...familiesOf(status.followers, { follower: ({ id }) => nameOfNode(state, id) }, [
    [
      'tutti_raft_follower_missing_entries',
      'How many entries a follower lags behind. Reported by the leader.',
      ({ match }) => Math.max(0, status.lastIndex - match),
    ],
  ]),
]

export const gossipFamilies = ({ members, connected, missing }: ViewInput): readonly Family[] => [
  ...familiesOf(['alive', 'suspect', 'dead', 'left'], { state: state => state }, [
    [
      'tutti_gossip_members',
      'Members by their state, as this node sees them.',
      value => [...members.values()].filter(({ state }) => state === value).length,
    ],
  ]),
  metric('tutti_peers_connected', 'Nodes with a connection to this one.', connected.size),
  metric('tutti_peers_missing', 'Nodes whose expected connection is missing.', missing.size),
]

/**
 * Aggregates actors by their top-level ancestor, because each pod has several: `agent/web.2/main` counts towards
 * `agent`.
 */
export const actorFamilies = (actors: readonly ActorStatus[]): readonly Family[] => {
  const groups = [...Map.groupBy(actors, ({ path }) => path.split('/').find(part => part !== '') ?? path)]
  const sumOf = (own: readonly ActorStatus[], name: 'mailbox' | 'droppedCount' | 'restartCount'): number =>
    own.reduce((sum, each) => sum + each[name], 0)
  return familiesOf(groups, { actor: ([actor]) => actor }, [
    ['tutti_actor_waiting_messages', 'Messages in mailboxes.', ([, own]) => sumOf(own, 'mailbox')],
    [
      'tutti_actor_dropped_messages_total',
      'Messages dropped because a mailbox was full.',
      ([, own]) => sumOf(own, 'droppedCount'),
    ],
    ['tutti_actor_restarts_total', 'Restarts after a crash.', ([, own]) => sumOf(own, 'restartCount')],
  ])
}

type ResultCount = readonly [result: string, count: number]

/** Splits a result such as `GET 200` into labels. */
const RESULT_LABELS = {
  method: ([result]: ResultCount): string => result.split(' ')[0] ?? '',
  code: ([result]: ResultCount): string => result.split(' ')[1] ?? '',
}

export const apiFamilies = ({ byResult, durations }: RequestCounts): readonly Family[] => [
  ...familiesOf([...byResult], RESULT_LABELS, [
    ['tutti_api_requests_total', 'Requests that this node has served.', ([, count]) => count],
  ]),
  {
    name: 'tutti_api_request_duration_seconds',
    type: 'histogram',
    help: 'The duration of requests.',
    labelNames: [],
    samples: [
      ...DURATION_BOUNDS.map((bound, at) => ({
        suffix: '_bucket',
        labels: { le: String(bound) },
        value: durations.within[at] ?? 0,
      })),
      { suffix: '_bucket', labels: { le: '+Inf' }, value: durations.count },
      { suffix: '_sum', value: durations.sum },
      { suffix: '_count', value: durations.count },
    ],
  },
]
