/** The generated references of the manual match the code. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { buildReferences } from '../references/references.ts'
import { VARIABLE_NAMES } from '../references/variables.ts'
import { FILES, textOf, withoutComments } from './sources.ts'

/** These scripts run only in a clone, and read what npm sets. */
const BUILD_SCRIPTS = /^cli\/(?:build|setup|trim|packaging\/)/

const SOURCES = [
  ...FILES.filter(file => !file.startsWith('test/') && !BUILD_SCRIPTS.test(file)),
  'cli/packaging/single-file.sh',
  'node/systemd/tutti.service',
].map(file => withoutComments(textOf(file)))

const NAME = '[A-Z][A-Z_]+'
const ENVIRONMENT = '(?:process\\.env|environment)'
/** Every `TUTTI_` name, and any other name that is read from the environment, as a property or by destructuring. */
const USES = [
  '\\bTUTTI_[A-Z_]*[A-Z]',
  `(?<=${ENVIRONMENT}\\.)${NAME}\\b`,
  `\\b${NAME}\\b(?=[^{}\\n]*\\}(?:: [\\w.]+)? = ${ENVIRONMENT}\\b)`,
].map(pattern => new RegExp(pattern, 'g'))

const findVariables = (text: string): readonly string[] => USES.flatMap(pattern => text.match(pattern) ?? [])

/** The source builds a name with a variable part, such as `TUTTI_MOUNT_<PATH>`, from its prefix. */
const PREFIXES = VARIABLE_NAMES.map(name => name.replace(/(?:_CPU|_MEMORY)?_<.*/, ''))

test('the generated references are current', async () => {
  const stale = [...(await buildReferences())].filter(([path, text]) => textOf(path) !== text)
  assert.equal(
    stale.map(([path]) => path),
    [],
    'run npm run docs',
  )
})

test('every environment variable that the source uses is in the reference', () => {
  const used = new Set(SOURCES.filter(text => /TUTTI_|env/.test(text)).flatMap(findVariables))
  assert.equal(
    [...used].filter(name => !PREFIXES.includes(name)),
    [],
    'add them to test/references/variables.ts',
  )
})

test('every environment variable of the reference is in the source, unless Node.js itself reads it', () => {
  const unused = PREFIXES.filter(name => !SOURCES.some(text => text.includes(name)))
  assert.equal(unused, ['HTTPS_PROXY', 'NO_PROXY'])
})

test('the scan finds planted variables', () => {
  const planted = "read('TUTTI_NEW'); process.env.EDITOR; const { PAGER, LESS: less } = environment"
  assert.equal(findVariables(planted), ['TUTTI_NEW', 'EDITOR', 'PAGER', 'LESS'])
})

test.run()
