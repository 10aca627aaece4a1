/** Validates sites (HTTP routes). */
import type { ServedSite, Site } from '../model/site.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import { checkReference } from './formats.ts'
import type { Report } from './report.ts'

/** The maximum number of sites in one workload or object. */
const SITES_MAX = 250
const PATH_LENGTH_MAX = 1_024
/** A lower-case DNS name, optionally with a leading wildcard. */
const HOST =
  /^(?:\*\.)?(?=.{1,253}$)[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?(?:\.[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?)*$/
/** A path with only the characters that an HTTP request line allows. */
const PATH = /^\/[\x21-\x7e]*$/

/** Validates a workload's sites. */
export const checkSites = (report: Report, { sites = [], kind, service }: WorkloadSpec): void => {
  if (sites.length === 0) return
  if (kind === 'batch') report('sites', 'a batch ends, so it has no site')
  const ports = (service?.ports ?? []).filter(({ protocol }) => protocol === 'tcp').map(({ name }) => name)
  checkEach(report, sites)
  for (const [number, { port }] of sites.entries())
    if (!ports.includes(port))
      report(
        `sites[${number}].port`,
        `the service has no TCP port "${port}"${ports.length > 0 ? `: it has ${ports.join(', ')}` : ''}`,
      )
}

/** Validates the sites of an object such as an ingress. The services that they name need not exist yet. */
export const checkServedSites = (report: Report, sites: readonly ServedSite[]): void => {
  checkEach(report, sites)
  for (const [number, { service }] of sites.entries())
    checkReference(report, `sites[${number}].service`, service)
}

const checkEach = (report: Report, sites: readonly Site[]): void => {
  if (sites.length > SITES_MAX) report('sites', `there are at most ${SITES_MAX} sites`)
  const seen = new Set<string>()
  for (const [
    number,
    { host, path = '/', isExact = false, pathPattern = '', certificate },
  ] of sites.entries()) {
    const at = `sites[${number}]`
    if (host !== '' && !HOST.test(host))
      report(
        `${at}.host`,
        `"${host}" is not a valid host name: write it in lower case, without a scheme or port`,
      )
    if (!PATH.test(path) || path.length > PATH_LENGTH_MAX)
      report(`${at}.path`, `"${path.slice(0, 80)}" is not a valid path: it begins with / and has no spaces`)
    else if (/[?#]/.test(path)) report(`${at}.path`, 'a path ends before ? and #')
    if (certificate !== undefined) checkReference(report, `${at}.certificate`, certificate)
    const key = `${host} ${path} ${isExact} ${pathPattern}`
    if (seen.has(key)) report(at, `${host}${path} is there twice`)
    seen.add(key)
  }
}
