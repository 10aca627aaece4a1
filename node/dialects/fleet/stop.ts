/**
 * Stops a unit without translating it again, so that a stored unit can be stopped even if this version rejects its
 * directives.
 */
import type { Workload } from '../../../scheduler/index.ts'
import type { DialectDeps } from '../../api/dialect.ts'
import { type JsonMap, mapOf } from '../../api/manifests/json.ts'
import { renderDocument } from '../../api/manifests/shared-workload.ts'
import type { ApiRequest } from '../../api/requests/request.ts'
import { UNCHANGED_UNITS, UNITS } from './units/translation.ts'

/** `changes` has fields to set in the stored document. */
export const stopUnit = async (
  { operations }: DialectDeps,
  request: ApiRequest,
  workload: Workload,
  changes: JsonMap = {},
): Promise<void> => {
  const text = workload.manifests?.[UNITS.name]
  await operations.workloads.applyDocument.run(request, {
    name: workload.spec.name,
    document: {
      ...mapOf(text === undefined ? renderDocument(UNITS, workload) : JSON.parse(text)),
      ...changes,
    },
    translation: UNCHANGED_UNITS,
    lock: null,
    stopped: true,
  })
}
