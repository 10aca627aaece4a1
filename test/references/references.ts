/**
 * Builds the generated references of the manual. `generate.ts` writes them, and `test/tidy/references.test.ts` checks that
 * the committed files are current.
 *
 *   commands.md            the command table and each command's definition, in `cli/commands/`
 *   errors.md              `node/diagnostics/errors.ts` and `cli/output/codes.ts`
 *   metric-names.md        the metric families that a node collects
 *   environment.md         `variables.ts`, which the tidy test compares with the source
 *   workload.schema.json   the zod schema of workload files, and the comments of its fields
 *   openapi.json           the types in `node/dialects/native/endpoints/`, and the access of the mounted routes
 *   api.md                 written by hand, except for its last section: the table of routes
 */
import { textOf } from '../tidy/sources.ts'
import { buildCommandsPage } from './commands.ts'
import { readEndpoints } from './endpoints.ts'
import { buildErrorsPage } from './errors.ts'
import { buildMetricsPage } from './metrics.ts'
import { buildOpenApi } from './openapi.ts'
import { withRouteTable } from './route-table.ts'
import { withSourceTypes } from './source-types.ts'
import { buildEnvironmentPage } from './variables.ts'
import { buildWorkloadSchema } from './workload-schema.ts'

const FOLDER = 'cli/docs/reference/'
const LINE_LENGTH_MAX = 140

/** Returns the text of each file, by its path. */
export const buildReferences = async (): Promise<ReadonlyMap<string, string>> => {
  const { api, workload } = withSourceTypes(types => ({
    api: readEndpoints(types),
    workload: buildWorkloadSchema(types),
  }))
  const files = {
    'commands.md': await buildCommandsPage(),
    'errors.md': buildErrorsPage(),
    'metric-names.md': await buildMetricsPage(),
    'environment.md': buildEnvironmentPage(),
    'workload.schema.json': `${formatJson(workload)}\n`,
    'openapi.json': `${formatJson(buildOpenApi(api, workload))}\n`,
    'api.md': withRouteTable(textOf(`${FOLDER}api.md`), api),
  }
  return new Map(Object.entries(files).map(([name, text]) => [FOLDER + name, text]))
}

/** Indents JSON, but keeps a short value on one line, so that the files stay small and their diffs readable. */
const formatJson = (value: unknown, indent = ''): string => {
  const short = JSON.stringify(value)
  if (typeof value !== 'object' || value === null || indent.length + short.length <= LINE_LENGTH_MAX)
    return short
  const inner = `${indent}  `
  const isList = Array.isArray(value)
  const lines = Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .map(([key, item]) => `${inner}${isList ? '' : `${JSON.stringify(key)}: `}${formatJson(item, inner)}`)
  return `${isList ? '[' : '{'}\n${lines.join(',\n')}\n${indent}${isList ? ']' : '}'}`
}
