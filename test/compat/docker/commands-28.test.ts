import { test } from 'uvu'
import { compareClient } from './compare-client.ts'

compareClient(28)

test.run()
