/** The Events page: a live, filterable list of cluster events. */
import { useState } from 'preact/hooks'
import { EventTable } from '../parts/events.tsx'
import { Filter } from '../parts/table.tsx'

const EVENTS_MAX = 500

export const Events = () => {
  const [filter, setFilter] = useState('')
  return (
    <>
      <header class="bar">
        <h1>Events</h1>
        <Filter value={filter} onChange={setFilter} />
      </header>
      <EventTable
        max={EVENTS_MAX}
        filter={filter}
        empty={filter === '' ? 'Nothing has happened yet.' : `No event matches "${filter}".`}
      />
    </>
  )
}
