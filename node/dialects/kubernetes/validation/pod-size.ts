/**
 * Limits the size of pod specs. The check runs before their translation, which is the most expensive work of this API.
 */
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { measureJson } from '../../../api/requests/body-limits.ts'
import { badRequest } from '../core/errors.ts'

/** The limit on JSON values in a pod spec: about 3,000 environment variables. */
const POD_VALUES_MAX = 10_000

/** The paths of the pod spec in a Pod, in a controller and in a CronJob. */
const PATHS = [['spec'], ['spec', 'template', 'spec'], ['spec', 'jobTemplate', 'spec', 'template', 'spec']]

const countValues = (object: JsonMap | null): number =>
  PATHS.map(path => mapOf(object, ...path))
    .filter(spec => spec.containers !== undefined || spec.initContainers !== undefined)
    .reduce((sum, spec) => sum + measureJson(JSON.stringify(spec)).values, 0)

/** Throws 400. `before` is the stored object. If that is already over the limit, an update may keep its size. */
export const checkPodSize = (object: JsonMap, before: JsonMap | null = null): void => {
  const values = countValues(object)
  if (values > POD_VALUES_MAX && values > countValues(before))
    throw badRequest(
      `the pod spec has ${values} values, and at most ${POD_VALUES_MAX} are allowed; try: move the data into a ConfigMap`,
    )
}
