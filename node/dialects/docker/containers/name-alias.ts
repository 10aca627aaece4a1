/**
 * A second name without a slash for containers in namespaces: `prod~web.2` for `prod/web.2`. The docker command of versions after 29.3 takes
 * every name with a slash for a legacy link and hides it, so `docker ps` would show no name at all.
 */
import type { ContainerSummary } from './view-list.ts'

/** No workload name contains it, and neither shells nor URLs nor `docker cp` give it a meaning inside a word. */
const SEPARATOR = '~'
const DOCKER_COMMAND = /^Docker-Client\/(\d+)\.(\d+)/

/** Earlier versions must not get the alias, because they would show it in place of the real name. */
export const hidesNamesWithSlash = (userAgent = ''): boolean => {
  const [, major = 0, minor = 0] = DOCKER_COMMAND.exec(userAgent)?.map(Number) ?? []
  return major > 29 || (major === 29 && minor > 3)
}

/** Each name in a row begins with a slash, and the first name is the container's own. */
export const withNameAlias = <Row extends Pick<ContainerSummary, 'Names'>>(row: Row): Row => {
  const name = row.Names[0]?.slice(1) ?? ''
  return name.includes('/') ? { ...row, Names: [...row.Names, `/${name.replace('/', SEPARATOR)}`] } : row
}

export const resolveNameAlias = (name: string): string => name.replace(SEPARATOR, '/')
