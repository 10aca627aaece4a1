/**
 * Classifies the Ingress annotations that were not translated into proxy rules: each is accepted, accepted with a
 * warning, or rejected because it may restrict access. Controllers use similar names under their own prefixes, so the
 * patterns match keywords. Sources: the annotation references of ingress-nginx, Traefik and HAProxy's ingress
 * controller.
 */
import type { Labels } from '../../model/meta.ts'
import { classifyUnknown, type UnsupportedSetting } from '../../validate/settings.ts'
import { NGINX } from './ingress-rules.ts'
import { isFalse, splitList } from './matchers.ts'
import {
  classifyRouterOption,
  hasOnlySecureEntryPoints,
  NO_BACKEND_TLS,
  NO_TLS_OPTIONS,
} from './traefik-settings.ts'

const TRAEFIK_ROUTER = 'traefik.ingress.kubernetes.io/router.'
const CLASS = 'kubernetes.io/ingress.class'
const NAME_LENGTH_MAX = 320

/**
 * Matches the annotation prefixes of ingress controllers. Other annotations are treated as metadata, unless their names
 * suggest access control.
 */
const CONTROLLER =
  /ingress|nginx|haproxy|traefik|konghq|projectcontour|apisix|zalando\.org|ambassador|pomerium|tailscale|networking\.gke\.io|ngrok|higress|cilium/
/**
 * Matches the prefixes of tools that only read an Ingress. Their annotations are harmless despite names such as
 * `widget.password`.
 */
const METADATA =
  /(?:^|\.)(?:kubectl\.kubernetes\.io|helm\.sh|argoproj\.io|fluxcd\.io|cattle\.io|gethomepage\.dev|stakater\.com|prometheus\.io)$/
const NEEDS_OTHER_CONTROLLER = /(?:^|\.)(?:cert-manager\.io|external-dns\.alpha\.kubernetes\.io)$/

const unsupported = (what: string): UnsupportedSetting => ({
  refused: `Tutti supports ${what} only through the annotations of ingress-nginx that "tutti help site-labels" lists`,
})
const NO_REWRITE = unsupported('rewrites')

/**
 * Patterns for annotations that may restrict access. They are tested against the name after the prefix, with its words
 * joined by hyphens. The first match wins.
 */
const PROTECTIONS: readonly (readonly [RegExp, UnsupportedSetting])[] = [
  [
    /auth-tls|client-(?:ca|crt|cert)|passthrough|ciphers|(?:ssl|tls)-(?:min|options|policy|protocols)/,
    NO_TLS_OPTIONS,
  ],
  [/proxy-ssl|server-(?:ssl|ca|crt)|secure-backends|ssl-services/, NO_BACKEND_TLS],
  [/(?:^|-)(?:auth|oauth|oidc|jwt)(?:$|-)/, unsupported('authentication')],
  [/(?:^|-)limit-(?:r|conn|burst)|rate-?limit/, unsupported('rate limits')],
  [/source-range|cidrs|(?:white|black|allow|deny|block)-?list/, unsupported('address filters')],
  [/(?:permanent|temporal|request)-redirect$|^redirect-(?:to|regex)$/, unsupported('redirects')],
  [
    /snippet|plugin|polic(?:y|ies)|filter|predicate|owasp|protect|allowed|^(?:config|cr)-|^(?:actions|conditions)-|request-set-header|proxy-set-headers|route/,
    { refused: "only the annotation's own controller can evaluate it, and it may restrict access" },
  ],
]

const INTERNAL = /(?:^|[^a-z])(?:internal|private|intranet|vpn|lan|tailscale)(?:$|[^a-z])/i
const NOT_PUBLIC = { refused: 'Tutti serves routes publicly on every node' }
const UNKNOWN = { warned: 'Tutti does not implement this annotation' }

/**
 * `translated` holds the outcomes of the ingress-nginx annotations that were translated into rules, by name without the
 * prefix.
 */
