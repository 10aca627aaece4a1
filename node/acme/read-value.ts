/** Values of configs and secrets that concern the certificates of sites. */
import type { State } from '../../scheduler/index.ts'
import type { NamedConfig, Vault } from '../secrets/vault.ts'

/** Null: there is none. */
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
