/** The Google API discovery document at `/fleet/v1/discovery`, from which programs generate their clients. */
const method = (httpMethod: string, path: string) => ({ httpMethod, path })

export const DISCOVERY = {
  kind: 'discovery#restDescription',
  discoveryVersion: 'v1',
  id: 'fleet:v1',
  name: 'fleet',
  version: 'v1',
  protocol: 'rest',
  basePath: '/fleet/v1/',
  resources: {
    Machines: { methods: { List: method('GET', 'machines') } },
    Units: {
      methods: {
        Delete: method('DELETE', 'units/{unitName}'),
        Get: method('GET', 'units/{unitName}'),
        List: method('GET', 'units'),
        Set: method('PUT', 'units/{unitName}'),
      },
    },
    UnitState: { methods: { List: method('GET', 'state') } },
  },
} as const
