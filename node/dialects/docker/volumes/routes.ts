/** The volume routes. Unless a volume is on shared storage, its containers run on the node that has it. */

import { json } from '../../../api/requests/reply.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { create, prune, remove } from './changes.ts'
import { volumeFilter } from './filters.ts'
import { allVolumes, findVolume, viewOf } from './volumes.ts'

export const volumeRoutes = (deps: DockerDeps): readonly Route[] => {
  const { gateway } = deps
  const { volumes } = deps.operations
  return [
    route('GET', '/volumes', volumes.places.access, async request => {
      const state = gateway.state()
      const matches = volumeFilter(request, state)
      const shown = allVolumes(state, request.caller).filter(matches)
      const paths = shown.length === 0 ? new Map() : await volumes.places.run(request, undefined)
      return json({ Volumes: shown.map(volume => viewOf(volume, paths)), Warnings: null })
    }),
    route('GET', '/volumes/:name', volumes.places.access, async (request, { name = '' }) => {
      const volume = findVolume(gateway.state(), name, request.caller)
      // docker-compose 1 compares the options with its file, and so needs their credentials.
      const options = (await volumes.revealOptions.run(request, { name: volume.name })) ?? volume.options
      return json(viewOf({ ...volume, options }, await volumes.places.run(request, undefined)))
    }),
    route('POST', '/volumes/create', volumes.create.access, request => create(deps, request)),
    route('POST', '/volumes/prune', volumes.remove.access, request => prune(deps, request)),
    route('DELETE', '/volumes/:name', volumes.remove.access, (request, { name = '' }) =>
      remove(deps, request, name),
    ),
    route('PUT', '/volumes/:name', volumes.create.access, (request, { name = '' }) => {
      findVolume(gateway.state(), name, request.caller)
      throw invalid({
        message: `volume ${name} cannot be updated`,
        why: 'only volumes of CSI plugins have settings that can change, and Tutti has no such plugins',
        try: 'tutti volume move, for another node',
      })
    }),
  ]
}
