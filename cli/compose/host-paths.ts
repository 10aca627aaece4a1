/**
 * A config that records which nodes hold each writable host path of a project. Like the data, it outlives the project's
 * services.
 */
import { CONTENT_KEY } from '../../node/api/manifests/docker-flags.ts'
import { hasCode, invalid } from '../../node/diagnostics/errors.ts'
import type { Client } from '../client/client.ts'
import { decodeBase64, encodeBase64 } from './base64.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import type { ComposeConfig } from './read-compose.ts'

type HostPaths = Map<string, readonly string[]>

const nameIn = (project: string): string => `${project}/compose.host-paths`

/** The config has one line per path: the node names, then the path, as in `ash,birch /srv/notes`. */
const LINE = /^([\w.,-]+) (\/.*)$/

export const hostPathsConfig = (project: string, paths: HostPaths): ComposeConfig => {
  const lines = [...paths].map(([path, nodes]) => `${nodes.join(',')} ${path}\n`)
  return {
    name: nameIn(project),
    isSecret: false,
    data: { [CONTENT_KEY]: encodeBase64(lines.sort().join('')) },
    outlivesProject: true,
  }
}

/**
 * Fetches the recorded paths, omitting nodes that have left the cluster. Throws E_INVALID if the config is malformed.
 */
export const fetchHostPaths = async (
  project: string,
  { nodes }: ClusterFacts,
  client: Pick<Client, 'config'>,
): Promise<HostPaths> => {
  const name = nameIn(project)
  const config = await client.config('config', name).catch(thrown => {
    if (hasCode(thrown, 'E_NOT_FOUND')) return null
    throw thrown
  })
  const text = decodeBase64(config?.data?.[CONTENT_KEY] ?? '')
  const paths: HostPaths = new Map()
  for (const line of text.split('\n').filter(Boolean)) {
    const [, names, path] = LINE.exec(line) ?? []
    if (names === undefined || path === undefined)
      throw invalid({
        message: `the config ${name} has a line that is not "NODE PATH"`,
        try: `tutti config show ${name}`,
      })
    const members = names.split(',').filter(node => nodes?.some(other => other.name === node) ?? true)
    if (members.length > 0) paths.set(path, members)
  }
  return paths
}
