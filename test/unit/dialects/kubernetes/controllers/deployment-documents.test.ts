import { test } from 'uvu'
import { testTranslations } from './translations.ts'

testTranslations('Deployment', 'ReplicaSet')

test.run()
