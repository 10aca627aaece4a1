/** `npm run docs`: writes the references of the manual that are generated from the code. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../tidy/sources.ts'
import { buildReferences } from './references.ts'

for (const [path, text] of await buildReferences()) {
  writeFileSync(join(ROOT, path), text)
  process.stdout.write(`${path}\n`)
}
