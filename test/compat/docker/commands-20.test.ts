import { test } from 'uvu'
import { compareClient } from './compare-client.ts'

compareClient(20, {
  'networks:run-network-missing': {
    why: 'a cluster rejects the create call, and an engine the start. This version adds a hint to errors of the create call only',
    in: ['stderr'],
  },
})

test.run()
