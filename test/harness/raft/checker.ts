/**
 * Checks the safety properties of Raft (paper, figure 3) after each step of each node. Throws at the first violation.
 */
import type { Entry, Envelope, Input, Raft, Ready } from '../../../raft/index.ts'
import { type RaftNode, textOf } from './node.ts'

export class RaftChecker {
  private readonly leaders = new Map<number, string>()
  private readonly votes = new Map<string, string>()
  /** Content and predecessor of each (index, term) ever written. */
  private readonly entries = new Map<string, string>()
  private readonly committed = new Map<number, string>()
  private readonly reads = new Map<string, number>()
  /** How many idle ticks each core has announced. A restart creates a new core. */
  private readonly idleTicks = new WeakMap<Raft, number>()
  committedIndex = 0

  onReady(node: RaftNode, input: Input, ready: Ready): void {
    this.checkIdleTick(node, input, ready)
    if (input.type === 'read') this.reads.set(`${node.id} ${input.key}`, this.committedIndex)
    for (const entry of ready.persist?.entries ?? []) this.logMatching(node, entry)
    for (const entry of ready.apply) this.stateMachineSafety(node, entry)
    for (const fact of ready.facts) {
      if (fact.type === 'becameLeader') this.electionSafety(node, fact.term)
      expect(
        fact.type !== 'ackedEntriesLost',
        `${node.id} is reported to have lost acknowledged entries, but no disk lost any`,
      )
    }
    for (const read of ready.reads) {
      const committedBefore = this.reads.get(`${node.id} ${read.key}`)
      expect(
        committedBefore !== undefined,
        `${node.id} completes read ${read.key}, which was not requested or is already complete`,
      )
      this.reads.delete(`${node.id} ${read.key}`)
      if (read.type === 'granted')
        expect(
          read.index >= committedBefore,
          `${node.id} read ${read.key} at ${read.index}, but ${committedBefore} was committed before`,
        )
    }
  }

  /** The state that a message confirms must be durable before the message is sent. */
  onSend(node: RaftNode, { to, message }: Envelope): void {
    if (message.type === 'voteResult' && message.granted) {
      const key = `${node.id} in ${message.term}`
      const earlier = this.votes.get(key) ?? to
      this.votes.set(key, to)
      expect(earlier === to, `${key} voted for ${earlier} and ${to}`)
      const { term, vote } = node.disk.hardState
      expect(term > message.term || vote === to, `${key} voted for ${to} before persisting the vote`)
    }
    if (message.type === 'pulled') for (const entry of message.entries) this.relayed(node, entry)
    if (message.type === 'appended' || message.type === 'report') {
      const { snapshot, entries } = node.disk
      const durable = Math.max(snapshot?.index ?? 0, entries.at(-1)?.index ?? 0)
      expect(durable >= message.match, `${node.id} promised ${message.match}, its disk ends at ${durable}`)
    }
  }

  /** A tick that may be skipped must do nothing but count time. */
  private checkIdleTick(node: RaftNode, input: Input, ready: Ready): void {
    if (node.raft === null) return
    const ticks = this.idleTicks.get(node.raft) ?? 0
    if (input.type === 'tick' && ticks > 0)
      expect(
        isNothing(ready),
        `${node.id} announced ${ticks} idle ticks, but one produced ${JSON.stringify(ready)}`,
      )
    this.idleTicks.set(node.raft, node.raft.idleTicks())
  }

  /** Relayed entries are committed, so no node may apply others at these indexes. */
  private relayed(node: RaftNode, entry: Entry): void {
    const text = describe(entry)
    const earlier = this.committed.get(entry.index) ?? text
    this.committed.set(entry.index, text)
    expect(earlier === text, `${entry.index} is '${earlier}', but ${node.id} relays '${text}'`)
  }

  /** Each term has at most one leader, which has all committed entries. */
  private electionSafety(node: RaftNode, term: number): void {
    const other = this.leaders.get(term) ?? node.id
    this.leaders.set(term, node.id)
    expect(other === node.id, `term ${term} has two leaders, ${other} and ${node.id}`)
    const known = Math.max(node.memory.snapshot?.index ?? 0, (node.memory.entries[0]?.index ?? 1) - 1)
    for (const [index, text] of this.committed) {
      if (index <= known) continue
      const entry = node.remembers(index)
      expect(
        entry && describe(entry) === text,
        `leader ${node.id} of term ${term} lacks committed ${index}: ${text}`,
      )
    }
  }

  /** If two logs share an entry of the same index and term, they are equal up to there. */
  private logMatching(node: RaftNode, entry: Entry): void {
    const { index, term } = entry
    const { snapshot } = node.memory
    const before = node.remembers(index - 1)?.term ?? (snapshot?.index === index - 1 ? snapshot.term : 0)
    const text = `${describe(entry)} after ${before}`
    const earlier = this.entries.get(`${index}/${term}`) ?? text
    this.entries.set(`${index}/${term}`, text)
    expect(earlier === text, `${index}/${term} is '${earlier}' and, on ${node.id}, '${text}'`)
  }

  /** All nodes apply the same entry at an index, and it is durable where it is applied. */
  private stateMachineSafety(node: RaftNode, entry: Entry): void {
    const text = describe(entry)
    const earlier = this.committed.get(entry.index) ?? text
    this.committed.set(entry.index, text)
    this.committedIndex = Math.max(this.committedIndex, entry.index)
    expect(earlier === text, `${entry.index} is '${earlier}' and, on ${node.id}, '${text}'`)
    const { snapshot, entries } = node.disk
    const durable = Math.max(snapshot?.index ?? 0, entries.at(-1)?.index ?? 0)
    expect(entry.index <= durable, `${node.id} applies ${entry.index}, its disk ends at ${durable}`)
  }
}

const isNothing = (ready: Ready): boolean =>
  Object.values(ready).every(part => part === null || (Array.isArray(part) && part.length === 0))

const describe = (entry: Entry): string => `${entry.term} ${textOf(entry)}`

function expect(holds: boolean | undefined, message: string): asserts holds {
  if (!holds) throw new Error(message)
}
