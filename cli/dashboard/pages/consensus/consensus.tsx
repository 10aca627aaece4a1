/** The Consensus page: the Raft log of each voter, the leader, and the gossip membership. */
import type { MemberView, RaftView } from '../../../../node/dialects/native/schema/api.ts'
import { nodes, status } from '../../api/cluster.ts'
import { get } from '../../api/request.ts'
import { NodeLink, Problem, State } from '../../parts/inline.tsx'
import { useList, usePolled } from '../../parts/polling.ts'
import { Table } from '../../parts/table.tsx'
import { LogLanes, type Voter } from './log-lanes.tsx'
import { Ring } from './ring.tsx'
import { Timeline } from './timeline.tsx'

const REFRESH_MS = 1_000

/** Timeout for each voter's status, so that a slow voter does not delay the others. */
const TIMEOUT_MS = 1_500

export const Consensus = () =>
  status.value === null ? (
    <>
      <h1>Consensus</h1>
      <p class="empty">This page covers the whole cluster, and your token is bound to a namespace.</p>
    </>
  ) : (
    <ConsensusView />
  )

const ConsensusView = () => {
  const voters = usePolled('voters', fetchVoters, REFRESH_MS).items ?? []
  const members = useList<MemberView>('members', {}, REFRESH_MS)
  const lastIndex = Math.max(0, ...voters.map(({ raft }) => raft?.lastIndex ?? 0))
  return (
    <>
      <header class="bar">
        <h1>Consensus</h1>
        <span>
          term <b>{status.value?.term}</b>, leader <b>{status.value?.leader ?? 'none'}</b>, entry{' '}
          <b>{lastIndex}</b>
        </span>
      </header>
      <div class="consensus">
        <Ring members={members.items ?? []} leader={status.value?.leader ?? null} />
        <LogLanes voters={voters} />
        <Timeline />
      </div>
      <h2>Voters</h2>
      <Table
        caption="Voters"
        rows={voters}
        keyOf={({ node }) => node}
        empty="…"
        columns={[
          { title: 'Node', cell: ({ node }) => <NodeLink name={node} /> },
          { title: 'Role', cell: ({ raft }) => <State word={raft?.role ?? 'lost'} /> },
          { title: 'Term', cell: ({ raft }) => raft?.term, isNumber: true },
          { title: 'Last entry', cell: ({ raft }) => raft?.lastIndex, isNumber: true },
          { title: 'Committed', cell: ({ raft }) => raft?.commitIndex, isNumber: true },
          { title: 'Applied', cell: ({ raft }) => raft?.appliedIndex, isNumber: true },
          {
            title: 'Behind by',
            cell: ({ raft }) => raft && Math.max(0, lastIndex - raft.lastIndex),
            isNumber: true,
          },
          { title: 'Write latency', cell: ({ raft }) => formatMs(raft?.usualWriteMs), isNumber: true },
          { title: 'Worst', cell: ({ raft }) => formatMs(raft?.worstWriteMs), isNumber: true },
        ]}
      />
      <h2>Gossip members</h2>
      {members.problem && <Problem problem={members.problem} />}
      <Table
        caption="Members"
        rows={members.items ?? []}
        keyOf={({ id }) => id}
        empty={members.problem ? '' : '…'}
        columns={[
          { title: 'Node', cell: ({ name }) => <NodeLink name={name} /> },
          { title: 'State', cell: ({ state }) => <State word={state} /> },
          { title: 'Incarnation', cell: ({ incarnation }) => incarnation, isNumber: true },
          { title: 'Connected to this node', cell: ({ isConnected }) => (isConnected ? 'yes' : 'no') },
          { title: 'Vote', cell: ({ vote }) => vote },
          { title: 'Why', cell: ({ voteReason }) => voteReason },
        ]}
      />
    </>
  )
}

const formatMs = (ms: number | null | undefined): string => (ms == null ? '' : `${ms.toFixed(1)} ms`)

/** Fetches a voter's Raft status. The node that serves the page forwards the request. */
const fetchVoter = async (node: string): Promise<Voter> => {
  if (nodes.value.find(({ name }) => name === node)?.state === 'dead') return { node, raft: null }
  const [raft = null] = await get<RaftView>('raft', { node }, AbortSignal.timeout(TIMEOUT_MS)).catch(() => [])
  return { node, raft }
}

const fetchVoters = (): Promise<readonly Voter[]> => Promise.all((status.value?.voters ?? []).map(fetchVoter))
