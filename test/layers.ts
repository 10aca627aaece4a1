/**
 * The layers of the large folders, from the bottom up. A file imports only from its own layer and from those before it, type imports
 * included, so no two layers import each other. `tidy/imports.test.ts` enforces this.
 *
 * A layer is a sub-folder (`model/`), an entry file (`index.ts`), or `*` for all other files directly in the folder. Every source file
 * must be in a layer. A sub-folder may have layers of its own.
 */
export const LAYERS: Readonly<Record<string, readonly string[]>> = {
  'scheduler/': [
    'primitives/',
    'model/',
    'state/',
    'names/',
    'objects/',
    'rules/',
    'autoscale/',
    'validate/',
    'share/',
    'services/',
    'apply/',
    'events/',
    'reconcile/',
    'place/',
    'offers/',
    'balance/',
    'plan/',
    'cluster-autoscaler/',
    'explain/',
    'index.ts',
  ],
  'scheduler/model/': ['workload-parts/', '*'],
  'scheduler/rules/': ['workloads/', 'nodes/', 'network/', 'pods/', 'slots/', 'schedule/'],
  'scheduler/services/': ['*', 'policy/', 'proxies/', 'sites/'],
  'scheduler/apply/': [
    '*',
    'audit/',
    'network/',
    'cluster/',
    'workloads/',
    'objects/',
    'plan/',
    'apply.ts',
    'fork.ts',
  ],
  'scheduler/place/': ['rows/', '*'],
  'node/': [
    'async/',
    'diagnostics/',
    'files/',
    'encoding/',
    'actor/',
    'measures/',
    'schedules/',
    'transport/',
    'runtime/',
    'config.ts',
    'consensus/',
    'peers/',
    'chaos/',
    'membership/',
    'secrets/',
    'agent/',
    'autoscale/',
    'network/',
    'volumes/',
    'ca/',
    'control/',
    'data-directory/',
    'acme/',
    'stats/',
    'presence/',
    'images/',
    'api/',
    'dialects/',
    'recovery/',
    'lifecycle/',
    'assemble.ts',
    '*',
  ],
  'node/runtime/': [
    'session.ts',
    'engine-proxy.ts',
    'image-store.ts',
    'pod-sandbox.ts',
    'pod-network.ts',
    'runtime.ts',
    '*',
    'host/',
    'logs/',
    'sessions/',
    'images/',
    'engine/',
    'fake/',
    'process/',
    'docker/',
    'guard/',
    'host-commands.ts',
    'detect.ts',
  ],
  'node/runtime/docker/': [
    'containers.ts',
    '*',
    'images/',
    'proxy/',
    'pod/',
    'sessions/',
    'command-check.ts',
    'states.ts',
    'stats.ts',
    'start.ts',
    'docker.ts',
  ],
  'node/runtime/process/': [
    '*',
    'sockets/',
    'spawn.ts',
    'run-plan.ts',
    'sessions/',
    'monitor.ts',
    'start.ts',
    'process.ts',
  ],
  'node/agent/': ['assignments/', 'prober/', 'container/', 'pod/', '*'],
  'node/api/': [
    'manifests/',
    'requests/',
    'audit-notes.ts',
    'deps.ts',
    'gateway/',
    'logins/',
    'operations/',
    'dialect.ts',
    'http/',
    'dashboard/',
  ],
}

/** Describes each violation of the layers of `root`. `imports` has the files that each source file imports. */
export const findLayerViolations = (
  root: string,
  layers: readonly string[],
  imports: ReadonlyMap<string, readonly string[]>,
): string[] => {
  const layerOf = (file: string): string => {
    const name = file.slice(root.length).replace(/\/.*/, '/')
    return name.endsWith('/') || layers.includes(name) ? name : '*'
  }
  const rankOf = (file: string): number => (file.startsWith(root) ? layers.indexOf(layerOf(file)) : -1)
  const files = [...imports.keys()].filter(file => file.startsWith(root))
  const used = new Set(files.map(layerOf))
  return [
    ...[...used].filter(layer => !layers.includes(layer)).map(layer => `${root}${layer} is in no layer`),
    ...layers.filter(layer => !used.has(layer)).map(layer => `${root}${layer} has no source file`),
    ...files
      .filter(file => rankOf(file) >= 0)
      .flatMap(file =>
        (imports.get(file) ?? [])
          .filter(target => rankOf(target) > rankOf(file))
          .map(target => `${file} imports ${target} from a higher layer`),
      ),
  ]
}
