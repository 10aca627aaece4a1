/**
 * Operations on configs and secrets, which supply files and environment variables to containers. A secret's values are
 * encrypted here, before they enter the Raft log, and no result contains them, even encrypted.
 */
import {
  CONFIG_KIND,
  type Config,
  type ConfigKind,
  type ConfigRow,
  configKind,
  isSame,
  type Manifest,
  namespaceOf,
  protocolLevel,
  type State,
  usersOfConfig,
} from '../../../scheduler/index.ts'
import { recoveryKeyStateOf } from '../../backups/records.ts'
import { sealRecoveryKey } from '../../backups/sealing.ts'
import { conflict, type Failure, hasCode, invalid, notFound } from '../../diagnostics/errors.ts'
import type { NamedConfig } from '../../secrets/vault.ts'
import { nearest } from '../manifests/nearest.ts'
import { isOwn, ownName } from '../requests/access.ts'
import { authorOf } from '../requests/request.ts'
import {
  ADMIN,
  type Call,
  OPERATOR,
  type OperationDeps,
  operation,
  readForWrite,
  VIEWER,
  type Written,
  writeOf,
} from './operation.ts'
import {
  admitCertificateSecret,
  approveDnsProvider,
  checkDnsProviderAccess,
} from './services/certificate-admission.ts'
import { checkClusterConfig, isConfigHiddenFrom } from './tenancy/cluster-configs.ts'
import { checkConsumers } from './tenancy/privileges.ts'

export type ConfigChange = {
  readonly name: string
  /** The new values, by key. */
  readonly data: Readonly<Record<string, Uint8Array>>
  /** If true, the config must not exist yet. */
  readonly isNew: boolean
  /** If true, keys that are not in `data` are removed. */
  readonly replacesAll: boolean
  readonly removedKeys: readonly string[]
  /** The earlier version whose data the change starts from. Null starts from the current data. */
  readonly version: number | null
  /** Null leaves the labels unchanged. */
  readonly labels: Readonly<Record<string, string>> | null
  readonly isImmutable: boolean
  /** If set, the values in `data` must equal the stored ones, or the write throws E_INVALID. */
  readonly keepsData?: true
  /** An optimistic lock: the write is rejected if the row was modified after this index. */
  readonly lock?: number
  /** The client's original document, if it has one. */
  readonly manifest?: Manifest
}

export type ConfigWritten = Written & {
  readonly name: string
  readonly isNew: boolean
  /** The workloads whose pods this change replaces. */
  readonly replaced: readonly string[]
}

type Named = { readonly name: string }

/**
 * With `whenUnused`, removal is deferred until no workload uses the config. Without it, removing a config in use is
 * rejected.
 */
type Removal = Named & { readonly whenUnused?: true }

/** The maximum number of attempts when concurrent writes conflict. */
const ATTEMPTS_MAX = 8

const SECRETS_ADMIN = { ...ADMIN, grant: 'secrets' } as const

export const configOperations = (deps: OperationDeps) => ({
  configs: operationsFor(deps, 'config'),
  secrets: operationsFor(deps, 'secret'),
  /** Creates the recovery key for secrets and backups. Only this result contains the key in plaintext. */
  createRecoveryKey: operation('create the recovery key of secrets', SECRETS_ADMIN, async call => {
    const key = await deps.vault.createRecoveryKey(authorOf(call.caller))
    await storeRecoveryKey(deps, call, key)
    return key
  }),
  unlock: operation('unlock secrets', SECRETS_ADMIN, async (call, { key }: { readonly key: string }) => {
    await deps.vault.unlock(key, authorOf(call.caller))
    if (recoveryKeyStateOf(deps.gateway.state()) !== 'known') await storeRecoveryKey(deps, call, key)
  }),
})

/** Stores the key encrypted, so that the cluster can add it to its backup repositories. */
const storeRecoveryKey = async (deps: OperationDeps, call: Call, key: string): Promise<void> => {
  const state = deps.gateway.state()
  const id = state.cluster?.recoveryKey?.id
  if (id === undefined || protocolLevel(state) < 5) return
  // Throws if a concurrent request has replaced the key, so that it is never stored under the id of another.
  await deps.vault.unlock(key, authorOf(call.caller))
  // A retried request creates another key, so it must not be deduplicated.
  const write = { ...writeOf(call), requestId: deps.randomId() }
  await deps.gateway.submit(await sealRecoveryKey(deps.vault, id, key), write)
}

