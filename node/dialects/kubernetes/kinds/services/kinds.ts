/** Lists the service discovery kinds: Service, Endpoints and EndpointSlice. */

import type { KindFactory } from '../../core/kind.ts'
import { endpointSlices } from './endpoints/endpoint-slices.ts'
import { endpoints } from './endpoints/endpoints.ts'
import { services } from './services.ts'

export const serviceKinds: KindFactory = deps => [services(deps), endpoints(deps), endpointSlices(deps)]
