/** Checks the properties that all translations share on Kubernetes controllers. */
import { test } from 'uvu'
import { type Fields, fieldTable } from '../../../../../node/api/manifests/fields.ts'
import { rowsOf } from '../../../../../node/api/manifests/paths.ts'
import { controllerOfKind } from '../../../../../node/dialects/kubernetes/kinds/controllers/all.ts'
import { deployments } from '../../../../contract/dialects/deployments.ts'
import { PROPERTIES } from '../../../../contract/dialects/suite.ts'
import { EXAMPLES } from './examples.ts'

/** Drops the fields of the pod template, which the pod examples cover. */
const withoutTemplate = (fields: Fields): Fields => {
  const rows = [...rowsOf(fields)].filter(([path]) => !path.includes('.template.'))
  const template = rows.some(([path]) => path.startsWith('spec.jobTemplate.'))
    ? 'spec.jobTemplate.spec.template'
    : 'spec.template'
  return fieldTable({ ...Object.fromEntries(rows), [template]: 'pod' })
}

export const testTranslations = (...kinds: readonly (keyof typeof EXAMPLES)[]): void => {
  for (const kind of kinds)
    for (const { name, check } of PROPERTIES)
      test(`${kind}: ${name}`, () => {
        const { translation: whole } = controllerOfKind(kind)!
        const translation = { ...whole, fields: withoutTemplate(whole.fields) }
        check({ translation, examples: EXAMPLES[kind], others: [deployments] })
      })
}