const operationsFor = (deps: OperationDeps, kind: ConfigKind) => {
  const { gateway } = deps
  const writer = kind === 'secret' ? ({ ...OPERATOR, grant: 'secrets' } as const) : OPERATOR

  const nameFor = ({ caller }: Call, action: string, given: string): string => {
    const name = ownName(given, caller)
    checkClusterConfig(caller, action, name)
    return name
  }

  const requireRow = (state: State, name: string): ConfigRow => {
    const row = rowOf(state, name)
    if (row !== null && configKind(row.spec) === kind) return row
    throw unknownConfig(state, name, kind, row)
  }

  return {
    /** Lists the configs or secrets that the caller may see, sorted by name. */
    list: operation(`list ${kind}s`, VIEWER, ({ caller }): readonly ConfigRow[] =>
      CONFIG_KIND.list(gateway.state())
        .filter(({ spec }) => configKind(spec) === kind && isOwn(spec.name, caller))
        .filter(({ spec }) => !isConfigHiddenFrom(caller, spec.name))
        .sort((a, b) => (a.spec.name < b.spec.name ? -1 : 1)),
    ),
    get: operation(
      `read ${kind}s`,
      VIEWER,
      (call, { name }: Named): ConfigRow => requireRow(gateway.state(), nameFor(call, 'read', name)),
    ),
    put: operation(`change ${kind}s`, writer, async (call, change: ConfigChange): Promise<ConfigWritten> => {
      await readForWrite(deps, call)
      const name = nameFor(call, 'change', change.name)
      checkDnsProviderAccess(call, name)
      return write(deps, call, { ...change, name }, kind)
    }),
    remove: operation(`remove ${kind}s`, writer, async (call, input: Removal): Promise<Written & Named> => {
      const state = await readForWrite(deps, call)
      const name = nameFor(call, 'remove', input.name)
      checkDnsProviderAccess(call, name)
      const { modifiedIndex } = requireRow(state, name)
      checkConsumers(call.caller, state, name, kind)
      const intent = {
        type: 'object/Remove',
        key: `config/${name}`,
        checkIndex: modifiedIndex,
        ...(input.whenUnused ? { whenUnused: true as const } : {}),
      } as const
      const index = await gateway.submit(intent, writeOf(call)).catch(thrown => {
        throw usersOfConfig(gateway.state(), name).length > 0 ? inUse(thrown) : thrown
      })
      return { index, changed: true, name }
    }),
  }
}

const rowOf = (state: State, name: string): ConfigRow | null => CONFIG_KIND.get(state, name) ?? null

/** Values are compared before encryption, so that rewriting the same value replaces no pod. */
const write = async (
  deps: OperationDeps,
  call: Call,
  change: ConfigChange,
  kind: ConfigKind,
): Promise<ConfigWritten> => {
  const { gateway, vault } = deps
  const { name, manifest } = change
  const { requestId, ...how } = writeOf(call)
  for (let attempt = 1; ; attempt++) {
    const state = gateway.state()
    const row = rowOf(state, name)
    checkTarget(state, change, kind, row)
    if (change.lock !== undefined && !row?.isRemoved && (row?.modifiedIndex ?? 0) > change.lock)
      throw conflict(`the ${kind} ${name} has changed since`)
    const start = baseData(change, row)
    const retained = Object.fromEntries(
      Object.entries(start).filter(([key]) => !change.removedKeys.includes(key) && !change.replacesAll),
    )
    const known =
      row === null ? new Map<string, Uint8Array>() : await readValues(vault, { ...row.spec, data: start })
    const incoming = Object.entries(change.data)
    const changed = incoming.filter(([key, value]) => !isEqual(known.get(key), value))
    if (change.keepsData && changed.length > 0) throw invalid(`the data of ${name} differs`)
    const same = incoming.filter(([key, value]) => isEqual(known.get(key), value))
    const written = Object.fromEntries(changed)
    const data = {
      ...retained,
      ...Object.fromEntries(same.map(([key]) => [key, start[key] as string])),
      ...(kind === 'secret' ? await vault.seal(name, written) : base64Of(written)),
    }
    // Rewriting the same values, as a repeated deployment does, needs no additional permission.
    if (
      row === null ||
      row.isRemoved ||
      !isSame(data, row.spec.data) ||
      (change.isImmutable && !row.spec.immutable)
    )
      checkConsumers(call.caller, gateway.state(), name, kind)
    const unsent = [...known].filter(
      ([key]) => Object.hasOwn(retained, key) && !Object.hasOwn(change.data, key),
    )
    await admitCertificateSecret(deps, state, {
      name,
      kind,
      row,
      values: new Map([...unsent, ...incoming]),
      keepsValues: unsent.length > 0,
      allowsPlaceholder: manifest?.dialect === 'kubernetes',
    })
    const labels = change.labels ?? row?.spec.labels ?? {}
    const spec: NamedConfig = {
      type: 'config',
      name,
      data,
      ...(Object.keys(labels).length > 0 ? { labels } : {}),
      ...(kind === 'secret' ? { secret: true } : {}),
      ...(change.isImmutable || (row?.spec.immutable && !row.isRemoved) ? { immutable: true } : {}),
    }
    try {
      const checkIndex = row === null || row.isRemoved ? 0 : row.modifiedIndex
      // Older nodes neither know this field nor update mounted files in place.
      const inPlace = protocolLevel(gateway.state()) >= 5 ? ({ updatesInPlace: true } as const) : {}
      const index = await gateway.submit(
        { type: 'object/Put', spec, checkIndex, ...inPlace, ...(manifest && { manifest }) },
        // Each attempt needs its own request id.
        { ...how, requestId: attempt === 1 ? requestId : `${requestId}.${attempt}` },
      )
      await approveDnsProvider(deps, call, name, data)
      const now = gateway.state()
      const replaced = usersOfConfig(now, name).filter(
        ({ modifiedIndex, createdIndex }) => modifiedIndex === index && createdIndex !== index,
      )
      return {
        index,
        changed: (rowOf(now, name)?.modifiedIndex ?? index) >= index,
        name,
        isNew: row === null,
        replaced: replaced.map(workload => workload.spec.name),
      }
    } catch (thrown) {
      if (!hasCode(thrown, 'E_CONFLICT') || attempt === ATTEMPTS_MAX) throw thrown
    }
  }
}

