import { test } from 'uvu'
import { testTranslations } from './translations.ts'

testTranslations('StatefulSet', 'DaemonSet')

test.run()
