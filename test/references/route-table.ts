/** The table of routes, which is the last section of api.md. */
import type { Endpoint, NativeApi } from './endpoints.ts'
import { code, table } from './markdown.ts'

const HEADING = '\n## Routes\n'

/** Replaces the page's last section. */
export const withRouteTable = (text: string, { groups }: NativeApi): string => {
  const blocks = [
    'All paths are below `/tutti/v1`. Each route requires at least the listed [role](../operations/access.md), and any permission after it. Tokens that are bound to a\n' +
      'namespace cannot use cluster-wide routes. `npm run docs` generates this section from the code.',
    ...groups.flatMap(({ description = '', endpoints }) => [
      description,
      table(['route', 'purpose', 'access'], endpoints.map(formatRoute)),
    ]),
  ]
  return `${text.split(HEADING)[0]}${HEADING}\n${blocks.join('\n\n')}\n`
}

const formatRoute = ({ method, path, summary, upgrade, access }: Endpoint): readonly string[] => [
  code(`${method} ${path}`),
  upgrade === undefined ? summary : `${summary} (upgrade: ${code(upgrade)})`,
  [access.role, access.grant && code(access.grant), access.scope === 'cluster' && 'cluster-wide']
    .filter(part => part)
    .join(', '),
]