export const classifyIngress = (
  annotations: Labels,
  siteClass: string | undefined,
  translated: ReadonlyMap<string, UnsupportedSetting | null>,
): readonly (readonly [name: string, setting: UnsupportedSetting | null])[] => [
  [`the ingress class ${siteClass}`, INTERNAL.test(siteClass ?? '') ? NOT_PUBLIC : null],
  ...Object.entries(annotations).map(([name, value]) => {
    const short = name.slice(0, NAME_LENGTH_MAX)
    const setting = name.startsWith(NGINX) ? translated.get(name.slice(NGINX.length)) : undefined
    return [
      `metadata.annotations[${short}]`,
      setting === undefined ? classifyAnnotation(short, String(value ?? '')) : setting,
    ] as const
  }),
]

/** Whether the annotations forbid plain HTTP, with or without a `tls` section. */
export const requiresHttps = (annotations: Labels): boolean =>
  Object.entries(annotations).some(([name, value]) => forbidsHttp(name, String(value ?? '')))

const forbidsHttp = (name: string, value: string): boolean => {
  if (name === 'kubernetes.io/ingress.allow-http') return isFalse(value)
  if (name === `${TRAEFIK_ROUTER}entrypoints`) return hasOnlySecureEntryPoints(value)
  // ingress-nginx applies its `ssl-redirect` only to hosts with a `tls` section.
  if (name === `${NGINX}ssl-redirect` || value === '' || isFalse(value)) return false
  return name === `${TRAEFIK_ROUTER}tls` || /\/(?:(?:force-)?ssl-redirect|redirect-to-https)$/.test(name)
}

const classifyAnnotation = (name: string, value: string): UnsupportedSetting | null => {
  if (name === CLASS || forbidsHttp(name, value) || value.trim() === '') return null
  const slash = name.indexOf('/')
  const prefix = name.slice(0, Math.max(0, slash)).toLowerCase()
  const option = name.slice(slash + 1).toLowerCase()
  if (METADATA.test(prefix)) return null
  if (NEEDS_OTHER_CONTROLLER.test(prefix)) return { warned: 'it needs its own controller in the cluster' }
  if (name.startsWith(TRAEFIK_ROUTER) && !/^router\.(?:middlewares|pathmatcher)$/.test(option))
    return classifyRouterOption(option.slice('router.'.length), value)
  if (!CONTROLLER.test(prefix)) {
    const setting = classifyUnknown(name)
    return 'refused' in setting ? setting : null
  }
  return classifyControllerOption(name, option.replace(/[._]/g, '-'), value)
}

const classifyControllerOption = (name: string, option: string, value: string): UnsupportedSetting | null => {
  if (name === `${NGINX}ssl-redirect` || (name === `${NGINX}affinity` && value === 'cookie')) return null
  if (isFalse(value) && /^enable-|ssl-redirect$|^ssl-passthrough$|^use-regex$/.test(option)) return null
  if (/^(?:white|allow)-?list(?:-source-range)?$/.test(option) && splitList(value).includes('0.0.0.0/0'))
    return null
  if (name === `${NGINX}use-regex`) return null
  // A target with its own path prefix confines clients to a part of the application, so it cannot be ignored.
  if (option === 'rewrite-target') return /^\/?(?:\$\d)?$/.test(value) ? UNKNOWN : NO_REWRITE
  if (option === 'path-rewrite' || option === 'rewrites') return NO_REWRITE
  if (option === 'backend-protocol' && /^(?:https|grpcs)$/i.test(value)) return NO_BACKEND_TLS
  if (option === 'scheme' && INTERNAL.test(value)) return NOT_PUBLIC
  if (option === 'use-private-ip' && isFalse(value)) return null
  // These are safe to ignore. Without CORS headers, browsers allow less. Tutti's sticky cookie is always HttpOnly, and
  // is not a credential.
  if (/(?:^|-)cors(?:$|-)|cookie/.test(option) && !option.startsWith('auth')) return UNKNOWN
  const protection = PROTECTIONS.find(([pattern]) => pattern.test(option.replace(/^router-/, '')))?.[1]
  const setting = protection ?? classifyUnknown(name.slice(name.indexOf('/') + 1))
  return 'refused' in setting ? setting : UNKNOWN
}
