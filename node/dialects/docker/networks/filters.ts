/** The filters of `docker network ls` and `docker network prune`. */
import type { State } from '../../../../scheduler/index.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { allContainers } from '../model/containers.ts'
import {
  ageAndLabels,
  type FilterTable,
  filterBy,
  flagIn,
  hasLabels,
  isPrefix,
  readFilters,
  withAnyValue,
} from '../protocol/filters.ts'
import { isConnected, membershipsOf } from './endpoints.ts'
import { unescapeName } from './names.ts'
import { type DockerNetwork, isPredefined } from './networks.ts'

type Matches = (network: DockerNetwork) => boolean

/** Returns the names of the networks that have a running container. */
const usedNetworks = (state: State): ReadonlySet<string> =>
  new Set(
    allContainers(state)
      .filter(isConnected)
      .flatMap(container => [...membershipsOf(state, container).keys()]),
  )

const FILTERS: FilterTable<DockerNetwork, State> = {
  /** Predefined networks are never dangling. */
  dangling: (values, state) => {
    const used = usedNetworks(state)
    const isDangling = flagIn(new Map([['dangling', values]]), 'dangling')
    return ({ name }) => isDangling === (!isPredefined(name) && !used.has(name))
  },
  ...withAnyValue<DockerNetwork>({
    driver: ({ driver }, values) => values.includes(driver),
    id: ({ id }, values) => isPrefix(id, values),
    label: ({ labels }, values) => hasLabels(labels, values),
    name: ({ name }, values) => values.some(text => unescapeName(name).includes(text)),
    scope: ({ scope }, values) => values.includes(scope),
  }),
  type: values => {
    const unknown = values.find(value => value !== 'builtin' && value !== 'custom')
    if (unknown !== undefined) throw invalid(`invalid filter: 'type'='${unknown}'`)
    return ({ name }) => values.includes(isPredefined(name) ? 'builtin' : 'custom')
  },
}

export const networkFilter = (request: Pick<ApiRequest, 'query'>, state: State): Matches =>
  filterBy(readFilters(request, Object.keys(FILTERS)), FILTERS, state)

/** Selects the client-created networks that have no running container and match the age and label filters. */
export const pruneFilter = (request: Pick<ApiRequest, 'query'>, state: State, nowMs: number): Matches => {
  const used = usedNetworks(state)
  const matches = ageAndLabels(readFilters(request, ['label', 'label!', 'until']), nowMs)
  return ({ name, source, labels, createdAtMs }) =>
    source === 'made' && !used.has(name) && matches(labels, createdAtMs)
}
