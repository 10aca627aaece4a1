/** Generators of random workloads with volumes and dependencies, and of commands that change volumes. */
import fc from 'fast-check'
import type { WorkloadSpec } from '../../../scheduler/index.ts'
import { type Action, actions, NAMES, specs } from './arbitrary.ts'
import { type Act, id } from './fixtures.ts'

const act = (command: Act): Action => ({
  name: JSON.stringify(command),
  run: world => void world.do(command),
})

const mounts = fc.constantFrom(
  [],
  [{ path: '/data', source: { volume: 'data' } }],
  [{ path: '/data', source: { volume: 'data', perSlot: true as const } }],
  [
    { path: '/data', source: { volume: 'data', perSlot: true as const } },
    { path: '/log', source: { volume: 'log' } },
  ],
)

/** Random specs with volumes and dependencies. */
export const storedSpecs: fc.Arbitrary<WorkloadSpec> = fc
  .tuple(specs, mounts, fc.constantFrom(undefined, ['web'], ['job', 'agent'], ['nobody']))
  .map(([spec, own, others]) => {
    const dependsOn = others?.filter(name => name !== spec.name)
    return {
      ...spec,
      pod: { ...spec.pod, containers: spec.pod.containers.map(one => ({ ...one, mounts: own })) },
      ...(dependsOn === undefined ? {} : { dependsOn }),
    }
  })

const volumeNames = fc.constantFrom('data', 'log', 'data-web.1')

/** Random actions on a cluster whose pods have volumes and dependencies. */
export const storageActions: fc.Arbitrary<Action> = fc.oneof(
  { weight: 6, arbitrary: actions },
  {
    weight: 2,
    arbitrary: storedSpecs.map(spec => act({ type: 'workload/Apply', spec, checkIndex: null })),
  },
  {
    weight: 1,
    arbitrary: fc
      .tuple(
        volumeNames,
        fc.constantFrom(null, ...NAMES.map(id)),
        fc.constantFrom({}, {}, { shared: true as const }),
      )
      .map(([name, node, shared]) =>
        act({ type: 'object/Put', spec: { type: 'volume', name, node, ...shared }, checkIndex: null }),
      ),
  },
  {
    weight: 1,
    arbitrary: volumeNames.map(name =>
      act({ type: 'object/Remove', key: `volume/${name}`, checkIndex: null }),
    ),
  },
)
