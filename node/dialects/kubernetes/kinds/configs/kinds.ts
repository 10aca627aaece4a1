/** Lists the configuration kinds: ConfigMap and Secret. */
import type { KindFactory } from '../../core/kind.ts'
import { configMaps } from './config-maps.ts'
import { withRootCertificate } from './root-certificate.ts'
import { secrets } from './secrets.ts'

export const configKinds: KindFactory = deps => [withRootCertificate(deps, configMaps(deps)), secrets(deps)]
