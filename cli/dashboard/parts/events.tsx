/** A live table of cluster events. */
import type { ComponentChildren } from 'preact'
import type { EventView } from '../../../node/dialects/native/schema/api.ts'
import { toneOf } from '../../output/state-tone.ts'
import { Moment, Problem, State, Thing } from './inline.tsx'
import { useStream } from './stream.ts'
import { matches, Table } from './table.tsx'

export const EventTable = ({
  max,
  filter = '',
  empty,
}: {
  readonly max: number
  readonly filter?: string
  readonly empty: ComponentChildren
}) => {
  const { lines, problem } = useStream<EventView>('events', {}, { max })
  return (
    <>
      {problem && <Problem problem={problem} />}
      <Table
        caption="Events, newest first"
        rows={lines
          .filter(({ subject, verb, text }) => matches(`${subject} ${verb} ${text}`, filter))
          .reverse()}
        keyOf={({ key }) => String(key)}
        empty={empty}
        columns={[
          { title: 'Time', cell: ({ at }) => <Moment at={at} /> },
          { title: 'Object', cell: ({ subject }) => <Thing subject={subject} /> },
          { title: 'Event', cell: ({ verb }) => (toneOf(verb) === 'bad' ? <State word={verb} /> : verb) },
          { title: 'Details', cell: ({ text }) => text && <span class="text">{text}</span> },
        ]}
      />
    </>
  )
}
