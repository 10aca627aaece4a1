/** Parses version references such as `web@3`. */
import type { CommandContext } from '../../command.ts'

export type VersionName = {
  readonly name: string
  /** Null if no version is given. */
  readonly version: number | null
}

/** A workload that is itself named `hello@1` takes precedence over version 1 of `hello`. */
export const readVersionName = async (text: string, { client }: CommandContext): Promise<VersionName> => {
  const [, name, version] = /^(.+)@(\d{1,9})$/.exec(text) ?? []
  if (name === undefined || version === undefined) return { name: text, version: null }
  const isWorkload = (await client.workloads()).some(workload => workload.name === text)
  return isWorkload ? { name: text, version: null } : { name, version: Number(version) }
}
