/** `/fleet/v1`: units, their states, and machines. */
import { inNamespace, namespaceOf, type Workload } from '../../../scheduler/index.ts'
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
import { isKept, keptUnits, triggersOf, viewKept, viewKeptState } from './kept.ts'
import { stopUnit } from './stop.ts'
import { documentOf, readOptions, STATES, type UnitOption, type UnitState } from './units/document.ts'
import { isOfEarlierRules, withPresentRules } from './units/earlier-rules.ts'
import { machineOf, nodeOf, parseUnitName, type UnitName } from './units/names.ts'
import { UNITS } from './units/translation.ts'
import { optionsOfWorkload, viewStates, viewUnit, wantedState } from './view.ts'

const PAGE = 100
const MISSING_TOLD_MAX = 5
/** Each change is a log entry. */
const MACHINE_CHANGES_MAX = 1_000

const page = (request: ApiRequest, name: string, all: readonly JsonMap[]): Reply => {
  const from = queryInteger(request, 'nextPageToken', { min: 0, max: 1e9 }) ?? 0
  const rest = from + PAGE < all.length ? { nextPageToken: String(from + PAGE) } : {}
  return json({ [name]: all.slice(from, from + PAGE), ...rest })
}

const written = (isNew: boolean, warnings: readonly string[]): Reply => ({
  status: isNew ? 201 : 204,
  headers: warningHeader(warnings),
  body: '',
})

const isState = (value: unknown): value is UnitState => (STATES as readonly unknown[]).includes(value)

const isSameUnit = (a: readonly UnitOption[], b: readonly UnitOption[]): boolean =>
  JSON.stringify(a.map(each => [each.section, each.name, each.value])) ===
  JSON.stringify(b.map(each => [each.section, each.name, each.value]))

export const fleetRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations, clock } = deps
  const { workloads, schedules, nodes } = operations

  const all = async (request: ApiRequest): Promise<readonly Workload[]> =>
    (await workloads.list.run(request, undefined)).toSorted((a, b) => (a.spec.name < b.spec.name ? -1 : 1))

  const workloadOf = ({ workload }: UnitName, { caller }: ApiRequest): Workload | undefined =>
    gateway.state().workloads.get(ownName(workload, caller))

  const kept = keptUnits(deps)

  const unit = (request: ApiRequest, text: string): JsonMap => {
    const name = parseUnitName(text)
    const own = isKept(name) ? kept.find(name, request) : null
    if (own !== null) return viewKept(own)
    const workload = workloadOf(name, request)
    if (!isKept(name) && name.type === 'service' && workload !== undefined)
      return viewUnit(gateway.state(), workload, clock.wallMs())
    throw notFound(`unit ${text} does not exist`)
  }

  /** Returns the warnings. */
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
    // A oneshot that remains after its exit was a batch under the earlier rules, and a workload cannot change its kind.
    const replace = async () => {
      await workloads.remove.run(request, { name: name.workload })
      return write(request)
    }
    const before = workloadOf(name, request)
    const isOtherKind =
      before?.stopped === true &&
      before.spec.kind !== spec.kind &&
      isOfEarlierRules(renderDocument(UNITS, before))
    const { warnings } = isOtherKind
      ? (await transaction(deps, request, replace)).result
      : await write(request)
    const missing = [...new Set([...(spec.dependsOn ?? []), ...(spec.stopsWith ?? [])])].filter(
      other => !spec.dependsOnOptional?.includes(other) && !workloadExists(name, other, request),
    )
    return [
      ...warnings,
      ...missing
        .slice(0, MISSING_TOLD_MAX)
        .map(other => `the unit waits for ${other}.service, which is no unit of the cluster yet`),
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
    if (name.type !== 'service' && !isKept(name))
      throw invalid({
        message: `${text} is not supported: there are services, timers and sockets`,
        try: 'for a mount, a volume (tutti help volumes)',
      })
    const state = body.desiredState ?? undefined
    if (state !== undefined && !isState(state))
      throw invalid(`desiredState must be one of ${STATES.join(', ')}, got ${formatValue(state)}`)
    const given = Array.isArray(body.options) && body.options.length > 0 ? readOptions(body.options) : null
    if (isKept(name)) {
      const { isNew, warnings } = await kept.put(request, name, { options: given, state: state ?? null })
      return written(isNew, warnings)
    }
    const before = workloadOf(name, request)
    if (before === undefined && given === null) throw conflict('unit does not exist and options field empty')
    const present = before === undefined ? null : optionsOfWorkload(before)
    const options = given === null || (present && isSameUnit(present, given)) ? present! : given
    if (options === present && state === undefined)
      throw conflict('unit exists, and neither desiredState nor its options would change')
    const wanted = state ?? (before === undefined ? 'inactive' : wantedState(before))
    // Its timer stays, so this is one more run.
    if (
      before?.spec.schedule !== undefined &&
      !before.stopped &&
      wanted === 'launched' &&
      options === present
    ) {
      await schedules.run.run(request, { name: before.spec.name, parameters: {} })
      return empty(204)
    }
    if (before === undefined || options !== present) {
      const document = { ...documentOf(text, wanted, options), ...triggersOf(before) }
      return written(before === undefined, await apply(request, name, document))
    }
    if (wanted === 'launched') {
      const document = { ...withPresentRules(mapOf(renderDocument(UNITS, before))), desiredState: wanted }
      return written(false, await apply(request, name, document))
    }
    await stopUnit(deps, request, before, { desiredState: wanted })
    return empty(204)
  }

  const remove = async (request: ApiRequest, text: string): Promise<Reply> => {
    const name = parseUnitName(text)
    unit(request, text)
    if (isKept(name)) await kept.remove(request, name)
    else await workloads.remove.run(request, { name: name.workload })
    return empty(204)
  }

  const own: readonly Route[] = [
    route('GET', '/units', workloads.list.access, async request =>
      page(request, 'units', [
        ...(await all(request)).map(workload => viewUnit(gateway.state(), workload, clock.wallMs())),
        ...kept.list(request).map(viewKept),
      ]),
    ),
    route('GET', '/units/:name', workloads.get.access, (request, { name = '' }) => json(unit(request, name))),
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
        ...kept.list(request).flatMap(viewKeptState),
      ]
        .filter(each => !machineID || each.machineID === machineID)
        .filter(each => !unitName || each.name === unitName)
      return page(request, 'states', states)
    }),
    // Clients ask for it after a start.
    route('GET', '/state/:name', workloads.get.access, (request, { name = '' }) => {
      const parsed = parseUnitName(name)
      const own = isKept(parsed) ? kept.find(parsed, request) : null
      const workload = own === null ? workloadOf(parsed, request) : undefined
      const [first] =
        own !== null
          ? viewKeptState(own)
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
          throw invalid('a change is as in {"op": "add", "path": "/MACHINE/metadata/KEY", "value": "…"}')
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
