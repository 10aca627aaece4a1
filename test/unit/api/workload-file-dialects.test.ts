/** What clients of other APIs ask for can be written into a workload file and applied again. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json } from '../../../node/api/manifests/json.ts'
import type { Translation } from '../../../node/api/manifests/shared-workload.ts'
import { CONTAINERS } from '../../../node/dialects/docker/containers/documents/translation.ts'
import { SERVICES } from '../../../node/dialects/docker/swarm/services/translation.ts'
import { controllerOfKind } from '../../../node/dialects/kubernetes/kinds/controllers/all.ts'
import { PODS } from '../../../node/dialects/kubernetes/kinds/pods/bare/translation.ts'
import { issueText, parseWorkload } from '../../../node/dialects/native/workload-file.ts'
import { EXAMPLES as CONTAINER_EXAMPLES } from './docker/documents/examples.ts'
import { EXAMPLES as SERVICE_EXAMPLES } from './docker/swarm/examples.ts'
import { EXAMPLES as CONTROLLER_EXAMPLES } from './kubernetes/controllers/examples.ts'
import { EXAMPLES as POD_EXAMPLES } from './kubernetes/pods/examples.ts'

type Case = readonly [name: string, translation: Translation, examples: readonly Json[]]

const CASES: readonly Case[] = [
  ['containers of Docker', CONTAINERS, CONTAINER_EXAMPLES],
  ['services of Docker', SERVICES, SERVICE_EXAMPLES],
  ['pods of Kubernetes', PODS, POD_EXAMPLES],
  ...Object.entries(CONTROLLER_EXAMPLES).map(
    ([kind, examples]): Case => [`${kind}s of Kubernetes`, controllerOfKind(kind)!.translation, examples],
  ),
]

for (const [name, translation, examples] of CASES)
  test(`${name} are workload files`, () => {
    for (const example of examples) {
      const spec = translation.read(example, null)
      const parsed = parseWorkload(spec)
      assert.equal(parsed.ok ? parsed.spec : parsed.issues.map(issueText), spec)
    }
  })

test.run()
