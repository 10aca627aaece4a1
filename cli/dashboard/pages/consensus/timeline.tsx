/** A timeline of leader elections and node state changes (such as suspect or dead) since the page was opened. */
import { effect, signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { toneOf } from '../../../output/state-tone.ts'
import { clock } from '../../../output/time.ts'
import { nodes, status } from '../../api/cluster.ts'
import { NodeLink, State } from '../../parts/inline.tsx'

const SHOWN_MAX = 12

type Entry = { readonly id: number; readonly at: string; readonly text: ComponentChildren }

const entries = signal<readonly Entry[]>([])
let lastId = 0
let lastLeadership = ''
let states: ReadonlyMap<string, string> = new Map()

const note = (text: ComponentChildren): void => {
  const entry = { id: ++lastId, at: new Date().toISOString(), text }
  entries.value = [entry, ...entries.peek()].slice(0, SHOWN_MAX)
}

effect(() => {
  const { term = 0, leader = null } = status.value ?? {}
  const now = `${term} ${leader}`
  if (term === 0 || now === lastLeadership) return
  lastLeadership = now
  note(
    leader === null ? (
      `term ${term}: no leader`
    ) : (
      <>
        term {term}: <NodeLink name={leader} /> leads
      </>
    ),
  )
})

effect(() => {
  for (const { name, state } of nodes.value) {
    const before = states.get(name)
    if (before === state || (before === undefined && toneOf(state) === 'good')) continue
    note(
      <>
        <NodeLink name={name} /> is <State word={state} />
      </>,
    )
  }
  states = new Map(nodes.value.map(({ name, state }) => [name, state]))
})

export const Timeline = () => (
  <section class="card" aria-labelledby="timeline">
    <h2 id="timeline">Leaders and suspicions</h2>
    <ol class="timeline">
      {entries.value.map(({ id, at, text }) => (
        <li key={id}>
          <time>{clock(at)}</time> {text}
        </li>
      ))}
    </ol>
  </section>
)
