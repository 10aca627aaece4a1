/** What tasks of frameworks are called in Tutti. Pure. */
import { createHash } from 'node:crypto'
import { inNamespace, isWorkloadName } from '../../../../scheduler/index.ts'

const CONTAINER = /^[a-z][a-z0-9-]{0,62}$/
/** Leaves room for the hash. */
const TASK_LENGTH_MAX = 200
const CONTAINER_LENGTH_MAX = 50

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 8)

const wordOf = (text: string, others: RegExp, lengthMax: number): string =>
  text
    .replace(others, '-')
    .slice(0, lengthMax)
    .replace(/^-+|-+$/g, '') || 'task'

/** `FRAMEWORK/TASK`. A name that ends with a dot and a number would be that of a pod. */
export const workloadOfTask = (framework: string, id: string): string => {
  const name = inNamespace(framework, id)
  if (!id.includes('/') && isWorkloadName(name) && !/\.\d+$/.test(id)) return name
  return inNamespace(framework, `${wordOf(id, /[^A-Za-z0-9_-]+/g, TASK_LENGTH_MAX)}-${hashOf(id)}`)
}

export const containerOfTask = (id: string): string => {
  if (CONTAINER.test(id)) return id
  const word = wordOf(id.toLowerCase(), /[^a-z0-9]+/g, CONTAINER_LENGTH_MAX)
  return `${/^[a-z]/.test(word) ? '' : 'task-'}${word}-${hashOf(id)}`
}
