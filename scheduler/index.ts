/** All that other folders may import: the replicated state, its commands, and the functions that plan changes. */

export {
  countWithin,
  cpuOf,
  type Desired,
  desiredCount,
  isSettled,
  type Measured,
  memoryOf,
  needLater,
  type PodUse,
} from './autoscale/desired.ts'
export { Growth, machineAheadMs } from './autoscale/growth.ts'
export { DOWN_AFTER_MS_DEFAULT, SteadyCount } from './autoscale/steady.ts'
export { progressOf as progressOfBatch } from './batch/progress.ts'
export { canonicalText, compareText, isSame } from './canonical.ts'
export { freeOn, reservedOn, resourceRequestsOf } from './capacity.ts'
export type * from './cluster-autoscaler/model.ts'
export { isOpen as isOpenRequest, withAnswer } from './cluster-autoscaler/requests.ts'
export {
  COOL_DOWN_MS_DEFAULT,
  IDLE_MS_DEFAULT,
  START_MS_DEFAULT,
  whyNoMachines,
} from './cluster-autoscaler/settings.ts'
export { type MachineStatus, machineStatusOf } from './cluster-autoscaler/status.ts'
export { type HookCall, MachineKeeper, type MachineStep } from './cluster-autoscaler/steps.ts'
export {
  type ConfigRow,
  configKind,
  configOfPod,
  findConfig,
  registryConfigOfPod,
  withKind,
} from './configs.ts'
export { reusablePodOf } from './container-reuse.ts'
export { dependenciesOf } from './dependencies.ts'
export { deploymentOf, nextOfDeployment } from './deployments.ts'
export { isDrainOverridden } from './drain-override.ts'
export { explain } from './explain/explain.ts'
export type * from './explain/explanation.ts'
export { hashText } from './hash.ts'
export { weakenedBy } from './isolation.ts'
export { nextSilenceMs, STOP_GRACE_MS, silenceOfEndMs } from './lease.ts'
export { canTransition, isEnded, isReady, isRestarting } from './lifecycle.ts'
export type * from './model/access.ts'
export type * from './model/audit.ts'
export type * from './model/autoscale.ts'
export type * from './model/batch.ts'
export type * from './model/config.ts'
export type * from './model/container.ts'
export { DOWNLOADS_FOLDER } from './model/container.ts'
export type * from './model/deployment.ts'
export { DOCKER_OPTIONS } from './model/docker-options.ts'
export type * from './model/meta.ts'
export type * from './model/mount.ts'
export type * from './model/network.ts'
export type * from './model/node.ts'
export type * from './model/object.ts'
export type * from './model/placement.ts'
export type * from './model/pod.ts'
export { ADDRESS_VARIABLE, isPodInfo, POD_INFO } from './model/pod-info.ts'
export type * from './model/policy.ts'
export type * from './model/rollout.ts'
export type * from './model/schedule.ts'
export type * from './model/security.ts'
export type * from './model/service.ts'
export type * from './model/site.ts'
export { isTemplate, isWantedSlot, wantedSlots } from './model/slots.ts'
export type * from './model/volume.ts'
export type * from './model/workload.ts'
export {
  bareName,
  DEFAULT_NAMESPACE,
  findTarget,
  inNamespace,
  isNamespace,
  isWorkloadName,
  namespaceOf,
  parseTarget,
} from './namespace.ts'
export { OfferBook } from './offers/book.ts'
export type { Offer, OfferEvent } from './offers/offer.ts'
export {
  RESERVATION,
  reservationKey,
  reservationsOf,
  unusedOn,
  unusedParts,
} from './offers/reservations.ts'
export { isOneOff, ONE_OFF_LABEL } from './one-off.ts'
export { compilePattern } from './pattern.ts'
export { attributeGuess } from './place/attributes.ts'
export { CANDIDATES_KEPT_MAX } from './place/decision.ts'
export { diskWords } from './place/disk.ts'
export { hasHostCommands } from './place/match.ts'
export { place } from './place/place.ts'
export type * from './place/placement.ts'
export { whyNotDrainable } from './plan/drain-check.ts'
export { PlanMemory } from './plan/memory.ts'
export { PENDING_KEPT_MAX } from './plan/pending.ts'
export { plan, planPods } from './plan/plan.ts'
export { filledName } from './pod-names.ts'
export { lossesOf, probationLeftMs } from './probation.ts'
export type * from './reconcile/action.ts'
export { whyUpdateWaits } from './reconcile/prior-work.ts'
export { nextDueMs, reconcile } from './reconcile/reconcile.ts'
export { FINISH_MS_MAX } from './reconcile/slot-actions.ts'
export { watchedUntilMs } from './reconcile/trial.ts'
export { countWanted, type SlotEnd, slotEndsOf } from './reconcile/wanted.ts'
export { regionOf } from './regions/region.ts'
export { isMisplaced, isOutdated, revisionOf } from './replacement.ts'
export { isOverdue } from './rollout/rules.ts'
export { isGivenUp } from './rollout/slot.ts'
export { isSuspended, type NextTime, nextRunMs } from './schedule/steps.ts'
export { HOST_CLAIM, HOST_SHARE, hostObjectName, isHostSharedWith } from './services/host-claims.ts'
export {
  findAddedHosts,
  findHostConflict,
  findHostNamespaces,
  findHostOverlaps,
  findShadowingSites,
  sitesByHost,
  wildcardOf,
} from './services/hostnames.ts'
export {
  asksForImagePort,
  IMAGE_PORT_LABELS,
  listeningPortsOf,
  SITE_PORT_DEFAULT,
  withImagePort,
} from './services/image-port.ts'
export { reviewSiteLabels, sitesInLabels } from './services/label-sites.ts'
export { type NamedPod, namedPodOf, namedPodsOf } from './services/named-pods.ts'
export { NODE_PORTS } from './services/node-ports.ts'
export {
  enforcesInternal,
  hasSeparateNetworks,
  isInternalOnly,
  NAMELESS_NETWORK,
  namedNetworks,
  podNetworks,
  SEPARATE_NETWORKS_LABEL,
} from './services/pod-networks.ts'
export { type Allowed, findPolicyGaps, type PodPolicy, podPoliciesOf } from './services/policies.ts'
export { isAllowed, type PolicyLookup, policyLookupOf } from './services/policy-lookup.ts'
export {
  hasPathPatterns,
  LITERAL_PATH,
  looksLikePattern,
  readIngress,
} from './services/proxies/ingress-sites.ts'
export {
  escapeReplacement,
  findRedirectTarget,
  groupReference,
  ingressPatternOf,
  ORIGIN_PATTERN,
} from './services/proxies/site-rules.ts'
export {
  addressOfNumber,
  apiAddressOf,
  doOverlap,
  gatewayOf,
  isInRange,
  isLoopback,
  NETWORK_DEFAULT,
  nodeNumberMax,
  numberOfAddress,
  otherDnsOf,
  parseRange,
  subnetOf,
  whyNoNetwork,
} from './services/ranges.ts'
export { isServing, selectedPods } from './services/selected.ts'
export { type Endpoint, placesOf, type ServiceMember, type ServiceView } from './services/service-view.ts'
export { servicesOf } from './services/services.ts'
export { hasOwnController, portOfSite, type SiteView, sitesOf, sitesOfSpec } from './services/sites.ts'
export { type Part, partsOf } from './share/parts.ts'
export { shareOut, shareSteps } from './share/share-out.ts'
export type * from './share/tenant.ts'
export {
  DEFAULT_TENANT,
  SHARES,
  shareObjectOf,
  tenantOf,
  tenantOfObject,
  tenantOfRole,
  tenantsOf,
} from './share/tenants.ts'
export { NOTES_MAX } from './state/apply/audit-notes.ts'
export { GROUP_COMMANDS_MAX } from './state/apply/group.ts'
export { versionBefore } from './state/apply/history.ts'
export { checkJoinToken } from './state/apply/join-token.ts'
export { apply, skipEntry } from './state/apply.ts'
export { CHAIN_START, headOf, recordOf } from './state/audit/trail.ts'
export {
  ChangeLog,
  type EntryChanges,
  type RowChange,
  versionOfRows,
} from './state/changes.ts'
export * from './state/commands.ts'
export { hasLiveConfigs, usersOfConfig } from './state/config-users.ts'
export { departedOf } from './state/departed.ts'
export { digestOf, digestSteps } from './state/digest.ts'
export { eventsOf } from './state/events.ts'
export { type Fork, forkOf, TRIED_INDEX } from './state/fork.ts'
export * from './state/node-reports.ts'
export * from './state/plan-changes.ts'
export {
  checkProtocol,
  newPartOf,
  olderMembers,
  PROTOCOL,
  protocolLevel,
  protocolOf,
} from './state/protocol.ts'
export { membersWithoutKeys } from './state/secret-keys.ts'
export { restoreState, snapshotOf } from './state/snapshot.ts'
export type * from './state/state.ts'
export {
  ENDED_KEPT_PER_SLOT,
  emptyState,
  podsOfNode,
  podsOfWorkload,
  REQUESTS_KEPT_MAX,
  slotKey,
  takeChanges,
} from './state/tables.ts'
export { KEEP_PODS_MS, podsKeptMsOf, stoppedWords } from './stopped-node.ts'
export { hasVanished, VANISH_MS_MAX } from './termination-notice.ts'
export {
  type HealthTimes,
  IMAGE_HEALTH_LABEL,
  isHealthRequired,
  readImageHealthLabels,
  validateImageHealthLabels,
} from './validate/image-health.ts'
export { isTmpfsOption } from './validate/mounts.ts'
export { LABEL_KEY } from './validate/names.ts'
export type { Problem } from './validate/report.ts'
export {
  classifyUnknown,
  IGNORED_FIELDS_LABEL,
  reviewSettings,
  type SettingsReview,
  type UnsupportedSetting,
} from './validate/settings.ts'
export { findSyntaxProblem } from './validate/site-rules.ts'
export { sameTemplate, validateSpec } from './validate/spec.ts'
export { isHostAddress } from './validate/texts.ts'
export {
  hasSlotVolumes,
  isUnnamedVolume,
  volumeKey,
  volumeNameOf,
  volumesOfNode,
  volumesOfOthers,
} from './volumes.ts'
export { VOTERS_MAX_CHOICES, VOTERS_MAX_DEFAULT } from './voters.ts'
export {
  REGION_LOSS_MS_DEFAULT,
  regionLossMsOf,
  ZONE_LOSS_MS_DEFAULT,
  ZONE_LOSS_MS_MAX,
  zoneLossMsOf,
} from './zone-loss.ts'
