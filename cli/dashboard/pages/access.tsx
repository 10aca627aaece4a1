/** The Access page: the current user's permissions and, for admins, the tokens and the audit trail. */
import type { AuditLine, TokenView, WhoamiView } from '../../../node/dialects/native/schema/access.ts'
import type { AuditRecord, TrailName } from '../../../scheduler/index.ts'
import { day } from '../../output/time.ts'
import { revoke } from '../api/changes.tsx'
import { logOut } from '../api/session.ts'
import { ChangeButton } from '../parts/confirm.tsx'
import { Facts, Problem, State } from '../parts/inline.tsx'
import { useList } from '../parts/polling.ts'
import { type Streamed, useStream } from '../parts/stream.ts'
import { Table } from '../parts/table.tsx'

const RECORDS_MAX = 300
/** Larger than the number of lines that a node retains in both audit trails together. */
const LINES_MAX = 6_000
const REFRESH_MS = 5_000

export const Access = () => {
  const { items, problem } = useList<WhoamiView>('whoami', {}, REFRESH_MS)
  const [you] = items ?? []
  if (you === undefined) return problem ? <Problem problem={problem} /> : <p class="empty">…</p>
  return (
    <>
      <header class="bar">
        <h1>Access</h1>
        <div class="actions">
          <button type="button" onClick={logOut}>
            Log out
          </button>
        </div>
      </header>
      <Facts
        facts={[
          ['You are', you.name],
          ['Role', you.role],
          ['Namespace', you.namespace ?? 'all'],
          ['Permissions', you.role === 'admin' ? 'all' : you.grants.join(', ') || 'none'],
        ]}
      />
      {you.role === 'admin' ? (
        <>
          <Tokens />
          <Audit />
        </>
      ) : (
        <p class="empty">Tokens and the audit trail are for admins.</p>
      )}
    </>
  )
}

const Tokens = () => {
  const { items, problem } = useList<TokenView>('tokens', {}, REFRESH_MS)
  return (
    <>
      <h2>Tokens</h2>
      {problem && <Problem problem={problem} />}
      <Table
        caption="Tokens"
        rows={items ?? []}
        keyOf={({ id }) => id}
        empty={
          <>
            No token yet. Create one: <code>tutti token create --role viewer</code>
          </>
        }
        columns={[
          { title: 'Id', cell: ({ id }) => id },
          { title: 'Name', cell: ({ name }) => name ?? '' },
          { title: 'For', cell: ({ kind }) => (kind === 'join' ? 'new nodes' : 'clients') },
          { title: 'Role', cell: ({ kind, role }) => (kind === 'join' ? '' : role) },
          { title: 'Namespace', cell: ({ namespace }) => namespace },
          { title: 'State', cell: ({ state }) => <State word={state} /> },
          { title: 'Expires', cell: ({ expiresAt }) => day(expiresAt) },
          {
            title: 'Change',
            cell: token =>
              token.state === 'valid' && <ChangeButton change={revoke(token)}>Revoke</ChangeButton>,
          },
        ]}
      />
    </>
  )
}

/**
 * Returns the newest records of both audit trails (`done` and `tried`). A `trail` line restarts a trail and repeats its
 * records, so earlier lines are skipped.
 */
const newestRecords = (lines: Streamed<AuditLine>['lines']): readonly AuditRecord[] => {
  const recordsOf = (name: TrailName): readonly AuditRecord[] =>
    lines
      .slice(lines.findLastIndex(({ type, trail }) => type === 'trail' && trail === name) + 1)
      .flatMap(line => (line.type === 'record' && line.trail === name ? line.text : []))
      .slice(-RECORDS_MAX)
      .map(text => JSON.parse(text) as AuditRecord)
  return [...recordsOf('done'), ...recordsOf('tried')]
    .sort((a, b) => b.index - a.index || b.number - a.number)
    .slice(0, RECORDS_MAX)
}

const Audit = () => {
  const { lines, problem } = useStream<AuditLine>('audit', {}, { max: LINES_MAX })
  return (
    <>
      <h2>Audit trail</h2>
      {problem && <Problem problem={problem} />}
      <Table
        caption="Audit trail, newest first"
        rows={newestRecords(lines)}
        keyOf={({ index, number }) => `${index} ${number}`}
        empty="There is no record yet."
        columns={[
          { title: 'Time', cell: ({ atMs }) => day(new Date(atMs).toISOString(), true) },
          { title: 'User', cell: ({ who, name }) => name ?? who },
          { title: 'From', cell: ({ from, node }) => from ?? node },
          { title: 'Action', cell: ({ action }) => action },
          {
            title: 'Target',
            cell: ({ target, detail }) => <span class="text">{`${target} ${detail}`}</span>,
          },
          { title: 'Result', cell: ({ outcome }) => <State word={outcome} /> },
        ]}
      />
    </>
  )
}
