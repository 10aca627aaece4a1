/** `tutti config ls` and `tutti secret ls`: list configs or secrets with their keys and the workloads that use them. */
import type { ConfigView } from '../../../node/dialects/native/schema/configs.ts'
import type { Command } from '../../command.ts'
import { type Column, listCommand } from '../../output/list.ts'
import type { Kind } from './values.ts'

const columns: readonly Column<ConfigView>[] = [
  { title: 'NAME', cell: config => config.name },
  { title: 'KEYS', cell: config => config.keys.join(', ') || null },
  { title: 'VERSION', cell: config => config.version },
  { title: 'USED BY', cell: config => config.usedBy.join(', ') || null },
  { title: 'CHANGED', cell: config => config.modifiedAt },
]

export const commandFor = (kind: Kind): Command =>
  listCommand(null, [`tutti ${kind} ls`], (_args, { client }) => ({
    columns,
    name: (config: ConfigView) => config.name,
    empty: `no ${kind}s. Create one: tutti ${kind} create NAME FILE`,
    fetch: () => client.configsOf(kind),
  }))
