/** Checks the properties that all translations share on Kubernetes pods. */
import { test } from 'uvu'
import type { Json } from '../../../../../node/api/manifests/json.ts'
import { PODS } from '../../../../../node/dialects/kubernetes/kinds/pods/bare/translation.ts'
import { deployments } from '../../../../contract/dialects/deployments.ts'
import { PROPERTIES } from '../../../../contract/dialects/suite.ts'
import { EXAMPLES } from './examples.ts'

type Pod = { readonly spec: { readonly initContainers?: object } }

/** Kubernetes has two lists of containers, and no order between them. */
const hasTwoLists = (example: Json): boolean => (example as Pod).spec.initContainers !== undefined
const ONE_LIST = EXAMPLES.filter(example => !hasTwoLists(example))

for (const { name, check } of PROPERTIES)
  test(name, () => {
    const examples = name.startsWith('edits through several APIs') ? ONE_LIST : EXAMPLES
    check({ translation: PODS, examples, others: [deployments] })
  })

test.run()
