/** The Configs and Secrets pages. The API never returns the value of a secret. */
import type { ConfigView } from '../../../../node/dialects/native/schema/configs.ts'
import { day } from '../../../output/time.ts'
import type { Column } from '../../parts/table.tsx'
import { linkTo } from '../../route.ts'
import { ListPage } from './list-page.tsx'

/** A config that holds a folder can have hundreds of keys. */
const KEYS_MAX = 6

const formatKeys = (keys: readonly string[]): string =>
  `${keys.slice(0, KEYS_MAX).join(', ')}${keys.length > KEYS_MAX ? ` and ${keys.length - KEYS_MAX} more` : ''}`

const columns: readonly Column<ConfigView>[] = [
  { title: 'Keys', cell: ({ keys }) => <span class="text">{formatKeys(keys)}</span> },
  { title: 'Version', cell: ({ version }) => version, isNumber: true },
  { title: 'Immutable', cell: ({ immutable }) => immutable && 'yes' },
  {
    title: 'Changed',
    cell: ({ modifiedAt }) => modifiedAt && <time dateTime={modifiedAt}>{day(modifiedAt)}</time>,
  },
]

export const Configs = () => (
  <ListPage<ConfigView>
    title="Configs"
    path="configs"
    intro="Files and environment variables for pods. Viewers can read their values."
    empty={
      <>
        No config yet. Create one: <code>tutti config create nginx --from-file nginx.conf</code>
      </>
    }
    usersOf={({ usedBy }) => usedBy}
    columns={[
      { title: 'Config', cell: ({ name }) => <a href={linkTo(['configs', name])}>{name}</a> },
      ...columns,
    ]}
  />
)

export const Secrets = () => (
  <ListPage<ConfigView>
    title="Secrets"
    path="secrets"
    intro="Secrets are stored encrypted. Their values are never sent to the dashboard."
    empty={
      <>
        No secret yet. Create one: <code>tutti secret create db --from-file password</code>
      </>
    }
    usersOf={({ usedBy }) => usedBy}
    columns={[{ title: 'Secret', cell: ({ name }) => <span class="text">{name}</span> }, ...columns]}
  />
)
