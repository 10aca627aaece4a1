/** Every spec that another API produces is also a valid workload file. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json } from '../../../../node/api/manifests/json.ts'
import type { Translation } from '../../../../node/api/manifests/shared-workload.ts'
import { CONTAINERS } from '../../../../node/dialects/docker/containers/documents/translation.ts'
import { SERVICES } from '../../../../node/dialects/docker/swarm/services/translation.ts'
import { controllerOfKind } from '../../../../node/dialects/kubernetes/kinds/controllers/all.ts'
import { PODS } from '../../../../node/dialects/kubernetes/kinds/pods/bare/translation.ts'
import { issueText } from '../../../../node/dialects/native/workload-file.ts'
import { parseWorkload } from '../../../harness/docs/workload-schema.ts'
import { EXAMPLES as CONTAINER_EXAMPLES } from '../docker/documents/examples.ts'
import { EXAMPLES as SERVICE_EXAMPLES } from '../docker/swarm/examples.ts'
import { EXAMPLES as CONTROLLER_EXAMPLES } from '../kubernetes/controllers/examples.ts'
import { EXAMPLES as POD_EXAMPLES } from '../kubernetes/pods/examples.ts'

type Case = readonly [name: string, translation: Translation, examples: readonly Json[]]

const CASES: readonly Case[] = [
  ['Docker containers', CONTAINERS, CONTAINER_EXAMPLES],
  ['Docker services', SERVICES, SERVICE_EXAMPLES],
  ['Kubernetes pods', PODS, POD_EXAMPLES],
  ...Object.entries(CONTROLLER_EXAMPLES).map(
    ([kind, examples]): Case => [`Kubernetes ${kind}s`, controllerOfKind(kind)!.translation, examples],
  ),
]

for (const [name, translation, examples] of CASES)
  test(`the specs of ${name} round-trip as workload files`, () => {
    for (const example of examples) {
      const spec = translation.read(example, null)
      const parsed = parseWorkload(spec)
      assert.equal(parsed.ok ? parsed.spec : parsed.issues.map(issueText), spec)
    }
  })

test.run()
