/** Checks the properties that all translations share on Mesos tasks. */
import { test } from 'uvu'
import { TASKS } from '../../../../../node/dialects/mesos/tasks/translation.ts'
import { deployments } from '../../../../contract/dialects/deployments.ts'
import { PROPERTIES } from '../../../../contract/dialects/suite.ts'
import { COMMAND, DOCKER, GROUP, WITHOUT_NETWORK } from './examples.ts'

const examplesFor = (property: string) => {
  if (property.includes('the table') || property.includes('read understands'))
    return [COMMAND, DOCKER, GROUP, WITHOUT_NETWORK]
  // Other clients write an image to the Docker field, but tasks of the Mesos containerizer have it in another field.
  if (property.includes('alters only')) return [DOCKER]
  // Without an image, a command may not be removed.
  return [DOCKER, GROUP]
}

for (const { name, check } of PROPERTIES)
  test(name, () => check({ translation: TASKS, examples: examplesFor(name), others: [deployments] }))

test.run()
