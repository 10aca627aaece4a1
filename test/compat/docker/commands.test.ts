import { test } from 'uvu'
import { compareClient } from './compare-client.ts'

compareClient(29)

test.run()
