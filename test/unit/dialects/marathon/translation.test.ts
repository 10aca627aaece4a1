/** Checks the properties that all translations share on Marathon apps. */
import { test } from 'uvu'
import { APPS } from '../../../../node/dialects/marathon/apps/translation.ts'
import { deployments } from '../../../contract/dialects/deployments.ts'
import { PROPERTIES } from '../../../contract/dialects/suite.ts'
import { EXAMPLES } from './examples.ts'

/** Without an image, a command may not be removed. */
const withImage = EXAMPLES.filter(example => JSON.stringify(example).includes('"image"'))

for (const { name, check } of PROPERTIES) {
  const examples = name.includes('the table') || name.includes('read understands') ? EXAMPLES : withImage
  test(name, () => check({ translation: APPS, examples, others: [deployments] }))
}

test.run()
