/** Toast notifications that report the results of the user's actions. */
import { signal } from '@preact/signals'

const SHOWN_MS = 6_000

const notices = signal<readonly { readonly id: number; readonly text: string }[]>([])
let lastId = 0

export const notify = (text: string): void => {
  const id = ++lastId
  notices.value = [...notices.value, { id, text }]
  setTimeout(() => {
    notices.value = notices.value.filter(notice => notice.id !== id)
  }, SHOWN_MS)
}

export const Notices = () => (
  <div class="notices" role="status">
    {notices.value.map(({ id, text }) => (
      <p key={id}>{text}</p>
    ))}
  </div>
)
