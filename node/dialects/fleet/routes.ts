/** The routes under `/fleet/v1`: units, unit states and machines. */
import { inNamespace, isSame, namespaceOf, type Workload } from '../../../scheduler/index.ts'
import type { DialectDeps } from '../../api/dialect.ts'
import { isMap, type JsonMap, mapOf } from '../../api/manifests/json.ts'
import { formatValue } from '../../api/manifests/quantities.ts'
import { renderDocument } from '../../api/manifests/shared-workload.ts'
import { transaction } from '../../api/operations/operation.ts'
import { ownName } from '../../api/requests/access.ts'
import { empty, json, type Reply } from '../../api/requests/reply.ts'
import { type ApiRequest, queryInteger } from '../../api/requests/request.ts'
import { type Route, route } from '../../api/requests/route.ts'
import { warningHeader } from '../../api/requests/warnings.ts'
import { conflict, invalid, notFound } from '../../diagnostics/errors.ts'
import { DISCOVERY } from './discovery.ts'
import { isPassive, passiveStates, passiveUnits, triggersOf, viewPassive } from './passive-units.ts'
import { stopUnit } from './stop.ts'
import { usesEarlierRules, withCurrentRules } from './units/earlier-rules.ts'
import { readOptions, STATES, toDocument, type UnitState } from './units/syntax/document.ts'
import { machineOf, nodeOf, parseUnitName, type UnitName } from './units/syntax/names.ts'
import { UNITS } from './units/translation.ts'
import { desiredOf, optionsOfWorkload, viewStates, viewUnit } from './view.ts'

const PAGE_SIZE = 100
const MISSING_WARNINGS_MAX = 5
/** Limits one PATCH request, because each change is a separate Raft log entry. */
const MACHINE_CHANGES_MAX = 1_000

const page = (request: ApiRequest, name: string, all: readonly JsonMap[]): Reply => {
  const from = queryInteger(request, 'nextPageToken', { min: 0, max: 1e9 }) ?? 0
  const rest = from + PAGE_SIZE < all.length ? { nextPageToken: String(from + PAGE_SIZE) } : {}
  return json({ [name]: all.slice(from, from + PAGE_SIZE), ...rest })
}

const writeReply = (isNew: boolean, warnings: readonly string[]): Reply => ({
  status: isNew ? 201 : 204,
  headers: warningHeader(warnings),
  body: '',
})

const isState = (value: unknown): value is UnitState => (STATES as readonly unknown[]).includes(value)

