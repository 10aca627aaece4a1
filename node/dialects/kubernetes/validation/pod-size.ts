/** A limit on the size of pod specs that is checked before their translation, the most costly work of this API. */
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { measureJson } from '../../../api/requests/body-limits.ts'
import { badRequest } from '../core/errors.ts'

/** About 3,000 environment variables. */
const POD_VALUES_MAX = 10_000

/** Where pods, their controllers and CronJobs have it. */
const PLACES = [['spec'], ['spec', 'template', 'spec'], ['spec', 'jobTemplate', 'spec', 'template', 'spec']]

const countValues = (object: JsonMap | null): number =>
  PLACES.map(path => mapOf(object, ...path))
    .filter(spec => spec.containers !== undefined || spec.initContainers !== undefined)
    .reduce((sum, spec) => sum + measureJson(JSON.stringify(spec)).values, 0)

/** Throws 400. `before`: the stored object, which may keep its size. */
export const checkPodSize = (object: JsonMap, before: JsonMap | null = null): void => {
  const values = countValues(object)
  if (values > POD_VALUES_MAX && values > countValues(before))
    throw badRequest(
      `the pod spec has ${values} values, and at most ${POD_VALUES_MAX} are allowed; try: move the data into a ConfigMap`,
    )
}
