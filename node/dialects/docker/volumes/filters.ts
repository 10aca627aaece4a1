/** The filters of `docker volume ls` and `docker volume prune`. */
import { isAnonymousVolume, type State } from '../../../../scheduler/index.ts'
import { requireNode } from '../../../api/requests/names.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import {
  ageAndLabels,
  type FilterTable,
  filterBy,
  flagIn,
  hasLabels,
  readFilters,
  withAnyValue,
} from '../protocol/filters.ts'
import { type DockerVolume, usersOfVolumes } from './volumes.ts'

type Matches = (volume: DockerVolume) => boolean

const FILTERS: FilterTable<DockerVolume, State> = {
  dangling: (values, state) => {
    const users = usersOfVolumes(state)
    const isDangling = flagIn(new Map([['dangling', values]]), 'dangling')
    return ({ name }) => isDangling === !users.has(name)
  },
  ...withAnyValue<DockerVolume>({
    driver: (_, values) => values.includes('local'),
    label: ({ labels }, values) => hasLabels(labels, values),
    name: ({ name }, values) => values.some(text => name.includes(text)),
  }),
  // This filter comes from classic Swarm.
  node: (values, state) => {
    const nodes: readonly (string | null)[] = values.map(name => requireNode(state, name).id)
    return ({ node }) => nodes.includes(node)
  },
}

export const volumeFilter = (request: Pick<ApiRequest, 'query'>, state: State): Matches =>
  filterBy(readFilters(request, Object.keys(FILTERS)), FILTERS, state)

/** Selects the anonymous volumes that no container mounts. `isAll` includes named volumes. */
export const pruneFilter = (request: Pick<ApiRequest, 'query'>, state: State, isAll: boolean): Matches => {
  const users = usersOfVolumes(state)
  const filters = readFilters(request, ['label', 'label!', 'all'])
  const matches = ageAndLabels(filters, 0)
  const withNamed = isAll || flagIn(filters, 'all') === true
  return ({ name, labels, isMade, createdAtMs }) =>
    isMade && !users.has(name) && (withNamed || isAnonymousVolume(name)) && matches(labels, createdAtMs)
}
