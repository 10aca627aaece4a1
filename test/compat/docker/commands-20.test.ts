import { test } from 'uvu'
import { compareClient } from './compare-client.ts'

compareClient(20, {
  'networks:run-network-missing': {
    why: 'a cluster rejects the create call, and an engine rejects the start call. This version adds a hint only to create errors',
    in: ['stderr'],
  },
})

test.run()
