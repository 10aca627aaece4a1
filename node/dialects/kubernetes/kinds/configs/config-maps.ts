/** The ConfigMap kind, which is backed by Tutti's configs. */
import type { ConfigRow } from '../../../../../scheduler/index.ts'
import { type JsonMap, omitEmpty } from '../../../../api/manifests/json.ts'
import { OPERATOR, VIEWER } from '../../../../api/operations/operation.ts'
import { type FieldProblem, type Kind, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { invalidValue } from '../../validation/problems.ts'
import { configMapping } from './kind.ts'
import {
  decodeValues,
  immutableProblems,
  isText,
  keyProblems,
  mapStrings,
  sizeProblems,
  stringsOf,
} from './values.ts'

export const configMaps = (deps: KubernetesDeps): Kind =>
  configMapping(deps, {
    ...kindNames('v1', 'ConfigMap', { shortNames: ['cm'] }),
    config: 'config',
    access: { read: VIEWER, write: OPERATOR },
    columns: [
      {
        name: 'Data',
        type: 'integer',
        cell: object =>
          Object.keys(stringsOf(object, 'data')).length + Object.keys(stringsOf(object, 'binaryData')).length,
      },
    ],
    fieldsOf,
    valuesOf,
    problemsOf,
    toStored: async ({ data: _, ...document }) => ({
      ...(document as JsonMap),
      ...(document.binaryData ? { binaryData: mapStrings(stringsOf(document, 'binaryData'), () => '') } : {}),
    }),
  })

/**
 * Splits the values into `data` and `binaryData`. A key stays in the field that the client used, but a value that is
 * not UTF-8 always goes to `binaryData`.
 */
const fieldsOf = ({ spec }: ConfigRow, stored: JsonMap): JsonMap => {
  const binary = stringsOf(stored, 'binaryData')
  const [data, binaryData]: [Record<string, string>, Record<string, string>] = [{}, {}]
  for (const [key, value] of Object.entries(spec.data).sort(([a], [b]) => (a < b ? -1 : 1)))
    if (Object.hasOwn(binary, key) || !isText(value)) binaryData[key] = value
    else data[key] = Buffer.from(value, 'base64').toString()
  return omitEmpty({ data, binaryData })
}

const valuesOf = (document: KubernetesObject): Readonly<Record<string, Uint8Array>> => ({
  ...decodeValues('ConfigMap', stringsOf(document, 'binaryData')),
  ...Object.fromEntries(
    Object.entries(stringsOf(document, 'data')).map(([key, text]) => [key, Buffer.from(text ?? '')]),
  ),
})

const problemsOf = (document: KubernetesObject, before: KubernetesObject | null): readonly FieldProblem[] => {
  const [data, binaryData] = [stringsOf(document, 'data'), stringsOf(document, 'binaryData')]
  return [
    ...immutableProblems(document, before, ['data', 'binaryData']),
    ...keyProblems('data', data),
    ...Object.keys(data)
      .filter(key => Object.hasOwn(binaryData, key))
      .map(key => invalidValue(`data[${key}]`, key, 'duplicate of key present in binaryData')),
    ...keyProblems('binaryData', binaryData),
    ...sizeProblems('', valuesOf(document)),
  ]
}
