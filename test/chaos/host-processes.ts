/** Reads facts about the processes of a lab host from /proc. */
import { readFileSync, readlinkSync } from 'node:fs'
import { listLiveProcesses, readOrEmpty } from '../../cli/demo/processes.ts'

/** Lists the other processes in the PID namespace of `init`. It exits itself only when all of them have been reaped. */
export const listOthersInNamespace = (init: number): readonly number[] => {
  const namespaceOf = (pid: number): string => readOrEmpty(() => readlinkSync(`/proc/${pid}/ns/pid`))
  const namespace = namespaceOf(init)
  if (namespace === '') return []
  return listLiveProcesses()
    .map(({ pid }) => pid)
    .filter(pid => pid !== init && namespaceOf(pid) === namespace)
}

export const readComm = (pid: number): string => {
  try {
    return readFileSync(`/proc/${pid}/comm`, 'utf8').trim()
  } catch {
    return ''
  }
}
