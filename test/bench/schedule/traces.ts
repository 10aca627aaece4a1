/**
 * Loads the traces of Alibaba's "openb" cluster (Weng et al., USENIX ATC 2023) from a directory of node and pod lists.
 * Each pod becomes its own workload. Pods that need a GPU are constrained to GPU nodes.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Case } from './cases.ts'
import type { Machine } from './core.ts'
import { workload } from './specs.ts'

const NODES = 'openb_node_list_all_node.csv'
const PODS = /^openb_pod_list_(.+)\.csv$/
const MEBIBYTE = 2 ** 20

type Row = Readonly<Record<string, string>>

const rowsOf = (path: string): readonly Row[] => {
  const [head = '', ...lines] = readFileSync(path, 'utf8').trim().split(/\r?\n/)
  const names = head.split(',')
  return lines.map(line => Object.fromEntries(line.split(',').map((value, at) => [names[at]!, value])))
}

const resourcesOf = ({ cpu_milli: cpu, memory_mib: memory }: Row) => ({
  cpuMillis: Number(cpu),
  memoryBytes: Number(memory) * MEBIBYTE,
})

const machineOf = (row: Row): Machine => ({
  capacity: resourcesOf(row),
  labels: { gpu: Number(row.gpu) > 0 ? 'yes' : 'no' },
})

const GPU = { attribute: 'gpu', operator: '==', values: ['yes'], hard: true, weight: 1 } as const

const workloadOf = (row: Row) => {
  const constraints = Number(row.num_gpu) > 0 ? [GPU] : []
  return workload(row.name!, 1, { place: { strategy: 'binpack', constraints } }, resourcesOf(row))
}

export const loadTraces = (folder: string): readonly Case[] => {
  const machines = rowsOf(join(folder, NODES)).map(machineOf)
  return readdirSync(folder).flatMap((file): readonly Case[] => {
    const [, name] = PODS.exec(file) ?? []
    if (name === undefined) return []
    const measured = rowsOf(join(folder, file)).map(workloadOf)
    return [{ name: `openb-${name}`, floor: Number.NaN, machines, measured, isPartial: true }]
  })
}
