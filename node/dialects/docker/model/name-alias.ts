/**
 * A slash-free alias for containers in namespaces: `prod~web.2` for `prod/web.2`. After version 29.3, the docker CLI
 * treats any name with a slash as a legacy link and hides it, so `docker ps` would show no name.
 */

/** No workload name contains a tilde, and it has no special meaning inside a word in shells, URLs or `docker cp`. */
const SEPARATOR = '~'
const DOCKER_COMMAND = /^Docker-Client\/(\d+)\.(\d+)/

/** Earlier versions must not get the alias, because they would show it in place of the real name. */
export const hidesNamesWithSlash = (userAgent = ''): boolean => {
  const [, major = 0, minor = 0] = DOCKER_COMMAND.exec(userAgent)?.map(Number) ?? []
  return major > 29 || (major === 29 && minor > 3)
}

/** Each name in a row begins with a slash, and the first name is the container's own. */
export const withNameAlias = <Row extends { readonly Names: readonly string[] }>(row: Row): Row => {
  const name = row.Names[0]?.slice(1) ?? ''
  return name.includes('/') ? { ...row, Names: [...row.Names, `/${name.replace('/', SEPARATOR)}`] } : row
}

export const resolveNameAlias = (name: string): string => name.replace(SEPARATOR, '/')
