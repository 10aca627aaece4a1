/** The routes that create, update and remove swarm services. */

import type { Workload } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { isMap, type Json, type JsonMap } from '../../../../api/manifests/json.ts'
import { renderDocument } from '../../../../api/manifests/shared-workload.ts'
import { readForWrite } from '../../../../api/operations/operation.ts'
import { ownName } from '../../../../api/requests/access.ts'
import { empty, json } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { type Handler, type Route, route } from '../../../../api/requests/route.ts'
import { conflict, type Failure, hasCode, insteadOf, invalid } from '../../../../diagnostics/errors.ts'
import { randomName } from '../../containers/lifecycle/names.ts'
import type { DockerDeps } from '../../protocol/deps.ts'
import { outOfSequence, readVersion } from '../../protocol/object-version.ts'
import { declareMounted } from '../../volumes/mount-drivers.ts'
import { findService } from './find.ts'
import { constraintWarnings } from './place.ts'
import { hasReferences, withNames } from './references.ts'
import { hasCredentials, keepCredentials, withOwnCredentials } from './registry-auth.ts'
import { SERVICES } from './translation.ts'
import { serviceId } from './view-services.ts'

export const serviceRoutes = (deps: DockerDeps): readonly Route[] => {
  const { gateway, operations, randomId } = deps
  const { configs, workloads } = operations
  /** Builds the document to store from the request. `row` is the existing service, or null for a new one. */
  const readDocument = async (request: ApiRequest, row: Workload | null): Promise<Json> => {
    const secrets = await configs.secrets.list.run(request, undefined)
    const own = await configs.configs.list.run(request, undefined)
    // dockerode copies the query parameters into the body.
    const { version: _version, ...body } = serviceSpecOf(await request.body())
    const named = withNames(body, {
      state: gateway.state(),
      caller: request.caller,
      secrets,
      configs: own,
      before: row && renderDocument(SERVICES, row),
    })
    return keepCredentials(request, named, row, operations)
  }

  const declare = (request: ApiRequest, workload: string, document: Json) =>
    declareMounted(deps, request, {
      workload,
      document: document as JsonMap,
      path: ['TaskTemplate', 'ContainerSpec'],
    })

  const create: Handler = async request => {
    const body = serviceSpecOf(await request.body())
    // The document would be merged into a row that has been removed on other nodes.
    const isTaken = gateway.state().workloads.has(ownName(nameOf(body), request.caller))
    if (isTaken || (await usesOtherRows(request))) await readForWrite(deps, request)
    const { document, applied, warnings } = await withOwnCredentials(deps, request, async () => {
      const given = await readDocument(request, null)
      const name = nameOf(given) || randomName(gateway.state(), randomId)
      const { document, warnings } = await declare(request, name, { ...(given as JsonMap), Name: name })
      const input = { name, document, translation: SERVICES, lock: 0 }
      const applied = await workloads.applyDocument
        .run(request, input)
        .catch(insteadOf('E_CONFLICT', taken(name)))
      return { document, applied, warnings }
    })
    const state = gateway.state()
    const ID = serviceId(state, findService(state, applied.name, request.caller))
    const Warnings = [...applied.warnings, ...warnings, ...warningsOf(document)]
    return json({ ID, ...(Warnings.length === 0 ? {} : { Warnings }) }, 201)
  }

  const update: Handler = async (request, { name: text = '' }) => {
    const lock = readVersion(request, 'service')
    const isRollback = request.query.rollback === 'previous'
    // A rollback has no lock. Any other update builds on the version that the client has read.
    if (isRollback || gateway.state().index < lock || (await usesOtherRows(request)))
      await readForWrite(deps, request)
    const row = findService(gateway.state(), text, request.caller)
    const { name } = row.spec
    if (isRollback) {
      if (row.modifiedIndex > lock) throw outOfSequence('the service')
      await workloads.rollback
        .run(request, { name, version: null })
        .catch(insteadOf('E_CONFLICT', withoutPrevious(name)))
      return json({ Warnings: null })
    }
    return withOwnCredentials(deps, request, async () => {
      const document = await readDocument(request, row)
      if (nameOf(document) !== name)
        throw invalid({ message: 'renaming services is not supported', why: `the service is called ${name}` })
      const declared = await declare(request, name, document)
      const input = { name, document: declared.document, translation: SERVICES, lock }
      const { warnings } = await workloads.applyDocument.run(request, input).catch(thrown => {
        if (!hasCode(thrown, 'E_CONFLICT')) throw thrown
        // Throws E_NOT_FOUND if the conflict was the service's removal.
        findService(gateway.state(), text, request.caller)
        throw outOfSequence('the service')
      })
      const Warnings = [...warnings, ...declared.warnings, ...warningsOf(document)]
      return json({ Warnings: Warnings.length === 0 ? null : Warnings })
    })
  }

  const { access } = workloads.applyDocument
  return [
    { ...route('POST', '/services/create', access, create), isOptimistic: true },
    { ...route('POST', '/services/:name/update', access, update), isOptimistic: true },
    route('DELETE', '/services/:name', workloads.remove.access, async (request, { name: text = '' }) => {
      const { spec } = findService(gateway.state(), text, request.caller)
      await workloads.remove.run(request, { name: spec.name })
      return empty(200)
    }),
  ]
}

/** The log checks only the service's own row, so a request that uses other rows needs the latest state. */
const usesOtherRows = async (request: ApiRequest): Promise<boolean> =>
  hasCredentials(request) || hasReferences((await request.body()) as Json)

const serviceSpecOf = (body: unknown): JsonMap => {
  if (isMap(body)) return body
  throw invalid('the body must be a ServiceSpec, as JSON')
}

const nameOf = (document: Json): string => new DocumentReader(document).text('Name', '')

const warningsOf = (document: Json): readonly string[] =>
  constraintWarnings(new DocumentReader(document).map('TaskTemplate').map('Placement').texts('Constraints'))

const taken = (name: string): Failure =>
  conflict(
    `rpc error: code = AlreadyExists desc = name conflicts with an existing object: service ${name} already exists`,
  )

const withoutPrevious = (name: string): Failure =>
  conflict(`rpc error: code = FailedPrecondition desc = service ${name} does not have a previous spec`)
