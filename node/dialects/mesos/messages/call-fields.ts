/**
 * The protobuf schema of the calls, events and responses of the scheduler, executor and operator APIs, as of Mesos
 * 1.11. `schema.ts` explains the notation.
 */
export const CALL_FIELDS = `
scheduler.AttributeConstraint: selector 1 Selector!, predicate 2 Predicate!
scheduler.AttributeConstraint.Predicate: exists 1 Exists, not_exists 2 NotExists, text_equals 3 TextEquals,
  text_not_equals 4 TextNotEquals, text_matches 5 TextMatches, text_not_matches 6 TextNotMatches
scheduler.AttributeConstraint.Predicate.Exists:
scheduler.AttributeConstraint.Predicate.NotExists:
scheduler.AttributeConstraint.Predicate.TextEquals: value 1 string!
scheduler.AttributeConstraint.Predicate.TextMatches: regex 1 string!
scheduler.AttributeConstraint.Predicate.TextNotEquals: value 1 string!
scheduler.AttributeConstraint.Predicate.TextNotMatches: regex 1 string!
scheduler.AttributeConstraint.Selector: pseudoattribute_type 1 PseudoattributeType, attribute_name 2 string
enum scheduler.AttributeConstraint.Selector.PseudoattributeType: UNKNOWN 0, HOSTNAME 1, REGION 2, ZONE 3
scheduler.Call: framework_id 1 FrameworkID, type 2 Type, subscribe 3 Subscribe, accept 4 Accept, decline 5 Decline,
  accept_inverse_offers 13 AcceptInverseOffers, decline_inverse_offers 14 DeclineInverseOffers, revive 15 Revive, kill 6 Kill,
  shutdown 7 Shutdown, acknowledge 8 Acknowledge, acknowledge_operation_status 17 AcknowledgeOperationStatus, reconcile 9 Reconcile,
  reconcile_operations 18 ReconcileOperations, message 10 Message, request 11 Request, suppress 16 Suppress,
  update_framework 19 UpdateFramework
scheduler.Call.Accept: offer_ids 1 OfferID[], operations 2 Offer.Operation[], filters 3 Filters
scheduler.Call.AcceptInverseOffers: inverse_offer_ids 1 OfferID[], filters 2 Filters
scheduler.Call.Acknowledge: agent_id 1 AgentID!, task_id 2 TaskID!, uuid 3 bytes!
scheduler.Call.AcknowledgeOperationStatus: agent_id 1 AgentID, resource_provider_id 2 ResourceProviderID, uuid 3 bytes!,
  operation_id 4 OperationID!
scheduler.Call.Decline: offer_ids 1 OfferID[], filters 2 Filters
scheduler.Call.DeclineInverseOffers: inverse_offer_ids 1 OfferID[], filters 2 Filters
scheduler.Call.Kill: task_id 1 TaskID!, agent_id 2 AgentID, kill_policy 3 KillPolicy
scheduler.Call.Message: agent_id 1 AgentID!, executor_id 2 ExecutorID!, data 3 bytes!
scheduler.Call.Reconcile: tasks 1 Task[]
scheduler.Call.Reconcile.Task: task_id 1 TaskID!, agent_id 2 AgentID
scheduler.Call.ReconcileOperations: operations 1 Operation[]
scheduler.Call.ReconcileOperations.Operation: operation_id 1 OperationID!, agent_id 2 AgentID, resource_provider_id 3 ResourceProviderID
scheduler.Call.Request: requests 1 .Request[]
scheduler.Call.Revive: roles 1 string[]
scheduler.Call.Shutdown: executor_id 1 ExecutorID!, agent_id 2 AgentID!
scheduler.Call.Subscribe: framework_info 1 FrameworkInfo!, suppressed_roles 2 string[], offer_constraints 3 OfferConstraints
scheduler.Call.Suppress: roles 1 string[]
enum scheduler.Call.Type: UNKNOWN 0, SUBSCRIBE 1, TEARDOWN 2, ACCEPT 3, DECLINE 4, ACCEPT_INVERSE_OFFERS 13, DECLINE_INVERSE_OFFERS 14,
  REVIVE 5, KILL 6, SHUTDOWN 7, ACKNOWLEDGE 8, ACKNOWLEDGE_OPERATION_STATUS 15, RECONCILE 9, RECONCILE_OPERATIONS 16, MESSAGE 10,
  REQUEST 11, SUPPRESS 12, UPDATE_FRAMEWORK 17
scheduler.Call.UpdateFramework: framework_info 1 FrameworkInfo!, suppressed_roles 2 string[], offer_constraints 3 OfferConstraints
scheduler.Event: type 1 Type, subscribed 2 Subscribed, offers 3 Offers, inverse_offers 9 InverseOffers, rescind 4 Rescind,
  rescind_inverse_offer 10 RescindInverseOffer, update 5 Update, update_operation_status 11 UpdateOperationStatus, message 6 Message,
  failure 7 Failure, error 8 Error
scheduler.Event.Error: message 1 string!
scheduler.Event.Failure: agent_id 1 AgentID, executor_id 2 ExecutorID, status 3 int32
scheduler.Event.InverseOffers: inverse_offers 1 InverseOffer[]
scheduler.Event.Message: agent_id 1 AgentID!, executor_id 2 ExecutorID!, data 3 bytes!
scheduler.Event.Offers: offers 1 Offer[]
scheduler.Event.Rescind: offer_id 1 OfferID!
scheduler.Event.RescindInverseOffer: inverse_offer_id 1 OfferID!
scheduler.Event.Subscribed: framework_id 1 FrameworkID!, heartbeat_interval_seconds 2 double, master_info 3 MasterInfo
enum scheduler.Event.Type: UNKNOWN 0, SUBSCRIBED 1, OFFERS 2, INVERSE_OFFERS 9, RESCIND 3, RESCIND_INVERSE_OFFER 10, UPDATE 4,
  UPDATE_OPERATION_STATUS 11, MESSAGE 5, FAILURE 6, ERROR 7, HEARTBEAT 8
scheduler.Event.Update: status 1 TaskStatus!
scheduler.Event.UpdateOperationStatus: status 1 OperationStatus!
scheduler.OfferConstraints: role_constraints 1 RoleConstraints{}
scheduler.OfferConstraints.RoleConstraints: groups 1 Group[]
scheduler.OfferConstraints.RoleConstraints.Group: attribute_constraints 1 AttributeConstraint[]
executor.Call: executor_id 1 ExecutorID!, framework_id 2 FrameworkID!, type 3 Type, subscribe 4 Subscribe, update 5 Update,
  message 6 Message
executor.Call.Message: data 2 bytes!
executor.Call.Subscribe: unacknowledged_tasks 1 TaskInfo[], unacknowledged_updates 2 Update[]
enum executor.Call.Type: UNKNOWN 0, SUBSCRIBE 1, UPDATE 2, MESSAGE 3, HEARTBEAT 4
executor.Call.Update: status 1 TaskStatus!
executor.Event: type 1 Type, subscribed 2 Subscribed, acknowledged 3 Acknowledged, launch 4 Launch, launch_group 8 LaunchGroup,
  kill 5 Kill, message 6 Message, error 7 Error
executor.Event.Acknowledged: task_id 1 TaskID!, uuid 2 bytes!
executor.Event.Error: message 1 string!
executor.Event.Kill: task_id 1 TaskID!, kill_policy 2 KillPolicy
executor.Event.Launch: task 1 TaskInfo!
executor.Event.LaunchGroup: task_group 1 TaskGroupInfo!
executor.Event.Message: data 1 bytes!
executor.Event.Subscribed: executor_info 1 ExecutorInfo!, framework_info 2 FrameworkInfo!, agent_info 3 AgentInfo!,
  container_id 4 ContainerID
enum executor.Event.Type: UNKNOWN 0, SUBSCRIBED 1, LAUNCH 2, LAUNCH_GROUP 8, KILL 3, ACKNOWLEDGED 4, MESSAGE 5, ERROR 6, SHUTDOWN 7,
  HEARTBEAT 9
master.Call: type 1 Type, get_metrics 2 GetMetrics, set_logging_level 3 SetLoggingLevel, list_files 4 ListFiles, read_file 5 ReadFile,
  update_weights 6 UpdateWeights, reserve_resources 7 ReserveResources, unreserve_resources 8 UnreserveResources,
  create_volumes 9 CreateVolumes, destroy_volumes 10 DestroyVolumes, grow_volume 18 GrowVolume, shrink_volume 19 ShrinkVolume,
  update_maintenance_schedule 11 UpdateMaintenanceSchedule, start_maintenance 12 StartMaintenance, stop_maintenance 13 StopMaintenance,
  drain_agent 21 DrainAgent, deactivate_agent 22 DeactivateAgent, reactivate_agent 23 ReactivateAgent, update_quota 20 UpdateQuota,
  teardown 16 Teardown, mark_agent_gone 17 MarkAgentGone, set_quota 14 SetQuota, remove_quota 15 RemoveQuota
master.Call.CreateVolumes: agent_id 1 AgentID!, volumes 2 Resource[]
master.Call.DeactivateAgent: agent_id 1 AgentID!
master.Call.DestroyVolumes: agent_id 1 AgentID!, volumes 2 Resource[]
master.Call.DrainAgent: agent_id 1 AgentID!, max_grace_period 2 google.protobuf.Duration, mark_gone 3 bool=false
master.Call.GetMetrics: timeout 1 DurationInfo
master.Call.GrowVolume: agent_id 1 AgentID, volume 2 Resource!, addition 3 Resource!
master.Call.ListFiles: path 1 string!
master.Call.MarkAgentGone: agent_id 1 AgentID!
master.Call.ReactivateAgent: agent_id 1 AgentID!
master.Call.ReadFile: path 1 string!, offset 2 uint64!, length 3 uint64
master.Call.RemoveQuota: role 1 string!
master.Call.ReserveResources: agent_id 1 AgentID!, source 3 Resource[], resources 2 Resource[]
master.Call.SetLoggingLevel: level 1 uint32!, duration 2 DurationInfo!
master.Call.SetQuota: quota_request 1 quota.QuotaRequest!
master.Call.ShrinkVolume: agent_id 1 AgentID, volume 2 Resource!, subtract 3 Value.Scalar!
master.Call.StartMaintenance: machines 1 MachineID[]
master.Call.StopMaintenance: machines 1 MachineID[]
master.Call.Teardown: framework_id 1 FrameworkID!
enum master.Call.Type: UNKNOWN 0, GET_HEALTH 1, GET_FLAGS 2, GET_VERSION 3, GET_METRICS 4, GET_LOGGING_LEVEL 5, SET_LOGGING_LEVEL 6,
  LIST_FILES 7, READ_FILE 8, GET_STATE 9, GET_AGENTS 10, GET_FRAMEWORKS 11, GET_EXECUTORS 12, GET_OPERATIONS 33, GET_TASKS 13,
  GET_ROLES 14, GET_WEIGHTS 15, UPDATE_WEIGHTS 16, GET_MASTER 17, SUBSCRIBE 18, RESERVE_RESOURCES 19, UNRESERVE_RESOURCES 20,
  CREATE_VOLUMES 21, DESTROY_VOLUMES 22, GROW_VOLUME 34, SHRINK_VOLUME 35, GET_MAINTENANCE_STATUS 23, GET_MAINTENANCE_SCHEDULE 24,
  UPDATE_MAINTENANCE_SCHEDULE 25, START_MAINTENANCE 26, STOP_MAINTENANCE 27, DRAIN_AGENT 37, DEACTIVATE_AGENT 38, REACTIVATE_AGENT 39,
  GET_QUOTA 28, UPDATE_QUOTA 36, SET_QUOTA 29, REMOVE_QUOTA 30, TEARDOWN 31, MARK_AGENT_GONE 32
master.Call.UnreserveResources: agent_id 1 AgentID!, resources 2 Resource[]
master.Call.UpdateMaintenanceSchedule: schedule 1 maintenance.Schedule!
master.Call.UpdateQuota: force 1 bool, quota_configs 2 quota.QuotaConfig[]
master.Call.UpdateWeights: weight_infos 1 WeightInfo[]
master.Event: type 1 Type, subscribed 2 Subscribed, task_added 3 TaskAdded, task_updated 4 TaskUpdated, agent_added 5 AgentAdded,
  agent_removed 6 AgentRemoved, framework_added 7 FrameworkAdded, framework_updated 8 FrameworkUpdated,
  framework_removed 9 FrameworkRemoved
master.Event.AgentAdded: agent 1 Response.GetAgents.Agent!
master.Event.AgentRemoved: agent_id 1 AgentID!
master.Event.FrameworkAdded: framework 1 Response.GetFrameworks.Framework!
master.Event.FrameworkRemoved: framework_info 1 FrameworkInfo!
master.Event.FrameworkUpdated: framework 1 Response.GetFrameworks.Framework!
master.Event.Subscribed: get_state 1 Response.GetState, heartbeat_interval_seconds 2 double
master.Event.TaskAdded: task 1 Task!
master.Event.TaskUpdated: framework_id 1 FrameworkID!, status 2 TaskStatus!, state 3 TaskState!
enum master.Event.Type: UNKNOWN 0, SUBSCRIBED 1, TASK_ADDED 2, TASK_UPDATED 3, AGENT_ADDED 4, AGENT_REMOVED 5, FRAMEWORK_ADDED 6,
  FRAMEWORK_UPDATED 7, FRAMEWORK_REMOVED 8, HEARTBEAT 9
master.Response: type 1 Type, get_health 2 GetHealth, get_flags 3 GetFlags, get_version 4 GetVersion, get_metrics 5 GetMetrics,
  get_logging_level 6 GetLoggingLevel, list_files 7 ListFiles, read_file 8 ReadFile, get_state 9 GetState, get_agents 10 GetAgents,
  get_frameworks 11 GetFrameworks, get_executors 12 GetExecutors, get_operations 20 GetOperations, get_tasks 13 GetTasks,
  get_roles 14 GetRoles, get_weights 15 GetWeights, get_master 16 GetMaster, get_maintenance_status 17 GetMaintenanceStatus,
  get_maintenance_schedule 18 GetMaintenanceSchedule, get_quota 19 GetQuota
master.Response.GetAgents: agents 1 Agent[], recovered_agents 2 AgentInfo[]
master.Response.GetAgents.Agent: agent_info 1 AgentInfo!, active 2 bool!, deactivated 12 bool, version 3 string!, pid 4 string,
  registered_time 5 TimeInfo, reregistered_time 6 TimeInfo, total_resources 7 Resource[], allocated_resources 8 Resource[],
  offered_resources 9 Resource[], capabilities 10 AgentInfo.Capability[], resource_providers 11 ResourceProvider[],
  drain_info 13 DrainInfo, estimated_drain_start_time 14 TimeInfo
master.Response.GetAgents.Agent.ResourceProvider: resource_provider_info 1 ResourceProviderInfo!, total_resources 2 Resource[]
master.Response.GetExecutors: executors 1 Executor[], orphan_executors 2 Executor[]
master.Response.GetExecutors.Executor: executor_info 1 ExecutorInfo!, agent_id 2 AgentID!
master.Response.GetFlags: flags 1 Flag[]
master.Response.GetFrameworks: frameworks 1 Framework[], completed_frameworks 2 Framework[], recovered_frameworks 3 FrameworkInfo[]
master.Response.GetFrameworks.Framework: framework_info 1 FrameworkInfo!, active 2 bool!, connected 3 bool!, recovered 11 bool!,
  registered_time 4 TimeInfo, reregistered_time 5 TimeInfo, unregistered_time 6 TimeInfo, offers 7 Offer[],
  inverse_offers 8 InverseOffer[], allocated_resources 9 Resource[], offered_resources 10 Resource[],
  offer_constraints 12 scheduler.OfferConstraints
master.Response.GetHealth: healthy 1 bool!
master.Response.GetLoggingLevel: level 1 uint32!
master.Response.GetMaintenanceSchedule: schedule 1 maintenance.Schedule!
master.Response.GetMaintenanceStatus: status 1 maintenance.ClusterStatus!
master.Response.GetMaster: master_info 1 MasterInfo, start_time 2 double, elected_time 3 double
master.Response.GetMetrics: metrics 1 Metric[]
master.Response.GetOperations: operations 1 Operation[]
master.Response.GetQuota: status 1 quota.QuotaStatus!
master.Response.GetRoles: roles 1 Role[]
master.Response.GetState: get_tasks 1 GetTasks, get_executors 2 GetExecutors, get_frameworks 3 GetFrameworks, get_agents 4 GetAgents
master.Response.GetTasks: pending_tasks 1 Task[], tasks 2 Task[], unreachable_tasks 5 Task[], completed_tasks 3 Task[],
  orphan_tasks 4 Task[]
master.Response.GetVersion: version_info 1 VersionInfo!
master.Response.GetWeights: weight_infos 1 WeightInfo[]
master.Response.ListFiles: file_infos 1 FileInfo[]
master.Response.ReadFile: size 1 uint64!, data 2 bytes!
enum master.Response.Type: UNKNOWN 0, GET_HEALTH 1, GET_FLAGS 2, GET_VERSION 3, GET_METRICS 4, GET_LOGGING_LEVEL 5, LIST_FILES 6,
  READ_FILE 7, GET_STATE 8, GET_AGENTS 9, GET_FRAMEWORKS 10, GET_EXECUTORS 11, GET_OPERATIONS 19, GET_TASKS 12, GET_ROLES 13,
  GET_WEIGHTS 14, GET_MASTER 15, GET_MAINTENANCE_STATUS 16, GET_MAINTENANCE_SCHEDULE 17, GET_QUOTA 18
quota.QuotaConfig: role 1 string!, guarantees 2 Value.Scalar{}, limits 3 Value.Scalar{}
quota.QuotaInfo: role 1 string, principal 2 string, guarantee 3 Resource[]
quota.QuotaRequest: force 1 bool, role 2 string, guarantee 3 Resource[]
quota.QuotaStatus: infos 1 QuotaInfo[], configs 2 QuotaConfig[]
maintenance.ClusterStatus: draining_machines 1 DrainingMachine[], down_machines 2 MachineID[]
maintenance.ClusterStatus.DrainingMachine: id 1 MachineID!, statuses 2 allocator.InverseOfferStatus[]
maintenance.Schedule: windows 1 Window[]
maintenance.Window: machine_ids 1 MachineID[], unavailability 2 Unavailability!
allocator.InverseOfferStatus: status 1 Status!, framework_id 2 FrameworkID!, timestamp 3 TimeInfo!
enum allocator.InverseOfferStatus.Status: UNKNOWN 1, ACCEPT 2, DECLINE 3
`
