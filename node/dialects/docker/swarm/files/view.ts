/** Secrets and configs as Docker clients see them: each is a single file. Pure. */
import type { ConfigKind, ConfigRow, State } from '../../../../../scheduler/index.ts'
import { CONTENT_KEY } from '../../../../api/manifests/docker-flags.ts'
import { invalid, notFound } from '../../../../diagnostics/errors.ts'
import { rowId } from '../../../../encoding/row-id.ts'

const ID_DIGITS = 25

export const fileId = (state: State, row: ConfigRow): string =>
  rowId(state.cluster?.id ?? '', row).slice(0, ID_DIGITS)

/** Never includes a secret's value. */
export const fileOf = (state: State, row: ConfigRow): object => {
  const { spec, createdAtMs = 0, modifiedAtMs = createdAtMs, modifiedIndex } = row
  return {
    ID: fileId(state, row),
    Version: { Index: modifiedIndex },
    CreatedAt: new Date(createdAtMs).toISOString(),
    UpdatedAt: new Date(modifiedAtMs).toISOString(),
    Spec: {
      Name: spec.name,
      Labels: spec.labels ?? {},
      ...(spec.secret ? {} : { Data: contentOf(row) }),
    },
  }
}

/**
 * Returns the content in base64. A config from another API may have several files, which Docker cannot represent, so
 * its content is empty.
 */
const contentOf = ({ spec: { data } }: ConfigRow): string => {
  const [only, ...others] = Object.values(data)
  return data[CONTENT_KEY] ?? (others.length === 0 ? only : undefined) ?? ''
}

/** Finds a secret or config by name or ID prefix. `rows` has those that the caller may see. */
export const findFile = (
  state: State,
  rows: readonly ConfigRow[],
  text: string,
  kind: ConfigKind,
): ConfigRow => {
  const named = rows.filter(({ spec }) => spec.name === text)
  const [found, ...others] =
    named.length > 0 ? named : rows.filter(row => text !== '' && fileId(state, row).startsWith(text))
  if (found === undefined) throw notFound(`${kind} ${text} not found`)
  if (others.length === 0) return found
  throw invalid(`${kind} ${text} is ambiguous (${others.length + 1} matches found)`)
}
