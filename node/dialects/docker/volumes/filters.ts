/** The filters of `docker volume ls` and `docker volume prune`. */
import { isUnnamedVolume, type State } from '../../../../scheduler/index.ts'
import { requireNode } from '../../../api/requests/names.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import {
  ageAndLabels,
  type FilterTable,
  filterBy,
  filtersOf,
  flagIn,
  hasLabels,
  withAnyValue,
} from '../filters.ts'
import { type DockerVolume, usersOfVolumes } from './volumes.ts'

type Matches = (volume: DockerVolume) => boolean

const FILTERS: FilterTable<DockerVolume, State> = {
  dangling: (values, state) => {
    const users = usersOfVolumes(state)
    const isWanted = flagIn(new Map([['dangling', values]]), 'dangling')
    return ({ name }) => isWanted === !users.has(name)
  },
  ...withAnyValue<DockerVolume>({
    driver: (_, values) => values.includes('local'),
    label: ({ labels }, values) => hasLabels(labels, values),
    name: ({ name }, values) => values.some(text => name.includes(text)),
  }),
  // As in the classic Swarm.
  node: (values, state) => {
    const nodes: readonly (string | null)[] = values.map(name => requireNode(state, name).id)
    return ({ node }) => nodes.includes(node)
  },
}

export const volumeFilter = (request: Pick<ApiRequest, 'query'>, state: State): Matches =>
  filterBy(filtersOf(request, Object.keys(FILTERS)), FILTERS, state)

/** Those that no container mounts. `isAll`: also those with a name. */
export const pruneFilter = (request: Pick<ApiRequest, 'query'>, state: State, isAll: boolean): Matches => {
  const users = usersOfVolumes(state)
  const filters = filtersOf(request, ['label', 'label!', 'all'])
  const isMeant = ageAndLabels(filters, 0)
  const takesNamed = isAll || flagIn(filters, 'all') === true
  return ({ name, labels, isMade, createdAtMs }) =>
    isMade && !users.has(name) && (takesNamed || isUnnamedVolume(name)) && isMeant(labels, createdAtMs)
}
