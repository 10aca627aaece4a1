import { test } from 'uvu'
import { needKubectl } from '../../harness/prerequisites/clients.ts'
import { compareClient } from './compare-client.ts'

compareClient(needKubectl())

test.run()
