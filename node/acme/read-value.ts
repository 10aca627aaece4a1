/** Reads single values from the configs and secrets that configure ACME and hold certificates. */
import type { State } from '../../scheduler/index.ts'
import type { NamedConfig, Vault } from '../secrets/vault.ts'

/** Returns the decrypted value, or null if the config or the key does not exist. */
export const readValue = async (
  { objects }: Pick<State, 'objects'>,
  name: string,
  key: string,
  vault: Pick<Vault, 'open'>,
): Promise<string | null> => {
  const spec = objects.get(`config/${name}`)?.spec
  if (spec?.type !== 'config') return null
  const value = (await vault.open(spec as NamedConfig)).get(key)
  return value === undefined ? null : Buffer.from(value).toString()
}
