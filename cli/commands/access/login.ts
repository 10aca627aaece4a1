/** `tutti login`: proves that a node belongs to the token's cluster, then keeps both as a context. */
import { Failure } from '../../../node/diagnostics/errors.ts'
import { parseToken } from '../../../node/membership/token.ts'
import { textOf } from '../../../node/transport/host-port.ts'
import { isLoopback } from '../../../scheduler/rules/network/ranges.ts'
import { clientFor } from '../../client/client-for.ts'
import {
  CONTEXT_NAME,
  type Context,
  contextsPath,
  readContexts,
  writeContexts,
} from '../../client/context-file.ts'
import { type Address, isNotTls, parseAddress, reasonOf } from '../../client/http.ts'
import { type Call, type Command, type CommandContext, option, usage } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { readSecret } from '../../settings.ts'

const TOKEN_BYTES_MAX = 4096

const tokenOf = async ({ flags }: Call, session: CommandContext): Promise<string> => {
  const said = flags.text('token') ?? session.settings.token
  if (said !== null && said !== '-') return readSecret(said)
  const isAsked = said === null && session.terminal.isInputTTY
  const text = isAsked
    ? await session.terminal.ask('token (not shown): ', session.signal, { isHidden: true })
    : await session.terminal.readAll(TOKEN_BYTES_MAX)
  if (text !== null && text.trim() !== '') return text.trim()
  throw usage('there is no token', {
    why: 'it is read from --token file:PATH, TUTTI_TOKEN, standard input, or asked for on a terminal',
    try: 'on a node: tutti token create --role operator --name me',
  })
}

const remoteOf = (text: string): Exclude<Address, { type: 'unix' }> => {
  // What is typed without a scheme is meant to be safe.
  const address = parseAddress(/^[a-z+]+:\/\/|^unix:|^\//.test(text) ? text : `https://${text}`)
  if (address.type === 'unix')
    throw usage('a unix socket needs no login', {
      why: 'every user who can open it is the local admin',
      try: `tutti status --connect ${text}`,
    })
  if (address.type === 'http' && !isLoopback(address.host))
    throw usage(`${text} would carry the token in the clear`, {
      why: 'without TLS, only loopback addresses are allowed',
      try: `tutti login https://${textOf(address)}`,
    })
  return address
}

const shown = (address: Exclude<Address, { type: 'unix' }>): string => `${address.type}://${textOf(address)}`

/** The authority of the cluster that the token pins; the user may insist on a certain one. */
const authorityOf = async (
  address: Exclude<Address, { type: 'unix' }>,
  token: string,
  { call, session }: { readonly call: Call; readonly session: CommandContext },
): Promise<string | null> => {
  const { pin } = parseToken(token)
  const expected = call.flags.text('fingerprint')
  if (expected !== null && expected !== pin)
    throw usage(`the token belongs to the cluster ${pin}, not to ${expected}`, {
      why: 'a token pins the key of its cluster, and nothing else is trusted',
      try: 'take a token of that cluster: tutti token create --role viewer',
    })
  if (address.type === 'http') return null
  const { fetchAuthority } = await import('../../client/trust.ts')
  try {
    return await fetchAuthority(address, pin, session.signal)
  } catch (thrown) {
    throw thrown instanceof Failure || session.signal.aborted ? thrown : unreachable(address, thrown)
  }
}

/** Nodes of an older version speak only plain HTTP on loopback. */
const unreachable = (address: Exclude<Address, { type: 'unix' }>, thrown: unknown): Failure =>
  new Failure('E_UNREACHABLE', {
    message: `no node answers on ${shown(address)}`,
    why: reasonOf(thrown, shown(address)),
    try:
      isLoopback(address.host) && isNotTls(thrown)
        ? `tutti login http://${textOf(address)}`
        : 'tutti start --api 0.0.0.0:7700    on that node, which opens its API to other machines, over TLS',
  })

export const command: Command = {
  arguments: [{ name: 'address', description: 'https://HOST:PORT of a node', count: 'one' }],
  options: [
    option('--token <token>', 'file:PATH, or - for standard input (or TUTTI_TOKEN)'),
    option('--name <name>', 'name of the context; default: the cluster’s name'),
    option('--fingerprint <key>', 'require this cluster key, as tutti start shows it'),
  ],
  examples: [
    'tutti login https://10.0.0.11:7700',
    'tutti login https://10.0.0.11:7700 --token file:/run/token --name prod',
  ],
  async run(call, session) {
    const address = remoteOf(call.args[0] ?? '')
    const wanted = call.flags.text('name')
    if (wanted !== null && !CONTEXT_NAME.test(wanted))
      throw usage(`${wanted} is not a name for a context`, {
        why: 'letters, digits, dots, dashes and underscores',
      })
    const token = await tokenOf(call, session)
    const authority = await authorityOf(address, token, { call, session })
    const settings = { ...session.settings, connect: [shown(address)], token, authority }
    const who = await clientFor(settings, { node: null, signal: session.signal }).whoami()
    const name = wanted ?? who.cluster
    const path = contextsPath(session.settings.environment)
    const before = readContexts(path)
    const context: Context = { name, addresses: [shown(address)], token, authority, cluster: who.cluster }
    const others = before.contexts.filter(other => other.name !== name)
    writeContexts(path, { current: name, contexts: [...others, context] })
    const where = who.namespace === null ? '' : ` in namespace ${who.namespace}`
    session.terminal.note(
      `${session.errorStyle.done} logged in to "${escapeLine(who.cluster)}" as ${escapeLine(who.role + where)} · context ${escapeLine(name)} is in use\n`,
    )
  },
}