export const fleetRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations, clock } = deps
  const { workloads, schedules, nodes } = operations

  const all = async (request: ApiRequest): Promise<readonly Workload[]> =>
    (await workloads.list.run(request, undefined)).toSorted((a, b) => (a.spec.name < b.spec.name ? -1 : 1))

  const workloadOf = ({ workload }: UnitName, { caller }: ApiRequest): Workload | undefined =>
    gateway.state().workloads.get(ownName(workload, caller))

  const passive = passiveUnits(deps)

  const getUnit = (request: ApiRequest, text: string): JsonMap => {
    const name = parseUnitName(text)
    const own = isPassive(name) ? passive.find(name, request) : null
    if (own !== null) return viewPassive(own)
    const workload = workloadOf(name, request)
    if (!isPassive(name) && name.type === 'service' && workload !== undefined)
      return viewUnit(gateway.state(), workload, clock.wallMs())
    throw notFound(`unit ${text} does not exist`)
  }

  /** Writes a service unit as a workload, and returns the warnings. */
  const apply = async (
    request: ApiRequest,
    name: UnitName,
    document: JsonMap,
  ): Promise<readonly string[]> => {
    const spec = UNITS.read(document, null)
    const write = (own: ApiRequest) =>
      workloads.applyDocument.run(own, {
        name: name.workload,
        document,
        translation: UNITS,
        lock: null,
        hasCommands: true,
        ...(document.desiredState === 'launched' ? {} : { stopped: true }),
      })
    // Earlier versions translated a oneshot with RemainAfterExit into a batch. A workload cannot change its kind, so it
    // is recreated.
    const replace = async () => {
      await workloads.remove.run(request, { name: name.workload })
      return write(request)
    }
    const before = workloadOf(name, request)
    const isOtherKind =
      before?.stopped === true &&
      before.spec.kind !== spec.kind &&
      usesEarlierRules(renderDocument(UNITS, before))
    const { warnings } = isOtherKind
      ? (await transaction(deps, request, replace)).result
      : await write(request)
    const missing = [...new Set([...(spec.dependsOn ?? []), ...(spec.stopsWith ?? [])])].filter(
      other => !spec.dependsOnOptional?.includes(other) && !workloadExists(name, other, request),
    )
    return [
      ...warnings,
      ...missing
        .slice(0, MISSING_WARNINGS_MAX)
        .map(other => `the unit waits for ${other}.service, which does not exist in the cluster yet`),
    ]
  }

  const workloadExists = ({ workload }: UnitName, other: string, { caller }: ApiRequest): boolean => {
    const state = gateway.state()
    return state.workloads.has(inNamespace(namespaceOf(ownName(workload, caller)), other))
  }

  const put = async (request: ApiRequest, text: string): Promise<Reply> => {
    const body = await request.body()
    if (!isMap(body)) throw invalid('the body must be a unit, as a JSON object')
    const name = parseUnitName(text)
    if (body.name !== undefined && body.name !== text)
      throw invalid(`the path has the unit ${text}, and the body ${formatValue(body.name)}`)
    if (name.type !== 'service' && !isPassive(name))
      throw invalid({
        message: `${text} is not supported: the unit types are service, timer and socket`,
        try: 'instead of a mount unit, use a volume (tutti help volumes)',
      })
    const state = body.desiredState ?? undefined
    if (state !== undefined && !isState(state))
      throw invalid(`desiredState must be one of ${STATES.join(', ')}, got ${formatValue(state)}`)
    const given = Array.isArray(body.options) && body.options.length > 0 ? readOptions(body.options) : null
    if (isPassive(name)) {
      const { isNew, warnings } = await passive.put(request, name, { options: given, state: state ?? null })
      return writeReply(isNew, warnings)
    }
    const before = workloadOf(name, request)
    if (before === undefined && given === null) throw conflict('unit does not exist and options field empty')
    const current = before === undefined ? null : optionsOfWorkload(before)
    const options = given === null || (current && isSame(current, given)) ? current! : given
    if (options === current && state === undefined)
      throw conflict('unit exists, and neither desiredState nor its options would change')
    const desired = state ?? (before === undefined ? 'inactive' : desiredOf(before))
    // Starting a service that has an active timer triggers one extra run, and keeps the timer.
    if (
      before?.spec.schedule !== undefined &&
      !before.stopped &&
      desired === 'launched' &&
      options === current
    ) {
      await schedules.run.run(request, { name: before.spec.name, parameters: {} })
      return empty(204)
    }
    if (before === undefined || options !== current) {
      const document = { ...toDocument(text, desired, options), ...triggersOf(before) }
      return writeReply(before === undefined, await apply(request, name, document))
    }
    if (desired === 'launched') {
      const document = { ...withCurrentRules(mapOf(renderDocument(UNITS, before))), desiredState: desired }
      return writeReply(false, await apply(request, name, document))
    }
    await stopUnit(deps, request, before, { desiredState: desired })
    return empty(204)
  }

  const remove = async (request: ApiRequest, text: string): Promise<Reply> => {
    const name = parseUnitName(text)
    getUnit(request, text)
    if (isPassive(name)) await passive.remove(request, name)
    else await workloads.remove.run(request, { name: name.workload })
    return empty(204)
  }

  const own: readonly Route[] = [
    route('GET', '/units', workloads.list.access, async request =>
      page(request, 'units', [
        ...(await all(request)).map(workload => viewUnit(gateway.state(), workload, clock.wallMs())),
        ...passive.list(request).map(viewPassive),
      ]),
    ),
    route('GET', '/units/:name', workloads.get.access, (request, { name = '' }) =>
      json(getUnit(request, name)),
    ),
    route('PUT', '/units/:name', workloads.applyDocument.access, (request, { name = '' }) =>
      put(request, name),
    ),
    route('DELETE', '/units/:name', workloads.remove.access, (request, { name = '' }) =>
      remove(request, name),
    ),
    route('GET', '/state', workloads.list.access, async request => {
      const { machineID, unitName } = request.query
      const states = [
        ...(await all(request)).flatMap(workload => viewStates(gateway.state(), workload)),
        ...passive.list(request).flatMap(passiveStates),
      ]
        .filter(each => !machineID || each.machineID === machineID)
        .filter(each => !unitName || each.name === unitName)
      return page(request, 'states', states)
    }),
    // Clients poll this route after they start a unit.
    route('GET', '/state/:name', workloads.get.access, (request, { name = '' }) => {
      const parsed = parseUnitName(name)
      const own = isPassive(parsed) ? passive.find(parsed, request) : null
      const workload = own === null ? workloadOf(parsed, request) : undefined
      const [first] =
        own !== null
          ? passiveStates(own)
          : workload === undefined
            ? []
            : viewStates(gateway.state(), workload)
      if (first === undefined) throw notFound(`unit ${name} has no state`)
      return json(first)
    }),
    route('GET', '/machines', nodes.free.access, async request => {
      const members = await nodes.free.run(request, undefined)
      const machines = members
        .filter(({ node }) => node.state !== 'dead')
        .map(({ node }) => ({ id: machineOf(node.id), primaryIP: node.address, metadata: node.labels }))
      return page(request, 'machines', machines)
    }),
    route('PATCH', '/machines', nodes.set.access, async request => {
      const body = await request.body()
      if (!Array.isArray(body)) throw invalid('the body must be a list of changes')
      if (body.length > MACHINE_CHANGES_MAX)
        throw invalid(`a request may have at most ${MACHINE_CHANGES_MAX} changes`)
      const changes = body.map(change => {
        const { op, path, value } = isMap(change) ? change : {}
        const [, id, key] = /^\/([^/]+)\/metadata\/([^/]+)$/.exec(typeof path === 'string' ? path : '') ?? []
        const isKnown = op === 'remove' || ((op === 'add' || op === 'replace') && typeof value !== 'object')
        if (id === undefined || key === undefined || !isKnown)
          throw invalid('each change must be {"op": "add", "path": "/MACHINE/metadata/KEY", "value": "…"}')
        return { name: nodeOf(id), labels: { [key]: op === 'remove' ? null : String(value) } }
      })
      for (const [at, change] of changes.entries())
        await nodes.set.run({ ...request, requestId: `${request.requestId}.${at}` }, change)
      return empty(204)
    }),
    route('GET', '/discovery', workloads.list.access, () => json(DISCOVERY)),
  ]
  return own.map(each => ({ ...each, path: `/fleet/v1${each.path}` }))
}