const checkTarget = (
  state: State,
  { name, isNew }: ConfigChange,
  kind: ConfigKind,
  row: ConfigRow | null,
): void => {
  if (row !== null && isNew && !row.isRemoved)
    throw conflict({
      message: `there is a ${configKind(row.spec)} ${name} already`,
      try: `tutti ${configKind(row.spec)} set ${name}, to change it`,
    })
  if (!isNew && (row === null || configKind(row.spec) !== kind)) throw unknownConfig(state, name, kind, row)
}

/** Returns the data that the change starts from, in its stored (encoded or encrypted) form. */
const baseData = ({ name, version }: ConfigChange, row: ConfigRow | null): Config['data'] => {
  if (version === null || row === null) return row?.spec.data ?? {}
  const { versions = [] } = row
  const earlier = versions.find(({ number }) => number === version)
  if (earlier !== undefined) return earlier.data
  if (version === (versions.at(-1)?.number ?? 0) + 1) return row.spec.data
  const known = versions.map(({ number }) => number).join(', ')
  throw notFound({
    message: `${name} has no version ${version}`,
    why: known === '' ? 'its data was never changed' : `its versions are ${known}`,
    try: `tutti ${configKind(row.spec)} history ${name}`,
  })
}

/** Decodes or decrypts the values. If decryption fails, returns none, so that every new value counts as a change. */
const readValues = async (
  vault: OperationDeps['vault'],
  config: NamedConfig,
): Promise<ReadonlyMap<string, Uint8Array>> => {
  try {
    return await vault.open(config)
  } catch (thrown) {
    if (hasCode(thrown, 'E_DISK_DAMAGED')) return new Map()
    throw thrown
  }
}

const isEqual = (one: Uint8Array | undefined, other: Uint8Array): boolean =>
  one !== undefined && Buffer.compare(one, other) === 0

const base64Of = (data: Readonly<Record<string, Uint8Array>>): Record<string, string> =>
  Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString('base64')]))

const unknownConfig = (state: State, name: string, kind: ConfigKind, other: ConfigRow | null): Failure => {
  if (other !== null)
    return notFound({
      message: `${name} is a ${configKind(other.spec)}, not a ${kind}`,
      try: `tutti ${configKind(other.spec)} show ${name}`,
    })
  // The suggestion must not reveal names that a caller in this namespace may not see.
  const namespace = namespaceOf(name)
  const names = CONFIG_KIND.list(state)
    .filter(({ spec }) => configKind(spec) === kind && namespaceOf(spec.name) === namespace)
    .map(({ spec }) => spec.name)
    .filter(each => !isConfigHiddenFrom({ namespace }, each))
  const guess = nearest(name, names)
  return notFound({
    message: `there is no ${kind} ${name}`,
    try: guess === null ? `tutti ${kind} create ${name}` : `did you mean "${guess}"?`,
  })
}

const inUse = (thrown: unknown): unknown => {
  if (!hasCode(thrown, 'E_CONFLICT')) return thrown
  return conflict({
    message: thrown.message,
    why: 'their containers could not start without it',
    try: `remove or change them first: tutti workloads`,
  })
}
