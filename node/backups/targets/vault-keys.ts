/** Reads the secrets of backups from the replicated state: the restic password, the recovery key and credentials. */
import { randomBytes } from 'node:crypto'
import type { Clock } from '../../async/clock.ts'
import type { Consensus } from '../../consensus/consensus.ts'
import { Failure, hasCode, notFound } from '../../diagnostics/errors.ts'
import type { Vault } from '../../secrets/vault.ts'
import { KEY_KIND, putRecord, recoveryKeyStateOf, sealedNameOf, TARGET_KIND } from '../records.ts'
import type { RecoveryKey } from './keys.ts'
import type { TargetSettings } from './settings.ts'

export type RecordDeps = {
  readonly consensus: Pick<Consensus, 'state' | 'submit'>
  readonly vault: Pick<Vault, 'seal' | 'open'>
  readonly clock: Clock
}

type Write = ReturnType<typeof putRecord> | { type: 'object/Remove'; key: string; checkIndex: null }

const SUBMIT_TIMEOUT_MS = 30_000
const PASSWORD_BYTES = 32

export const writeRecord = async ({ consensus, clock }: RecordDeps, write: Write): Promise<void> => {
  const outcome = await consensus.submit({ ...write, atMs: clock.wallMs() }, { timeoutMs: SUBMIT_TIMEOUT_MS })
  if (!outcome.ok) throw new Failure(outcome.refusal.code, outcome.refusal.message)
}

const unseal = async (
  { vault }: RecordDeps,
  name: string,
  data: Readonly<Record<string, string>>,
): Promise<Record<string, string>> => {
  const values = await vault.open({ type: 'config', name, secret: true, data })
  return Object.fromEntries([...values].map(([key, value]) => [key, Buffer.from(value).toString()]))
}

const readKey = async (deps: RecordDeps, name: string): Promise<string | undefined> => {
  const record = KEY_KIND.read(deps.consensus.state(), name)
  return record && (await unseal(deps, sealedNameOf(KEY_KIND, name), record.sealed)).value
}

/** Creates the password on first use. If two nodes do so concurrently, the first write wins. */
export const readPassword = async (deps: RecordDeps): Promise<string> => {
  const known = await readKey(deps, 'password')
  if (known !== undefined) return known
  const value = Buffer.from(randomBytes(PASSWORD_BYTES).toString('base64url'))
  const sealed = await deps.vault.seal(sealedNameOf(KEY_KIND, 'password'), { value })
  await writeRecord(deps, putRecord(KEY_KIND, 'password', { sealed }, 0)).catch((thrown: unknown) => {
    if (!hasCode(thrown, 'E_CONFLICT', 'E_NAME_TAKEN')) throw thrown
  })
  const stored = await readKey(deps, 'password')
  if (stored === undefined) throw new Failure('E_CONFLICT', 'the password for backups could not be stored')
  return stored
}

export const readRecoveryKey = async (deps: RecordDeps): Promise<RecoveryKey | null> => {
  const state = deps.consensus.state()
  const id = state.cluster?.recoveryKey?.id
  if (id === undefined || recoveryKeyStateOf(state) !== 'known') return null
  const text = await readKey(deps, 'recovery')
  return text === undefined ? null : { id, text }
}

export const readTarget = async (deps: RecordDeps, name: string): Promise<TargetSettings> => {
  const record = TARGET_KIND.read(deps.consensus.state(), name)
  if (record === undefined)
    throw notFound({
      message: `there is no backup target ${name}`,
      try: `as an admin: tutti backup-target set URL --name ${name}`,
    })
  const { sealed, ...settings } = record
  return { ...settings, credentials: await unseal(deps, sealedNameOf(TARGET_KIND, name), sealed) }
}
