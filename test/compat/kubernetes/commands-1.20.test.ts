import { test } from 'uvu'
import { needOldKubectl } from '../../harness/prerequisites/clients.ts'
import { compareClient } from './compare-client.ts'

/** With kubectl 1.32, which hides `managedFields`, the output of these commands is compared. */
const NO_CONTROLLER_MANAGER = {
  why: 'this version prints `managedFields`, and a cluster has no entries of kube-controller-manager there',
  in: ['stdout'],
} as const

compareClient(needOldKubectl(), {
  'apply:diff': NO_CONTROLLER_MANAGER,
  'apply:get-yaml': NO_CONTROLLER_MANAGER,
  'deployments:get-replica-set-yaml': NO_CONTROLLER_MANAGER,
  'deployments:get-yaml': NO_CONTROLLER_MANAGER,
  'jobs:yaml': NO_CONTROLLER_MANAGER,
})

test.run()
