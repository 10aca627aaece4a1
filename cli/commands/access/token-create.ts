/** `tutti token create`: creates a token, and prints the command that uses it. The secret is shown only once. */
import type { TokenCreated } from '../../../node/dialects/native/schema/access.ts'
import type { Grant } from '../../../scheduler/index.ts'
import { type Command, type CommandContext, type Flags, option, usage } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { print } from '../../output/list.ts'
import { span } from '../../output/time.ts'

const parseUses = (flags: Flags): number | null | undefined => {
  const text = flags.text('uses')
  if (text === null) return undefined
  return text === 'any' ? null : (flags.whole('uses', 1) ?? undefined)
}

const show = async (created: TokenCreated, kind: 'join' | 'api', session: CommandContext): Promise<void> => {
  const token = escapeLine(created.token)
  if (session.format === 'name') return session.terminal.write(`${token}\n`)
  if (session.format !== 'table' && session.format !== 'wide')
    return print({ items: [created], columns: [], name: each => each.id, empty: '' }, session)
  const left = Date.parse(created.expiresAt) - Date.now()
  const valid = Number.isNaN(left) ? '' : ` (valid for ${span(left)})`
  if (kind === 'join') {
    session.terminal.note(`Add a node${valid}:\n`)
    const name = session.ownName
    await session.terminal.write(
      `  TUTTI_TOKEN=${token} ${name} start --join ${escapeLine(created.joinAddress)}\n`,
    )
    session.terminal.note(
      `As a systemd service, which asks for the token: sudo ${name} setup --join ${escapeLine(created.joinAddress)}\n`,
    )
  } else {
    session.terminal.note(
      `API token ${escapeLine(created.id)}${valid}, for tutti login, or as TUTTI_TOKEN:\n`,
    )
    await session.terminal.write(`${token}\n`)
  }
}

const PERMISSIONS = ['exec', 'copy', 'secrets', 'chaos', 'host-mounts'] as const satisfies readonly Grant[]

export const command: Command = {
  options: [
    option('--kind <kind>', 'join adds a node, api gives access to the API', { choices: ['join', 'api'] }),
    option('--role <role>', 'role of an api token', { choices: ['viewer', 'operator', 'admin'] }),
    option('--name <name>', 'name shown in lists and in the audit trail'),
    option('--namespace <name>', 'restrict an api token to a namespace'),
    option('--allow <permission>', 'grant an operator an extra permission', {
      choices: PERMISSIONS,
      isRepeatable: true,
    }),
    option('--uses <count>', 'number of nodes that can join with it, or any'),
    option('--ttl <duration>', 'token lifetime, such as 1h or 7d'),
    option('--label <pair>', 'KEY=VALUE label for nodes that join with it', { isRepeatable: true }),
  ],
  examples: [
    'tutti token create --uses 5 --ttl 24h --label zone=eu',
    'tutti token create --role viewer --ttl 8h --name ci',
    'tutti token create --role operator --namespace prod --allow exec --name deploy',
    'tutti token create -q > /run/token',
  ],
  async run({ flags }, session) {
    const namespace = flags.text('namespace')
    const grants = flags.list('allow') as readonly Grant[]
    const isApi = flags.text('role') !== null || namespace !== null || grants.length > 0
    const kind = flags.text('kind') ?? (isApi ? 'api' : 'join')
    if (kind === 'join' && isApi)
      throw usage('--role, --namespace and --allow apply only to api tokens', {
        why: 'a join token adds a node, and gives no access to the API',
        try: 'tutti token create --role viewer',
      })
    const name = flags.text('name')
    const role = flags.text('role') as 'viewer' | 'operator' | 'admin' | null
    const uses = parseUses(flags)
    const ttlMs = flags.duration('ttl')
    const labels = flags.pairs('label')
    const created = await session.client.createToken({
      kind: kind === 'api' ? 'api' : 'join',
      ...(name === null ? {} : { name }),
      ...(namespace === null ? {} : { namespace }),
      ...(grants.length === 0 ? {} : { grants }),
      ...(role === null ? {} : { role }),
      ...(uses === undefined ? {} : { uses }),
      ...(ttlMs === null ? {} : { ttlMs }),
      ...(Object.keys(labels).length === 0 ? {} : { labels }),
    })
    await show(created, kind === 'api' ? 'api' : 'join', session)
  },
}
