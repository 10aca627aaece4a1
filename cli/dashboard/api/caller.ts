/** The identity of the logged-in user. Pages use it to omit what the API would deny. */
import { computed, signal } from '@preact/signals'
import type { WhoamiView } from '../../../node/dialects/native/schema/access.ts'
import { connection, status } from './cluster.ts'
import { get } from './request.ts'
import { session } from './session.ts'

const identity = signal<{ readonly session: string | null; readonly view: WhoamiView } | null>(null)

/** Null until the node has responded. */
export const caller = computed(() => (identity.value?.session === session.value ? identity.value.view : null))

export const isViewer = computed(() => caller.value?.role === 'viewer')

/** The live stream sends no cluster status to namespace-scoped users. */
export const isNamespaceScoped = computed(() => connection.value !== 'opening' && status.value === null)

export const fetchCaller = async (): Promise<void> => {
  const initial = session.peek()
  // After a failure all controls remain visible, and the API still enforces the permissions.
  const [view] = await get<WhoamiView>('whoami').catch(() => [])
  if (view !== undefined) identity.value = { session: initial, view }
}
