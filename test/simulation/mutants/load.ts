/**
 * Installs a module hook that loads a source file with a mutant applied. The file on disk does not change. Call this
 * before the file is imported.
 */
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { fileURLToPath } from 'node:url'
import type { Mutant } from './mutant.ts'

type Patch = Pick<Mutant, 'name' | 'file' | 'find' | 'replace'>

const ROOT = new URL('../../../', import.meta.url)

export const loadWithMutant = (mutant: Patch): void => {
  const target = new URL(mutant.file, ROOT).href
  const source = applyMutant(mutant, readFileSync(fileURLToPath(target), 'utf8'))
  registerHooks({
    load: (url, context, nextLoad) =>
      url === target ? { format: 'module-typescript', source, shortCircuit: true } : nextLoad(url, context),
  })
}

/** Returns the mutated source. Throws unless the mutant's pattern occurs exactly once. */
export const applyMutant = (mutant: Patch, text: string): string => {
  const parts = text.split(mutant.find)
  if (parts.length !== 2)
    throw new Error(
      `${mutant.name}: its pattern is found ${parts.length - 1} times in ${mutant.file} instead of once`,
    )
  return parts.join(mutant.replace)
}
