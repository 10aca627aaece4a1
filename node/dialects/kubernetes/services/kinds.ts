/** How clients reach pods. */

import { endpointSlices } from '../endpoints/endpoint-slices.ts'
import { endpoints } from '../endpoints/endpoints.ts'
import type { KindFactory } from '../kind.ts'
import { services } from './services.ts'

export const serviceKinds: KindFactory = deps => [services(deps), endpoints(deps), endpointSlices(deps)]
