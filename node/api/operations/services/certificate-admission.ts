/**
 * Admission of certificate-related secrets, for every API: uploaded TLS key pairs, DNS providers for ACME, and the ACME
 * external account binding.
 */
import {
  type Config,
  type ConfigKind,
  type ConfigRow,
  type State,
  sitesOf,
} from '../../../../scheduler/index.ts'
import {
  APPROVAL_KIND,
  computeApproval,
  isApproved,
  isDnsProviderName,
  parseDnsSettings,
} from '../../../acme/dns/providers.ts'
import { coversHost, findDefect, formatWrongHost, parseValues } from '../../../acme/key-pair.ts'
import { secretNameOf } from '../../../acme/names.ts'
import { EXTERNAL_ACCOUNT, validateExternalAccount } from '../../../acme/settings.ts'
import { conflict, invalid } from '../../../diagnostics/errors.ts'
import { checkCaller } from '../../requests/access.ts'
import { ADMIN, type Call, type OperationDeps, submit } from '../operation.ts'

type Values = ReadonlyMap<string, Uint8Array>

type ConfigWrite = {
  readonly name: string
  readonly kind: ConfigKind
  /** The stored row, or null if the config is new. */
  readonly row: ConfigRow | null
  /** All values after the write. */
  readonly values: Values
  /** True if some values are retained from the stored row rather than sent by the caller. */
  readonly keepsValues: boolean
  /**
   * True for Kubernetes clients. That API stores any bytes as a key pair, and Helm charts rely on this for
   * placeholders.
   */
  readonly allowsPlaceholder: boolean
}

/** Bounds the parsing time. A chain of ten certificates with large RSA keys is half this size. */
const PEM_BYTES_MAX = 64 * 1024
const PAIR = ['tls.crt', 'tls.key']
const HELP = 'tutti help certificates'

/** Throws E_FORBIDDEN. */
export const checkDnsProviderAccess = ({ caller }: Call, name: string): void => {
  if (isDnsProviderName(name))
    checkCaller(caller, `change ${name}, a DNS provider, which can run a command on a node`, ADMIN)
}

/** Throws E_INVALID or E_CONFLICT. */
export const admitCertificateSecret = async (
  deps: Pick<OperationDeps, 'vault' | 'clock'>,
  state: State,
  write: ConfigWrite,
): Promise<void> => {
  const { name, kind, values, keepsValues } = write
  const isProvider = isDnsProviderName(name)
  if (!isProvider && name !== EXTERNAL_ACCOUNT) return admitKeyPair(deps, state, write)
  if (kind !== 'secret')
    throw invalid({
      message: `${name} holds keys, so it must be a secret`,
      try: `tutti secret create ${name}`,
    })
  if (isProvider && keepsValues && !isApproved(state, name))
    throw conflict({
      message: `${name} has values that no admin has approved`,
      why: 'an earlier version of Tutti has written them, or a write was interrupted',
      try: `tutti secret rm ${name}, and create it again`,
    })
  const result = isProvider ? parseDnsSettings(values) : validateExternalAccount(values)
  if (typeof result === 'string')
    throw invalid({ message: `the secret ${name} is invalid: ${result}`, try: HELP })
}

/**
 * Records the admin's approval after a write that `checkDnsProviderAccess` has allowed. `data` is the data as it was
 * stored.
 */
export const approveDnsProvider = async (
  deps: Pick<OperationDeps, 'gateway'>,
  call: Call,
  name: string,
  data: Config['data'],
): Promise<void> => {
  if (!isDnsProviderName(name)) return
  await submit(
    deps,
    { ...call, requestId: `${call.requestId}.approval` },
    {
      type: 'object/Put',
      spec: { type: 'stored', kind: APPROVAL_KIND.name, name },
      manifest: { dialect: APPROVAL_KIND.dialect, text: JSON.stringify(computeApproval(data)) },
      owner: `config/${name}`,
      checkIndex: null,
    },
  )
}

const admitKeyPair = async (
  { vault, clock }: Pick<OperationDeps, 'vault' | 'clock'>,
  state: State,
  { name, kind, row, values, allowsPlaceholder }: ConfigWrite,
): Promise<void> => {
  if (!PAIR.every(key => values.has(key))) return
  const before: Values = row === null ? new Map() : await vault.open(row.spec).catch(() => new Map())
  const isUnchanged = (key: string): boolean =>
    before.has(key) && Buffer.compare(before.get(key)!, values.get(key)!) === 0
  // An unchanged key pair is not validated, so it can be applied again and its labels and other values can change.
  if (PAIR.every(isUnchanged)) return
  const hosts = sitesOf(state)
    .filter(
      ({ host, certificate, https }) =>
        https !== 'off' && (certificate === `config/${name}` || secretNameOf(host) === name),
    )
    .map(({ host }) => host)
  const isEmpty = PAIR.every(key => values.get(key)?.length === 0)
  if (hosts.length === 0 && (allowsPlaceholder || kind !== 'secret')) return
  if (allowsPlaceholder && isEmpty && row === null) return
  const problem = findProblem(values, before, hosts, clock.wallMs())
  if (problem === null) return
  throw invalid({
    message: `the ${kind} ${name} has no valid key pair: ${problem}`,
    why: 'clients could not connect to a site with it, so Tutti has changed nothing',
    try:
      hosts.length === 0
        ? 'write a valid tls.crt and tls.key in one command; if they are not for a site, give them other names'
        : 'write a valid tls.crt and tls.key in one command',
  })
}

const findProblem = (
  values: Values,
  before: Values,
  hosts: readonly string[],
  nowMs: number,
): string | null => {
  const large = PAIR.find(key => (values.get(key)?.length ?? 0) > PEM_BYTES_MAX)
  if (large !== undefined) return `${large} has more than ${PEM_BYTES_MAX / 1024} KiB`
  const pair = parseValues(values)
  if (typeof pair === 'string') return pair
  const uncovered = [...new Set(hosts)].filter(host => !coversHost(pair, host))
  if (uncovered.length === 0) return findDefect(pair, nowMs)
  // A site that the certificate has never covered must not block its renewal for the other sites.
  const previous = parseValues(before)
  const coversNone = hosts.every(host => !coversHost(pair, host))
  const lost = uncovered.find(host =>
    typeof previous === 'string' ? coversNone : coversHost(previous, host),
  )
  return lost === undefined ? findDefect(pair, nowMs) : formatWrongHost(pair, lost)
}
