/** `tutti audit`: lists changes and denied requests. Each record is verified against the hash chain as it is read. */

import { Failure } from '../../../node/diagnostics/errors.ts'
import type { AuditLine } from '../../../node/dialects/native/schema/access.ts'
import type { TrailName } from '../../../scheduler/index.ts'
import { type AuditItem, type Follower, followTrails } from '../../client/audit-trail.ts'
import { type Command, type CommandContext, option, usage } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import type { Format } from '../../output/format.ts'
import { type Column, print } from '../../output/list.ts'
import { clock } from '../../output/time.ts'

const columns: readonly Column<AuditItem>[] = [
  { title: 'TIME', cell: item => clock(new Date(item.atMs).toISOString()) },
  { title: 'NUMBER', cell: item => item.number, isWide: true },
  { title: 'WHO', cell: item => (item.name === null ? item.who : `${item.who} (${item.name})`) },
  { title: 'FROM', cell: item => item.from },
  { title: 'NODE', cell: item => item.node || null },
  { title: 'WHAT', cell: item => item.action },
  { title: 'ON', cell: item => item.target || null },
  { title: 'OUTCOME', cell: item => item.outcome, as: 'state' },
  { title: 'DETAIL', cell: item => item.detail || ' ', as: 'text' },
  { title: 'HASH', cell: item => item.hash.slice(0, 12), isWide: true },
]

const view = {
  columns,
  name: (item: AuditItem): string => `${item.trail}/${item.number}`,
  empty: 'no audit records yet',
}

/** A trail head from an earlier `--verify`, such as `done:412:9f2c…`. */
const EXPECTED = /^(done|tried):(\d{1,15}):([0-9a-f]{12,64})$/

const readAll = async (lines: AsyncIterable<AuditLine>, follower: Follower): Promise<AuditItem[]> => {
  const items: AuditItem[] = []
  const heads = new Map<TrailName, string>()
  for await (const line of lines) {
    if (line.type === 'trail') heads.set(line.trail, line.head)
    const item = follower.take(line)
    if (item !== null) items.push(item)
  }
  for (const [trail, { head, next }] of follower.followed())
    if (heads.get(trail) !== head)
      throw new Failure('E_DISK_DAMAGED', `the audit trail "${trail}" is truncated after record ${next - 1}`)
  return items.sort((a, b) => a.atMs - b.atMs || a.index - b.index)
}

/** Verifies the hash chain of each reachable node, and that the nodes agree on the records that they have in common. */
const verify = async (session: CommandContext, expected: string | null): Promise<void> => {
  const own = followTrails()
  await readAll(session.client.audit({ follow: false }), own)
  if (expected !== null) checkExpected(own, expected)
  const agreeing: string[] = []
  for (const { name, state } of await session.client.nodes()) {
    if (state === 'left') continue
    const other = followTrails()
    try {
      await readAll(session.client.with({ node: name }).audit({ follow: false }), other)
    } catch (thrown) {
      if (!(thrown instanceof Failure) || thrown.code !== 'E_UNREACHABLE') throw thrown
      session.terminal.note(` ! ${escapeLine(name)} is unreachable, and was skipped\n`)
      continue
    }
    for (const [trail, { next }] of other.followed()) checkCommon(trail, next, { own, other, name })
    agreeing.push(name)
  }
  for (const [trail, { first, next, head }] of own.followed())
    await session.terminal.write(
      `${trail}: ${next - first} records${next > first ? `, from ${first} to ${next - 1}` : ''}, unbroken on ${escapeLine(agreeing.join(', '))} · head ${trail}:${next - 1}:${head}\n`,
    )
}

const checkCommon = (
  trail: TrailName,
  next: number,
  { own, other, name }: { readonly own: Follower; readonly other: Follower; readonly name: string },
): void => {
  const last = Math.min(next, own.followed().get(trail)?.next ?? 0) - 1
  const [mine, theirs] = [own.hashOf(trail, last), other.hashOf(trail, last)]
  if (mine === null || theirs === null || mine === theirs) return
  throw new Failure('E_DISK_DAMAGED', {
    message: `${name} has a different record ${last} in the audit trail "${trail}"`,
    why: 'identical logs give identical trails, so the data of one node was modified',
    try: `tutti audit -o jsonl --connect … on both, and compare; then tutti doctor`,
  })
}

const checkExpected = (own: Follower, text: string): void => {
  const [, trail, number, hash = ''] = EXPECTED.exec(text) ?? []
  if (trail === undefined)
    throw usage(`"${text}" is not a valid trail head`, {
      why: 'the format is TRAIL:NUMBER:HASH, as --verify prints it',
    })
  const known = own.hashOf(trail as TrailName, Number(number))
  if (known?.startsWith(hash) === true) return
  throw new Failure('E_DISK_DAMAGED', {
    message:
      known === null
        ? `record ${number} of "${trail}" is no longer retained`
        : `record ${number} of "${trail}" does not match the expected hash`,
    why:
      known === null
        ? 'nodes retain only the newest records'
        : `its hash is ${known.slice(0, 12)}…, and should be ${hash.slice(0, 12)}…`,
    try: 'tutti audit -o jsonl, and compare with an external copy',
  })
}

const follow = async (session: CommandContext): Promise<void> => {
  const format: Format = session.format === 'json' ? 'jsonl' : session.format
  const follower = followTrails()
  const widths = [10, 14, 12, 8, 14, 14, 7]
  let hasHeader = true
  for await (const line of session.client.audit({ follow: true })) {
    const item = follower.take(line)
    if (item === null) continue
    await print({ ...view, items: [item] }, session, { format, widths, hasHeader })
    hasHeader = false
  }
}

export const command: Command = {
  options: [
    option('-f, --follow', 'stream new records'),
    option('--verify', 'verify the hash chain on all reachable nodes, and print its heads'),
    option('--expect <head>', 'with --verify: require a head from an earlier verification'),
  ],
  examples: ['tutti audit', 'tutti audit -f -o jsonl >> audit.jsonl', 'tutti audit --verify'],
  isEndless: flags => flags.is('follow'),
  async run(call, session) {
    const expected = call.flags.text('expect')
    if (call.flags.is('verify')) return verify(session, expected)
    if (expected !== null)
      throw usage('--expect requires --verify', { try: `tutti audit --verify --expect ${expected}` })
    if (call.flags.is('follow')) return follow(session)
    const items = await readAll(session.client.audit({ follow: false }), followTrails())
    await print({ ...view, items }, session)
  },
}
