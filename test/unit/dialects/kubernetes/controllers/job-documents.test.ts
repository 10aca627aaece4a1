import { test } from 'uvu'
import { testTranslations } from './translations.ts'

testTranslations('Job', 'CronJob')

test.run()
