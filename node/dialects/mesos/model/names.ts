/** Maps Mesos task ids to Tutti's workload and container names. Pure. */
import { createHash } from 'node:crypto'
import { inNamespace, isWorkloadName } from '../../../../scheduler/index.ts'

const CONTAINER = /^[a-z][a-z0-9-]{0,62}$/
/** The length limits leave space for the hash suffix. */
const TASK_LENGTH_MAX = 200
const CONTAINER_LENGTH_MAX = 50

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 8)

const slugify = (text: string, others: RegExp, lengthMax: number): string =>
  text
    .replace(others, '-')
    .slice(0, lengthMax)
    .replace(/^-+|-+$/g, '') || 'task'

/**
 * Returns `FRAMEWORK/TASK`. An id that is not a valid name is sanitized and gets a hash suffix. So does an id that ends
 * in a dot and a number, which would look like a pod name.
 */
export const workloadOfTask = (framework: string, id: string): string => {
  const name = inNamespace(framework, id)
  if (!id.includes('/') && isWorkloadName(name) && !/\.\d+$/.test(id)) return name
  return inNamespace(framework, `${slugify(id, /[^A-Za-z0-9_-]+/g, TASK_LENGTH_MAX)}-${hashOf(id)}`)
}

export const containerOfTask = (id: string): string => {
  if (CONTAINER.test(id)) return id
  const slug = slugify(id.toLowerCase(), /[^a-z0-9]+/g, CONTAINER_LENGTH_MAX)
  return `${/^[a-z]/.test(slug) ? '' : 'task-'}${slug}-${hashOf(id)}`
}
