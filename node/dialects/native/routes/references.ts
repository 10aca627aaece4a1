/** Routes that serve the OpenAPI document and the JSON Schema of workload files, which `npm run docs` generates. */
import { readFile } from 'node:fs/promises'
import type { Route } from '../../../api/requests/route.ts'
import { route } from './endpoint.ts'

/** Every package contains the manual. */
const FOLDER = new URL('../../../../cli/docs/reference/', import.meta.url)

/** Each request reads the file again. Requests are rare, and a cache would occupy memory forever. */
export const referenceRoutes = (): readonly Route[] =>
  (['openapi.json', 'workload.schema.json'] as const).map(file =>
    route('GET', `/${file}`, { role: 'viewer', scope: 'any' }, async () => ({
      status: 200,
      headers: { 'content-type': 'application/json' },
      body: await readFile(new URL(file, FOLDER)),
    })),
  )
