/**
 * Automatic TLS certificates for sites (the hostnames that the built-in reverse proxy serves). The leader orders and
 * renews them through ACME, and every node serves them.
 *
 * renewal.ts starts a job for each hostname that schedule.ts finds due. issuer.ts runs the job: a preflight check, then
 * an order (client.ts, session.ts) with an HTTP-01 challenge, or a DNS-01 challenge through dns/. Certificates,
 * statuses and pending challenges are objects in the replicated state (store.ts), so a new leader continues where the
 * previous one stopped. serving.ts provides them to the proxy, and report.ts to the API.
 */
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import type { Log } from '../diagnostics/log.ts'
import type { Network } from '../network/network.ts'
import type { Vault } from '../secrets/vault.ts'
import { createAcmeClient } from './client.ts'
import { createDnsRecords } from './dns/records.ts'
import { createPreflight } from './preflight.ts'
import { startRenewal } from './renewal.ts'
import { createRenewalInfoClient } from './renewal-info.ts'
import { serveCertificates } from './serving.ts'

export type CertificateParts = {
  readonly node: { readonly consensus: Consensus; readonly vault: Vault }
  readonly network: Pick<Network, 'certify'>
  readonly clock: Clock
  readonly log: Log
}

/** Returns a function that stops the renewal controller. */
export const startCertificates = ({ node, network, clock, log }: CertificateParts): (() => void) => {
  const { consensus, vault } = node
  network.certify(serveCertificates({ consensus, vault, log }))
  return startRenewal({
    consensus,
    vault,
    clock,
    log,
    order: createAcmeClient(clock),
    fetchRenewalInfo: createRenewalInfoClient(clock),
    preflight: createPreflight(clock),
    dns: createDnsRecords(clock, log),
  })
}
