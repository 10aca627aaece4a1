/** Partitions lab hosts with iptables, in one or both directions. */
import { attempt, must } from '../../harness/run-command.ts'
import type { Host } from '../host.ts'

const inside = (host: Host, args: readonly string[]): readonly string[] => [
  `--net=/run/netns/${host.namespace}`,
  'iptables',
  '-w',
  ...args,
]

/** Makes `to` drop all packets from `from`. */
export const dropTraffic = (to: Host, from: Host): void =>
  void must('nsenter', inside(to, ['-A', 'INPUT', '-s', from.address, '-j', 'DROP']))

/** Removes all partitions. */
export const healLinks = (hosts: readonly Host[]): void => {
  for (const host of hosts) attempt('nsenter', inside(host, ['-F', 'INPUT']))
}
