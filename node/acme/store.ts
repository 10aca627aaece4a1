/**
 * The leader's writes to the Raft log for certificates. Each write throws if it is rejected or not committed in time.
 */
import type { Command, ObjectKind } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import type { Vault } from '../secrets/vault.ts'
import { generateKey } from './account-key.ts'
import { CHALLENGE_KIND, type PendingChallenge } from './challenges.ts'
import {
  ACCOUNT,
  ACCOUNT_KEY,
  type CertificateStatus,
  STATUS_KIND,
  secretNameOf,
  statusNameOf,
} from './names.ts'
import { readValue } from './read-value.ts'

const SUBMIT_TIMEOUT_MS = 10_000
/**
 * The delay after creating the account key, so that it is replicated to all nodes before the preflight check reaches
 * one of them.
 */
const SETTLE_MS = 1_000

export type StoreParts = {
  readonly consensus: Pick<Consensus, 'state' | 'submit'>
  readonly vault: Pick<Vault, 'open' | 'seal'>
  readonly clock: Clock
}

export type Store = {
  /** Returns the account key in PEM format, and creates it if the cluster has none. */
  ensureAccountKey(): Promise<string>
  putCertificate(host: string, certificate: string, key: string): Promise<void>
  putStatus(host: string, status: CertificateStatus): Promise<void>
  putChallenge(name: string, challenge: PendingChallenge): Promise<void>
  removeChallenge(name: string): Promise<void>
}

export const createStore = ({ consensus, vault, clock }: StoreParts): Store => {
  /** Single-flight: concurrent orders must not each create a key. */
  let pendingKey: Promise<string> | null = null

  const submit = async (command: Command): Promise<void> => {
    const outcome = await consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
    if (!outcome.ok) throw new Error(outcome.refusal.message)
  }

  const putSecret = async (
    name: string,
    values: Readonly<Record<string, string>>,
    checkIndex: number | null,
  ): Promise<void> => {
    const bytes = Object.entries(values).map(([key, value]) => [key, Buffer.from(value)] as const)
    const data = await vault.seal(name, Object.fromEntries(bytes))
    const spec = { type: 'config', name, data, secret: true } as const
    await submit({ type: 'object/Put', atMs: clock.wallMs(), spec, checkIndex })
  }

  const putDocument = <Document>(
    kind: ObjectKind<Document>,
    name: string,
    document: Document,
  ): Promise<void> =>
    submit({
      type: 'object/Put',
      atMs: clock.wallMs(),
      spec: { type: 'stored', kind: kind.name, name },
      manifest: { dialect: kind.dialect, text: JSON.stringify(document) },
      checkIndex: null,
    })

  const loadAccountKey = async (): Promise<string> => {
    const row = consensus.state().objects.get(`config/${ACCOUNT}`)
    const existing = await readValue(consensus.state(), ACCOUNT, ACCOUNT_KEY, vault)
    if (existing !== null) return existing
    const key = generateKey()
    await putSecret(ACCOUNT, { [ACCOUNT_KEY]: key }, row?.modifiedIndex ?? 0)
    await new Promise<void>(resolve => void clock.after(SETTLE_MS, resolve))
    return key
  }

  return {
    ensureAccountKey() {
      pendingKey ??= loadAccountKey().finally(() => {
        pendingKey = null
      })
      return pendingKey
    },
    putCertificate: (host, certificate, key) =>
      putSecret(secretNameOf(host), { 'tls.crt': certificate, 'tls.key': key }, null),
    putStatus: (host, status) => putDocument(STATUS_KIND, statusNameOf(host), status),
    putChallenge: (name, challenge) => putDocument(CHALLENGE_KIND, name, challenge),
    removeChallenge: name =>
      submit({
        type: 'object/Remove',
        atMs: clock.wallMs(),
        key: CHALLENGE_KIND.key(name),
        checkIndex: null,
      }),
  }
}
