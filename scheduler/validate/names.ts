/** Validates the names and labels of workloads, objects, pods and nodes. */
import type { Labels } from '../model/meta.ts'
import { isWorkloadName } from '../names/namespace.ts'
import type { Problem, Report } from './report.ts'

/**
 * The maximum total length of a row's labels. Kubernetes has the same limit for annotations, and Docker has no limit.
 */
const LABELS_LENGTH_MAX = 256 * 1024
const NODE_LABEL_VALUE_LENGTH_MAX = 63
/** The syntax of the keys of node attributes and node labels. */
export const ATTRIBUTE = /^[A-Za-z0-9]([A-Za-z0-9_./-]{0,126}[A-Za-z0-9])?$/
/** The syntax of other label keys. It is permissive, because Docker accepts any string. */
export const LABEL_KEY = /^(?!__proto__$)[^\s\p{C}]{1,512}$/u

export const checkName = (report: Report, name: string): void => {
  if (isWorkloadName(name)) return
  report(
    'name',
    'a name has up to 253 letters, digits and _ . : @ -, and starts with a letter or digit; a namespace before it has up to 63 characters of a-z, 0-9, _ and -',
  )
}

/** Validates the name of a workload or object. */
export const validateName = (name: string): readonly Problem[] => {
  const problems: Problem[] = []
  checkName((path, message) => problems.push({ path, message }), name)
  return problems
}

export const checkLabels = (report: Report, path: string, labels: Labels): void => {
  let length = 0
  for (const [key, value] of Object.entries(labels)) {
    length += key.length + value.length
    if (!LABEL_KEY.test(key)) report(path, `"${key}" is not a valid label key`)
  }
  if (length > LABELS_LENGTH_MAX)
    report(path, `labels have at most ${LABELS_LENGTH_MAX} characters together, not ${length}`)
}

/** Validates the key and value of a node label or a taint. */
export const checkNodeLabel = (report: Report, path: string, key: string, value: string): void => {
  if (!ATTRIBUTE.test(key)) report(path, `"${key}" is not a valid label key`)
  if (value.length > NODE_LABEL_VALUE_LENGTH_MAX)
    report(path, `the value of ${key} has more than ${NODE_LABEL_VALUE_LENGTH_MAX} characters`)
}
