/** Semantic validation of a cluster object's spec. `apply` runs it on every write of an object. */

import type { ObjectSpec } from '../model/object.ts'
import { canonicalText } from '../primitives/canonical.ts'
import { isPlainVolume } from '../rules/workloads/volume-policies.ts'
import { checkLabels, checkName } from './names.ts'
import { checkNumber, type Problem, type Report } from './report.ts'
import { checkService } from './service.ts'
import { checkShare } from './share.ts'
import { checkServedSites } from './sites.ts'
import { checkVolumePolicy } from './volume-policy.ts'

/** The maximum length as JSON. Kubernetes and Docker accept 1 MiB of content, which grows by a third in base64. */
const OBJECT_LENGTH_MAX = 1.5 * 1024 * 1024
const DATA_KEY = /^(?!__proto__$)[A-Za-z0-9_.-]{1,253}$/
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/
/** The prefix of encrypted values: `TS1` in base64. */
const SEALED = 'VFMx'
const KIND = /^[a-z][a-z0-9-]{0,62}$/
/** Reserved kind names, which are already used as prefixes of object keys, event subjects or targets. */
const RESERVED_KINDS: ReadonlySet<string> = new Set([
  'service',
  'volume',
  'config',
  'stored',
  'workload',
  'pod',
  'node',
  'token',
  'cluster',
])

/** Returns all validation errors. An empty list means that the object is valid. */
export const validateObject = (spec: ObjectSpec): readonly Problem[] => {
  const problems: Problem[] = []
  const report: Report = (path, message) => problems.push({ path, message })
  const length = canonicalText(spec).length
  if (length > OBJECT_LENGTH_MAX)
    report('', `an object has at most ${OBJECT_LENGTH_MAX} characters as JSON, not ${length}`)
  if (problems.length > 0) return problems
  checkName(report, spec.name)
  checkLabels(report, 'labels', spec.labels ?? {})
  switch (spec.type) {
    case 'service':
      checkService(report, spec)
      break
    case 'volume':
      if (spec.movingTo !== undefined && (spec.node === null || spec.node === spec.movingTo || spec.shared))
        report('movingTo', 'only a volume that one other node has can be copied')
      if (spec.bytes !== undefined) checkNumber(report, 'bytes', spec.bytes, 1, Number.MAX_SAFE_INTEGER)
      if (spec.policy === undefined) break
      if (!isPlainVolume(spec))
        report('policy', 'a volume that is shared or has mount options can have neither backups nor replicas')
      checkVolumePolicy(report, 'policy', spec.policy)
      break
    case 'config':
      for (const [key, value] of Object.entries(spec.data)) {
        if (!DATA_KEY.test(key)) report('data', `"${key}" is not a file name of letters, digits, _ . and -`)
        if (!BASE64.test(value)) report('data', `the value of ${key} is not base64`)
        else if (spec.secret && !value.startsWith(SEALED))
          report('data', `the value of ${key} is not encrypted`)
      }
      break
    case 'stored':
      if (!KIND.test(spec.kind) || RESERVED_KINDS.has(spec.kind))
        report('kind', `"${spec.kind}" cannot be the kind of a stored object`)
      checkServedSites(report, spec.sites ?? [])
      if (spec.share !== undefined) checkShare(report, spec.share)
      break
  }
  return problems
}
