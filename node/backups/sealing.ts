/** Encrypts the secrets of backups for the replicated state. `targets/vault-keys.ts` reads them. */
import type { Vault } from '../secrets/vault.ts'
import { KEY_KIND, putRecord, sealedNameOf, TARGET_KIND, type TargetRecord } from './records.ts'
import type { TargetSettings } from './targets/settings.ts'

type Sealer = Pick<Vault, 'seal'>

export const sealTarget = async (
  vault: Sealer,
  name: string,
  { credentials, ...settings }: TargetSettings,
): Promise<TargetRecord> => {
  const values = Object.entries(credentials).map(([key, text]) => [key, Buffer.from(text)])
  return {
    ...settings,
    sealed: await vault.seal(sealedNameOf(TARGET_KIND, name), Object.fromEntries(values)),
  }
}

/** Builds the command that stores the recovery key, which restic needs to make it a key of each repository. */
export const sealRecoveryKey = async (vault: Sealer, id: string, text: string) => {
  const sealed = await vault.seal(sealedNameOf(KEY_KIND, 'recovery'), { value: Buffer.from(text.trim()) })
  return putRecord(KEY_KIND, 'recovery', { id, sealed })
}
