/** `tutti shares`: lists each namespace's usage, fair share, guarantee and limit. */
import type { ShareView } from '../../../node/dialects/native/schema/shares.ts'
import type { Resources } from '../../../scheduler/index.ts'
import { type Column, listCommand } from '../../output/list.ts'
import { bytes, cores } from '../../output/time.ts'

const percent = (share: number): string => `${Math.round(share * 100)} %`

const amounts = (resources: Partial<Resources> | null): string | null => {
  const { cpuMillis, memoryBytes } = resources ?? {}
  const cpu = cpuMillis === undefined ? [] : [`cpu=${cores(cpuMillis)}`]
  const memory = memoryBytes === undefined ? [] : [`memory=${bytes(memoryBytes)}`]
  return [...cpu, ...memory].join(',') || null
}

const columns: readonly Column<ShareView>[] = [
  { title: 'NAMESPACE', cell: share => share.tenant },
  { title: 'SHARE', cell: share => percent(share.share) },
  { title: 'MAY HAVE', cell: share => percent(share.fairShare) },
  { title: 'CPU', cell: share => cores(share.used.cpuMillis) },
  { title: 'MEMORY', cell: share => bytes(share.used.memoryBytes) },
  { title: 'GUARANTEE', cell: share => amounts(share.guarantee) },
  { title: 'LIMIT', cell: share => amounts(share.limit) },
  { title: 'WHY', cell: share => share.reason, as: 'text' },
]

export const command = listCommand<ShareView>(
  null,
  ['tutti shares', 'tutti shares -o json'],
  (_, { client }) => ({
    columns,
    name: share => share.tenant,
    empty: 'no shares',
    fetch: client.shares,
  }),
)
