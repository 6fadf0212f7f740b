//! The public Rust API of release 4c4a6602. `cargo xtask api` generated this file; never edit it.
//!
//! An error in this file means that a change breaks the callers of that release. See `docs/reference/rust-api.md`.

#![allow(dead_code, deprecated, unreachable_code, unused_parens, reason = "this code only has to compile")]

fn any<T>() -> T {
    unreachable!()
}

#[rustfmt::skip]
fn paths() {
    { use addons::{ADDON_LABEL, Action, Addon, Api, Applied, Change, Chart, Code, Conflicts, Connection, EARLY_CONTROLLER_LABEL, Error, Facts, Features, FieldChange, HOST_ACCESS_NAMESPACES, Helm, IamRole, Id, Input, KUBERNETES_VERSION, LoadBalancerFacts, Object, Observed, Patch, Peer, Plan, Readiness, Rendered, Retention, Scope, Secret, Settings, Spec, apply, catalog, check_credentials, observe, plan, render, status, wait, waiting_for}; }
    { use control_plane::{boot, cli, cluster, code, controller, local, machine, node, plan, probe, registration, restart, service, systemd, tend, tree, turn, units, verbs}; }
    { use control_plane::boot::{Boot, BootError, Cause, Change, RestartReason, ServiceAction, Step}; }
    { use control_plane::cli::{Cli, Verb, command, execute, parse}; }
    { use control_plane::cluster::{BackupReplica, CgroupDriver, Cluster, ClusterFile, CniProvider, Components, FileError, HelmChart, Keys, LoadBalancer, NodeGroup, OidcProvider, PeerDomain, PodSecurity, Problem, Secret, SshUser, machine, page, read}; }
    { use control_plane::cluster::machine::{Instance, Machine}; }
    { use control_plane::code::{Code}; }
    { use control_plane::controller::{AwsResources, CONFIG_DIR, Controller, FOLDER, MissingSecret, SecretReadError, SharedSecrets}; }
    { use control_plane::local::{commands, place, state_dir, supervisor, tend, verbs}; }
    { use control_plane::local::commands::{delete, down, is_running, kill, pause, up, write_kubeconfig}; }
    { use control_plane::local::place::{ClusterStatus, ComponentStatus, ControllerPicture, ControllerStatus, DESIRED_STATE_FILE, DesiredState, OPTIONS_FILE, ORDER, Options, Order, PICTURE, Picture, Place, ProgramPicture, SETTING, STATUS_FILE, Setting, StateDir}; }
    { use control_plane::local::state_dir::{ClusterStatus, ComponentStatus, ControllerStatus, DESIRED_STATE_FILE, DesiredState, OPTIONS_FILE, Options, STATUS_FILE, StateDir}; }
    { use control_plane::local::supervisor::{run}; }
    { use control_plane::local::tend::{run}; }
    { use control_plane::local::verbs::{delete, down, is_tended, kill, pause, up, write_kubeconfig}; }
    { use control_plane::machine::{Instance, Machine}; }
    { use control_plane::node::{boot, controller, probe, registration, restart, service, systemd, tree}; }
    { use control_plane::node::boot::{Boot, BootError, Cause, Change, RestartReason, ServiceAction, Step}; }
    { use control_plane::node::controller::{AwsResources, CONFIG_DIR, Controller, SecretReadError, SharedSecrets}; }
    { use control_plane::node::probe::{is_ready}; }
    { use control_plane::node::registration::{RBAC_MANIFESTS, Registrar, RegistrationError, Update}; }
    { use control_plane::node::restart::{RestartTimeoutError}; }
    { use control_plane::node::service::{Ready, Service}; }
    { use control_plane::node::systemd::{UnitError, children}; }
    { use control_plane::node::tree::{CONFIG_DIR, Difference, File, Owners, Private, apply, diff, plan}; }
    { use control_plane::probe::{is_ready}; }
    { use control_plane::registration::{RBAC_MANIFESTS, RIGHTS, Registrar, RegistrationError, Update}; }
    { use control_plane::restart::{NotYet, RestartTimeoutError}; }
    { use control_plane::service::{Ready, Service}; }
    { use control_plane::systemd::{UnitError, children}; }
    { use control_plane::tend::{run}; }
    { use control_plane::tree::{CONFIG_DIR, Difference, FOLDER, File, Owners, Private, apply, diff, plan}; }
    { use control_plane::turn::{NotYet}; }
    { use control_plane::units::{UnitError, children}; }
    { use control_plane::verbs::{delete, down, is_tended, kill, pause, up, write_kubeconfig}; }
    { use control_plane_aws::{Aws, AwsError, Caller, ChangeAction, ChangeSet, EbsVolume, ErrorKind, Group, GroupInstance, GroupMember, GroupReference, HostedZone, Identity, IdentityError, Image, InstanceType, Interface, Launch, Metadata, Parameters, Partial, Quota, ResourceChange, Route, RunningInstance, ServiceResource, ServiceResourceKind, Size, Stack, StackEvent, StackResource, Subnet, SubnetRouting, TemplateSource, Vpc}; }
    { use control_plane_dns::{Domain, InvalidDomain, Listener, Nodes, PORT, Services, Zones}; }
    { use control_plane_services::{ADVERTISER_PORT, Announcement, Catalog, Check, Instance, InvalidSeed, KeyError, MAX_SERVICES, Name, PORT, Pool, PoolKey, Seed, Service, ServiceError, Services, TIMING, advertise, is_unicast}; }
    { use control_plane_stack::{ApiLoadBalancer, ApiLoadBalancerOutputs, BackupReplica, Config, Controller, DISCOVERY_KEY, Error, Facts, FeatureOutputs, Features, Image, InstanceArchitectures, Issuer, IssuerPhase, JWKS_KEY, LoadBalancer, LoadBalancerOutputs, MaxSurge, Names, NodeGroup, NodeGroupOutputs, OPERATIONS_PREFIX, OTHER_IMAGE_OUTPUT, Outputs, Scheme, Subnet, TERMINATION_HOOK, Template, WORKER_TERMINATION_HOOK, backups_template, cluster_template, cluster_template_with, components, controller_subnets, is_node_group, issuer_template, key_template, partition, release_node_groups, restore_node_group_limits, user_data, worker_subnets}; }
    { use control_plane_stack::components::{Architecture, Component, Download, Error, INSTALL_SCRIPT, KUBERNETES_SITE, Role, check_override_urls, kubernetes_url, manifest, not_overridden, override_key, resolve, unpinned}; }
    { use control_plane_stack::user_data::{Error, Host, Peer, Resources, SshUser, render}; }
    { use e2d::{admin, cli, config, http, metrics, proto, run}; }
    { use e2d::admin::{AdminCallError, AdminService, AskError, Desk, GossipSession, RevisionProbe, ServeError, Target, connect, connect_patiently, connect_without_call_timeout, order, reason, request, serve, v1}; }
    { use e2d::admin::order::{Answer, Denial, Operation, Order, Receipt, Reply, Request, RequestError, SnapshotReceipt}; }
    { use e2d::admin::request::{Operation, Reply, Request, RequestError, SnapshotReceipt}; }
    { use e2d::admin::v1::{Certificate, CheckLeaseReply, CheckLeaseRequest, ClientFiles, Condition, Database, Decision, DecisionsReply, DecisionsRequest, DefragmentReply, DefragmentRequest, Drill, EndReply, EndRequest, Failure, Fix, Health, Hold, HoldReply, HoldRequest, KeyAccess, KeyWrite, Lineage, Member, Pause, Peer, ReadKeysReply, ReadKeysRequest, Recovery, ReleaseReply, ReleaseRequest, RemoveMemberReply, RemoveMemberRequest, Replica, ResizeNode, ResizeReply, ResizeRequest, Restorable, SaveSnapshotReply, SaveSnapshotRequest, StatusReply, StatusRequest, StepDownReply, StepDownRequest, Store, StoredKey, TakeOverReply, TakeOverRequest, UpgradeNode, UpgradeReply, UpgradeRequest, UpgradeStatusRequest, WriteKeysReply, WriteKeysRequest, admin_client, admin_server, end_request, key_write, keys_client, keys_server, resize_request}; }
    { use e2d::admin::v1::admin_client::{AdminClient}; }
    { use e2d::admin::v1::admin_server::{Admin, AdminServer, SERVICE_NAME}; }
    { use e2d::admin::v1::end_request::{Will}; }
    { use e2d::admin::v1::key_write::{Operation}; }
    { use e2d::admin::v1::keys_client::{KeysClient}; }
    { use e2d::admin::v1::keys_server::{Keys, KeysServer, SERVICE_NAME}; }
    { use e2d::admin::v1::resize_request::{Change}; }
    { use e2d::cli::{ArchiveRef, Cli, Command, CompletionsArgs, CopyArgs, DefragArgs, DoctorArgs, DrainArgs, EnvArgs, GencertsArgs, GenerateArgs, HoldArgs, InitArgs, InspectArgs, IssueArgs, IssuerArgs, KeyType, KeysArgs, MembersArgs, MembersVerb, PauseArgs, PkiArgs, PkiVerb, PlanArgs, RecoverArgs, ReleaseArgs, RenewArgs, ReportArgs, ResizeArgs, RestoreArgs, RestoreTarget, ResumeArgs, RotateArgs, RunArgs, SaveFile, SecretsArgs, SiteArgs, SnapshotArgs, SnapshotRef, SnapshotVerb, StatusArgs, StepDownArgs, StoreArgs, TakeOverArgs, UiArgs, UpgradeArgs, VerifyArgs, VersionArgs, WaitArgs, Watching, WhyArgs, adopt_installed_service, execute, exit, log_warnings, logging, output, parse}; }
    { use e2d::cli::exit::{Complaint, ErrorReport, Exit, Failure, conclude, report_outcome}; }
    { use e2d::cli::logging::{start, start_for_client}; }
    { use e2d::cli::output::{Format, OutputError, Table, before_write, json, note, offer, print, print_bytes, try_print}; }
    { use e2d::config::{ArchiveKeys, BackupKeys, ClientAccess, Cluster, Config, ConfigError, ConfigFile, Draft, DraftConfig, Encryption, Etcd, EtcdAuth, Fault, Given, GossipKeys, Health, InvalidConfigError, KeyKind, KeyPair, Keys, Log, MAX_SIZE_BYTES, MetricsTransport, Network, Origin, Problem, RawConfig, Reach, Refused, RouteError, Security, Site, Snapshots, ValueError, Warning, address, bytes, client_access, default_route_address, discovery, duration, iam, key, keys, parse, reach, reference, site, span, store, value}; }
    { use e2d::config::address::{Listen, Seed, SeedHost, host, listen, seed}; }
    { use e2d::config::bytes::{within}; }
    { use e2d::config::discovery::{Discovery, Hooks, hooks, parse}; }
    { use e2d::config::duration::{MAX_DURATION, at_least, parse}; }
    { use e2d::config::iam::{policy}; }
    { use e2d::config::key::{Decl, Default, Effect, Key, Places, Section, Shape, Sources, Support}; }
    { use e2d::config::keys::{ADMIN_ADDR, ADVERTISE_HOST, AWS_ACCESS_KEY, AWS_ROLE_SESSION_NAME, AWS_SECRET_KEY, BOOTSTRAP_ADDRS, CA_CERT, CA_KEY, CLIENT_ADDR, CLOUD_PROGRAM, CONFIG, DATA_DIR, DATA_DISK, DELTA_INTERVAL, DELTA_SIZE, DISCOVERY, DO_ACCESS_TOKEN, DO_SPACES_KEY, DO_SPACES_SECRET, DRAIN_WAIT_FILE, DRILL_INTERVAL, ETCD_ARG, ETCD_BIN_DIR, ETCD_CERT_AUTH, ETCD_COMPACTION, ETCD_DEFRAG, ETCD_ELECTION_MS, ETCD_HEARTBEAT_MS, ETCD_PASSWORD_FILE, ETCD_QUOTA_BYTES, ETCD_USER, ETCD_VERSIONS_DIR, GOSSIP_ADDR, GOSSIP_KEY_FILE, GOSSIP_POOL, GOSSIP_PORT, HEALTH_CHECK_INTERVAL, HEALTH_CHECK_TIMEOUT, HOST, IMPORT, INSECURE, LIFECYCLE_HOOKS, LINEAGE, LOG_FORMAT, LOG_LEVEL, METRICS_ADDR, NAME, PEER_ADDR, PEER_CERT, PEER_DISCOVERY, PEER_KEY, PROBE_ADDR, QUORUM_LOSS_POLICY, REQUIRED_CLUSTER_SIZE, RESTORE_ALLOW_AUTH_ROLLBACK, RESTORE_AT, RESTORE_FROM, RESTORE_FROM_KEY_FILE, RESTORE_FROM_KMS_KEY, RESTORE_FROM_PASSPHRASE_FILE, RESTORE_FROM_PROFILE, RESTORE_REVISION, RESUME, SERVER_CERT, SERVER_KEY, SNAPSHOT_COMPRESSION, SNAPSHOT_ENCRYPTION, SNAPSHOT_INTERVAL, SNAPSHOT_KEEP, SNAPSHOT_KEY_FILE, SNAPSHOT_KMS_KEY, SNAPSHOT_LIFECYCLE, SNAPSHOT_PASSPHRASE_FILE, SNAPSHOT_REPLICA_INTERVAL, SNAPSHOT_REPLICA_KEEP, SNAPSHOT_REPLICA_KEY_FILE, SNAPSHOT_REPLICA_KMS_KEY, SNAPSHOT_REPLICA_PASSPHRASE_FILE, SNAPSHOT_REPLICA_PROFILE, SNAPSHOT_REPLICA_SSE, SNAPSHOT_REPLICA_URL, SNAPSHOT_RETENTION_TIME, SNAPSHOT_SSE, SNAPSHOT_UPLOAD_LIMIT, SNAPSHOT_URL, UNSUPPORTED, VERBOSE, all}; }
    { use e2d::config::reference::{default_file, page}; }
    { use e2d::config::span::{LONGEST, MAX_DURATION, at_least, parse}; }
    { use e2d::config::store::{StoreUrl, parse}; }
    { use e2d::config::value::{Label, LogFormat, LogLevel, Size, boolean, integer, label, log_format, log_level, path, size, switch, user, whole}; }
    { use e2d::http::{ListenError}; }
    { use e2d::metrics::{ALL, Covered, DeltaCoverage, Drilled, Kind, Metric, Numbers, Picture, PublishedState, RecordedDrill, Stats, page, text}; }
    { use e2d::proto::{Certificate, CheckLeaseReply, CheckLeaseRequest, ClientFiles, Condition, Database, Decision, DecisionsReply, DecisionsRequest, DefragmentReply, DefragmentRequest, Drill, EndReply, EndRequest, Failure, Fix, Health, Hold, HoldReply, HoldRequest, KeyAccess, KeyWrite, Lineage, Member, Pause, Peer, ReadKeysReply, ReadKeysRequest, Recovery, ReleaseReply, ReleaseRequest, RemoveMemberReply, RemoveMemberRequest, Replica, ResizeNode, ResizeReply, ResizeRequest, Restorable, SaveSnapshotReply, SaveSnapshotRequest, StatusReply, StatusRequest, StepDownReply, StepDownRequest, Store, StoredKey, TakeOverReply, TakeOverRequest, UpgradeNode, UpgradeReply, UpgradeRequest, UpgradeStatusRequest, WriteKeysReply, WriteKeysRequest, admin_client, admin_server, end_request, key_write, keys_client, keys_server, resize_request}; }
    { use e2d::proto::admin_client::{AdminClient}; }
    { use e2d::proto::admin_server::{Admin, AdminServer, SERVICE_NAME}; }
    { use e2d::proto::end_request::{Will}; }
    { use e2d::proto::key_write::{Operation}; }
    { use e2d::proto::keys_client::{KeysClient}; }
    { use e2d::proto::keys_server::{Keys, KeysServer, SERVICE_NAME}; }
    { use e2d::proto::resize_request::{Change}; }
    { use e2d::run::{run}; }
    { use e2d_aws::{AwsOptions, Bucket, InvalidArn, InvalidBucket, InvalidSse, KmsArn, KmsKey, Login, S3Store, SdkConfig, Settings, SharedHttpClient, Sse, direct_http_client, for_service, max_attempts, remedy, sdk_config}; }
    { use e2d_aws_http::{Overrides, S3Settings, Settings, direct, for_service, imds, max_attempts, provider_config, proxied, variable}; }
    { use e2d_aws_http::imds::{DOCUMENT_PATH, TARGET_STATE_PATH, get}; }
    { use e2d_backup::{ReservedFile, archive, auth, bolt, catalogue, choice, contract, database, delta, keys, legacy, lineage, liveness, old, replica, restorable, retention, secrets, segment, snapshot, store, transfer}; }
    { use e2d_backup::archive::{Archive, ArchiveName, Check, CheckError, Codec, Compaction, Compression, DatabaseSummary, DecodeError, Drill, DrillResult, DrillTimings, EncodeError, Encoded, Encryption, Export, Extent, FOLDER, FORMAT, FetchError, Found, MAX_MANIFEST_BYTES, Manifest, ManifestError, Outcome, PREFIX, Part, Prefetched, Repairs, Replayed, ReplayedError, SCHEME, SnapshotForm, SnapshotMetadata, SnapshotName, Statement, StoredSnapshot, Took, WrappedKey, WriteError, check, check_written, clear_hidden, decode, encode, fetch, fetch_for_now, fetch_for_restore, fetch_unnamed, mark_damaged, read_back, record, record_check, record_drill, remove_stale_temp_files, repair, write, write_sized}; }
    { use e2d_backup::auth::{allow, read, record, states}; }
    { use e2d_backup::bolt::{Bolt, BoltError, Bucket, Cursor, Extension, MAX_DEPTH, Meta, Reached, ReachedPages, Tail}; }
    { use e2d_backup::catalogue::{Contents, Damaged, DamagedSnapshot, DeltaRange, Listed, ListedSnapshot, Reader, Unreadable, UnreadableSnapshot, Way, newest, read, read_snapshots}; }
    { use e2d_backup::choice::{Choice, PassedOver, SelectionCriteria, SkipReason, SkippedSnapshot, Trust, Wanted, Why, choose}; }
    { use e2d_backup::contract::{Handles, PROPERTIES, Property, Violation, check}; }
    { use e2d_backup::database::{Alarm, AlarmKind, Change, Database, DatabaseError, Facts, KeyValue, Latest, Lease, MAX_VALUE_BYTES, Member, Position, Record, Since}; }
    { use e2d_backup::delta::{Chain, ChainEnd, Compared, Delta, DeltaError, DeltaName, DeltaReader, EncodedDelta, MAX_BYTES, PREFIX, Pack, Packs, RecentDeltas, ReplayError, RevisionDigest, Stream, Summary, SummaryReader, WriteError, Writer, all_deltas, compare, find_chain_end, find_overtaken_end, key_locations, list, list_between, list_usable, read, replay, replay_into, replay_using_reserve, replay_with_low_memory}; }
    { use e2d_backup::keys::{DataKey, FileKey, KEY_BYTES, KeyError, KeyLocation, KeyPlace, Keys, MasterKey, MasterKeyError, Passphrase, Rewrapped, Secret, Wrapped}; }
    { use e2d_backup::legacy::{BackupImportError, ExtractedBackup, FindError, LegacyKey, LegacyStore, PutError, read}; }
    { use e2d_backup::lineage::{KEY, MAX_BYTES, REPLICA_KEY, is_truncated, read, read_copy, read_epoch_log, read_original_or_copy, write}; }
    { use e2d_backup::liveness::{PREFIX, update}; }
    { use e2d_backup::old::{BackupImportError, ExtractedBackup, FindError, LegacyKey, LegacyStore, OldBackup, OldError, OldKey, OldShelf, PutError, read}; }
    { use e2d_backup::replica::{Copier, DeltaCopier, KeyedStore, Plan, Reach, ReplicaError, Route, has_backups}; }
    { use e2d_backup::restorable::{Audit, Auditor, Depth, Gap, epoch_end, find_gap, last_written, latest_revision, unverified_after}; }
    { use e2d_backup::retention::{PrunableBackups, Pruner, Superfluous, delete, find}; }
    { use e2d_backup::secrets::{Kept, Secrets, SecretsBackup, SecretsError, keep, key_locations, key_places, newest, save}; }
    { use e2d_backup::segment::{Chain, ChainEnd, Compared, Delta, DeltaError, DeltaName, DeltaReader, EncodedDelta, End, FOLDER, Joint, MAX_BYTES, PREFIX, Pack, Packed, Packs, RecentDeltas, ReplayError, RevisionDigest, Segment, SegmentError, SegmentName, Stream, Summary, SummaryReader, WriteError, Writer, all_deltas, all_segments, compare, end, find_chain_end, find_overtaken_end, key_locations, key_places, list, list_between, list_usable, read, replay, replay_into, replay_using_reserve, replay_with_low_memory, usable}; }
    { use e2d_backup::snapshot::{Check, CheckError, Codec, Compaction, Compression, DatabaseSummary, DecodeError, Drill, DrillResult, DrillTimings, EncodeError, Encoded, Encryption, Export, Extent, FORMAT, FetchError, MAX_MANIFEST_BYTES, Manifest, ManifestError, Outcome, PREFIX, Part, Prefetched, Repairs, Replayed, ReplayedError, SCHEME, SnapshotForm, SnapshotMetadata, SnapshotName, StoredSnapshot, WrappedKey, WriteError, check, check_written, decode, encode, fetch, fetch_for_restore, fetch_unnamed, mark_damaged, read_back, record_check, record_drill, remove_stale_temp_files, repair, write, write_sized}; }
    { use e2d_backup::store::{Base, BoxFuture, Condition, DirectoryStore, Disposition, Download, Entry, Fault, FolderStore, InvalidKey, InvalidKeyError, Key, LIST_LIMIT, MemoryStore, Object, Page, Prefix, RootPolicy, RuleMode, RuleReport, Span, Stamp, Store, StoreError, Version, again, with_backoff, with_retries}; }
    { use e2d_backup::transfer::{Body, Link, Parts, RANGE_BYTES, RangeResponse, Ranges, RemoteObject, download, first_range, range_header, upload}; }
    { use e2d_core::{action, auth, base, cloud, code, decision, divergence, ending, growth, hold, id, ingest, interview, layout, lifecycle, lineage, memory, observe, operator, plan, protocol, quorum, raftid, reason, recovery, report, resize, retention, rollout, safety, state, time, upgrade, version, vow, word}; }
    { use e2d_core::action::{Action, Cluster, Kind, Launch, Refusal, StopReason}; }
    { use e2d_core::auth::{AuthRecord, AuthState, AuthVeto, AuthView}; }
    { use e2d_core::base::{code, id, quorum, raft_id, time, version}; }
    { use e2d_core::base::code::{Code}; }
    { use e2d_core::base::id::{BootId, ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, ParseIdError, Revision, SnapshotId}; }
    { use e2d_core::base::quorum::{majority, reached, stored_list_covers}; }
    { use e2d_core::base::raft_id::{cluster_id, initial_member_id, token}; }
    { use e2d_core::base::time::{Moment}; }
    { use e2d_core::base::version::{Binaries, Release, Requested, Server, Versions}; }
    { use e2d_core::cloud::{ABSENT_FOR, Cloud, InstanceState, Listing, explain, waits}; }
    { use e2d_core::code::{Code}; }
    { use e2d_core::decision::{action, reason, report, safety}; }
    { use e2d_core::decision::action::{Action, Cluster, Kind, Launch, Refusal, StopReason}; }
    { use e2d_core::decision::reason::{Reason}; }
    { use e2d_core::decision::report::{Line, Report}; }
    { use e2d_core::decision::safety::{Evidence, Obsolete, PRESENCE_TIMEOUT, Removable, is_present, may_be_dead, may_change, prove_dead, prove_declared_lost, prove_diverged, prove_gone, prove_never_served, prove_obsolete, prove_stalled, prove_unstarted, suspect_instances}; }
    { use e2d_core::divergence::{Detector, HASH_TIMEOUT, HashReport, HashRequest, Poll}; }
    { use e2d_core::ending::{AfterPause, Ending, EpochEndRequest, MAX_BY, MAX_REQUESTER_CHARS, Next}; }
    { use e2d_core::growth::{Growth}; }
    { use e2d_core::hold::{GRAIN, GRANULARITY, HoldRequest, HoldState, LONGEST, MAX_DURATION, MAX_REASON, Order, Standing}; }
    { use e2d_core::id::{ArchiveId, BootId, ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, ParseIdError, Revision, SnapshotId}; }
    { use e2d_core::ingest::{}; }
    { use e2d_core::interview::{Fellows, Finding, Interview, KnownVoters, Question, StartupCheck, StartupOutcome, StartupReply, StartupRequest, Testimony, answer_request, evaluate, fellows, known_voters, testify, weigh}; }
    { use e2d_core::layout::{Layout, Pending, SIZES}; }
    { use e2d_core::lifecycle::{Delay, Readiness, delay, lacks_snapshot, readiness, unhealthy_instances}; }
    { use e2d_core::lineage::{AGENT_FORMAT, Claim, ClaimKind, DecodeError, FORMAT, Founder, InitialMember, LaunchInfo, Lineage, LineageState, MAX_SIZE_BYTES, Past, PastEpoch, Pinned, Recorded, Source, StoredMember, is_fenced}; }
    { use e2d_core::memory::{DecodeError, FORMAT, FORMER_IDS, Heard, Identity, MAX_FORMER_IDS, MAX_SIZE_BYTES, Membership, PeerPosition, Phase, Place, Recall, SavedClusterState, State, decode, encode}; }
    { use e2d_core::observe::{Accord, AgentRole, ArchiveSeen, BackupLoss, Challenge, ClosedArchive, Cloud, Crashes, DamagedArchive, DamagedSnapshot, DataDir, Defragmented, DiskData, DrillInfo, DrillSeen, EpochEnd, Etcd, ExitCause, Failure, Gate, HashAgreement, Hold, InstanceState, Interview, LivenessRecord, LocalNode, MaintenanceState, Me, Member, OtherBackups, Others, Peer, Policy, PortGate, Process, Seen, SnapshotInfo, StartupCheck, StartupReply, Status, StorePollError, StoreView, Testimony, Trouble, UnreadableSnapshot, Upkeep, Version, World}; }
    { use e2d_core::operator::{Refused, RequestKind, RequestRefusedError, Will, abandoned, archive, check_snapshot, choose_transfer_target, defragment, end, heir, leader, remove, request_epoch_end, resize, upgrade}; }
    { use e2d_core::operator::abandoned::{Abandoned, AbandonedRestore, consequence, find, release}; }
    { use e2d_core::operator::resize::{awaits_members, request}; }
    { use e2d_core::operator::upgrade::{Change, Overview, overview, request}; }
    { use e2d_core::plan::{Plan, TRACKS, Track, Verdict, adopt, archive, backoff, birth, bootstrap, bootstrap_vote, changes, claim, clone, defrag, deltas, differ, disk, divergence, drill, ending, evict, fence, follow, found, import, isolation, join, learn, learner, lost_lineage, node_state, nospace, pause, plan, plan_backups, prune, record, recover, republish, resize, restart, restore, resync, save_lineage, say, shared, shared_store, snapshot, space, start_epoch, stop, stored_members, upgrade, vows}; }
    { use e2d_core::plan::adopt::{consider, is_unrecorded, lacks_lineage}; }
    { use e2d_core::plan::archive::{consider}; }
    { use e2d_core::plan::birth::{consider}; }
    { use e2d_core::plan::bootstrap::{consider}; }
    { use e2d_core::plan::bootstrap_vote::{consider}; }
    { use e2d_core::plan::changes::{DeltaStream, Recording, are_restorable, leads_on, recording, rest, stream_to_flush, stream_to_write}; }
    { use e2d_core::plan::claim::{consider}; }
    { use e2d_core::plan::clone::{consider}; }
    { use e2d_core::plan::defrag::{consider, database_size, space}; }
    { use e2d_core::plan::deltas::{DeltaStream, are_restorable, stream_to_flush, stream_to_write}; }
    { use e2d_core::plan::differ::{consider, own, stop_diverged_leader}; }
    { use e2d_core::plan::disk::{consider}; }
    { use e2d_core::plan::divergence::{consider, stop_diverged_leader}; }
    { use e2d_core::plan::drill::{consider, required_disk_bytes, room_bytes}; }
    { use e2d_core::plan::ending::{consider}; }
    { use e2d_core::plan::evict::{consider}; }
    { use e2d_core::plan::fence::{consider}; }
    { use e2d_core::plan::follow::{consider}; }
    { use e2d_core::plan::found::{consider}; }
    { use e2d_core::plan::import::{bootstrap_veto}; }
    { use e2d_core::plan::isolation::{consider}; }
    { use e2d_core::plan::join::{consider}; }
    { use e2d_core::plan::learn::{consider}; }
    { use e2d_core::plan::learner::{consider, invitation}; }
    { use e2d_core::plan::lost_lineage::{consider}; }
    { use e2d_core::plan::node_state::{own_details, own_state, store_poll_interval}; }
    { use e2d_core::plan::nospace::{consider}; }
    { use e2d_core::plan::pause::{consider}; }
    { use e2d_core::plan::prune::{consider, is_due}; }
    { use e2d_core::plan::record::{build, consider, of}; }
    { use e2d_core::plan::recover::{consider}; }
    { use e2d_core::plan::republish::{applies}; }
    { use e2d_core::plan::resize::{cancel_join, consider, stay_drained}; }
    { use e2d_core::plan::restart::{consider}; }
    { use e2d_core::plan::restore::{bump, consider}; }
    { use e2d_core::plan::resync::{obstacle}; }
    { use e2d_core::plan::save_lineage::{consider}; }
    { use e2d_core::plan::say::{look_every, own_details, own_state, store_poll_interval, word}; }
    { use e2d_core::plan::shared::{consider}; }
    { use e2d_core::plan::shared_store::{consider}; }
    { use e2d_core::plan::snapshot::{consider}; }
    { use e2d_core::plan::space::{consider}; }
    { use e2d_core::plan::start_epoch::{consider}; }
    { use e2d_core::plan::stop::{consider, leaving_voters}; }
    { use e2d_core::plan::stored_members::{build, consider}; }
    { use e2d_core::plan::upgrade::{consider, consider_local, halt, own, prepare_join, snapshot}; }
    { use e2d_core::plan::vows::{consider}; }
    { use e2d_core::protocol::{audit, backlog, cloud, copies, divergence, growth, hold, ingest, lifecycle, liveness, names, prefetch, recovery, replica, resize, retention, shutdown, startup_check, upgrade}; }
    { use e2d_core::protocol::audit::{Duty, duty, loss}; }
    { use e2d_core::protocol::backlog::{Backlog}; }
    { use e2d_core::protocol::cloud::{ABSENT_FOR, Cloud, InstanceState, Listing, explain, waits}; }
    { use e2d_core::protocol::copies::{check_error, fenced_by, is_check_pending}; }
    { use e2d_core::protocol::divergence::{Detector, HASH_TIMEOUT, HashReport, HashRequest, Poll}; }
    { use e2d_core::protocol::growth::{Growth}; }
    { use e2d_core::protocol::hold::{GRANULARITY, HoldRequest, HoldState, MAX_DURATION, MAX_REASON}; }
    { use e2d_core::protocol::ingest::{}; }
    { use e2d_core::protocol::lifecycle::{Delay, Readiness, delay, lacks_snapshot, readiness, unhealthy_instances}; }
    { use e2d_core::protocol::liveness::{Challenge, Duty, LivenessRecord, TIMEOUT, duty, is_pending, with_shutdown}; }
    { use e2d_core::protocol::names::{Lookups, Obstacle, join_obstacle, lookups, peer_obstacles, reached_seeds, seed_interval, strangers}; }
    { use e2d_core::protocol::prefetch::{is_useful, snapshot}; }
    { use e2d_core::protocol::recovery::{Recovery, suggest}; }
    { use e2d_core::protocol::replica::{Duty, duty, final_duty}; }
    { use e2d_core::protocol::resize::{Change, Preview, ResizeError, in_progress}; }
    { use e2d_core::protocol::retention::{DeltaEntry, Retention, Rules, SnapshotEntry, Tier, expired_snapshots, is_delta_expired}; }
    { use e2d_core::protocol::shutdown::{adopted_duty, backed_up, duty, is_adopting, others_keep_quorum, restored_before, snapshot_obstacle}; }
    { use e2d_core::protocol::startup_check::{KnownVoters, StartupCheck, StartupOutcome, StartupReply, StartupRequest, answer_request, evaluate, known_voters}; }
    { use e2d_core::protocol::upgrade::{classify_exit, closest, in_progress, is_mixed, is_unproven, select}; }
    { use e2d_core::quorum::{majority, reached, record_covers, stored_list_covers}; }
    { use e2d_core::raftid::{cluster, cluster_id, founder, initial_member_id, token}; }
    { use e2d_core::reason::{Reason}; }
    { use e2d_core::recovery::{Recovery, suggest}; }
    { use e2d_core::report::{Line, Report}; }
    { use e2d_core::resize::{Change, Preview, Refusal, ResizeError, in_progress}; }
    { use e2d_core::retention::{DeltaEntry, Kept, Recorded, Retention, Rules, SnapshotEntry, Step, Tier, expired_snapshots, is_delta_expired, is_over, superfluous}; }
    { use e2d_core::rollout::{Condition, Rollout, Step, Target}; }
    { use e2d_core::safety::{Death, ETCD_HEARS, Evidence, Obsolete, PRESENCE_TIMEOUT, Removable, doubted_machines, is_present, may_be_dead, may_change, prove_dead, prove_declared_lost, prove_diverged, prove_gone, prove_never_served, prove_obsolete, prove_stalled, prove_stray, prove_told, prove_unstarted, suspect_instances}; }
    { use e2d_core::state::{auth, bootstrap_vote, epoch_end, epoch_log, layout, lineage, local_state, node_details, node_state, rollout}; }
    { use e2d_core::state::auth::{AuthRecord, AuthState, AuthVeto, AuthView}; }
    { use e2d_core::state::bootstrap_vote::{BootstrapVote}; }
    { use e2d_core::state::epoch_end::{AfterPause, EpochEndRequest, MAX_REQUESTER_CHARS}; }
    { use e2d_core::state::epoch_log::{EpochLog, EpochStart, Position}; }
    { use e2d_core::state::layout::{Layout, Pending, SIZES}; }
    { use e2d_core::state::lineage::{AGENT_FORMAT, Claim, ClaimKind, DecodeError, FORMAT, InitialMember, LaunchInfo, Lineage, LineageState, MAX_SIZE_BYTES, PastEpoch, Pinned, Source, StoredMember, is_fenced}; }
    { use e2d_core::state::local_state::{DecodeError, FORMAT, Identity, MAX_FORMER_IDS, MAX_SIZE_BYTES, Membership, PeerPosition, Phase, SavedClusterState, State, decode, encode}; }
    { use e2d_core::state::node_details::{BootstrapVeto, Fingerprint, NodeDetails}; }
    { use e2d_core::state::node_state::{DataFault, DatabaseSize, DecodeError, Departure, EtcdState, Invitation, KvHash, LineageSummary, LogTail, NodeState, Progress, RunHistory, StoreState}; }
    { use e2d_core::state::rollout::{Condition, Rollout, Step, Target}; }
    { use e2d_core::time::{Moment}; }
    { use e2d_core::upgrade::{classify_exit, closest, in_progress, is_mixed, is_unproven, select}; }
    { use e2d_core::version::{Binaries, Release, Requested, Server, Versions}; }
    { use e2d_core::vow::{BootstrapVote, Vow}; }
    { use e2d_core::word::{DataFault, DatabaseSize, DecodeError, Departure, EtcdState, EtcdWord, Invitation, Known, KvHash, LineageSummary, Log, LogTail, NodeState, Past, Progress, RunHistory, Space, StoreState, StoreWord, Word}; }
    { use e2d_ec2::{Client, Error, GroupMembership, Hook, Identity, Imds, Instance, Lookup, Membership, Transition}; }
    { use e2d_etcd::{child, client, datadir, durable, handshakes, in_background, kill_on_parent_exit, launch, observe, programs, restore, scrape, scratch, socket, stall, version}; }
    { use e2d_etcd::child::{Cause, Child, Exit, FindError, Found, LONGEST_LINE, MAX_LINES, MAX_LINE_CHARS, MOST_LINES, PortGate, ProcessRecord, Record, RunId, SpawnError, User, find, spawn, spawn_behind, user_of}; }
    { use e2d_etcd::client::{Alarm, AlarmKind, CallError, Change, Changes, Chunk, Client, Consistency, Credentials, Effect, Kind, KvHash, Login, MARKER, Member, MemberAddress, Place, Reading, Session, Snapshot, Status, TlsSettings, VOLATILE_PREFIX}; }
    { use e2d_etcd::datadir::{Contents, Damage, HardState, InspectError, MemberData, Position, Torn, copy_as_committed, copy_whole, create, detect_foreign, disk, home, inspect, inspect_beside, inspect_with_store, is_mount, quarantine, state_dir, stranger}; }
    { use e2d_etcd::datadir::disk::{Disk}; }
    { use e2d_etcd::datadir::quarantine::{Aside, Keep, QuarantineEntry, QuarantineError, QuarantineLimits, list, prune, put_aside, quarantine_data}; }
    { use e2d_etcd::durable::{free_bytes, is_transient, may_pass, private_dir, remove, remove_tree, rename, size_bytes, sync_dir, sync_tree, write}; }
    { use e2d_etcd::handshakes::{HandshakeError, HandshakeLog}; }
    { use e2d_etcd::launch::{Compaction, Extra, ExtraError, Gate, Launch, LaunchError, Start, Tls, Tuning, Url, UrlError, Urls}; }
    { use e2d_etcd::observe::{Ask, Hearing, Observation, Observer, PeerTraffic, PollOptions, Process}; }
    { use e2d_etcd::programs::{Alternatives, ArgumentError, FindError, Installed, Program, Programs, RestorePrograms, find}; }
    { use e2d_etcd::restore::{RestoreError, Restored, Skeleton, bytes_written, clear, clear_at, expected, expected_ids, made_bytes, restore, restore_in_place}; }
    { use e2d_etcd::scrape::{Latency, Metrics, ScrapeError, all_metrics, health, metrics, versions}; }
    { use e2d_etcd::scratch::{LOG, Scratch, ScratchError}; }
    { use e2d_etcd::socket::{CLIENT, CLIENT_TLS, METRICS, connect}; }
    { use e2d_etcd::stall::{Stall}; }
    { use e2d_etcd::version::{EtcdVersion, Minor, VersionError}; }
    { use e2d_gossip::{AskError, ConnectionLimiter, ConnectionPermit, Counters, Engine, Event, Gossip, Incoming, IncomingRequest, Input, Item, KeyError, KeyFit, KeyMatch, Keyring, MAX_DATAGRAM_BYTES, MAX_FRAME_BYTES, MAX_ITEM_BYTES, MAX_ORIGINS, MAX_TOPICS, MasterSecret, Output, Peer, PeerStatus, Place, Places, PublishError, Refusal, Rejection, Send, Settings, SettingsError, ShellCounters, ShellSettings, StartError, State, Timing, TransportCounters, TransportSettings, Via, View, fuzz}; }
    { use e2d_gossip::fuzz::{payload}; }
    { use e2d_history::{Detail, Event, History, HistoryError, Point, State, clock, key, restorable_snapshots, sort}; }
    { use e2d_history::clock::{Ambiguity, Backup, ClockStep, duration, sort, until}; }
    { use e2d_history::key::{KeyRange, escape, unescape}; }
    { use e2d_history::sort::{Sorted, Sorter}; }
    { use e2d_netns::{Door, Namespace, NamespaceHandle, Network, NetworkError}; }
    { use e2d_pki::{AUTHORITY_LIFE, Attribute, Authority, AuthorityError, AuthorityFiles, CA_LIFETIME, Ca, CaError, CaFiles, Certificate, CertificateError, Existing, Exposure, ExtendedUsage, GossipSecret, GossipSecrets, Host, HostError, Identity, IdentityError, IdentityFiles, IfExists, InitOutcome, KeyError, KeyType, LARGEST_FILE_BYTES, LONGEST_VALUE, Leaf, LoadError, MAX_ATTRIBUTE_LENGTH, MAX_FILE_BYTES, Name, NameError, Owner, PemError, PrivateKey, ReadError, Role, SaveError, Saved, SecretSource, THROWAWAY_LIFE, THROWAWAY_LIFETIME, Throwaway, Usage, Validity, Warning, cluster, foreign, gossip, inspect, issue, kubeconfig, leaf, renew, rotate, secret_store, tls, vault, write_file}; }
    { use e2d_pki::cluster::{AGGREGATOR, AGGREGATOR_NAME, ClusterCa, Component, Controller, DesiredCertificate, KUBELET_CLIENT, MASTERS, MASTERS_GROUP, Program, SERVICE_ACCOUNT, SERVICE_ACCOUNT_KEY_FILES, Trust, Wanted, administrator, secrets}; }
    { use e2d_pki::cluster::secrets::{ClusterIdentity, ENCRYPTION_KEYS, GOSSIP_KEY, Owner, SecretsError, check, check_ca_pairs, complete, copy, create_missing, encryption_keys, names, parse_encryption_keys}; }
    { use e2d_pki::foreign::{client, client_with_certificate, is_ca_for_host}; }
    { use e2d_pki::gossip::{GossipSecret, GossipSecrets, KeyMaterialError, LEAST_BYTES, LEAST_CHARACTERS, LEAST_VARIETY, MAX_KEY_FILE_BYTES, MIN_DISTINCT_BYTES, MIN_KEY_BYTES, MIN_PASSPHRASE_CHARS, MOST_BYTES, MaterialError, SECRET_BYTES, SecretError, SecretSource, load_authority_der, load_ca_key_der, load_key_material, load_material, load_passphrase}; }
    { use e2d_pki::inspect::{CertificateReport, Content, FORMAT, FileReport, Inspection, JSON_FORMAT_VERSION, PrivateKeyFile, Problem, Verdict, blocks, inspect, json, problems, table}; }
    { use e2d_pki::issue::{Action, ApplyError, ExistingPair, Found, FoundPair, IssueError, LeafState, Outcome, Plan, Reason, Verdict, apply, is_good, is_up_to_date, observe, plan, run}; }
    { use e2d_pki::kubeconfig::{Authority, CaBundle, Credential, Kubeconfig, inline, inline_credential}; }
    { use e2d_pki::leaf::{BACKDATED, Difference, LEAF_LIFE, LEAF_LIFETIME, Leaf, Usage, etcd}; }
    { use e2d_pki::renew::{Found, Inventory, Issuer, RenewalResult, State, find, run, wake_at}; }
    { use e2d_pki::rotate::{RotateError, Step, step}; }
    { use e2d_pki::secret_store::{BoxFuture, DirectorySecretStore, SecretStore, SecretStoreError}; }
    { use e2d_pki::tls::{Live, LiveIdentity, client_config, server_config}; }
    { use e2d_pki::vault::{BoxFuture, DirectorySecretStore, Folder, SecretStore, SecretStoreError, Vault, VaultError}; }
    { use e2d_support::{code, durable, error, mounts}; }
    { use e2d_support::code::{Code}; }
    { use e2d_support::durable::{Owner, create, lock, parent_dir, private_dir, remove, remove_tree, rename, sync_dir, sync_tree, write}; }
    { use e2d_support::error::{chain, sources}; }
    { use e2d_support::mounts::{MOUNTINFO, Mount, device_numbers, parse, unescape}; }
    { use e2d_terminal::{conventions, doctor, exit, habits, installed, logging, output, reference, spelling, stray, version}; }
    { use e2d_terminal::conventions::{Flags, Layout, dry_run_by_default}; }
    { use e2d_terminal::doctor::{CheckReport}; }
    { use e2d_terminal::exit::{Complaint, ErrorReport, Exit, Failure, conclude, report_outcome}; }
    { use e2d_terminal::habits::{Habit, explain}; }
    { use e2d_terminal::installed::{FindError, SUPERVISOR_UNIT, Selection, Service, UNIT_VARIABLE, find, parse_environment, warn_about_ignored_lines}; }
    { use e2d_terminal::logging::{LogFormat, Settings, start}; }
    { use e2d_terminal::output::{Format, OutputError, Table, before_write, json, note, offer, print, print_bytes, try_print}; }
    { use e2d_terminal::reference::{markdown}; }
    { use e2d_terminal::spelling::{nearest}; }
    { use e2d_terminal::stray::{Stray, find, in_source_line}; }
    { use e2d_terminal::version::{NUMBER, commit, describe, print, set_commit, text}; }
}

#[rustfmt::skip]
fn items() {
    { let _: &str = addons::ADDON_LABEL; }
    { fn shape(value: &addons::Action) {
        match *value {
            addons::Action::Create(ref f0) => { let _: *const addons::Object = f0; }
            addons::Action::Update { desired: ref f0, fields: ref f1 } => { let _: *const addons::Object = f0; let _: *const Vec<addons::FieldChange> = f1; }
            addons::Action::Reset(ref f0) => { let _: *const addons::Object = f0; }
            addons::Action::Delete(ref f0) => { let _: *const addons::Object = f0; }
            addons::Action::Install { chart: ref f0, revision: ref f1 } => { let _: *const addons::Chart = f0; let _: *const u64 = f1; }
            addons::Action::Unlock(ref f0) => { let _: *const addons::Object = f0; }
            addons::Action::Uninstall => {}
            addons::Action::Keep { reason: ref f0 } => { let _: *const addons::Retention = f0; }
        }
    } }
    { fn traits() where addons::Action: Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &addons::Addon) {
        match *value {
            addons::Addon { name: ref f0, description: ref f1, enabled: ref f2, images: ref f3, .. } => { let _: *const &'static str = f0; let _: *const String = f1; let _: *const bool = f2; let _: *const std::collections::BTreeMap<String, String> = f3; }
        }
    } }
    { fn traits() where addons::Addon: Clone + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &addons::Api) {
        match *value {
            addons::Api { .. } => {}
        }
    } }
    { fn traits() where addons::Api: Send + Sync + Unpin {} }
    { async fn call(a0: addons::Connection) { let _: Result<addons::Api, addons::Error> = <addons::Api>::new(a0).await; } }
    { fn shape(value: &addons::Applied) {
        match *value {
            addons::Applied { .. } => {}
        }
    } }
    { fn traits() where addons::Applied: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize {} }
    { fn call(a0: &addons::Observed) { let _: addons::Applied = <addons::Applied>::new(a0); } }
    { fn call(a0: &addons::Applied) { let _: jiff::Timestamp = <addons::Applied>::at(a0); } }
    { fn call(a0: &addons::Applied) { let _: addons::Applied = <addons::Applied>::objects_only(a0); } }
    { async fn call(a0: &mut addons::Applied, a1: &addons::Api) { let _: Result<Vec<addons::Error>, addons::Error> = <addons::Applied>::remove_conflicts(a0, a1).await; } }
    { fn call(a0: &mut addons::Applied, a1: &addons::Plan) { let _: () = <addons::Applied>::remove_pruned(a0, a1); } }
    { async fn call(a0: &addons::Applied, a1: &addons::Api, a2: &addons::Helm, a3: &str) { let _: Result<addons::Observed, addons::Error> = <addons::Applied>::observe(a0, a1, a2, a3).await; } }
    { fn shape(value: &addons::Change) {
        match *value {
            addons::Change { addon: ref f0, object: ref f1, action: ref f2 } => { let _: *const String = f0; let _: *const addons::Id = f1; let _: *const addons::Action = f2; }
        }
    } }
    { fn traits() where addons::Change: Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &addons::Chart) {
        match *value {
            addons::Chart { name: ref f0, namespace: ref f1, repo: ref f2, version: ref f3, values: ref f4, skip_crds: ref f5 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const _ = f4; let _: *const bool = f5; }
        }
    } }
    { fn traits() where addons::Chart: Clone + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &addons::Chart) { let _: addons::Id = <addons::Chart>::id(a0); } }
    { fn shape(value: &addons::Code) {
        match *value {
            addons::Code::AddonConfigInvalid => {}
            addons::Code::AddonAccessDenied => {}
            addons::Code::AddonApiUnreachable => {}
            addons::Code::AddonObjectRejected => {}
            addons::Code::AddonConflict => {}
            addons::Code::AddonInventoryMismatch => {}
            addons::Code::AddonNotReady => {}
            addons::Code::AddonPruneUnconfirmed => {}
            addons::Code::AddonCertificateFailed => {}
            addons::Code::HelmUnavailable => {}
            addons::Code::HelmFailed => {}
            addons::Code::HelmReleaseBusy => {}
        }
    } }
    { fn traits() where addons::Code: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &addons::Conflicts) {
        match *value {
            addons::Conflicts::Fail => {}
            addons::Conflicts::Force => {}
        }
    } }
    { fn traits() where addons::Conflicts: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &addons::Connection) {
        match *value {
            addons::Connection { kubeconfig: ref f0, context: ref f1 } => { let _: *const Option<camino::Utf8PathBuf> = f0; let _: *const Option<String> = f1; }
        }
    } }
    { fn traits() where addons::Connection: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { let _: &str = addons::EARLY_CONTROLLER_LABEL; }
    { fn shape(value: &addons::Error) {
        match *value {
            addons::Error { code: ref f0, .. } => { let _: *const addons::Code = f0; }
        }
    } }
    { fn traits() where addons::Error: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: addons::Code, a1: (impl std::fmt::Display)) { let _: addons::Error = <addons::Error>::new(a0, a1); } }
    { fn shape(value: &addons::Facts) {
        match *value {
            addons::Facts { cluster: ref f0, account_id: ref f1, controller_addresses: ref f2, pod_subnets: ref f3, pod_security_groups: ref f4, trusted_cidrs: ref f5, bootstrap_role_arn: ref f6, admin_role_arn: ref f7, sso_admin_role_arn: ref f8, addon_role_arns: ref f9, termination_queue_url: ref f10, cni_registry: ref f11, stack: ref f12 } => { let _: *const Option<String> = f0; let _: *const Option<String> = f1; let _: *const std::collections::BTreeSet<std::net::IpAddr> = f2; let _: *const std::collections::BTreeMap<String, String> = f3; let _: *const Vec<String> = f4; let _: *const Vec<_> = f5; let _: *const Option<String> = f6; let _: *const Option<String> = f7; let _: *const Option<String> = f8; let _: *const std::collections::BTreeMap<String, String> = f9; let _: *const Option<String> = f10; let _: *const Option<String> = f11; let _: *const Option<serde::de::IgnoredAny> = f12; }
        }
    } }
    { fn traits() where addons::Facts: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &addons::Features) {
        match *value {
            addons::Features { web_identity: ref f0, tags: ref f1, public_pod_subnets: ref f2, ingress_namespaces: ref f3, ingress_hostname: ref f4, ingress_metrics_port: ref f5, load_balancer_services: ref f6, .. } => { let _: *const bool = f0; let _: *const std::collections::BTreeMap<String, String> = f1; let _: *const bool = f2; let _: *const Vec<String> = f3; let _: *const Option<String> = f4; let _: *const Option<u16> = f5; let _: *const Option<addons::LoadBalancerFacts> = f6; }
        }
    } }
    { fn traits() where addons::Features: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &addons::FieldChange) {
        match *value {
            addons::FieldChange { path: ref f0, before: ref f1, after: ref f2 } => { let _: *const String = f0; let _: *const _ = f1; let _: *const _ = f2; }
        }
    } }
    { fn traits() where addons::FieldChange: Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display {} }
    { let _: &[&str] = addons::HOST_ACCESS_NAMESPACES; }
    { fn shape(value: &addons::Helm) {
        match *value {
            addons::Helm { .. } => {}
        }
    } }
    { fn traits() where addons::Helm: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: camino::Utf8PathBuf, a1: &addons::Api, a2: std::time::Duration) { let _: addons::Helm = <addons::Helm>::new(a0, a1, a2); } }
    { fn shape(value: &addons::IamRole) {
        match *value {
            addons::IamRole { name: ref f0, arn: ref f1, cluster_role: ref f2, namespaces: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const Option<Vec<String>> = f3; }
        }
    } }
    { fn traits() where addons::IamRole: Clone + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &addons::Id) {
        match *value {
            addons::Id { group: ref f0, kind: ref f1, namespace: ref f2, name: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const Option<String> = f2; let _: *const String = f3; }
        }
    } }
    { fn traits() where addons::Id: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &addons::Input) {
        match *value {
            addons::Input { cluster: ref f0, kubernetes_version: ref f1, domain: ref f2, dns_address: ref f3, peers: ref f4, api_host: ref f5, api_port: ref f6, region: ref f7, tag_namespace: ref f8, tag_separator: ref f9, tags: ref f10, namespaces: ref f11, secrets: ref f12, charts: ref f13, termination_webhook_url: ref f14, termination_webhook_template: ref f15, settings: ref f16, facts: ref f17 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const Option<std::net::IpAddr> = f3; let _: *const Vec<addons::Peer> = f4; let _: *const Option<String> = f5; let _: *const u16 = f6; let _: *const Option<String> = f7; let _: *const String = f8; let _: *const String = f9; let _: *const std::collections::BTreeMap<String, String> = f10; let _: *const Vec<String> = f11; let _: *const Vec<addons::Secret> = f12; let _: *const Vec<addons::Chart> = f13; let _: *const Option<String> = f14; let _: *const Option<String> = f15; let _: *const addons::Settings = f16; let _: *const addons::Facts = f17; }
        }
    } }
    { fn traits() where addons::Input: Clone + Send + Sync + Unpin + std::default::Default {} }
    { let _: &str = addons::KUBERNETES_VERSION; }
    { fn shape(value: &addons::LoadBalancerFacts) {
        match *value {
            addons::LoadBalancerFacts { stack_name: ref f0, vpc_id: ref f1, internal_subnets: ref f2, public_subnets: ref f3, .. } => { let _: *const String = f0; let _: *const String = f1; let _: *const Vec<String> = f2; let _: *const Vec<String> = f3; }
        }
    } }
    { fn traits() where addons::LoadBalancerFacts: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &addons::Object) {
        match *value {
            addons::Object { addon: ref f0, id: ref f1, body: ref f2 } => { let _: *const String = f0; let _: *const addons::Id = f1; let _: *const _ = f2; }
        }
    } }
    { fn traits() where addons::Object: Clone + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &addons::Object) { let _: bool = <addons::Object>::is_sensitive(a0); } }
    { fn shape(value: &addons::Observed) {
        match *value {
            addons::Observed { .. } => {}
        }
    } }
    { fn traits() where addons::Observed: Send + Sync + Unpin {} }
    { fn call(a0: &addons::Observed) { let _: &addons::Rendered = <addons::Observed>::desired(a0); } }
    { fn shape(value: &addons::Patch) {
        match *value {
            addons::Patch { object: ref f0, merge: ref f1 } => { let _: *const String = f0; let _: *const _ = f1; }
        }
    } }
    { fn traits() where addons::Patch: Clone + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &addons::Peer) {
        match *value {
            addons::Peer { zone: ref f0, resolver: ref f1 } => { let _: *const String = f0; let _: *const std::net::IpAddr = f1; }
        }
    } }
    { fn traits() where addons::Peer: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &addons::Plan) {
        match *value {
            addons::Plan { changes: ref f0, unchanged: ref f1, .. } => { let _: *const Vec<addons::Change> = f0; let _: *const usize = f1; }
        }
    } }
    { fn traits() where addons::Plan: Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &addons::Plan) { let _: usize = <addons::Plan>::writes(a0); } }
    { fn shape(value: &addons::Readiness) {
        match *value {
            addons::Readiness { addon: ref f0, object: ref f1, waiting: ref f2 } => { let _: *const String = f0; let _: *const addons::Id = f1; let _: *const Option<String> = f2; }
        }
    } }
    { fn traits() where addons::Readiness: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &addons::Rendered) {
        match *value {
            addons::Rendered { objects: ref f0, charts: ref f1 } => { let _: *const Vec<addons::Object> = f0; let _: *const Vec<addons::Chart> = f1; }
        }
    } }
    { fn traits() where addons::Rendered: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &addons::Rendered) { let _: Result<String, addons::Error> = <addons::Rendered>::to_yaml(a0); } }
    { fn shape(value: &addons::Retention) {
        match *value {
            addons::Retention::UserData => {}
            addons::Retention::InUse => {}
        }
    } }
    { fn traits() where addons::Retention: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &addons::Scope) {
        match *value {
            addons::Scope::ApplyAndPrune => {}
            addons::Scope::Apply => {}
            addons::Scope::Prune => {}
            addons::Scope::PruneData => {}
        }
    } }
    { fn traits() where addons::Scope: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &addons::Secret) {
        match *value {
            addons::Secret { name: ref f0, namespace: ref f1, data: ref f2, labels: ref f3, annotations: ref f4 } => { let _: *const String = f0; let _: *const String = f1; let _: *const std::collections::BTreeMap<String, String> = f2; let _: *const std::collections::BTreeMap<String, String> = f3; let _: *const std::collections::BTreeMap<String, String> = f4; }
        }
    } }
    { fn traits() where addons::Secret: Clone + Send + Sync + Unpin + std::default::Default {} }
    { fn shape(value: &addons::Settings) {
        match *value {
            addons::Settings { enabled: ref f0, aws: ref f1, images: ref f2, image_registry: ref f3, patches: ref f4, api_host: ref f5, dns_upstreams: ref f6, iam_roles: ref f7, pod_iam_roles: ref f8, cross_cluster_role: ref f9, ebs_snapshots: ref f10, datadog_site: ref f11 } => { let _: *const std::collections::BTreeMap<String, bool> = f0; let _: *const bool = f1; let _: *const std::collections::BTreeMap<String, String> = f2; let _: *const Option<String> = f3; let _: *const Vec<addons::Patch> = f4; let _: *const Option<String> = f5; let _: *const Vec<std::net::IpAddr> = f6; let _: *const Vec<addons::IamRole> = f7; let _: *const std::collections::BTreeMap<String, Vec<String>> = f8; let _: *const String = f9; let _: *const bool = f10; let _: *const String = f11; }
        }
    } }
    { fn traits() where addons::Settings: Clone + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &addons::Settings) { let _: bool = <addons::Settings>::is_default(a0); } }
    { fn shape(value: &addons::Spec) {
        match *value {
            addons::Spec { input: ref f0, features: ref f1 } => { let _: *const addons::Input = f0; let _: *const addons::Features = f1; }
        }
    } }
    { fn traits() where addons::Spec: Clone + Send + Sync + Unpin + std::convert::From<addons::Input> {} }
    { fn call(a0: &addons::Spec) { let _: Result<(), addons::Error> = <addons::Spec>::check_credentials(a0); } }
    { async fn call(a0: &addons::Spec, a1: &addons::Api, a2: &addons::Helm, a3: addons::Scope, a4: addons::Conflicts) { let _: Result<addons::Observed, addons::Error> = <addons::Spec>::observe(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &addons::Spec, a1: &addons::Api) { let _: Result<Vec<addons::Readiness>, addons::Error> = <addons::Spec>::status(a0, a1).await; } }
    { fn call(a0: &addons::Spec) { let _: Result<addons::Rendered, addons::Error> = <addons::Spec>::render(a0); } }
    { async fn call(a0: &addons::Api, a1: &addons::Helm, a2: &addons::Plan, a3: &(dyn std::ops::Fn(&addons::Change) -> ())) { let _: Result<(), addons::Error> = addons::apply(a0, a1, a2, a3).await; } }
    { fn call(a0: &addons::Settings) { let _: Result<Vec<addons::Addon>, addons::Error> = addons::catalog(a0); } }
    { fn call(a0: &[addons::Addon], a1: &addons::Settings) { let _: Result<(), addons::Error> = addons::check_credentials(a0, a1); } }
    { async fn call(a0: &addons::Api, a1: &addons::Helm, a2: &addons::Input, a3: addons::Scope, a4: addons::Conflicts) { let _: Result<addons::Observed, addons::Error> = addons::observe(a0, a1, a2, a3, a4).await; } }
    { fn call(a0: &addons::Observed) { let _: Result<addons::Plan, addons::Error> = addons::plan(a0); } }
    { fn call(a0: &addons::Input) { let _: Result<addons::Rendered, addons::Error> = addons::render(a0); } }
    { async fn call(a0: &addons::Api, a1: &addons::Input) { let _: Result<Vec<addons::Readiness>, addons::Error> = addons::status(a0, a1).await; } }
    { async fn call(a0: &addons::Api, a1: &[addons::Object], a2: std::time::Duration, a3: &(dyn std::ops::Fn(&addons::Readiness) -> ())) { let _: Result<(), addons::Error> = addons::wait(a0, a1, a2, a3).await; } }
    { fn call() { let _: Option<String> = addons::waiting_for(any::<&_>()); } }
    { fn shape(value: &control_plane::cli::Cli) {
        match *value {
            control_plane::cli::Cli { verb: ref f0 } => { let _: *const control_plane::cli::Verb = f0; }
        }
    } }
    { fn traits() where control_plane::cli::Cli: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: control_plane::cli::Cli) { let _: Result<(), e2d_terminal::exit::Failure> = <control_plane::cli::Cli>::execute(a0); } }
    { fn call(a0: control_plane::cli::Cli) { let _: Result<(), e2d_terminal::exit::Failure> = <control_plane::cli::Cli>::carry_out(a0); } }
    { fn shape(value: &control_plane::cli::Verb) {
        match *value {
            control_plane::cli::Verb::Init(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Template(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Plan(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Up(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Outputs(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Down(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Status(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Doctor(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Roll(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Pause(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Resume(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Snapshot(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Restore(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::History(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Browse(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Undo(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Config(ref f0) => { let _: *const _ = f0; let _: *const _ = &f0.verb; }
            control_plane::cli::Verb::Secrets(ref f0) => { let _: *const _ = f0; let _: *const _ = &f0.vault; let _: *const Option<_> = &f0.from; let _: *const bool = &f0.replace; let _: *const Option<String> = &f0.kms_key; let _: *const camino::Utf8PathBuf = &f0.file; let _: *const Option<String> = &f0.cluster; }
            control_plane::cli::Verb::Kubeconfig(ref f0) => { let _: *const _ = f0; let _: *const _ = &f0.secrets; let _: *const camino::Utf8PathBuf = &f0.output; let _: *const Option<String> = &f0.server; let _: *const camino::Utf8PathBuf = &f0.file; let _: *const Option<String> = &f0.cluster; let _: *const bool = &f0.aws; let _: *const Option<String> = &f0.role; let _: *const Option<String> = &f0.profile; }
            control_plane::cli::Verb::Installer(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Boot(ref f0) => { let _: *const _ = f0; let _: *const camino::Utf8PathBuf = &f0.file; let _: *const Option<String> = &f0.cluster; let _: *const Option<camino::Utf8PathBuf> = &f0.machine; let _: *const Vec<std::net::IpAddr> = &f0.controllers; let _: *const _ = &f0.secrets; let _: *const Option<String> = &f0.backups; let _: *const camino::Utf8PathBuf = &f0.root; let _: *const Option<control_plane::node::boot::Step> = &f0.from; let _: *const bool = &f0.plan; let _: *const control_plane::node::controller::AwsResources = &f0.aws; }
            control_plane::cli::Verb::Join(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Token(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::NodeController(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Dns(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Addons(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Advertise(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Local(ref f0) => { let _: *const _ = f0; let _: *const _ = &f0.verb; let _: *const Option<camino::Utf8PathBuf> = &f0.folder; }
            control_plane::cli::Verb::Watchdog(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::RouteFailover(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::DrainOnTermination => {}
            control_plane::cli::Verb::Datadog => {}
            control_plane::cli::Verb::HostDns(ref f0) => { let _: *const _ = f0; }
            control_plane::cli::Verb::Completions { shell: ref f0 } => { let _: *const _ = f0; }
            control_plane::cli::Verb::Version { output: ref f0 } => { let _: *const e2d_terminal::output::Format = f0; }
            control_plane::cli::Verb::Generate(ref f0) => { let _: *const _ = f0; }
        }
    } }
    { fn traits() where control_plane::cli::Verb: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call() { let _: clap::Command = control_plane::cli::command(); } }
    { fn call(a0: (impl std::iter::IntoIterator<Item = std::ffi::OsString>)) { let _: Result<(), e2d_terminal::exit::Failure> = control_plane::cli::execute(a0); } }
    { fn call(a0: (impl std::iter::IntoIterator<Item = std::ffi::OsString>)) { let _: Result<control_plane::cli::Cli, e2d_terminal::exit::Failure> = control_plane::cli::parse(a0); } }
    { fn shape(value: &control_plane::cluster::CgroupDriver) {
        match *value {
            control_plane::cluster::CgroupDriver::Systemd => {}
            control_plane::cluster::CgroupDriver::Cgroupfs => {}
        }
    } }
    { fn traits() where control_plane::cluster::CgroupDriver: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &control_plane::cluster::Cluster) {
        match *value {
            control_plane::cluster::Cluster { name: ref f0, service_cidr: ref f1, cluster_domain: ref f2, coredns_clusterip_index: ref f3, api_port: ref f4, api_sans: ref f5, cgroup_driver: ref f6, fail_cgroup_v1: ref f7, legacy_master_taint: ref f8, key_type: ref f9, enable_iam_authenticator: ref f10, service_account_issuers: ref f11, controller_count: ref f12, kubernetes_version: ref f13, downloads: ref f14, api_access_cidrs: ref f15, ssh_access_cidrs: ref f16, agent_name_prefixes: ref f17, instance_type: ref f18, rootfs_size_gb: ref f19, cni_provider: ref f20, enable_coredns: ref f21, coredns_domains: ref f22, enable_sealed_secrets: ref f23, enable_clusterip_routes: ref f24, install_default_namespaces: ref f25, install_default_services: ref f26, extra_namespaces: ref f27, extra_helm_charts: ref f28, extra_secrets: ref f29, node_termination_webhook_url: ref f30, node_termination_webhook_template: ref f31, datadog_secrets: ref f32, dd_forward_audit_logs: ref f33, docker_registry_cache: ref f34, node_groups: ref f35, load_balancer: ref f36, ingress_namespaces: ref f37, workload_identity: ref f38, backup_replica: ref f39, session_manager: ref f40, pod_security: ref f41, pod_security_exempt_namespaces: ref f42, oidc_providers: ref f43, audit_rules: ref f44, components: ref f45, addons: ref f46 } => { let _: *const Option<String> = f0; let _: *const _ = f1; let _: *const Option<String> = f2; let _: *const u32 = f3; let _: *const u16 = f4; let _: *const Vec<String> = f5; let _: *const control_plane::cluster::CgroupDriver = f6; let _: *const bool = f7; let _: *const bool = f8; let _: *const control_plane::cluster::Keys = f9; let _: *const bool = f10; let _: *const Vec<String> = f11; let _: *const u8 = f12; let _: *const Option<String> = f13; let _: *const std::collections::BTreeMap<String, control_plane_stack::components::Download> = f14; let _: *const Vec<_> = f15; let _: *const Vec<_> = f16; let _: *const Vec<String> = f17; let _: *const String = f18; let _: *const u32 = f19; let _: *const control_plane::cluster::CniProvider = f20; let _: *const bool = f21; let _: *const Vec<control_plane::cluster::PeerDomain> = f22; let _: *const bool = f23; let _: *const bool = f24; let _: *const bool = f25; let _: *const bool = f26; let _: *const Vec<String> = f27; let _: *const Vec<control_plane::cluster::HelmChart> = f28; let _: *const Vec<control_plane::cluster::Secret> = f29; let _: *const Option<String> = f30; let _: *const Option<String> = f31; let _: *const Option<String> = f32; let _: *const bool = f33; let _: *const Option<String> = f34; let _: *const Vec<control_plane_stack::NodeGroup> = f35; let _: *const Option<control_plane_stack::LoadBalancer> = f36; let _: *const Vec<String> = f37; let _: *const bool = f38; let _: *const Option<control_plane_stack::BackupReplica> = f39; let _: *const bool = f40; let _: *const Option<control_plane::cluster::PodSecurity> = f41; let _: *const Vec<String> = f42; let _: *const Vec<control_plane::cluster::OidcProvider> = f43; let _: *const Vec<_> = f44; let _: *const control_plane::cluster::Components = f45; let _: *const addons::Settings = f46; }
        }
    } }
    { fn traits() where control_plane::cluster::Cluster: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call<__S>(a0: &control_plane::cluster::Cluster, a1: __S) where __S: serde::Serializer { let _: Result<__S::Ok, __S::Error> = <control_plane::cluster::Cluster>::serialize::<__S>(a0, a1); } }
    { fn call<'de, __D>(a0: __D) where __D: serde::de::Deserializer<'de> { let _: Result<control_plane::cluster::Cluster, __D::Error> = <control_plane::cluster::Cluster>::deserialize::<__D>(a0); } }
    { fn call(a0: &control_plane::cluster::Cluster) { let _: &str = <control_plane::cluster::Cluster>::kubernetes_version(a0); } }
    { fn call(a0: &control_plane::cluster::Cluster) { let _: Option<std::net::IpAddr> = <control_plane::cluster::Cluster>::api_address(a0); } }
    { fn call(a0: &control_plane::cluster::Cluster) { let _: Option<std::net::IpAddr> = <control_plane::cluster::Cluster>::dns_address(a0); } }
    { fn call(a0: &control_plane::cluster::Cluster) { let _: Option<String> = <control_plane::cluster::Cluster>::mirror(a0); } }
    { fn shape(value: &control_plane::cluster::ClusterFile) {
        match *value {
            control_plane::cluster::ClusterFile { clusters: ref f0, namespace: ref f1, purpose: ref f2, phase: ref f3, region: ref f4, sysenv: ref f5, public_base_domain: ref f6, tag_namespace: ref f7, tag_separator: ref f8, team: ref f9, vpc_id: ref f10, subnet_ids: ref f11, pod_subnet_ids: ref f12, peered_cidrs: ref f13, hosted_zone_id: ref f14, sso_admin_role_arn: ref f15, cni_registry: ref f16, key_pair: ref f17, ssh_users: ref f18, prompt_color: ref f19, ami_owner: ref f20, ami_id: ref f21, ami_name_prefix: ref f22, backups_bucket: ref f23, e2d_snapshot_retention_time: ref f24 } => { let _: *const Vec<control_plane::cluster::Cluster> = f0; let _: *const Option<String> = f1; let _: *const Option<String> = f2; let _: *const Option<String> = f3; let _: *const Option<String> = f4; let _: *const Option<String> = f5; let _: *const Option<String> = f6; let _: *const String = f7; let _: *const String = f8; let _: *const Option<String> = f9; let _: *const Option<String> = f10; let _: *const Vec<String> = f11; let _: *const Vec<String> = f12; let _: *const Vec<_> = f13; let _: *const Option<String> = f14; let _: *const Option<String> = f15; let _: *const Option<String> = f16; let _: *const Option<String> = f17; let _: *const Vec<control_plane::cluster::SshUser> = f18; let _: *const String = f19; let _: *const String = f20; let _: *const Option<String> = f21; let _: *const String = f22; let _: *const Option<String> = f23; let _: *const Option<u32> = f24; }
        }
    } }
    { fn traits() where control_plane::cluster::ClusterFile: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &control_plane::cluster::ClusterFile, a1: &control_plane::cluster::Cluster, a2: addons::Facts) { let _: addons::Input = <control_plane::cluster::ClusterFile>::addons(a0, a1, a2); } }
    { fn call(a0: &control_plane::cluster::ClusterFile, a1: &control_plane::cluster::Cluster) { let _: Result<control_plane_stack::Names, control_plane_stack::Error> = <control_plane::cluster::ClusterFile>::names(a0, a1); } }
    { fn call(a0: &control_plane::cluster::ClusterFile, a1: &control_plane::cluster::Cluster) { let _: Result<control_plane_stack::Config, control_plane_stack::Error> = <control_plane::cluster::ClusterFile>::stack(a0, a1); } }
    { fn call(a0: u16) { let _: control_plane::cluster::ClusterFile = <control_plane::cluster::ClusterFile>::local(a0); } }
    { fn call(a0: &control_plane::cluster::ClusterFile) { let _: Option<String> = <control_plane::cluster::ClusterFile>::environment(a0); } }
    { fn call(a0: &control_plane::cluster::ClusterFile, a1: &control_plane::cluster::Cluster) { let _: Option<String> = <control_plane::cluster::ClusterFile>::endpoint(a0, a1); } }
    { fn call(a0: &control_plane::cluster::ClusterFile, a1: &control_plane::cluster::Cluster) { let _: Option<String> = <control_plane::cluster::ClusterFile>::name(a0, a1); } }
    { fn shape(value: &control_plane::cluster::CniProvider) {
        match *value {
            control_plane::cluster::CniProvider::AwsCni => {}
        }
    } }
    { fn traits() where control_plane::cluster::CniProvider: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &control_plane::cluster::Components) {
        match *value {
            control_plane::cluster::Components { .. } => {}
        }
    } }
    { fn traits() where control_plane::cluster::Components: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane::cluster::Components) { let _: bool = <control_plane::cluster::Components>::is_default(a0); } }
    { fn call(a0: &control_plane::cluster::Components) { let _: control_plane::cluster::Components = <control_plane::cluster::Components>::for_workers(a0); } }
    { fn shape(value: &control_plane::cluster::FileError) {
        match *value {
            control_plane::cluster::FileError::Read { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            control_plane::cluster::FileError::Form { path: ref f0, why: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const String = f1; }
            control_plane::cluster::FileError::Problems { path: ref f0, problems: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const Vec<control_plane::cluster::Problem> = f1; }
        }
    } }
    { fn traits() where control_plane::cluster::FileError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane::cluster::HelmChart) {
        match *value {
            control_plane::cluster::HelmChart { chart: ref f0, namespace: ref f1, repo: ref f2, version: ref f3, values: ref f4, skip_crd_rendering: ref f5 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const std::collections::BTreeMap<String, _> = f4; let _: *const bool = f5; }
        }
    } }
    { fn traits() where control_plane::cluster::HelmChart: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &control_plane::cluster::Keys) {
        match *value {
            control_plane::cluster::Keys::Rsa => {}
            control_plane::cluster::Keys::Ecdsa => {}
        }
    } }
    { fn traits() where control_plane::cluster::Keys: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &control_plane::cluster::OidcProvider) {
        match *value {
            control_plane::cluster::OidcProvider { issuer_url: ref f0, client_id: ref f1, username_claim: ref f2, username_prefix: ref f3, groups_claim: ref f4, groups_prefix: ref f5, required_claims: ref f6, certificate_authority: ref f7, .. } => { let _: *const String = f0; let _: *const String = f1; let _: *const Option<String> = f2; let _: *const Option<String> = f3; let _: *const Option<String> = f4; let _: *const Option<String> = f5; let _: *const std::collections::BTreeMap<String, String> = f6; let _: *const Option<String> = f7; }
        }
    } }
    { fn traits() where control_plane::cluster::OidcProvider: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &control_plane::cluster::PeerDomain) {
        match *value {
            control_plane::cluster::PeerDomain { sysenv: ref f0, resolver: ref f1, domain: ref f2 } => { let _: *const String = f0; let _: *const std::net::IpAddr = f1; let _: *const Option<String> = f2; }
        }
    } }
    { fn traits() where control_plane::cluster::PeerDomain: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &control_plane::cluster::PodSecurity) {
        match *value {
            control_plane::cluster::PodSecurity::Privileged => {}
            control_plane::cluster::PodSecurity::Baseline => {}
            control_plane::cluster::PodSecurity::Restricted => {}
            _ => {}
        }
    } }
    { fn traits() where control_plane::cluster::PodSecurity: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &control_plane::cluster::Problem) {
        match *value {
            control_plane::cluster::Problem { cluster: ref f0, what: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where control_plane::cluster::Problem: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane::cluster::Secret) {
        match *value {
            control_plane::cluster::Secret { name: ref f0, namespace: ref f1, string_data: ref f2, labels: ref f3, annotations: ref f4 } => { let _: *const String = f0; let _: *const String = f1; let _: *const std::collections::BTreeMap<String, String> = f2; let _: *const std::collections::BTreeMap<String, String> = f3; let _: *const std::collections::BTreeMap<String, String> = f4; }
        }
    } }
    { fn traits() where control_plane::cluster::Secret: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &control_plane::cluster::SshUser) {
        match *value {
            control_plane::cluster::SshUser { name: ref f0, groups: ref f1, ssh_authorized_keys: ref f2 } => { let _: *const String = f0; let _: *const Vec<String> = f1; let _: *const Vec<String> = f2; }
        }
    } }
    { fn traits() where control_plane::cluster::SshUser: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &control_plane::cluster::machine::Instance) {
        let _: *const control_plane::machine::Instance = value;
        match *value {
            control_plane::cluster::machine::Instance { id: ref f0, kind: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where control_plane::cluster::machine::Instance: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &control_plane::cluster::machine::Machine) {
        let _: *const control_plane::machine::Machine = value;
        match *value {
            control_plane::cluster::machine::Machine { node: ref f0, address: ref f1, zone: ref f2, region: ref f3, instance: ref f4, labels: ref f5 } => { let _: *const String = f0; let _: *const std::net::IpAddr = f1; let _: *const String = f2; let _: *const String = f3; let _: *const Option<control_plane::cluster::machine::Instance> = f4; let _: *const std::collections::BTreeMap<String, String> = f5; }
        }
    } }
    { fn traits() where control_plane::cluster::machine::Machine: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: control_plane_aws::Identity, a1: &str, a2: &str) { let _: control_plane::cluster::machine::Machine = <control_plane::cluster::machine::Machine>::from_ec2(a0, a1, a2); } }
    { fn call(a0: control_plane_aws::Identity, a1: &str, a2: &str) { let _: control_plane::cluster::machine::Machine = <control_plane::cluster::machine::Machine>::of(a0, a1, a2); } }
    { fn call() { let _: String = control_plane::cluster::page(); } }
    { fn call(a0: &camino::Utf8Path) { let _: Result<control_plane::cluster::ClusterFile, control_plane::cluster::FileError> = control_plane::cluster::read(a0); } }
    { fn shape(value: &control_plane::code::Code) {
        match *value {
            control_plane::code::Code::InvalidClusterFile => {}
            control_plane::code::Code::SuspiciousValue => {}
            control_plane::code::Code::ClusterNotSelected => {}
            control_plane::code::Code::InvalidMachineFile => {}
            control_plane::code::Code::InstanceIdentityUnavailable => {}
            control_plane::code::Code::InvalidControllerConfig => {}
            control_plane::code::Code::SystemUserNotFound => {}
            control_plane::code::Code::SecretStoreUnavailable => {}
            control_plane::code::Code::SecretNotFound => {}
            control_plane::code::Code::SecretConflict => {}
            control_plane::code::Code::InvalidSecret => {}
            control_plane::code::Code::InvalidClusterCa => {}
            control_plane::code::Code::ClusterCaMismatch => {}
            control_plane::code::Code::CertificateNotIssued => {}
            control_plane::code::Code::CertificatePathConflict => {}
            control_plane::code::Code::UnitNotFound => {}
            control_plane::code::Code::SystemctlFailed => {}
            control_plane::code::Code::UnitArgumentsIgnored => {}
            control_plane::code::Code::ComponentCrashLooping => {}
            control_plane::code::Code::ComponentNotReady => {}
            control_plane::code::Code::ApiRequestFailed => {}
            control_plane::code::Code::NodeNotRegistered => {}
            control_plane::code::Code::InvalidWorkerConfig => {}
            control_plane::code::Code::JoinNotAuthenticated => {}
            control_plane::code::Code::KubeletCsrDenied => {}
            control_plane::code::Code::KubeletCsrPending => {}
            control_plane::code::Code::LeaderElectionFailed => {}
            control_plane::code::Code::NodeInstanceLookupFailed => {}
            control_plane::code::Code::RestartLeaseHeld => {}
            control_plane::code::Code::RestartLeaseUnavailable => {}
            control_plane::code::Code::RestartLeaseNotReleased => {}
            control_plane::code::Code::PeerApiServerNotReady => {}
            control_plane::code::Code::PeerEtcdNotReady => {}
            control_plane::code::Code::RestartWouldLoseQuorum => {}
            control_plane::code::Code::EtcdMembersUnknown => {}
            control_plane::code::Code::ApiServerWithoutEtcd => {}
            control_plane::code::Code::EtcdEpochChanged => {}
            control_plane::code::Code::InvalidContainerdConfig => {}
            control_plane::code::Code::IamAuthenticatorDisabled => {}
            control_plane::code::Code::ApiEndpointUnknown => {}
            control_plane::code::Code::KubeconfigExists => {}
            control_plane::code::Code::InvalidKubeconfig => {}
            control_plane::code::Code::StateDirectoryNotEmpty => {}
            control_plane::code::Code::LocalClusterNotFound => {}
            control_plane::code::Code::LocalClusterAlreadyRunning => {}
            control_plane::code::Code::LocalClusterNotRunning => {}
            control_plane::code::Code::ControllerCountMismatch => {}
            control_plane::code::Code::ControllerNotFound => {}
            control_plane::code::Code::ControllersStopping => {}
            control_plane::code::Code::EtcdPausing => {}
            control_plane::code::Code::E2dCommandFailed => {}
            control_plane::code::Code::ComponentBinaryNotFound => {}
            control_plane::code::Code::LocalNetworkFailed => {}
            control_plane::code::Code::LocalSupervisorFailed => {}
            control_plane::code::Code::ChecksumMismatch => {}
            control_plane::code::Code::DownloadFailed => {}
            control_plane::code::Code::PackageIncompatible => {}
            control_plane::code::Code::PackageNotFound => {}
            control_plane::code::Code::RouteConflict => {}
            control_plane::code::Code::RouteTargetUnhealthy => {}
            control_plane::code::Code::RouteUpdateFailed => {}
            control_plane::code::Code::SystemError => {}
            control_plane::code::Code::TeardownPending => {}
            control_plane::code::Code::SecurityGroupInUse => {}
            control_plane::code::Code::FinalSnapshotFailed => {}
            control_plane::code::Code::ClusterKeyUnusable => {}
            control_plane::code::Code::BucketNotManaged => {}
            control_plane::code::Code::InstanceTypeUnavailable => {}
            control_plane::code::Code::ImageNotFound => {}
            control_plane::code::Code::HostedZoneUnusable => {}
            control_plane::code::Code::NetworkNotFound => {}
            control_plane::code::Code::StackProtected => {}
            control_plane::code::Code::StackDeleteFailed => {}
            control_plane::code::Code::StackRolledBack => {}
            control_plane::code::Code::ChangeRefused => {}
            control_plane::code::Code::ReplicaUnusable => {}
            control_plane::code::Code::RestoreSourceRefused => {}
            control_plane::code::Code::ChangeSetFailed => {}
            control_plane::code::Code::StackInProgress => {}
            control_plane::code::Code::StackOutputInvalid => {}
            control_plane::code::Code::StackLimitExceeded => {}
            control_plane::code::Code::ControllersChanged => {}
            control_plane::code::Code::TooFewZones => {}
            control_plane::code::Code::CidrOverlap => {}
            control_plane::code::Code::InvalidStackConfig => {}
            control_plane::code::Code::InvalidFactsFile => {}
            control_plane::code::Code::ClusterFileExists => {}
            control_plane::code::Code::ApiUnreachable => {}
            control_plane::code::Code::StackNotFound => {}
            control_plane::code::Code::ConfirmationRequired => {}
            control_plane::code::Code::AwsRequestFailed => {}
            control_plane::code::Code::AwsUnreachable => {}
            control_plane::code::Code::AwsThrottled => {}
            control_plane::code::Code::AwsAccessDenied => {}
            control_plane::code::Code::AwsCredentialsInvalid => {}
            control_plane::code::Code::AwsCredentialsExpired => {}
            control_plane::code::Code::AwsCredentialsMissing => {}
            control_plane::code::Code::OperationInProgress => {}
            control_plane::code::Code::OperationLockLost => {}
            control_plane::code::Code::OperationInterrupted => {}
            control_plane::code::Code::InvalidOperationRecord => {}
            control_plane::code::Code::RequestRetrying => {}
            control_plane::code::Code::StackResourceMissing => {}
            control_plane::code::Code::ControllerMissing => {}
            control_plane::code::Code::ControllerUnhealthy => {}
            control_plane::code::Code::EtcdDegraded => {}
            control_plane::code::Code::BackupNotCurrent => {}
            control_plane::code::Code::ScalingSuspended => {}
            control_plane::code::Code::VersionSkew => {}
            control_plane::code::Code::DrainPending => {}
            control_plane::code::Code::InterfaceInUse => {}
            control_plane::code::Code::GroupNotEmpty => {}
            control_plane::code::Code::RollSoaking => {}
            control_plane::code::Code::RollUnfinished => {}
            control_plane::code::Code::ClusterPaused => {}
            control_plane::code::Code::PauseRefused => {}
            control_plane::code::Code::PausedDataMissing => {}
            control_plane::code::Code::ClusterCheckFailed => {}
            control_plane::code::Code::InvalidAdvertiseConfig => {}
            control_plane::code::Code::InvalidPoolKey => {}
            control_plane::code::Code::PoolListenFailed => {}
            control_plane::code::Code::PoolUnreachable => {}
            control_plane::code::Code::PoolKeyMismatch => {}
            control_plane::code::Code::ServiceCheckFailed => {}
            control_plane::code::Code::DatadogNotConfigured => {}
            control_plane::code::Code::DnsListenFailed => {}
            control_plane::code::Code::NodeWatchFailed => {}
            control_plane::code::Code::HostDnsNotConfigured => {}
            control_plane::code::Code::InstanceTypeTooSmall => {}
            control_plane::code::Code::QuotaExceeded => {}
            control_plane::code::Code::SubnetUnusable => {}
            control_plane::code::Code::ReleaseNotFound => {}
            control_plane::code::Code::VersionUntested => {}
            control_plane::code::Code::ControllerBooting => {}
            control_plane::code::Code::QuorumLost => {}
            control_plane::code::Code::WorkerNotReady => {}
            control_plane::code::Code::TargetUnhealthy => {}
            control_plane::code::Code::SnapshotFailed => {}
            control_plane::code::Code::RestoreRefused => {}
            control_plane::code::Code::HistoryUnavailable => {}
            control_plane::code::Code::BrowseStarting => {}
            control_plane::code::Code::BrowseFailed => {}
            control_plane::code::Code::UndoRefused => {}
            control_plane::code::Code::UndoIncomplete => {}
            control_plane::code::Code::GarbageCollectorPending => {}
            control_plane::code::Code::RestorePending => {}
            control_plane::code::Code::InvalidClusterSettings => {}
            control_plane::code::Code::DiskRequestFailed => {}
            control_plane::code::Code::AddonsStarting => {}
            control_plane::code::Code::ApiTargetDraining => {}
            control_plane::code::Code::ApiTargetUnhealthy => {}
            control_plane::code::Code::ServiceTargetPending => {}
            _ => {}
        }
    } }
    { fn traits() where control_plane::code::Code: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call() { let _: control_plane::code::Code = <control_plane::code::Code>::of(any::<&_>()); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: _ = control_plane::local::commands::delete(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: _ = control_plane::local::commands::down(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: _ = control_plane::local::commands::is_running(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir, a1: u8) { let _: _ = control_plane::local::commands::kill(a0, a1); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: _ = control_plane::local::commands::pause(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir, a1: Option<&control_plane::local::state_dir::Options>) { let _: _ = control_plane::local::commands::up(a0, a1); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: _ = control_plane::local::commands::write_kubeconfig(a0); } }
    { fn shape(value: &control_plane::local::state_dir::ClusterStatus) {
        let _: *const control_plane::local::place::ClusterStatus = value;
        let _: *const control_plane::local::place::Picture = value;
        match *value {
            control_plane::local::state_dir::ClusterStatus { controllers: ref f0 } => { let _: *const Vec<control_plane::local::state_dir::ControllerStatus> = f0; }
        }
    } }
    { fn traits() where control_plane::local::state_dir::ClusterStatus: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane::local::state_dir::ClusterStatus) { let _: _ = <control_plane::local::state_dir::ClusterStatus>::programs(a0); } }
    { fn call(a0: &control_plane::local::state_dir::ClusterStatus) { let _: _ = <control_plane::local::state_dir::ClusterStatus>::components(a0); } }
    { fn call(a0: &control_plane::local::state_dir::ClusterStatus) { let _: bool = <control_plane::local::state_dir::ClusterStatus>::is_ready(a0); } }
    { fn shape(value: &control_plane::local::state_dir::ComponentStatus) {
        let _: *const control_plane::local::place::ComponentStatus = value;
        let _: *const control_plane::local::place::ProgramPicture = value;
        match *value {
            control_plane::local::state_dir::ComponentStatus { name: ref f0, pid: ref f1, is_ready: ref f2, restarts: ref f3 } => { let _: *const String = f0; let _: *const Option<u32> = f1; let _: *const bool = f2; let _: *const u32 = f3; }
        }
    } }
    { fn traits() where control_plane::local::state_dir::ComponentStatus: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &control_plane::local::state_dir::ControllerStatus) {
        let _: *const control_plane::local::place::ControllerStatus = value;
        let _: *const control_plane::local::place::ControllerPicture = value;
        match *value {
            control_plane::local::state_dir::ControllerStatus { number: ref f0, address: ref f1, trouble: ref f2, has_rights: ref f3, programs: ref f4 } => { let _: *const u8 = f0; let _: *const std::net::IpAddr = f1; let _: *const Option<String> = f2; let _: *const bool = f3; let _: *const Vec<control_plane::local::state_dir::ComponentStatus> = f4; }
        }
    } }
    { fn traits() where control_plane::local::state_dir::ControllerStatus: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { let _: &str = control_plane::local::state_dir::DESIRED_STATE_FILE; }
    { fn shape(value: &control_plane::local::state_dir::DesiredState) {
        let _: *const control_plane::local::place::DesiredState = value;
        let _: *const control_plane::local::place::Order = value;
        match *value {
            control_plane::local::state_dir::DesiredState::Up => {}
            control_plane::local::state_dir::DesiredState::Off => {}
            control_plane::local::state_dir::DesiredState::Gone => {}
        }
    } }
    { fn traits() where control_plane::local::state_dir::DesiredState: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { let _: &str = control_plane::local::state_dir::OPTIONS_FILE; }
    { fn shape(value: &control_plane::local::state_dir::Options) {
        let _: *const control_plane::local::place::Options = value;
        let _: *const control_plane::local::place::Setting = value;
        match *value {
            control_plane::local::state_dir::Options { controllers: ref f0, port: ref f1, programs: ref f2, file: ref f3 } => { let _: *const u8 = f0; let _: *const u16 = f1; let _: *const Vec<camino::Utf8PathBuf> = f2; let _: *const Option<camino::Utf8PathBuf> = f3; }
        }
    } }
    { fn traits() where control_plane::local::state_dir::Options: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { let _: &str = control_plane::local::state_dir::STATUS_FILE; }
    { fn shape(value: &control_plane::local::state_dir::StateDir) {
        let _: *const control_plane::local::place::StateDir = value;
        let _: *const control_plane::local::place::Place = value;
        match *value {
            control_plane::local::state_dir::StateDir(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
        }
    } }
    { fn traits() where control_plane::local::state_dir::StateDir: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::vault(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir, a1: u8) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::death(a0, a1); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: _ = <control_plane::local::state_dir::StateDir>::setting(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::secret_store(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::backups(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::disks(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: bool = <control_plane::local::state_dir::StateDir>::has_disks(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir, a1: u8) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::disk(a0, a1); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir, a1: u8, a2: &str) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::log(a0, a1, a2); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::lock(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::kubeconfig(a0); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir, a1: u8) { let _: camino::Utf8PathBuf = <control_plane::local::state_dir::StateDir>::kill_request(a0, a1); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: _ = <control_plane::local::state_dir::StateDir>::options(a0); } }
    { fn call<T: serde::de::DeserializeOwned>(a0: &control_plane::local::state_dir::StateDir, a1: &str) { let _: std::io::Result<Option<T>> = <control_plane::local::state_dir::StateDir>::read::<T>(a0, a1); } }
    { fn call<T: serde::Serialize>(a0: &control_plane::local::state_dir::StateDir, a1: &str, a2: &T) { let _: std::io::Result<()> = <control_plane::local::state_dir::StateDir>::write::<T>(a0, a1, a2); } }
    { fn call(a0: &control_plane::local::state_dir::StateDir) { let _: _ = control_plane::local::supervisor::run(a0); } }
    { fn shape<'a>(value: &control_plane::node::boot::Boot<'a>) {
        let _: *const control_plane::boot::Boot<'a> = value;
        match *value {
            control_plane::node::boot::Boot { controller: ref f0, root: ref f1, owners: ref f2 } => { let _: *const &'a control_plane::node::controller::Controller = f0; let _: *const &'a camino::Utf8Path = f1; let _: *const &'a (dyn control_plane::node::tree::Owners) = f2; }
        }
    } }
    { async fn call(a0: &control_plane::node::boot::Boot<'_>, a1: control_plane::node::boot::Step, a2: jiff::Timestamp) { let _: Result<Vec<String>, control_plane::node::boot::BootError> = <control_plane::node::boot::Boot<'_>>::plan(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane::node::boot::Boot<'_>, a1: control_plane::node::boot::Step, a2: jiff::Timestamp) { let _: Result<Vec<String>, control_plane::node::boot::BootError> = <control_plane::node::boot::Boot<'_>>::apply(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane::node::boot::Boot<'_>, a1: control_plane::node::boot::Step, a2: jiff::Timestamp) { let _: Result<Vec<control_plane::node::boot::Change>, control_plane::node::boot::BootError> = <control_plane::node::boot::Boot<'_>>::preview(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane::node::boot::Boot<'_>, a1: control_plane::node::boot::Step, a2: jiff::Timestamp) { let _: Result<Vec<control_plane::node::boot::Change>, control_plane::node::boot::BootError> = <control_plane::node::boot::Boot<'_>>::run(a0, a1, a2).await; } }
    { fn shape(value: &control_plane::node::boot::BootError) {
        let _: *const control_plane::boot::BootError = value;
        match *value {
            control_plane::node::boot::BootError { step: ref f0, source: ref f1 } => { let _: *const control_plane::node::boot::Step = f0; let _: *const control_plane::node::boot::Cause = f1; }
        }
    } }
    { fn traits() where control_plane::node::boot::BootError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane::node::boot::Cause) {
        let _: *const control_plane::boot::Cause = value;
        match *value {
            control_plane::node::boot::Cause::Authority(ref f0) => { let _: *const e2d_pki::LoadError = f0; }
            control_plane::node::boot::Cause::Issue(ref f0) => { let _: *const e2d_pki::issue::IssueError = f0; }
            control_plane::node::boot::Cause::NotIssued(ref f0) => { let _: *const e2d_pki::issue::Verdict = f0; }
            control_plane::node::boot::Cause::CaNotValid(ref f0) => { let _: *const e2d_pki::issue::Verdict = f0; }
            control_plane::node::boot::Cause::Unit(ref f0) => { let _: *const control_plane::node::systemd::UnitError = f0; }
            control_plane::node::boot::Cause::Registration(ref f0) => { let _: *const control_plane::node::registration::RegistrationError = f0; }
            control_plane::node::boot::Cause::Stranger(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            control_plane::node::boot::Cause::ContainerdConfigUnreadable(ref f0) => { let _: *const String = f0; }
            control_plane::node::boot::Cause::ContainerdConfigOverridden(ref f0) => { let _: *const String = f0; }
            control_plane::node::boot::Cause::File { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where control_plane::node::boot::Cause: Send + Sync + Unpin + std::convert::From<control_plane::node::registration::RegistrationError> + std::convert::From<control_plane::node::systemd::UnitError> + std::convert::From<e2d_pki::LoadError> + std::convert::From<e2d_pki::issue::IssueError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &control_plane::node::boot::Cause) { let _: control_plane::code::Code = <control_plane::node::boot::Cause>::code(a0); } }
    { fn shape(value: &control_plane::node::boot::Change) {
        let _: *const control_plane::boot::Change = value;
        match *value {
            control_plane::node::boot::Change::WriteFile(ref f0, ref f1) => { let _: *const control_plane::node::tree::File = f0; let _: *const control_plane::node::tree::Difference = f1; }
            control_plane::node::boot::Change::SetHostname(ref f0) => { let _: *const String = f0; }
            control_plane::node::boot::Change::RestartResolver(ref f0) => { let _: *const &'static str = f0; }
            control_plane::node::boot::Change::IssueCertificate(ref f0, ref f1) => { let _: *const Box<e2d_pki::cluster::DesiredCertificate> = f0; let _: *const e2d_pki::issue::Action = f1; }
            control_plane::node::boot::Change::ChownKey(ref f0, ref f1, ref f2) => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::cluster::Component = f1; let _: *const e2d_support::durable::Owner = f2; }
            control_plane::node::boot::Change::EnableUnit(ref f0) => { let _: *const &'static str = f0; }
            control_plane::node::boot::Change::StartTimer(ref f0) => { let _: *const &'static str = f0; }
            control_plane::node::boot::Change::StartUnit(ref f0) => { let _: *const &'static str = f0; }
            control_plane::node::boot::Change::Service { service: ref f0, action: ref f1, restarts: ref f2 } => { let _: *const Box<control_plane::node::service::Service> = f0; let _: *const control_plane::node::boot::ServiceAction = f1; let _: *const u32 = f2; }
            control_plane::node::boot::Change::Api(ref f0) => { let _: *const control_plane::node::registration::Update = f0; }
            _ => {}
        }
    } }
    { fn traits() where control_plane::node::boot::Change: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane::node::boot::RestartReason) {
        let _: *const control_plane::boot::RestartReason = value;
        match *value {
            control_plane::node::boot::RestartReason::ConfigurationChanged => {}
            control_plane::node::boot::RestartReason::BinaryReplaced => {}
        }
    } }
    { fn traits() where control_plane::node::boot::RestartReason: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &control_plane::node::boot::ServiceAction) {
        let _: *const control_plane::boot::ServiceAction = value;
        match *value {
            control_plane::node::boot::ServiceAction::Start => {}
            control_plane::node::boot::ServiceAction::Restart { reason: ref f0, pid: ref f1, needs_lock: ref f2 } => { let _: *const control_plane::node::boot::RestartReason = f0; let _: *const u32 = f1; let _: *const bool = f2; }
            control_plane::node::boot::ServiceAction::Wait => {}
        }
    } }
    { fn traits() where control_plane::node::boot::ServiceAction: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &control_plane::node::boot::Step) {
        let _: *const control_plane::boot::Step = value;
        match *value {
            control_plane::node::boot::Step::Secrets => {}
            control_plane::node::boot::Step::Certificates => {}
            control_plane::node::boot::Step::Files => {}
            control_plane::node::boot::Step::Programs => {}
            control_plane::node::boot::Step::Rights => {}
            control_plane::node::boot::Step::Node => {}
        }
    } }
    { fn traits() where control_plane::node::boot::Step: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { let _: [control_plane::node::boot::Step; 6] = <control_plane::node::boot::Step>::ALL; }
    { let _: [control_plane::node::boot::Step; 3] = <control_plane::node::boot::Step>::DISK; }
    { fn shape(value: &control_plane::node::controller::AwsResources) {
        let _: *const control_plane::controller::AwsResources = value;
        match *value {
            control_plane::node::controller::AwsResources { backup_kms_key: ref f0, auto_scaling_groups: ref f1, route_targets: ref f2 } => { let _: *const Option<String> = f0; let _: *const Vec<String> = f1; let _: *const Vec<_> = f2; }
        }
    } }
    { fn traits() where control_plane::node::controller::AwsResources: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane::node::controller::Controller) {
        let _: *const control_plane::controller::Controller = value;
        match *value {
            control_plane::node::controller::Controller { name: ref f0, cluster: ref f1, domain: ref f2, tag_namespace: ref f3, endpoint: ref f4, machine: ref f5, controllers: ref f6, secrets: ref f7, backups: ref f8, retention_days: ref f9, aws: ref f10, root: ref f11 } => { let _: *const String = f0; let _: *const control_plane::cluster::Cluster = f1; let _: *const String = f2; let _: *const String = f3; let _: *const Option<String> = f4; let _: *const control_plane::cluster::machine::Machine = f5; let _: *const std::collections::BTreeSet<std::net::IpAddr> = f6; let _: *const control_plane::node::controller::SharedSecrets = f7; let _: *const Option<String> = f8; let _: *const Option<u32> = f9; let _: *const control_plane::node::controller::AwsResources = f10; let _: *const camino::Utf8PathBuf = f11; }
        }
    } }
    { fn traits() where control_plane::node::controller::Controller: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &control_plane::node::controller::Controller) { let _: String = <control_plane::node::controller::Controller>::own_api(a0); } }
    { fn call(a0: &control_plane::node::controller::Controller) { let _: Vec<String> = <control_plane::node::controller::Controller>::problems(a0); } }
    { fn call(a0: &control_plane::node::controller::Controller) { let _: Vec<control_plane::node::tree::File> = <control_plane::node::controller::Controller>::resolver_files(a0); } }
    { fn call(a0: &control_plane::node::controller::Controller) { let _: Vec<control_plane::node::tree::File> = <control_plane::node::controller::Controller>::secret_files(a0); } }
    { fn call(a0: &control_plane::node::controller::Controller) { let _: Vec<e2d_pki::cluster::DesiredCertificate> = <control_plane::node::controller::Controller>::leaves(a0); } }
    { fn call(a0: &control_plane::node::controller::Controller) { let _: Vec<control_plane::node::service::Service> = <control_plane::node::controller::Controller>::services(a0); } }
    { fn call(a0: &control_plane::node::controller::Controller) { let _: Vec<control_plane::node::tree::File> = <control_plane::node::controller::Controller>::files(a0); } }
    { fn call(a0: &control_plane::node::controller::Controller) { let _: String = <control_plane::node::controller::Controller>::local_api_url(a0); } }
    { fn shape(value: &control_plane::node::controller::SecretReadError) {
        let _: *const control_plane::controller::SecretReadError = value;
        let _: *const control_plane::controller::MissingSecret = value;
        match *value {
            control_plane::node::controller::SecretReadError::Vault(ref f0) => { let _: *const e2d_pki::secret_store::SecretStoreError = f0; }
            control_plane::node::controller::SecretReadError::EncryptionKey(ref f0) => { let _: *const usize = f0; }
            control_plane::node::controller::SecretReadError::NoSecret(ref f0) => { let _: *const String = f0; }
            control_plane::node::controller::SecretReadError::PoolKey(ref f0) => { let _: *const control_plane_services::KeyError = f0; }
        }
    } }
    { fn traits() where control_plane::node::controller::SecretReadError: Send + Sync + Unpin + std::convert::From<control_plane_services::KeyError> + std::convert::From<e2d_pki::secret_store::SecretStoreError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &control_plane::node::controller::SecretReadError) { let _: control_plane::code::Code = <control_plane::node::controller::SecretReadError>::code(a0); } }
    { fn shape(value: &control_plane::node::controller::SharedSecrets) {
        let _: *const control_plane::controller::SharedSecrets = value;
        match *value {
            control_plane::node::controller::SharedSecrets { .. } => {}
        }
    } }
    { fn traits() where control_plane::node::controller::SharedSecrets: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane::node::controller::SharedSecrets, a1: e2d_pki::cluster::ClusterCa) { let _: Result<e2d_pki::Ca, e2d_pki::CaError> = <control_plane::node::controller::SharedSecrets>::authority(a0, a1); } }
    { async fn call(a0: &(dyn e2d_pki::secret_store::SecretStore)) { let _: Result<control_plane::node::controller::SharedSecrets, control_plane::node::controller::SecretReadError> = <control_plane::node::controller::SharedSecrets>::read(a0).await; } }
    { fn call(a0: &control_plane::node::controller::SharedSecrets, a1: e2d_pki::cluster::ClusterCa) { let _: Result<e2d_pki::Ca, e2d_pki::CaError> = <control_plane::node::controller::SharedSecrets>::ca(a0, a1); } }
    { async fn call(a0: &control_plane::node::service::Ready, a1: &camino::Utf8Path) { let _: bool = control_plane::node::probe::is_ready(a0, a1).await; } }
    { let _: &str = control_plane::node::registration::RBAC_MANIFESTS; }
    { fn shape(value: &control_plane::node::registration::Registrar) {
        let _: *const control_plane::registration::Registrar = value;
        match *value {
            control_plane::node::registration::Registrar { .. } => {}
        }
    } }
    { fn traits() where control_plane::node::registration::Registrar: Send + Sync + Unpin {} }
    { async fn call(a0: &control_plane::node::registration::Registrar, a1: bool) { let _: Result<Vec<String>, control_plane::node::registration::RegistrationError> = <control_plane::node::registration::Registrar>::rights(a0, a1).await; } }
    { async fn call(a0: &control_plane::node::registration::Registrar, a1: &control_plane::node::controller::Controller, a2: bool) { let _: Result<Vec<String>, control_plane::node::registration::RegistrationError> = <control_plane::node::registration::Registrar>::mark(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane::node::controller::Controller, a1: &camino::Utf8Path, a2: jiff::Timestamp) { let _: Result<control_plane::node::registration::Registrar, control_plane::node::registration::RegistrationError> = <control_plane::node::registration::Registrar>::new(a0, a1, a2).await; } }
    { fn shape(value: &control_plane::node::registration::RegistrationError) {
        let _: *const control_plane::registration::RegistrationError = value;
        match *value {
            control_plane::node::registration::RegistrationError::Authority(ref f0) => { let _: *const e2d_pki::LoadError = f0; }
            control_plane::node::registration::RegistrationError::Issue(ref f0) => { let _: *const e2d_pki::CaError = f0; }
            control_plane::node::registration::RegistrationError::Client(ref f0) => { let _: *const _ = f0; }
            control_plane::node::registration::RegistrationError::Api { object: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const Box<_> = f1; }
            control_plane::node::registration::RegistrationError::NoNode(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where control_plane::node::registration::RegistrationError: Send + Sync + Unpin + std::convert::From<e2d_pki::CaError> + std::convert::From<e2d_pki::LoadError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &control_plane::node::registration::RegistrationError) { let _: control_plane::code::Code = <control_plane::node::registration::RegistrationError>::code(a0); } }
    { fn shape(value: &control_plane::node::registration::Update) {
        let _: *const control_plane::registration::Update = value;
        match *value {
            control_plane::node::registration::Update::CreateRbac(ref f0) => { let _: *const _ = f0; }
            control_plane::node::registration::Update::PatchRbac(ref f0) => { let _: *const _ = f0; }
            control_plane::node::registration::Update::LabelNode(ref f0, ref f1) => { let _: *const String = f0; let _: *const std::collections::BTreeMap<String, String> = f1; }
            _ => {}
        }
    } }
    { fn traits() where control_plane::node::registration::Update: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane::node::restart::RestartTimeoutError) {
        let _: *const control_plane::restart::RestartTimeoutError = value;
        let _: *const control_plane::restart::NotYet = value;
        let _: *const control_plane::turn::NotYet = value;
        match *value {
            control_plane::node::restart::RestartTimeoutError { .. } => {}
        }
    } }
    { fn traits() where control_plane::node::restart::RestartTimeoutError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &control_plane::node::restart::RestartTimeoutError) { let _: control_plane::code::Code = <control_plane::node::restart::RestartTimeoutError>::code(a0); } }
    { fn shape(value: &control_plane::node::service::Ready) {
        let _: *const control_plane::service::Ready = value;
        match *value {
            control_plane::node::service::Ready::Http { port: ref f0, path: ref f1 } => { let _: *const u16 = f0; let _: *const &'static str = f1; }
            control_plane::node::service::Ready::Https { port: ref f0, path: ref f1 } => { let _: *const u16 = f0; let _: *const &'static str = f1; }
            control_plane::node::service::Ready::Socket { path: ref f0 } => { let _: *const camino::Utf8PathBuf = f0; }
            control_plane::node::service::Ready::Unit { name: ref f0 } => { let _: *const &'static str = f0; }
        }
    } }
    { fn traits() where control_plane::node::service::Ready: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &control_plane::node::service::Service) {
        let _: *const control_plane::service::Service = value;
        match *value {
            control_plane::node::service::Service { name: ref f0, binary: ref f1, program: ref f2, arguments: ref f3, environment: ref f4, configuration: ref f5, ready: ref f6 } => { let _: *const &'static str = f0; let _: *const &'static str = f1; let _: *const e2d_pki::cluster::Component = f2; let _: *const Vec<String> = f3; let _: *const std::collections::BTreeMap<String, String> = f4; let _: *const Vec<control_plane::node::tree::File> = f5; let _: *const control_plane::node::service::Ready = f6; }
        }
    } }
    { fn traits() where control_plane::node::service::Service: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &control_plane::node::service::Service) { let _: Vec<(String, String)> = <control_plane::node::service::Service>::told(a0); } }
    { fn call(a0: &control_plane::node::service::Service) { let _: std::collections::BTreeMap<String, String> = <control_plane::node::service::Service>::variables(a0); } }
    { fn call(a0: &control_plane::node::service::Service) { let _: Vec<(String, String)> = <control_plane::node::service::Service>::unit_environment(a0); } }
    { fn call(a0: &control_plane::node::service::Service) { let _: control_plane::node::tree::File = <control_plane::node::service::Service>::arguments_file(a0); } }
    { fn shape(value: &control_plane::node::systemd::UnitError) {
        let _: *const control_plane::systemd::UnitError = value;
        let _: *const control_plane::units::UnitError = value;
        match *value {
            control_plane::node::systemd::UnitError::Unknown(ref f0) => { let _: *const &'static str = f0; }
            control_plane::node::systemd::UnitError::Refused { verb: ref f0, name: ref f1, said: ref f2 } => { let _: *const &'static str = f0; let _: *const &'static str = f1; let _: *const String = f2; }
            control_plane::node::systemd::UnitError::NoSystemctl(ref f0) => { let _: *const std::io::Error = f0; }
            control_plane::node::systemd::UnitError::Hopeless { name: ref f0, said: ref f1 } => { let _: *const &'static str = f0; let _: *const String = f1; }
            control_plane::node::systemd::UnitError::Deaf(ref f0) => { let _: *const &'static str = f0; }
            control_plane::node::systemd::UnitError::NotYet(ref f0) => { let _: *const control_plane::node::restart::RestartTimeoutError = f0; }
            control_plane::node::systemd::UnitError::Late(ref f0) => { let _: *const &'static str = f0; }
        }
    } }
    { fn traits() where control_plane::node::systemd::UnitError: Send + Sync + Unpin + std::convert::From<control_plane::node::restart::RestartTimeoutError> + std::convert::From<std::io::Error> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &control_plane::node::systemd::UnitError) { let _: control_plane::code::Code = <control_plane::node::systemd::UnitError>::code(a0); } }
    { fn call(a0: u32) { let _: std::io::Result<Vec<u32>> = control_plane::node::systemd::children(a0); } }
    { let _: &str = control_plane::node::tree::CONFIG_DIR; }
    { fn shape(value: &control_plane::node::tree::Difference) {
        let _: *const control_plane::tree::Difference = value;
        match *value {
            control_plane::node::tree::Difference::Missing => {}
            control_plane::node::tree::Difference::Text => {}
            control_plane::node::tree::Difference::Access => {}
        }
    } }
    { fn traits() where control_plane::node::tree::Difference: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &control_plane::node::tree::File) {
        let _: *const control_plane::tree::File = value;
        match *value {
            control_plane::node::tree::File { path: ref f0, text: ref f1, private: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const zeroize::Zeroizing<String> = f1; let _: *const control_plane::node::tree::Private = f2; }
        }
    } }
    { fn traits() where control_plane::node::tree::File: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { struct Caller<Any>(Any); impl<Any> control_plane::node::tree::Owners for Caller<Any> where Self:  {
        fn of(self: &Self, a1: e2d_pki::cluster::Component) -> Option<e2d_support::durable::Owner> { any() }
    } }
    { fn shape(value: &control_plane::node::tree::Private) {
        let _: *const control_plane::tree::Private = value;
        match *value {
            control_plane::node::tree::Private::No => {}
            control_plane::node::tree::Private::To(ref f0) => { let _: *const e2d_pki::cluster::Component = f0; }
            control_plane::node::tree::Private::ToRoot => {}
        }
    } }
    { fn traits() where control_plane::node::tree::Private: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &camino::Utf8Path, a1: &control_plane::node::tree::File, a2: &(dyn control_plane::node::tree::Owners)) { let _: std::io::Result<()> = control_plane::node::tree::apply(a0, a1, a2); } }
    { fn call(a0: &camino::Utf8Path, a1: &control_plane::node::tree::File, a2: &(dyn control_plane::node::tree::Owners)) { let _: std::io::Result<Option<control_plane::node::tree::Difference>> = control_plane::node::tree::diff(a0, a1, a2); } }
    { fn shape(value: &control_plane_aws::Aws) {
        match *value {
            control_plane_aws::Aws { .. } => {}
        }
    } }
    { fn traits() where control_plane_aws::Aws: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &control_plane_aws::Aws) { let _: Result<bool, control_plane_aws::AwsError> = <control_plane_aws::Aws>::is_on_free_plan(a0).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[String]) { let _: Result<Vec<control_plane_aws::Interface>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::interfaces(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::reboot(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[String]) { let _: Result<Vec<control_plane_aws::Launch>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::launches(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[String]) { let _: Result<control_plane_aws::Partial<control_plane_aws::Interface>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::lookup_interfaces(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[String]) { let _: Result<control_plane_aws::Partial<control_plane_aws::Launch>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::lookup_launches(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<bool, control_plane_aws::AwsError> = <control_plane_aws::Aws>::is_versioned(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<bool, control_plane_aws::AwsError> = <control_plane_aws::Aws>::blocks_public_access(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Option<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::bucket_policy(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[String]) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::unencrypted_volumes(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: bool, a4: control_plane_aws::TemplateSource<'_>) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::create_change_set(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: bool, a4: control_plane_aws::TemplateSource<'_>, a5: Option<&std::collections::BTreeMap<String, String>>) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::create_tagged_change_set(a0, a1, a2, a3, a4, a5).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<control_plane_aws::ChangeSet, control_plane_aws::AwsError> = <control_plane_aws::Aws>::change_set(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::change_set_errors(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::execute_change_set(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::delete_change_set(a0, a1, a2).await; } }
    { async fn call(a0: Option<&str>) { let _: control_plane_aws::Aws = <control_plane_aws::Aws>::connect(a0).await; } }
    { fn call(a0: &control_plane_aws::Aws) { let _: &[String] = <control_plane_aws::Aws>::warnings(a0); } }
    { fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: _ = <control_plane_aws::Aws>::service_config(a0, a1); } }
    { fn call(a0: &control_plane_aws::Aws) { let _: Option<u32> = <control_plane_aws::Aws>::max_attempts(a0); } }
    { fn call(a0: &control_plane_aws::Aws) { let _: Option<&str> = <control_plane_aws::Aws>::region(a0); } }
    { async fn call(a0: &control_plane_aws::Aws) { let _: Result<control_plane_aws::Caller, control_plane_aws::AwsError> = <control_plane_aws::Aws>::caller(a0).await; } }
    { fn call(a0: &control_plane_aws::Aws) { let _: &_ = <control_plane_aws::Aws>::config(a0); } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<Option<(Vec<u8>, String)>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::get_with_etag(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: Vec<u8>, a4: Option<&str>) { let _: Result<Option<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::put_if_unchanged(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[String]) { let _: Result<Vec<control_plane_aws::GroupReference>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::security_group_references(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[String]) { let _: Result<Vec<control_plane_aws::Group>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::groups(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &std::collections::BTreeMap<String, String>) { let _: Result<Vec<control_plane_aws::Group>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::groups_tagged(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: i32) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::set_capacity(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: i32) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::set_min_size(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: control_plane_aws::Size) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::resize(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::terminate_and_decrement(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::complete_lifecycle_hook(a0, a1, a2, a3).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &[String]) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::protect(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &[String]) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::unprotect(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Option<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::launch_failure(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::lifecycle_hooks(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: Option<&str>, a2: &[(&str, &str)]) { let _: Result<Vec<control_plane_aws::Image>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::images(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::architectures(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Option<(i32, i32)>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::interface_limits(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[String]) { let _: Result<std::collections::BTreeMap<String, control_plane_aws::InstanceType>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::instance_types(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws) { let _: Result<std::collections::BTreeMap<String, control_plane_aws::InstanceType>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::free_tier_instance_types(a0).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[String]) { let _: Result<std::collections::BTreeMap<String, std::collections::BTreeSet<String>>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::offerings(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Option<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::kms_key_state(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::delete_key(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Vec<control_plane_aws::GroupMember>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::security_group_members(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::delete_interface(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[(&str, &str)]) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::volume_ids(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<std::collections::BTreeMap<String, String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::target_health(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: std::net::IpAddr) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::register_target(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: std::net::IpAddr) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::deregister_target(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[(&str, &str)]) { let _: Result<Vec<control_plane_aws::Vpc>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::vpcs(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<bool, control_plane_aws::AwsError> = <control_plane_aws::Aws>::resolves_private_zones(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::dns_servers(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<std::collections::BTreeMap<String, u32>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::free_addresses(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[(&str, &str)]) { let _: Result<Vec<control_plane_aws::Subnet>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::subnets(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Vec<control_plane_aws::SubnetRouting>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::subnet_routing(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[(&str, &str)]) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::security_group_ids(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws) { let _: Result<std::collections::BTreeMap<String, std::collections::BTreeMap<String, String>>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::prefix_lists(a0).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::prefix_list_entries(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::record_types(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws) { let _: Result<Vec<control_plane_aws::HostedZone>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::all_public_zones(a0).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::public_zones(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<bool, control_plane_aws::AwsError> = <control_plane_aws::Aws>::bucket_exists(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<bool, control_plane_aws::AwsError> = <control_plane_aws::Aws>::has_objects(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::upload_text(a0, a1, a2, a3).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::upload_json(a0, a1, a2, a3).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: Vec<u8>, a4: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::upload_encrypted(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: &std::path::Path) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::upload_file(a0, a1, a2, a3).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<usize, control_plane_aws::AwsError> = <control_plane_aws::Aws>::delete_versions(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<bool, control_plane_aws::AwsError> = <control_plane_aws::Aws>::delete_bucket_if_empty(a0, a1).await; } }
    { fn call(a0: control_plane_aws::Aws, a1: &std::collections::BTreeMap<String, String>) { let _: control_plane_aws::Aws = <control_plane_aws::Aws>::with_parameter_tags(a0, a1); } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &[String]) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::retag_parameter(a0, a1, a2).await; } }
    { fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: control_plane_aws::Parameters = <control_plane_aws::Aws>::secret_store(a0, a1); } }
    { async fn call(a0: &control_plane_aws::Aws, a1: control_plane_aws::Quota) { let _: Result<u32, control_plane_aws::AwsError> = <control_plane_aws::Aws>::quota(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws) { let _: Result<Vec<control_plane_aws::RunningInstance>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::running_instances(a0).await; } }
    { async fn call(a0: &control_plane_aws::Aws) { let _: Result<Vec<std::collections::BTreeMap<String, String>>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::elastic_ips(a0).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &[String]) { let _: Result<std::collections::BTreeMap<String, Option<control_plane_aws::Route>>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::routes_to(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::create_route(a0, a1, a2, a3).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::replace_route(a0, a1, a2, a3).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &[String]) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::remove_routes(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Vec<control_plane_aws::ServiceResource>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::service_resources(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::target_group_arns(a0).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<bool, control_plane_aws::AwsError> = <control_plane_aws::Aws>::is_load_balancer_protected(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &control_plane_aws::ServiceResource) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::delete_service_resource(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Option<String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::parameter(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::set_parameter(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::delete_parameter(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<std::collections::BTreeMap<String, String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::parameters(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Option<control_plane_aws::Stack>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::stack(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<std::collections::BTreeMap<String, String>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::stack_tags(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<String, control_plane_aws::AwsError> = <control_plane_aws::Aws>::stack_template(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<Vec<control_plane_aws::StackResource>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::stack_resources(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: Option<&str>) { let _: Result<Vec<control_plane_aws::StackEvent>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::stack_events(a0, a1, a2).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::delete_stack(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::continue_rollback(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &[(&str, &str)]) { let _: Result<Vec<control_plane_aws::EbsVolume>, control_plane_aws::AwsError> = <control_plane_aws::Aws>::volumes(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::delete_volume(a0, a1).await; } }
    { async fn call(a0: &control_plane_aws::Aws, a1: &str, a2: &str, a3: &str) { let _: Result<(), control_plane_aws::AwsError> = <control_plane_aws::Aws>::check_web_identity(a0, a1, a2, a3).await; } }
    { fn shape(value: &control_plane_aws::AwsError) {
        match *value {
            control_plane_aws::AwsError { kind: ref f0, action: ref f1, code: ref f2, message: ref f3 } => { let _: *const control_plane_aws::ErrorKind = f0; let _: *const &'static str = f1; let _: *const String = f2; let _: *const String = f3; }
        }
    } }
    { fn traits() where control_plane_aws::AwsError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &control_plane_aws::AwsError, a1: &str) { let _: bool = <control_plane_aws::AwsError>::is(a0, a1); } }
    { fn call(a0: &control_plane_aws::AwsError) { let _: bool = <control_plane_aws::AwsError>::is_transient(a0); } }
    { fn shape(value: &control_plane_aws::Caller) {
        match *value {
            control_plane_aws::Caller { account: ref f0, arn: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where control_plane_aws::Caller: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::ChangeAction) {
        match *value {
            control_plane_aws::ChangeAction::Create => {}
            control_plane_aws::ChangeAction::Update => {}
            control_plane_aws::ChangeAction::Replace => {}
            control_plane_aws::ChangeAction::Delete => {}
        }
    } }
    { fn traits() where control_plane_aws::ChangeAction: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &control_plane_aws::ChangeSet) {
        match *value {
            control_plane_aws::ChangeSet::Pending => {}
            control_plane_aws::ChangeSet::Ready(ref f0) => { let _: *const Vec<control_plane_aws::ResourceChange> = f0; }
            control_plane_aws::ChangeSet::Unchanged => {}
            control_plane_aws::ChangeSet::Failed(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where control_plane_aws::ChangeSet: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::EbsVolume) {
        match *value {
            control_plane_aws::EbsVolume { id: ref f0, size_gib: ref f1, created_seconds: ref f2, is_available: ref f3, tags: ref f4, .. } => { let _: *const String = f0; let _: *const i32 = f1; let _: *const Option<i64> = f2; let _: *const bool = f3; let _: *const std::collections::BTreeMap<String, String> = f4; }
        }
    } }
    { fn traits() where control_plane_aws::EbsVolume: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::ErrorKind) {
        match *value {
            control_plane_aws::ErrorKind::MissingCredentials => {}
            control_plane_aws::ErrorKind::ExpiredCredentials => {}
            control_plane_aws::ErrorKind::InvalidCredentials => {}
            control_plane_aws::ErrorKind::Denied => {}
            control_plane_aws::ErrorKind::Throttled => {}
            control_plane_aws::ErrorKind::Unreachable => {}
            control_plane_aws::ErrorKind::Other => {}
        }
    } }
    { fn traits() where control_plane_aws::ErrorKind: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &control_plane_aws::Group) {
        match *value {
            control_plane_aws::Group { name: ref f0, size: ref f1, template_version: ref f2, suspended: ref f3, instances: ref f4 } => { let _: *const String = f0; let _: *const control_plane_aws::Size = f1; let _: *const Option<String> = f2; let _: *const Vec<String> = f3; let _: *const Vec<control_plane_aws::GroupInstance> = f4; }
        }
    } }
    { fn traits() where control_plane_aws::Group: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane_aws::Group) { let _: Option<&control_plane_aws::GroupInstance> = <control_plane_aws::Group>::active(a0); } }
    { fn call(a0: &control_plane_aws::Group) { let _: bool = <control_plane_aws::Group>::is_outdated(a0); } }
    { fn shape(value: &control_plane_aws::GroupInstance) {
        match *value {
            control_plane_aws::GroupInstance { id: ref f0, lifecycle: ref f1, template_version: ref f2, protected: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const Option<String> = f2; let _: *const bool = f3; }
        }
    } }
    { fn traits() where control_plane_aws::GroupInstance: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane_aws::GroupInstance) { let _: bool = <control_plane_aws::GroupInstance>::is_terminating(a0); } }
    { fn call(a0: &control_plane_aws::GroupInstance) { let _: bool = <control_plane_aws::GroupInstance>::awaits_termination_hook(a0); } }
    { fn shape(value: &control_plane_aws::GroupMember) {
        match *value {
            control_plane_aws::GroupMember { id: ref f0, description: ref f1, instance: ref f2, is_available: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const Option<String> = f2; let _: *const bool = f3; }
        }
    } }
    { fn traits() where control_plane_aws::GroupMember: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::GroupReference) {
        match *value {
            control_plane_aws::GroupReference { rule_id: ref f0, is_egress: ref f1, group_id: ref f2, group_name: ref f3, referenced_group_id: ref f4, .. } => { let _: *const String = f0; let _: *const bool = f1; let _: *const String = f2; let _: *const String = f3; let _: *const String = f4; }
        }
    } }
    { fn traits() where control_plane_aws::GroupReference: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::HostedZone) {
        match *value {
            control_plane_aws::HostedZone { id: ref f0, name: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where control_plane_aws::HostedZone: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::Identity) {
        match *value {
            control_plane_aws::Identity { instance_id: ref f0, instance_type: ref f1, availability_zone: ref f2, region: ref f3, private_ip: ref f4, tags: ref f5 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const std::net::IpAddr = f4; let _: *const std::collections::BTreeMap<String, String> = f5; }
        }
    } }
    { fn traits() where control_plane_aws::Identity: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::fmt::Debug {} }
    { async fn call() { let _: Result<control_plane_aws::Identity, control_plane_aws::IdentityError> = <control_plane_aws::Identity>::fetch().await; } }
    { async fn call() { let _: Result<control_plane_aws::Identity, control_plane_aws::IdentityError> = <control_plane_aws::Identity>::ask().await; } }
    { fn shape(value: &control_plane_aws::IdentityError) {
        match *value {
            control_plane_aws::IdentityError::Ask(ref f0) => { let _: *const Box<_> = f0; }
            control_plane_aws::IdentityError::Document(ref f0) => { let _: *const _ = f0; }
            control_plane_aws::IdentityError::Disabled => {}
        }
    } }
    { fn traits() where control_plane_aws::IdentityError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane_aws::Image) {
        match *value {
            control_plane_aws::Image { id: ref f0, name: ref f1, created: ref f2, root_device: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; }
        }
    } }
    { fn traits() where control_plane_aws::Image: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::InstanceType) {
        match *value {
            control_plane_aws::InstanceType { architectures: ref f0, vcpus: ref f1, memory_mib: ref f2, interfaces: ref f3, addresses_per_interface: ref f4 } => { let _: *const Vec<String> = f0; let _: *const u32 = f1; let _: *const u32 = f2; let _: *const u32 = f3; let _: *const u32 = f4; }
        }
    } }
    { fn traits() where control_plane_aws::InstanceType: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::Interface) {
        match *value {
            control_plane_aws::Interface { id: ref f0, available: ref f1, instance: ref f2, source_dest_check: ref f3 } => { let _: *const String = f0; let _: *const bool = f1; let _: *const Option<String> = f2; let _: *const bool = f3; }
        }
    } }
    { fn traits() where control_plane_aws::Interface: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::Launch) {
        match *value {
            control_plane_aws::Launch { instance: ref f0, time: ref f1, instance_type: ref f2, requires_imds_v2: ref f3 } => { let _: *const String = f0; let _: *const i64 = f1; let _: *const String = f2; let _: *const bool = f3; }
        }
    } }
    { fn traits() where control_plane_aws::Launch: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::Metadata) {
        match *value {
            control_plane_aws::Metadata { .. } => {}
        }
    } }
    { fn traits() where control_plane_aws::Metadata: Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { async fn call(a0: &control_plane_aws::Metadata) { let _: Result<Option<std::net::IpAddr>, control_plane_aws::IdentityError> = <control_plane_aws::Metadata>::public_address(a0).await; } }
    { async fn call(a0: &control_plane_aws::Metadata) { let _: Result<bool, control_plane_aws::IdentityError> = <control_plane_aws::Metadata>::is_terminating(a0).await; } }
    { fn shape(value: &control_plane_aws::Parameters) {
        match *value {
            control_plane_aws::Parameters { .. } => {}
        }
    } }
    { fn traits() where control_plane_aws::Parameters: Clone + Send + Sync + Unpin + e2d_pki::secret_store::SecretStore + std::fmt::Debug {} }
    { async fn call(a0: &str) { let _: control_plane_aws::Parameters = <control_plane_aws::Parameters>::connect(a0).await; } }
    { fn call(a1: &str) { let _: control_plane_aws::Parameters = <control_plane_aws::Parameters>::from_config(any::<&_>(), a1); } }
    { fn call(a0: control_plane_aws::Parameters, a1: (impl std::convert::Into<String>)) { let _: control_plane_aws::Parameters = <control_plane_aws::Parameters>::with_key(a0, a1); } }
    { async fn call(a0: &control_plane_aws::Parameters) { let _: Result<Vec<String>, control_plane_aws::AwsError> = <control_plane_aws::Parameters>::reencrypt(a0).await; } }
    { async fn call(a0: &control_plane_aws::Parameters) { let _: Result<std::collections::BTreeMap<String, String>, control_plane_aws::AwsError> = <control_plane_aws::Parameters>::keys(a0).await; } }
    { fn call(a1: &str) { let _: control_plane_aws::Parameters = <control_plane_aws::Parameters>::of(any::<&_>(), a1); } }
    { fn shape<T>(value: &control_plane_aws::Partial<T>) {
        match *value {
            control_plane_aws::Partial { found: ref f0, unresolved: ref f1 } => { let _: *const Vec<T> = f0; let _: *const std::collections::BTreeMap<String, control_plane_aws::AwsError> = f1; }
        }
    } }
    { fn shape(value: &control_plane_aws::Quota) {
        match *value {
            control_plane_aws::Quota { code: ref f0, unit: ref f1 } => { let _: *const &'static str = f0; let _: *const &'static str = f1; }
        }
    } }
    { fn traits() where control_plane_aws::Quota: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { let _: control_plane_aws::Quota = <control_plane_aws::Quota>::ELASTIC_IPS; }
    { fn call(a0: &str, a1: bool) { let _: Option<control_plane_aws::Quota> = <control_plane_aws::Quota>::for_instance(a0, a1); } }
    { fn shape(value: &control_plane_aws::ResourceChange) {
        match *value {
            control_plane_aws::ResourceChange { action: ref f0, logical_id: ref f1, kind: ref f2, properties: ref f3 } => { let _: *const control_plane_aws::ChangeAction = f0; let _: *const String = f1; let _: *const String = f2; let _: *const std::collections::BTreeSet<String> = f3; }
        }
    } }
    { fn traits() where control_plane_aws::ResourceChange: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::Route) {
        match *value {
            control_plane_aws::Route { interface: ref f0, is_blackhole: ref f1 } => { let _: *const Option<String> = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where control_plane_aws::Route: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::RunningInstance) {
        match *value {
            control_plane_aws::RunningInstance { id: ref f0, instance_type: ref f1, is_spot: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where control_plane_aws::RunningInstance: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::ServiceResource) {
        match *value {
            control_plane_aws::ServiceResource { kind: ref f0, id: ref f1, service: ref f2, .. } => { let _: *const control_plane_aws::ServiceResourceKind = f0; let _: *const String = f1; let _: *const Option<String> = f2; }
        }
    } }
    { fn traits() where control_plane_aws::ServiceResource: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &control_plane_aws::ServiceResource, a1: &str) { let _: String = <control_plane_aws::ServiceResource>::delete_command(a0, a1); } }
    { fn shape(value: &control_plane_aws::ServiceResourceKind) {
        match *value {
            control_plane_aws::ServiceResourceKind::LoadBalancer => {}
            control_plane_aws::ServiceResourceKind::TargetGroup => {}
            control_plane_aws::ServiceResourceKind::SecurityGroup => {}
            _ => {}
        }
    } }
    { fn traits() where control_plane_aws::ServiceResourceKind: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &control_plane_aws::Size) {
        match *value {
            control_plane_aws::Size { min: ref f0, max: ref f1, desired: ref f2 } => { let _: *const i32 = f0; let _: *const i32 = f1; let _: *const i32 = f2; }
        }
    } }
    { fn traits() where control_plane_aws::Size: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { let _: control_plane_aws::Size = <control_plane_aws::Size>::ZERO; }
    { fn shape(value: &control_plane_aws::Stack) {
        match *value {
            control_plane_aws::Stack { id: ref f0, name: ref f1, status: ref f2, reason: ref f3, outputs: ref f4, is_protected: ref f5 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const std::collections::BTreeMap<String, String> = f4; let _: *const bool = f5; }
        }
    } }
    { fn traits() where control_plane_aws::Stack: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::StackEvent) {
        match *value {
            control_plane_aws::StackEvent { id: ref f0, resource: ref f1, reason: ref f2 } => { let _: *const String = f0; let _: *const control_plane_aws::StackResource = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where control_plane_aws::StackEvent: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane_aws::StackEvent) { let _: bool = <control_plane_aws::StackEvent>::is_of_stack(a0); } }
    { fn shape(value: &control_plane_aws::StackResource) {
        match *value {
            control_plane_aws::StackResource { logical_id: ref f0, physical_id: ref f1, kind: ref f2, status: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; }
        }
    } }
    { fn traits() where control_plane_aws::StackResource: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::Subnet) {
        match *value {
            control_plane_aws::Subnet { id: ref f0, vpc_id: ref f1, zone: ref f2, tags: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const std::collections::BTreeMap<String, String> = f3; }
        }
    } }
    { fn traits() where control_plane_aws::Subnet: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_aws::SubnetRouting) {
        match *value {
            control_plane_aws::SubnetRouting { id: ref f0, subnets: ref f1, is_main: ref f2, has_default_route: ref f3, is_public: ref f4 } => { let _: *const String = f0; let _: *const Vec<String> = f1; let _: *const bool = f2; let _: *const bool = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where control_plane_aws::SubnetRouting: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape<'a>(value: &control_plane_aws::TemplateSource<'a>) {
        match *value {
            control_plane_aws::TemplateSource::Body(ref f0) => { let _: *const &'a str = f0; }
            control_plane_aws::TemplateSource::Object { bucket: ref f0, key: ref f1 } => { let _: *const &'a str = f0; let _: *const &'a str = f1; }
        }
    } }
    { let _: usize = <control_plane_aws::TemplateSource<'_>>::MAX_BODY_BYTES; }
    { fn shape(value: &control_plane_aws::Vpc) {
        match *value {
            control_plane_aws::Vpc { id: ref f0, cidrs: ref f1 } => { let _: *const String = f0; let _: *const Vec<String> = f1; }
        }
    } }
    { fn traits() where control_plane_aws::Vpc: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_dns::Domain) {
        match *value {
            control_plane_dns::Domain { .. } => {}
        }
    } }
    { fn traits() where control_plane_dns::Domain: Clone + Send + Sync + Unpin + std::fmt::Debug + std::str::FromStr {} }
    { fn shape(value: &control_plane_dns::InvalidDomain) {
        match *value {
            control_plane_dns::InvalidDomain { .. } => {}
        }
    } }
    { fn traits() where control_plane_dns::InvalidDomain: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane_dns::Listener) {
        match *value {
            control_plane_dns::Listener { .. } => {}
        }
    } }
    { fn traits() where control_plane_dns::Listener: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: std::net::SocketAddr) { let _: std::io::Result<control_plane_dns::Listener> = <control_plane_dns::Listener>::bind(a0).await; } }
    { async fn call(a0: control_plane_dns::Listener) { let _: std::convert::Infallible = <control_plane_dns::Listener>::serve(a0, any::<_>()).await; } }
    { async fn call(a0: control_plane_dns::Listener, a1: std::net::SocketAddr) { let _: std::convert::Infallible = <control_plane_dns::Listener>::relay(a0, a1).await; } }
    { fn shape(value: &control_plane_dns::Nodes) {
        match *value {
            control_plane_dns::Nodes { .. } => {}
        }
    } }
    { fn traits() where control_plane_dns::Nodes: Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &mut control_plane_dns::Nodes, a1: &str, a2: Vec<std::net::IpAddr>) { let _: () = <control_plane_dns::Nodes>::set(a0, a1, a2); } }
    { fn call(a0: &mut control_plane_dns::Nodes, a1: &str) { let _: () = <control_plane_dns::Nodes>::remove(a0, a1); } }
    { fn call(a0: &mut control_plane_dns::Nodes) { let _: () = <control_plane_dns::Nodes>::mark_stale(a0); } }
    { fn call(a0: &control_plane_dns::Nodes) { let _: usize = <control_plane_dns::Nodes>::count(a0); } }
    { let _: u16 = control_plane_dns::PORT; }
    { fn shape(value: &control_plane_dns::Services) {
        match *value {
            control_plane_dns::Services { .. } => {}
        }
    } }
    { fn traits() where control_plane_dns::Services: Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call<'a>(a0: (impl std::iter::IntoIterator<Item = (&'a str, &'a [std::net::SocketAddr])>), a1: bool) { let _: control_plane_dns::Services = <control_plane_dns::Services>::new(a0, a1); } }
    { fn shape(value: &control_plane_dns::Zones) {
        match *value {
            control_plane_dns::Zones { nodes: ref f0, services: ref f1, .. } => { let _: *const Option<control_plane_dns::Nodes> = f0; let _: *const control_plane_dns::Services = f1; }
        }
    } }
    { fn traits() where control_plane_dns::Zones: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &[control_plane_dns::Domain]) { let _: control_plane_dns::Zones = <control_plane_dns::Zones>::new(a0); } }
    { let _: u16 = control_plane_services::ADVERTISER_PORT; }
    { fn shape(value: &control_plane_services::Announcement) {
        match *value {
            control_plane_services::Announcement(ref f0) => { let _: *const Vec<control_plane_services::Instance> = f0; }
        }
    } }
    { fn traits() where control_plane_services::Announcement: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { let _: u8 = <control_plane_services::Announcement>::TOPIC; }
    { fn call(a0: &control_plane_services::Announcement) { let _: Vec<u8> = <control_plane_services::Announcement>::encode(a0); } }
    { fn shape(value: &control_plane_services::Catalog) {
        match *value {
            control_plane_services::Catalog { .. } => {}
        }
    } }
    { fn traits() where control_plane_services::Catalog: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane_services::Catalog) { let _: _ = <control_plane_services::Catalog>::services(a0); } }
    { fn call(a0: &control_plane_services::Catalog) { let _: bool = <control_plane_services::Catalog>::is_synced(a0); } }
    { fn shape(value: &control_plane_services::Check) {
        match *value {
            control_plane_services::Check { .. } => {}
        }
    } }
    { fn traits() where control_plane_services::Check: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::default::Default + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane_services::Instance) {
        match *value {
            control_plane_services::Instance { name: ref f0, port: ref f1, is_healthy: ref f2 } => { let _: *const control_plane_services::Name = f0; let _: *const std::num::NonZeroU16 = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where control_plane_services::Instance: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &control_plane_services::InvalidSeed) {
        match *value {
            control_plane_services::InvalidSeed { .. } => {}
        }
    } }
    { fn traits() where control_plane_services::InvalidSeed: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane_services::KeyError) {
        match *value {
            control_plane_services::KeyError::Encoding => {}
            control_plane_services::KeyError::Count(ref f0) => { let _: *const usize = f0; }
            control_plane_services::KeyError::Gossip(ref f0) => { let _: *const e2d_gossip::KeyError = f0; }
        }
    } }
    { fn traits() where control_plane_services::KeyError: Eq + PartialEq + Send + Sync + Unpin + std::convert::From<e2d_gossip::KeyError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { let _: usize = control_plane_services::MAX_SERVICES; }
    { fn shape(value: &control_plane_services::Name) {
        match *value {
            control_plane_services::Name { .. } => {}
        }
    } }
    { fn traits() where control_plane_services::Name: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::convert::TryFrom<String> + std::fmt::Debug + std::fmt::Display {} }
    { let _: u16 = control_plane_services::PORT; }
    { fn shape(value: &control_plane_services::Pool) {
        match *value {
            control_plane_services::Pool { .. } => {}
        }
    } }
    { fn traits() where control_plane_services::Pool: Clone + Send + Sync + Unpin {} }
    { async fn call(a0: std::net::SocketAddr, a1: &control_plane_services::PoolKey) { let _: Result<control_plane_services::Pool, e2d_gossip::StartError> = <control_plane_services::Pool>::join(a0, a1).await; } }
    { fn call(a0: &control_plane_services::Pool) { let _: std::net::SocketAddr = <control_plane_services::Pool>::address(a0); } }
    { async fn call(a0: &control_plane_services::Pool, a1: Vec<std::net::SocketAddr>) { let _: () = <control_plane_services::Pool>::set_seeds(a0, a1).await; } }
    { fn call(a0: &control_plane_services::Pool, a1: &[std::net::SocketAddr]) { let _: bool = <control_plane_services::Pool>::has_any(a0, a1); } }
    { fn call(a0: &control_plane_services::Pool) { let _: u64 = <control_plane_services::Pool>::wrong_key_packets(a0); } }
    { async fn call(a0: &control_plane_services::Pool, a1: &control_plane_services::Announcement) { let _: () = <control_plane_services::Pool>::announce(a0, a1).await; } }
    { fn call(a0: &control_plane_services::Pool) { let _: _ = <control_plane_services::Pool>::catalog(a0); } }
    { async fn call(a0: &control_plane_services::Pool) { let _: () = <control_plane_services::Pool>::leave(a0).await; } }
    { fn shape(value: &control_plane_services::PoolKey) {
        match *value {
            control_plane_services::PoolKey { .. } => {}
        }
    } }
    { fn traits() where control_plane_services::PoolKey: Clone + Send + Sync + Unpin {} }
    { fn call(a0: &[u8]) { let _: Result<control_plane_services::PoolKey, control_plane_services::KeyError> = <control_plane_services::PoolKey>::parse(a0); } }
    { fn call(a0: &str) { let _: zeroize::Zeroizing<String> = <control_plane_services::PoolKey>::derive(a0); } }
    { fn shape(value: &control_plane_services::Seed) {
        match *value {
            control_plane_services::Seed { .. } => {}
        }
    } }
    { fn traits() where control_plane_services::Seed: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::convert::From<std::net::SocketAddr> + std::convert::TryFrom<String> + std::fmt::Debug + std::fmt::Display + std::str::FromStr {} }
    { async fn call(a0: &control_plane_services::Seed) { let _: std::io::Result<Vec<std::net::SocketAddr>> = <control_plane_services::Seed>::resolve(a0).await; } }
    { async fn call(a0: &control_plane_services::Seed) { let _: std::io::Result<std::net::IpAddr> = <control_plane_services::Seed>::source_address(a0).await; } }
    { fn shape(value: &control_plane_services::Service) {
        match *value {
            control_plane_services::Service { name: ref f0, port: ref f1, check: ref f2 } => { let _: *const control_plane_services::Name = f0; let _: *const std::num::NonZeroU16 = f1; let _: *const control_plane_services::Check = f2; }
        }
    } }
    { fn traits() where control_plane_services::Service: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::fmt::Debug {} }
    { fn shape(value: &control_plane_services::ServiceError) {
        match *value {
            control_plane_services::ServiceError::Name(ref f0) => { let _: *const String = f0; }
            control_plane_services::ServiceError::Empty => {}
            control_plane_services::ServiceError::TooMany(ref f0) => { let _: *const usize = f0; }
            control_plane_services::ServiceError::Duplicate(ref f0, ref f1) => { let _: *const control_plane_services::Name = f0; let _: *const std::num::NonZeroU16 = f1; }
        }
    } }
    { fn traits() where control_plane_services::ServiceError: Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane_services::Services) {
        match *value {
            control_plane_services::Services { .. } => {}
        }
    } }
    { fn traits() where control_plane_services::Services: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::convert::TryFrom<Vec<control_plane_services::Service>> + std::fmt::Debug {} }
    { fn call(a0: &control_plane_services::Services) { let _: &[control_plane_services::Service] = <control_plane_services::Services>::as_slice(a0); } }
    { let _: e2d_gossip::Timing = control_plane_services::TIMING; }
    { async fn call(a0: &control_plane_services::Pool, a1: &control_plane_services::Services, a2: (impl std::ops::Fn(&control_plane_services::Service, Result<(), String>) -> ()), a3: (impl std::future::Future<Output = ()>)) { let _: () = control_plane_services::advertise(a0, a1, a2, a3).await; } }
    { fn call(a0: std::net::IpAddr) { let _: bool = control_plane_services::is_unicast(a0); } }
    { fn shape(value: &control_plane_stack::ApiLoadBalancer) {
        match *value {
            control_plane_stack::ApiLoadBalancer { .. } => {}
        }
    } }
    { fn traits() where control_plane_stack::ApiLoadBalancer: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::ApiLoadBalancerOutputs) {
        match *value {
            control_plane_stack::ApiLoadBalancerOutputs { dns_name: ref f0, url: ref f1, target_group_arn: ref f2, .. } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where control_plane_stack::ApiLoadBalancerOutputs: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::BackupReplica) {
        let _: *const control_plane::cluster::BackupReplica = value;
        match *value {
            control_plane_stack::BackupReplica { region: ref f0, .. } => { let _: *const String = f0; }
        }
    } }
    { fn traits() where control_plane_stack::BackupReplica: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::Config) {
        match *value {
            control_plane_stack::Config { names: ref f0, cluster_file: ref f1, kubernetes_version: ref f2, downloads: ref f3, endpoint: ref f4, api_port: ref f5, service_cidr: ref f6, dns_address: ref f7, cluster_domain: ref f8, clusterip_routes: ref f9, controller_count: ref f10, instance_type: ref f11, root_volume_gib: ref f12, key_pair: ref f13, ssh_users: ref f14, prompt_color: ref f15, peered_cidrs: ref f16, api_access_cidrs: ref f17, ssh_access_cidrs: ref f18, agent_name_prefixes: ref f19, datadog_path: ref f20 } => { let _: *const control_plane_stack::Names = f0; let _: *const String = f1; let _: *const String = f2; let _: *const std::collections::BTreeMap<String, control_plane_stack::components::Download> = f3; let _: *const String = f4; let _: *const u16 = f5; let _: *const _ = f6; let _: *const std::net::IpAddr = f7; let _: *const String = f8; let _: *const bool = f9; let _: *const usize = f10; let _: *const String = f11; let _: *const u32 = f12; let _: *const Option<String> = f13; let _: *const Vec<control_plane_stack::user_data::SshUser> = f14; let _: *const String = f15; let _: *const Vec<_> = f16; let _: *const Vec<_> = f17; let _: *const Vec<_> = f18; let _: *const Vec<String> = f19; let _: *const Option<String> = f20; }
        }
    } }
    { fn traits() where control_plane_stack::Config: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &control_plane_stack::Config) { let _: Result<(), control_plane_stack::Error> = <control_plane_stack::Config>::check(a0); } }
    { fn shape(value: &control_plane_stack::Controller) {
        match *value {
            control_plane_stack::Controller { zone: ref f0, subnet_id: ref f1, group: ref f2, network_interface_id: ref f3, launch_template_id: ref f4, address: ref f5, public_address: ref f6 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const String = f4; let _: *const std::net::IpAddr = f5; let _: *const Option<std::net::IpAddr> = f6; }
        }
    } }
    { fn traits() where control_plane_stack::Controller: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { let _: &str = control_plane_stack::DISCOVERY_KEY; }
    { fn shape(value: &control_plane_stack::Error) {
        match *value {
            control_plane_stack::Error::Invalid(ref f0) => { let _: *const String = f0; }
            control_plane_stack::Error::CidrOverlap { service: ref f0, block: ref f1, vpc: ref f2 } => { let _: *const _ = f0; let _: *const _ = f1; let _: *const String = f2; }
            control_plane_stack::Error::TooFewZones { needed: ref f0, zones: ref f1 } => { let _: *const usize = f0; let _: *const Vec<String> = f1; }
            control_plane_stack::Error::ControllersChanged { current: ref f0, desired: ref f1 } => { let _: *const Vec<String> = f0; let _: *const Vec<String> = f1; }
            control_plane_stack::Error::TooLarge { what: ref f0, size: ref f1, limit: ref f2 } => { let _: *const String = f0; let _: *const usize = f1; let _: *const usize = f2; }
            control_plane_stack::Error::Output(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where control_plane_stack::Error: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &control_plane_stack::Error) { let _: &'static str = <control_plane_stack::Error>::hint(a0); } }
    { fn shape(value: &control_plane_stack::Facts) {
        match *value {
            control_plane_stack::Facts { account_id: ref f0, vpc_id: ref f1, vpc_cidrs: ref f2, subnets: ref f3, current_subnets: ref f4, default_security_groups: ref f5, prefix_lists: ref f6, prefix_list_cidrs: ref f7, hosted_zone_id: ref f8, image: ref f9, package: ref f10, route_tables: ref f11 } => { let _: *const String = f0; let _: *const String = f1; let _: *const Vec<_> = f2; let _: *const Vec<control_plane_stack::Subnet> = f3; let _: *const Vec<String> = f4; let _: *const Vec<String> = f5; let _: *const Vec<String> = f6; let _: *const Vec<_> = f7; let _: *const Option<String> = f8; let _: *const control_plane_stack::Image = f9; let _: *const control_plane_stack::components::Download = f10; let _: *const std::collections::BTreeMap<String, Vec<String>> = f11; }
        }
    } }
    { fn traits() where control_plane_stack::Facts: Clone + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane_stack::Facts, a1: &control_plane_stack::Config) { let _: Result<(), control_plane_stack::Error> = <control_plane_stack::Facts>::check(a0, a1); } }
    { fn shape(value: &control_plane_stack::FeatureOutputs) {
        match *value {
            control_plane_stack::FeatureOutputs { node_groups: ref f0, load_balancer: ref f1, api_load_balancer: ref f2, issuer_url: ref f3, issuer_phase: ref f4, oidc_provider_arn: ref f5, .. } => { let _: *const std::collections::BTreeMap<String, control_plane_stack::NodeGroupOutputs> = f0; let _: *const Option<control_plane_stack::LoadBalancerOutputs> = f1; let _: *const Option<control_plane_stack::ApiLoadBalancerOutputs> = f2; let _: *const Option<String> = f3; let _: *const Option<control_plane_stack::IssuerPhase> = f4; let _: *const Option<String> = f5; }
        }
    } }
    { fn traits() where control_plane_stack::FeatureOutputs: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &std::collections::BTreeMap<String, String>) { let _: Result<control_plane_stack::FeatureOutputs, control_plane_stack::Error> = <control_plane_stack::FeatureOutputs>::parse(a0); } }
    { fn call(a0: &control_plane_stack::FeatureOutputs) { let _: Option<control_plane_stack::Issuer> = <control_plane_stack::FeatureOutputs>::issuer(a0); } }
    { fn shape(value: &control_plane_stack::Features) {
        match *value {
            control_plane_stack::Features { node_groups: ref f0, architectures: ref f1, other_image: ref f2, other_package: ref f3, root_devices: ref f4, tags: ref f5, permissions_boundary: ref f6, worker_cluster_file: ref f7, held_versions: ref f8, is_paused: ref f9, running_groups: ref f10, load_balancer: ref f11, api_load_balancer: ref f12, load_balancer_services: ref f13, load_balancer_subnets: ref f14, domain_zones: ref f15, certificate_domains: ref f16, metrics_ports: ref f17, session_manager: ref f18, uploads_settings: ref f19, issuer: ref f20, replica: ref f21, restore_source: ref f22, .. } => { let _: *const Vec<control_plane_stack::NodeGroup> = f0; let _: *const control_plane_stack::InstanceArchitectures = f1; let _: *const Option<control_plane_stack::Image> = f2; let _: *const Option<control_plane_stack::components::Download> = f3; let _: *const std::collections::BTreeMap<String, String> = f4; let _: *const std::collections::BTreeMap<String, String> = f5; let _: *const Option<String> = f6; let _: *const String = f7; let _: *const std::collections::BTreeMap<String, String> = f8; let _: *const bool = f9; let _: *const std::collections::BTreeSet<String> = f10; let _: *const Option<control_plane_stack::LoadBalancer> = f11; let _: *const Option<control_plane_stack::ApiLoadBalancer> = f12; let _: *const bool = f13; let _: *const Vec<control_plane_stack::Subnet> = f14; let _: *const std::collections::BTreeMap<String, String> = f15; let _: *const Vec<String> = f16; let _: *const Vec<u16> = f17; let _: *const bool = f18; let _: *const bool = f19; let _: *const Option<control_plane_stack::Issuer> = f20; let _: *const Option<control_plane_stack::Names> = f21; let _: *const Option<control_plane_stack::Names> = f22; }
        }
    } }
    { fn traits() where control_plane_stack::Features: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane_stack::Features, a1: &control_plane_stack::Config) { let _: Result<(), control_plane_stack::Error> = <control_plane_stack::Features>::check(a0, a1); } }
    { fn call(a0: &control_plane_stack::Features, a1: &control_plane_stack::Names) { let _: Result<(), control_plane_stack::Error> = <control_plane_stack::Features>::check_customization(a0, a1); } }
    { fn call(a0: &control_plane_stack::Features, a1: &control_plane_stack::Names, a2: &str) { let _: Result<(), control_plane_stack::Error> = <control_plane_stack::Features>::check_policy_owners(a0, a1, a2); } }
    { fn call(a0: &control_plane_stack::Features) { let _: Option<&str> = <control_plane_stack::Features>::tag_outside_metadata(a0); } }
    { fn call(a0: &mut control_plane_stack::Features, a1: &str) { let _: () = <control_plane_stack::Features>::keep_group_roles(a0, a1); } }
    { fn call(a0: &control_plane_stack::Features) { let _: Option<&control_plane_stack::Issuer> = <control_plane_stack::Features>::active_issuer(a0); } }
    { fn shape(value: &control_plane_stack::Image) {
        match *value {
            control_plane_stack::Image { id: ref f0, root_device: ref f1, architecture: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const control_plane_stack::components::Architecture = f2; }
        }
    } }
    { fn traits() where control_plane_stack::Image: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::InstanceArchitectures) {
        match *value {
            control_plane_stack::InstanceArchitectures { .. } => {}
        }
    } }
    { fn traits() where control_plane_stack::InstanceArchitectures: Clone + Send + Sync + Unpin + std::convert::From<std::collections::BTreeMap<String, control_plane_stack::components::Architecture>> + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane_stack::InstanceArchitectures, a1: &str) { let _: control_plane_stack::components::Architecture = <control_plane_stack::InstanceArchitectures>::of(a0, a1); } }
    { fn call(a0: &control_plane_stack::InstanceArchitectures, a1: &control_plane_stack::NodeGroup) { let _: control_plane_stack::components::Architecture = <control_plane_stack::InstanceArchitectures>::of_group(a0, a1); } }
    { fn call(a0: &control_plane_stack::InstanceArchitectures, a1: &control_plane_stack::NodeGroup) { let _: Result<(), control_plane_stack::Error> = <control_plane_stack::InstanceArchitectures>::check(a0, a1); } }
    { fn shape(value: &control_plane_stack::Issuer) {
        match *value {
            control_plane_stack::Issuer { host: ref f0, phase: ref f1 } => { let _: *const String = f0; let _: *const control_plane_stack::IssuerPhase = f1; }
        }
    } }
    { fn traits() where control_plane_stack::Issuer: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &control_plane_stack::Issuer) { let _: String = <control_plane_stack::Issuer>::url(a0); } }
    { fn shape(value: &control_plane_stack::IssuerPhase) {
        match *value {
            control_plane_stack::IssuerPhase::Accepted => {}
            control_plane_stack::IssuerPhase::Signing => {}
            control_plane_stack::IssuerPhase::Active => {}
        }
    } }
    { fn traits() where control_plane_stack::IssuerPhase: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { let _: &str = control_plane_stack::JWKS_KEY; }
    { fn shape(value: &control_plane_stack::LoadBalancer) {
        let _: *const control_plane::cluster::LoadBalancer = value;
        match *value {
            control_plane_stack::LoadBalancer { scheme: ref f0, domains: ref f1, certificate_arn: ref f2, access_cidrs: ref f3, subnet_ids: ref f4, .. } => { let _: *const control_plane_stack::Scheme = f0; let _: *const Vec<String> = f1; let _: *const Option<String> = f2; let _: *const Vec<_> = f3; let _: *const Vec<String> = f4; }
        }
    } }
    { fn traits() where control_plane_stack::LoadBalancer: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::LoadBalancerOutputs) {
        match *value {
            control_plane_stack::LoadBalancerOutputs { dns_name: ref f0, url: ref f1, target_group_arn: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where control_plane_stack::LoadBalancerOutputs: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::MaxSurge) {
        match *value {
            control_plane_stack::MaxSurge { .. } => {}
        }
    } }
    { fn traits() where control_plane_stack::MaxSurge: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy + std::str::FromStr {} }
    { fn call(a0: control_plane_stack::MaxSurge, a1: usize) { let _: usize = <control_plane_stack::MaxSurge>::of(a0, a1); } }
    { fn shape(value: &control_plane_stack::Names) {
        match *value {
            control_plane_stack::Names { environment: ref f0, cluster: ref f1, region: ref f2, tag_prefix: ref f3, team: ref f4, purpose: ref f5, phase: ref f6, custom_bucket: ref f7 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const Option<String> = f4; let _: *const Option<String> = f5; let _: *const Option<String> = f6; let _: *const Option<String> = f7; }
        }
    } }
    { fn traits() where control_plane_stack::Names: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: control_plane_stack::Names = <control_plane_stack::Names>::replica(a0, a1); } }
    { fn call(a0: &control_plane_stack::Names) { let _: String = <control_plane_stack::Names>::stack(a0); } }
    { fn call(a0: &control_plane_stack::Names) { let _: String = <control_plane_stack::Names>::key_stack(a0); } }
    { fn call(a0: &control_plane_stack::Names) { let _: String = <control_plane_stack::Names>::backups_stack(a0); } }
    { fn call(a0: &control_plane_stack::Names) { let _: String = <control_plane_stack::Names>::issuer_stack(a0); } }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: String = <control_plane_stack::Names>::issuer_bucket(a0, a1); } }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: String = <control_plane_stack::Names>::node_group(a0, a1); } }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: String = <control_plane_stack::Names>::group(a0, a1); } }
    { fn call(a0: &control_plane_stack::Names) { let _: &'static str = <control_plane_stack::Names>::partition(a0); } }
    { fn call(a0: &control_plane_stack::Names) { let _: String = <control_plane_stack::Names>::secrets_path(a0); } }
    { fn call(a0: &control_plane_stack::Names) { let _: String = <control_plane_stack::Names>::key_alias(a0); } }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: String = <control_plane_stack::Names>::key_alias_arn(a0, a1); } }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: String = <control_plane_stack::Names>::bucket(a0, a1); } }
    { fn call(a0: &control_plane_stack::Names) { let _: String = <control_plane_stack::Names>::backup_prefix(a0); } }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: String = <control_plane_stack::Names>::backup_url(a0, a1); } }
    { fn call(a0: &control_plane_stack::Names) { let _: String = <control_plane_stack::Names>::artifact_prefix(a0); } }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: String = <control_plane_stack::Names>::tag(a0, a1); } }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: std::collections::BTreeMap<String, String> = <control_plane_stack::Names>::tags(a0, a1); } }
    { fn call(a0: &control_plane_stack::Names) { let _: std::collections::BTreeMap<String, String> = <control_plane_stack::Names>::controller_tags(a0); } }
    { fn call(a0: &control_plane_stack::Names) { let _: std::collections::BTreeMap<String, String> = <control_plane_stack::Names>::agent_tags(a0); } }
    { fn shape(value: &control_plane_stack::NodeGroup) {
        let _: *const control_plane::cluster::NodeGroup = value;
        match *value {
            control_plane_stack::NodeGroup { name: ref f0, instance_types: ref f1, min_size: ref f2, max_size: ref f3, max_surge: ref f4, zones: ref f5, spot: ref f6, labels: ref f7, taints: ref f8, rootfs_size_gb: ref f9, ami_id: ref f10, sysctls: ref f11, iam_policies: ref f12, .. } => { let _: *const String = f0; let _: *const Vec<String> = f1; let _: *const u16 = f2; let _: *const u16 = f3; let _: *const Option<control_plane_stack::MaxSurge> = f4; let _: *const Vec<String> = f5; let _: *const bool = f6; let _: *const std::collections::BTreeMap<String, String> = f7; let _: *const Vec<String> = f8; let _: *const u32 = f9; let _: *const Option<String> = f10; let _: *const std::collections::BTreeMap<String, String> = f11; let _: *const Vec<String> = f12; }
        }
    } }
    { fn traits() where control_plane_stack::NodeGroup: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &control_plane_stack::NodeGroup, a1: &control_plane_stack::Names, a2: &[control_plane_stack::Subnet]) { let _: Result<Vec<control_plane_stack::Subnet>, control_plane_stack::Error> = <control_plane_stack::NodeGroup>::subnets(a0, a1, a2); } }
    { fn shape(value: &control_plane_stack::NodeGroupOutputs) {
        match *value {
            control_plane_stack::NodeGroupOutputs { group: ref f0, template_version: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where control_plane_stack::NodeGroupOutputs: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { let _: &str = control_plane_stack::OPERATIONS_PREFIX; }
    { let _: &str = control_plane_stack::OTHER_IMAGE_OUTPUT; }
    { fn shape(value: &control_plane_stack::Outputs) {
        match *value {
            control_plane_stack::Outputs { name: ref f0, endpoint: ref f1, service_cidr: ref f2, coredns_clusterip: ref f3, cluster_domain: ref f4, bootstrap_role_arn: ref f5, admin_role_arn: ref f6, controller_role_arn: ref f7, worker_role_arn: ref f8, worker_instance_profile_arn: ref f9, controller_security_group: ref f10, worker_security_group: ref f11, pod_security_group: ref f12, advertiser_instance_profile_arn: ref f13, advertiser_security_group: ref f14, termination_queue_url: ref f15, backup_url: ref f16, vpc_id: ref f17, hosted_zone_id: ref f18, owns_hosted_zone: ref f19, image_id: ref f20, kubernetes_version: ref f21, api_port: ref f22, addon_role_arns: ref f23, controllers: ref f24 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const String = f4; let _: *const String = f5; let _: *const String = f6; let _: *const String = f7; let _: *const String = f8; let _: *const String = f9; let _: *const String = f10; let _: *const String = f11; let _: *const String = f12; let _: *const Option<String> = f13; let _: *const Option<String> = f14; let _: *const String = f15; let _: *const String = f16; let _: *const String = f17; let _: *const String = f18; let _: *const bool = f19; let _: *const String = f20; let _: *const String = f21; let _: *const u16 = f22; let _: *const std::collections::BTreeMap<String, String> = f23; let _: *const Vec<control_plane_stack::Controller> = f24; }
        }
    } }
    { fn traits() where control_plane_stack::Outputs: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &std::collections::BTreeMap<String, String>) { let _: Result<control_plane_stack::Outputs, control_plane_stack::Error> = <control_plane_stack::Outputs>::parse(a0); } }
    { fn shape(value: &control_plane_stack::Scheme) {
        match *value {
            control_plane_stack::Scheme::InternetFacing => {}
            control_plane_stack::Scheme::Internal => {}
        }
    } }
    { fn traits() where control_plane_stack::Scheme: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &control_plane_stack::Subnet) {
        match *value {
            control_plane_stack::Subnet { id: ref f0, zone: ref f1, public: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where control_plane_stack::Subnet: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::default::Default + std::fmt::Debug {} }
    { let _: &str = control_plane_stack::TERMINATION_HOOK; }
    { fn shape(value: &control_plane_stack::Template) {
        match *value {
            control_plane_stack::Template { .. } => {}
        }
    } }
    { fn traits() where control_plane_stack::Template: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: control_plane_stack::Template, a1: &std::collections::BTreeMap<String, String>) { let _: control_plane_stack::Template = <control_plane_stack::Template>::with_tags(a0, a1); } }
    { fn call(a0: &control_plane_stack::Template) { let _: String = <control_plane_stack::Template>::to_json(a0); } }
    { fn call(a0: &control_plane_stack::Template) { let _: &std::collections::BTreeMap<String, String> = <control_plane_stack::Template>::settings(a0); } }
    { let _: &str = control_plane_stack::WORKER_TERMINATION_HOOK; }
    { fn call(a0: &control_plane_stack::Config, a1: &str) { let _: control_plane_stack::Template = control_plane_stack::backups_template(a0, a1); } }
    { fn call(a0: &control_plane_stack::Config, a1: &control_plane_stack::Facts) { let _: Result<control_plane_stack::Template, control_plane_stack::Error> = control_plane_stack::cluster_template(a0, a1); } }
    { fn call(a0: &control_plane_stack::Config, a1: &control_plane_stack::Facts, a2: &control_plane_stack::Features) { let _: Result<control_plane_stack::Template, control_plane_stack::Error> = control_plane_stack::cluster_template_with(a0, a1, a2); } }
    { fn shape(value: &control_plane_stack::components::Architecture) {
        match *value {
            control_plane_stack::components::Architecture::Amd64 => {}
            control_plane_stack::components::Architecture::Arm64 => {}
        }
    } }
    { fn traits() where control_plane_stack::components::Architecture: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: &str) { let _: control_plane_stack::components::Architecture = <control_plane_stack::components::Architecture>::of_instance_type(a0); } }
    { fn call(a0: control_plane_stack::components::Architecture) { let _: control_plane_stack::components::Architecture = <control_plane_stack::components::Architecture>::other(a0); } }
    { fn shape(value: &control_plane_stack::components::Component) {
        match *value {
            control_plane_stack::components::Component { .. } => {}
        }
    } }
    { fn traits() where control_plane_stack::components::Component: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::components::Download) {
        match *value {
            control_plane_stack::components::Download { url: ref f0, sha256: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where control_plane_stack::components::Download: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::components::Error) {
        match *value {
            control_plane_stack::components::Error::Unknown(ref f0) => { let _: *const String = f0; }
            control_plane_stack::components::Error::Url(ref f0) => { let _: *const String = f0; }
            control_plane_stack::components::Error::Checksum(ref f0) => { let _: *const String = f0; }
            control_plane_stack::components::Error::NotPinned { missing: ref f0, version: ref f1, architecture: ref f2 } => { let _: *const Vec<&'static str> = f0; let _: *const String = f1; let _: *const control_plane_stack::components::Architecture = f2; }
        }
    } }
    { fn traits() where control_plane_stack::components::Error: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { let _: &str = control_plane_stack::components::INSTALL_SCRIPT; }
    { let _: &str = control_plane_stack::components::KUBERNETES_SITE; }
    { fn shape(value: &control_plane_stack::components::Role) {
        match *value {
            control_plane_stack::components::Role::Controller => {}
            control_plane_stack::components::Role::Worker => {}
        }
    } }
    { fn traits() where control_plane_stack::components::Role: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &std::collections::BTreeMap<String, control_plane_stack::components::Download>, a1: control_plane_stack::components::Architecture, a2: control_plane_stack::components::Role) { let _: Result<(), control_plane_stack::Error> = control_plane_stack::components::check_override_urls(a0, a1, a2); } }
    { fn call(a0: &str, a1: &str, a2: control_plane_stack::components::Architecture, a3: &str) { let _: String = control_plane_stack::components::kubernetes_url(a0, a1, a2, a3); } }
    { fn call(a0: &control_plane_stack::components::Download, a1: &[control_plane_stack::components::Component]) { let _: String = control_plane_stack::components::manifest(a0, a1); } }
    { fn call(a0: control_plane_stack::components::Architecture, a1: control_plane_stack::components::Role, a2: &std::collections::BTreeMap<String, control_plane_stack::components::Download>) { let _: Vec<&'static str> = control_plane_stack::components::not_overridden(a0, a1, a2); } }
    { fn call(a0: control_plane_stack::components::Architecture, a1: &str) { let _: String = control_plane_stack::components::override_key(a0, a1); } }
    { fn call(a0: &str, a1: control_plane_stack::components::Architecture, a2: control_plane_stack::components::Role, a3: &std::collections::BTreeMap<String, control_plane_stack::components::Download>) { let _: Result<Vec<control_plane_stack::components::Component>, control_plane_stack::components::Error> = control_plane_stack::components::resolve(a0, a1, a2, a3); } }
    { fn call(a0: &str, a1: control_plane_stack::components::Architecture, a2: control_plane_stack::components::Role, a3: &std::collections::BTreeMap<String, control_plane_stack::components::Download>) { let _: Vec<&'static str> = control_plane_stack::components::unpinned(a0, a1, a2, a3); } }
    { fn call(a0: &control_plane_stack::Config, a1: &control_plane_stack::Facts) { let _: Result<Vec<control_plane_stack::Subnet>, control_plane_stack::Error> = control_plane_stack::controller_subnets(a0, a1); } }
    { fn call(a0: &str) { let _: bool = control_plane_stack::is_node_group(a0); } }
    { fn call(a0: &control_plane_stack::Names, a1: &str) { let _: control_plane_stack::Template = control_plane_stack::issuer_template(a0, a1); } }
    { fn call(a0: &control_plane_stack::Config, a1: &str) { let _: control_plane_stack::Template = control_plane_stack::key_template(a0, a1); } }
    { fn call(a0: &str) { let _: &'static str = control_plane_stack::partition(a0); } }
    { fn call(a0: &str) { let _: Option<String> = control_plane_stack::release_node_groups(a0); } }
    { fn call(a0: &str) { let _: Option<String> = control_plane_stack::restore_node_group_limits(a0); } }
    { fn shape(value: &control_plane_stack::user_data::Error) {
        match *value {
            control_plane_stack::user_data::Error::Color(ref f0) => { let _: *const String = f0; }
            control_plane_stack::user_data::Error::AccountName(ref f0) => { let _: *const String = f0; }
            control_plane_stack::user_data::Error::PrivateKey(ref f0) => { let _: *const String = f0; }
            control_plane_stack::user_data::Error::TooLarge(ref f0) => { let _: *const usize = f0; }
        }
    } }
    { fn traits() where control_plane_stack::user_data::Error: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &control_plane_stack::user_data::Host) {
        match *value {
            control_plane_stack::user_data::Host { cluster_file: ref f0, components: ref f1, ssh_users: ref f2, prompt_color: ref f3 } => { let _: *const String = f0; let _: *const Vec<control_plane_stack::components::Component> = f1; let _: *const Vec<control_plane_stack::user_data::SshUser> = f2; let _: *const String = f3; }
        }
    } }
    { fn traits() where control_plane_stack::user_data::Host: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::user_data::Peer) {
        match *value {
            control_plane_stack::user_data::Peer { address: ref f0, interface: ref f1, group: ref f2, route_tables: ref f3 } => { let _: *const _ = f0; let _: *const _ = f1; let _: *const String = f2; let _: *const Vec<String> = f3; }
        }
    } }
    { fn traits() where control_plane_stack::user_data::Peer: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::user_data::Resources) {
        match *value {
            control_plane_stack::user_data::Resources { region: ref f0, package: ref f1, secrets_path: ref f2, backups_url: ref f3, kms_key_arn: ref f4, controllers: ref f5 } => { let _: *const String = f0; let _: *const control_plane_stack::components::Download = f1; let _: *const String = f2; let _: *const String = f3; let _: *const _ = f4; let _: *const Vec<control_plane_stack::user_data::Peer> = f5; }
        }
    } }
    { fn traits() where control_plane_stack::user_data::Resources: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &control_plane_stack::user_data::SshUser) {
        match *value {
            control_plane_stack::user_data::SshUser { name: ref f0, groups: ref f1, ssh_authorized_keys: ref f2 } => { let _: *const String = f0; let _: *const Vec<String> = f1; let _: *const Vec<String> = f2; }
        }
    } }
    { fn traits() where control_plane_stack::user_data::SshUser: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &control_plane_stack::user_data::Host, a1: &control_plane_stack::user_data::Resources) { let _: Result<_, control_plane_stack::user_data::Error> = control_plane_stack::user_data::render(a0, a1); } }
    { fn call(a0: &control_plane_stack::Config, a1: &control_plane_stack::Facts) { let _: Result<Vec<control_plane_stack::Subnet>, control_plane_stack::Error> = control_plane_stack::worker_subnets(a0, a1); } }
    { fn shape(value: &e2d::admin::AdminCallError) {
        let _: *const e2d::admin::AskError = value;
        match *value {
            e2d::admin::AdminCallError::Down { socket: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d::admin::AdminCallError::Broken { socket: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const _ = f1; }
            e2d::admin::AdminCallError::Refused(ref f0) => { let _: *const tonic::Status = f0; }
        }
    } }
    { fn traits() where e2d::admin::AdminCallError: Send + Sync + Unpin + std::convert::From<tonic::Status> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d::admin::AdminService) {
        let _: *const e2d::admin::Desk = value;
        match *value {
            e2d::admin::AdminService { picture: ref f0, orders: ref f1, home: ref f2, gossip: ref f3, revision: ref f4 } => { let _: *const _ = f0; let _: *const _ = f1; let _: *const camino::Utf8PathBuf = f2; let _: *const e2d::admin::GossipSession = f3; let _: *const e2d::admin::RevisionProbe = f4; }
        }
    } }
    { fn traits() where e2d::admin::AdminService: Clone + Send + Sync + Unpin + e2d::proto::admin_server::Admin + std::fmt::Debug {} }
    { fn shape(value: &e2d::admin::GossipSession) {
        match *value {
            e2d::admin::GossipSession { .. } => {}
        }
    } }
    { fn traits() where e2d::admin::GossipSession: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::admin::RevisionProbe) {
        match *value {
            e2d::admin::RevisionProbe { .. } => {}
        }
    } }
    { fn traits() where e2d::admin::RevisionProbe: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::admin::ServeError) {
        match *value {
            e2d::admin::ServeError::Taken(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d::admin::ServeError::Bind { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d::admin::ServeError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d::admin::Target) {
        match *value {
            e2d::admin::Target::Leader => {}
            e2d::admin::Target::Node(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d::admin::Target: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call<T>(a0: &e2d::admin::Target, a1: T) { let _: tonic::Request<T> = <e2d::admin::Target>::request::<T>(a0, a1); } }
    { async fn call(a0: &camino::Utf8Path) { let _: Result<e2d::proto::admin_client::AdminClient<_>, e2d::admin::AdminCallError> = e2d::admin::connect(a0).await; } }
    { async fn call(a0: &camino::Utf8Path) { let _: Result<e2d::proto::admin_client::AdminClient<_>, e2d::admin::AdminCallError> = e2d::admin::connect_without_call_timeout(a0).await; } }
    { fn call(a0: &tonic::Status) { let _: Option<&str> = e2d::admin::reason(a0); } }
    { fn shape(value: &e2d::admin::request::Operation) {
        let _: *const e2d::admin::order::Operation = value;
        let _: *const e2d::admin::order::Order = value;
        match *value {
            e2d::admin::request::Operation::Hold { reason: ref f0, span: ref f1 } => { let _: *const String = f0; let _: *const std::time::Duration = f1; }
            e2d::admin::request::Operation::Release => {}
            e2d::admin::request::Operation::StepDown => {}
            e2d::admin::request::Operation::TakeOver => {}
            e2d::admin::request::Operation::Remove { member: ref f0, dry_run: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const bool = f1; }
            e2d::admin::request::Operation::Defragment(ref f0) => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d::admin::request::Operation::Save => {}
            e2d::admin::request::Operation::End { will: ref f0, lost: ref f1, dry_run: ref f2, force: ref f3 } => { let _: *const e2d_core::operator::RequestKind = f0; let _: *const Vec<e2d_core::base::id::MemberId> = f1; let _: *const bool = f2; let _: *const bool = f3; }
            e2d::admin::request::Operation::Quarantine { dry_run: ref f0 } => { let _: *const bool = f0; }
            e2d::admin::request::Operation::Upgrade { change: ref f0, dry_run: ref f1 } => { let _: *const e2d_core::operator::upgrade::Change = f0; let _: *const bool = f1; }
            e2d::admin::request::Operation::UpgradeStatus => {}
            e2d::admin::request::Operation::Resize { change: ref f0, dry_run: ref f1 } => { let _: *const e2d_core::protocol::resize::Change = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d::admin::request::Operation: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::admin::request::Reply) {
        let _: *const e2d::admin::order::Reply = value;
        let _: *const e2d::admin::order::Answer = value;
        match *value {
            e2d::admin::request::Reply::Hold(ref f0) => { let _: *const Option<e2d_core::observe::Hold> = f0; }
            e2d::admin::request::Reply::Leader { moved: ref f0, member: ref f1, name: ref f2 } => { let _: *const bool = f0; let _: *const e2d_core::base::id::MemberId = f1; let _: *const String = f2; }
            e2d::admin::request::Reply::Removal { removed: ref f0, because: ref f1 } => { let _: *const bool = f0; let _: *const String = f1; }
            e2d::admin::request::Reply::Defragmented(ref f0) => { let _: *const e2d_core::observe::Defragmented = f0; }
            e2d::admin::request::Reply::Saved(ref f0) => { let _: *const e2d::admin::request::SnapshotReceipt = f0; }
            e2d::admin::request::Reply::Ended { ordered: ref f0, what: ref f1, seq: ref f2 } => { let _: *const bool = f0; let _: *const String = f1; let _: *const u64 = f2; }
            e2d::admin::request::Reply::Upgrade(ref f0) => { let _: *const e2d_core::operator::upgrade::Overview = f0; }
            e2d::admin::request::Reply::Resized(ref f0) => { let _: *const Box<e2d::proto::ResizeReply> = f0; }
        }
    } }
    { fn traits() where e2d::admin::request::Reply: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::admin::request::Request) {
        let _: *const e2d::admin::order::Request = value;
        match *value {
            e2d::admin::request::Request { order: ref f0, by: ref f1, answer: ref f2 } => { let _: *const e2d::admin::request::Operation = f0; let _: *const String = f1; let _: *const _ = f2; }
        }
    } }
    { fn traits() where e2d::admin::request::Request: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::admin::request::RequestError) {
        let _: *const e2d::admin::order::RequestError = value;
        let _: *const e2d::admin::order::Denial = value;
        match *value {
            e2d::admin::request::RequestError::Refused(ref f0) => { let _: *const String = f0; }
            e2d::admin::request::RequestError::NotFound(ref f0) => { let _: *const String = f0; }
            e2d::admin::request::RequestError::Later(ref f0) => { let _: *const String = f0; }
            e2d::admin::request::RequestError::Failed(ref f0) => { let _: *const String = f0; }
            e2d::admin::request::RequestError::Coded { reason: ref f0, denial: ref f1 } => { let _: *const String = f0; let _: *const Box<e2d::admin::request::RequestError> = f1; }
        }
    } }
    { fn traits() where e2d::admin::request::RequestError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d::admin::request::SnapshotReceipt) {
        let _: *const e2d::admin::order::SnapshotReceipt = value;
        let _: *const e2d::admin::order::Receipt = value;
        match *value {
            e2d::admin::request::SnapshotReceipt { id: ref f0, name: ref f1, epoch: ref f2, revision: ref f3, keys: ref f4, plain_bytes: ref f5, stored_bytes: ref f6 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const String = f1; let _: *const e2d_core::base::id::Epoch = f2; let _: *const e2d_core::base::id::Revision = f3; let _: *const u64 = f4; let _: *const u64 = f5; let _: *const u64 = f6; }
        }
    } }
    { fn traits() where e2d::admin::request::SnapshotReceipt: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &camino::Utf8Path, a1: e2d::admin::AdminService) { let _: _ = e2d::admin::serve(a0, a1).await; } }
    { fn shape(value: &e2d::cli::Cli) {
        match *value {
            e2d::cli::Cli { verbose: ref f0, command: ref f1 } => { let _: *const bool = f0; let _: *const e2d::cli::Command = f1; }
        }
    } }
    { fn traits() where e2d::cli::Cli: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::Command) {
        match *value {
            e2d::cli::Command::Run(ref f0) => { let _: *const e2d::cli::RunArgs = f0; }
            e2d::cli::Command::Status(ref f0) => { let _: *const e2d::cli::StatusArgs = f0; }
            e2d::cli::Command::Doctor(ref f0) => { let _: *const e2d::cli::DoctorArgs = f0; }
            e2d::cli::Command::Members(ref f0) => { let _: *const e2d::cli::MembersArgs = f0; }
            e2d::cli::Command::Plan(ref f0) => { let _: *const e2d::cli::PlanArgs = f0; }
            e2d::cli::Command::Why(ref f0) => { let _: *const e2d::cli::WhyArgs = f0; }
            e2d::cli::Command::Ui(ref f0) => { let _: *const e2d::cli::UiArgs = f0; }
            e2d::cli::Command::Report(ref f0) => { let _: *const e2d::cli::ReportArgs = f0; }
            e2d::cli::Command::Hold(ref f0) => { let _: *const e2d::cli::HoldArgs = f0; }
            e2d::cli::Command::Release(ref f0) => { let _: *const e2d::cli::ReleaseArgs = f0; }
            e2d::cli::Command::Env(ref f0) => { let _: *const e2d::cli::EnvArgs = f0; }
            e2d::cli::Command::Snapshot(ref f0) => { let _: *const e2d::cli::SnapshotArgs = f0; }
            e2d::cli::Command::Restore(ref f0) => { let _: *const e2d::cli::RestoreArgs = f0; }
            e2d::cli::Command::Keys(ref f0) => { let _: *const e2d::cli::KeysArgs = f0; }
            e2d::cli::Command::Pause(ref f0) => { let _: *const e2d::cli::PauseArgs = f0; }
            e2d::cli::Command::Resume(ref f0) => { let _: *const e2d::cli::ResumeArgs = f0; }
            e2d::cli::Command::Recover(ref f0) => { let _: *const e2d::cli::RecoverArgs = f0; }
            e2d::cli::Command::Resize(ref f0) => { let _: *const e2d::cli::ResizeArgs = f0; }
            e2d::cli::Command::Drain(ref f0) => { let _: *const e2d::cli::DrainArgs = f0; }
            e2d::cli::Command::StepDown(ref f0) => { let _: *const e2d::cli::StepDownArgs = f0; }
            e2d::cli::Command::TakeOver(ref f0) => { let _: *const e2d::cli::TakeOverArgs = f0; }
            e2d::cli::Command::Defrag(ref f0) => { let _: *const e2d::cli::DefragArgs = f0; }
            e2d::cli::Command::Upgrade(ref f0) => { let _: *const e2d::cli::UpgradeArgs = f0; }
            e2d::cli::Command::Pki(ref f0) => { let _: *const e2d::cli::PkiArgs = f0; }
            e2d::cli::Command::Completions(ref f0) => { let _: *const e2d::cli::CompletionsArgs = f0; }
            e2d::cli::Command::Version(ref f0) => { let _: *const e2d::cli::VersionArgs = f0; }
            e2d::cli::Command::Generate(ref f0) => { let _: *const e2d::cli::GenerateArgs = f0; }
        }
    } }
    { fn traits() where e2d::cli::Command: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::CompletionsArgs) {
        match *value {
            e2d::cli::CompletionsArgs { shell: ref f0 } => { let _: *const _ = f0; }
        }
    } }
    { fn traits() where e2d::cli::CompletionsArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::CompletionsArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::CompletionsArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::CompletionsArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::CompletionsArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::CopyArgs) {
        match *value {
            e2d::cli::CopyArgs { .. } => {}
        }
    } }
    { fn traits() where e2d::cli::CopyArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::DefragArgs) {
        match *value {
            e2d::cli::DefragArgs { site: ref f0, member: ref f1 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const Option<e2d_core::base::id::MemberId> = f1; }
        }
    } }
    { fn traits() where e2d::cli::DefragArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::DefragArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::DefragArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::DefragArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::DefragArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::DoctorArgs) {
        match *value {
            e2d::cli::DoctorArgs { output: ref f0, run: ref f1 } => { let _: *const e2d_terminal::output::Format = f0; let _: *const e2d::cli::RunArgs = f1; }
        }
    } }
    { fn traits() where e2d::cli::DoctorArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::DoctorArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::DoctorArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::DoctorArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::DoctorArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::DrainArgs) {
        match *value {
            e2d::cli::DrainArgs { .. } => {}
        }
    } }
    { fn traits() where e2d::cli::DrainArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::DrainArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::DrainArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::DrainArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::DrainArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::EnvArgs) {
        match *value {
            e2d::cli::EnvArgs { site: ref f0, output: ref f1 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const e2d_terminal::output::Format = f1; }
        }
    } }
    { fn traits() where e2d::cli::EnvArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::EnvArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::EnvArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::EnvArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::EnvArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::GencertsArgs) {
        match *value {
            e2d::cli::GencertsArgs { issuer: ref f0, hosts: ref f1, client_role: ref f2 } => { let _: *const e2d::cli::IssuerArgs = f0; let _: *const Option<_> = f1; let _: *const Option<_> = f2; }
        }
    } }
    { fn traits() where e2d::cli::GencertsArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::GenerateArgs) {
        match *value {
            e2d::cli::GenerateArgs { verb: ref f0 } => { let _: *const _ = f0; }
        }
    } }
    { fn traits() where e2d::cli::GenerateArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::GenerateArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::GenerateArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::GenerateArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::GenerateArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::HoldArgs) {
        match *value {
            e2d::cli::HoldArgs { site: ref f0, reason: ref f1, span: ref f2 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const String = f1; let _: *const std::time::Duration = f2; }
        }
    } }
    { fn traits() where e2d::cli::HoldArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::HoldArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::HoldArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::HoldArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::HoldArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::InitArgs) {
        match *value {
            e2d::cli::InitArgs { ca_cert: ref f0, ca_key: ref f1, key_type: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; let _: *const e2d::cli::KeyType = f2; }
        }
    } }
    { fn traits() where e2d::cli::InitArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::InspectArgs) {
        match *value {
            e2d::cli::InspectArgs { paths: ref f0, output: ref f1 } => { let _: *const Vec<camino::Utf8PathBuf> = f0; let _: *const e2d_terminal::output::Format = f1; }
        }
    } }
    { fn traits() where e2d::cli::InspectArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::IssueArgs) {
        match *value {
            e2d::cli::IssueArgs { name: ref f0, common_name: ref f1, organization: ref f2, hosts: ref f3, client: ref f4, issuer: ref f5 } => { let _: *const String = f0; let _: *const String = f1; let _: *const Option<String> = f2; let _: *const Option<_> = f3; let _: *const bool = f4; let _: *const e2d::cli::IssuerArgs = f5; }
        }
    } }
    { fn traits() where e2d::cli::IssueArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::IssuerArgs) {
        match *value {
            e2d::cli::IssuerArgs { ca_cert: ref f0, ca_key: ref f1, output_dir: ref f2, key_type: ref f3 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; let _: *const camino::Utf8PathBuf = f2; let _: *const e2d::cli::KeyType = f3; }
        }
    } }
    { fn traits() where e2d::cli::IssuerArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::KeyType) {
        match *value {
            e2d::cli::KeyType::Rsa => {}
            e2d::cli::KeyType::Ecdsa => {}
        }
    } }
    { fn traits() where e2d::cli::KeyType: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::cli::KeysArgs) {
        match *value {
            e2d::cli::KeysArgs { .. } => {}
        }
    } }
    { fn traits() where e2d::cli::KeysArgs: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::KeysArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::KeysArgs>::execute(a0); } }
    { fn shape(value: &e2d::cli::MembersArgs) {
        match *value {
            e2d::cli::MembersArgs { site: ref f0, watch: ref f1, output: ref f2, verb: ref f3 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const bool = f1; let _: *const e2d_terminal::output::Format = f2; let _: *const Option<e2d::cli::MembersVerb> = f3; }
        }
    } }
    { fn traits() where e2d::cli::MembersArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::MembersArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::MembersArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::MembersArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::MembersArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::MembersVerb) {
        match *value {
            e2d::cli::MembersVerb::List { watch: ref f0 } => { let _: *const bool = f0; }
            e2d::cli::MembersVerb::Remove { member: ref f0, yes: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d::cli::MembersVerb: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::PauseArgs) {
        match *value {
            e2d::cli::PauseArgs { site: ref f0, yes: ref f1, force: ref f2, watching: ref f3 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const bool = f1; let _: *const bool = f2; let _: *const e2d::cli::WaitArgs = f3; }
        }
    } }
    { fn traits() where e2d::cli::PauseArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::PauseArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::PauseArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::PauseArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::PauseArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::PkiArgs) {
        match *value {
            e2d::cli::PkiArgs { verb: ref f0 } => { let _: *const e2d::cli::PkiVerb = f0; }
        }
    } }
    { fn traits() where e2d::cli::PkiArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::PkiArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::PkiArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::PkiArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::PkiArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::PkiVerb) {
        match *value {
            e2d::cli::PkiVerb::Init(ref f0) => { let _: *const e2d::cli::InitArgs = f0; }
            e2d::cli::PkiVerb::Gencerts(ref f0) => { let _: *const e2d::cli::GencertsArgs = f0; }
            e2d::cli::PkiVerb::Issue(ref f0) => { let _: *const e2d::cli::IssueArgs = f0; }
            e2d::cli::PkiVerb::Renew(ref f0) => { let _: *const e2d::cli::RenewArgs = f0; }
            e2d::cli::PkiVerb::Rotate(ref f0) => { let _: *const e2d::cli::RotateArgs = f0; }
            e2d::cli::PkiVerb::Inspect(ref f0) => { let _: *const e2d::cli::InspectArgs = f0; }
            e2d::cli::PkiVerb::Verify(ref f0) => { let _: *const e2d::cli::VerifyArgs = f0; }
            e2d::cli::PkiVerb::Backup(ref f0) => { let _: *const e2d::cli::SecretsArgs = f0; }
            e2d::cli::PkiVerb::Restore(ref f0) => { let _: *const e2d::cli::SecretsArgs = f0; }
        }
    } }
    { fn traits() where e2d::cli::PkiVerb: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::PlanArgs) {
        match *value {
            e2d::cli::PlanArgs { site: ref f0, output: ref f1 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const e2d_terminal::output::Format = f1; }
        }
    } }
    { fn traits() where e2d::cli::PlanArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::PlanArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::PlanArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::PlanArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::PlanArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::RecoverArgs) {
        match *value {
            e2d::cli::RecoverArgs { site: ref f0, lost: ref f1, quarantine: ref f2, yes: ref f3, watching: ref f4 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const Vec<e2d_core::base::id::MemberId> = f1; let _: *const bool = f2; let _: *const bool = f3; let _: *const e2d::cli::WaitArgs = f4; }
        }
    } }
    { fn traits() where e2d::cli::RecoverArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::RecoverArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::RecoverArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::RecoverArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::RecoverArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::ReleaseArgs) {
        match *value {
            e2d::cli::ReleaseArgs { site: ref f0 } => { let _: *const e2d::cli::SiteArgs = f0; }
        }
    } }
    { fn traits() where e2d::cli::ReleaseArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::ReleaseArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::ReleaseArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::ReleaseArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::ReleaseArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::RenewArgs) {
        match *value {
            e2d::cli::RenewArgs { paths: ref f0 } => { let _: *const Vec<camino::Utf8PathBuf> = f0; }
        }
    } }
    { fn traits() where e2d::cli::RenewArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::ReportArgs) {
        match *value {
            e2d::cli::ReportArgs { .. } => {}
        }
    } }
    { fn traits() where e2d::cli::ReportArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::ReportArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::ReportArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::ReportArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::ReportArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::ResizeArgs) {
        match *value {
            e2d::cli::ResizeArgs { .. } => {}
        }
    } }
    { fn traits() where e2d::cli::ResizeArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::ResizeArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::ResizeArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::ResizeArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::ResizeArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::RestoreArgs) {
        match *value {
            e2d::cli::RestoreArgs { store: ref f0, archive: ref f1, revision: ref f2, at: ref f3, target: ref f4, lost: ref f5, allow_auth_rollback: ref f6, dry_run: ref f7, yes: ref f8, timeout: ref f9, output: ref f10 } => { let _: *const e2d::cli::StoreArgs = f0; let _: *const Option<e2d::cli::SnapshotRef> = f1; let _: *const Option<e2d_core::base::id::Revision> = f2; let _: *const Option<jiff::Timestamp> = f3; let _: *const e2d::cli::RestoreTarget = f4; let _: *const Vec<e2d_core::base::id::MemberId> = f5; let _: *const bool = f6; let _: *const bool = f7; let _: *const bool = f8; let _: *const std::time::Duration = f9; let _: *const e2d_terminal::output::Format = f10; }
        }
    } }
    { fn traits() where e2d::cli::RestoreArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::RestoreArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::RestoreArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::RestoreArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::RestoreArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::RestoreTarget) {
        match *value {
            e2d::cli::RestoreTarget { into: ref f0, cluster: ref f1 } => { let _: *const Option<camino::Utf8PathBuf> = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d::cli::RestoreTarget: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::ResumeArgs) {
        match *value {
            e2d::cli::ResumeArgs { site: ref f0, watching: ref f1 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const e2d::cli::WaitArgs = f1; }
        }
    } }
    { fn traits() where e2d::cli::ResumeArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::ResumeArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::ResumeArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::ResumeArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::ResumeArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::RotateArgs) {
        match *value {
            e2d::cli::RotateArgs { step: ref f0, ca_cert: ref f1, ca_key: ref f2, key_type: ref f3 } => { let _: *const _ = f0; let _: *const camino::Utf8PathBuf = f1; let _: *const camino::Utf8PathBuf = f2; let _: *const e2d::cli::KeyType = f3; }
        }
    } }
    { fn traits() where e2d::cli::RotateArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::RunArgs) {
        match *value {
            e2d::cli::RunArgs { .. } => {}
        }
    } }
    { fn traits() where e2d::cli::RunArgs: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::RunArgs, a1: bool, a2: (impl std::iter::IntoIterator<Item = (std::ffi::OsString, std::ffi::OsString)>)) { let _: e2d::config::RawConfig = <e2d::cli::RunArgs>::raw_config(a0, a1, a2); } }
    { fn call(a0: &e2d::cli::RunArgs, a1: bool, a2: (impl std::iter::IntoIterator<Item = (std::ffi::OsString, std::ffi::OsString)>)) { let _: e2d::config::RawConfig = <e2d::cli::RunArgs>::given(a0, a1, a2); } }
    { fn shape(value: &e2d::cli::SaveFile) {
        match *value {
            e2d::cli::SaveFile(ref f0) => { let _: *const Option<camino::Utf8PathBuf> = f0; }
        }
    } }
    { fn traits() where e2d::cli::SaveFile: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::SecretsArgs) {
        match *value {
            e2d::cli::SecretsArgs { folder: ref f0, store: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d::cli::StoreArgs = f1; }
        }
    } }
    { fn traits() where e2d::cli::SecretsArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::SiteArgs) {
        match *value {
            e2d::cli::SiteArgs { .. } => {}
        }
    } }
    { fn traits() where e2d::cli::SiteArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::SiteArgs, a1: (impl std::iter::IntoIterator<Item = (std::ffi::OsString, std::ffi::OsString)>)) { let _: e2d::config::RawConfig = <e2d::cli::SiteArgs>::raw_config(a0, a1); } }
    { fn call(a0: &e2d::cli::SiteArgs, a1: (impl std::iter::IntoIterator<Item = (std::ffi::OsString, std::ffi::OsString)>)) { let _: Result<e2d::config::Site, e2d::config::InvalidConfigError> = <e2d::cli::SiteArgs>::site(a0, a1); } }
    { fn call(a0: &e2d::cli::SiteArgs, a1: &e2d::config::Site) { let _: camino::Utf8PathBuf = <e2d::cli::SiteArgs>::socket(a0, a1); } }
    { fn call(a0: &e2d::cli::SiteArgs, a1: (impl std::iter::IntoIterator<Item = (std::ffi::OsString, std::ffi::OsString)>)) { let _: e2d::config::RawConfig = <e2d::cli::SiteArgs>::given(a0, a1); } }
    { fn shape(value: &e2d::cli::SnapshotArgs) {
        match *value {
            e2d::cli::SnapshotArgs { store: ref f0, output: ref f1, save_file: ref f2, verb: ref f3 } => { let _: *const e2d::cli::StoreArgs = f0; let _: *const e2d_terminal::output::Format = f1; let _: *const e2d::cli::SaveFile = f2; let _: *const e2d::cli::SnapshotVerb = f3; }
        }
    } }
    { fn traits() where e2d::cli::SnapshotArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::SnapshotArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::SnapshotArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::SnapshotArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::SnapshotArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::SnapshotRef) {
        let _: *const e2d::cli::ArchiveRef = value;
        match *value {
            e2d::cli::SnapshotRef::Newest => {}
            e2d::cli::SnapshotRef::Prefix(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d::cli::SnapshotRef: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::str::FromStr {} }
    { fn shape(value: &e2d::cli::SnapshotVerb) {
        match *value {
            e2d::cli::SnapshotVerb::Save => {}
            e2d::cli::SnapshotVerb::List => {}
            e2d::cli::SnapshotVerb::Show { archive: ref f0 } => { let _: *const e2d::cli::SnapshotRef = f0; }
            e2d::cli::SnapshotVerb::Verify { archive: ref f0, drill: ref f1 } => { let _: *const e2d::cli::SnapshotRef = f0; let _: *const bool = f1; }
            e2d::cli::SnapshotVerb::Export { archive: ref f0, to: ref f1 } => { let _: *const e2d::cli::SnapshotRef = f0; let _: *const camino::Utf8PathBuf = f1; }
            e2d::cli::SnapshotVerb::Import { source: ref f0, old_ca_key: ref f1 } => { let _: *const Option<String> = f0; let _: *const Option<camino::Utf8PathBuf> = f1; }
            e2d::cli::SnapshotVerb::Prune { dry_run: ref f0, yes: ref f1 } => { let _: *const bool = f0; let _: *const bool = f1; }
            e2d::cli::SnapshotVerb::Rewrap => {}
            e2d::cli::SnapshotVerb::Copy(ref f0) => { let _: *const Box<e2d::cli::CopyArgs> = f0; }
        }
    } }
    { fn traits() where e2d::cli::SnapshotVerb: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::StatusArgs) {
        match *value {
            e2d::cli::StatusArgs { site: ref f0, watch: ref f1, check: ref f2, output: ref f3 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const bool = f1; let _: *const bool = f2; let _: *const e2d_terminal::output::Format = f3; }
        }
    } }
    { fn traits() where e2d::cli::StatusArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::StatusArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::StatusArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::StatusArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::StatusArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::StepDownArgs) {
        match *value {
            e2d::cli::StepDownArgs { site: ref f0 } => { let _: *const e2d::cli::SiteArgs = f0; }
        }
    } }
    { fn traits() where e2d::cli::StepDownArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::StepDownArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::StepDownArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::StepDownArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::StepDownArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::StoreArgs) {
        match *value {
            e2d::cli::StoreArgs { site: ref f0, .. } => { let _: *const e2d::cli::SiteArgs = f0; }
        }
    } }
    { fn traits() where e2d::cli::StoreArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::TakeOverArgs) {
        match *value {
            e2d::cli::TakeOverArgs { site: ref f0 } => { let _: *const e2d::cli::SiteArgs = f0; }
        }
    } }
    { fn traits() where e2d::cli::TakeOverArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::TakeOverArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::TakeOverArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::TakeOverArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::TakeOverArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::UiArgs) {
        match *value {
            e2d::cli::UiArgs { .. } => {}
        }
    } }
    { fn traits() where e2d::cli::UiArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::UiArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::UiArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::UiArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::UiArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::UpgradeArgs) {
        match *value {
            e2d::cli::UpgradeArgs { .. } => {}
        }
    } }
    { fn traits() where e2d::cli::UpgradeArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::UpgradeArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::UpgradeArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::UpgradeArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::UpgradeArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::VerifyArgs) {
        match *value {
            e2d::cli::VerifyArgs { paths: ref f0, hosts: ref f1, output: ref f2 } => { let _: *const Vec<camino::Utf8PathBuf> = f0; let _: *const Option<_> = f1; let _: *const e2d_terminal::output::Format = f2; }
        }
    } }
    { fn traits() where e2d::cli::VerifyArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::VersionArgs) {
        match *value {
            e2d::cli::VersionArgs { output: ref f0 } => { let _: *const e2d_terminal::output::Format = f0; }
        }
    } }
    { fn traits() where e2d::cli::VersionArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::VersionArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::VersionArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::VersionArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::VersionArgs>::carry_out(a0); } }
    { fn shape(value: &e2d::cli::WaitArgs) {
        let _: *const e2d::cli::Watching = value;
        match *value {
            e2d::cli::WaitArgs { no_wait: ref f0, timeout: ref f1, output: ref f2 } => { let _: *const bool = f0; let _: *const std::time::Duration = f1; let _: *const e2d_terminal::output::Format = f2; }
        }
    } }
    { fn traits() where e2d::cli::WaitArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::cli::WhyArgs) {
        match *value {
            e2d::cli::WhyArgs { site: ref f0, member: ref f1, last: ref f2, cluster: ref f3, local: ref f4, output: ref f5 } => { let _: *const e2d::cli::SiteArgs = f0; let _: *const Option<e2d_core::base::id::MemberId> = f1; let _: *const u32 = f2; let _: *const bool = f3; let _: *const bool = f4; let _: *const e2d_terminal::output::Format = f5; }
        }
    } }
    { fn traits() where e2d::cli::WhyArgs: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::cli::WhyArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::WhyArgs>::execute(a0); } }
    { fn call(a0: &e2d::cli::WhyArgs) { let _: Result<(), e2d_terminal::exit::Failure> = <e2d::cli::WhyArgs>::carry_out(a0); } }
    { fn call(a0: &[std::ffi::OsString]) { let _: Result<(), e2d_terminal::exit::Failure> = e2d::cli::adopt_installed_service(a0); } }
    { fn call(a0: (impl std::iter::IntoIterator<Item = std::ffi::OsString>)) { let _: Result<(), e2d_terminal::exit::Failure> = e2d::cli::execute(a0); } }
    { fn call(a0: &e2d::config::DraftConfig) { let _: () = e2d::cli::log_warnings(a0); } }
    { fn call(a0: e2d::config::Log) { let _: () = e2d::cli::logging::start(a0); } }
    { fn call(a0: bool) { let _: () = e2d::cli::logging::start_for_client(a0); } }
    { fn call(a0: (impl std::iter::IntoIterator<Item = std::ffi::OsString>)) { let _: Result<e2d::cli::Cli, e2d_terminal::exit::Failure> = e2d::cli::parse(a0); } }
    { fn shape(value: &e2d::config::BackupKeys) {
        let _: *const e2d::config::ArchiveKeys = value;
        match *value {
            e2d::config::BackupKeys { files: ref f0, passphrases: ref f1, kms: ref f2, by: ref f3, encrypts: ref f4 } => { let _: *const Vec<camino::Utf8PathBuf> = f0; let _: *const Vec<camino::Utf8PathBuf> = f1; let _: *const Vec<e2d_aws::KmsArn> = f2; let _: *const Option<e2d::config::KeyKind> = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d::config::BackupKeys: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::ClientAccess) {
        let _: *const e2d::config::Reach = value;
        match *value {
            e2d::config::ClientAccess { site: ref f0, host: ref f1, client_port: ref f2, authority: ref f3, server: ref f4 } => { let _: *const e2d::config::Site = f0; let _: *const Option<std::net::IpAddr> = f1; let _: *const u16 = f2; let _: *const Option<camino::Utf8PathBuf> = f3; let _: *const Option<e2d::config::KeyPair> = f4; }
        }
    } }
    { fn traits() where e2d::config::ClientAccess: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::Cluster) {
        match *value {
            e2d::config::Cluster { .. } => {}
        }
    } }
    { fn traits() where e2d::config::Cluster: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: e2d::config::value::Size, a1: Vec<e2d::config::address::Seed>) { let _: Option<e2d::config::Cluster> = <e2d::config::Cluster>::new(a0, a1); } }
    { fn call(a0: &e2d::config::Cluster) { let _: Option<&e2d::config::discovery::Discovery> = <e2d::config::Cluster>::discovery(a0); } }
    { fn call(a0: &e2d::config::Cluster) { let _: e2d::config::value::Size = <e2d::config::Cluster>::size(a0); } }
    { fn call(a0: &e2d::config::Cluster) { let _: &[e2d::config::address::Seed] = <e2d::config::Cluster>::seeds(a0); } }
    { fn shape(value: &e2d::config::Config) {
        match *value {
            e2d::config::Config { site: ref f0, label: ref f1, cluster: ref f2, network: ref f3, health: ref f4, etcd: ref f5, snapshots: ref f6, log: ref f7 } => { let _: *const e2d::config::Site = f0; let _: *const Option<e2d::config::value::Label> = f1; let _: *const e2d::config::Cluster = f2; let _: *const e2d::config::Network = f3; let _: *const e2d::config::Health = f4; let _: *const e2d::config::Etcd = f5; let _: *const e2d::config::Snapshots = f6; let _: *const e2d::config::Log = f7; }
        }
    } }
    { fn traits() where e2d::config::Config: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::ConfigError) {
        let _: *const e2d::config::Problem = value;
        match *value {
            e2d::config::ConfigError::BadValue { key: ref f0, origin: ref f1, shown: ref f2, reason: ref f3, hint: ref f4 } => { let _: *const &'static e2d::config::key::Decl = f0; let _: *const e2d::config::Origin = f1; let _: *const String = f2; let _: *const String = f3; let _: *const String = f4; }
            e2d::config::ConfigError::Unsupported { key: ref f0, origin: ref f1, shown: ref f2, reason: ref f3, hint: ref f4 } => { let _: *const &'static e2d::config::key::Decl = f0; let _: *const e2d::config::Origin = f1; let _: *const String = f2; let _: *const String = f3; let _: *const String = f4; }
            e2d::config::ConfigError::Conflict { key: ref f0, first: ref f1, second: ref f2 } => { let _: *const &'static e2d::config::key::Decl = f0; let _: *const e2d::config::Origin = f1; let _: *const e2d::config::Origin = f2; }
            e2d::config::ConfigError::UnknownKey { name: ref f0, origin: ref f1, hint: ref f2 } => { let _: *const String = f0; let _: *const e2d::config::Origin = f1; let _: *const String = f2; }
            e2d::config::ConfigError::FileUnreadable { path: ref f0, source: ref f1 } => { let _: *const std::path::PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d::config::ConfigError::FileTooLarge { path: ref f0, limit_bytes: ref f1 } => { let _: *const std::path::PathBuf = f0; let _: *const u64 = f1; }
            e2d::config::ConfigError::FileMalformed { origin: ref f0, reason: ref f1 } => { let _: *const e2d::config::Origin = f0; let _: *const String = f1; }
            e2d::config::ConfigError::BeyondLoopback { key: ref f0, origin: ref f1, address: ref f2 } => { let _: *const &'static e2d::config::key::Decl = f0; let _: *const e2d::config::Origin = f1; let _: *const String = f2; }
            e2d::config::ConfigError::IncompleteKeys { given: ref f0, missing: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
            e2d::config::ConfigError::HalfKey { given: ref f0, missing: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
            e2d::config::ConfigError::NoArchiveKey { origin: ref f0 } => { let _: *const e2d::config::Origin = f0; }
            e2d::config::ConfigError::NoPeers { size: ref f0, origin: ref f1 } => { let _: *const usize = f0; let _: *const e2d::config::Origin = f1; }
            e2d::config::ConfigError::SameAddress { first: ref f0, second: ref f1, address: ref f2 } => { let _: *const &'static e2d::config::key::Decl = f0; let _: *const &'static e2d::config::key::Decl = f1; let _: *const String = f2; }
            e2d::config::ConfigError::ElectionTooShort { election_ms: ref f0, heartbeat_ms: ref f1 } => { let _: *const u64 = f0; let _: *const u64 = f1; }
            e2d::config::ConfigError::EtcdArgs(ref f0) => { let _: *const e2d_etcd::launch::ExtraError = f0; }
            e2d::config::ConfigError::NoHost(ref f0) => { let _: *const e2d::config::RouteError = f0; }
        }
    } }
    { fn traits() where e2d::config::ConfigError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &'static e2d::config::key::Decl, a1: e2d::config::Origin, a2: &str, a3: e2d::config::ValueError) { let _: e2d::config::ConfigError = <e2d::config::ConfigError>::of(a0, a1, a2, a3); } }
    { fn call(a0: &e2d::config::ConfigError) { let _: String = <e2d::config::ConfigError>::hint(a0); } }
    { fn call(a0: &e2d::config::ConfigError) { let _: bool = <e2d::config::ConfigError>::is_transient(a0); } }
    { fn call(a0: &e2d::config::ConfigError) { let _: bool = <e2d::config::ConfigError>::may_pass(a0); } }
    { fn shape(value: &e2d::config::ConfigFile) {
        match *value {
            e2d::config::ConfigFile { .. } => {}
        }
    } }
    { fn traits() where e2d::config::ConfigFile: Clone + Send + Sync + Unpin {} }
    { fn call(a0: (impl std::convert::Into<std::path::PathBuf>), a1: (impl std::convert::Into<String>)) { let _: e2d::config::ConfigFile = <e2d::config::ConfigFile>::new(a0, a1); } }
    { fn call(a0: &std::path::Path) { let _: Result<e2d::config::ConfigFile, e2d::config::ConfigError> = <e2d::config::ConfigFile>::read(a0); } }
    { fn shape(value: &e2d::config::DraftConfig) {
        let _: *const e2d::config::Draft = value;
        match *value {
            e2d::config::DraftConfig { .. } => {}
        }
    } }
    { fn traits() where e2d::config::DraftConfig: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: e2d::config::DraftConfig, a1: (impl std::ops::FnOnce() -> Result<std::net::IpAddr, e2d::config::RouteError>)) { let _: Result<e2d::config::Config, e2d::config::InvalidConfigError> = <e2d::config::DraftConfig>::resolve_host(a0, a1); } }
    { fn call(a0: &e2d::config::DraftConfig) { let _: e2d::config::Log = <e2d::config::DraftConfig>::log(a0); } }
    { fn call(a0: &e2d::config::DraftConfig) { let _: &[e2d::config::Warning] = <e2d::config::DraftConfig>::warnings(a0); } }
    { fn call(a0: e2d::config::DraftConfig, a1: (impl std::ops::FnOnce() -> Result<std::net::IpAddr, e2d::config::RouteError>)) { let _: Result<e2d::config::Config, e2d::config::InvalidConfigError> = <e2d::config::DraftConfig>::settle(a0, a1); } }
    { fn shape(value: &e2d::config::Encryption) {
        match *value {
            e2d::config::Encryption::Off => {}
            e2d::config::Encryption::On => {}
            e2d::config::Encryption::By(ref f0) => { let _: *const e2d::config::KeyKind = f0; }
        }
    } }
    { fn traits() where e2d::config::Encryption: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::config::Etcd) {
        match *value {
            e2d::config::Etcd { quota_bytes: ref f0, heartbeat: ref f1, election: ref f2, compaction: ref f3, defrag_gain_bytes: ref f4, extra: ref f5 } => { let _: *const u64 = f0; let _: *const Option<std::time::Duration> = f1; let _: *const Option<std::time::Duration> = f2; let _: *const e2d_etcd::launch::Compaction = f3; let _: *const u64 = f4; let _: *const e2d_etcd::launch::Extra = f5; }
        }
    } }
    { fn traits() where e2d::config::Etcd: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::EtcdAuth) {
        match *value {
            e2d::config::EtcdAuth { user: ref f0, password_files: ref f1, certificate: ref f2 } => { let _: *const String = f0; let _: *const Vec<camino::Utf8PathBuf> = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where e2d::config::EtcdAuth: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d::config::EtcdAuth) { let _: bool = <e2d::config::EtcdAuth>::is_configured(a0); } }
    { fn shape(value: &e2d::config::GossipKeys) {
        match *value {
            e2d::config::GossipKeys { seal: ref f0, open: ref f1 } => { let _: *const e2d_pki::gossip::SecretSource = f0; let _: *const Option<e2d_pki::gossip::SecretSource> = f1; }
        }
    } }
    { fn traits() where e2d::config::GossipKeys: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::Health) {
        match *value {
            e2d::config::Health { check_interval: ref f0, replace_after: ref f1, recovers: ref f2, cloud_program: ref f3, hooks: ref f4, drain_wait_file: ref f5, resumes: ref f6, imports: ref f7, follows: ref f8 } => { let _: *const std::time::Duration = f0; let _: *const std::time::Duration = f1; let _: *const bool = f2; let _: *const Option<camino::Utf8PathBuf> = f3; let _: *const e2d::config::discovery::Hooks = f4; let _: *const Option<camino::Utf8PathBuf> = f5; let _: *const bool = f6; let _: *const bool = f7; let _: *const Option<e2d_core::base::id::LineageId> = f8; }
        }
    } }
    { fn traits() where e2d::config::Health: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::InvalidConfigError) {
        let _: *const e2d::config::Refused = value;
        match *value {
            e2d::config::InvalidConfigError { problems: ref f0 } => { let _: *const Vec<e2d::config::ConfigError> = f0; }
        }
    } }
    { fn traits() where e2d::config::InvalidConfigError: Send + Sync + Unpin + std::convert::From<e2d::config::ConfigError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d::config::InvalidConfigError) { let _: bool = <e2d::config::InvalidConfigError>::is_transient(a0); } }
    { fn call(a0: &e2d::config::InvalidConfigError) { let _: bool = <e2d::config::InvalidConfigError>::may_pass(a0); } }
    { fn shape(value: &e2d::config::KeyKind) {
        match *value {
            e2d::config::KeyKind::File => {}
            e2d::config::KeyKind::Passphrase => {}
            e2d::config::KeyKind::Kms => {}
        }
    } }
    { fn traits() where e2d::config::KeyKind: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::config::KeyPair) {
        match *value {
            e2d::config::KeyPair { cert: ref f0, key: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; }
        }
    } }
    { fn traits() where e2d::config::KeyPair: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::Keys) {
        match *value {
            e2d::config::Keys { ca_cert: ref f0, ca_key: ref f1, server: ref f2, peer: ref f3, gossip: ref f4 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const Option<camino::Utf8PathBuf> = f1; let _: *const e2d::config::KeyPair = f2; let _: *const e2d::config::KeyPair = f3; let _: *const e2d::config::GossipKeys = f4; }
        }
    } }
    { fn traits() where e2d::config::Keys: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::Log) {
        match *value {
            e2d::config::Log { format: ref f0, level: ref f1 } => { let _: *const Option<e2d::config::value::LogFormat> = f0; let _: *const e2d::config::value::LogLevel = f1; }
        }
    } }
    { fn traits() where e2d::config::Log: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { let _: u64 = e2d::config::MAX_SIZE_BYTES; }
    { fn shape(value: &e2d::config::MetricsTransport) {
        match *value {
            e2d::config::MetricsTransport::Plain => {}
            e2d::config::MetricsTransport::MutualTls => {}
        }
    } }
    { fn traits() where e2d::config::MetricsTransport: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::config::Network) {
        match *value {
            e2d::config::Network { .. } => {}
        }
    } }
    { fn traits() where e2d::config::Network: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::config::Network) { let _: std::net::IpAddr = <e2d::config::Network>::host(a0); } }
    { fn call(a0: &e2d::config::Network) { let _: std::net::SocketAddr = <e2d::config::Network>::client(a0); } }
    { fn call(a0: &e2d::config::Network) { let _: Vec<std::net::SocketAddr> = <e2d::config::Network>::client_listen(a0); } }
    { fn call(a0: &e2d::config::Network) { let _: std::net::SocketAddr = <e2d::config::Network>::peer(a0); } }
    { fn call(a0: &e2d::config::Network) { let _: std::net::SocketAddr = <e2d::config::Network>::gossip(a0); } }
    { fn call(a0: &e2d::config::Network) { let _: std::net::SocketAddr = <e2d::config::Network>::admin(a0); } }
    { fn call(a0: &e2d::config::Network) { let _: std::net::SocketAddr = <e2d::config::Network>::metrics(a0); } }
    { fn call(a0: &e2d::config::Network) { let _: e2d::config::MetricsTransport = <e2d::config::Network>::metrics_transport(a0); } }
    { fn call(a0: &e2d::config::Network) { let _: &e2d::config::Security = <e2d::config::Network>::security(a0); } }
    { fn shape(value: &e2d::config::Origin) {
        match *value {
            e2d::config::Origin::Flag(ref f0) => { let _: *const String = f0; }
            e2d::config::Origin::Variable(ref f0) => { let _: *const String = f0; }
            e2d::config::Origin::File(ref f0, ref f1) => { let _: *const std::path::PathBuf = f0; let _: *const usize = f1; }
            e2d::config::Origin::Default => {}
        }
    } }
    { fn traits() where e2d::config::Origin: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d::config::RawConfig) {
        let _: *const e2d::config::Given = value;
        match *value {
            e2d::config::RawConfig { .. } => {}
        }
    } }
    { fn traits() where e2d::config::RawConfig: Clone + Send + Sync + Unpin + std::default::Default {} }
    { fn call(a0: (impl std::iter::IntoIterator<Item = (String, std::ffi::OsString)>), a1: (impl std::iter::IntoIterator<Item = (std::ffi::OsString, std::ffi::OsString)>)) { let _: e2d::config::RawConfig = <e2d::config::RawConfig>::new(a0, a1); } }
    { fn call(a0: e2d::config::RawConfig, a1: e2d::config::ConfigFile) { let _: e2d::config::RawConfig = <e2d::config::RawConfig>::with_file(a0, a1); } }
    { fn call(a0: e2d::config::RawConfig) { let _: Result<e2d::config::RawConfig, e2d::config::ConfigError> = <e2d::config::RawConfig>::read_file(a0); } }
    { fn shape(value: &e2d::config::RouteError) {
        match *value {
            e2d::config::RouteError::NoRoute(ref f0) => { let _: *const std::io::Error = f0; }
            e2d::config::RouteError::Unreachable(ref f0) => { let _: *const std::net::IpAddr = f0; }
        }
    } }
    { fn traits() where e2d::config::RouteError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d::config::Security) {
        match *value {
            e2d::config::Security::Loopback => {}
            e2d::config::Security::Insecure => {}
            e2d::config::Security::Keys(ref f0) => { let _: *const Box<e2d::config::Keys> = f0; }
        }
    } }
    { fn traits() where e2d::config::Security: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::config::Security) { let _: Option<&e2d::config::Keys> = <e2d::config::Security>::keys(a0); } }
    { fn shape(value: &e2d::config::Site) {
        match *value {
            e2d::config::Site { data_dir: ref f0, data_disk: ref f1, store: ref f2, aws: ref f3, sse: ref f4, archive_keys: ref f5, ca_key: ref f6, keep: ref f7, etcd_bin_dir: ref f8, etcd_auth: ref f9, etcd_versions_dir: ref f10 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const Option<camino::Utf8PathBuf> = f1; let _: *const e2d::config::store::StoreUrl = f2; let _: *const e2d_aws::AwsOptions = f3; let _: *const Option<e2d_aws::Sse> = f4; let _: *const e2d::config::BackupKeys = f5; let _: *const Option<camino::Utf8PathBuf> = f6; let _: *const e2d_core::protocol::retention::Rules = f7; let _: *const Option<camino::Utf8PathBuf> = f8; let _: *const e2d::config::EtcdAuth = f9; let _: *const camino::Utf8PathBuf = f10; }
        }
    } }
    { fn traits() where e2d::config::Site: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d::config::Site) { let _: camino::Utf8PathBuf = <e2d::config::Site>::socket(a0); } }
    { fn shape(value: &e2d::config::Snapshots) {
        match *value {
            e2d::config::Snapshots { interval: ref f0, drill_interval: ref f1, delta_interval: ref f2, delta_bytes: ref f3, lifecycle: ref f4 } => { let _: *const std::time::Duration = f0; let _: *const std::time::Duration = f1; let _: *const std::time::Duration = f2; let _: *const usize = f3; let _: *const e2d_backup::store::RuleMode = f4; }
        }
    } }
    { fn traits() where e2d::config::Snapshots: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::config::ValueError) {
        let _: *const e2d::config::Fault = value;
        match *value {
            e2d::config::ValueError { reason: ref f0, hint: ref f1, unsupported: ref f2 } => { let _: *const String = f0; let _: *const Option<String> = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where e2d::config::ValueError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: (impl std::convert::Into<String>)) { let _: e2d::config::ValueError = <e2d::config::ValueError>::new(a0); } }
    { fn call(a0: (impl std::convert::Into<String>), a1: (impl std::convert::Into<String>)) { let _: e2d::config::ValueError = <e2d::config::ValueError>::with_hint(a0, a1); } }
    { fn call(a0: (impl std::convert::Into<String>)) { let _: e2d::config::ValueError = <e2d::config::ValueError>::unsupported(a0); } }
    { fn shape(value: &e2d::config::Warning) {
        match *value {
            e2d::config::Warning { message: ref f0, hint: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where e2d::config::Warning: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::address::Listen) {
        match *value {
            e2d::config::address::Listen { ip: ref f0, port: ref f1 } => { let _: *const Option<std::net::IpAddr> = f0; let _: *const u16 = f1; }
        }
    } }
    { fn traits() where e2d::config::address::Listen: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d::config::address::Listen, a1: std::net::IpAddr) { let _: std::net::SocketAddr = <e2d::config::address::Listen>::resolve(a0, a1); } }
    { fn call(a0: e2d::config::address::Listen, a1: std::net::IpAddr) { let _: std::net::SocketAddr = <e2d::config::address::Listen>::on(a0, a1); } }
    { fn shape(value: &e2d::config::address::Seed) {
        match *value {
            e2d::config::address::Seed { host: ref f0, port: ref f1 } => { let _: *const e2d::config::address::SeedHost = f0; let _: *const u16 = f1; }
        }
    } }
    { fn traits() where e2d::config::address::Seed: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d::config::address::SeedHost) {
        match *value {
            e2d::config::address::SeedHost::Ip(ref f0) => { let _: *const std::net::IpAddr = f0; }
            e2d::config::address::SeedHost::Name(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d::config::address::SeedHost: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug {} }
    { fn call(a0: &str) { let _: Result<std::net::IpAddr, e2d::config::ValueError> = e2d::config::address::host(a0); } }
    { fn call(a0: &str, a1: u16) { let _: Result<e2d::config::address::Listen, e2d::config::ValueError> = e2d::config::address::listen(a0, a1); } }
    { fn call(a0: &str, a1: u16) { let _: Result<e2d::config::address::Seed, e2d::config::ValueError> = e2d::config::address::seed(a0, a1); } }
    { fn call(a0: std::ops::RangeInclusive<u64>, a1: &str) { let _: Result<u64, e2d::config::ValueError> = e2d::config::bytes::within(a0, a1); } }
    { fn call(a0: &e2d::config::RawConfig) { let _: Result<e2d::config::ClientAccess, e2d::config::InvalidConfigError> = e2d::config::client_access(a0); } }
    { fn call() { let _: Result<std::net::IpAddr, e2d::config::RouteError> = e2d::config::default_route_address(); } }
    { fn shape(value: &e2d::config::discovery::Discovery) {
        match *value {
            e2d::config::discovery::Discovery::OwnGroup => {}
            e2d::config::discovery::Discovery::Groups(ref f0) => { let _: *const Vec<String> = f0; }
            e2d::config::discovery::Discovery::Tags(ref f0) => { let _: *const Vec<(String, String)> = f0; }
        }
    } }
    { fn traits() where e2d::config::discovery::Discovery: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::config::discovery::Hooks) {
        match *value {
            e2d::config::discovery::Hooks::Auto => {}
            e2d::config::discovery::Hooks::None => {}
            e2d::config::discovery::Hooks::Named(ref f0) => { let _: *const Vec<String> = f0; }
        }
    } }
    { fn traits() where e2d::config::discovery::Hooks: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d::config::discovery::Hooks, a1: &str) { let _: bool = <e2d::config::discovery::Hooks>::includes(a0, a1); } }
    { fn call(a0: &str) { let _: Result<e2d::config::discovery::Hooks, e2d::config::ValueError> = e2d::config::discovery::hooks(a0); } }
    { fn call(a0: &str) { let _: Result<e2d::config::discovery::Discovery, e2d::config::ValueError> = e2d::config::discovery::parse(a0); } }
    { let _: std::time::Duration = e2d::config::duration::MAX_DURATION; }
    { fn call(a0: std::time::Duration, a1: &str) { let _: Result<std::time::Duration, e2d::config::ValueError> = e2d::config::duration::at_least(a0, a1); } }
    { fn call(a0: &str) { let _: Result<std::time::Duration, e2d::config::ValueError> = e2d::config::duration::parse(a0); } }
    { fn call(a0: &e2d::config::DraftConfig, a1: &str, a2: &[String]) { let _: Option<_> = e2d::config::iam::policy(a0, a1, a2); } }
    { fn shape(value: &e2d::config::key::Decl) {
        match *value {
            e2d::config::key::Decl { name: ref f0, short: ref f1, old_names: ref f2, value_name: ref f3, shape: ref f4, places: ref f5, default: ref f6, old_default: ref f7, section: ref f8, help: ref f9, detail: ref f10, allowed: ref f11, example: ref f12, effect: ref f13, secret: ref f14 } => { let _: *const &'static str = f0; let _: *const Option<char> = f1; let _: *const &'static [&'static str] = f2; let _: *const &'static str = f3; let _: *const e2d::config::key::Shape = f4; let _: *const e2d::config::key::Sources = f5; let _: *const e2d::config::key::Default = f6; let _: *const Option<&'static str> = f7; let _: *const e2d::config::key::Section = f8; let _: *const &'static str = f9; let _: *const &'static str = f10; let _: *const &'static str = f11; let _: *const &'static str = f12; let _: *const e2d::config::key::Support = f13; let _: *const bool = f14; }
        }
    } }
    { fn traits() where e2d::config::key::Decl: Clone + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d::config::key::Section, a1: &'static str, a2: &'static str, a3: &'static str) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::new(a0, a1, a2, a3); } }
    { fn call(a0: e2d::config::key::Decl, a1: char) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::short(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl, a1: &'static [&'static str]) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::old_names(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl, a1: e2d::config::key::Shape) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::shape(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl, a1: e2d::config::key::Sources) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::sources(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl, a1: &'static str) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::default(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl, a1: &'static str) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::derived_default(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl, a1: &'static str) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::old_default(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl, a1: &'static str) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::detail(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl, a1: &'static str, a2: &'static str) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::allowed(a0, a1, a2); } }
    { fn call(a0: e2d::config::key::Decl, a1: e2d::config::key::Support) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::effect(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::secret(a0); } }
    { fn call<T>(a0: e2d::config::key::Decl, a1: fn(&str) -> Result<T, e2d::config::ValueError>) { let _: e2d::config::key::Key<T> = <e2d::config::key::Decl>::parse_with::<T>(a0, a1); } }
    { fn call(a0: &e2d::config::key::Decl) { let _: _ = <e2d::config::key::Decl>::flags(a0); } }
    { fn call(a0: &e2d::config::key::Decl) { let _: _ = <e2d::config::key::Decl>::variables(a0); } }
    { fn call(a0: &e2d::config::key::Decl) { let _: bool = <e2d::config::key::Decl>::is_switch(a0); } }
    { fn call(a0: &e2d::config::key::Decl) { let _: bool = <e2d::config::key::Decl>::is_list(a0); } }
    { fn call(a0: &e2d::config::key::Decl, a1: &str) { let _: String = <e2d::config::key::Decl>::file_line(a0, a1); } }
    { fn call(a0: &e2d::config::key::Decl) { let _: String = <e2d::config::key::Decl>::long_help(a0); } }
    { fn call(a0: e2d::config::key::Decl, a1: e2d::config::key::Sources) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::places(a0, a1); } }
    { fn call(a0: e2d::config::key::Decl, a1: &'static str) { let _: e2d::config::key::Decl = <e2d::config::key::Decl>::found(a0, a1); } }
    { fn call<T>(a0: e2d::config::key::Decl, a1: fn(&str) -> Result<T, e2d::config::ValueError>) { let _: e2d::config::key::Key<T> = <e2d::config::key::Decl>::read_by::<T>(a0, a1); } }
    { fn shape(value: &e2d::config::key::Default) {
        match *value {
            e2d::config::key::Default::Text(ref f0) => { let _: *const &'static str = f0; }
            e2d::config::key::Default::Found(ref f0) => { let _: *const &'static str = f0; }
            e2d::config::key::Default::None => {}
        }
    } }
    { fn traits() where e2d::config::key::Default: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d::config::key::Default) { let _: &'static str = <e2d::config::key::Default>::display_text(a0); } }
    { fn call(a0: e2d::config::key::Default) { let _: &'static str = <e2d::config::key::Default>::shown(a0); } }
    { fn shape<T>(value: &e2d::config::key::Key<T>) {
        match *value {
            e2d::config::key::Key { decl: ref f0, parse: ref f1 } => { let _: *const e2d::config::key::Decl = f0; let _: *const fn(&str) -> Result<T, e2d::config::ValueError> = f1; }
        }
    } }
    { fn shape(value: &e2d::config::key::Section) {
        match *value {
            e2d::config::key::Section::Node => {}
            e2d::config::key::Section::Cluster => {}
            e2d::config::key::Section::Network => {}
            e2d::config::key::Section::Security => {}
            e2d::config::key::Section::Etcd => {}
            e2d::config::key::Section::Snapshots => {}
            e2d::config::key::Section::Refused => {}
            e2d::config::key::Section::Log => {}
        }
    } }
    { fn traits() where e2d::config::key::Section: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { let _: [e2d::config::key::Section; 8] = <e2d::config::key::Section>::ALL; }
    { fn call(a0: e2d::config::key::Section) { let _: &'static str = <e2d::config::key::Section>::title(a0); } }
    { fn shape(value: &e2d::config::key::Shape) {
        match *value {
            e2d::config::key::Shape::Switch => {}
            e2d::config::key::Shape::One => {}
            e2d::config::key::Shape::Commas => {}
            e2d::config::key::Shape::Words => {}
        }
    } }
    { fn traits() where e2d::config::key::Shape: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::config::key::Sources) {
        let _: *const e2d::config::key::Places = value;
        match *value {
            e2d::config::key::Sources::All => {}
            e2d::config::key::Sources::NotFile => {}
            e2d::config::key::Sources::FlagOnly => {}
        }
    } }
    { fn traits() where e2d::config::key::Sources: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::config::key::Support) {
        let _: *const e2d::config::key::Effect = value;
        match *value {
            e2d::config::key::Support::Works => {}
            e2d::config::key::Support::Later(ref f0) => { let _: *const &'static str = f0; }
            e2d::config::key::Support::Gone(ref f0) => { let _: *const &'static str = f0; }
        }
    } }
    { fn traits() where e2d::config::key::Support: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { let _: e2d::config::key::Key<e2d::config::address::Listen> = e2d::config::keys::ADMIN_ADDR; }
    { let _: e2d::config::key::Key<String> = e2d::config::keys::ADVERTISE_HOST; }
    { let _: e2d::config::key::Key<String> = e2d::config::keys::AWS_ACCESS_KEY; }
    { let _: e2d::config::key::Key<String> = e2d::config::keys::AWS_ROLE_SESSION_NAME; }
    { let _: e2d::config::key::Key<_> = e2d::config::keys::AWS_SECRET_KEY; }
    { let _: e2d::config::key::Key<e2d::config::address::Seed> = e2d::config::keys::BOOTSTRAP_ADDRS; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::CA_CERT; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::CA_KEY; }
    { let _: e2d::config::key::Key<e2d::config::address::Listen> = e2d::config::keys::CLIENT_ADDR; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::CLOUD_PROGRAM; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::CONFIG; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::DATA_DIR; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::DATA_DISK; }
    { let _: e2d::config::key::Key<std::time::Duration> = e2d::config::keys::DELTA_INTERVAL; }
    { let _: e2d::config::key::Key<u64> = e2d::config::keys::DELTA_SIZE; }
    { let _: e2d::config::key::Key<e2d::config::discovery::Discovery> = e2d::config::keys::DISCOVERY; }
    { let _: e2d::config::key::Key<()> = e2d::config::keys::DO_ACCESS_TOKEN; }
    { let _: e2d::config::key::Key<()> = e2d::config::keys::DO_SPACES_KEY; }
    { let _: e2d::config::key::Key<()> = e2d::config::keys::DO_SPACES_SECRET; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::DRAIN_WAIT_FILE; }
    { let _: e2d::config::key::Key<std::time::Duration> = e2d::config::keys::DRILL_INTERVAL; }
    { let _: e2d::config::key::Key<String> = e2d::config::keys::ETCD_ARG; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::ETCD_BIN_DIR; }
    { let _: e2d::config::key::Key<bool> = e2d::config::keys::ETCD_CERT_AUTH; }
    { let _: e2d::config::key::Key<e2d_etcd::launch::Compaction> = e2d::config::keys::ETCD_COMPACTION; }
    { let _: e2d::config::key::Key<u64> = e2d::config::keys::ETCD_DEFRAG; }
    { let _: e2d::config::key::Key<std::time::Duration> = e2d::config::keys::ETCD_ELECTION_MS; }
    { let _: e2d::config::key::Key<std::time::Duration> = e2d::config::keys::ETCD_HEARTBEAT_MS; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::ETCD_PASSWORD_FILE; }
    { let _: e2d::config::key::Key<u64> = e2d::config::keys::ETCD_QUOTA_BYTES; }
    { let _: e2d::config::key::Key<String> = e2d::config::keys::ETCD_USER; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::ETCD_VERSIONS_DIR; }
    { let _: e2d::config::key::Key<e2d::config::address::Listen> = e2d::config::keys::GOSSIP_ADDR; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::GOSSIP_KEY_FILE; }
    { let _: e2d::config::key::Key<String> = e2d::config::keys::GOSSIP_POOL; }
    { let _: u16 = e2d::config::keys::GOSSIP_PORT; }
    { let _: e2d::config::key::Key<std::time::Duration> = e2d::config::keys::HEALTH_CHECK_INTERVAL; }
    { let _: e2d::config::key::Key<std::time::Duration> = e2d::config::keys::HEALTH_CHECK_TIMEOUT; }
    { let _: e2d::config::key::Key<std::net::IpAddr> = e2d::config::keys::HOST; }
    { let _: e2d::config::key::Key<bool> = e2d::config::keys::IMPORT; }
    { let _: e2d::config::key::Key<bool> = e2d::config::keys::INSECURE; }
    { let _: e2d::config::key::Key<e2d::config::discovery::Hooks> = e2d::config::keys::LIFECYCLE_HOOKS; }
    { let _: e2d::config::key::Key<e2d_core::base::id::LineageId> = e2d::config::keys::LINEAGE; }
    { let _: e2d::config::key::Key<e2d::config::value::LogFormat> = e2d::config::keys::LOG_FORMAT; }
    { let _: e2d::config::key::Key<e2d::config::value::LogLevel> = e2d::config::keys::LOG_LEVEL; }
    { let _: e2d::config::key::Key<e2d::config::address::Listen> = e2d::config::keys::METRICS_ADDR; }
    { let _: e2d::config::key::Key<e2d::config::value::Label> = e2d::config::keys::NAME; }
    { let _: e2d::config::key::Key<e2d::config::address::Listen> = e2d::config::keys::PEER_ADDR; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::PEER_CERT; }
    { let _: e2d::config::key::Key<()> = e2d::config::keys::PEER_DISCOVERY; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::PEER_KEY; }
    { let _: e2d::config::key::Key<e2d::config::address::Listen> = e2d::config::keys::PROBE_ADDR; }
    { let _: e2d::config::key::Key<bool> = e2d::config::keys::QUORUM_LOSS_POLICY; }
    { let _: e2d::config::key::Key<e2d::config::value::Size> = e2d::config::keys::REQUIRED_CLUSTER_SIZE; }
    { let _: e2d::config::key::Key<bool> = e2d::config::keys::RESTORE_ALLOW_AUTH_ROLLBACK; }
    { let _: e2d::config::key::Key<jiff::Timestamp> = e2d::config::keys::RESTORE_AT; }
    { let _: e2d::config::key::Key<e2d::config::store::StoreUrl> = e2d::config::keys::RESTORE_FROM; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::RESTORE_FROM_KEY_FILE; }
    { let _: e2d::config::key::Key<e2d_aws::KmsArn> = e2d::config::keys::RESTORE_FROM_KMS_KEY; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::RESTORE_FROM_PASSPHRASE_FILE; }
    { let _: e2d::config::key::Key<String> = e2d::config::keys::RESTORE_FROM_PROFILE; }
    { let _: e2d::config::key::Key<e2d_core::base::id::Revision> = e2d::config::keys::RESTORE_REVISION; }
    { let _: e2d::config::key::Key<bool> = e2d::config::keys::RESUME; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::SERVER_CERT; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::SERVER_KEY; }
    { let _: e2d::config::key::Key<()> = e2d::config::keys::SNAPSHOT_COMPRESSION; }
    { let _: e2d::config::key::Key<e2d::config::Encryption> = e2d::config::keys::SNAPSHOT_ENCRYPTION; }
    { let _: e2d::config::key::Key<std::time::Duration> = e2d::config::keys::SNAPSHOT_INTERVAL; }
    { let _: e2d::config::key::Key<e2d_core::protocol::retention::Rules> = e2d::config::keys::SNAPSHOT_KEEP; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::SNAPSHOT_KEY_FILE; }
    { let _: e2d::config::key::Key<e2d_aws::KmsArn> = e2d::config::keys::SNAPSHOT_KMS_KEY; }
    { let _: e2d::config::key::Key<e2d_backup::store::RuleMode> = e2d::config::keys::SNAPSHOT_LIFECYCLE; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::SNAPSHOT_PASSPHRASE_FILE; }
    { let _: e2d::config::key::Key<std::time::Duration> = e2d::config::keys::SNAPSHOT_REPLICA_INTERVAL; }
    { let _: e2d::config::key::Key<e2d_core::protocol::retention::Rules> = e2d::config::keys::SNAPSHOT_REPLICA_KEEP; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::SNAPSHOT_REPLICA_KEY_FILE; }
    { let _: e2d::config::key::Key<e2d_aws::KmsArn> = e2d::config::keys::SNAPSHOT_REPLICA_KMS_KEY; }
    { let _: e2d::config::key::Key<camino::Utf8PathBuf> = e2d::config::keys::SNAPSHOT_REPLICA_PASSPHRASE_FILE; }
    { let _: e2d::config::key::Key<String> = e2d::config::keys::SNAPSHOT_REPLICA_PROFILE; }
    { let _: e2d::config::key::Key<e2d_aws::Sse> = e2d::config::keys::SNAPSHOT_REPLICA_SSE; }
    { let _: e2d::config::key::Key<e2d::config::store::StoreUrl> = e2d::config::keys::SNAPSHOT_REPLICA_URL; }
    { let _: e2d::config::key::Key<std::time::Duration> = e2d::config::keys::SNAPSHOT_RETENTION_TIME; }
    { let _: e2d::config::key::Key<e2d_aws::Sse> = e2d::config::keys::SNAPSHOT_SSE; }
    { let _: e2d::config::key::Key<u64> = e2d::config::keys::SNAPSHOT_UPLOAD_LIMIT; }
    { let _: e2d::config::key::Key<e2d::config::store::StoreUrl> = e2d::config::keys::SNAPSHOT_URL; }
    { let _: &[&e2d::config::key::Key<()>] = e2d::config::keys::UNSUPPORTED; }
    { let _: e2d::config::key::Key<bool> = e2d::config::keys::VERBOSE; }
    { fn call() { let _: _ = e2d::config::keys::all(); } }
    { fn call(a0: &e2d::config::RawConfig) { let _: Result<e2d::config::DraftConfig, e2d::config::InvalidConfigError> = e2d::config::parse(a0); } }
    { fn call() { let _: String = e2d::config::reference::default_file(); } }
    { fn call() { let _: String = e2d::config::reference::page(); } }
    { fn call(a0: &e2d::config::RawConfig) { let _: Result<e2d::config::Site, e2d::config::InvalidConfigError> = e2d::config::site(a0); } }
    { fn shape(value: &e2d::config::store::StoreUrl) {
        match *value {
            e2d::config::store::StoreUrl::None => {}
            e2d::config::store::StoreUrl::Folder(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d::config::store::StoreUrl::Bucket(ref f0) => { let _: *const e2d_aws::Bucket = f0; }
        }
    } }
    { fn traits() where e2d::config::store::StoreUrl: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &str) { let _: Result<e2d::config::store::StoreUrl, e2d::config::ValueError> = e2d::config::store::parse(a0); } }
    { fn shape(value: &e2d::config::value::Label) {
        match *value {
            e2d::config::value::Label { .. } => {}
        }
    } }
    { fn traits() where e2d::config::value::Label: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d::config::value::Label) { let _: &str = <e2d::config::value::Label>::as_str(a0); } }
    { fn shape(value: &e2d::config::value::LogFormat) {
        match *value {
            e2d::config::value::LogFormat::Text => {}
            e2d::config::value::LogFormat::Json => {}
        }
    } }
    { fn traits() where e2d::config::value::LogFormat: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::config::value::LogLevel) {
        match *value {
            e2d::config::value::LogLevel::Error => {}
            e2d::config::value::LogLevel::Warn => {}
            e2d::config::value::LogLevel::Info => {}
            e2d::config::value::LogLevel::Debug => {}
            e2d::config::value::LogLevel::Trace => {}
        }
    } }
    { fn traits() where e2d::config::value::LogLevel: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::config::value::Size) {
        match *value {
            e2d::config::value::Size::One => {}
            e2d::config::value::Size::Three => {}
            e2d::config::value::Size::Five => {}
        }
    } }
    { fn traits() where e2d::config::value::Size: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d::config::value::Size) { let _: usize = <e2d::config::value::Size>::voters(a0); } }
    { fn call(a0: &str) { let _: Result<bool, e2d::config::ValueError> = e2d::config::value::boolean(a0); } }
    { fn call(a0: std::ops::RangeInclusive<u64>, a1: &str) { let _: Result<u64, e2d::config::ValueError> = e2d::config::value::integer(a0, a1); } }
    { fn call(a0: &str) { let _: Result<e2d::config::value::Label, e2d::config::ValueError> = e2d::config::value::label(a0); } }
    { fn call(a0: &str) { let _: Result<e2d::config::value::LogFormat, e2d::config::ValueError> = e2d::config::value::log_format(a0); } }
    { fn call(a0: &str) { let _: Result<e2d::config::value::LogLevel, e2d::config::ValueError> = e2d::config::value::log_level(a0); } }
    { fn call(a0: &str) { let _: Result<camino::Utf8PathBuf, e2d::config::ValueError> = e2d::config::value::path(a0); } }
    { fn call(a0: &str) { let _: Result<e2d::config::value::Size, e2d::config::ValueError> = e2d::config::value::size(a0); } }
    { fn call(a0: &str) { let _: Result<String, e2d::config::ValueError> = e2d::config::value::user(a0); } }
    { fn shape(value: &e2d::http::ListenError) {
        match *value {
            e2d::http::ListenError { address: ref f0, source: ref f1 } => { let _: *const std::net::SocketAddr = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d::http::ListenError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { let _: &[e2d::metrics::Metric] = e2d::metrics::ALL; }
    { fn shape(value: &e2d::metrics::DeltaCoverage) {
        let _: *const e2d::metrics::Covered = value;
        match *value {
            e2d::metrics::DeltaCoverage { through: ref f0, complete_at: ref f1 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const _ = f1; }
        }
    } }
    { fn traits() where e2d::metrics::DeltaCoverage: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::metrics::Kind) {
        match *value {
            e2d::metrics::Kind::Gauge => {}
            e2d::metrics::Kind::Counter => {}
        }
    } }
    { fn traits() where e2d::metrics::Kind: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::metrics::Metric) {
        match *value {
            e2d::metrics::Metric { name: ref f0, kind: ref f1, labels: ref f2, help: ref f3 } => { let _: *const &'static str = f0; let _: *const e2d::metrics::Kind = f1; let _: *const &'static [&'static str] = f2; let _: *const &'static str = f3; }
        }
    } }
    { fn traits() where e2d::metrics::Metric: Clone + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d::metrics::PublishedState) {
        let _: *const e2d::metrics::Picture = value;
        match *value {
            e2d::metrics::PublishedState { at: ref f0, status: ref f1, numbers: ref f2, verdicts: ref f3 } => { let _: *const _ = f0; let _: *const e2d::proto::StatusReply = f1; let _: *const std::sync::Arc<e2d::metrics::Stats> = f2; let _: *const Vec<(&'static str, &'static str)> = f3; }
        }
    } }
    { fn traits() where e2d::metrics::PublishedState: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::metrics::RecordedDrill) {
        let _: *const e2d::metrics::Drilled = value;
        match *value {
            e2d::metrics::RecordedDrill { archive: ref f0, epoch: ref f1, drill: ref f2 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_backup::snapshot::Drill = f2; }
        }
    } }
    { fn traits() where e2d::metrics::RecordedDrill: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d::metrics::Stats) {
        let _: *const e2d::metrics::Numbers = value;
        match *value {
            e2d::metrics::Stats { started: ref f0, wanted: ref f1, acts: ref f2, verdicts: ref f3, store_errors: ref f4, etcd_exits: ref f5, detection: ref f6, replacement: ref f7, verified_at: ref f8, restorable: ref f9, records_changes: ref f10, changes: ref f11, drilled: ref f12, left_out: ref f13, sums_equal: ref f14, sums_different: ref f15, in_doubt: ref f16, full_in: ref f17, defragmentation: ref f18, not_recorded: ref f19, gossip: ref f20 } => { let _: *const jiff::Timestamp = f0; let _: *const usize = f1; let _: *const std::collections::BTreeMap<(e2d_core::action::Kind, bool), u64> = f2; let _: *const std::collections::BTreeMap<(&'static str, &'static str), u64> = f3; let _: *const u64 = f4; let _: *const u64 = f5; let _: *const Option<std::time::Duration> = f6; let _: *const Option<std::time::Duration> = f7; let _: *const Option<jiff::Timestamp> = f8; let _: *const Option<e2d::proto::Restorable> = f9; let _: *const bool = f10; let _: *const Option<e2d::metrics::DeltaCoverage> = f11; let _: *const Option<e2d::metrics::RecordedDrill> = f12; let _: *const u32 = f13; let _: *const u64 = f14; let _: *const u64 = f15; let _: *const std::collections::BTreeSet<e2d_core::base::id::MemberId> = f16; let _: *const Option<std::time::Duration> = f17; let _: *const Option<std::time::Duration> = f18; let _: *const String = f19; let _: *const Option<e2d_gossip::Counters> = f20; }
        }
    } }
    { fn traits() where e2d::metrics::Stats: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call() { let _: String = e2d::metrics::page(); } }
    { fn call(a0: &e2d::metrics::PublishedState, a1: jiff::Timestamp) { let _: String = e2d::metrics::text(a0, a1); } }
    { fn shape(value: &e2d::proto::Certificate) {
        let _: *const e2d::admin::v1::Certificate = value;
        match *value {
            e2d::proto::Certificate { kind: ref f0, path: ref f1, not_after: ref f2, not_after_seconds: ref f3, not_before_seconds: ref f4 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const i64 = f3; let _: *const i64 = f4; }
        }
    } }
    { fn traits() where e2d::proto::Certificate: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::CheckLeaseReply) {
        let _: *const e2d::admin::v1::CheckLeaseReply = value;
        match *value {
            e2d::proto::CheckLeaseReply { alive: ref f0 } => { let _: *const bool = f0; }
        }
    } }
    { fn traits() where e2d::proto::CheckLeaseReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::CheckLeaseRequest) {
        let _: *const e2d::admin::v1::CheckLeaseRequest = value;
        match *value {
            e2d::proto::CheckLeaseRequest { access: ref f0, lease: ref f1 } => { let _: *const Option<e2d::proto::KeyAccess> = f0; let _: *const i64 = f1; }
        }
    } }
    { fn traits() where e2d::proto::CheckLeaseRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::ClientFiles) {
        let _: *const e2d::admin::v1::ClientFiles = value;
        match *value {
            e2d::proto::ClientFiles { authority: ref f0, certificate: ref f1, key: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where e2d::proto::ClientFiles: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Condition) {
        let _: *const e2d::admin::v1::Condition = value;
        match *value {
            e2d::proto::Condition { reason: ref f0, message: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where e2d::proto::Condition: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Database) {
        let _: *const e2d::admin::v1::Database = value;
        match *value {
            e2d::proto::Database { bytes: ref f0, used_bytes: ref f1, quota_bytes: ref f2, full_in_seconds: ref f3 } => { let _: *const u64 = f0; let _: *const u64 = f1; let _: *const u64 = f2; let _: *const Option<u64> = f3; }
        }
    } }
    { fn traits() where e2d::proto::Database: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn call(a0: &e2d::proto::Database) { let _: u64 = <e2d::proto::Database>::full_in_seconds(a0); } }
    { fn shape(value: &e2d::proto::Decision) {
        let _: *const e2d::admin::v1::Decision = value;
        match *value {
            e2d::proto::Decision { at: ref f0, decision: ref f1, act: ref f2, outcome: ref f3, reasons: ref f4 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const Vec<String> = f4; }
        }
    } }
    { fn traits() where e2d::proto::Decision: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::DecisionsReply) {
        let _: *const e2d::admin::v1::DecisionsReply = value;
        match *value {
            e2d::proto::DecisionsReply { decisions: ref f0, truncated: ref f1 } => { let _: *const Vec<e2d::proto::Decision> = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d::proto::DecisionsReply: Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::proto::DecisionsRequest) {
        let _: *const e2d::admin::v1::DecisionsRequest = value;
        match *value {
            e2d::proto::DecisionsRequest { containing: ref f0, last: ref f1 } => { let _: *const Option<String> = f0; let _: *const u32 = f1; }
        }
    } }
    { fn traits() where e2d::proto::DecisionsRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn call(a0: &e2d::proto::DecisionsRequest) { let _: &str = <e2d::proto::DecisionsRequest>::containing(a0); } }
    { fn shape(value: &e2d::proto::DefragmentReply) {
        let _: *const e2d::admin::v1::DefragmentReply = value;
        match *value {
            e2d::proto::DefragmentReply { database_bytes: ref f0, millis: ref f1 } => { let _: *const u64 = f0; let _: *const u64 = f1; }
        }
    } }
    { fn traits() where e2d::proto::DefragmentReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::DefragmentRequest) {
        let _: *const e2d::admin::v1::DefragmentRequest = value;
        match *value {
            e2d::proto::DefragmentRequest { member: ref f0 } => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d::proto::DefragmentRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Drill) {
        let _: *const e2d::admin::v1::Drill = value;
        match *value {
            e2d::proto::Drill { archive: ref f0, revision: ref f1, node: ref f2, age_seconds: ref f3, fault: ref f4, fetch_seconds: ref f5, restore_seconds: ref f6, start_seconds: ref f7 } => { let _: *const String = f0; let _: *const i64 = f1; let _: *const String = f2; let _: *const u64 = f3; let _: *const String = f4; let _: *const Option<f64> = f5; let _: *const Option<f64> = f6; let _: *const Option<f64> = f7; }
        }
    } }
    { fn traits() where e2d::proto::Drill: Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d::proto::Drill) { let _: f64 = <e2d::proto::Drill>::fetch_seconds(a0); } }
    { fn call(a0: &e2d::proto::Drill) { let _: f64 = <e2d::proto::Drill>::restore_seconds(a0); } }
    { fn call(a0: &e2d::proto::Drill) { let _: f64 = <e2d::proto::Drill>::start_seconds(a0); } }
    { fn shape(value: &e2d::proto::EndReply) {
        let _: *const e2d::admin::v1::EndReply = value;
        match *value {
            e2d::proto::EndReply { ordered: ref f0, what: ref f1, seq: ref f2 } => { let _: *const bool = f0; let _: *const String = f1; let _: *const u64 = f2; }
        }
    } }
    { fn traits() where e2d::proto::EndReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::EndRequest) {
        let _: *const e2d::admin::v1::EndRequest = value;
        match *value {
            e2d::proto::EndRequest { will: ref f0, lost: ref f1, archive: ref f2, revision: ref f3, dry_run: ref f4, force: ref f5 } => { let _: *const i32 = f0; let _: *const Vec<String> = f1; let _: *const String = f2; let _: *const i64 = f3; let _: *const bool = f4; let _: *const bool = f5; }
        }
    } }
    { fn traits() where e2d::proto::EndRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn call(a0: &e2d::proto::EndRequest) { let _: e2d::proto::end_request::Will = <e2d::proto::EndRequest>::will(a0); } }
    { fn call(a0: &mut e2d::proto::EndRequest, a1: e2d::proto::end_request::Will) { let _: () = <e2d::proto::EndRequest>::set_will(a0, a1); } }
    { fn shape(value: &e2d::proto::Failure) {
        let _: *const e2d::admin::v1::Failure = value;
        match *value {
            e2d::proto::Failure { act: ref f0, count: ref f1, message: ref f2, reason: ref f3, retrying: ref f4 } => { let _: *const String = f0; let _: *const u32 = f1; let _: *const String = f2; let _: *const String = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d::proto::Failure: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Fix) {
        let _: *const e2d::admin::v1::Fix = value;
        match *value {
            e2d::proto::Fix { reason: ref f0, message: ref f1, command: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where e2d::proto::Fix: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Health) {
        let _: *const e2d::admin::v1::Health = value;
        match *value {
            e2d::proto::Health { state: ref f0, reason: ref f1, message: ref f2, next: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; }
        }
    } }
    { fn traits() where e2d::proto::Health: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Hold) {
        let _: *const e2d::admin::v1::Hold = value;
        match *value {
            e2d::proto::Hold { reason: ref f0, seconds: ref f1 } => { let _: *const String = f0; let _: *const u64 = f1; }
        }
    } }
    { fn traits() where e2d::proto::Hold: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::convert::From<e2d_core::observe::Hold> + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::HoldReply) {
        let _: *const e2d::admin::v1::HoldReply = value;
        match *value {
            e2d::proto::HoldReply { hold: ref f0 } => { let _: *const Option<e2d::proto::Hold> = f0; }
        }
    } }
    { fn traits() where e2d::proto::HoldReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::HoldRequest) {
        let _: *const e2d::admin::v1::HoldRequest = value;
        match *value {
            e2d::proto::HoldRequest { reason: ref f0, seconds: ref f1 } => { let _: *const String = f0; let _: *const u64 = f1; }
        }
    } }
    { fn traits() where e2d::proto::HoldRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::KeyAccess) {
        let _: *const e2d::admin::v1::KeyAccess = value;
        match *value {
            e2d::proto::KeyAccess { cluster: ref f0, user: ref f1, passwords: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const Vec<String> = f2; }
        }
    } }
    { fn traits() where e2d::proto::KeyAccess: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::KeyWrite) {
        let _: *const e2d::admin::v1::KeyWrite = value;
        match *value {
            e2d::proto::KeyWrite { operation: ref f0, key: ref f1, expected_revision: ref f2, value: ref f3, lease: ref f4 } => { let _: *const i32 = f0; let _: *const Vec<u8> = f1; let _: *const i64 = f2; let _: *const Vec<u8> = f3; let _: *const i64 = f4; }
        }
    } }
    { fn traits() where e2d::proto::KeyWrite: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn call(a0: &e2d::proto::KeyWrite) { let _: e2d::proto::key_write::Operation = <e2d::proto::KeyWrite>::operation(a0); } }
    { fn call(a0: &mut e2d::proto::KeyWrite, a1: e2d::proto::key_write::Operation) { let _: () = <e2d::proto::KeyWrite>::set_operation(a0, a1); } }
    { fn shape(value: &e2d::proto::Lineage) {
        let _: *const e2d::admin::v1::Lineage = value;
        match *value {
            e2d::proto::Lineage { id: ref f0, epoch: ref f1, state: ref f2, seq: ref f3, cluster: ref f4, ending: ref f5, archive: ref f6, revision: ref f7 } => { let _: *const String = f0; let _: *const u64 = f1; let _: *const String = f2; let _: *const u64 = f3; let _: *const String = f4; let _: *const String = f5; let _: *const String = f6; let _: *const i64 = f7; }
        }
    } }
    { fn traits() where e2d::proto::Lineage: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Member) {
        let _: *const e2d::admin::v1::Member = value;
        match *value {
            e2d::proto::Member { id: ref f0, name: ref f1, peer_url: ref f2, learner: ref f3, started: ref f4, present: ref f5, in_doubt: ref f6, client_url: ref f7, remembered: ref f8 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const bool = f3; let _: *const bool = f4; let _: *const Option<bool> = f5; let _: *const bool = f6; let _: *const String = f7; let _: *const bool = f8; }
        }
    } }
    { fn traits() where e2d::proto::Member: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn call(a0: &e2d::proto::Member) { let _: bool = <e2d::proto::Member>::present(a0); } }
    { fn shape(value: &e2d::proto::Pause) {
        let _: *const e2d::admin::v1::Pause = value;
        match *value {
            e2d::proto::Pause { requested_by: ref f0, complete: ref f1 } => { let _: *const String = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d::proto::Pause: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Peer) {
        let _: *const e2d::admin::v1::Peer = value;
        match *value {
            e2d::proto::Peer { node: ref f0, address: ref f1, alive: ref f2, name: ref f3, phase: ref f4, etcd: ref f5, client_url: ref f6, term: ref f7, index: ref f8, revision: ref f9, serves: ref f10, leads: ref f11, accepts_relay: ref f12 } => { let _: *const String = f0; let _: *const String = f1; let _: *const bool = f2; let _: *const String = f3; let _: *const String = f4; let _: *const String = f5; let _: *const String = f6; let _: *const u64 = f7; let _: *const u64 = f8; let _: *const i64 = f9; let _: *const Option<bool> = f10; let _: *const bool = f11; let _: *const Option<bool> = f12; }
        }
    } }
    { fn traits() where e2d::proto::Peer: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn call(a0: &e2d::proto::Peer) { let _: bool = <e2d::proto::Peer>::serves(a0); } }
    { fn call(a0: &e2d::proto::Peer) { let _: bool = <e2d::proto::Peer>::accepts_relay(a0); } }
    { fn shape(value: &e2d::proto::ReadKeysReply) {
        let _: *const e2d::admin::v1::ReadKeysReply = value;
        match *value {
            e2d::proto::ReadKeysReply { keys: ref f0, more: ref f1, revision: ref f2 } => { let _: *const Vec<e2d::proto::StoredKey> = f0; let _: *const bool = f1; let _: *const i64 = f2; }
        }
    } }
    { fn traits() where e2d::proto::ReadKeysReply: Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::proto::ReadKeysRequest) {
        let _: *const e2d::admin::v1::ReadKeysRequest = value;
        match *value {
            e2d::proto::ReadKeysRequest { access: ref f0, key: ref f1, range_end: ref f2, revision: ref f3, limit: ref f4 } => { let _: *const Option<e2d::proto::KeyAccess> = f0; let _: *const Vec<u8> = f1; let _: *const Vec<u8> = f2; let _: *const i64 = f3; let _: *const u32 = f4; }
        }
    } }
    { fn traits() where e2d::proto::ReadKeysRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Recovery) {
        let _: *const e2d::admin::v1::Recovery = value;
        match *value {
            e2d::proto::Recovery { lost: ref f0, revision: ref f1 } => { let _: *const Vec<String> = f0; let _: *const Option<i64> = f1; }
        }
    } }
    { fn traits() where e2d::proto::Recovery: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn call(a0: &e2d::proto::Recovery) { let _: i64 = <e2d::proto::Recovery>::revision(a0); } }
    { fn shape(value: &e2d::proto::ReleaseReply) {
        let _: *const e2d::admin::v1::ReleaseReply = value;
        match *value {
            e2d::proto::ReleaseReply { released: ref f0 } => { let _: *const Option<e2d::proto::Hold> = f0; }
        }
    } }
    { fn traits() where e2d::proto::ReleaseReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::ReleaseRequest) {
        let _: *const e2d::admin::v1::ReleaseRequest = value;
        match *value {
            e2d::proto::ReleaseRequest {  } => {}
        }
    } }
    { fn traits() where e2d::proto::ReleaseRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::RemoveMemberReply) {
        let _: *const e2d::admin::v1::RemoveMemberReply = value;
        match *value {
            e2d::proto::RemoveMemberReply { removed: ref f0, because: ref f1 } => { let _: *const bool = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where e2d::proto::RemoveMemberReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::RemoveMemberRequest) {
        let _: *const e2d::admin::v1::RemoveMemberRequest = value;
        match *value {
            e2d::proto::RemoveMemberRequest { member: ref f0, dry_run: ref f1 } => { let _: *const String = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d::proto::RemoveMemberRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Replica) {
        let _: *const e2d::admin::v1::Replica = value;
        match *value {
            e2d::proto::Replica { url: ref f0, lag_seconds: ref f1, epoch: ref f2, revision: ref f3, lineage_seq: ref f4 } => { let _: *const String = f0; let _: *const Option<f64> = f1; let _: *const u64 = f2; let _: *const i64 = f3; let _: *const u64 = f4; }
        }
    } }
    { fn traits() where e2d::proto::Replica: Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d::proto::Replica) { let _: f64 = <e2d::proto::Replica>::lag_seconds(a0); } }
    { fn shape(value: &e2d::proto::ResizeNode) {
        let _: *const e2d::admin::v1::ResizeNode = value;
        match *value {
            e2d::proto::ResizeNode { node: ref f0, name: ref f1, peer_url: ref f2, instance: ref f3, zone: ref f4 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const String = f4; }
        }
    } }
    { fn traits() where e2d::proto::ResizeNode: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::ResizeReply) {
        let _: *const e2d::admin::v1::ResizeReply = value;
        match *value {
            e2d::proto::ResizeReply { changed: ref f0, dry_run: ref f1, seq: ref f2, previous_size: ref f3, size: ref f4, voters: ref f5, spares: ref f6, leaving: ref f7, drained: ref f8 } => { let _: *const bool = f0; let _: *const bool = f1; let _: *const u64 = f2; let _: *const u32 = f3; let _: *const u32 = f4; let _: *const u32 = f5; let _: *const Vec<e2d::proto::ResizeNode> = f6; let _: *const Vec<e2d::proto::ResizeNode> = f7; let _: *const String = f8; }
        }
    } }
    { fn traits() where e2d::proto::ResizeReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::proto::ResizeRequest) {
        let _: *const e2d::admin::v1::ResizeRequest = value;
        match *value {
            e2d::proto::ResizeRequest { dry_run: ref f0, change: ref f1 } => { let _: *const bool = f0; let _: *const Option<e2d::proto::resize_request::Change> = f1; }
        }
    } }
    { fn traits() where e2d::proto::ResizeRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::Restorable) {
        let _: *const e2d::admin::v1::Restorable = value;
        match *value {
            e2d::proto::Restorable { earliest_seconds: ref f0, earliest_revision: ref f1, latest_seconds: ref f2 } => { let _: *const i64 = f0; let _: *const i64 = f1; let _: *const i64 = f2; }
        }
    } }
    { fn traits() where e2d::proto::Restorable: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::SaveSnapshotReply) {
        let _: *const e2d::admin::v1::SaveSnapshotReply = value;
        match *value {
            e2d::proto::SaveSnapshotReply { id: ref f0, name: ref f1, epoch: ref f2, revision: ref f3, keys: ref f4, plain_bytes: ref f5, stored_bytes: ref f6 } => { let _: *const String = f0; let _: *const String = f1; let _: *const u64 = f2; let _: *const i64 = f3; let _: *const u64 = f4; let _: *const u64 = f5; let _: *const u64 = f6; }
        }
    } }
    { fn traits() where e2d::proto::SaveSnapshotReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::SaveSnapshotRequest) {
        let _: *const e2d::admin::v1::SaveSnapshotRequest = value;
        match *value {
            e2d::proto::SaveSnapshotRequest {  } => {}
        }
    } }
    { fn traits() where e2d::proto::SaveSnapshotRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::StatusReply) {
        let _: *const e2d::admin::v1::StatusReply = value;
        match *value {
            e2d::proto::StatusReply { version: ref f0, commit: ref f1, etcd_version: ref f2, node: ref f3, name: ref f4, phase: ref f5, etcd: ref f6, role: ref f7, serves: ref f8, term: ref f9, index: ref f10, revision: ref f11, lineage: ref f12, members: ref f13, peers: ref f14, store: ref f15, acts: ref f16, waits: ref f17, failures: ref f18, stopping: ref f19, hold: ref f20, client_url: ref f21, client_files: ref f22, certificates: ref f23, down: ref f24, data: ref f25, advice: ref f26, age_seconds: ref f27, database: ref f28, degraded: ref f29, instance: ref f30, zone: ref f31, health: ref f32, waiting: ref f33, alarms: ref f34, members_wanted: ref f35, leader: ref f36, fixes: ref f37, recovery: ref f38, pause: ref f39, resize: ref f40, drained: ref f41 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const String = f4; let _: *const String = f5; let _: *const String = f6; let _: *const String = f7; let _: *const bool = f8; let _: *const u64 = f9; let _: *const u64 = f10; let _: *const i64 = f11; let _: *const Option<e2d::proto::Lineage> = f12; let _: *const Vec<e2d::proto::Member> = f13; let _: *const Vec<e2d::proto::Peer> = f14; let _: *const Option<e2d::proto::Store> = f15; let _: *const Vec<String> = f16; let _: *const Vec<String> = f17; let _: *const Vec<e2d::proto::Failure> = f18; let _: *const bool = f19; let _: *const Option<e2d::proto::Hold> = f20; let _: *const String = f21; let _: *const Option<e2d::proto::ClientFiles> = f22; let _: *const Vec<e2d::proto::Certificate> = f23; let _: *const bool = f24; let _: *const String = f25; let _: *const Vec<String> = f26; let _: *const u64 = f27; let _: *const Option<e2d::proto::Database> = f28; let _: *const Vec<e2d::proto::Condition> = f29; let _: *const String = f30; let _: *const String = f31; let _: *const Option<e2d::proto::Health> = f32; let _: *const Vec<e2d::proto::Condition> = f33; let _: *const Vec<String> = f34; let _: *const u32 = f35; let _: *const String = f36; let _: *const Vec<e2d::proto::Fix> = f37; let _: *const Option<e2d::proto::Recovery> = f38; let _: *const Option<e2d::proto::Pause> = f39; let _: *const String = f40; let _: *const Vec<String> = f41; }
        }
    } }
    { fn traits() where e2d::proto::StatusReply: Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::proto::StatusRequest) {
        let _: *const e2d::admin::v1::StatusRequest = value;
        match *value {
            e2d::proto::StatusRequest {  } => {}
        }
    } }
    { fn traits() where e2d::proto::StatusRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::StepDownReply) {
        let _: *const e2d::admin::v1::StepDownReply = value;
        match *value {
            e2d::proto::StepDownReply { moved: ref f0, leader: ref f1, name: ref f2 } => { let _: *const bool = f0; let _: *const String = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where e2d::proto::StepDownReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::StepDownRequest) {
        let _: *const e2d::admin::v1::StepDownRequest = value;
        match *value {
            e2d::proto::StepDownRequest {  } => {}
        }
    } }
    { fn traits() where e2d::proto::StepDownRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::Store) {
        let _: *const e2d::admin::v1::Store = value;
        match *value {
            e2d::proto::Store { url: ref f0, trouble: ref f1, verified: ref f2, archives: ref f3, newest_epoch: ref f4, newest_revision: ref f5, lineage: ref f6, left_out: ref f7, newest_age_seconds: ref f8, reaches_revision: ref f9, lag_revisions: ref f10, lag_seconds: ref f11, drill: ref f12, not_recorded: ref f13, closed: ref f14, reason: ref f15, restorable: ref f16, replica: ref f17 } => { let _: *const String = f0; let _: *const String = f1; let _: *const u32 = f2; let _: *const u32 = f3; let _: *const u64 = f4; let _: *const i64 = f5; let _: *const Option<e2d::proto::Lineage> = f6; let _: *const u32 = f7; let _: *const Option<u64> = f8; let _: *const i64 = f9; let _: *const Option<i64> = f10; let _: *const Option<f64> = f11; let _: *const Option<e2d::proto::Drill> = f12; let _: *const String = f13; let _: *const u32 = f14; let _: *const String = f15; let _: *const Option<e2d::proto::Restorable> = f16; let _: *const Option<e2d::proto::Replica> = f17; }
        }
    } }
    { fn traits() where e2d::proto::Store: Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d::proto::Store) { let _: u64 = <e2d::proto::Store>::newest_age_seconds(a0); } }
    { fn call(a0: &e2d::proto::Store) { let _: i64 = <e2d::proto::Store>::lag_revisions(a0); } }
    { fn call(a0: &e2d::proto::Store) { let _: f64 = <e2d::proto::Store>::lag_seconds(a0); } }
    { fn shape(value: &e2d::proto::StoredKey) {
        let _: *const e2d::admin::v1::StoredKey = value;
        match *value {
            e2d::proto::StoredKey { key: ref f0, value: ref f1, mod_revision: ref f2, lease: ref f3 } => { let _: *const Vec<u8> = f0; let _: *const Vec<u8> = f1; let _: *const i64 = f2; let _: *const i64 = f3; }
        }
    } }
    { fn traits() where e2d::proto::StoredKey: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::TakeOverReply) {
        let _: *const e2d::admin::v1::TakeOverReply = value;
        match *value {
            e2d::proto::TakeOverReply { moved: ref f0 } => { let _: *const bool = f0; }
        }
    } }
    { fn traits() where e2d::proto::TakeOverReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::TakeOverRequest) {
        let _: *const e2d::admin::v1::TakeOverRequest = value;
        match *value {
            e2d::proto::TakeOverRequest {  } => {}
        }
    } }
    { fn traits() where e2d::proto::TakeOverRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::UpgradeNode) {
        let _: *const e2d::admin::v1::UpgradeNode = value;
        match *value {
            e2d::proto::UpgradeNode { name: ref f0, running: ref f1, cluster_version: ref f2, installed: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const Vec<String> = f3; }
        }
    } }
    { fn traits() where e2d::proto::UpgradeNode: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::UpgradeReply) {
        let _: *const e2d::admin::v1::UpgradeReply = value;
        match *value {
            e2d::proto::UpgradeReply { dry_run: ref f0, seq: ref f1, version: ref f2, in_progress: ref f3, from: ref f4, snapshot: ref f5, condition: ref f6, nodes: ref f7 } => { let _: *const bool = f0; let _: *const u64 = f1; let _: *const String = f2; let _: *const bool = f3; let _: *const String = f4; let _: *const String = f5; let _: *const Option<e2d::proto::Condition> = f6; let _: *const Vec<e2d::proto::UpgradeNode> = f7; }
        }
    } }
    { fn traits() where e2d::proto::UpgradeReply: Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d::proto::UpgradeRequest) {
        let _: *const e2d::admin::v1::UpgradeRequest = value;
        match *value {
            e2d::proto::UpgradeRequest { version: ref f0, abort: ref f1, dry_run: ref f2 } => { let _: *const String = f0; let _: *const bool = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where e2d::proto::UpgradeRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::UpgradeStatusRequest) {
        let _: *const e2d::admin::v1::UpgradeStatusRequest = value;
        match *value {
            e2d::proto::UpgradeStatusRequest {  } => {}
        }
    } }
    { fn traits() where e2d::proto::UpgradeStatusRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d::proto::WriteKeysReply) {
        let _: *const e2d::admin::v1::WriteKeysReply = value;
        match *value {
            e2d::proto::WriteKeysReply { conflicts: ref f0, revision: ref f1 } => { let _: *const Vec<u32> = f0; let _: *const i64 = f1; }
        }
    } }
    { fn traits() where e2d::proto::WriteKeysReply: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::hash::Hash {} }
    { fn shape(value: &e2d::proto::WriteKeysRequest) {
        let _: *const e2d::admin::v1::WriteKeysRequest = value;
        match *value {
            e2d::proto::WriteKeysRequest { access: ref f0, writes: ref f1 } => { let _: *const Option<e2d::proto::KeyAccess> = f0; let _: *const Vec<e2d::proto::KeyWrite> = f1; }
        }
    } }
    { fn traits() where e2d::proto::WriteKeysRequest: Clone + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape<T>(value: &e2d::proto::admin_client::AdminClient<T>) {
        let _: *const e2d::admin::v1::admin_client::AdminClient<T> = value;
        match *value {
            e2d::proto::admin_client::AdminClient { .. } => {}
        }
    } }
    { fn call<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::admin_client::AdminClient<T> = <e2d::proto::admin_client::AdminClient<T>>::new(a0); } }
    { fn call<T>(a0: T, a1: tonic::codegen::http::Uri) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::admin_client::AdminClient<T> = <e2d::proto::admin_client::AdminClient<T>>::with_origin(a0, a1); } }
    { fn call<T>(a0: e2d::proto::admin_client::AdminClient<T>) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::admin_client::AdminClient<T> = <e2d::proto::admin_client::AdminClient<T>>::send_compressed(a0, any::<_>()); } }
    { fn call<T>(a0: e2d::proto::admin_client::AdminClient<T>) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::admin_client::AdminClient<T> = <e2d::proto::admin_client::AdminClient<T>>::accept_compressed(a0, any::<_>()); } }
    { fn call<T>(a0: e2d::proto::admin_client::AdminClient<T>, a1: usize) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::admin_client::AdminClient<T> = <e2d::proto::admin_client::AdminClient<T>>::max_decoding_message_size(a0, a1); } }
    { fn call<T>(a0: e2d::proto::admin_client::AdminClient<T>, a1: usize) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::admin_client::AdminClient<T> = <e2d::proto::admin_client::AdminClient<T>>::max_encoding_message_size(a0, a1); } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::StatusRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::StatusReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::status(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::DecisionsRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::DecisionsReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::decisions(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::HoldRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::HoldReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::hold(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::ReleaseRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::ReleaseReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::release(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::StepDownRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::StepDownReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::step_down(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::TakeOverRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::TakeOverReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::take_over(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::RemoveMemberRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::RemoveMemberReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::remove_member(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::DefragmentRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::DefragmentReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::defragment(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::SaveSnapshotRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::SaveSnapshotReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::save_snapshot(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::EndRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::EndReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::end(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::UpgradeRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::UpgradeReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::upgrade(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::UpgradeStatusRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::UpgradeReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::upgrade_status(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::admin_client::AdminClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::ResizeRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::ResizeReply>, tonic::Status> = <e2d::proto::admin_client::AdminClient<T>>::resize(a0, a1).await; } }
    { struct Caller<Any>(Any); impl<Any> e2d::proto::admin_server::Admin for Caller<Any> where Self: Send + Sync + 'static {
        fn status<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::StatusRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::StatusReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn decisions<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::DecisionsRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::DecisionsReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn hold<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::HoldRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::HoldReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn release<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::ReleaseRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::ReleaseReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn step_down<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::StepDownRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::StepDownReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn take_over<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::TakeOverRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::TakeOverReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn remove_member<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::RemoveMemberRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::RemoveMemberReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn defragment<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::DefragmentRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::DefragmentReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn save_snapshot<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::SaveSnapshotRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::SaveSnapshotReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn end<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::EndRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::EndReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn upgrade<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::UpgradeRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::UpgradeReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn upgrade_status<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::UpgradeStatusRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::UpgradeReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn resize<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::ResizeRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::ResizeReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
    } }
    { fn shape<T>(value: &e2d::proto::admin_server::AdminServer<T>) {
        let _: *const e2d::admin::v1::admin_server::AdminServer<T> = value;
        match *value {
            e2d::proto::admin_server::AdminServer { .. } => {}
        }
    } }
    { fn call<T>(a0: T) { let _: e2d::proto::admin_server::AdminServer<T> = <e2d::proto::admin_server::AdminServer<T>>::new(a0); } }
    { fn call<T>(a0: std::sync::Arc<T>) { let _: e2d::proto::admin_server::AdminServer<T> = <e2d::proto::admin_server::AdminServer<T>>::from_arc(a0); } }
    { fn call<T>(a0: e2d::proto::admin_server::AdminServer<T>) { let _: e2d::proto::admin_server::AdminServer<T> = <e2d::proto::admin_server::AdminServer<T>>::accept_compressed(a0, any::<_>()); } }
    { fn call<T>(a0: e2d::proto::admin_server::AdminServer<T>) { let _: e2d::proto::admin_server::AdminServer<T> = <e2d::proto::admin_server::AdminServer<T>>::send_compressed(a0, any::<_>()); } }
    { fn call<T>(a0: e2d::proto::admin_server::AdminServer<T>, a1: usize) { let _: e2d::proto::admin_server::AdminServer<T> = <e2d::proto::admin_server::AdminServer<T>>::max_decoding_message_size(a0, a1); } }
    { fn call<T>(a0: e2d::proto::admin_server::AdminServer<T>, a1: usize) { let _: e2d::proto::admin_server::AdminServer<T> = <e2d::proto::admin_server::AdminServer<T>>::max_encoding_message_size(a0, a1); } }
    { let _: &str = e2d::proto::admin_server::SERVICE_NAME; }
    { fn shape(value: &e2d::proto::end_request::Will) {
        let _: *const e2d::admin::v1::end_request::Will = value;
        match *value {
            e2d::proto::end_request::Will::Unspecified => {}
            e2d::proto::end_request::Will::Pause => {}
            e2d::proto::end_request::Will::Resume => {}
            e2d::proto::end_request::Will::Recover => {}
            e2d::proto::end_request::Will::Restore => {}
            e2d::proto::end_request::Will::Quarantine => {}
        }
    } }
    { fn traits() where e2d::proto::end_request::Will: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::convert::TryFrom<i32> + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn call(a0: i32) { let _: bool = <e2d::proto::end_request::Will>::is_valid(a0); } }
    { fn call(a0: i32) { let _: Option<e2d::proto::end_request::Will> = <e2d::proto::end_request::Will>::from_i32(a0); } }
    { fn call(a0: &e2d::proto::end_request::Will) { let _: &'static str = <e2d::proto::end_request::Will>::as_str_name(a0); } }
    { fn call(a0: &str) { let _: Option<e2d::proto::end_request::Will> = <e2d::proto::end_request::Will>::from_str_name(a0); } }
    { fn shape(value: &e2d::proto::key_write::Operation) {
        let _: *const e2d::admin::v1::key_write::Operation = value;
        match *value {
            e2d::proto::key_write::Operation::Check => {}
            e2d::proto::key_write::Operation::Put => {}
            e2d::proto::key_write::Operation::Delete => {}
        }
    } }
    { fn traits() where e2d::proto::key_write::Operation: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::convert::TryFrom<i32> + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn call(a0: i32) { let _: bool = <e2d::proto::key_write::Operation>::is_valid(a0); } }
    { fn call(a0: i32) { let _: Option<e2d::proto::key_write::Operation> = <e2d::proto::key_write::Operation>::from_i32(a0); } }
    { fn call(a0: &e2d::proto::key_write::Operation) { let _: &'static str = <e2d::proto::key_write::Operation>::as_str_name(a0); } }
    { fn call(a0: &str) { let _: Option<e2d::proto::key_write::Operation> = <e2d::proto::key_write::Operation>::from_str_name(a0); } }
    { fn shape<T>(value: &e2d::proto::keys_client::KeysClient<T>) {
        let _: *const e2d::admin::v1::keys_client::KeysClient<T> = value;
        match *value {
            e2d::proto::keys_client::KeysClient { .. } => {}
        }
    } }
    { fn call<T>(a0: T) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::keys_client::KeysClient<T> = <e2d::proto::keys_client::KeysClient<T>>::new(a0); } }
    { fn call<T>(a0: T, a1: tonic::codegen::http::Uri) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::keys_client::KeysClient<T> = <e2d::proto::keys_client::KeysClient<T>>::with_origin(a0, a1); } }
    { fn call<T>(a0: e2d::proto::keys_client::KeysClient<T>) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::keys_client::KeysClient<T> = <e2d::proto::keys_client::KeysClient<T>>::send_compressed(a0, any::<_>()); } }
    { fn call<T>(a0: e2d::proto::keys_client::KeysClient<T>) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::keys_client::KeysClient<T> = <e2d::proto::keys_client::KeysClient<T>>::accept_compressed(a0, any::<_>()); } }
    { fn call<T>(a0: e2d::proto::keys_client::KeysClient<T>, a1: usize) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::keys_client::KeysClient<T> = <e2d::proto::keys_client::KeysClient<T>>::max_decoding_message_size(a0, a1); } }
    { fn call<T>(a0: e2d::proto::keys_client::KeysClient<T>, a1: usize) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: e2d::proto::keys_client::KeysClient<T> = <e2d::proto::keys_client::KeysClient<T>>::max_encoding_message_size(a0, a1); } }
    { async fn call<T>(a0: &mut e2d::proto::keys_client::KeysClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::ReadKeysRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::ReadKeysReply>, tonic::Status> = <e2d::proto::keys_client::KeysClient<T>>::read(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::keys_client::KeysClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::WriteKeysRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::WriteKeysReply>, tonic::Status> = <e2d::proto::keys_client::KeysClient<T>>::write(a0, a1).await; } }
    { async fn call<T>(a0: &mut e2d::proto::keys_client::KeysClient<T>, a1: (impl tonic::IntoRequest<e2d::proto::CheckLeaseRequest>)) where T: tonic::client::GrpcService<tonic::body::Body>, T::Error: std::convert::Into<tonic::codegen::StdError>, T::ResponseBody: tonic::codegen::Body<Data = bytes::Bytes> + Send + 'static, <T::ResponseBody as tonic::codegen::Body>::Error: std::convert::Into<tonic::codegen::StdError> + Send { let _: Result<tonic::Response<e2d::proto::CheckLeaseReply>, tonic::Status> = <e2d::proto::keys_client::KeysClient<T>>::check_lease(a0, a1).await; } }
    { struct Caller<Any>(Any); impl<Any> e2d::proto::keys_server::Keys for Caller<Any> where Self: Send + Sync + 'static {
        fn read<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::ReadKeysRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::ReadKeysReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn write<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::WriteKeysRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::WriteKeysReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
        fn check_lease<'life0, 'async_trait>(self: &'life0 Self, a1: tonic::Request<e2d::proto::CheckLeaseRequest>) -> std::pin::Pin<Box<(dyn std::future::Future<Output = Result<tonic::Response<e2d::proto::CheckLeaseReply>, tonic::Status>> + Send + 'async_trait)>> where Self: 'async_trait, 'life0: 'async_trait { any() }
    } }
    { fn shape<T>(value: &e2d::proto::keys_server::KeysServer<T>) {
        let _: *const e2d::admin::v1::keys_server::KeysServer<T> = value;
        match *value {
            e2d::proto::keys_server::KeysServer { .. } => {}
        }
    } }
    { fn call<T>(a0: T) { let _: e2d::proto::keys_server::KeysServer<T> = <e2d::proto::keys_server::KeysServer<T>>::new(a0); } }
    { fn call<T>(a0: std::sync::Arc<T>) { let _: e2d::proto::keys_server::KeysServer<T> = <e2d::proto::keys_server::KeysServer<T>>::from_arc(a0); } }
    { fn call<T>(a0: e2d::proto::keys_server::KeysServer<T>) { let _: e2d::proto::keys_server::KeysServer<T> = <e2d::proto::keys_server::KeysServer<T>>::accept_compressed(a0, any::<_>()); } }
    { fn call<T>(a0: e2d::proto::keys_server::KeysServer<T>) { let _: e2d::proto::keys_server::KeysServer<T> = <e2d::proto::keys_server::KeysServer<T>>::send_compressed(a0, any::<_>()); } }
    { fn call<T>(a0: e2d::proto::keys_server::KeysServer<T>, a1: usize) { let _: e2d::proto::keys_server::KeysServer<T> = <e2d::proto::keys_server::KeysServer<T>>::max_decoding_message_size(a0, a1); } }
    { fn call<T>(a0: e2d::proto::keys_server::KeysServer<T>, a1: usize) { let _: e2d::proto::keys_server::KeysServer<T> = <e2d::proto::keys_server::KeysServer<T>>::max_encoding_message_size(a0, a1); } }
    { let _: &str = e2d::proto::keys_server::SERVICE_NAME; }
    { fn shape(value: &e2d::proto::resize_request::Change) {
        let _: *const e2d::admin::v1::resize_request::Change = value;
        match *value {
            e2d::proto::resize_request::Change::Size(ref f0) => { let _: *const u32 = f0; }
            e2d::proto::resize_request::Change::Drain(ref f0) => { let _: *const String = f0; }
            e2d::proto::resize_request::Change::Undrain(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d::proto::resize_request::Change: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::hash::Hash {} }
    { fn call(a0: &e2d::proto::resize_request::Change, a1: &mut (impl bytes::BufMut)) { let _: () = <e2d::proto::resize_request::Change>::encode(a0, a1); } }
    { fn call(a0: &mut Option<e2d::proto::resize_request::Change>, a1: u32, a3: &mut (impl bytes::Buf)) { let _: Result<(), _> = <e2d::proto::resize_request::Change>::merge(a0, a1, any::<_>(), a3, any::<_>()); } }
    { fn call(a0: &e2d::proto::resize_request::Change) { let _: usize = <e2d::proto::resize_request::Change>::encoded_len(a0); } }
    { fn call(a0: e2d::config::Config) { let _: Result<(), e2d_terminal::exit::Failure> = e2d::run::run(a0); } }
    { fn shape(value: &e2d_aws::AwsOptions) {
        let _: *const e2d_aws::Login = value;
        match *value {
            e2d_aws::AwsOptions { endpoint: ref f0, key: ref f1, session: ref f2 } => { let _: *const Option<String> = f0; let _: *const Option<(String, _)> = f1; let _: *const Option<String> = f2; }
        }
    } }
    { fn traits() where e2d_aws::AwsOptions: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_aws::Bucket) {
        match *value {
            e2d_aws::Bucket { .. } => {}
        }
    } }
    { fn traits() where e2d_aws::Bucket: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &str) { let _: Result<e2d_aws::Bucket, e2d_aws::InvalidBucket> = <e2d_aws::Bucket>::new(a0); } }
    { fn call(a0: &e2d_aws::Bucket) { let _: &str = <e2d_aws::Bucket>::name(a0); } }
    { fn call(a0: &e2d_aws::Bucket) { let _: &str = <e2d_aws::Bucket>::prefix(a0); } }
    { fn shape(value: &e2d_aws::InvalidArn) {
        match *value {
            e2d_aws::InvalidArn => {}
        }
    } }
    { fn traits() where e2d_aws::InvalidArn: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_aws::InvalidBucket) {
        match *value {
            e2d_aws::InvalidBucket::Name => {}
            e2d_aws::InvalidBucket::Prefix => {}
            e2d_aws::InvalidBucket::Directory => {}
        }
    } }
    { fn traits() where e2d_aws::InvalidBucket: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_aws::InvalidSse) {
        match *value {
            e2d_aws::InvalidSse => {}
        }
    } }
    { fn traits() where e2d_aws::InvalidSse: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_aws::KmsArn) {
        match *value {
            e2d_aws::KmsArn { .. } => {}
        }
    } }
    { fn traits() where e2d_aws::KmsArn: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &str) { let _: Result<e2d_aws::KmsArn, e2d_aws::InvalidArn> = <e2d_aws::KmsArn>::new(a0); } }
    { fn shape(value: &e2d_aws::KmsKey) {
        match *value {
            e2d_aws::KmsKey { .. } => {}
        }
    } }
    { fn traits() where e2d_aws::KmsKey: Send + Sync + Unpin + e2d_backup::keys::MasterKey + std::fmt::Debug {} }
    { fn call(a0: e2d_aws::KmsArn, a1: e2d_aws::AwsOptions) { let _: e2d_aws::KmsKey = <e2d_aws::KmsKey>::new(a0, a1); } }
    { fn call(a0: e2d_aws::KmsKey, a1: Option<String>) { let _: e2d_aws::KmsKey = <e2d_aws::KmsKey>::with_profile(a0, a1); } }
    { fn shape(value: &e2d_aws::S3Store) {
        match *value {
            e2d_aws::S3Store { .. } => {}
        }
    } }
    { fn traits() where e2d_aws::S3Store: Send + Sync + Unpin + e2d_backup::store::Store + std::fmt::Debug {} }
    { async fn call(a0: &e2d_aws::S3Store) { let _: Result<(), e2d_backup::store::StoreError> = <e2d_aws::S3Store>::check_conditional_writes(a0).await; } }
    { async fn call(a0: &e2d_aws::S3Store) { let _: Vec<(&'static str, Result<(), e2d_backup::store::StoreError>)> = <e2d_aws::S3Store>::check_permissions(a0).await; } }
    { async fn call(a0: &e2d_aws::S3Store) { let _: Result<(), e2d_backup::store::StoreError> = <e2d_aws::S3Store>::check_lifecycle_write(a0).await; } }
    { fn call(a0: e2d_aws::Bucket, a1: e2d_aws::AwsOptions) { let _: e2d_aws::S3Store = <e2d_aws::S3Store>::new(a0, a1); } }
    { fn call(a0: e2d_aws::S3Store, a1: Option<e2d_aws::Sse>) { let _: e2d_aws::S3Store = <e2d_aws::S3Store>::with_sse(a0, a1); } }
    { fn call(a0: e2d_aws::S3Store) { let _: e2d_aws::S3Store = <e2d_aws::S3Store>::with_low_memory(a0); } }
    { fn call(a0: e2d_aws::S3Store, a1: Option<String>) { let _: e2d_aws::S3Store = <e2d_aws::S3Store>::with_profile(a0, a1); } }
    { fn call(a0: e2d_aws::S3Store, a1: e2d_backup::transfer::Link) { let _: e2d_aws::S3Store = <e2d_aws::S3Store>::with_link(a0, a1); } }
    { fn shape(value: &e2d_aws::Sse) {
        match *value {
            e2d_aws::Sse { .. } => {}
        }
    } }
    { fn traits() where e2d_aws::Sse: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::str::FromStr {} }
    { fn call(a0: &e2d_aws::Sse) { let _: Option<&str> = <e2d_aws::Sse>::kms_key(a0); } }
    { fn call() { let _: _ = e2d_aws::direct_http_client(); } }
    { fn call(a0: &e2d_backup::store::StoreError) { let _: Option<&'static str> = e2d_aws::remedy(a0); } }
    { async fn call(a0: &e2d_aws::AwsOptions, a1: &str) { let _: _ = e2d_aws::sdk_config(a0, a1).await; } }
    { fn shape(value: &e2d_aws_http::Overrides) {
        match *value {
            e2d_aws_http::Overrides { region: ref f0, endpoint: ref f1, timeouts: ref f2, default_attempts: ref f3 } => { let _: *const Option<_> = f0; let _: *const Option<String> = f1; let _: *const _ = f2; let _: *const u32 = f3; }
        }
    } }
    { fn traits() where e2d_aws_http::Overrides: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_aws_http::S3Settings) {
        match *value {
            e2d_aws_http::S3Settings { path_style: ref f0, dual_stack: ref f1, accelerate: ref f2 } => { let _: *const bool = f0; let _: *const bool = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where e2d_aws_http::S3Settings: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call() { let _: e2d_aws_http::S3Settings = <e2d_aws_http::S3Settings>::of(any::<&_>()); } }
    { fn shape(value: &e2d_aws_http::Settings) {
        let _: *const e2d_aws::Settings = value;
        match *value {
            e2d_aws_http::Settings { .. } => {}
        }
    } }
    { fn traits() where e2d_aws_http::Settings: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &e2d_aws_http::Settings, a1: e2d_aws_http::Overrides) { let _: _ = <e2d_aws_http::Settings>::sdk_config(a0, a1).await; } }
    { let _: u32 = <e2d_aws_http::Settings>::IMDS_DEFAULT_ATTEMPTS; }
    { async fn call() { let _: e2d_aws_http::Settings = <e2d_aws_http::Settings>::load().await; } }
    { async fn call(a0: &str) { let _: e2d_aws_http::Settings = <e2d_aws_http::Settings>::load_profile(a0).await; } }
    { fn call(a0: &e2d_aws_http::Settings) { let _: Vec<String> = <e2d_aws_http::Settings>::problems(a0); } }
    { fn call(a0: &e2d_aws_http::Settings, a1: &str) { let _: bool = <e2d_aws_http::Settings>::has_endpoint_variable(a0, a1); } }
    { async fn call(a0: &e2d_aws_http::Settings, a1: bool) { let _: Option<_> = <e2d_aws_http::Settings>::region(a0, a1).await; } }
    { fn call(a0: &e2d_aws_http::Settings, a1: u32) { let _: Option<_> = <e2d_aws_http::Settings>::imds_client(a0, a1); } }
    { fn call() { let _: _ = e2d_aws_http::direct(); } }
    { fn call(a1: &str) { let _: _ = e2d_aws_http::for_service(any::<&_>(), a1); } }
    { let _: &str = e2d_aws_http::imds::DOCUMENT_PATH; }
    { let _: &str = e2d_aws_http::imds::TARGET_STATE_PATH; }
    { async fn call(a1: &str) { let _: Result<Option<String>, Box<_>> = e2d_aws_http::imds::get(any::<&_>(), a1).await; } }
    { fn call() { let _: Option<u32> = e2d_aws_http::max_attempts(any::<&_>()); } }
    { fn call() { let _: _ = e2d_aws_http::provider_config(any::<&_>()); } }
    { fn call() { let _: _ = e2d_aws_http::proxied(); } }
    { fn call(a0: &str) { let _: Option<String> = e2d_aws_http::variable(a0); } }
    { fn shape(value: &e2d_backup::ReservedFile) {
        match *value {
            e2d_backup::ReservedFile { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::ReservedFile: Send + Sync + Unpin + std::fmt::Debug + std::io::Read + std::io::Seek + std::io::Write {} }
    { fn call(a0: std::fs::File) { let _: e2d_backup::ReservedFile = <e2d_backup::ReservedFile>::new(a0); } }
    { fn call(a0: e2d_backup::ReservedFile) { let _: std::fs::File = <e2d_backup::ReservedFile>::into_inner(a0); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: e2d_core::base::id::LineageId, a2: e2d_core::base::id::SnapshotId) { let _: Result<(), e2d_backup::store::StoreError> = e2d_backup::auth::allow(a0, a1, a2).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: e2d_core::base::id::LineageId) { let _: Result<Option<e2d_core::state::auth::AuthRecord>, e2d_backup::store::StoreError> = e2d_backup::auth::read(a0, a1).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: e2d_core::base::id::LineageId, a2: e2d_core::base::id::Epoch, a3: e2d_core::state::auth::AuthState) { let _: Result<bool, e2d_backup::store::StoreError> = e2d_backup::auth::record(a0, a1, a2, a3).await; } }
    { fn call(a0: &e2d_backup::catalogue::Contents) { let _: std::collections::BTreeMap<e2d_core::base::id::SnapshotId, e2d_core::state::auth::AuthState> = e2d_backup::auth::states(a0); } }
    { fn shape<R>(value: &e2d_backup::bolt::Bolt<R>) {
        match *value {
            e2d_backup::bolt::Bolt { .. } => {}
        }
    } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: R) { let _: Result<e2d_backup::bolt::Bolt<R>, e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Bolt<R>>::open(a0); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &e2d_backup::bolt::Bolt<R>) { let _: &e2d_backup::bolt::Meta = <e2d_backup::bolt::Bolt<R>>::meta(a0); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::bolt::Bolt<R>, a1: &mut e2d_backup::bolt::ReachedPages) { let _: Result<std::collections::BTreeMap<Vec<u8>, e2d_backup::bolt::Bucket>, e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Bolt<R>>::buckets(a0, a1); } }
    { fn shape(value: &e2d_backup::bolt::BoltError) {
        match *value {
            e2d_backup::bolt::BoltError::Io(ref f0) => { let _: *const std::io::Error = f0; }
            e2d_backup::bolt::BoltError::NotBolt(ref f0) => { let _: *const &'static str = f0; }
            e2d_backup::bolt::BoltError::Truncated { actual_bytes: ref f0, needed_bytes: ref f1 } => { let _: *const u64 = f0; let _: *const u64 = f1; }
            e2d_backup::bolt::BoltError::Page { page: ref f0, what: ref f1 } => { let _: *const u64 = f0; let _: *const &'static str = f1; }
            e2d_backup::bolt::BoltError::TooLarge { page: ref f0, size_bytes: ref f1, limit_bytes: ref f2 } => { let _: *const u64 = f0; let _: *const u64 = f1; let _: *const u64 = f2; }
        }
    } }
    { fn traits() where e2d_backup::bolt::BoltError: Send + Sync + Unpin + std::convert::From<std::io::Error> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::bolt::Bucket) {
        match *value {
            e2d_backup::bolt::Bucket { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::bolt::Bucket: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::bolt::Cursor) {
        match *value {
            e2d_backup::bolt::Cursor { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::bolt::Cursor: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: e2d_backup::bolt::Bucket) { let _: e2d_backup::bolt::Cursor = <e2d_backup::bolt::Cursor>::new(a0); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::bolt::Bolt<R>, a1: e2d_backup::bolt::Bucket, a2: &mut e2d_backup::bolt::ReachedPages) { let _: Result<Option<Vec<u8>>, e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Cursor>::last::<R>(a0, a1, a2); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::bolt::Bolt<R>, a1: e2d_backup::bolt::Bucket, a2: &mut e2d_backup::bolt::ReachedPages, a3: &[u8]) { let _: Result<e2d_backup::bolt::Cursor, e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Cursor>::seek::<R>(a0, a1, a2, a3); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::bolt::Cursor, a1: &mut e2d_backup::bolt::Bolt<R>, a2: &mut e2d_backup::bolt::ReachedPages) { let _: Result<bool, e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Cursor>::advance::<R>(a0, a1, a2); } }
    { fn call(a0: &e2d_backup::bolt::Cursor) { let _: &[u8] = <e2d_backup::bolt::Cursor>::key(a0); } }
    { fn call(a0: &e2d_backup::bolt::Cursor) { let _: bool = <e2d_backup::bolt::Cursor>::is_bucket(a0); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &e2d_backup::bolt::Cursor, a1: &mut e2d_backup::bolt::Bolt<R>, a2: u64, a3: &mut Vec<u8>) { let _: Result<(), e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Cursor>::value::<R>(a0, a1, a2, a3); } }
    { fn shape<F>(value: &e2d_backup::bolt::Extension<F>) {
        match *value {
            e2d_backup::bolt::Extension { .. } => {}
        }
    } }
    { fn call<F: std::io::Read + std::io::Write + std::io::Seek>(a0: e2d_backup::bolt::Bolt<F>) { let _: Result<e2d_backup::bolt::Extension<F>, e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Extension<F>>::new(a0); } }
    { fn call<F: std::io::Read + std::io::Write + std::io::Seek>(a0: &mut e2d_backup::bolt::Extension<F>, a1: &[u8]) { let _: Result<e2d_backup::bolt::Tail, e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Extension<F>>::begin_append(a0, a1); } }
    { fn call<F: std::io::Read + std::io::Write + std::io::Seek>(a0: &mut e2d_backup::bolt::Extension<F>, a1: &mut e2d_backup::bolt::Tail, a2: &[u8], a3: &[u8]) { let _: Result<(), e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Extension<F>>::push(a0, a1, a2, a3); } }
    { fn call<F: std::io::Read + std::io::Write + std::io::Seek>(a0: &mut e2d_backup::bolt::Extension<F>, a1: &[u8], a2: e2d_backup::bolt::Tail) { let _: Result<(), e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Extension<F>>::attach(a0, a1, a2); } }
    { fn call<F: std::io::Read + std::io::Write + std::io::Seek>(a0: &mut e2d_backup::bolt::Extension<F>, a1: &[u8], a2: &std::collections::BTreeMap<Vec<u8>, Vec<u8>>) { let _: Result<(), e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Extension<F>>::merge(a0, a1, a2); } }
    { fn call<F: std::io::Read + std::io::Write + std::io::Seek>(a0: e2d_backup::bolt::Extension<F>) { let _: Result<F, e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Extension<F>>::finish(a0); } }
    { fn call<F: std::io::Read + std::io::Write + std::io::Seek>(a0: &mut e2d_backup::bolt::Extension<F>, a1: &[u8]) { let _: Result<e2d_backup::bolt::Tail, e2d_backup::bolt::BoltError> = <e2d_backup::bolt::Extension<F>>::behind(a0, a1); } }
    { let _: usize = e2d_backup::bolt::MAX_DEPTH; }
    { fn shape(value: &e2d_backup::bolt::Meta) {
        match *value {
            e2d_backup::bolt::Meta { page_size_bytes: ref f0, pages: ref f1, transaction: ref f2, root: ref f3, freelist: ref f4 } => { let _: *const u32 = f0; let _: *const u64 = f1; let _: *const u64 = f2; let _: *const u64 = f3; let _: *const Option<u64> = f4; }
        }
    } }
    { fn traits() where e2d_backup::bolt::Meta: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::bolt::ReachedPages) {
        let _: *const e2d_backup::bolt::Reached = value;
        match *value {
            e2d_backup::bolt::ReachedPages { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::bolt::ReachedPages: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::bolt::Meta) { let _: e2d_backup::bolt::ReachedPages = <e2d_backup::bolt::ReachedPages>::new(a0); } }
    { fn call(a0: &e2d_backup::bolt::ReachedPages) { let _: u64 = <e2d_backup::bolt::ReachedPages>::count(a0); } }
    { fn call(a0: &e2d_backup::bolt::Meta) { let _: e2d_backup::bolt::ReachedPages = <e2d_backup::bolt::ReachedPages>::none(a0); } }
    { fn shape(value: &e2d_backup::bolt::Tail) {
        match *value {
            e2d_backup::bolt::Tail { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::bolt::Tail: Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::catalogue::Contents) {
        match *value {
            e2d_backup::catalogue::Contents { archives: ref f0, damaged: ref f1, unreadable: ref f2, incomplete: ref f3, left_out: ref f4, old: ref f5, foreign: ref f6, ways: ref f7, has_only_segments: ref f8 } => { let _: *const Vec<e2d_backup::catalogue::ListedSnapshot> = f0; let _: *const Vec<e2d_backup::catalogue::DamagedSnapshot> = f1; let _: *const Vec<e2d_backup::catalogue::UnreadableSnapshot> = f2; let _: *const Vec<e2d_backup::snapshot::SnapshotName> = f3; let _: *const usize = f4; let _: *const Vec<e2d_backup::store::Entry> = f5; let _: *const Vec<e2d_backup::store::Key> = f6; let _: *const std::collections::BTreeMap<e2d_backup::delta::Stream, e2d_backup::catalogue::DeltaRange> = f7; let _: *const bool = f8; }
        }
    } }
    { fn traits() where e2d_backup::catalogue::Contents: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::catalogue::Contents) { let _: e2d_core::observe::OtherBackups = <e2d_backup::catalogue::Contents>::others(a0); } }
    { fn call(a0: &e2d_backup::catalogue::Contents, a1: &e2d_backup::catalogue::ListedSnapshot) { let _: e2d_core::base::id::Revision = <e2d_backup::catalogue::Contents>::reachable_revision(a0, a1); } }
    { fn call(a0: &e2d_backup::catalogue::Contents, a1: e2d_core::base::id::SnapshotId) { let _: Option<&e2d_backup::catalogue::ListedSnapshot> = <e2d_backup::catalogue::Contents>::find(a0, a1); } }
    { fn call(a0: &e2d_backup::catalogue::Contents, a1: &e2d_backup::catalogue::ListedSnapshot) { let _: e2d_core::base::id::Revision = <e2d_backup::catalogue::Contents>::reaches(a0, a1); } }
    { fn shape(value: &e2d_backup::catalogue::DamagedSnapshot) {
        let _: *const e2d_backup::catalogue::Damaged = value;
        match *value {
            e2d_backup::catalogue::DamagedSnapshot { name: ref f0, archive: ref f1, reason: ref f2 } => { let _: *const e2d_backup::snapshot::SnapshotName = f0; let _: *const Option<Box<e2d_backup::snapshot::StoredSnapshot>> = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where e2d_backup::catalogue::DamagedSnapshot: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::catalogue::DeltaRange) {
        let _: *const e2d_backup::catalogue::Way = value;
        match *value {
            e2d_backup::catalogue::DeltaRange { from: ref f0, reaches: ref f1, written_at: ref f2 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const Option<i64> = f2; }
        }
    } }
    { fn traits() where e2d_backup::catalogue::DeltaRange: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::catalogue::ListedSnapshot) {
        let _: *const e2d_backup::catalogue::Listed = value;
        match *value {
            e2d_backup::catalogue::ListedSnapshot { archive: ref f0, verified: ref f1, drill: ref f2, unread: ref f3 } => { let _: *const e2d_backup::snapshot::StoredSnapshot = f0; let _: *const Option<e2d_backup::snapshot::Check> = f1; let _: *const Option<e2d_backup::snapshot::Drill> = f2; let _: *const Option<String> = f3; }
        }
    } }
    { fn traits() where e2d_backup::catalogue::ListedSnapshot: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::catalogue::ListedSnapshot) { let _: e2d_backup::delta::Stream = <e2d_backup::catalogue::ListedSnapshot>::stream(a0); } }
    { fn call(a0: &e2d_backup::catalogue::ListedSnapshot) { let _: e2d_core::base::id::Revision = <e2d_backup::catalogue::ListedSnapshot>::revision(a0); } }
    { fn shape(value: &e2d_backup::catalogue::Reader) {
        match *value {
            e2d_backup::catalogue::Reader { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::catalogue::Reader: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: e2d_backup::keys::Keys, a2: usize) { let _: e2d_backup::catalogue::Reader = <e2d_backup::catalogue::Reader>::new(a0, a1, a2); } }
    { fn call(a0: &e2d_backup::catalogue::Reader) { let _: &std::sync::Arc<(dyn e2d_backup::store::Store)> = <e2d_backup::catalogue::Reader>::store(a0); } }
    { async fn call(a0: &mut e2d_backup::catalogue::Reader) { let _: Result<e2d_backup::catalogue::Contents, e2d_backup::store::StoreError> = <e2d_backup::catalogue::Reader>::read(a0).await; } }
    { async fn call(a0: &e2d_backup::catalogue::Reader, a1: &e2d_backup::catalogue::Contents, a2: e2d_backup::delta::Stream) { let _: Result<e2d_core::base::id::Revision, e2d_backup::store::StoreError> = <e2d_backup::catalogue::Reader>::last_written(a0, a1, a2).await; } }
    { async fn call(a0: &mut e2d_backup::catalogue::Reader) { let _: Result<e2d_backup::catalogue::Contents, e2d_backup::store::StoreError> = <e2d_backup::catalogue::Reader>::snapshots(a0).await; } }
    { fn shape(value: &e2d_backup::catalogue::UnreadableSnapshot) {
        let _: *const e2d_backup::catalogue::Unreadable = value;
        match *value {
            e2d_backup::catalogue::UnreadableSnapshot { name: ref f0, lineage: ref f1, reason: ref f2 } => { let _: *const e2d_backup::snapshot::SnapshotName = f0; let _: *const Option<e2d_core::base::id::LineageId> = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where e2d_backup::catalogue::UnreadableSnapshot: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::catalogue::UnreadableSnapshot) { let _: bool = <e2d_backup::catalogue::UnreadableSnapshot>::has_lost_its_key(a0); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: e2d_core::base::id::LineageId, a3: e2d_core::base::id::Epoch) { let _: Result<(Option<e2d_backup::catalogue::ListedSnapshot>, Vec<e2d_backup::catalogue::DamagedSnapshot>), e2d_backup::store::StoreError> = e2d_backup::catalogue::newest(a0, a1, a2, a3).await; } }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys) { let _: Result<e2d_backup::catalogue::Contents, e2d_backup::store::StoreError> = e2d_backup::catalogue::read(a0, a1).await; } }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys) { let _: Result<e2d_backup::catalogue::Contents, e2d_backup::store::StoreError> = e2d_backup::catalogue::read_snapshots(a0, a1).await; } }
    { fn shape<'a>(value: &e2d_backup::choice::Choice<'a>) {
        match *value {
            e2d_backup::choice::Choice { chosen: ref f0, passed_over: ref f1 } => { let _: *const Option<&'a e2d_backup::catalogue::ListedSnapshot> = f0; let _: *const Vec<e2d_backup::choice::SkippedSnapshot> = f1; }
        }
    } }
    { fn shape(value: &e2d_backup::choice::SelectionCriteria) {
        let _: *const e2d_backup::choice::Wanted = value;
        match *value {
            e2d_backup::choice::SelectionCriteria { lineage: ref f0, epoch: ref f1, bounds: ref f2, named: ref f3, trust: ref f4 } => { let _: *const e2d_core::base::id::LineageId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const Vec<(e2d_core::base::id::Epoch, e2d_core::base::id::Revision)> = f2; let _: *const Option<Vec<e2d_core::base::id::SnapshotId>> = f3; let _: *const e2d_backup::choice::Trust = f4; }
        }
    } }
    { fn traits() where e2d_backup::choice::SelectionCriteria: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: &e2d_backup::catalogue::Contents, a2: e2d_backup::choice::Trust) { let _: e2d_backup::choice::SelectionCriteria = <e2d_backup::choice::SelectionCriteria>::of(a0, a1, a2); } }
    { fn shape(value: &e2d_backup::choice::SkipReason) {
        let _: *const e2d_backup::choice::Why = value;
        match *value {
            e2d_backup::choice::SkipReason::OtherLineage(ref f0) => { let _: *const e2d_core::base::id::LineageId = f0; }
            e2d_backup::choice::SkipReason::LaterEpoch => {}
            e2d_backup::choice::SkipReason::Fenced => {}
            e2d_backup::choice::SkipReason::Outlived => {}
            e2d_backup::choice::SkipReason::Unverified => {}
            e2d_backup::choice::SkipReason::Unread(ref f0) => { let _: *const String = f0; }
            e2d_backup::choice::SkipReason::Failed(ref f0) => { let _: *const String = f0; }
            e2d_backup::choice::SkipReason::Damaged(ref f0) => { let _: *const String = f0; }
            e2d_backup::choice::SkipReason::Unreadable(ref f0) => { let _: *const String = f0; }
            e2d_backup::choice::SkipReason::Incomplete => {}
        }
    } }
    { fn traits() where e2d_backup::choice::SkipReason: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::choice::SkippedSnapshot) {
        let _: *const e2d_backup::choice::PassedOver = value;
        match *value {
            e2d_backup::choice::SkippedSnapshot { name: ref f0, id: ref f1, why: ref f2 } => { let _: *const e2d_backup::snapshot::SnapshotName = f0; let _: *const Option<e2d_core::base::id::SnapshotId> = f1; let _: *const e2d_backup::choice::SkipReason = f2; }
        }
    } }
    { fn traits() where e2d_backup::choice::SkippedSnapshot: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::choice::Trust) {
        match *value {
            e2d_backup::choice::Trust::Verified => {}
            e2d_backup::choice::Trust::PreferVerified => {}
        }
    } }
    { fn traits() where e2d_backup::choice::Trust: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call<'a>(a0: &'a e2d_backup::catalogue::Contents, a1: &e2d_backup::choice::SelectionCriteria) { let _: e2d_backup::choice::Choice<'a> = e2d_backup::choice::choose(a0, a1); } }
    { fn shape(value: &e2d_backup::contract::Handles) {
        let _: *const Vec<std::sync::Arc<(dyn e2d_backup::store::Store)>> = value;
    } }
    { let _: &[e2d_backup::contract::Property] = e2d_backup::contract::PROPERTIES; }
    { fn shape(value: &e2d_backup::contract::Property) {
        match *value {
            e2d_backup::contract::Property { name: ref f0, check: ref f1 } => { let _: *const &'static str = f0; let _: *const fn(e2d_backup::contract::Handles) -> e2d_backup::store::BoxFuture<'static, Result<(), e2d_backup::contract::Violation>> = f1; }
        }
    } }
    { fn traits() where e2d_backup::contract::Property: Send + Sync + Unpin {} }
    { fn shape(value: &e2d_backup::contract::Violation) {
        match *value {
            e2d_backup::contract::Violation { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::contract::Violation: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { async fn call<F>(a0: (impl std::ops::FnMut() -> F)) where F: std::future::Future<Output = e2d_backup::contract::Handles> { let _: Result<(), e2d_backup::contract::Violation> = e2d_backup::contract::check::<F>(a0).await; } }
    { fn shape(value: &e2d_backup::database::Alarm) {
        match *value {
            e2d_backup::database::Alarm { member: ref f0, kind: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const e2d_backup::database::AlarmKind = f1; }
        }
    } }
    { fn traits() where e2d_backup::database::Alarm: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::database::AlarmKind) {
        match *value {
            e2d_backup::database::AlarmKind::NoSpace => {}
            e2d_backup::database::AlarmKind::Corrupt => {}
            e2d_backup::database::AlarmKind::Other(ref f0) => { let _: *const i32 = f0; }
        }
    } }
    { fn traits() where e2d_backup::database::AlarmKind: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::database::Change) {
        match *value {
            e2d_backup::database::Change { key: ref f0, revision: ref f1, sub_revision: ref f2, is_delete: ref f3, create_revision: ref f4, version: ref f5, lease: ref f6, value_bytes: ref f7, .. } => { let _: *const Vec<u8> = f0; let _: *const i64 = f1; let _: *const i64 = f2; let _: *const bool = f3; let _: *const i64 = f4; let _: *const i64 = f5; let _: *const i64 = f6; let _: *const u64 = f7; }
        }
    } }
    { fn traits() where e2d_backup::database::Change: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug {} }
    { fn shape<R>(value: &e2d_backup::database::Database<R>) {
        match *value {
            e2d_backup::database::Database { .. } => {}
        }
    } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::database::Database<R>) { let _: Result<Vec<e2d_backup::database::Lease>, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<R>>::leases(a0); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::database::Database<R>) { let _: Result<(e2d_core::base::id::Revision, e2d_core::base::id::Revision), e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<R>>::revisions(a0); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::database::Database<R>) { let _: Result<e2d_core::state::auth::AuthState, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<R>>::auth(a0); } }
    { fn call<R: std::io::Read + std::io::Seek, F: std::io::Read + std::io::Write + std::io::Seek>(a0: &mut e2d_backup::database::Database<R>, a1: F) { let _: Result<F, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<R>>::write_skeleton::<F>(a0, a1); } }
    { fn call<F: std::io::Read + std::io::Write + std::io::Seek>(a0: e2d_backup::database::Database<F>, a1: u64) { let _: Result<F, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<F>>::bump_revision(a0, a1); } }
    { fn call<F: std::io::Read + std::io::Write + std::io::Seek, R: std::io::Read + std::io::Seek>(a0: e2d_backup::database::Database<F>, a1: &mut e2d_backup::database::Database<R>) { let _: Result<F, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<F>>::merge_skeleton::<R>(a0, a1); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: R) { let _: Result<e2d_backup::database::Database<R>, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<R>>::open(a0); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::database::Database<R>) { let _: Result<e2d_backup::database::Facts, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<R>>::facts(a0); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::database::Database<R>, a1: e2d_core::base::id::Revision) { let _: Result<e2d_backup::database::Since<'_, R>, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<R>>::since(a0, a1); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::database::Database<R>, a1: &e2d_backup::database::Change) { let _: Result<Vec<u8>, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<R>>::value(a0, a1); } }
    { fn call<R: std::io::Read + std::io::Seek>(a0: &mut e2d_backup::database::Database<R>, a1: Option<e2d_core::base::id::Revision>) { let _: Result<e2d_backup::database::Latest<'_, R>, e2d_backup::database::DatabaseError> = <e2d_backup::database::Database<R>>::latest(a0, a1); } }
    { fn shape(value: &e2d_backup::database::DatabaseError) {
        match *value {
            e2d_backup::database::DatabaseError::Bolt(ref f0) => { let _: *const e2d_backup::bolt::BoltError = f0; }
            e2d_backup::database::DatabaseError::NotEtcd(ref f0) => { let _: *const &'static str = f0; }
            e2d_backup::database::DatabaseError::Record { position: ref f0, what: ref f1 } => { let _: *const e2d_backup::database::Position = f0; let _: *const &'static str = f1; }
            e2d_backup::database::DatabaseError::Entry { bucket: ref f0, what: ref f1 } => { let _: *const &'static str = f0; let _: *const String = f1; }
            e2d_backup::database::DatabaseError::NotHeld { asked: ref f0, oldest: ref f1, newest: ref f2 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const e2d_core::base::id::Revision = f2; }
        }
    } }
    { fn traits() where e2d_backup::database::DatabaseError: Send + Sync + Unpin + std::convert::From<e2d_backup::bolt::BoltError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::database::Facts) {
        match *value {
            e2d_backup::database::Facts { revision: ref f0, compact_revision: ref f1, keys: ref f2, changes: ref f3, raft_index: ref f4, raft_term: ref f5, voters: ref f6, learners: ref f7, storage_version: ref f8, cluster_version: ref f9, members: ref f10, alarms: ref f11, leases: ref f12, auth_enabled: ref f13, auth_revision: ref f14, size_bytes: ref f15, in_use_bytes: ref f16 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const u64 = f2; let _: *const u64 = f3; let _: *const u64 = f4; let _: *const Option<u64> = f5; let _: *const Vec<e2d_core::base::id::MemberId> = f6; let _: *const Vec<e2d_core::base::id::MemberId> = f7; let _: *const Option<String> = f8; let _: *const Option<String> = f9; let _: *const Vec<e2d_backup::database::Member> = f10; let _: *const Vec<e2d_backup::database::Alarm> = f11; let _: *const u64 = f12; let _: *const bool = f13; let _: *const u64 = f14; let _: *const u64 = f15; let _: *const u64 = f16; }
        }
    } }
    { fn traits() where e2d_backup::database::Facts: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::database::KeyValue) {
        match *value {
            e2d_backup::database::KeyValue { key: ref f0, create_revision: ref f1, mod_revision: ref f2, version: ref f3, value: ref f4, lease: ref f5 } => { let _: *const Vec<u8> = f0; let _: *const i64 = f1; let _: *const i64 = f2; let _: *const i64 = f3; let _: *const Vec<u8> = f4; let _: *const i64 = f5; }
        }
    } }
    { fn traits() where e2d_backup::database::KeyValue: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape<'a, R>(value: &e2d_backup::database::Latest<'a, R>) {
        match *value {
            e2d_backup::database::Latest { .. } => {}
        }
    } }
    { fn shape(value: &e2d_backup::database::Lease) {
        match *value {
            e2d_backup::database::Lease { id: ref f0, ttl_seconds: ref f1 } => { let _: *const i64 = f0; let _: *const i64 = f1; }
        }
    } }
    { fn traits() where e2d_backup::database::Lease: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { let _: u64 = e2d_backup::database::MAX_VALUE_BYTES; }
    { fn shape(value: &e2d_backup::database::Member) {
        match *value {
            e2d_backup::database::Member { id: ref f0, name: ref f1, peer_urls: ref f2, client_urls: ref f3, is_learner: ref f4 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const String = f1; let _: *const Vec<String> = f2; let _: *const Vec<String> = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d_backup::database::Member: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::database::Position) {
        match *value {
            e2d_backup::database::Position { revision: ref f0, change: ref f1 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const i64 = f1; }
        }
    } }
    { fn traits() where e2d_backup::database::Position: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: e2d_backup::database::Position, a1: e2d_backup::database::Position) { let _: bool = <e2d_backup::database::Position>::directly_follows(a0, a1); } }
    { fn call(a0: e2d_backup::database::Position, a1: e2d_backup::database::Position) { let _: bool = <e2d_backup::database::Position>::is_next_to(a0, a1); } }
    { fn shape(value: &e2d_backup::database::Record) {
        match *value {
            e2d_backup::database::Record { position: ref f0, deletion: ref f1, value: ref f2 } => { let _: *const e2d_backup::database::Position = f0; let _: *const bool = f1; let _: *const Vec<u8> = f2; }
        }
    } }
    { fn traits() where e2d_backup::database::Record: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::database::Record) { let _: Vec<u8> = <e2d_backup::database::Record>::key(a0); } }
    { fn call(a0: &e2d_backup::database::Record) { let _: Result<i64, e2d_backup::database::DatabaseError> = <e2d_backup::database::Record>::lease(a0); } }
    { fn call(a0: &e2d_backup::database::Record) { let _: Result<e2d_backup::database::KeyValue, e2d_backup::database::DatabaseError> = <e2d_backup::database::Record>::key_value(a0); } }
    { fn call(a0: &e2d_backup::database::Record) { let _: Result<Option<e2d_backup::database::Change>, e2d_backup::database::DatabaseError> = <e2d_backup::database::Record>::change(a0); } }
    { fn shape<'a, R>(value: &e2d_backup::database::Since<'a, R>) {
        match *value {
            e2d_backup::database::Since { .. } => {}
        }
    } }
    { fn shape(value: &e2d_backup::delta::Chain) {
        let _: *const e2d_backup::segment::Chain = value;
        match *value {
            e2d_backup::delta::Chain { segments: ref f0, reaches: ref f1 } => { let _: *const Vec<e2d_backup::delta::DeltaName> = f0; let _: *const e2d_core::base::id::Revision = f1; }
        }
    } }
    { fn traits() where e2d_backup::delta::Chain: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: Vec<e2d_backup::delta::DeltaName>, a1: e2d_core::base::id::Revision, a2: e2d_core::base::id::Revision) { let _: e2d_backup::delta::Chain = <e2d_backup::delta::Chain>::find(a0, a1, a2); } }
    { fn shape(value: &e2d_backup::delta::ChainEnd) {
        let _: *const e2d_backup::segment::ChainEnd = value;
        let _: *const e2d_backup::segment::End = value;
        match *value {
            e2d_backup::delta::ChainEnd { revision: ref f0, joint: ref f1 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const Option<e2d_core::base::id::Digest> = f1; }
        }
    } }
    { fn traits() where e2d_backup::delta::ChainEnd: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::delta::Compared) {
        let _: *const e2d_backup::segment::Compared = value;
        match *value {
            e2d_backup::delta::Compared { conflict: ref f0, last_delta: ref f1, .. } => { let _: *const Option<e2d_core::base::id::Revision> = f0; let _: *const e2d_core::base::id::Revision = f1; }
        }
    } }
    { fn traits() where e2d_backup::delta::Compared: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::delta::Delta) {
        let _: *const e2d_backup::segment::Delta = value;
        let _: *const e2d_backup::segment::Segment = value;
        match *value {
            e2d_backup::delta::Delta { follows: ref f0, joint: ref f1, leases: ref f2, records: ref f3 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Digest = f1; let _: *const Vec<e2d_backup::database::Lease> = f2; let _: *const Vec<e2d_backup::database::Record> = f3; }
        }
    } }
    { fn traits() where e2d_backup::delta::Delta: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::delta::Delta) { let _: e2d_core::base::id::Revision = <e2d_backup::delta::Delta>::last(a0); } }
    { fn shape(value: &e2d_backup::delta::DeltaError) {
        let _: *const e2d_backup::segment::DeltaError = value;
        let _: *const e2d_backup::segment::SegmentError = value;
        match *value {
            e2d_backup::delta::DeltaError::List(ref f0) => { let _: *const e2d_backup::store::StoreError = f0; }
            e2d_backup::delta::DeltaError::Store { segment: ref f0, source: ref f1 } => { let _: *const e2d_backup::delta::DeltaName = f0; let _: *const e2d_backup::store::StoreError = f1; }
            e2d_backup::delta::DeltaError::Key { segment: ref f0, source: ref f1 } => { let _: *const e2d_backup::delta::DeltaName = f0; let _: *const e2d_backup::keys::KeyError = f1; }
            e2d_backup::delta::DeltaError::Gone(ref f0) => { let _: *const e2d_backup::delta::DeltaName = f0; }
            e2d_backup::delta::DeltaError::Damaged { segment: ref f0, what: ref f1 } => { let _: *const e2d_backup::delta::DeltaName = f0; let _: *const String = f1; }
            e2d_backup::delta::DeltaError::Parted { segment: ref f0, at: ref f1 } => { let _: *const e2d_backup::delta::DeltaName = f0; let _: *const e2d_core::base::id::Revision = f1; }
        }
    } }
    { fn traits() where e2d_backup::delta::DeltaError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::delta::DeltaError) { let _: e2d_backup::store::Disposition = <e2d_backup::delta::DeltaError>::disposition(a0); } }
    { fn call(a0: &e2d_backup::delta::DeltaError) { let _: bool = <e2d_backup::delta::DeltaError>::is_damage(a0); } }
    { fn call(a0: &e2d_backup::delta::DeltaError) { let _: bool = <e2d_backup::delta::DeltaError>::is_unusable(a0); } }
    { fn call(a0: &e2d_backup::delta::DeltaError, a1: &e2d_backup::delta::DeltaName) { let _: bool = <e2d_backup::delta::DeltaError>::rules_out(a0, a1); } }
    { fn call(a0: &e2d_backup::delta::DeltaError) { let _: bool = <e2d_backup::delta::DeltaError>::is_closed(a0); } }
    { fn shape(value: &e2d_backup::delta::DeltaName) {
        let _: *const e2d_backup::segment::DeltaName = value;
        let _: *const e2d_backup::segment::SegmentName = value;
        match *value {
            e2d_backup::delta::DeltaName { stream: ref f0, last: ref f1, follows: ref f2, written_at: ref f3, writer: ref f4, encrypted: ref f5 } => { let _: *const e2d_backup::delta::Stream = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const i64 = f3; let _: *const e2d_core::base::id::Nonce = f4; let _: *const bool = f5; }
        }
    } }
    { fn traits() where e2d_backup::delta::DeltaName: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { fn call(a0: &e2d_backup::delta::DeltaName) { let _: e2d_backup::store::Key = <e2d_backup::delta::DeltaName>::key(a0); } }
    { fn call(a0: &e2d_backup::store::Key) { let _: Option<e2d_backup::delta::DeltaName> = <e2d_backup::delta::DeltaName>::parse(a0); } }
    { fn call(a0: &e2d_backup::delta::DeltaName) { let _: jiff::Timestamp = <e2d_backup::delta::DeltaName>::timestamp(a0); } }
    { fn call(a0: &e2d_backup::delta::DeltaName) { let _: jiff::Timestamp = <e2d_backup::delta::DeltaName>::instant(a0); } }
    { fn shape(value: &e2d_backup::delta::DeltaReader) {
        let _: *const e2d_backup::segment::DeltaReader = value;
        match *value {
            e2d_backup::delta::DeltaReader { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::delta::DeltaReader: Send + Sync + Unpin {} }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: &[(e2d_backup::delta::DeltaName, u64)], a3: e2d_backup::delta::Packs) { let _: e2d_backup::delta::DeltaReader = <e2d_backup::delta::DeltaReader>::new(a0, a1, a2, a3).await; } }
    { fn call(a0: e2d_backup::delta::DeltaReader) { let _: e2d_backup::delta::DeltaReader = <e2d_backup::delta::DeltaReader>::with_low_memory(a0); } }
    { async fn call(a0: &mut e2d_backup::delta::DeltaReader) { let _: Result<Option<(e2d_backup::delta::DeltaName, e2d_backup::delta::Delta)>, e2d_backup::delta::DeltaError> = <e2d_backup::delta::DeltaReader>::next(a0).await; } }
    { fn shape(value: &e2d_backup::delta::EncodedDelta) {
        let _: *const e2d_backup::segment::EncodedDelta = value;
        let _: *const e2d_backup::segment::Packed = value;
        match *value {
            e2d_backup::delta::EncodedDelta { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::delta::EncodedDelta: Send + Sync + Unpin {} }
    { let _: usize = e2d_backup::delta::MAX_BYTES; }
    { let _: &str = e2d_backup::delta::PREFIX; }
    { fn shape(value: &e2d_backup::delta::Pack) {
        let _: *const e2d_backup::segment::Pack = value;
        match *value {
            e2d_backup::delta::Pack { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::delta::Pack: Send + Sync + Unpin {} }
    { async fn call(a0: e2d_backup::delta::Pack) { let _: Result<(), e2d_backup::store::StoreError> = <e2d_backup::delta::Pack>::upload(a0).await; } }
    { fn shape(value: &e2d_backup::delta::Packs) {
        let _: *const e2d_backup::segment::Packs = value;
        match *value {
            e2d_backup::delta::Packs::Use => {}
            e2d_backup::delta::Packs::Ignore => {}
        }
    } }
    { fn traits() where e2d_backup::delta::Packs: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::delta::RecentDeltas) {
        let _: *const e2d_backup::segment::RecentDeltas = value;
        match *value {
            e2d_backup::delta::RecentDeltas { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::delta::RecentDeltas: Send + Sync + Unpin + std::default::Default {} }
    { fn shape(value: &e2d_backup::delta::ReplayError) {
        let _: *const e2d_backup::segment::ReplayError = value;
        match *value {
            e2d_backup::delta::ReplayError::Segment(ref f0) => { let _: *const e2d_backup::delta::DeltaError = f0; }
            e2d_backup::delta::ReplayError::Gap { from: ref f0, reaches: ref f1, wanted: ref f2, source: ref f3 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const Option<e2d_backup::delta::DeltaError> = f3; }
            e2d_backup::delta::ReplayError::Database { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_backup::database::DatabaseError = f1; }
        }
    } }
    { fn traits() where e2d_backup::delta::ReplayError: Send + Sync + Unpin + std::convert::From<e2d_backup::delta::DeltaError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::delta::ReplayError) { let _: bool = <e2d_backup::delta::ReplayError>::is_damage(a0); } }
    { fn call(a0: &e2d_backup::delta::ReplayError) { let _: e2d_backup::store::Disposition = <e2d_backup::delta::ReplayError>::disposition(a0); } }
    { fn shape(value: &e2d_backup::delta::RevisionDigest) {
        let _: *const e2d_backup::segment::RevisionDigest = value;
        let _: *const e2d_backup::segment::Joint = value;
        match *value {
            e2d_backup::delta::RevisionDigest { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::delta::RevisionDigest: Send + Sync + Unpin {} }
    { fn call(a0: e2d_core::base::id::Revision) { let _: e2d_backup::delta::RevisionDigest = <e2d_backup::delta::RevisionDigest>::at(a0); } }
    { fn call(a0: &e2d_backup::delta::RevisionDigest) { let _: e2d_core::base::id::Revision = <e2d_backup::delta::RevisionDigest>::revision(a0); } }
    { fn call(a0: &mut e2d_backup::delta::RevisionDigest, a1: &e2d_backup::database::Record) { let _: () = <e2d_backup::delta::RevisionDigest>::add(a0, a1); } }
    { fn call(a0: &e2d_backup::delta::RevisionDigest) { let _: e2d_core::base::id::Digest = <e2d_backup::delta::RevisionDigest>::digest(a0); } }
    { fn call(a0: &mut e2d_backup::delta::RevisionDigest, a1: &e2d_backup::database::Record) { let _: () = <e2d_backup::delta::RevisionDigest>::note(a0, a1); } }
    { fn shape(value: &e2d_backup::delta::Stream) {
        let _: *const e2d_backup::segment::Stream = value;
        match *value {
            e2d_backup::delta::Stream { epoch: ref f0, cluster: ref f1 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::base::id::ClusterId = f1; }
        }
    } }
    { fn traits() where e2d_backup::delta::Stream: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: e2d_backup::delta::Stream = <e2d_backup::delta::Stream>::of(a0); } }
    { fn shape(value: &e2d_backup::delta::Summary) {
        let _: *const e2d_backup::segment::Summary = value;
        match *value {
            e2d_backup::delta::Summary { previous_digest: ref f0, last_digest: ref f1, changes: ref f2, .. } => { let _: *const Vec<u8> = f0; let _: *const Vec<u8> = f1; let _: *const Vec<e2d_backup::database::Change> = f2; }
        }
    } }
    { fn traits() where e2d_backup::delta::Summary: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::delta::SummaryReader) {
        let _: *const e2d_backup::segment::SummaryReader = value;
        match *value {
            e2d_backup::delta::SummaryReader { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::delta::SummaryReader: Send + Sync + Unpin {} }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: &[(e2d_backup::delta::DeltaName, u64)]) { let _: e2d_backup::delta::SummaryReader = <e2d_backup::delta::SummaryReader>::new(a0, a1, a2).await; } }
    { async fn call(a0: &mut e2d_backup::delta::SummaryReader) { let _: Result<Option<(e2d_backup::delta::DeltaName, e2d_backup::delta::Summary)>, e2d_backup::delta::DeltaError> = <e2d_backup::delta::SummaryReader>::next(a0).await; } }
    { fn shape(value: &e2d_backup::delta::WriteError) {
        let _: *const e2d_backup::segment::WriteError = value;
        match *value {
            e2d_backup::delta::WriteError::Store { segment: ref f0, source: ref f1 } => { let _: *const e2d_backup::delta::DeltaName = f0; let _: *const e2d_backup::store::StoreError = f1; }
            e2d_backup::delta::WriteError::Unfit(ref f0) => { let _: *const e2d_backup::delta::DeltaName = f0; }
        }
    } }
    { fn traits() where e2d_backup::delta::WriteError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::delta::WriteError) { let _: e2d_backup::store::Disposition = <e2d_backup::delta::WriteError>::disposition(a0); } }
    { fn shape(value: &e2d_backup::delta::Writer) {
        let _: *const e2d_backup::segment::Writer = value;
        match *value {
            e2d_backup::delta::Writer { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::delta::Writer: Send + Sync + Unpin {} }
    { async fn call(a0: std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: e2d_core::base::id::Nonce) { let _: Result<e2d_backup::delta::Writer, e2d_backup::keys::KeyError> = <e2d_backup::delta::Writer>::new(a0, a1, a2, a3).await; } }
    { async fn call(a0: &e2d_backup::delta::Writer, a1: e2d_backup::delta::Delta, a2: jiff::Timestamp) { let _: Result<e2d_backup::delta::EncodedDelta, e2d_backup::delta::WriteError> = <e2d_backup::delta::Writer>::pack(a0, a1, a2).await; } }
    { async fn call(a0: &e2d_backup::delta::Writer, a1: &e2d_backup::delta::EncodedDelta) { let _: Result<e2d_backup::delta::DeltaName, e2d_backup::delta::WriteError> = <e2d_backup::delta::Writer>::put(a0, a1).await; } }
    { fn call(a0: &e2d_backup::delta::Writer, a1: &e2d_backup::delta::EncodedDelta, a2: &e2d_backup::delta::RecentDeltas) { let _: () = <e2d_backup::delta::Writer>::cache(a0, a1, a2); } }
    { fn call(a0: &mut e2d_backup::delta::Writer, a1: e2d_backup::delta::EncodedDelta) { let _: Option<e2d_backup::delta::Pack> = <e2d_backup::delta::Writer>::add_to_pack(a0, a1); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store)) { let _: Result<Vec<e2d_backup::delta::DeltaName>, e2d_backup::store::StoreError> = e2d_backup::delta::all_deltas(a0).await; } }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: &camino::Utf8Path, a4: e2d_core::base::id::Revision) { let _: Result<e2d_backup::delta::Compared, e2d_backup::delta::ReplayError> = e2d_backup::delta::compare(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: e2d_core::base::id::Revision) { let _: Result<e2d_backup::delta::ChainEnd, e2d_backup::delta::DeltaError> = e2d_backup::delta::find_chain_end(a0, a1, a2, a3).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: e2d_core::base::id::Revision) { let _: Result<Option<e2d_backup::delta::ChainEnd>, e2d_backup::delta::DeltaError> = e2d_backup::delta::find_overtaken_end(a0, a1, a2, a3).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store)) { let _: Result<Vec<(e2d_backup::delta::Stream, e2d_backup::keys::KeyLocation)>, e2d_backup::store::StoreError> = e2d_backup::delta::key_locations(a0).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: e2d_backup::delta::Stream, a2: e2d_core::base::id::Revision) { let _: Result<Vec<e2d_backup::delta::DeltaName>, e2d_backup::store::StoreError> = e2d_backup::delta::list(a0, a1, a2).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: e2d_core::base::id::Revision, a4: e2d_core::base::id::Revision) { let _: Result<std::collections::BTreeMap<e2d_backup::delta::DeltaName, u64>, e2d_backup::store::StoreError> = e2d_backup::delta::list_between(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: e2d_core::base::id::Revision) { let _: Result<std::collections::BTreeMap<e2d_backup::delta::DeltaName, u64>, e2d_backup::store::StoreError> = e2d_backup::delta::list_usable(a0, a1, a2, a3).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: Option<&e2d_backup::keys::DataKey>, a2: e2d_backup::delta::DeltaName) { let _: Result<e2d_backup::delta::Delta, e2d_backup::delta::DeltaError> = e2d_backup::delta::read(a0, a1, a2).await; } }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: &camino::Utf8Path, a4: e2d_core::base::id::Revision, a5: &std::sync::atomic::AtomicU64) { let _: Result<e2d_core::base::id::Revision, e2d_backup::delta::ReplayError> = e2d_backup::delta::replay(a0, a1, a2, a3, a4, a5).await; } }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: (std::fs::File, &camino::Utf8Path), a4: e2d_core::base::id::Revision, a5: e2d_backup::delta::Packs, a6: &std::sync::atomic::AtomicU64) { let _: Result<e2d_core::base::id::Revision, e2d_backup::delta::ReplayError> = e2d_backup::delta::replay_into(a0, a1, a2, a3, a4, a5, a6).await; } }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: (std::fs::File, &camino::Utf8Path), a4: e2d_core::base::id::Revision, a5: &std::sync::atomic::AtomicU64) { let _: Result<e2d_core::base::id::Revision, e2d_backup::delta::ReplayError> = e2d_backup::delta::replay_using_reserve(a0, a1, a2, a3, a4, a5).await; } }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: e2d_backup::delta::Stream, a3: (std::fs::File, &camino::Utf8Path), a4: e2d_core::base::id::Revision) { let _: Result<e2d_core::base::id::Revision, e2d_backup::delta::ReplayError> = e2d_backup::delta::replay_with_low_memory(a0, a1, a2, a3, a4).await; } }
    { fn shape(value: &e2d_backup::keys::DataKey) {
        match *value {
            e2d_backup::keys::DataKey { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::keys::DataKey: Send + Sync + Unpin + std::convert::From<zeroize::Zeroizing<[u8; 32]>> {} }
    { fn shape(value: &e2d_backup::keys::FileKey) {
        match *value {
            e2d_backup::keys::FileKey { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::keys::FileKey: Send + Sync + Unpin + e2d_backup::keys::MasterKey + std::fmt::Debug {} }
    { fn call(a0: &[u8]) { let _: e2d_backup::keys::FileKey = <e2d_backup::keys::FileKey>::new(a0); } }
    { let _: usize = e2d_backup::keys::KEY_BYTES; }
    { fn shape(value: &e2d_backup::keys::KeyError) {
        match *value {
            e2d_backup::keys::KeyError::Store { place: ref f0, source: ref f1 } => { let _: *const e2d_backup::keys::KeyLocation = f0; let _: *const e2d_backup::store::StoreError = f1; }
            e2d_backup::keys::KeyError::Missing { place: ref f0 } => { let _: *const e2d_backup::keys::KeyLocation = f0; }
            e2d_backup::keys::KeyError::Malformed { place: ref f0 } => { let _: *const e2d_backup::keys::KeyLocation = f0; }
            e2d_backup::keys::KeyError::Unknown { place: ref f0, master: ref f1 } => { let _: *const e2d_backup::keys::KeyLocation = f0; let _: *const String = f1; }
            e2d_backup::keys::KeyError::Master { place: ref f0, master: ref f1, source: ref f2 } => { let _: *const e2d_backup::keys::KeyLocation = f0; let _: *const String = f1; let _: *const e2d_backup::keys::MasterKeyError = f2; }
        }
    } }
    { fn traits() where e2d_backup::keys::KeyError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::keys::KeyError) { let _: e2d_backup::store::Disposition = <e2d_backup::keys::KeyError>::disposition(a0); } }
    { fn shape(value: &e2d_backup::keys::KeyLocation) {
        let _: *const e2d_backup::keys::KeyPlace = value;
        match *value {
            e2d_backup::keys::KeyLocation { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::keys::KeyLocation: Clone + Eq + PartialEq + Send + Sync + Unpin + std::convert::From<e2d_backup::snapshot::SnapshotName> + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::keys::Keys) {
        match *value {
            e2d_backup::keys::Keys { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::keys::Keys: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: Vec<std::sync::Arc<(dyn e2d_backup::keys::MasterKey)>>) { let _: e2d_backup::keys::Keys = <e2d_backup::keys::Keys>::new(a0); } }
    { fn call(a0: e2d_backup::keys::Keys) { let _: e2d_backup::keys::Keys = <e2d_backup::keys::Keys>::decrypt_only(a0); } }
    { fn call(a0: &e2d_backup::keys::Keys) { let _: bool = <e2d_backup::keys::Keys>::encrypts(a0); } }
    { fn call(a0: &e2d_backup::keys::Keys) { let _: Option<String> = <e2d_backup::keys::Keys>::primary_id(a0); } }
    { async fn call(a0: &e2d_backup::keys::Keys, a1: &(dyn e2d_backup::store::Store), a2: e2d_backup::snapshot::SnapshotName) { let _: Result<Option<e2d_backup::keys::KeyError>, e2d_backup::store::StoreError> = <e2d_backup::keys::Keys>::find_missing_master_key(a0, a1, a2).await; } }
    { async fn call(a0: &e2d_backup::keys::Keys, a1: &(dyn e2d_backup::store::Store), a2: &e2d_backup::snapshot::StoredSnapshot) { let _: Result<e2d_backup::keys::Rewrapped, e2d_backup::keys::KeyError> = <e2d_backup::keys::Keys>::rewrap(a0, a1, a2).await; } }
    { async fn call(a0: &e2d_backup::keys::Keys, a1: &(dyn e2d_backup::store::Store), a2: &e2d_backup::keys::KeyLocation) { let _: Result<e2d_backup::keys::Rewrapped, e2d_backup::keys::KeyError> = <e2d_backup::keys::Keys>::rewrap_data_key(a0, a1, a2).await; } }
    { fn call(a0: e2d_backup::keys::Keys) { let _: e2d_backup::keys::Keys = <e2d_backup::keys::Keys>::only_to_open(a0); } }
    { fn call(a0: &e2d_backup::keys::Keys) { let _: Option<String> = <e2d_backup::keys::Keys>::first(a0); } }
    { async fn call(a0: &e2d_backup::keys::Keys, a1: &(dyn e2d_backup::store::Store), a2: &e2d_backup::keys::KeyLocation) { let _: Result<e2d_backup::keys::Rewrapped, e2d_backup::keys::KeyError> = <e2d_backup::keys::Keys>::rewrap_place(a0, a1, a2).await; } }
    { struct Caller<Any>(Any); impl<Any> e2d_backup::keys::MasterKey for Caller<Any> where Self: Send + Sync + std::fmt::Debug {
        fn id(self: &Self) -> String { any() }
        fn wrap<'a>(self: &'a Self, a1: &'a e2d_backup::keys::Secret) -> e2d_backup::store::BoxFuture<'a, Result<e2d_backup::keys::Wrapped, e2d_backup::keys::MasterKeyError>> { any() }
        fn unwrap<'a>(self: &'a Self, a1: &'a str, a2: &'a [u8]) -> e2d_backup::store::BoxFuture<'a, Result<e2d_backup::keys::Secret, e2d_backup::keys::MasterKeyError>> { any() }
    } }
    { struct Caller<Any>(Any); impl<Any> e2d_backup::keys::MasterKey for Caller<Any> where Self: Send + Sync + std::fmt::Debug {
        fn id(self: &Self) -> String { any() }
        fn may_be(self: &Self, a1: &str) -> bool { any() }
        fn wrap<'a>(self: &'a Self, a1: &'a e2d_backup::keys::Secret) -> e2d_backup::store::BoxFuture<'a, Result<e2d_backup::keys::Wrapped, e2d_backup::keys::MasterKeyError>> { any() }
        fn unwrap<'a>(self: &'a Self, a1: &'a str, a2: &'a [u8]) -> e2d_backup::store::BoxFuture<'a, Result<e2d_backup::keys::Secret, e2d_backup::keys::MasterKeyError>> { any() }
    } }
    { fn shape(value: &e2d_backup::keys::MasterKeyError) {
        match *value {
            e2d_backup::keys::MasterKeyError::Unreachable(ref f0) => { let _: *const Box<(dyn std::error::Error + Send + Sync)> = f0; }
            e2d_backup::keys::MasterKeyError::Unfit => {}
            e2d_backup::keys::MasterKeyError::Refused(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_backup::keys::MasterKeyError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::keys::Passphrase) {
        match *value {
            e2d_backup::keys::Passphrase { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::keys::Passphrase: Send + Sync + Unpin + e2d_backup::keys::MasterKey + std::fmt::Debug {} }
    { fn call() { let _: Result<e2d_backup::keys::Passphrase, e2d_backup::keys::MasterKeyError> = <e2d_backup::keys::Passphrase>::new(any::<_>()); } }
    { fn shape(value: &e2d_backup::keys::Rewrapped) {
        match *value {
            e2d_backup::keys::Rewrapped::Done => {}
            e2d_backup::keys::Rewrapped::AsItWas => {}
            e2d_backup::keys::Rewrapped::InClear => {}
        }
    } }
    { fn traits() where e2d_backup::keys::Rewrapped: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::keys::Secret) {
        let _: *const zeroize::Zeroizing<[u8; 32]> = value;
    } }
    { fn shape(value: &e2d_backup::keys::Wrapped) {
        match *value {
            e2d_backup::keys::Wrapped { wrapping: ref f0, bytes: ref f1, resolved_key_id: ref f2 } => { let _: *const String = f0; let _: *const Vec<u8> = f1; let _: *const Option<String> = f2; }
        }
    } }
    { fn traits() where e2d_backup::keys::Wrapped: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::legacy::BackupImportError) {
        let _: *const e2d_backup::old::BackupImportError = value;
        let _: *const e2d_backup::old::OldError = value;
        match *value {
            e2d_backup::legacy::BackupImportError::Source(ref f0) => { let _: *const std::io::Error = f0; }
            e2d_backup::legacy::BackupImportError::Packed(ref f0) => { let _: *const std::io::Error = f0; }
            e2d_backup::legacy::BackupImportError::UnknownFormat => {}
            e2d_backup::legacy::BackupImportError::NoDatabase => {}
            e2d_backup::legacy::BackupImportError::Encrypted(ref f0) => { let _: *const &'static str = f0; }
            e2d_backup::legacy::BackupImportError::Ambiguous(ref f0, ref f1) => { let _: *const String = f0; let _: *const String = f1; }
            e2d_backup::legacy::BackupImportError::TooDeep(ref f0) => { let _: *const usize = f0; }
            e2d_backup::legacy::BackupImportError::NoKey => {}
            e2d_backup::legacy::BackupImportError::OtherKey => {}
            e2d_backup::legacy::BackupImportError::Changed => {}
            e2d_backup::legacy::BackupImportError::Size { claimed_bytes: ref f0, found_bytes: ref f1 } => { let _: *const u64 = f0; let _: *const u64 = f1; }
            e2d_backup::legacy::BackupImportError::Database(ref f0) => { let _: *const e2d_backup::database::DatabaseError = f0; }
            e2d_backup::legacy::BackupImportError::Scratch { folder: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d_backup::legacy::BackupImportError::Library => {}
        }
    } }
    { fn traits() where e2d_backup::legacy::BackupImportError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::legacy::ExtractedBackup) {
        let _: *const e2d_backup::old::ExtractedBackup = value;
        let _: *const e2d_backup::old::OldBackup = value;
        match *value {
            e2d_backup::legacy::ExtractedBackup { facts: ref f0, .. } => { let _: *const e2d_backup::database::Facts = f0; }
        }
    } }
    { fn traits() where e2d_backup::legacy::ExtractedBackup: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &mut e2d_backup::legacy::ExtractedBackup, a1: &(dyn e2d_backup::store::Store), a2: &e2d_backup::keys::Keys, a3: e2d_core::base::id::LineageId, a4: e2d_core::base::id::Nonce, a5: jiff::Timestamp) { let _: Result<e2d_backup::snapshot::StoredSnapshot, e2d_backup::snapshot::WriteError> = <e2d_backup::legacy::ExtractedBackup>::write_snapshot(a0, a1, a2, a3, a4, a5).await; } }
    { async fn call(a0: &mut e2d_backup::legacy::ExtractedBackup, a1: &(dyn e2d_backup::store::Store), a2: &e2d_backup::keys::Keys, a3: e2d_core::base::id::LineageId, a4: e2d_core::base::id::Nonce, a5: jiff::Timestamp) { let _: Result<e2d_backup::snapshot::StoredSnapshot, e2d_backup::snapshot::WriteError> = <e2d_backup::legacy::ExtractedBackup>::archive(a0, a1, a2, a3, a4, a5).await; } }
    { fn shape(value: &e2d_backup::legacy::FindError) {
        let _: *const e2d_backup::old::FindError = value;
        match *value {
            e2d_backup::legacy::FindError::Store(ref f0) => { let _: *const e2d_backup::store::StoreError = f0; }
            e2d_backup::legacy::FindError::Nothing { store: ref f0 } => { let _: *const String = f0; }
            e2d_backup::legacy::FindError::Pointer { store: ref f0 } => { let _: *const String = f0; }
            e2d_backup::legacy::FindError::Missing(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_backup::legacy::FindError: Send + Sync + Unpin + std::convert::From<e2d_backup::store::StoreError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::legacy::LegacyKey) {
        let _: *const e2d_backup::old::LegacyKey = value;
        let _: *const e2d_backup::old::OldKey = value;
        match *value {
            e2d_backup::legacy::LegacyKey { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::legacy::LegacyKey: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &[u8]) { let _: e2d_backup::legacy::LegacyKey = <e2d_backup::legacy::LegacyKey>::from_ca_key(a0); } }
    { fn call(a0: &[u8]) { let _: e2d_backup::legacy::LegacyKey = <e2d_backup::legacy::LegacyKey>::of_authority(a0); } }
    { fn shape(value: &e2d_backup::legacy::LegacyStore) {
        let _: *const e2d_backup::old::LegacyStore = value;
        let _: *const e2d_backup::old::OldShelf = value;
        match *value {
            e2d_backup::legacy::LegacyStore { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::legacy::LegacyStore: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &camino::Utf8Path) { let _: e2d_backup::legacy::LegacyStore = <e2d_backup::legacy::LegacyStore>::directory(a0); } }
    { fn call(a0: std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: (impl std::convert::Into<String>)) { let _: e2d_backup::legacy::LegacyStore = <e2d_backup::legacy::LegacyStore>::bucket(a0, a1); } }
    { fn call(a0: &e2d_backup::legacy::LegacyStore, a1: &e2d_backup::store::Key) { let _: String = <e2d_backup::legacy::LegacyStore>::describe(a0, a1); } }
    { async fn call(a0: &e2d_backup::legacy::LegacyStore, a1: &e2d_backup::store::Key) { let _: Result<e2d_backup::store::Download, e2d_backup::legacy::FindError> = <e2d_backup::legacy::LegacyStore>::open(a0, a1).await; } }
    { async fn call(a0: &e2d_backup::legacy::LegacyStore) { let _: Result<e2d_backup::store::Key, e2d_backup::legacy::FindError> = <e2d_backup::legacy::LegacyStore>::newest(a0).await; } }
    { async fn call(a0: &e2d_backup::legacy::LegacyStore, a1: (&(dyn e2d_backup::store::Store), &e2d_backup::keys::Keys), a2: &e2d_backup::snapshot::StoredSnapshot, a3: &camino::Utf8Path, a4: jiff::Timestamp) { let _: Result<e2d_backup::store::Key, e2d_backup::legacy::PutError> = <e2d_backup::legacy::LegacyStore>::put(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &e2d_backup::legacy::LegacyStore, a1: e2d_backup::snapshot::Replayed, a2: &camino::Utf8Path, a3: jiff::Timestamp) { let _: Result<e2d_backup::store::Key, e2d_backup::legacy::PutError> = <e2d_backup::legacy::LegacyStore>::put_replayed(a0, a1, a2, a3).await; } }
    { fn call(a0: &camino::Utf8Path) { let _: e2d_backup::legacy::LegacyStore = <e2d_backup::legacy::LegacyStore>::folder(a0); } }
    { fn shape(value: &e2d_backup::legacy::PutError) {
        let _: *const e2d_backup::old::PutError = value;
        match *value {
            e2d_backup::legacy::PutError::Fetch(ref f0) => { let _: *const e2d_backup::snapshot::FetchError = f0; }
            e2d_backup::legacy::PutError::Store(ref f0) => { let _: *const e2d_backup::store::StoreError = f0; }
            e2d_backup::legacy::PutError::Link(ref f0, ref f1) => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_backup::legacy::PutError: Send + Sync + Unpin + std::convert::From<e2d_backup::snapshot::FetchError> + std::convert::From<e2d_backup::store::StoreError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { async fn call(a0: &mut (dyn tokio::io::AsyncRead + Send + Unpin), a1: Option<&e2d_backup::legacy::LegacyKey>, a2: &camino::Utf8Path) { let _: Result<e2d_backup::legacy::ExtractedBackup, e2d_backup::legacy::BackupImportError> = e2d_backup::legacy::read(a0, a1, a2).await; } }
    { let _: &str = e2d_backup::lineage::KEY; }
    { let _: usize = e2d_backup::lineage::MAX_BYTES; }
    { let _: &str = e2d_backup::lineage::REPLICA_KEY; }
    { fn call(a0: &[u8]) { let _: bool = e2d_backup::lineage::is_truncated(a0); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store)) { let _: Result<Option<e2d_backup::store::Object>, e2d_backup::store::StoreError> = e2d_backup::lineage::read(a0).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store)) { let _: Result<Option<e2d_backup::store::Object>, e2d_backup::store::StoreError> = e2d_backup::lineage::read_copy(a0).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store)) { let _: Result<e2d_core::state::epoch_log::EpochLog, e2d_backup::store::StoreError> = e2d_backup::lineage::read_epoch_log(a0).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store)) { let _: Result<Option<e2d_backup::store::Object>, e2d_backup::store::StoreError> = e2d_backup::lineage::read_original_or_copy(a0).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &[u8], a2: e2d_backup::store::Condition) { let _: Result<e2d_backup::store::Version, e2d_backup::store::StoreError> = e2d_backup::lineage::write(a0, a1, a2).await; } }
    { let _: &str = e2d_backup::liveness::PREFIX; }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: e2d_backup::delta::Stream, a2: (impl std::ops::Fn(&e2d_core::observe::LivenessRecord) -> Option<e2d_core::observe::LivenessRecord>)) { let _: Result<e2d_core::observe::LivenessRecord, e2d_backup::store::StoreError> = e2d_backup::liveness::update(a0, a1, a2).await; } }
    { fn shape(value: &e2d_backup::replica::Copier) {
        match *value {
            e2d_backup::replica::Copier { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::replica::Copier: Send + Sync + Unpin {} }
    { fn call(a0: std::sync::Arc<e2d_backup::replica::Route>, a1: e2d_core::base::id::NodeId) { let _: e2d_backup::replica::Copier = <e2d_backup::replica::Copier>::new(a0, a1); } }
    { async fn call(a0: &mut e2d_backup::replica::Copier, a1: jiff::Timestamp) { let _: Result<e2d_backup::replica::Plan, e2d_backup::replica::ReplicaError> = <e2d_backup::replica::Copier>::plan(a0, a1).await; } }
    { async fn call(a0: &e2d_backup::replica::Copier, a1: &e2d_backup::replica::Plan) { let _: Result<(), e2d_backup::replica::ReplicaError> = <e2d_backup::replica::Copier>::copy_lineage(a0, a1).await; } }
    { async fn call(a0: &e2d_backup::replica::Copier, a1: &mut e2d_backup::replica::Plan) { let _: Result<bool, e2d_backup::replica::ReplicaError> = <e2d_backup::replica::Copier>::copy_snapshot(a0, a1).await; } }
    { async fn call(a0: &e2d_backup::replica::Copier) { let _: Result<(), e2d_backup::replica::ReplicaError> = <e2d_backup::replica::Copier>::copy_secrets(a0).await; } }
    { async fn call(a0: &mut e2d_backup::replica::Copier, a1: &e2d_backup::replica::Plan, a2: jiff::Timestamp, a3: std::time::Duration) { let _: Result<e2d_backup::retention::PrunableBackups, e2d_backup::replica::ReplicaError> = <e2d_backup::replica::Copier>::prune(a0, a1, a2, a3).await; } }
    { fn shape(value: &e2d_backup::replica::DeltaCopier) {
        match *value {
            e2d_backup::replica::DeltaCopier { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::replica::DeltaCopier: Send + Sync + Unpin {} }
    { fn call(a0: std::sync::Arc<e2d_backup::replica::Route>) { let _: e2d_backup::replica::DeltaCopier = <e2d_backup::replica::DeltaCopier>::new(a0); } }
    { fn call(a0: &e2d_backup::replica::DeltaCopier) { let _: usize = <e2d_backup::replica::DeltaCopier>::uploaded(a0); } }
    { fn call(a0: std::sync::Arc<e2d_backup::replica::Route>) { let _: e2d_backup::replica::DeltaCopier = <e2d_backup::replica::DeltaCopier>::quick(a0); } }
    { fn call(a0: &mut e2d_backup::replica::DeltaCopier) { let _: () = <e2d_backup::replica::DeltaCopier>::forget_listing(a0); } }
    { async fn call(a0: &mut e2d_backup::replica::DeltaCopier, a1: &e2d_backup::replica::Plan) { let _: Result<Option<e2d_backup::replica::Reach>, e2d_backup::replica::ReplicaError> = <e2d_backup::replica::DeltaCopier>::copy_latest(a0, a1).await; } }
    { async fn call(a0: &mut e2d_backup::replica::DeltaCopier, a1: &e2d_backup::replica::Plan) { let _: Result<(), e2d_backup::replica::ReplicaError> = <e2d_backup::replica::DeltaCopier>::copy_history(a0, a1).await; } }
    { fn shape(value: &e2d_backup::replica::KeyedStore) {
        match *value {
            e2d_backup::replica::KeyedStore { store: ref f0, keys: ref f1 } => { let _: *const std::sync::Arc<(dyn e2d_backup::store::Store)> = f0; let _: *const e2d_backup::keys::Keys = f1; }
        }
    } }
    { fn traits() where e2d_backup::replica::KeyedStore: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::replica::Plan) {
        match *value {
            e2d_backup::replica::Plan { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::replica::Plan: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::replica::Plan) { let _: &e2d_core::state::lineage::Lineage = <e2d_backup::replica::Plan>::lineage(a0); } }
    { fn call(a0: &e2d_backup::replica::Plan) { let _: usize = <e2d_backup::replica::Plan>::missing_snapshots(a0); } }
    { fn call(a0: &e2d_backup::replica::Plan) { let _: bool = <e2d_backup::replica::Plan>::has_latest_snapshot(a0); } }
    { fn call(a0: &e2d_backup::replica::Plan) { let _: Result<(), e2d_backup::replica::ReplicaError> = <e2d_backup::replica::Plan>::check_damage(a0); } }
    { fn shape(value: &e2d_backup::replica::Reach) {
        match *value {
            e2d_backup::replica::Reach { epoch: ref f0, revision: ref f1, is_current: ref f2, .. } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where e2d_backup::replica::Reach: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::replica::ReplicaError) {
        match *value {
            e2d_backup::replica::ReplicaError::SameStore(ref f0) => { let _: *const String = f0; }
            e2d_backup::replica::ReplicaError::OtherPrimary(ref f0, ref f1) => { let _: *const String = f0; let _: *const e2d_core::base::id::LineageId = f1; }
            e2d_backup::replica::ReplicaError::OtherLineage { store: ref f0, found: ref f1, expected: ref f2 } => { let _: *const String = f0; let _: *const e2d_core::base::id::LineageId = f1; let _: *const e2d_core::base::id::LineageId = f2; }
            e2d_backup::replica::ReplicaError::LaterEpoch { store: ref f0, found: ref f1, expected: ref f2 } => { let _: *const String = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::base::id::Epoch = f2; }
            e2d_backup::replica::ReplicaError::OtherSource { store: ref f0, primary: ref f1, offered: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; }
            e2d_backup::replica::ReplicaError::Incomplete(ref f0) => { let _: *const String = f0; }
            e2d_backup::replica::ReplicaError::NotEmpty(ref f0) => { let _: *const String = f0; }
            e2d_backup::replica::ReplicaError::NoKey(ref f0) => { let _: *const String = f0; }
            e2d_backup::replica::ReplicaError::UnencryptedSource(ref f0) => { let _: *const String = f0; }
            e2d_backup::replica::ReplicaError::NoLineage(ref f0) => { let _: *const String = f0; }
            e2d_backup::replica::ReplicaError::Unreadable { store: ref f0, reason: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
            e2d_backup::replica::ReplicaError::Deleted(ref f0) => { let _: *const e2d_backup::snapshot::SnapshotName = f0; }
            e2d_backup::replica::ReplicaError::Damaged(ref f0, ref f1) => { let _: *const e2d_backup::snapshot::SnapshotName = f0; let _: *const String = f1; }
            e2d_backup::replica::ReplicaError::Timeout(ref f0) => { let _: *const e2d_backup::snapshot::SnapshotName = f0; }
            e2d_backup::replica::ReplicaError::Store(ref f0) => { let _: *const e2d_backup::store::StoreError = f0; }
            e2d_backup::replica::ReplicaError::Key(ref f0) => { let _: *const e2d_backup::keys::KeyError = f0; }
            e2d_backup::replica::ReplicaError::Check(ref f0) => { let _: *const e2d_backup::snapshot::CheckError = f0; }
            e2d_backup::replica::ReplicaError::ReadDelta(ref f0) => { let _: *const e2d_backup::delta::DeltaError = f0; }
            e2d_backup::replica::ReplicaError::WriteDelta(ref f0) => { let _: *const e2d_backup::delta::WriteError = f0; }
            e2d_backup::replica::ReplicaError::Secrets(ref f0) => { let _: *const e2d_backup::secrets::SecretsError = f0; }
            _ => {}
        }
    } }
    { fn traits() where e2d_backup::replica::ReplicaError: Send + Sync + Unpin + std::convert::From<e2d_backup::delta::DeltaError> + std::convert::From<e2d_backup::delta::WriteError> + std::convert::From<e2d_backup::keys::KeyError> + std::convert::From<e2d_backup::secrets::SecretsError> + std::convert::From<e2d_backup::snapshot::CheckError> + std::convert::From<e2d_backup::store::StoreError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::replica::ReplicaError) { let _: bool = <e2d_backup::replica::ReplicaError>::is_refusal(a0); } }
    { fn call(a0: &e2d_backup::replica::ReplicaError) { let _: e2d_backup::store::Disposition = <e2d_backup::replica::ReplicaError>::disposition(a0); } }
    { fn shape(value: &e2d_backup::replica::Route) {
        match *value {
            e2d_backup::replica::Route { source: ref f0, replica: ref f1, keep: ref f2, scratch: ref f3, recent: ref f4, .. } => { let _: *const e2d_backup::replica::KeyedStore = f0; let _: *const e2d_backup::replica::KeyedStore = f1; let _: *const e2d_core::protocol::retention::Rules = f2; let _: *const camino::Utf8PathBuf = f3; let _: *const e2d_backup::delta::RecentDeltas = f4; }
        }
    } }
    { fn traits() where e2d_backup::replica::Route: Send + Sync + Unpin {} }
    { async fn call(a0: &e2d_backup::replica::Route, a1: &e2d_core::state::lineage::Lineage, a2: e2d_core::base::id::Revision) { let _: Result<Option<e2d_core::base::id::Revision>, e2d_backup::replica::ReplicaError> = <e2d_backup::replica::Route>::copied_beyond(a0, a1, a2).await; } }
    { async fn call(a0: &e2d_backup::replica::Route, a1: &e2d_backup::replica::Plan, a2: e2d_backup::replica::Reach) { let _: Result<(), e2d_backup::replica::ReplicaError> = <e2d_backup::replica::Route>::record_shutdown(a0, a1, a2).await; } }
    { fn call(a0: &e2d_backup::replica::Route, a1: e2d_core::state::node_details::Fingerprint) { let _: () = <e2d_backup::replica::Route>::accept_primary(a0, a1); } }
    { async fn call(a0: &e2d_backup::replica::Route) { let _: Result<(), e2d_backup::store::StoreError> = <e2d_backup::replica::Route>::record_primary(a0).await; } }
    { async fn call(a0: &e2d_backup::replica::Route) { let _: Result<Option<Vec<u8>>, e2d_backup::replica::ReplicaError> = <e2d_backup::replica::Route>::copied_lineage(a0).await; } }
    { fn call(a0: e2d_backup::replica::KeyedStore, a1: e2d_backup::replica::KeyedStore, a2: e2d_core::protocol::retention::Rules, a3: camino::Utf8PathBuf) { let _: std::sync::Arc<e2d_backup::replica::Route> = <e2d_backup::replica::Route>::new(a0, a1, a2, a3); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store)) { let _: Result<bool, e2d_backup::store::StoreError> = e2d_backup::replica::has_backups(a0).await; } }
    { fn shape(value: &e2d_backup::restorable::Audit) {
        match *value {
            e2d_backup::restorable::Audit { revision: ref f0, damage: ref f1, overlap: ref f2, .. } => { let _: *const Option<e2d_core::base::id::Revision> = f0; let _: *const Option<String> = f1; let _: *const Option<e2d_core::base::id::Revision> = f2; }
        }
    } }
    { fn traits() where e2d_backup::restorable::Audit: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::restorable::Auditor) {
        match *value {
            e2d_backup::restorable::Auditor { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::restorable::Auditor: Send + Sync + Unpin {} }
    { fn call(a0: std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: e2d_backup::keys::Keys) { let _: e2d_backup::restorable::Auditor = <e2d_backup::restorable::Auditor>::new(a0, a1); } }
    { fn call(a0: &e2d_backup::restorable::Auditor, a1: &e2d_backup::delta::EncodedDelta) { let _: () = <e2d_backup::restorable::Auditor>::on_uploaded(a0, a1); } }
    { fn call(a0: &e2d_backup::restorable::Auditor, a1: &e2d_backup::delta::Writer) { let _: () = <e2d_backup::restorable::Auditor>::watch_writer(a0, a1); } }
    { fn call(a0: &e2d_backup::restorable::Auditor, a1: &e2d_backup::delta::Writer) { let _: bool = <e2d_backup::restorable::Auditor>::has_lost_key_of(a0, a1); } }
    { async fn call(a0: &e2d_backup::restorable::Auditor, a1: &e2d_backup::catalogue::Contents, a2: e2d_core::base::id::LineageId, a3: e2d_backup::delta::Stream, a4: e2d_backup::restorable::Depth) { let _: Result<e2d_backup::restorable::Audit, e2d_backup::delta::DeltaError> = <e2d_backup::restorable::Auditor>::audit(a0, a1, a2, a3, a4).await; } }
    { fn shape(value: &e2d_backup::restorable::Depth) {
        match *value {
            e2d_backup::restorable::Depth::Full => {}
            e2d_backup::restorable::Depth::Quick => {}
            _ => {}
        }
    } }
    { fn traits() where e2d_backup::restorable::Depth: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::restorable::Gap) {
        match *value {
            e2d_backup::restorable::Gap { reaches: ref f0, written: ref f1, .. } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; }
        }
    } }
    { fn traits() where e2d_backup::restorable::Gap: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: &e2d_backup::catalogue::Contents, a1: &e2d_core::state::lineage::Lineage, a2: &e2d_backup::catalogue::ListedSnapshot) { let _: Option<e2d_core::base::id::Revision> = e2d_backup::restorable::epoch_end(a0, a1, a2); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::catalogue::Contents, a3: Option<&e2d_core::state::lineage::Lineage>, a4: &e2d_backup::catalogue::ListedSnapshot) { let _: Result<Option<e2d_backup::restorable::Gap>, e2d_backup::store::StoreError> = e2d_backup::restorable::find_gap(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::catalogue::Contents, a3: e2d_backup::delta::Stream, a4: e2d_core::base::id::Revision) { let _: Result<e2d_core::base::id::Revision, e2d_backup::store::StoreError> = e2d_backup::restorable::last_written(a0, a1, a2, a3, a4).await; } }
    { fn call(a0: &e2d_backup::catalogue::Contents, a1: Option<&e2d_core::state::lineage::Lineage>, a2: &e2d_backup::catalogue::ListedSnapshot) { let _: e2d_core::base::id::Revision = e2d_backup::restorable::latest_revision(a0, a1, a2); } }
    { fn call<'a>(a0: &'a e2d_backup::catalogue::Contents, a1: &e2d_backup::catalogue::ListedSnapshot) { let _: Option<&'a e2d_backup::catalogue::ListedSnapshot> = e2d_backup::restorable::unverified_after(a0, a1); } }
    { fn shape(value: &e2d_backup::retention::PrunableBackups) {
        let _: *const e2d_backup::retention::Superfluous = value;
        match *value {
            e2d_backup::retention::PrunableBackups { archives: ref f0, remains: ref f1, segments: ref f2, .. } => { let _: *const Vec<e2d_backup::snapshot::SnapshotName> = f0; let _: *const Vec<e2d_backup::snapshot::SnapshotName> = f1; let _: *const Vec<e2d_backup::delta::DeltaName> = f2; }
        }
    } }
    { fn traits() where e2d_backup::retention::PrunableBackups: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::retention::PrunableBackups) { let _: bool = <e2d_backup::retention::PrunableBackups>::is_empty(a0); } }
    { fn shape(value: &e2d_backup::retention::Pruner) {
        match *value {
            e2d_backup::retention::Pruner { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::retention::Pruner: Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { async fn call(a0: &mut e2d_backup::retention::Pruner, a1: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a2: &e2d_backup::keys::Keys) { let _: Result<e2d_backup::catalogue::Contents, e2d_backup::store::StoreError> = <e2d_backup::retention::Pruner>::snapshots(a0, a1, a2).await; } }
    { fn call(a0: &mut e2d_backup::retention::Pruner, a1: &e2d_backup::catalogue::Contents, a2: &e2d_core::state::lineage::Lineage, a3: jiff::Timestamp, a4: std::time::Duration) { let _: jiff::Timestamp = <e2d_backup::retention::Pruner>::retention_time(a0, a1, a2, a3, a4); } }
    { async fn call(a0: &mut e2d_backup::retention::Pruner, a1: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a2: &e2d_backup::catalogue::Contents, a3: &e2d_core::state::lineage::Lineage, a4: jiff::Timestamp, a5: &e2d_core::protocol::retention::Rules) { let _: Result<e2d_backup::retention::PrunableBackups, e2d_backup::store::StoreError> = <e2d_backup::retention::Pruner>::prune(a0, a1, a2, a3, a4, a5).await; } }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::retention::PrunableBackups, a2: &e2d_core::state::lineage::Lineage) { let _: Result<(), e2d_backup::store::StoreError> = e2d_backup::retention::delete(a0, a1, a2).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::catalogue::Contents, a2: &e2d_core::state::lineage::Lineage, a3: jiff::Timestamp, a4: &e2d_core::protocol::retention::Rules) { let _: Result<e2d_backup::retention::PrunableBackups, e2d_backup::store::StoreError> = e2d_backup::retention::find(a0, a1, a2, a3, a4).await; } }
    { fn shape(value: &e2d_backup::secrets::Secrets) {
        let _: *const std::collections::BTreeMap<String, zeroize::Zeroizing<String>> = value;
    } }
    { fn shape(value: &e2d_backup::secrets::SecretsBackup) {
        let _: *const e2d_backup::secrets::Kept = value;
        match *value {
            e2d_backup::secrets::SecretsBackup { secrets: ref f0, passed_over: ref f1 } => { let _: *const e2d_backup::secrets::Secrets = f0; let _: *const Vec<e2d_backup::store::Key> = f1; }
        }
    } }
    { fn traits() where e2d_backup::secrets::SecretsBackup: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::secrets::SecretsError) {
        match *value {
            e2d_backup::secrets::SecretsError::InClear => {}
            e2d_backup::secrets::SecretsError::Key(ref f0) => { let _: *const e2d_backup::keys::KeyError = f0; }
            e2d_backup::secrets::SecretsError::Store(ref f0) => { let _: *const e2d_backup::store::StoreError = f0; }
            e2d_backup::secrets::SecretsError::Damaged { object: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_backup::secrets::SecretsError: Send + Sync + Unpin + std::convert::From<e2d_backup::keys::KeyError> + std::convert::From<e2d_backup::store::StoreError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::secrets::SecretsError) { let _: e2d_backup::store::Disposition = <e2d_backup::secrets::SecretsError>::disposition(a0); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store)) { let _: Result<Vec<e2d_backup::keys::KeyLocation>, e2d_backup::store::StoreError> = e2d_backup::secrets::key_locations(a0).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys) { let _: Result<Option<e2d_backup::secrets::SecretsBackup>, e2d_backup::secrets::SecretsError> = e2d_backup::secrets::newest(a0, a1).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::secrets::Secrets, a3: e2d_core::base::id::Nonce, a4: jiff::Timestamp) { let _: Result<e2d_backup::store::Key, e2d_backup::secrets::SecretsError> = e2d_backup::secrets::save(a0, a1, a2, a3, a4).await; } }
    { fn shape(value: &e2d_backup::snapshot::Check) {
        let _: *const e2d_backup::archive::Check = value;
        match *value {
            e2d_backup::snapshot::Check { format: ref f0, archive: ref f1, epoch: ref f2, nonce: ref f3, checked_at: ref f4, by: ref f5, outcome: ref f6, drill: ref f7 } => { let _: *const u32 = f0; let _: *const e2d_core::base::id::SnapshotId = f1; let _: *const e2d_core::base::id::Epoch = f2; let _: *const e2d_core::base::id::Nonce = f3; let _: *const jiff::Timestamp = f4; let _: *const e2d_core::base::id::NodeId = f5; let _: *const e2d_backup::snapshot::Outcome = f6; let _: *const Option<e2d_backup::snapshot::Drill> = f7; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Check: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::snapshot::CheckError) {
        let _: *const e2d_backup::archive::CheckError = value;
        match *value {
            e2d_backup::snapshot::CheckError::Fetch(ref f0) => { let _: *const e2d_backup::snapshot::FetchError = f0; }
            e2d_backup::snapshot::CheckError::Scratch(ref f0) => { let _: *const e2d_backup::database::DatabaseError = f0; }
            e2d_backup::snapshot::CheckError::Record { archive: ref f0, source: ref f1 } => { let _: *const e2d_backup::snapshot::SnapshotName = f0; let _: *const e2d_backup::store::StoreError = f1; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::CheckError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::snapshot::CheckError) { let _: e2d_backup::store::Disposition = <e2d_backup::snapshot::CheckError>::disposition(a0); } }
    { fn shape(value: &e2d_backup::snapshot::Codec) {
        let _: *const e2d_backup::archive::Codec = value;
        match *value {
            e2d_backup::snapshot::Codec::Zstd => {}
        }
    } }
    { fn traits() where e2d_backup::snapshot::Codec: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::snapshot::Compaction) {
        let _: *const e2d_backup::archive::Compaction = value;
        match *value {
            e2d_backup::snapshot::Compaction::Never => {}
            e2d_backup::snapshot::Compaction::UpTo(ref f0) => { let _: *const e2d_core::base::id::Revision = f0; }
            e2d_backup::snapshot::Compaction::Full => {}
            _ => {}
        }
    } }
    { fn traits() where e2d_backup::snapshot::Compaction: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::snapshot::Compression) {
        let _: *const e2d_backup::archive::Compression = value;
        match *value {
            e2d_backup::snapshot::Compression { codec: ref f0, level: ref f1, window_log: ref f2 } => { let _: *const e2d_backup::snapshot::Codec = f0; let _: *const i32 = f1; let _: *const Option<u8> = f2; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Compression: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::snapshot::DatabaseSummary) {
        let _: *const e2d_backup::archive::DatabaseSummary = value;
        let _: *const e2d_backup::archive::Found = value;
        match *value {
            e2d_backup::snapshot::DatabaseSummary { revision: ref f0, compact_revision: ref f1, keys: ref f2, raft_index: ref f3, raft_term: ref f4, in_use_bytes: ref f5, auth: ref f6 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const u64 = f2; let _: *const u64 = f3; let _: *const Option<u64> = f4; let _: *const u64 = f5; let _: *const Option<e2d_core::state::auth::AuthState> = f6; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::DatabaseSummary: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::convert::From<e2d_backup::database::Facts> + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::snapshot::DecodeError) {
        let _: *const e2d_backup::archive::DecodeError = value;
        match *value {
            e2d_backup::snapshot::DecodeError::Stored(ref f0) => { let _: *const std::io::Error = f0; }
            e2d_backup::snapshot::DecodeError::Plain(ref f0) => { let _: *const std::io::Error = f0; }
            e2d_backup::snapshot::DecodeError::Encrypted { scheme: ref f0 } => { let _: *const String = f0; }
            e2d_backup::snapshot::DecodeError::StoredSize { expected_bytes: ref f0, found_bytes: ref f1 } => { let _: *const u64 = f0; let _: *const u64 = f1; }
            e2d_backup::snapshot::DecodeError::StoredDigest { expected: ref f0, found: ref f1 } => { let _: *const e2d_core::base::id::Digest = f0; let _: *const e2d_core::base::id::Digest = f1; }
            e2d_backup::snapshot::DecodeError::Compression(ref f0) => { let _: *const std::io::Error = f0; }
            e2d_backup::snapshot::DecodeError::Trailing => {}
            e2d_backup::snapshot::DecodeError::PlainSize { expected_bytes: ref f0, found_bytes: ref f1 } => { let _: *const u64 = f0; let _: *const u64 = f1; }
            e2d_backup::snapshot::DecodeError::PlainDigest { expected: ref f0, found: ref f1 } => { let _: *const e2d_core::base::id::Digest = f0; let _: *const e2d_core::base::id::Digest = f1; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::DecodeError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::snapshot::DecodeError) { let _: bool = <e2d_backup::snapshot::DecodeError>::is_damage(a0); } }
    { fn shape(value: &e2d_backup::snapshot::Drill) {
        let _: *const e2d_backup::archive::Drill = value;
        match *value {
            e2d_backup::snapshot::Drill { ended_at: ref f0, by: ref f1, revision: ref f2, result: ref f3 } => { let _: *const jiff::Timestamp = f0; let _: *const e2d_core::base::id::NodeId = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const e2d_backup::snapshot::DrillResult = f3; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Drill: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::snapshot::Drill) { let _: Option<&str> = <e2d_backup::snapshot::Drill>::failure_reason(a0); } }
    { fn call(a0: &e2d_backup::snapshot::Drill) { let _: Option<&str> = <e2d_backup::snapshot::Drill>::fault(a0); } }
    { fn shape(value: &e2d_backup::snapshot::DrillResult) {
        let _: *const e2d_backup::archive::DrillResult = value;
        match *value {
            e2d_backup::snapshot::DrillResult::Equal(ref f0) => { let _: *const e2d_backup::snapshot::DrillTimings = f0; }
            e2d_backup::snapshot::DrillResult::Failed { reason: ref f0 } => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::DrillResult: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::snapshot::DrillTimings) {
        let _: *const e2d_backup::archive::DrillTimings = value;
        let _: *const e2d_backup::archive::Took = value;
        match *value {
            e2d_backup::snapshot::DrillTimings { fetch_ms: ref f0, restore_ms: ref f1, start_ms: ref f2 } => { let _: *const u64 = f0; let _: *const u64 = f1; let _: *const u64 = f2; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::DrillTimings: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &e2d_backup::snapshot::DrillTimings) { let _: u64 = <e2d_backup::snapshot::DrillTimings>::total_ms(a0); } }
    { fn shape(value: &e2d_backup::snapshot::EncodeError) {
        let _: *const e2d_backup::archive::EncodeError = value;
        match *value {
            e2d_backup::snapshot::EncodeError::Source(ref f0) => { let _: *const std::io::Error = f0; }
            e2d_backup::snapshot::EncodeError::Sink(ref f0) => { let _: *const std::io::Error = f0; }
            e2d_backup::snapshot::EncodeError::NotADatabase => {}
            e2d_backup::snapshot::EncodeError::Size { size_bytes: ref f0, form: ref f1 } => { let _: *const u64 = f0; let _: *const e2d_backup::snapshot::SnapshotForm = f1; }
            e2d_backup::snapshot::EncodeError::Digest { expected: ref f0, found: ref f1 } => { let _: *const e2d_core::base::id::Digest = f0; let _: *const e2d_core::base::id::Digest = f1; }
            e2d_backup::snapshot::EncodeError::Compression(ref f0) => { let _: *const &'static str = f0; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::EncodeError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::snapshot::Encoded) {
        let _: *const e2d_backup::archive::Encoded = value;
        match *value {
            e2d_backup::snapshot::Encoded { plain: ref f0, stored: ref f1 } => { let _: *const e2d_backup::snapshot::Extent = f0; let _: *const e2d_backup::snapshot::Extent = f1; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Encoded: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::snapshot::Encryption) {
        let _: *const e2d_backup::archive::Encryption = value;
        match *value {
            e2d_backup::snapshot::Encryption { scheme: ref f0, frame_bytes: ref f1, data_key_id: ref f2 } => { let _: *const String = f0; let _: *const u32 = f1; let _: *const e2d_core::base::id::Digest = f2; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Encryption: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::snapshot::Encryption) { let _: bool = <e2d_backup::snapshot::Encryption>::is_supported(a0); } }
    { fn call(a0: &e2d_backup::snapshot::Encryption) { let _: bool = <e2d_backup::snapshot::Encryption>::is_known(a0); } }
    { fn shape(value: &e2d_backup::snapshot::Export) {
        let _: *const e2d_backup::archive::Export = value;
        match *value {
            e2d_backup::snapshot::Export { revision: ref f0, compaction: ref f1, bump: ref f2, .. } => { let _: *const Option<e2d_core::base::id::Revision> = f0; let _: *const e2d_backup::snapshot::Compaction = f1; let _: *const u64 = f2; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Export: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::snapshot::Extent) {
        let _: *const e2d_backup::archive::Extent = value;
        match *value {
            e2d_backup::snapshot::Extent { size_bytes: ref f0, sha256: ref f1 } => { let _: *const u64 = f0; let _: *const e2d_core::base::id::Digest = f1; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Extent: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { let _: u32 = e2d_backup::snapshot::FORMAT; }
    { fn shape(value: &e2d_backup::snapshot::FetchError) {
        let _: *const e2d_backup::archive::FetchError = value;
        match *value {
            e2d_backup::snapshot::FetchError::Store { archive: ref f0, source: ref f1 } => { let _: *const e2d_backup::snapshot::SnapshotName = f0; let _: *const e2d_backup::store::StoreError = f1; }
            e2d_backup::snapshot::FetchError::Broken { archive: ref f0, read_bytes: ref f1, source: ref f2 } => { let _: *const e2d_backup::snapshot::SnapshotName = f0; let _: *const u64 = f1; let _: *const std::io::Error = f2; }
            e2d_backup::snapshot::FetchError::Key(ref f0) => { let _: *const e2d_backup::keys::KeyError = f0; }
            e2d_backup::snapshot::FetchError::NoData { archive: ref f0 } => { let _: *const e2d_backup::snapshot::SnapshotName = f0; }
            e2d_backup::snapshot::FetchError::Decode { archive: ref f0, source: ref f1 } => { let _: *const e2d_backup::snapshot::SnapshotName = f0; let _: *const e2d_backup::snapshot::DecodeError = f1; }
            e2d_backup::snapshot::FetchError::NoSpace { path: ref f0, needed_bytes: ref f1, available_bytes: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const u64 = f1; let _: *const u64 = f2; }
            e2d_backup::snapshot::FetchError::File { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::FetchError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::snapshot::FetchError) { let _: bool = <e2d_backup::snapshot::FetchError>::is_damage(a0); } }
    { fn call(a0: &e2d_backup::snapshot::FetchError) { let _: e2d_backup::store::Disposition = <e2d_backup::snapshot::FetchError>::disposition(a0); } }
    { let _: usize = e2d_backup::snapshot::MAX_MANIFEST_BYTES; }
    { fn shape(value: &e2d_backup::snapshot::Manifest) {
        let _: *const e2d_backup::archive::Manifest = value;
        match *value {
            e2d_backup::snapshot::Manifest { format: ref f0, lineage: ref f1, epoch: ref f2, nonce: ref f3, cluster_id: ref f4, member_id: ref f5, node_id: ref f6, etcd_version: ref f7, revision: ref f8, raft_term: ref f9, raft_index: ref f10, sealed: ref f11, created_at: ref f12, plain: ref f13, stored: ref f14, compression: ref f15, encryption: ref f16, parent: ref f17 } => { let _: *const u32 = f0; let _: *const e2d_core::base::id::LineageId = f1; let _: *const e2d_core::base::id::Epoch = f2; let _: *const e2d_core::base::id::Nonce = f3; let _: *const e2d_core::base::id::ClusterId = f4; let _: *const e2d_core::base::id::MemberId = f5; let _: *const e2d_core::base::id::NodeId = f6; let _: *const String = f7; let _: *const e2d_core::base::id::Revision = f8; let _: *const u64 = f9; let _: *const u64 = f10; let _: *const bool = f11; let _: *const jiff::Timestamp = f12; let _: *const e2d_backup::snapshot::Extent = f13; let _: *const e2d_backup::snapshot::Extent = f14; let _: *const e2d_backup::snapshot::Compression = f15; let _: *const Option<e2d_backup::snapshot::Encryption> = f16; let _: *const Option<e2d_core::base::id::SnapshotId> = f17; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Manifest: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::snapshot::Manifest) { let _: e2d_backup::snapshot::SnapshotName = <e2d_backup::snapshot::Manifest>::name(a0); } }
    { fn call(a0: &e2d_backup::snapshot::Manifest) { let _: Vec<u8> = <e2d_backup::snapshot::Manifest>::encode(a0); } }
    { fn call(a0: &[u8]) { let _: Result<e2d_backup::snapshot::StoredSnapshot, e2d_backup::snapshot::ManifestError> = <e2d_backup::snapshot::Manifest>::decode(a0); } }
    { fn shape(value: &e2d_backup::snapshot::ManifestError) {
        let _: *const e2d_backup::archive::ManifestError = value;
        match *value {
            e2d_backup::snapshot::ManifestError::TooLarge(ref f0) => { let _: *const usize = f0; }
            e2d_backup::snapshot::ManifestError::Malformed(ref f0) => { let _: *const String = f0; }
            e2d_backup::snapshot::ManifestError::UnknownFormat(ref f0) => { let _: *const u32 = f0; }
            e2d_backup::snapshot::ManifestError::Inconsistent(ref f0) => { let _: *const &'static str = f0; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::ManifestError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::snapshot::Outcome) {
        let _: *const e2d_backup::archive::Outcome = value;
        match *value {
            e2d_backup::snapshot::Outcome::Sound(ref f0) => { let _: *const e2d_backup::snapshot::DatabaseSummary = f0; }
            e2d_backup::snapshot::Outcome::Damaged { reason: ref f0 } => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Outcome: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { let _: &str = e2d_backup::snapshot::PREFIX; }
    { fn shape(value: &e2d_backup::snapshot::Part) {
        let _: *const e2d_backup::archive::Part = value;
        match *value {
            e2d_backup::snapshot::Part::Data => {}
            e2d_backup::snapshot::Part::EncryptedData => {}
            e2d_backup::snapshot::Part::Manifest => {}
            e2d_backup::snapshot::Part::Check => {}
            e2d_backup::snapshot::Part::Key => {}
        }
    } }
    { fn traits() where e2d_backup::snapshot::Part: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::snapshot::Prefetched) {
        let _: *const e2d_backup::archive::Prefetched = value;
        match *value {
            e2d_backup::snapshot::Prefetched { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::snapshot::Prefetched: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::StoredSnapshot, a3: &camino::Utf8Path, a4: &std::sync::atomic::AtomicU64) { let _: Result<e2d_backup::snapshot::Prefetched, e2d_backup::snapshot::FetchError> = <e2d_backup::snapshot::Prefetched>::fetch(a0, a1, a2, a3, a4).await; } }
    { fn call(a0: e2d_backup::snapshot::Prefetched, a1: &camino::Utf8Path) { let _: Result<(), e2d_backup::snapshot::FetchError> = <e2d_backup::snapshot::Prefetched>::publish(a0, a1); } }
    { fn shape(value: &e2d_backup::snapshot::Repairs) {
        let _: *const e2d_backup::archive::Repairs = value;
        match *value {
            e2d_backup::snapshot::Repairs { compacted: ref f0, has_disarmed_alarms: ref f1, .. } => { let _: *const Option<e2d_core::base::id::Revision> = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::Repairs: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::snapshot::Replayed) {
        let _: *const e2d_backup::archive::Replayed = value;
        match *value {
            e2d_backup::snapshot::Replayed { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::snapshot::Replayed: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::StoredSnapshot, a3: e2d_core::base::id::Revision, a4: &camino::Utf8Path) { let _: Result<e2d_backup::snapshot::Replayed, e2d_backup::snapshot::ReplayedError> = <e2d_backup::snapshot::Replayed>::fetch(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &std::sync::Arc<(dyn e2d_backup::store::Store)>, a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::StoredSnapshot, a3: e2d_backup::snapshot::Export, a4: &camino::Utf8Path) { let _: Result<(e2d_backup::snapshot::Replayed, e2d_backup::snapshot::Repairs), e2d_backup::snapshot::ReplayedError> = <e2d_backup::snapshot::Replayed>::export(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: e2d_backup::snapshot::Replayed, a1: &str) { let _: Result<(), e2d_backup::snapshot::ReplayedError> = <e2d_backup::snapshot::Replayed>::publish(a0, a1).await; } }
    { fn shape(value: &e2d_backup::snapshot::ReplayedError) {
        let _: *const e2d_backup::archive::ReplayedError = value;
        match *value {
            e2d_backup::snapshot::ReplayedError::Fetch(ref f0) => { let _: *const e2d_backup::snapshot::FetchError = f0; }
            e2d_backup::snapshot::ReplayedError::Replay(ref f0) => { let _: *const e2d_backup::delta::ReplayError = f0; }
            e2d_backup::snapshot::ReplayedError::Database(ref f0) => { let _: *const e2d_backup::database::DatabaseError = f0; }
            e2d_backup::snapshot::ReplayedError::Revision { found: ref f0, wanted: ref f1 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; }
            e2d_backup::snapshot::ReplayedError::File(ref f0) => { let _: *const std::io::Error = f0; }
            _ => {}
        }
    } }
    { fn traits() where e2d_backup::snapshot::ReplayedError: Send + Sync + Unpin + std::convert::From<e2d_backup::database::DatabaseError> + std::convert::From<e2d_backup::delta::ReplayError> + std::convert::From<e2d_backup::snapshot::FetchError> + std::convert::From<std::io::Error> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { let _: &str = e2d_backup::snapshot::SCHEME; }
    { fn shape(value: &e2d_backup::snapshot::SnapshotForm) {
        let _: *const e2d_backup::archive::SnapshotForm = value;
        match *value {
            e2d_backup::snapshot::SnapshotForm::WithDigest => {}
            e2d_backup::snapshot::SnapshotForm::Bare => {}
        }
    } }
    { fn traits() where e2d_backup::snapshot::SnapshotForm: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::snapshot::SnapshotMetadata) {
        let _: *const e2d_backup::archive::SnapshotMetadata = value;
        let _: *const e2d_backup::archive::Statement = value;
        match *value {
            e2d_backup::snapshot::SnapshotMetadata { lineage: ref f0, epoch: ref f1, nonce: ref f2, cluster_id: ref f3, member_id: ref f4, node_id: ref f5, etcd_version: ref f6, revision: ref f7, raft_term: ref f8, raft_index: ref f9, sealed: ref f10, created_at: ref f11 } => { let _: *const e2d_core::base::id::LineageId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::base::id::Nonce = f2; let _: *const e2d_core::base::id::ClusterId = f3; let _: *const e2d_core::base::id::MemberId = f4; let _: *const e2d_core::base::id::NodeId = f5; let _: *const String = f6; let _: *const e2d_core::base::id::Revision = f7; let _: *const u64 = f8; let _: *const u64 = f9; let _: *const bool = f10; let _: *const jiff::Timestamp = f11; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::SnapshotMetadata: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::database::Facts, a1: e2d_core::base::id::LineageId, a2: e2d_core::base::id::Nonce, a3: jiff::Timestamp) { let _: e2d_backup::snapshot::SnapshotMetadata = <e2d_backup::snapshot::SnapshotMetadata>::of_import(a0, a1, a2, a3); } }
    { fn shape(value: &e2d_backup::snapshot::SnapshotName) {
        let _: *const e2d_backup::archive::SnapshotName = value;
        let _: *const e2d_backup::archive::ArchiveName = value;
        match *value {
            e2d_backup::snapshot::SnapshotName { epoch: ref f0, revision: ref f1, nonce: ref f2 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const e2d_core::base::id::Nonce = f2; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::SnapshotName: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { fn call(a0: &e2d_backup::snapshot::SnapshotName, a1: e2d_backup::snapshot::Part) { let _: e2d_backup::store::Key = <e2d_backup::snapshot::SnapshotName>::key(a0, a1); } }
    { fn call(a0: e2d_core::base::id::Epoch) { let _: String = <e2d_backup::snapshot::SnapshotName>::epoch_prefix(a0); } }
    { fn call(a0: &e2d_backup::store::Key) { let _: Option<(e2d_backup::snapshot::SnapshotName, e2d_backup::snapshot::Part)> = <e2d_backup::snapshot::SnapshotName>::parse(a0); } }
    { fn call(a0: e2d_core::base::id::Epoch) { let _: String = <e2d_backup::snapshot::SnapshotName>::folder(a0); } }
    { fn shape(value: &e2d_backup::snapshot::StoredSnapshot) {
        let _: *const e2d_backup::archive::StoredSnapshot = value;
        let _: *const e2d_backup::archive::Archive = value;
        match *value {
            e2d_backup::snapshot::StoredSnapshot { id: ref f0, manifest: ref f1 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_backup::snapshot::Manifest = f1; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::StoredSnapshot: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_backup::snapshot::StoredSnapshot) { let _: e2d_backup::snapshot::SnapshotName = <e2d_backup::snapshot::StoredSnapshot>::name(a0); } }
    { fn shape(value: &e2d_backup::snapshot::WrappedKey) {
        let _: *const e2d_backup::archive::WrappedKey = value;
        match *value {
            e2d_backup::snapshot::WrappedKey { format: ref f0, epoch: ref f1, nonce: ref f2, data_key_id: ref f3, master_key_id: ref f4, resolved_key_id: ref f5, wrapping: ref f6, wrapped: ref f7 } => { let _: *const u32 = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::base::id::Nonce = f2; let _: *const e2d_core::base::id::Digest = f3; let _: *const String = f4; let _: *const Option<String> = f5; let _: *const String = f6; let _: *const String = f7; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::WrappedKey: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::snapshot::WriteError) {
        let _: *const e2d_backup::archive::WriteError = value;
        match *value {
            e2d_backup::snapshot::WriteError::Statement(ref f0) => { let _: *const &'static str = f0; }
            e2d_backup::snapshot::WriteError::Snapshot(ref f0) => { let _: *const e2d_backup::snapshot::EncodeError = f0; }
            e2d_backup::snapshot::WriteError::Key(ref f0) => { let _: *const e2d_backup::keys::KeyError = f0; }
            e2d_backup::snapshot::WriteError::Data(ref f0) => { let _: *const e2d_backup::store::StoreError = f0; }
            e2d_backup::snapshot::WriteError::Manifest(ref f0) => { let _: *const e2d_backup::store::StoreError = f0; }
        }
    } }
    { fn traits() where e2d_backup::snapshot::WriteError: Send + Sync + Unpin + std::convert::From<e2d_backup::snapshot::EncodeError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::snapshot::WriteError) { let _: e2d_backup::store::Disposition = <e2d_backup::snapshot::WriteError>::disposition(a0); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::StoredSnapshot, a3: &camino::Utf8Path, a4: e2d_core::base::id::NodeId, a5: e2d_core::base::id::Nonce, a6: jiff::Timestamp) { let _: Result<e2d_backup::snapshot::Check, e2d_backup::snapshot::CheckError> = e2d_backup::snapshot::check(a0, a1, a2, a3, a4, a5, a6).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::StoredSnapshot, a3: &camino::Utf8Path, a4: e2d_core::base::id::NodeId, a5: e2d_core::base::id::Nonce, a6: jiff::Timestamp) { let _: Result<e2d_backup::snapshot::Check, e2d_backup::snapshot::CheckError> = e2d_backup::snapshot::check_written(a0, a1, a2, a3, a4, a5, a6).await; } }
    { fn call(a0: (impl std::io::Read), a1: &e2d_backup::snapshot::Manifest, a2: Option<&e2d_backup::keys::DataKey>, a3: &mut (impl std::io::Write)) { let _: Result<(), e2d_backup::snapshot::DecodeError> = e2d_backup::snapshot::decode(a0, a1, a2, a3); } }
    { fn call<W: std::io::Write>(a0: &mut (impl std::io::Read), a1: e2d_backup::snapshot::SnapshotForm, a2: e2d_backup::snapshot::Compression, a3: Option<&e2d_backup::keys::DataKey>, a4: W) { let _: Result<(e2d_backup::snapshot::Encoded, W), e2d_backup::snapshot::EncodeError> = e2d_backup::snapshot::encode::<W>(a0, a1, a2, a3, a4); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::StoredSnapshot, a3: e2d_backup::snapshot::SnapshotForm, a4: &camino::Utf8Path) { let _: Result<(), e2d_backup::snapshot::FetchError> = e2d_backup::snapshot::fetch(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::StoredSnapshot, a3: &camino::Utf8Path, a4: &std::sync::atomic::AtomicU64) { let _: Result<(), e2d_backup::snapshot::FetchError> = e2d_backup::snapshot::fetch_for_restore(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::StoredSnapshot, a3: &camino::Utf8Path) { let _: Result<std::fs::File, e2d_backup::snapshot::FetchError> = e2d_backup::snapshot::fetch_unnamed(a0, a1, a2, a3).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::snapshot::StoredSnapshot, a2: &(dyn std::error::Error + Sync), a3: e2d_core::base::id::NodeId, a4: e2d_core::base::id::Nonce, a5: jiff::Timestamp) { let _: Result<e2d_backup::snapshot::Check, e2d_backup::snapshot::CheckError> = e2d_backup::snapshot::mark_damaged(a0, a1, a2, a3, a4, a5).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::StoredSnapshot, a3: &camino::Utf8Path) { let _: Result<e2d_backup::snapshot::Outcome, e2d_backup::snapshot::CheckError> = e2d_backup::snapshot::read_back(a0, a1, a2, a3).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::snapshot::StoredSnapshot, a2: e2d_backup::snapshot::Outcome, a3: e2d_core::base::id::NodeId, a4: e2d_core::base::id::Nonce, a5: jiff::Timestamp) { let _: Result<e2d_backup::snapshot::Check, e2d_backup::snapshot::CheckError> = e2d_backup::snapshot::record_check(a0, a1, a2, a3, a4, a5).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::snapshot::StoredSnapshot, a2: &e2d_backup::snapshot::Drill, a3: e2d_core::base::id::Nonce) { let _: Result<bool, e2d_backup::snapshot::CheckError> = e2d_backup::snapshot::record_drill(a0, a1, a2, a3).await; } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<()> = e2d_backup::snapshot::remove_stale_temp_files(a0); } }
    { fn call(a0: &camino::Utf8Path, a1: u64, a2: e2d_backup::snapshot::Compaction) { let _: Result<e2d_backup::snapshot::Repairs, e2d_backup::database::DatabaseError> = e2d_backup::snapshot::repair(a0, a1, a2); } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::SnapshotMetadata, a3: e2d_backup::snapshot::SnapshotForm, a4: e2d_backup::snapshot::Compression, a5: &mut (dyn tokio::io::AsyncRead + Send + Unpin)) { let _: Result<e2d_backup::snapshot::StoredSnapshot, e2d_backup::snapshot::WriteError> = e2d_backup::snapshot::write(a0, a1, a2, a3, a4, a5).await; } }
    { async fn call(a0: &(dyn e2d_backup::store::Store), a1: &e2d_backup::keys::Keys, a2: &e2d_backup::snapshot::SnapshotMetadata, a3: e2d_backup::snapshot::SnapshotForm, a4: e2d_backup::snapshot::Compression, a5: &mut (dyn tokio::io::AsyncRead + Send + Unpin), a6: u64) { let _: Result<e2d_backup::snapshot::StoredSnapshot, e2d_backup::snapshot::WriteError> = e2d_backup::snapshot::write_sized(a0, a1, a2, a3, a4, a5, a6).await; } }
    { fn shape<'a, T>(value: &e2d_backup::store::BoxFuture<'a, T>) {
        let _: *const std::pin::Pin<Box<(dyn std::future::Future<Output = T> + Send + 'a)>> = value;
    } }
    { fn shape(value: &e2d_backup::store::Condition) {
        match *value {
            e2d_backup::store::Condition::Absent => {}
            e2d_backup::store::Condition::Matches(ref f0) => { let _: *const e2d_backup::store::Version = f0; }
        }
    } }
    { fn traits() where e2d_backup::store::Condition: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::store::DirectoryStore) {
        let _: *const e2d_backup::store::FolderStore = value;
        match *value {
            e2d_backup::store::DirectoryStore { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::store::DirectoryStore: Clone + Send + Sync + Unpin + e2d_backup::store::Store + std::fmt::Debug {} }
    { fn call(a0: (impl std::convert::Into<camino::Utf8PathBuf>), a1: e2d_backup::store::RootPolicy) { let _: e2d_backup::store::DirectoryStore = <e2d_backup::store::DirectoryStore>::new(a0, a1); } }
    { fn call(a0: e2d_backup::store::DirectoryStore, a1: camino::Utf8PathBuf) { let _: e2d_backup::store::DirectoryStore = <e2d_backup::store::DirectoryStore>::with_mount_record(a0, a1); } }
    { fn shape(value: &e2d_backup::store::Disposition) {
        match *value {
            e2d_backup::store::Disposition::Retry => {}
            e2d_backup::store::Disposition::LookAgain => {}
            e2d_backup::store::Disposition::Wait => {}
            e2d_backup::store::Disposition::Fatal => {}
        }
    } }
    { fn traits() where e2d_backup::store::Disposition: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::store::Download) {
        match *value {
            e2d_backup::store::Download { size_bytes: ref f0, body: ref f1 } => { let _: *const u64 = f0; let _: *const Box<(dyn tokio::io::AsyncRead + Send + Unpin)> = f1; }
        }
    } }
    { fn traits() where e2d_backup::store::Download: Send + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::store::Entry) {
        match *value {
            e2d_backup::store::Entry { key: ref f0, size_bytes: ref f1, stamp: ref f2 } => { let _: *const e2d_backup::store::Key = f0; let _: *const u64 = f1; let _: *const e2d_backup::store::Stamp = f2; }
        }
    } }
    { fn traits() where e2d_backup::store::Entry: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::store::Fault) {
        match *value {
            e2d_backup::store::Fault::Down => {}
            e2d_backup::store::Fault::Denied => {}
            e2d_backup::store::Fault::Spoilt => {}
            e2d_backup::store::Fault::Full => {}
            e2d_backup::store::Fault::LostReply { written: ref f0 } => { let _: *const bool = f0; }
            e2d_backup::store::Fault::Silent => {}
            e2d_backup::store::Fault::CutDownload { after_bytes: ref f0 } => { let _: *const u64 = f0; }
        }
    } }
    { fn traits() where e2d_backup::store::Fault: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::store::InvalidKeyError) {
        let _: *const e2d_backup::store::InvalidKey = value;
        match *value {
            e2d_backup::store::InvalidKeyError { text: ref f0, rule: ref f1 } => { let _: *const String = f0; let _: *const &'static str = f1; }
        }
    } }
    { fn traits() where e2d_backup::store::InvalidKeyError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_backup::store::Key) {
        match *value {
            e2d_backup::store::Key { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::store::Key: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash {} }
    { fn call(a0: (impl std::convert::Into<String>)) { let _: Result<e2d_backup::store::Key, e2d_backup::store::InvalidKeyError> = <e2d_backup::store::Key>::new(a0); } }
    { fn call(a0: &e2d_backup::store::Key) { let _: &str = <e2d_backup::store::Key>::as_str(a0); } }
    { let _: usize = e2d_backup::store::LIST_LIMIT; }
    { fn shape(value: &e2d_backup::store::MemoryStore) {
        match *value {
            e2d_backup::store::MemoryStore { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::store::MemoryStore: Clone + Send + Sync + Unpin + e2d_backup::store::Store + std::default::Default + std::fmt::Debug {} }
    { fn call() { let _: e2d_backup::store::MemoryStore = <e2d_backup::store::MemoryStore>::new(); } }
    { fn call(a0: &e2d_backup::store::MemoryStore, a1: e2d_backup::store::Fault, a2: usize) { let _: () = <e2d_backup::store::MemoryStore>::fail(a0, a1, a2); } }
    { fn call(a0: &e2d_backup::store::MemoryStore, a1: &str, a2: e2d_backup::store::Fault, a3: usize) { let _: () = <e2d_backup::store::MemoryStore>::fail_on(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_backup::store::MemoryStore) { let _: () = <e2d_backup::store::MemoryStore>::heal(a0); } }
    { fn call(a0: &e2d_backup::store::MemoryStore, a1: e2d_backup::store::Key, a2: (impl std::convert::Into<bytes::Bytes>)) { let _: () = <e2d_backup::store::MemoryStore>::insert(a0, a1, a2); } }
    { fn call(a0: &e2d_backup::store::MemoryStore, a1: e2d_backup::store::Key, a2: (impl std::convert::Into<bytes::Bytes>)) { let _: () = <e2d_backup::store::MemoryStore>::plant(a0, a1, a2); } }
    { fn shape(value: &e2d_backup::store::Object) {
        match *value {
            e2d_backup::store::Object { bytes: ref f0, version: ref f1 } => { let _: *const Vec<u8> = f0; let _: *const e2d_backup::store::Version = f1; }
        }
    } }
    { fn traits() where e2d_backup::store::Object: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::store::Page) {
        match *value {
            e2d_backup::store::Page { entries: ref f0, more: ref f1 } => { let _: *const Vec<e2d_backup::store::Entry> = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d_backup::store::Page: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::store::Prefix) {
        match *value {
            e2d_backup::store::Prefix { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::store::Prefix: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: (impl std::convert::Into<String>)) { let _: Result<e2d_backup::store::Prefix, e2d_backup::store::InvalidKeyError> = <e2d_backup::store::Prefix>::new(a0); } }
    { fn call(a0: &e2d_backup::store::Prefix) { let _: &str = <e2d_backup::store::Prefix>::as_str(a0); } }
    { fn shape(value: &e2d_backup::store::RootPolicy) {
        let _: *const e2d_backup::store::Base = value;
        match *value {
            e2d_backup::store::RootPolicy::MustExist => {}
            e2d_backup::store::RootPolicy::Create => {}
        }
    } }
    { fn traits() where e2d_backup::store::RootPolicy: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::store::RuleMode) {
        match *value {
            e2d_backup::store::RuleMode::Manage => {}
            e2d_backup::store::RuleMode::Check => {}
        }
    } }
    { fn traits() where e2d_backup::store::RuleMode: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_backup::store::RuleReport) {
        match *value {
            e2d_backup::store::RuleReport { dangers: ref f0, unreadable: ref f1, unwritable: ref f2 } => { let _: *const Vec<String> = f0; let _: *const Option<String> = f1; let _: *const Option<String> = f2; }
        }
    } }
    { fn traits() where e2d_backup::store::RuleReport: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_backup::store::Span) {
        match *value {
            e2d_backup::store::Span { start_bytes: ref f0, length_bytes: ref f1 } => { let _: *const u64 = f0; let _: *const Option<u64> = f1; }
        }
    } }
    { fn traits() where e2d_backup::store::Span: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { let _: e2d_backup::store::Span = <e2d_backup::store::Span>::ALL; }
    { fn call(a0: u64) { let _: e2d_backup::store::Span = <e2d_backup::store::Span>::from(a0); } }
    { fn shape(value: &e2d_backup::store::Stamp) {
        match *value {
            e2d_backup::store::Stamp { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::store::Stamp: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &[u8]) { let _: e2d_backup::store::Stamp = <e2d_backup::store::Stamp>::of(a0); } }
    { struct Caller<Any>(Any); impl<Any> e2d_backup::store::Store for Caller<Any> where Self: Send + Sync + std::fmt::Debug {
        fn describe(self: &Self) -> String { any() }
        fn get<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key, a2: usize) -> e2d_backup::store::BoxFuture<'a, Result<Option<e2d_backup::store::Object>, e2d_backup::store::StoreError>> { any() }
        fn put<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key, a2: &'a [u8], a3: e2d_backup::store::Condition) -> e2d_backup::store::BoxFuture<'a, Result<e2d_backup::store::Version, e2d_backup::store::StoreError>> { any() }
        fn list<'a>(self: &'a Self, a1: &'a e2d_backup::store::Prefix, a2: Option<&'a e2d_backup::store::Key>, a3: usize) -> e2d_backup::store::BoxFuture<'a, Result<e2d_backup::store::Page, e2d_backup::store::StoreError>> { any() }
        fn put_stream<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key, a2: &'a mut (dyn tokio::io::AsyncRead + Send + Unpin)) -> e2d_backup::store::BoxFuture<'a, Result<u64, e2d_backup::store::StoreError>> { any() }
        fn get_stream<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key, a2: e2d_backup::store::Span) -> e2d_backup::store::BoxFuture<'a, Result<Option<e2d_backup::store::Download>, e2d_backup::store::StoreError>> { any() }
        fn delete<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key) -> e2d_backup::store::BoxFuture<'a, Result<(), e2d_backup::store::StoreError>> { any() }
    } }
    { struct Caller<Any>(Any); impl<Any> e2d_backup::store::Store for Caller<Any> where Self: Send + Sync + std::fmt::Debug {
        fn describe(self: &Self) -> String { any() }
        fn get<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key, a2: usize) -> e2d_backup::store::BoxFuture<'a, Result<Option<e2d_backup::store::Object>, e2d_backup::store::StoreError>> { any() }
        fn put<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key, a2: &'a [u8], a3: e2d_backup::store::Condition) -> e2d_backup::store::BoxFuture<'a, Result<e2d_backup::store::Version, e2d_backup::store::StoreError>> { any() }
        fn list<'a>(self: &'a Self, a1: &'a e2d_backup::store::Prefix, a2: Option<&'a e2d_backup::store::Key>, a3: usize) -> e2d_backup::store::BoxFuture<'a, Result<e2d_backup::store::Page, e2d_backup::store::StoreError>> { any() }
        fn to_the_last_byte(self: &Self) -> Option<std::sync::Arc<(dyn e2d_backup::store::Store)>> { any() }
        fn put_stream<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key, a2: &'a mut (dyn tokio::io::AsyncRead + Send + Unpin)) -> e2d_backup::store::BoxFuture<'a, Result<u64, e2d_backup::store::StoreError>> { any() }
        fn put_sized_stream<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key, a2: &'a mut (dyn tokio::io::AsyncRead + Send + Unpin), a3: u64) -> e2d_backup::store::BoxFuture<'a, Result<u64, e2d_backup::store::StoreError>> { any() }
        fn patience(self: &Self, a1: u64) -> std::time::Duration { any() }
        fn get_stream<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key, a2: e2d_backup::store::Span) -> e2d_backup::store::BoxFuture<'a, Result<Option<e2d_backup::store::Download>, e2d_backup::store::StoreError>> { any() }
        fn delete<'a>(self: &'a Self, a1: &'a e2d_backup::store::Key) -> e2d_backup::store::BoxFuture<'a, Result<(), e2d_backup::store::StoreError>> { any() }
        fn delete_batch<'a>(self: &'a Self, a1: &'a [e2d_backup::store::Key]) -> e2d_backup::store::BoxFuture<'a, Result<bool, e2d_backup::store::StoreError>> { any() }
        fn lifecycle_rules(self: &Self, a1: e2d_backup::store::RuleMode) -> e2d_backup::store::BoxFuture<'_, e2d_backup::store::RuleReport> { any() }
        fn tidy(self: &Self) -> e2d_backup::store::BoxFuture<'_, Result<Vec<String>, e2d_backup::store::StoreError>> { any() }
    } }
    { fn shape(value: &e2d_backup::store::StoreError) {
        match *value {
            e2d_backup::store::StoreError::Conflict { object: ref f0 } => { let _: *const String = f0; }
            e2d_backup::store::StoreError::Ambiguous { object: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const Box<(dyn std::error::Error + Send + Sync)> = f1; }
            e2d_backup::store::StoreError::Unreachable { object: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const Box<(dyn std::error::Error + Send + Sync)> = f1; }
            e2d_backup::store::StoreError::Denied { object: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const Box<(dyn std::error::Error + Send + Sync)> = f1; }
            e2d_backup::store::StoreError::Malformed { object: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const Box<(dyn std::error::Error + Send + Sync)> = f1; }
            e2d_backup::store::StoreError::Full { object: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const Box<(dyn std::error::Error + Send + Sync)> = f1; }
            e2d_backup::store::StoreError::TooLarge { object: ref f0, size_bytes: ref f1, limit_bytes: ref f2 } => { let _: *const String = f0; let _: *const u64 = f1; let _: *const u64 = f2; }
            e2d_backup::store::StoreError::Source { object: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_backup::store::StoreError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_backup::store::StoreError) { let _: e2d_backup::store::Disposition = <e2d_backup::store::StoreError>::disposition(a0); } }
    { fn call(a0: &e2d_backup::store::StoreError) { let _: bool = <e2d_backup::store::StoreError>::is_object_specific(a0); } }
    { fn call(a0: &e2d_backup::store::StoreError) { let _: &str = <e2d_backup::store::StoreError>::object(a0); } }
    { fn call(a0: &e2d_backup::store::StoreError) { let _: bool = <e2d_backup::store::StoreError>::is_of_the_object(a0); } }
    { fn shape(value: &e2d_backup::store::Version) {
        match *value {
            e2d_backup::store::Version(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_backup::store::Version: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { async fn call<T, E: std::fmt::Display, F: std::future::Future<Output = Result<T, E>>>(a0: (impl std::ops::Fn(&E) -> e2d_backup::store::Disposition), a1: (impl std::ops::Fn() -> F)) { let _: Result<T, E> = e2d_backup::store::with_retries::<T, E, F>(a0, a1).await; } }
    { fn shape(value: &e2d_backup::transfer::Body) {
        let _: *const Box<(dyn tokio::io::AsyncRead + Send + Unpin)> = value;
    } }
    { fn shape(value: &e2d_backup::transfer::Link) {
        match *value {
            e2d_backup::transfer::Link { .. } => {}
        }
    } }
    { fn traits() where e2d_backup::transfer::Link: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: e2d_backup::transfer::Link, a1: Option<std::num::NonZeroU64>) { let _: e2d_backup::transfer::Link = <e2d_backup::transfer::Link>::with_upload_limit(a0, a1); } }
    { fn call(a0: e2d_backup::transfer::Link) { let _: e2d_backup::transfer::Link = <e2d_backup::transfer::Link>::in_background(a0); } }
    { async fn call<T>(a0: &e2d_backup::transfer::Link, a1: (impl std::future::Future<Output = T>)) { let _: T = <e2d_backup::transfer::Link>::prioritize::<T>(a0, a1).await; } }
    { fn call<E, S: tonic::codegen::tokio_stream::Stream<Item = Result<bytes::Bytes, E>>>(a0: &e2d_backup::transfer::Link, a1: S) { let _: _ = <e2d_backup::transfer::Link>::pace::<E, S>(a0, a1); } }
    { fn shape<'a>(value: &e2d_backup::transfer::Parts<'a>) {
        match *value {
            e2d_backup::transfer::Parts { .. } => {}
        }
    } }
    { fn call<'a>(a0: &'a mut (dyn tokio::io::AsyncRead + Send + Unpin), a1: u64, a2: String) { let _: e2d_backup::transfer::Parts<'a> = <e2d_backup::transfer::Parts<'a>>::new(a0, a1, a2); } }
    { fn call<'a>(a0: e2d_backup::transfer::Parts<'a>, a1: usize) { let _: e2d_backup::transfer::Parts<'a> = <e2d_backup::transfer::Parts<'a>>::with_part_bytes(a0, a1); } }
    { fn call<'a>(a0: &e2d_backup::transfer::Parts<'a>) { let _: usize = <e2d_backup::transfer::Parts<'a>>::part_bytes(a0); } }
    { async fn call<'a>(a0: &mut e2d_backup::transfer::Parts<'a>) { let _: Result<bytes::Bytes, e2d_backup::store::StoreError> = <e2d_backup::transfer::Parts<'a>>::read(a0).await; } }
    { let _: u64 = e2d_backup::transfer::RANGE_BYTES; }
    { fn shape(value: &e2d_backup::transfer::RangeResponse) {
        match *value {
            e2d_backup::transfer::RangeResponse { version: ref f0, content_range: ref f1, content_length: ref f2, body: ref f3 } => { let _: *const Option<String> = f0; let _: *const Option<String> = f1; let _: *const u64 = f2; let _: *const e2d_backup::transfer::Body = f3; }
        }
    } }
    { fn traits() where e2d_backup::transfer::RangeResponse: Send + Unpin {} }
    { fn call(a0: e2d_backup::transfer::RangeResponse, a1: (impl e2d_backup::transfer::RemoteObject), a2: e2d_backup::store::Span, a3: String, a4: &e2d_backup::transfer::Link) { let _: Result<e2d_backup::store::Download, e2d_backup::store::StoreError> = <e2d_backup::transfer::RangeResponse>::into_download(a0, a1, a2, a3, a4); } }
    { fn call(a0: &e2d_backup::transfer::RangeResponse, a1: u64, a2: &str) { let _: Result<u64, e2d_backup::store::StoreError> = <e2d_backup::transfer::RangeResponse>::object_size(a0, a1, a2); } }
    { struct Caller<Any>(Any); impl<Any> e2d_backup::transfer::Ranges for Caller<Any> where Self: Send + Sync + 'static {
        fn open(self: &Self, a1: std::ops::Range<u64>) -> e2d_backup::store::BoxFuture<'_, Result<e2d_backup::transfer::Body, e2d_backup::store::StoreError>> { any() }
    } }
    { struct Caller<Any>(Any); impl<Any> e2d_backup::transfer::RemoteObject for Caller<Any> where Self: Send + Sync + 'static {
        fn get(self: &Self, a1: std::ops::Range<u64>) -> e2d_backup::store::BoxFuture<'_, Result<e2d_backup::transfer::RangeResponse, e2d_backup::store::StoreError>> { any() }
    } }
    { fn call(a0: (impl e2d_backup::transfer::Ranges), a1: std::ops::Range<u64>, a2: e2d_backup::transfer::Body, a3: &e2d_backup::transfer::Link) { let _: e2d_backup::transfer::Body = e2d_backup::transfer::download(a0, a1, a2, a3); } }
    { fn call(a0: e2d_backup::store::Span) { let _: std::ops::Range<u64> = e2d_backup::transfer::first_range(a0); } }
    { fn call(a0: &std::ops::Range<u64>) { let _: String = e2d_backup::transfer::range_header(a0); } }
    { async fn call<T: Send + 'static, F: std::future::Future<Output = Result<T, e2d_backup::store::StoreError>> + Send + 'static>(a0: bytes::Bytes, a1: e2d_backup::transfer::Parts<'_>, a2: usize, a3: (impl std::ops::Fn(i32, bytes::Bytes) -> F)) { let _: Result<(Vec<T>, u64), e2d_backup::store::StoreError> = e2d_backup::transfer::upload::<T, F>(a0, a1, a2, a3).await; } }
    { fn shape(value: &e2d_core::action::Kind) {
        let _: *const e2d_core::decision::action::Kind = value;
        match *value {
            e2d_core::action::Kind::Identify => {}
            e2d_core::action::Kind::Remember => {}
            e2d_core::action::Kind::Recall => {}
            e2d_core::action::Kind::Interview => {}
            e2d_core::action::Kind::WriteLineage => {}
            e2d_core::action::Kind::Restore => {}
            e2d_core::action::Kind::Start => {}
            e2d_core::action::Kind::Stop => {}
            e2d_core::action::Kind::Quarantine => {}
            e2d_core::action::Kind::MarkRestored => {}
            e2d_core::action::Kind::AddLearner => {}
            e2d_core::action::Kind::Promote => {}
            e2d_core::action::Kind::Remove => {}
            e2d_core::action::Kind::Disarm => {}
            e2d_core::action::Kind::Import => {}
            e2d_core::action::Kind::Compact => {}
            e2d_core::action::Kind::Defragment => {}
            e2d_core::action::Kind::LiftAlarm => {}
            e2d_core::action::Kind::Archive => {}
            e2d_core::action::Kind::Conserve => {}
            e2d_core::action::Kind::ReadBack => {}
            e2d_core::action::Kind::Prune => {}
            e2d_core::action::Kind::Drill => {}
            e2d_core::action::Kind::Refuse => {}
            e2d_core::action::Kind::Upgrade => {}
            e2d_core::action::Kind::TransferLeadership => {}
            e2d_core::action::Kind::CompareDeltas => {}
            e2d_core::action::Kind::OpenGate => {}
        }
    } }
    { fn traits() where e2d_core::action::Kind: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::hash::Hash + std::marker::Copy {} }
    { fn call(a0: e2d_core::action::Kind) { let _: e2d_core::base::code::Code = <e2d_core::action::Kind>::code(a0); } }
    { fn shape(value: &e2d_core::base::code::Code) {
        let _: *const e2d_core::code::Code = value;
        match *value {
            e2d_core::base::code::Code::DataDirPending => {}
            e2d_core::base::code::Code::DataDirInaccessible => {}
            e2d_core::base::code::Code::DataDirWrongOwner => {}
            e2d_core::base::code::Code::DataCorrupt => {}
            e2d_core::base::code::Code::DataTooNew => {}
            e2d_core::base::code::Code::DataMismatch => {}
            e2d_core::base::code::Code::UnexpectedData => {}
            e2d_core::base::code::Code::ClusterIdMismatch => {}
            e2d_core::base::code::Code::DiskRolledBack => {}
            e2d_core::base::code::Code::DiskCloned => {}
            e2d_core::base::code::Code::DiskMoved => {}
            e2d_core::base::code::Code::StorePending => {}
            e2d_core::base::code::Code::StoreUnreachable => {}
            e2d_core::base::code::Code::StoreAccessDenied => {}
            e2d_core::base::code::Code::StoreInvalid => {}
            e2d_core::base::code::Code::StoreOwnerMismatch => {}
            e2d_core::base::code::Code::StoreNotShared => {}
            e2d_core::base::code::Code::StoreNotConfigured => {}
            e2d_core::base::code::Code::StoreStale => {}
            e2d_core::base::code::Code::LineageMismatch => {}
            e2d_core::base::code::Code::LineageMissing => {}
            e2d_core::base::code::Code::LineageNotFound => {}
            e2d_core::base::code::Code::OrphanedBackups => {}
            e2d_core::base::code::Code::ImportRequired => {}
            e2d_core::base::code::Code::NoSnapshot => {}
            e2d_core::base::code::Code::SnapshotNotFound => {}
            e2d_core::base::code::Code::SnapshotUnreadable => {}
            e2d_core::base::code::Code::SnapshotDamaged => {}
            e2d_core::base::code::Code::NotEnoughNodes => {}
            e2d_core::base::code::Code::ZonesPending => {}
            e2d_core::base::code::Code::PeerStatePending => {}
            e2d_core::base::code::Code::PeerHasData => {}
            e2d_core::base::code::Code::WaitingForPeer => {}
            e2d_core::base::code::Code::BootstrapPending => {}
            e2d_core::base::code::Code::BootstrapConflict => {}
            e2d_core::base::code::Code::EpochForming => {}
            e2d_core::base::code::Code::EpochLive => {}
            e2d_core::base::code::Code::EpochSuperseded => {}
            e2d_core::base::code::Code::EpochConflict => {}
            e2d_core::base::code::Code::RestorePending => {}
            e2d_core::base::code::Code::RestoreHashMismatch => {}
            e2d_core::base::code::Code::MemberLossUnconfirmed => {}
            e2d_core::base::code::Code::RecoveryScheduled => {}
            e2d_core::base::code::Code::RecoveryNotNeeded => {}
            e2d_core::base::code::Code::FencingDelay => {}
            e2d_core::base::code::Code::Pausing => {}
            e2d_core::base::code::Code::Paused => {}
            e2d_core::base::code::Code::EtcdStarting => {}
            e2d_core::base::code::Code::EtcdAuthEnabled => {}
            e2d_core::base::code::Code::AuthRollback => {}
            e2d_core::base::code::Code::AuthCredentialsMissing => {}
            e2d_core::base::code::Code::ShuttingDown => {}
            e2d_core::base::code::Code::QuorumLost => {}
            e2d_core::base::code::Code::QuorumPending => {}
            e2d_core::base::code::Code::QuorumAtRisk => {}
            e2d_core::base::code::Code::NoLeader => {}
            e2d_core::base::code::Code::NotLeader => {}
            e2d_core::base::code::Code::NoTransferTarget => {}
            e2d_core::base::code::Code::LeaderUnsupervised => {}
            e2d_core::base::code::Code::MemberUnreachable => {}
            e2d_core::base::code::Code::MemberUnhealthy => {}
            e2d_core::base::code::Code::MemberAlive => {}
            e2d_core::base::code::Code::MemberNotFound => {}
            e2d_core::base::code::Code::MemberRemoved => {}
            e2d_core::base::code::Code::MemberListStale => {}
            e2d_core::base::code::Code::JoinPending => {}
            e2d_core::base::code::Code::ClusterFull => {}
            e2d_core::base::code::Code::LearnerNotStarted => {}
            e2d_core::base::code::Code::LearnerCatchingUp => {}
            e2d_core::base::code::Code::DataDiverged => {}
            e2d_core::base::code::Code::CorruptAlarm => {}
            e2d_core::base::code::Code::ReclaimingSpace => {}
            e2d_core::base::code::Code::QuotaExceeded => {}
            e2d_core::base::code::Code::DefragBlocked => {}
            e2d_core::base::code::Code::DefragSlow => {}
            e2d_core::base::code::Code::DrillPostponed => {}
            e2d_core::base::code::Code::InsufficientDiskSpace => {}
            e2d_core::base::code::Code::HoldActive => {}
            e2d_core::base::code::Code::RetryBackoff => {}
            e2d_core::base::code::Code::InstanceLookupFailed => {}
            e2d_core::base::code::Code::InstanceUnreachable => {}
            e2d_core::base::code::Code::InstanceStopped => {}
            e2d_core::base::code::Code::InstanceStatePending => {}
            e2d_core::base::code::Code::InstanceUnverifiable => {}
            e2d_core::base::code::Code::VolumeReattachPending => {}
            e2d_core::base::code::Code::FirstSnapshotPending => {}
            e2d_core::base::code::Code::TerminationQueued => {}
            e2d_core::base::code::Code::ReplacementPending => {}
            e2d_core::base::code::Code::StateWriteFailed => {}
            e2d_core::base::code::Code::StartupCheckFailed => {}
            e2d_core::base::code::Code::LineageWriteFailed => {}
            e2d_core::base::code::Code::RestoreFailed => {}
            e2d_core::base::code::Code::EtcdStartFailed => {}
            e2d_core::base::code::Code::EtcdStopFailed => {}
            e2d_core::base::code::Code::QuarantineFailed => {}
            e2d_core::base::code::Code::MemberAddFailed => {}
            e2d_core::base::code::Code::MemberPromoteFailed => {}
            e2d_core::base::code::Code::MemberRemoveFailed => {}
            e2d_core::base::code::Code::AlarmDisarmFailed => {}
            e2d_core::base::code::Code::ImportFailed => {}
            e2d_core::base::code::Code::CompactionFailed => {}
            e2d_core::base::code::Code::DefragFailed => {}
            e2d_core::base::code::Code::SnapshotFailed => {}
            e2d_core::base::code::Code::SnapshotVerifyFailed => {}
            e2d_core::base::code::Code::PruneFailed => {}
            e2d_core::base::code::Code::DrillFailed => {}
            e2d_core::base::code::Code::StartupRefused => {}
            e2d_core::base::code::Code::UpgradeInProgress => {}
            e2d_core::base::code::Code::UpgradeBlocked => {}
            e2d_core::base::code::Code::UpgradeHalted => {}
            e2d_core::base::code::Code::UpgradeUnsupported => {}
            e2d_core::base::code::Code::UpgradeStepFailed => {}
            e2d_core::base::code::Code::EtcdVersionMissing => {}
            e2d_core::base::code::Code::EtcdVersionIncompatible => {}
            e2d_core::base::code::Code::NodeDrained => {}
            e2d_core::base::code::Code::ResizeInProgress => {}
            e2d_core::base::code::Code::ResizeInvalid => {}
            e2d_core::base::code::Code::ResizeBlocked => {}
            e2d_core::base::code::Code::ResizeNeedsSpares => {}
            e2d_core::base::code::Code::DrainTransferFailed => {}
            e2d_core::base::code::Code::ChallengePending => {}
            e2d_core::base::code::Code::ClusterAlive => {}
            e2d_core::base::code::Code::FencedWithWrites => {}
            e2d_core::base::code::Code::BackupsConflict => {}
            e2d_core::base::code::Code::EpochUnconfirmed => {}
        }
    } }
    { fn traits() where e2d_core::base::code::Code: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d_core::base::id::BootId) {
        let _: *const e2d_core::id::BootId = value;
        match *value {
            e2d_core::base::id::BootId(ref f0) => { let _: *const u64 = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::BootId: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy + std::str::FromStr {} }
    { fn shape(value: &e2d_core::base::id::ClusterId) {
        let _: *const e2d_core::id::ClusterId = value;
        match *value {
            e2d_core::base::id::ClusterId(ref f0) => { let _: *const u64 = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::ClusterId: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy + std::str::FromStr {} }
    { fn shape(value: &e2d_core::base::id::Digest) {
        let _: *const e2d_core::id::Digest = value;
        match *value {
            e2d_core::base::id::Digest(ref f0) => { let _: *const [u8; 32] = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::Digest: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy + std::str::FromStr {} }
    { fn call(a0: &[u8]) { let _: e2d_core::base::id::Digest = <e2d_core::base::id::Digest>::of(a0); } }
    { fn shape(value: &e2d_core::base::id::Epoch) {
        let _: *const e2d_core::id::Epoch = value;
        match *value {
            e2d_core::base::id::Epoch(ref f0) => { let _: *const u64 = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::Epoch: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { fn call(a0: e2d_core::base::id::Epoch) { let _: e2d_core::base::id::Epoch = <e2d_core::base::id::Epoch>::next(a0); } }
    { fn shape(value: &e2d_core::base::id::LineageId) {
        let _: *const e2d_core::id::LineageId = value;
        match *value {
            e2d_core::base::id::LineageId(ref f0) => { let _: *const u128 = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::LineageId: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy + std::str::FromStr {} }
    { fn shape(value: &e2d_core::base::id::MemberId) {
        let _: *const e2d_core::id::MemberId = value;
        match *value {
            e2d_core::base::id::MemberId(ref f0) => { let _: *const u64 = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::MemberId: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy + std::str::FromStr {} }
    { fn shape(value: &e2d_core::base::id::NodeId) {
        let _: *const e2d_core::id::NodeId = value;
        match *value {
            e2d_core::base::id::NodeId(ref f0) => { let _: *const u64 = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::NodeId: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy + std::str::FromStr {} }
    { fn shape(value: &e2d_core::base::id::Nonce) {
        let _: *const e2d_core::id::Nonce = value;
        match *value {
            e2d_core::base::id::Nonce(ref f0) => { let _: *const u128 = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::Nonce: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy + std::str::FromStr {} }
    { fn shape(value: &e2d_core::base::id::ParseIdError) {
        let _: *const e2d_core::id::ParseIdError = value;
        match *value {
            e2d_core::base::id::ParseIdError { kind: ref f0, text: ref f1, expected: ref f2 } => { let _: *const &'static str = f0; let _: *const String = f1; let _: *const &'static str = f2; }
        }
    } }
    { fn traits() where e2d_core::base::id::ParseIdError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_core::base::id::Revision) {
        let _: *const e2d_core::id::Revision = value;
        match *value {
            e2d_core::base::id::Revision(ref f0) => { let _: *const i64 = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::Revision: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d_core::base::id::SnapshotId) {
        let _: *const e2d_core::id::SnapshotId = value;
        let _: *const e2d_core::id::ArchiveId = value;
        match *value {
            e2d_core::base::id::SnapshotId(ref f0) => { let _: *const e2d_core::base::id::Digest = f0; }
        }
    } }
    { fn traits() where e2d_core::base::id::SnapshotId: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { fn call(a0: usize) { let _: usize = e2d_core::base::quorum::majority(a0); } }
    { fn call(a0: usize, a1: usize) { let _: bool = e2d_core::base::quorum::reached(a0, a1); } }
    { fn call(a0: usize, a1: usize) { let _: bool = e2d_core::base::quorum::stored_list_covers(a0, a1); } }
    { fn call(a0: &[e2d_core::base::id::MemberId]) { let _: e2d_core::base::id::ClusterId = e2d_core::base::raft_id::cluster_id(a0); } }
    { fn call(a0: &[&str], a1: &str) { let _: e2d_core::base::id::MemberId = e2d_core::base::raft_id::initial_member_id(a0, a1); } }
    { fn call(a0: e2d_core::base::id::LineageId, a1: e2d_core::base::id::Epoch, a2: e2d_core::base::id::Nonce) { let _: String = e2d_core::base::raft_id::token(a0, a1, a2); } }
    { fn shape(value: &e2d_core::base::time::Moment) {
        let _: *const e2d_core::time::Moment = value;
        match *value {
            e2d_core::base::time::Moment(ref f0) => { let _: *const u64 = f0; }
        }
    } }
    { fn traits() where e2d_core::base::time::Moment: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::hash::Hash + std::marker::Copy + std::ops::Add<std::time::Duration> + std::ops::Sub<std::time::Duration> {} }
    { fn call(a0: e2d_core::base::time::Moment, a1: e2d_core::base::time::Moment) { let _: std::time::Duration = <e2d_core::base::time::Moment>::since(a0, a1); } }
    { fn shape(value: &e2d_core::base::version::Binaries) {
        let _: *const e2d_core::version::Binaries = value;
        match *value {
            e2d_core::base::version::Binaries { installed: ref f0, usable: ref f1, on_disk: ref f2, launched: ref f3 } => { let _: *const Vec<e2d_core::base::version::Release> = f0; let _: *const Vec<e2d_core::base::version::Release> = f1; let _: *const Option<u16> = f2; let _: *const Option<e2d_core::base::version::Release> = f3; }
        }
    } }
    { fn traits() where e2d_core::base::version::Binaries: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::base::version::Release) {
        let _: *const e2d_core::version::Release = value;
        match *value {
            e2d_core::base::version::Release { minor: ref f0, patch: ref f1 } => { let _: *const u16 = f0; let _: *const u16 = f1; }
        }
    } }
    { fn traits() where e2d_core::base::version::Release: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: e2d_core::base::version::Release, a1: e2d_core::base::version::Release) { let _: Result<(), String> = <e2d_core::base::version::Release>::check_step(a0, a1); } }
    { fn shape(value: &e2d_core::base::version::Requested) {
        let _: *const e2d_core::version::Requested = value;
        match *value {
            e2d_core::base::version::Requested { .. } => {}
        }
    } }
    { fn traits() where e2d_core::base::version::Requested: Clone + Eq + PartialEq + Send + Sync + Unpin + std::convert::From<e2d_core::base::version::Release> + std::fmt::Debug + std::fmt::Display + std::marker::Copy + std::str::FromStr {} }
    { fn call(a0: e2d_core::base::version::Requested, a1: e2d_core::base::version::Release) { let _: bool = <e2d_core::base::version::Requested>::matches(a0, a1); } }
    { fn shape(value: &e2d_core::base::version::Server) {
        let _: *const e2d_core::version::Server = value;
        match *value {
            e2d_core::base::version::Server { release: ref f0, cluster: ref f1, storage: ref f2, downgrading: ref f3, legacy_auth: ref f4 } => { let _: *const e2d_core::base::version::Release = f0; let _: *const Option<u16> = f1; let _: *const Option<u16> = f2; let _: *const bool = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d_core::base::version::Server: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::base::version::Versions) {
        let _: *const e2d_core::version::Versions = value;
        match *value {
            e2d_core::base::version::Versions { installed: ref f0, usable: ref f1, selected: ref f2, server: ref f3, failure: ref f4 } => { let _: *const Vec<e2d_core::base::version::Release> = f0; let _: *const Vec<e2d_core::base::version::Release> = f1; let _: *const Option<e2d_core::base::version::Release> = f2; let _: *const Option<e2d_core::base::version::Server> = f3; let _: *const Option<(e2d_core::base::version::Release, String)> = f4; }
        }
    } }
    { fn traits() where e2d_core::base::version::Versions: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::decision::action::Action) {
        let _: *const e2d_core::action::Action = value;
        match *value {
            e2d_core::decision::action::Action::Identify(ref f0) => { let _: *const e2d_core::state::local_state::Identity = f0; }
            e2d_core::decision::action::Action::Remember(ref f0) => { let _: *const Box<e2d_core::state::local_state::State> = f0; }
            e2d_core::decision::action::Action::Recall(ref f0) => { let _: *const Box<e2d_core::state::local_state::SavedClusterState> = f0; }
            e2d_core::decision::action::Action::Interview { start: ref f0 } => { let _: *const u64 = f0; }
            e2d_core::decision::action::Action::WriteLineage { replaces: ref f0, lineage: ref f1 } => { let _: *const Option<e2d_core::observe::Version> = f0; let _: *const Box<e2d_core::state::lineage::Lineage> = f1; }
            e2d_core::decision::action::Action::Restore { source: ref f0, launch: ref f1 } => { let _: *const e2d_core::state::lineage::Source = f0; let _: *const Box<e2d_core::decision::action::Launch> = f1; }
            e2d_core::decision::action::Action::Start(ref f0) => { let _: *const Box<e2d_core::decision::action::Launch> = f0; }
            e2d_core::decision::action::Action::Stop { why: ref f0 } => { let _: *const e2d_core::decision::action::StopReason = f0; }
            e2d_core::decision::action::Action::Quarantine(ref f0) => { let _: *const e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Obsolete> = f0; }
            e2d_core::decision::action::Action::MarkRestored { archive: ref f0 } => { let _: *const e2d_core::base::id::SnapshotId = f0; }
            e2d_core::decision::action::Action::AddLearner { node: ref f0, peer_url: ref f1 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const String = f1; }
            e2d_core::decision::action::Action::Promote { member: ref f0 } => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d_core::decision::action::Action::Remove(ref f0) => { let _: *const e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Removable> = f0; }
            e2d_core::decision::action::Action::Disarm => {}
            e2d_core::decision::action::Action::Import => {}
            e2d_core::decision::action::Action::Compact { to: ref f0 } => { let _: *const e2d_core::base::id::Revision = f0; }
            e2d_core::decision::action::Action::Defragment { member: ref f0, url: ref f1, heir: ref f2 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const String = f1; let _: *const Option<e2d_core::base::id::MemberId> = f2; }
            e2d_core::decision::action::Action::LiftAlarm { members: ref f0 } => { let _: *const Vec<e2d_core::base::id::MemberId> = f0; }
            e2d_core::decision::action::Action::Archive => {}
            e2d_core::decision::action::Action::Conserve => {}
            e2d_core::decision::action::Action::ReadBack { archive: ref f0 } => { let _: *const e2d_core::base::id::SnapshotId = f0; }
            e2d_core::decision::action::Action::Prune => {}
            e2d_core::decision::action::Action::Drill { archive: ref f0 } => { let _: *const e2d_core::base::id::SnapshotId = f0; }
            e2d_core::decision::action::Action::Refuse { why: ref f0 } => { let _: *const e2d_core::decision::action::Refusal = f0; }
            e2d_core::decision::action::Action::Upgrade(ref f0) => { let _: *const e2d_core::state::rollout::Step = f0; }
            e2d_core::decision::action::Action::TransferLeadership { to: ref f0 } => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d_core::decision::action::Action::CompareDeltas { snapshot: ref f0, after: ref f1, listed: ref f2 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const e2d_core::base::id::Revision = f2; }
            e2d_core::decision::action::Action::OpenGate => {}
        }
    } }
    { fn traits() where e2d_core::decision::action::Action: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_core::decision::action::Action) { let _: bool = <e2d_core::decision::action::Action>::chooses_backup(a0); } }
    { fn call(a0: &e2d_core::decision::action::Action) { let _: e2d_core::action::Kind = <e2d_core::decision::action::Action>::kind(a0); } }
    { fn call(a0: &e2d_core::decision::action::Action) { let _: bool = <e2d_core::decision::action::Action>::is_blocked_by_hold(a0); } }
    { fn call(a0: &e2d_core::decision::action::Action) { let _: bool = <e2d_core::decision::action::Action>::is_held(a0); } }
    { fn shape(value: &e2d_core::decision::action::Cluster) {
        let _: *const e2d_core::action::Cluster = value;
        match *value {
            e2d_core::decision::action::Cluster::New => {}
            e2d_core::decision::action::Cluster::Existing => {}
        }
    } }
    { fn traits() where e2d_core::decision::action::Cluster: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::decision::action::Launch) {
        let _: *const e2d_core::action::Launch = value;
        match *value {
            e2d_core::decision::action::Launch { name: ref f0, place: ref f1, cluster: ref f2, members: ref f3, token: ref f4, gate: ref f5, compares: ref f6 } => { let _: *const String = f0; let _: *const e2d_core::state::local_state::Membership = f1; let _: *const e2d_core::decision::action::Cluster = f2; let _: *const Vec<(String, String)> = f3; let _: *const String = f4; let _: *const e2d_core::observe::Gate = f5; let _: *const bool = f6; }
        }
    } }
    { fn traits() where e2d_core::decision::action::Launch: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::decision::action::Refusal) {
        let _: *const e2d_core::action::Refusal = value;
        match *value {
            e2d_core::decision::action::Refusal::OtherLineage { disk: ref f0, store: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
            e2d_core::decision::action::Refusal::NewerData(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::action::Refusal::ForeignOwner(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::action::Refusal::ForeignStore(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::action::Refusal::StoreNotShared(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::action::Refusal::DataMismatch(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_core::decision::action::Refusal: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_core::decision::action::Refusal) { let _: e2d_core::base::code::Code = <e2d_core::decision::action::Refusal>::code(a0); } }
    { fn shape(value: &e2d_core::decision::action::StopReason) {
        let _: *const e2d_core::action::StopReason = value;
        match *value {
            e2d_core::decision::action::StopReason::Fenced { ours: ref f0, known: ref f1 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::base::id::Epoch = f1; }
            e2d_core::decision::action::StopReason::Abandoned => {}
            e2d_core::decision::action::StopReason::Reopen => {}
            e2d_core::decision::action::StopReason::Shutdown => {}
            e2d_core::decision::action::StopReason::Cloned(ref f0) => { let _: *const std::net::SocketAddr = f0; }
            e2d_core::decision::action::StopReason::Differs => {}
            e2d_core::decision::action::StopReason::Sealing(ref f0) => { let _: *const e2d_core::base::id::Epoch = f0; }
            e2d_core::decision::action::StopReason::Hung => {}
            e2d_core::decision::action::StopReason::Republish => {}
            e2d_core::decision::action::StopReason::Upgrade(ref f0) => { let _: *const e2d_core::base::version::Release = f0; }
        }
    } }
    { fn traits() where e2d_core::decision::action::StopReason: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_core::decision::reason::Reason) {
        let _: *const e2d_core::reason::Reason = value;
        match *value {
            e2d_core::decision::reason::Reason::MembersDiffer => {}
            e2d_core::decision::reason::Reason::AlarmRaised => {}
            e2d_core::decision::reason::Reason::DataNotSeen => {}
            e2d_core::decision::reason::Reason::DataUnseen(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::reason::Reason::DataUnreadable(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::reason::Reason::OtherClusterKnown { disk: ref f0, known: ref f1 } => { let _: *const e2d_core::base::id::ClusterId = f0; let _: *const e2d_core::base::id::ClusterId = f1; }
            e2d_core::decision::reason::Reason::UnexpectedData => {}
            e2d_core::decision::reason::Reason::StoreNotSeen => {}
            e2d_core::decision::reason::Reason::StoreTrouble(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::reason::Reason::BackupsWithoutLineage => {}
            e2d_core::decision::reason::Reason::OldBackups => {}
            e2d_core::decision::reason::Reason::NodesMissing { present: ref f0, needed: ref f1 } => { let _: *const usize = f0; let _: *const usize = f1; }
            e2d_core::decision::reason::Reason::WordsMissing(ref f0) => { let _: *const Vec<e2d_core::base::id::NodeId> = f0; }
            e2d_core::decision::reason::Reason::SomebodyHasData(ref f0) => { let _: *const e2d_core::base::id::NodeId = f0; }
            e2d_core::decision::reason::Reason::LineageVanished => {}
            e2d_core::decision::reason::Reason::AnothersTurn(ref f0) => { let _: *const e2d_core::base::id::NodeId = f0; }
            e2d_core::decision::reason::Reason::FoundersMissing(ref f0) => { let _: *const Vec<e2d_core::base::id::NodeId> = f0; }
            e2d_core::decision::reason::Reason::LeaderUnattended { leader: ref f0, node: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const e2d_core::base::id::NodeId = f1; }
            e2d_core::decision::reason::Reason::OtherLineageStored { ours: ref f0, theirs: ref f1 } => { let _: *const e2d_core::base::id::LineageId = f0; let _: *const e2d_core::base::id::LineageId = f1; }
            e2d_core::decision::reason::Reason::VowedToOthers => {}
            e2d_core::decision::reason::Reason::VowsConflict => {}
            e2d_core::decision::reason::Reason::ClaimNotInStore => {}
            e2d_core::decision::reason::Reason::StoreNotShared { node: ref f0, theirs: ref f1 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::LineageId = f1; }
            e2d_core::decision::reason::Reason::StoreNotSharedBy { node: ref f0, ours: ref f1 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::LineageId = f1; }
            e2d_core::decision::reason::Reason::ClaimUnderWay { epoch: ref f0, patience: ref f1 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const std::time::Duration = f1; }
            e2d_core::decision::reason::Reason::NotProvedGone(ref f0) => { let _: *const Vec<String> = f0; }
            e2d_core::decision::reason::Reason::EpochHasData(ref f0) => { let _: *const e2d_core::base::id::NodeId = f0; }
            e2d_core::decision::reason::Reason::NoArchive => {}
            e2d_core::decision::reason::Reason::MajorityLost { remaining: ref f0 } => { let _: *const std::time::Duration = f0; }
            e2d_core::decision::reason::Reason::StopsFirst(ref f0) => { let _: *const e2d_core::base::id::NodeId = f0; }
            e2d_core::decision::reason::Reason::ArchiveMissing(ref f0) => { let _: *const e2d_core::base::id::SnapshotId = f0; }
            e2d_core::decision::reason::Reason::Keeps(ref f0) => { let _: *const e2d_core::base::id::NodeId = f0; }
            e2d_core::decision::reason::Reason::Paused { epoch: ref f0, by: ref f1 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const String = f1; }
            e2d_core::decision::reason::Reason::LostMayLive { remaining: ref f0 } => { let _: *const std::time::Duration = f0; }
            e2d_core::decision::reason::Reason::MayBeRewritten { remaining: ref f0 } => { let _: *const std::time::Duration = f0; }
            e2d_core::decision::reason::Reason::NothingToFollow(ref f0) => { let _: *const e2d_core::base::id::LineageId = f0; }
            e2d_core::decision::reason::Reason::ArchiveClosed(ref f0) => { let _: *const e2d_core::observe::UnreadableSnapshot = f0; }
            e2d_core::decision::reason::Reason::LineageStands { epoch: ref f0, state: ref f1 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::state::lineage::LineageState = f1; }
            e2d_core::decision::reason::Reason::NewerEpochForms(ref f0) => { let _: *const e2d_core::base::id::Epoch = f0; }
            e2d_core::decision::reason::Reason::NewerEpochKnown { witness: ref f0, epoch: ref f1, state: ref f2 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::state::lineage::LineageState = f2; }
            e2d_core::decision::reason::Reason::StoreLags { stored: ref f0, known: ref f1 } => { let _: *const u64 = f0; let _: *const u64 = f1; }
            e2d_core::decision::reason::Reason::ClaimsConflict(ref f0) => { let _: *const e2d_core::base::id::Epoch = f0; }
            e2d_core::decision::reason::Reason::AnswersMissing { silent: ref f0, away: ref f1, needed: ref f2 } => { let _: *const Vec<e2d_core::base::id::NodeId> = f0; let _: *const Vec<e2d_core::base::id::NodeId> = f1; let _: *const usize = f2; }
            e2d_core::decision::reason::Reason::DiskWentBack { witness: ref f0 } => { let _: *const e2d_core::base::id::NodeId = f0; }
            e2d_core::decision::reason::Reason::Cloned(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::reason::Reason::Elsewhere(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::reason::Reason::ArchiveIsAhead { archive: ref f0, further: ref f1, index: ref f2 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const u64 = f1; let _: *const u64 = f2; }
            e2d_core::decision::reason::Reason::RemovedAndAlone(ref f0) => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d_core::decision::reason::Reason::NoInvitation => {}
            e2d_core::decision::reason::Reason::NoSeat { members: ref f0 } => { let _: *const usize = f0; }
            e2d_core::decision::reason::Reason::NoQuorum => {}
            e2d_core::decision::reason::Reason::EtcdLocked => {}
            e2d_core::decision::reason::Reason::SnapshotAuth(ref f0, ref f1) => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::state::auth::AuthVeto = f1; }
            e2d_core::decision::reason::Reason::StillLearner => {}
            e2d_core::decision::reason::Reason::Settling => {}
            e2d_core::decision::reason::Reason::Stopping => {}
            e2d_core::decision::reason::Reason::HashesDiffer => {}
            e2d_core::decision::reason::Reason::GatedMissing { present: ref f0, needed: ref f1 } => { let _: *const usize = f0; let _: *const usize = f1; }
            e2d_core::decision::reason::Reason::OthersReopen => {}
            e2d_core::decision::reason::Reason::DeathNotProved { member: ref f0, missing: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const String = f1; }
            e2d_core::decision::reason::Reason::Alive(ref f0) => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d_core::decision::reason::Reason::QuorumAtRisk { member: ref f0, present: ref f1, voters: ref f2 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const usize = f1; let _: *const usize = f2; }
            e2d_core::decision::reason::Reason::RecordLags { member: ref f0 } => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d_core::decision::reason::Reason::AnotherUnhealthy(ref f0) => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d_core::decision::reason::Reason::CatchingUp { member: ref f0, behind: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const u64 = f1; }
            e2d_core::decision::reason::Reason::LearnerNotStarted { member: ref f0, node: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const Option<e2d_core::base::id::NodeId> = f1; }
            e2d_core::decision::reason::Reason::ProgressUnknown(ref f0) => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d_core::decision::reason::Reason::NotDefragmented { member: ref f0, because: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const String = f1; }
            e2d_core::decision::reason::Reason::DefragWasSlow { member: ref f0, took: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const std::time::Duration = f1; }
            e2d_core::decision::reason::Reason::SpaceIsFreed => {}
            e2d_core::decision::reason::Reason::QuotaUsedUp { member: ref f0, space: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const e2d_core::state::node_state::DatabaseSize = f1; }
            e2d_core::decision::reason::Reason::NoDrillWithout(ref f0) => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d_core::decision::reason::Reason::NoRoomToRestore { needed_bytes: ref f0, free_bytes: ref f1 } => { let _: *const u64 = f0; let _: *const u64 = f1; }
            e2d_core::decision::reason::Reason::ListTooOld => {}
            e2d_core::decision::reason::Reason::Backoff { message: ref f0, remaining: ref f1 } => { let _: *const String = f0; let _: *const std::time::Duration = f1; }
            e2d_core::decision::reason::Reason::Held(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::reason::Reason::ZonesPending { covered: ref f0, wanted: ref f1, remaining: ref f2 } => { let _: *const usize = f0; let _: *const usize = f1; let _: *const std::time::Duration = f2; }
            e2d_core::decision::reason::Reason::SnapshotDamaged { snapshot: ref f0, wanted: ref f1, left: ref f2 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const (e2d_core::base::id::Epoch, e2d_core::base::id::Revision) = f1; let _: *const Option<(e2d_core::base::id::Epoch, e2d_core::base::id::Revision)> = f2; }
            e2d_core::decision::reason::Reason::Upgrade(ref f0) => { let _: *const e2d_core::state::rollout::Condition = f0; }
            e2d_core::decision::reason::Reason::Drained => {}
            e2d_core::decision::reason::Reason::Resizing(ref f0) => { let _: *const String = f0; }
            e2d_core::decision::reason::Reason::ChallengePending { epoch: ref f0, remaining: ref f1 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const std::time::Duration = f1; }
            e2d_core::decision::reason::Reason::ClusterAlive { epoch: ref f0, evidence: ref f1 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const String = f1; }
            e2d_core::decision::reason::Reason::FencedWithWrites { ours: ref f0, newer: ref f1, revision: ref f2, restored: ref f3 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const Option<e2d_core::base::id::Revision> = f2; let _: *const Option<e2d_core::base::id::Revision> = f3; }
            e2d_core::decision::reason::Reason::BackupsConflict { snapshot: ref f0, revision: ref f1, last_delta: ref f2, left: ref f3 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const Option<e2d_core::base::id::Revision> = f3; }
        }
    } }
    { fn traits() where e2d_core::decision::reason::Reason: Clone + Eq + PartialEq + Send + Sync + Unpin + std::convert::From<&'static e2d_core::observe::StorePollError> + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_core::decision::reason::Reason) { let _: e2d_core::base::code::Code = <e2d_core::decision::reason::Reason>::code(a0); } }
    { fn call(a0: &e2d_core::decision::reason::Reason) { let _: String = <e2d_core::decision::reason::Reason>::subject(a0); } }
    { fn shape(value: &e2d_core::decision::report::Line) {
        let _: *const e2d_core::report::Line = value;
        match *value {
            e2d_core::decision::report::Line { decision: ref f0, verdict: ref f1 } => { let _: *const &'static str = f0; let _: *const e2d_core::plan::Verdict = f1; }
        }
    } }
    { fn traits() where e2d_core::decision::report::Line: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_core::decision::report::Report) {
        let _: *const e2d_core::report::Report = value;
        match *value {
            e2d_core::decision::report::Report { lines: ref f0 } => { let _: *const Vec<e2d_core::decision::report::Line> = f0; }
        }
    } }
    { fn traits() where e2d_core::decision::report::Report: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::fmt::Display {} }
    { fn shape<T>(value: &e2d_core::decision::safety::Evidence<T>) {
        let _: *const e2d_core::safety::Evidence<T> = value;
        match *value {
            e2d_core::decision::safety::Evidence { .. } => {}
        }
    } }
    { fn call<T>(a0: &e2d_core::decision::safety::Evidence<T>) { let _: &T = <e2d_core::decision::safety::Evidence<T>>::subject(a0); } }
    { fn call<T>(a0: &e2d_core::decision::safety::Evidence<T>) { let _: &str = <e2d_core::decision::safety::Evidence<T>>::because(a0); } }
    { fn shape(value: &e2d_core::decision::safety::Obsolete) {
        let _: *const e2d_core::safety::Obsolete = value;
        match *value {
            e2d_core::decision::safety::Obsolete { node: ref f0 } => { let _: *const e2d_core::base::id::NodeId = f0; }
        }
    } }
    { fn traits() where e2d_core::decision::safety::Obsolete: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { let _: std::time::Duration = e2d_core::decision::safety::PRESENCE_TIMEOUT; }
    { fn shape(value: &e2d_core::decision::safety::Removable) {
        let _: *const e2d_core::safety::Removable = value;
        let _: *const e2d_core::safety::Death = value;
        match *value {
            e2d_core::decision::safety::Removable { member: ref f0 } => { let _: *const e2d_core::base::id::MemberId = f0; }
        }
    } }
    { fn traits() where e2d_core::decision::safety::Removable: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::observe::Member) { let _: bool = e2d_core::decision::safety::is_present(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::observe::Member) { let _: bool = e2d_core::decision::safety::may_be_dead(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World, a1: &[e2d_core::observe::Member], a2: e2d_core::base::id::MemberId, a3: (impl std::ops::Fn(&e2d_core::observe::Member) -> bool)) { let _: Result<(), e2d_core::decision::reason::Reason> = e2d_core::decision::safety::may_change(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_core::observe::World, a1: &[e2d_core::observe::Member], a2: &e2d_core::observe::Member) { let _: Result<e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Removable>, e2d_core::decision::reason::Reason> = e2d_core::decision::safety::prove_dead(a0, a1, a2); } }
    { fn call(a0: &e2d_core::observe::World, a1: &[e2d_core::observe::Member], a2: &e2d_core::observe::Member, a3: &str) { let _: Result<e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Removable>, e2d_core::decision::reason::Reason> = e2d_core::decision::safety::prove_declared_lost(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_core::observe::World, a1: &[e2d_core::observe::Member], a2: &e2d_core::observe::Member) { let _: Result<e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Removable>, e2d_core::decision::reason::Reason> = e2d_core::decision::safety::prove_diverged(a0, a1, a2); } }
    { fn call(a0: &e2d_core::observe::World, a1: Option<e2d_core::base::id::NodeId>, a2: &str, a3: Option<&e2d_core::state::lineage::StoredMember>) { let _: Option<String> = e2d_core::decision::safety::prove_gone(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Obsolete>> = e2d_core::decision::safety::prove_never_served(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Obsolete>> = e2d_core::decision::safety::prove_obsolete(a0); } }
    { fn call(a0: &e2d_core::observe::Member, a1: String) { let _: Option<e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Removable>> = e2d_core::decision::safety::prove_stalled(a0, a1); } }
    { fn call(a0: &e2d_core::observe::Member, a1: String) { let _: Option<e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Removable>> = e2d_core::decision::safety::prove_unstarted(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World) { let _: std::collections::BTreeSet<String> = e2d_core::decision::safety::suspect_instances(a0); } }
    { fn shape(value: &e2d_core::observe::AgentRole) {
        match *value {
            e2d_core::observe::AgentRole::Writer => {}
            e2d_core::observe::AgentRole::Standby => {}
            _ => {}
        }
    } }
    { fn traits() where e2d_core::observe::AgentRole: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::BackupLoss) {
        match *value {
            e2d_core::observe::BackupLoss { cluster: ref f0, at: ref f1, expected: ref f2, restorable: ref f3, .. } => { let _: *const e2d_core::base::id::ClusterId = f0; let _: *const e2d_core::base::time::Moment = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const Option<e2d_core::base::id::Revision> = f3; }
        }
    } }
    { fn traits() where e2d_core::observe::BackupLoss: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::Challenge) {
        let _: *const e2d_core::protocol::liveness::Challenge = value;
        match *value {
            e2d_core::observe::Challenge { by: ref f0, suspects: ref f1, answered: ref f2, extensions: ref f3, .. } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const std::collections::BTreeSet<e2d_core::base::id::NodeId> = f1; let _: *const std::collections::BTreeSet<e2d_core::base::id::NodeId> = f2; let _: *const u64 = f3; }
        }
    } }
    { fn traits() where e2d_core::observe::Challenge: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Cloud) {
        let _: *const e2d_core::cloud::Cloud = value;
        let _: *const e2d_core::protocol::cloud::Cloud = value;
        match *value {
            e2d_core::observe::Cloud { zones: ref f0, .. } => { let _: *const Option<std::collections::BTreeSet<String>> = f0; }
        }
    } }
    { fn traits() where e2d_core::observe::Cloud: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Crashes) {
        match *value {
            e2d_core::observe::Crashes { exits: ref f0, hangs: ref f1, last: ref f2, on_probation: ref f3 } => { let _: *const u32 = f0; let _: *const u32 = f1; let _: *const String = f2; let _: *const bool = f3; }
        }
    } }
    { fn traits() where e2d_core::observe::Crashes: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_core::observe::Crashes) { let _: bool = <e2d_core::observe::Crashes>::is_looping(a0); } }
    { fn shape(value: &e2d_core::observe::DamagedSnapshot) {
        let _: *const e2d_core::observe::DamagedArchive = value;
        match *value {
            e2d_core::observe::DamagedSnapshot { id: ref f0, lineage: ref f1, epoch: ref f2, revision: ref f3, sealed: ref f4 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::base::id::LineageId = f1; let _: *const e2d_core::base::id::Epoch = f2; let _: *const e2d_core::base::id::Revision = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d_core::observe::DamagedSnapshot: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::DataDir) {
        match *value {
            e2d_core::observe::DataDir::Empty => {}
            e2d_core::observe::DataDir::Member(ref f0) => { let _: *const e2d_core::observe::DiskData = f0; }
            e2d_core::observe::DataDir::Unreadable(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::DataDir::Unlogged(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::DataDir::NewerData(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::DataDir::Unseen(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::DataDir::ForeignOwner(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_core::observe::DataDir: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Defragmented) {
        match *value {
            e2d_core::observe::Defragmented { took: ref f0, left: ref f1 } => { let _: *const std::time::Duration = f0; let _: *const e2d_core::state::node_state::DatabaseSize = f1; }
        }
    } }
    { fn traits() where e2d_core::observe::Defragmented: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::DiskData) {
        match *value {
            e2d_core::observe::DiskData { cluster: ref f0, member: ref f1, term: ref f2, index: ref f3, last_term: ref f4, voters: ref f5, electors: ref f6 } => { let _: *const e2d_core::base::id::ClusterId = f0; let _: *const e2d_core::base::id::MemberId = f1; let _: *const u64 = f2; let _: *const u64 = f3; let _: *const u64 = f4; let _: *const Vec<e2d_core::base::id::MemberId> = f5; let _: *const Vec<e2d_core::base::id::MemberId> = f6; }
        }
    } }
    { fn traits() where e2d_core::observe::DiskData: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::DrillInfo) {
        let _: *const e2d_core::observe::DrillSeen = value;
        match *value {
            e2d_core::observe::DrillInfo { epoch: ref f0, ago: ref f1, passed: ref f2 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const std::time::Duration = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where e2d_core::observe::DrillInfo: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::EpochEnd) {
        match *value {
            e2d_core::observe::EpochEnd { .. } => {}
        }
    } }
    { fn traits() where e2d_core::observe::EpochEnd: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Etcd) {
        match *value {
            e2d_core::observe::Etcd { process: ref f0, status: ref f1, read_at: ref f2, written_at: ref f3, space: ref f4, full: ref f5, locked: ref f6, auth: ref f7, members: ref f8, members_changed: ref f9, listening_since: ref f10, heard: ref f11, accord: ref f12, hash: ref f13, marked: ref f14, stalled: ref f15, unpublished: ref f16, server: ref f17 } => { let _: *const e2d_core::observe::Process = f0; let _: *const Option<e2d_core::observe::Seen<e2d_core::observe::Status>> = f1; let _: *const Option<e2d_core::base::time::Moment> = f2; let _: *const Option<e2d_core::base::time::Moment> = f3; let _: *const Option<e2d_core::observe::Seen<e2d_core::state::node_state::DatabaseSize>> = f4; let _: *const std::collections::BTreeSet<e2d_core::base::id::MemberId> = f5; let _: *const bool = f6; let _: *const Option<e2d_core::state::auth::AuthState> = f7; let _: *const Option<e2d_core::observe::Seen<Vec<e2d_core::observe::Member>>> = f8; let _: *const Option<e2d_core::base::time::Moment> = f9; let _: *const Option<e2d_core::base::time::Moment> = f10; let _: *const std::collections::BTreeMap<e2d_core::base::id::MemberId, e2d_core::base::time::Moment> = f11; let _: *const e2d_core::observe::HashAgreement = f12; let _: *const Option<e2d_core::state::node_state::KvHash> = f13; let _: *const Option<bool> = f14; let _: *const std::time::Duration = f15; let _: *const Option<e2d_core::observe::Seen<e2d_core::base::time::Moment>> = f16; let _: *const Option<e2d_core::base::version::Server> = f17; }
        }
    } }
    { fn traits() where e2d_core::observe::Etcd: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::ExitCause) {
        match *value {
            e2d_core::observe::ExitCause::Stopped => {}
            e2d_core::observe::ExitCause::Removed => {}
            e2d_core::observe::ExitCause::Corrupt(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::ExitCause::NewerData(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::ExitCause::Failed(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::ExitCause::Crashed(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_core::observe::ExitCause: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Failure) {
        match *value {
            e2d_core::observe::Failure { count: ref f0, at: ref f1, message: ref f2 } => { let _: *const u32 = f0; let _: *const e2d_core::base::time::Moment = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where e2d_core::observe::Failure: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Gate) {
        match *value {
            e2d_core::observe::Gate::Gated => {}
            e2d_core::observe::Gate::Open => {}
        }
    } }
    { fn traits() where e2d_core::observe::Gate: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::HashAgreement) {
        let _: *const e2d_core::observe::Accord = value;
        match *value {
            e2d_core::observe::HashAgreement { revision: ref f0, strays: ref f1, is_split: ref f2, is_whole: ref f3, alarm: ref f4 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const std::collections::BTreeSet<e2d_core::base::id::MemberId> = f1; let _: *const bool = f2; let _: *const bool = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d_core::observe::HashAgreement: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Hold) {
        match *value {
            e2d_core::observe::Hold { reason: ref f0, remaining: ref f1 } => { let _: *const String = f0; let _: *const std::time::Duration = f1; }
        }
    } }
    { fn traits() where e2d_core::observe::Hold: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::InstanceState) {
        let _: *const e2d_core::cloud::InstanceState = value;
        let _: *const e2d_core::protocol::cloud::InstanceState = value;
        match *value {
            e2d_core::observe::InstanceState::Running => {}
            e2d_core::observe::InstanceState::Terminated => {}
            e2d_core::observe::InstanceState::Other(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_core::observe::InstanceState: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &str) { let _: e2d_core::observe::InstanceState = <e2d_core::observe::InstanceState>::unknown(a0); } }
    { fn shape(value: &e2d_core::observe::LivenessRecord) {
        let _: *const e2d_core::protocol::liveness::LivenessRecord = value;
        match *value {
            e2d_core::observe::LivenessRecord { challenges: ref f0, shutdowns: ref f1, shutdown_revision: ref f2, restorable_revision: ref f3, kernel_boots: ref f4, .. } => { let _: *const Vec<e2d_core::observe::Challenge> = f0; let _: *const std::collections::BTreeSet<e2d_core::base::id::NodeId> = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const e2d_core::base::id::Revision = f3; let _: *const std::collections::BTreeMap<e2d_core::base::id::NodeId, e2d_core::state::node_details::Fingerprint> = f4; }
        }
    } }
    { fn traits() where e2d_core::observe::LivenessRecord: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::observe::LivenessRecord, a1: e2d_core::base::id::NodeId, a2: e2d_core::base::id::Revision) { let _: bool = <e2d_core::observe::LivenessRecord>::has_shut_down(a0, a1, a2); } }
    { fn call(a0: &e2d_core::observe::LivenessRecord, a1: e2d_core::base::id::NodeId) { let _: Option<&e2d_core::observe::Challenge> = <e2d_core::observe::LivenessRecord>::challenge_by(a0, a1); } }
    { fn shape(value: &e2d_core::observe::LocalNode) {
        let _: *const e2d_core::observe::Me = value;
        match *value {
            e2d_core::observe::LocalNode { label: ref f0, boot: ref f1, peer_url: ref f2, client_url: ref f3, machine: ref f4, mounted: ref f5, instance: ref f6, zone: ref f7, launch: ref f8 } => { let _: *const String = f0; let _: *const e2d_core::base::id::BootId = f1; let _: *const String = f2; let _: *const String = f3; let _: *const String = f4; let _: *const bool = f5; let _: *const Option<String> = f6; let _: *const Option<String> = f7; let _: *const Option<e2d_core::state::lineage::LaunchInfo> = f8; }
        }
    } }
    { fn traits() where e2d_core::observe::LocalNode: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::MaintenanceState) {
        let _: *const e2d_core::observe::Upkeep = value;
        match *value {
            e2d_core::observe::MaintenanceState { defragmented: ref f0, compacted: ref f1, lifted_at: ref f2, recorded: ref f3, replay_bytes: ref f4, archives: ref f5 } => { let _: *const std::collections::BTreeMap<e2d_core::base::id::MemberId, e2d_core::observe::Seen<e2d_core::observe::Defragmented>> = f0; let _: *const Option<e2d_core::observe::Seen<e2d_core::base::id::Revision>> = f1; let _: *const Option<e2d_core::base::time::Moment> = f2; let _: *const Option<e2d_core::base::id::Revision> = f3; let _: *const u64 = f4; let _: *const bool = f5; }
        }
    } }
    { fn traits() where e2d_core::observe::MaintenanceState: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Member) {
        match *value {
            e2d_core::observe::Member { id: ref f0, name: ref f1, peer_url: ref f2, more_urls: ref f3, learner: ref f4 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const String = f1; let _: *const String = f2; let _: *const Vec<String> = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d_core::observe::Member: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::observe::Member) { let _: Option<e2d_core::base::id::NodeId> = <e2d_core::observe::Member>::node(a0); } }
    { fn call(a0: &e2d_core::observe::Member) { let _: bool = <e2d_core::observe::Member>::has_started(a0); } }
    { fn shape(value: &e2d_core::observe::OtherBackups) {
        let _: *const e2d_core::observe::Others = value;
        match *value {
            e2d_core::observe::OtherBackups::Nothing => {}
            e2d_core::observe::OtherBackups::Old => {}
            e2d_core::observe::OtherBackups::Ours => {}
        }
    } }
    { fn traits() where e2d_core::observe::OtherBackups: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::Peer) {
        match *value {
            e2d_core::observe::Peer { boot: ref f0, addr: ref f1, alive: ref f2, heard_at: ref f3, word: ref f4, steady_since: ref f5, store_since: ref f6 } => { let _: *const e2d_core::base::id::BootId = f0; let _: *const std::net::SocketAddr = f1; let _: *const bool = f2; let _: *const Option<e2d_core::base::time::Moment> = f3; let _: *const Option<e2d_core::state::node_state::NodeState> = f4; let _: *const e2d_core::base::time::Moment = f5; let _: *const e2d_core::base::time::Moment = f6; }
        }
    } }
    { fn traits() where e2d_core::observe::Peer: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Policy) {
        match *value {
            e2d_core::observe::Policy { size: ref f0, has_store: ref f1, replace_after: ref f2, observation_ttl: ref f3, store_ttl: ref f4, claim_patience: ref f5, restore_patience: ref f6, learner_patience: ref f7, look_patience: ref f8, archive_interval: ref f9, prune_interval: ref f10, drill_interval: ref f11, records_changes: ref f12, defrag_gain_bytes: ref f13, resumes: ref f14, imports: ref f15, follows: ref f16, recovers: ref f17, discovers: ref f18, bump: ref f19 } => { let _: *const usize = f0; let _: *const bool = f1; let _: *const std::time::Duration = f2; let _: *const std::time::Duration = f3; let _: *const std::time::Duration = f4; let _: *const std::time::Duration = f5; let _: *const std::time::Duration = f6; let _: *const std::time::Duration = f7; let _: *const std::time::Duration = f8; let _: *const std::time::Duration = f9; let _: *const std::time::Duration = f10; let _: *const std::time::Duration = f11; let _: *const bool = f12; let _: *const u64 = f13; let _: *const bool = f14; let _: *const bool = f15; let _: *const Option<e2d_core::base::id::LineageId> = f16; let _: *const bool = f17; let _: *const bool = f18; let _: *const u64 = f19; }
        }
    } }
    { fn traits() where e2d_core::observe::Policy: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::PortGate) {
        match *value {
            e2d_core::observe::PortGate::Absent => {}
            e2d_core::observe::PortGate::Shut => {}
            e2d_core::observe::PortGate::Confirmed(ref f0) => { let _: *const e2d_core::state::node_state::KvHash = f0; }
            _ => {}
        }
    } }
    { fn traits() where e2d_core::observe::PortGate: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::Process) {
        match *value {
            e2d_core::observe::Process::Absent => {}
            e2d_core::observe::Process::Running { gate: ref f0, since: ref f1 } => { let _: *const e2d_core::observe::Gate = f0; let _: *const e2d_core::base::time::Moment = f1; }
            e2d_core::observe::Process::Exited { cause: ref f0, at: ref f1 } => { let _: *const e2d_core::observe::ExitCause = f0; let _: *const e2d_core::base::time::Moment = f1; }
        }
    } }
    { fn traits() where e2d_core::observe::Process: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape<T>(value: &e2d_core::observe::Seen<T>) {
        match *value {
            e2d_core::observe::Seen { value: ref f0, at: ref f1 } => { let _: *const T = f0; let _: *const e2d_core::base::time::Moment = f1; }
        }
    } }
    { fn call<T>(a0: &e2d_core::observe::Seen<T>, a1: e2d_core::base::time::Moment, a2: std::time::Duration) { let _: Option<&T> = <e2d_core::observe::Seen<T>>::fresh(a0, a1, a2); } }
    { fn shape(value: &e2d_core::observe::SnapshotInfo) {
        let _: *const e2d_core::observe::ArchiveSeen = value;
        match *value {
            e2d_core::observe::SnapshotInfo { id: ref f0, lineage: ref f1, epoch: ref f2, revision: ref f3, reaches: ref f4, term: ref f5, index: ref f6, node: ref f7, verified: ref f8, etcd_minor: ref f9, size_bytes: ref f10, sealed: ref f11 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::base::id::LineageId = f1; let _: *const e2d_core::base::id::Epoch = f2; let _: *const e2d_core::base::id::Revision = f3; let _: *const e2d_core::base::id::Revision = f4; let _: *const u64 = f5; let _: *const u64 = f6; let _: *const e2d_core::base::id::NodeId = f7; let _: *const bool = f8; let _: *const Option<u16> = f9; let _: *const u64 = f10; let _: *const bool = f11; }
        }
    } }
    { fn traits() where e2d_core::observe::SnapshotInfo: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &e2d_core::observe::SnapshotInfo, a1: &e2d_core::state::lineage::Lineage) { let _: bool = <e2d_core::observe::SnapshotInfo>::is_usable_for(a0, a1); } }
    { fn call(a0: &e2d_core::observe::SnapshotInfo, a1: &e2d_core::state::local_state::Membership) { let _: bool = <e2d_core::observe::SnapshotInfo>::is_from_epoch(a0, a1); } }
    { fn call(a0: &e2d_core::observe::SnapshotInfo, a1: &e2d_core::state::lineage::Lineage) { let _: bool = <e2d_core::observe::SnapshotInfo>::counts_for(a0, a1); } }
    { fn call(a0: &e2d_core::observe::SnapshotInfo, a1: &e2d_core::state::local_state::Membership) { let _: bool = <e2d_core::observe::SnapshotInfo>::is_of(a0, a1); } }
    { fn shape(value: &e2d_core::observe::StartupCheck) {
        let _: *const e2d_core::protocol::startup_check::StartupCheck = value;
        let _: *const e2d_core::interview::StartupCheck = value;
        let _: *const e2d_core::observe::Interview = value;
        let _: *const e2d_core::interview::Interview = value;
        match *value {
            e2d_core::observe::StartupCheck { start: ref f0, since: ref f1, grown: ref f2, answers: ref f3, heard: ref f4 } => { let _: *const u64 = f0; let _: *const e2d_core::base::time::Moment = f1; let _: *const e2d_core::base::time::Moment = f2; let _: *const std::collections::BTreeMap<e2d_core::base::id::NodeId, e2d_core::observe::StartupReply> = f3; let _: *const std::collections::BTreeMap<e2d_core::base::id::NodeId, e2d_core::base::time::Moment> = f4; }
        }
    } }
    { fn traits() where e2d_core::observe::StartupCheck: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::StartupReply) {
        let _: *const e2d_core::protocol::startup_check::StartupReply = value;
        let _: *const e2d_core::interview::StartupReply = value;
        let _: *const e2d_core::observe::Testimony = value;
        let _: *const e2d_core::interview::Testimony = value;
        match *value {
            e2d_core::observe::StartupReply { start: ref f0, known: ref f1, removed: ref f2, serves: ref f3, heard: ref f4, away: ref f5, index: ref f6 } => { let _: *const u64 = f0; let _: *const Option<e2d_core::state::node_state::LineageSummary> = f1; let _: *const bool = f2; let _: *const bool = f3; let _: *const Option<e2d_core::state::local_state::PeerPosition> = f4; let _: *const bool = f5; let _: *const u64 = f6; }
        }
    } }
    { fn traits() where e2d_core::observe::StartupReply: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::Status) {
        match *value {
            e2d_core::observe::Status { leader: ref f0, term: ref f1, index: ref f2, revision: ref f3, learner: ref f4 } => { let _: *const Option<e2d_core::base::id::MemberId> = f0; let _: *const u64 = f1; let _: *const u64 = f2; let _: *const e2d_core::base::id::Revision = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d_core::observe::Status: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::observe::StorePollError) {
        let _: *const e2d_core::observe::Trouble = value;
        match *value {
            e2d_core::observe::StorePollError::Unreachable(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::StorePollError::Denied(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::StorePollError::Malformed(ref f0) => { let _: *const String = f0; }
            e2d_core::observe::StorePollError::ForeignOwner(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_core::observe::StorePollError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_core::observe::StorePollError) { let _: e2d_core::base::code::Code = <e2d_core::observe::StorePollError>::code(a0); } }
    { fn shape(value: &e2d_core::observe::StoreView) {
        match *value {
            e2d_core::observe::StoreView { lineage: ref f0, former_mark: ref f1, archives: ref f2, closed: ref f3, damaged: ref f4, drill: ref f5, others: ref f6, auth: ref f7 } => { let _: *const Option<(e2d_core::state::lineage::Lineage, e2d_core::observe::Version)> = f0; let _: *const bool = f1; let _: *const Vec<e2d_core::observe::SnapshotInfo> = f2; let _: *const Vec<e2d_core::observe::UnreadableSnapshot> = f3; let _: *const Vec<e2d_core::observe::DamagedSnapshot> = f4; let _: *const Option<e2d_core::observe::DrillInfo> = f5; let _: *const e2d_core::observe::OtherBackups = f6; let _: *const e2d_core::state::auth::AuthView = f7; }
        }
    } }
    { fn traits() where e2d_core::observe::StoreView: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::observe::StoreView, a1: &e2d_core::state::local_state::Membership) { let _: _ = <e2d_core::observe::StoreView>::verified_snapshots(a0, a1); } }
    { fn call(a0: &e2d_core::observe::StoreView, a1: e2d_core::base::id::LineageId) { let _: Option<&e2d_core::observe::SnapshotInfo> = <e2d_core::observe::StoreView>::foreign_snapshot(a0, a1); } }
    { fn call(a0: &e2d_core::observe::StoreView, a1: &e2d_core::state::local_state::Membership) { let _: _ = <e2d_core::observe::StoreView>::taken_of(a0, a1); } }
    { fn call(a0: &e2d_core::observe::StoreView, a1: e2d_core::base::id::LineageId) { let _: Option<&e2d_core::observe::SnapshotInfo> = <e2d_core::observe::StoreView>::foreign_archive(a0, a1); } }
    { fn shape(value: &e2d_core::observe::UnreadableSnapshot) {
        let _: *const e2d_core::observe::ClosedArchive = value;
        match *value {
            e2d_core::observe::UnreadableSnapshot { lineage: ref f0, epoch: ref f1, revision: ref f2, why: ref f3 } => { let _: *const Option<e2d_core::base::id::LineageId> = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const String = f3; }
        }
    } }
    { fn traits() where e2d_core::observe::UnreadableSnapshot: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::Version) {
        match *value {
            e2d_core::observe::Version(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_core::observe::Version: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::observe::World) {
        match *value {
            e2d_core::observe::World { now: ref f0, entropy: ref f1, policy: ref f2, me: ref f3, identity: ref f4, state: ref f5, recall: ref f6, data: ref f7, free_bytes: ref f8, etcd: ref f9, store: ref f10, store_shows: ref f11, store_showed: ref f12, store_showed_life: ref f13, store_is_outdated: ref f14, trouble: ref f15, listening_since: ref f16, lineage_since: ref f17, copies: ref f18, peers: ref f19, ended: ref f20, clone_at: ref f21, interview: ref f22, raised: ref f23, promised: ref f24, port_gate: ref f25, launched: ref f26, recalled_at: ref f27, sponsored: ref f28, restored_bytes: ref f29, progressed_at: ref f30, failures: ref f31, archived: ref f32, record_begins: ref f33, pruned_at: ref f34, upkeep: ref f35, hold: ref f36, stopping: ref f37, cloud: ref f38, terminating: ref f39, crashes: ref f40, binaries: ref f41, epoch_end: ref f42 } => { let _: *const e2d_core::base::time::Moment = f0; let _: *const [u8; 32] = f1; let _: *const e2d_core::observe::Policy = f2; let _: *const e2d_core::observe::LocalNode = f3; let _: *const Option<e2d_core::state::local_state::Identity> = f4; let _: *const e2d_core::state::local_state::State = f5; let _: *const e2d_core::state::local_state::SavedClusterState = f6; let _: *const Option<e2d_core::observe::DataDir> = f7; let _: *const Option<u64> = f8; let _: *const e2d_core::observe::Etcd = f9; let _: *const Option<e2d_core::observe::Seen<e2d_core::observe::StoreView>> = f10; let _: *const Option<e2d_core::observe::Seen<Option<e2d_core::base::id::LineageId>>> = f11; let _: *const Option<e2d_core::base::id::LineageId> = f12; let _: *const bool = f13; let _: *const bool = f14; let _: *const Option<e2d_core::observe::Seen<e2d_core::observe::StorePollError>> = f15; let _: *const e2d_core::base::time::Moment = f16; let _: *const e2d_core::base::time::Moment = f17; let _: *const std::collections::BTreeMap<e2d_core::base::id::NodeId, e2d_core::state::lineage::Lineage> = f18; let _: *const std::collections::BTreeMap<e2d_core::base::id::NodeId, e2d_core::observe::Peer> = f19; let _: *const std::collections::BTreeMap<String, e2d_core::base::time::Moment> = f20; let _: *const Option<std::net::SocketAddr> = f21; let _: *const Option<e2d_core::observe::StartupCheck> = f22; let _: *const Option<u64> = f23; let _: *const Option<e2d_core::base::id::Nonce> = f24; let _: *const e2d_core::observe::PortGate = f25; let _: *const Option<e2d_core::base::id::Nonce> = f26; let _: *const Option<e2d_core::base::time::Moment> = f27; let _: *const std::collections::BTreeMap<e2d_core::base::id::MemberId, (e2d_core::base::id::NodeId, e2d_core::base::time::Moment)> = f28; let _: *const Option<u64> = f29; let _: *const Option<e2d_core::base::time::Moment> = f30; let _: *const std::collections::BTreeMap<e2d_core::action::Kind, e2d_core::observe::Failure> = f31; let _: *const Option<e2d_core::observe::Seen<e2d_core::base::id::Revision>> = f32; let _: *const Option<e2d_core::base::id::Revision> = f33; let _: *const Option<e2d_core::base::time::Moment> = f34; let _: *const e2d_core::observe::MaintenanceState = f35; let _: *const Option<e2d_core::observe::Hold> = f36; let _: *const bool = f37; let _: *const e2d_core::observe::Cloud = f38; let _: *const Option<e2d_core::observe::Seen<std::time::Duration>> = f39; let _: *const e2d_core::observe::Crashes = f40; let _: *const e2d_core::base::version::Binaries = f41; let _: *const e2d_core::observe::EpochEnd = f42; }
        }
    } }
    { fn traits() where e2d_core::observe::World: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &mut e2d_core::observe::World, a1: std::net::SocketAddr) { let _: () = <e2d_core::observe::World>::observe_gossip_address(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::observe::AgentRole) { let _: () = <e2d_core::observe::World>::observe_agent_role(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World) { let _: &e2d_core::state::node_details::NodeDetails = <e2d_core::observe::World>::local_details(a0); } }
    { fn call(a0: &mut e2d_core::observe::World) { let _: &mut e2d_core::state::node_details::NodeDetails = <e2d_core::observe::World>::local_details_mut(a0); } }
    { fn call(a0: &e2d_core::observe::World, a1: e2d_core::base::id::NodeId) { let _: Option<&e2d_core::state::node_details::NodeDetails> = <e2d_core::observe::World>::peer_details(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World) { let _: _ = <e2d_core::observe::World>::live_peer_details(a0); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: &str, a2: std::collections::BTreeSet<std::net::IpAddr>, a3: e2d_core::base::time::Moment) { let _: () = <e2d_core::observe::World>::observe_name(a0, a1, a2, a3); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: (impl std::iter::IntoIterator<Item = e2d_core::base::id::NodeId>)) { let _: () = <e2d_core::observe::World>::observe_live_processes(a0, a1); } }
    { fn call(a0: e2d_core::base::time::Moment, a1: e2d_core::observe::Policy, a2: e2d_core::observe::LocalNode, a3: Option<e2d_core::state::local_state::Identity>, a4: e2d_core::state::local_state::State, a5: e2d_core::state::local_state::SavedClusterState) { let _: e2d_core::observe::World = <e2d_core::observe::World>::new(a0, a1, a2, a3, a4, a5); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&e2d_core::state::lineage::Lineage> = <e2d_core::observe::World>::lineage(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&e2d_core::state::layout::Layout> = <e2d_core::observe::World>::layout(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: usize = <e2d_core::observe::World>::size(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::base::id::NodeId> = <e2d_core::observe::World>::node(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: String = <e2d_core::observe::World>::name(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: _ = <e2d_core::observe::World>::live_peers(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: _ = <e2d_core::observe::World>::peer_states(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&(e2d_core::state::lineage::Lineage, e2d_core::observe::Version)> = <e2d_core::observe::World>::stored_lineage(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&e2d_core::observe::StoreView> = <e2d_core::observe::World>::store_view(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&e2d_core::observe::StoreView> = <e2d_core::observe::World>::last_store_view(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::observe::Gate> = <e2d_core::observe::World>::runs(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&e2d_core::observe::Status> = <e2d_core::observe::World>::status(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::state::node_state::DatabaseSize> = <e2d_core::observe::World>::space(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&[e2d_core::observe::Member]> = <e2d_core::observe::World>::members(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = <e2d_core::observe::World>::serves(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = <e2d_core::observe::World>::leads(a0); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: &e2d_core::protocol::audit::Duty, a2: e2d_core::base::time::Moment, a3: Option<e2d_core::base::id::Revision>) { let _: () = <e2d_core::observe::World>::observe_audit(a0, a1, a2, a3); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::ClusterId, a2: e2d_core::base::id::Revision) { let _: () = <e2d_core::observe::World>::observe_last_written(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::observe::Version) { let _: () = <e2d_core::observe::World>::observe_truncated_lineage(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: Result<e2d_core::protocol::cloud::Listing, String>) { let _: () = <e2d_core::observe::World>::observe_instances(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId, a2: e2d_core::base::id::BootId, a3: std::net::SocketAddr, a4: bool, a5: Option<e2d_core::base::time::Moment>) { let _: () = <e2d_core::observe::World>::observe_peer(a0, a1, a2, a3, a4, a5); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId, a2: e2d_core::state::node_state::NodeState) { let _: () = <e2d_core::observe::World>::observe_peer_state(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId, a2: e2d_core::state::node_details::NodeDetails) { let _: () = <e2d_core::observe::World>::observe_peer_details(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World) { let _: () = <e2d_core::observe::World>::on_stop_requested(a0); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId, a2: e2d_core::state::lineage::Lineage) { let _: () = <e2d_core::observe::World>::observe_lineage_copy(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: (impl std::iter::IntoIterator<Item = String>)) { let _: () = <e2d_core::observe::World>::observe_terminated(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId) { let _: () = <e2d_core::observe::World>::forget_peer(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::observe::DataDir) { let _: () = <e2d_core::observe::World>::observe_data_dir(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: Option<e2d_core::base::id::Revision>) { let _: () = <e2d_core::observe::World>::observe_disk_revision(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::SnapshotId, a2: Option<e2d_core::base::id::Revision>, a3: e2d_core::base::id::Revision) { let _: () = <e2d_core::observe::World>::on_deltas_compared(a0, a1, a2, a3); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: Result<e2d_core::observe::StoreView, e2d_core::observe::StorePollError>) { let _: () = <e2d_core::observe::World>::observe_store(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: Vec<e2d_core::observe::Member>, a2: e2d_core::base::time::Moment) { let _: () = <e2d_core::observe::World>::observe_members(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: std::collections::BTreeSet<e2d_core::base::id::MemberId>, a2: e2d_core::base::time::Moment) { let _: () = <e2d_core::observe::World>::observe_nospace(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::Revision) { let _: () = <e2d_core::observe::World>::on_compacted(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::MemberId, a2: e2d_core::observe::Defragmented) { let _: () = <e2d_core::observe::World>::on_defragmented(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: &[e2d_core::base::id::MemberId]) { let _: () = <e2d_core::observe::World>::on_nospace_disarmed(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId, a2: e2d_core::observe::StartupReply) { let _: () = <e2d_core::observe::World>::observe_startup_reply(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::state::local_state::Identity) { let _: () = <e2d_core::observe::World>::on_identity_saved(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::state::local_state::State) { let _: () = <e2d_core::observe::World>::on_state_saved(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::state::local_state::SavedClusterState) { let _: () = <e2d_core::observe::World>::on_cluster_state_saved(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: u64) { let _: () = <e2d_core::observe::World>::on_startup_check_sent(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::observe::Process) { let _: () = <e2d_core::observe::World>::on_etcd_started(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::observe::Process) { let _: () = <e2d_core::observe::World>::on_etcd_exited(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World) { let _: () = <e2d_core::observe::World>::on_etcd_hung(a0); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: Option<u64>) { let _: () = <e2d_core::observe::World>::on_restore_progress(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::MemberId, a2: e2d_core::base::id::NodeId) { let _: () = <e2d_core::observe::World>::on_learner_added(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World) { let _: () = <e2d_core::observe::World>::clear_failures_if_stable(a0); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::action::Kind) { let _: () = <e2d_core::observe::World>::on_action_succeeded(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::action::Kind, a2: String) { let _: () = <e2d_core::observe::World>::on_action_failed(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::ClusterId, a2: e2d_core::base::time::Moment, a3: Result<e2d_core::observe::LivenessRecord, e2d_core::observe::StorePollError>) { let _: () = <e2d_core::observe::World>::observe_liveness(a0, a1, a2, a3); } }
    { fn call(a0: &mut e2d_core::observe::World) { let _: () = <e2d_core::observe::World>::confirm_restored_hash(a0); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: bool) { let _: () = <e2d_core::observe::World>::on_gate_opened(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::Revision) { let _: () = <e2d_core::observe::World>::on_snapshot_taken(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World) { let _: () = <e2d_core::observe::World>::track_first_snapshot(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::base::id::Epoch> = <e2d_core::observe::World>::newer_epoch_in_backups(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: _ = <e2d_core::observe::World>::visible(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: _ = <e2d_core::observe::World>::words(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&(e2d_core::state::lineage::Lineage, e2d_core::observe::Version)> = <e2d_core::observe::World>::stored(a0); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId, a2: e2d_core::base::id::BootId, a3: std::net::SocketAddr, a4: bool, a5: Option<e2d_core::base::time::Moment>) { let _: () = <e2d_core::observe::World>::see_peer(a0, a1, a2, a3, a4, a5); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId, a2: e2d_core::state::node_state::NodeState) { let _: () = <e2d_core::observe::World>::hear_word(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId, a2: e2d_core::state::lineage::Lineage) { let _: () = <e2d_core::observe::World>::hear_copy(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: (impl std::iter::IntoIterator<Item = String>)) { let _: () = <e2d_core::observe::World>::end_machines(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::observe::DataDir) { let _: () = <e2d_core::observe::World>::see_data(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: Result<e2d_core::observe::StoreView, e2d_core::observe::StorePollError>) { let _: () = <e2d_core::observe::World>::see_store(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: Vec<e2d_core::observe::Member>, a2: e2d_core::base::time::Moment) { let _: () = <e2d_core::observe::World>::see_members(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: std::collections::BTreeSet<e2d_core::base::id::MemberId>, a2: e2d_core::base::time::Moment) { let _: () = <e2d_core::observe::World>::see_full(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::Revision) { let _: () = <e2d_core::observe::World>::compacted(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::MemberId, a2: e2d_core::observe::Defragmented) { let _: () = <e2d_core::observe::World>::defragmented(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: &[e2d_core::base::id::MemberId]) { let _: () = <e2d_core::observe::World>::lifted(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::NodeId, a2: e2d_core::observe::StartupReply) { let _: () = <e2d_core::observe::World>::hear_testimony(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::state::local_state::Identity) { let _: () = <e2d_core::observe::World>::identified(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::state::local_state::State) { let _: () = <e2d_core::observe::World>::remembered(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::state::local_state::SavedClusterState) { let _: () = <e2d_core::observe::World>::recalled(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: u64) { let _: () = <e2d_core::observe::World>::interviewing(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::observe::Process) { let _: () = <e2d_core::observe::World>::started(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::observe::Process) { let _: () = <e2d_core::observe::World>::exited(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World) { let _: () = <e2d_core::observe::World>::hung(a0); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: Option<u64>) { let _: () = <e2d_core::observe::World>::restoring(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::base::id::MemberId, a2: e2d_core::base::id::NodeId) { let _: () = <e2d_core::observe::World>::sponsor(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World) { let _: () = <e2d_core::observe::World>::endured(a0); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::action::Kind) { let _: () = <e2d_core::observe::World>::succeeded(a0, a1); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: e2d_core::action::Kind, a2: String) { let _: () = <e2d_core::observe::World>::failed(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::observe::World, a1: Result<e2d_core::protocol::cloud::Listing, String>) { let _: () = <e2d_core::observe::World>::see_instances(a0, a1); } }
    { fn shape(value: &e2d_core::operator::RequestKind) {
        let _: *const e2d_core::operator::Will = value;
        match *value {
            e2d_core::operator::RequestKind::Pause => {}
            e2d_core::operator::RequestKind::Resume => {}
            e2d_core::operator::RequestKind::Recover => {}
            e2d_core::operator::RequestKind::Restore { archive: ref f0, revision: ref f1 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const Option<e2d_core::base::id::Revision> = f1; }
        }
    } }
    { fn traits() where e2d_core::operator::RequestKind: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::operator::RequestRefusedError) {
        let _: *const e2d_core::operator::Refused = value;
        match *value {
            e2d_core::operator::RequestRefusedError::NotLeading { leader: ref f0 } => { let _: *const Option<(e2d_core::base::id::MemberId, String)> = f0; }
            e2d_core::operator::RequestRefusedError::NoMember(ref f0) => { let _: *const e2d_core::base::id::MemberId = f0; }
            e2d_core::operator::RequestRefusedError::NoHeir => {}
            e2d_core::operator::RequestRefusedError::HeirsAway => {}
            e2d_core::operator::RequestRefusedError::NoStore => {}
            e2d_core::operator::RequestRefusedError::NotCurrent => {}
            e2d_core::operator::RequestRefusedError::NotLooked => {}
            e2d_core::operator::RequestRefusedError::Serves => {}
            e2d_core::operator::RequestRefusedError::NoQuorum => {}
            e2d_core::operator::RequestRefusedError::Stands { epoch: ref f0, state: ref f1 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::state::lineage::LineageState = f1; }
            e2d_core::operator::RequestRefusedError::NoArchive(ref f0) => { let _: *const e2d_core::base::id::SnapshotId = f0; }
            e2d_core::operator::RequestRefusedError::Missing(ref f0) => { let _: *const Vec<String> = f0; }
            e2d_core::operator::RequestRefusedError::Unreached(ref f0) => { let _: *const Vec<String> = f0; }
            e2d_core::operator::RequestRefusedError::Unsafe(ref f0) => { let _: *const e2d_core::decision::reason::Reason = f0; }
            e2d_core::operator::RequestRefusedError::Resize(ref f0) => { let _: *const e2d_core::protocol::resize::ResizeError = f0; }
            e2d_core::operator::RequestRefusedError::NotAbandoned => {}
            e2d_core::operator::RequestRefusedError::Unrestorable { snapshot: ref f0, revision: ref f1 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::base::id::Revision = f1; }
        }
    } }
    { fn traits() where e2d_core::operator::RequestRefusedError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::convert::From<e2d_core::protocol::resize::ResizeError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_core::operator::RequestRefusedError) { let _: e2d_core::base::code::Code = <e2d_core::operator::RequestRefusedError>::code(a0); } }
    { fn shape(value: &e2d_core::operator::abandoned::AbandonedRestore) {
        let _: *const e2d_core::operator::abandoned::Abandoned = value;
        match *value {
            e2d_core::operator::abandoned::AbandonedRestore { .. } => {}
        }
    } }
    { fn traits() where e2d_core::operator::abandoned::AbandonedRestore: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: &e2d_core::operator::abandoned::AbandonedRestore) { let _: String = <e2d_core::operator::abandoned::AbandonedRestore>::consequence(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<String> = e2d_core::operator::abandoned::consequence(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::operator::abandoned::AbandonedRestore> = e2d_core::operator::abandoned::find(a0); } }
    { fn call(a0: &e2d_core::observe::World, a1: &str) { let _: Result<e2d_core::decision::action::Action, e2d_core::operator::RequestRefusedError> = e2d_core::operator::abandoned::release(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Result<(), e2d_core::operator::RequestRefusedError> = e2d_core::operator::check_snapshot(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Result<e2d_core::base::id::MemberId, e2d_core::operator::RequestRefusedError> = e2d_core::operator::choose_transfer_target(a0); } }
    { fn call(a0: &e2d_core::observe::World, a1: e2d_core::base::id::MemberId) { let _: Result<e2d_core::decision::action::Action, e2d_core::operator::RequestRefusedError> = e2d_core::operator::defragment(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<(e2d_core::base::id::MemberId, String)> = e2d_core::operator::leader(a0); } }
    { fn call(a0: &e2d_core::observe::World, a1: e2d_core::base::id::MemberId, a2: &str) { let _: Result<e2d_core::decision::safety::Evidence<e2d_core::decision::safety::Removable>, e2d_core::operator::RequestRefusedError> = e2d_core::operator::remove(a0, a1, a2); } }
    { fn call(a0: &e2d_core::observe::World, a1: e2d_core::operator::RequestKind, a2: &[e2d_core::base::id::MemberId], a3: &str) { let _: Result<e2d_core::decision::action::Action, e2d_core::operator::RequestRefusedError> = e2d_core::operator::request_epoch_end(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_core::observe::World, a1: e2d_core::base::time::Moment) { let _: bool = e2d_core::operator::resize::awaits_members(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::protocol::resize::Change, a2: &str) { let _: Result<(e2d_core::protocol::resize::Preview, Option<e2d_core::decision::action::Action>), e2d_core::operator::RequestRefusedError> = e2d_core::operator::resize::request(a0, a1, a2); } }
    { fn shape(value: &e2d_core::operator::upgrade::Change) {
        match *value {
            e2d_core::operator::upgrade::Change::To(ref f0) => { let _: *const e2d_core::base::version::Requested = f0; }
            e2d_core::operator::upgrade::Change::Abort => {}
        }
    } }
    { fn traits() where e2d_core::operator::upgrade::Change: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::operator::upgrade::Overview) {
        match *value {
            e2d_core::operator::upgrade::Overview { seq: ref f0, target: ref f1, condition: ref f2, nodes: ref f3 } => { let _: *const u64 = f0; let _: *const Option<Box<e2d_core::state::rollout::Target>> = f1; let _: *const Option<e2d_core::state::rollout::Condition> = f2; let _: *const Vec<(String, Option<e2d_core::base::version::Versions>)> = f3; }
        }
    } }
    { fn traits() where e2d_core::operator::upgrade::Overview: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::observe::World, a1: Option<&e2d_core::state::lineage::Lineage>) { let _: e2d_core::operator::upgrade::Overview = e2d_core::operator::upgrade::overview(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World, a1: e2d_core::operator::upgrade::Change) { let _: Result<e2d_core::decision::action::Action, e2d_core::operator::RequestRefusedError> = e2d_core::operator::upgrade::request(a0, a1); } }
    { fn shape(value: &e2d_core::plan::Plan) {
        match *value {
            e2d_core::plan::Plan { node: ref f0, members: ref f1, backup: ref f2, drill: ref f3, recording: ref f4, word: ref f5, look_every: ref f6, report: ref f7 } => { let _: *const Option<e2d_core::decision::action::Action> = f0; let _: *const Option<e2d_core::decision::action::Action> = f1; let _: *const Option<e2d_core::decision::action::Action> = f2; let _: *const Option<e2d_core::decision::action::Action> = f3; let _: *const Option<e2d_core::plan::deltas::DeltaStream> = f4; let _: *const e2d_core::state::node_state::NodeState = f5; let _: *const std::time::Duration = f6; let _: *const e2d_core::decision::report::Report = f7; }
        }
    } }
    { fn traits() where e2d_core::plan::Plan: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::plan::Plan) { let _: _ = <e2d_core::plan::Plan>::actions(a0); } }
    { fn call(a0: &e2d_core::plan::Plan) { let _: _ = <e2d_core::plan::Plan>::acts(a0); } }
    { let _: [e2d_core::plan::Track; 4] = e2d_core::plan::TRACKS; }
    { fn shape(value: &e2d_core::plan::Track) {
        match *value {
            e2d_core::plan::Track::Node => {}
            e2d_core::plan::Track::Members => {}
            e2d_core::plan::Track::Backup => {}
            e2d_core::plan::Track::Drill => {}
        }
    } }
    { fn traits() where e2d_core::plan::Track: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::plan::Verdict) {
        match *value {
            e2d_core::plan::Verdict::Idle => {}
            e2d_core::plan::Verdict::Wait(ref f0) => { let _: *const e2d_core::decision::reason::Reason = f0; }
            e2d_core::plan::Verdict::Act(ref f0) => { let _: *const e2d_core::decision::action::Action = f0; }
        }
    } }
    { fn traits() where e2d_core::plan::Verdict: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::adopt::consider(a0); } }
    { fn call(a0: &e2d_core::state::local_state::Membership) { let _: bool = e2d_core::plan::adopt::lacks_lineage(a0); } }
    { fn call(a0: e2d_core::action::Kind, a1: u32) { let _: std::time::Duration = e2d_core::plan::backoff(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::bootstrap::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::bootstrap_vote::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::claim::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::clone::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::defrag::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::observe::Member) { let _: Option<e2d_core::state::node_state::DatabaseSize> = e2d_core::plan::defrag::database_size(a0, a1); } }
    { fn shape(value: &e2d_core::plan::deltas::DeltaStream) {
        let _: *const e2d_core::plan::changes::DeltaStream = value;
        let _: *const e2d_core::plan::changes::Recording = value;
        match *value {
            e2d_core::plan::deltas::DeltaStream { place: ref f0, from: ref f1 } => { let _: *const e2d_core::state::local_state::Membership = f0; let _: *const e2d_core::base::id::Revision = f1; }
        }
    } }
    { fn traits() where e2d_core::plan::deltas::DeltaStream: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::plan::deltas::are_restorable(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::plan::deltas::DeltaStream> = e2d_core::plan::deltas::stream_to_flush(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::plan::deltas::DeltaStream> = e2d_core::plan::deltas::stream_to_write(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::disk::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::divergence::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::divergence::stop_diverged_leader(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::drill::consider(a0); } }
    { fn call(a0: u64) { let _: u64 = e2d_core::plan::drill::required_disk_bytes(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::evict::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::fence::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<(e2d_core::base::id::NodeId, e2d_core::state::node_details::BootstrapVeto)> = e2d_core::plan::import::bootstrap_veto(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::isolation::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::join::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::learner::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::state::node_state::Invitation> = e2d_core::plan::learner::invitation(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::lost_lineage::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::state::node_details::NodeDetails = e2d_core::plan::node_state::own_details(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::state::node_state::NodeState = e2d_core::plan::node_state::own_state(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: std::time::Duration = e2d_core::plan::node_state::store_poll_interval(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::nospace::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::pause::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Plan = e2d_core::plan::plan(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::decision::report::Report = e2d_core::plan::plan_backups(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::prune::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::plan::prune::is_due(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::recover::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::plan::republish::applies(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::resize::cancel_join(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::resize::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::resize::stay_drained(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::restart::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::state::lineage::Lineage, a2: e2d_core::base::id::Epoch, a3: e2d_core::base::id::Revision) { let _: u64 = e2d_core::plan::restore::bump(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::restore::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&'static str> = e2d_core::plan::resync::obstacle(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::save_lineage::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::shared_store::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::snapshot::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::start_epoch::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::stop::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: std::collections::BTreeSet<e2d_core::base::id::MemberId> = e2d_core::plan::stop::leaving_voters(a0); } }
    { fn call(a0: &e2d_core::observe::World, a1: &[e2d_core::observe::Member]) { let _: Vec<e2d_core::state::lineage::StoredMember> = e2d_core::plan::stored_members::build(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::stored_members::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::upgrade::consider(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::upgrade::consider_local(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::upgrade::halt(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::upgrade::prepare_join(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::plan::Verdict = e2d_core::plan::upgrade::snapshot(a0); } }
    { fn shape(value: &e2d_core::protocol::audit::Duty) {
        match *value {
            e2d_core::protocol::audit::Duty { membership: ref f0, expected: ref f1, snapshot_at: ref f2, .. } => { let _: *const e2d_core::state::local_state::Membership = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const Option<e2d_core::base::time::Moment> = f2; }
        }
    } }
    { fn traits() where e2d_core::protocol::audit::Duty: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::protocol::audit::Duty> = e2d_core::protocol::audit::duty(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::observe::BackupLoss> = e2d_core::protocol::audit::loss(a0); } }
    { fn shape(value: &e2d_core::protocol::backlog::Backlog) {
        match *value {
            e2d_core::protocol::backlog::Backlog { .. } => {}
        }
    } }
    { fn traits() where e2d_core::protocol::backlog::Backlog: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: e2d_core::base::time::Moment) { let _: e2d_core::protocol::backlog::Backlog = <e2d_core::protocol::backlog::Backlog>::empty_at(a0); } }
    { fn call(a0: &e2d_core::protocol::backlog::Backlog) { let _: Option<e2d_core::base::time::Moment> = <e2d_core::protocol::backlog::Backlog>::complete_at(a0); } }
    { fn call(a0: &e2d_core::protocol::backlog::Backlog) { let _: Option<(e2d_core::base::id::Revision, e2d_core::base::time::Moment)> = <e2d_core::protocol::backlog::Backlog>::oldest(a0); } }
    { fn call(a0: &mut e2d_core::protocol::backlog::Backlog, a1: e2d_core::base::id::Epoch, a2: e2d_core::base::id::Revision, a3: e2d_core::base::time::Moment) { let _: () = <e2d_core::protocol::backlog::Backlog>::observe_etcd(a0, a1, a2, a3); } }
    { fn call(a0: &mut e2d_core::protocol::backlog::Backlog, a1: e2d_core::base::id::Epoch, a2: e2d_core::base::id::Revision, a3: e2d_core::base::time::Moment) { let _: () = <e2d_core::protocol::backlog::Backlog>::observe_backups(a0, a1, a2, a3); } }
    { let _: std::time::Duration = e2d_core::protocol::cloud::ABSENT_FOR; }
    { fn shape(value: &e2d_core::protocol::cloud::Listing) {
        let _: *const e2d_core::cloud::Listing = value;
        match *value {
            e2d_core::protocol::cloud::Listing { asked: ref f0, states: ref f1 } => { let _: *const std::collections::BTreeSet<String> = f0; let _: *const std::collections::BTreeMap<String, e2d_core::observe::InstanceState> = f1; }
        }
    } }
    { fn traits() where e2d_core::protocol::cloud::Listing: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::observe::World) { let _: Vec<String> = e2d_core::protocol::cloud::explain(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Vec<(e2d_core::base::code::Code, String)> = e2d_core::protocol::cloud::waits(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<&e2d_core::observe::StorePollError> = e2d_core::protocol::copies::check_error(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<std::net::SocketAddr> = e2d_core::protocol::copies::fenced_by(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::protocol::copies::is_check_pending(a0); } }
    { fn shape(value: &e2d_core::protocol::divergence::Detector) {
        let _: *const e2d_core::divergence::Detector = value;
        match *value {
            e2d_core::protocol::divergence::Detector { .. } => {}
        }
    } }
    { fn traits() where e2d_core::protocol::divergence::Detector: Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::protocol::divergence::Detector) { let _: Option<&e2d_core::protocol::divergence::HashReport> = <e2d_core::protocol::divergence::Detector>::own(a0); } }
    { fn call(a0: &mut e2d_core::protocol::divergence::Detector, a1: e2d_core::base::id::NodeId, a2: e2d_core::protocol::divergence::HashReport) { let _: () = <e2d_core::protocol::divergence::Detector>::receive(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::protocol::divergence::Detector, a1: &mut e2d_core::observe::World, a2: std::time::Duration, a3: u64) { let _: e2d_core::protocol::divergence::Poll = <e2d_core::protocol::divergence::Detector>::poll(a0, a1, a2, a3); } }
    { fn call(a0: &mut e2d_core::protocol::divergence::Detector, a1: &e2d_core::observe::World, a2: std::time::Duration, a3: Option<e2d_core::protocol::divergence::HashReport>, a4: std::time::Duration) { let _: () = <e2d_core::protocol::divergence::Detector>::on_hashed(a0, a1, a2, a3, a4); } }
    { fn call(a0: &mut e2d_core::protocol::divergence::Detector, a1: &mut e2d_core::observe::World, a2: bool, a3: e2d_core::base::time::Moment) { let _: bool = <e2d_core::protocol::divergence::Detector>::observe_alarm(a0, a1, a2, a3); } }
    { fn call(a0: &mut e2d_core::protocol::divergence::Detector, a1: &mut e2d_core::observe::World) { let _: () = <e2d_core::protocol::divergence::Detector>::on_disarmed(a0, a1); } }
    { fn call(a0: &mut e2d_core::protocol::divergence::Detector, a1: &e2d_core::observe::World, a2: std::time::Duration, a3: Option<e2d_core::protocol::divergence::HashReport>, a4: std::time::Duration) { let _: () = <e2d_core::protocol::divergence::Detector>::hashed(a0, a1, a2, a3, a4); } }
    { fn call(a0: &mut e2d_core::protocol::divergence::Detector, a1: &mut e2d_core::observe::World, a2: bool, a3: e2d_core::base::time::Moment) { let _: bool = <e2d_core::protocol::divergence::Detector>::see_alarm(a0, a1, a2, a3); } }
    { fn call(a0: &mut e2d_core::protocol::divergence::Detector, a1: &mut e2d_core::observe::World) { let _: () = <e2d_core::protocol::divergence::Detector>::disarmed(a0, a1); } }
    { let _: std::time::Duration = e2d_core::protocol::divergence::HASH_TIMEOUT; }
    { fn shape(value: &e2d_core::protocol::divergence::HashReport) {
        let _: *const e2d_core::divergence::HashReport = value;
        match *value {
            e2d_core::protocol::divergence::HashReport { claim: ref f0, round: ref f1, etcd: ref f2, revision: ref f3, compacted: ref f4, hash: ref f5 } => { let _: *const e2d_core::base::id::Nonce = f0; let _: *const u64 = f1; let _: *const String = f2; let _: *const e2d_core::base::id::Revision = f3; let _: *const e2d_core::base::id::Revision = f4; let _: *const u32 = f5; }
        }
    } }
    { fn traits() where e2d_core::protocol::divergence::HashReport: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::protocol::divergence::HashReport) { let _: Vec<u8> = <e2d_core::protocol::divergence::HashReport>::encode(a0); } }
    { fn call(a0: &[u8]) { let _: Result<e2d_core::protocol::divergence::HashReport, e2d_core::state::local_state::DecodeError> = <e2d_core::protocol::divergence::HashReport>::decode(a0); } }
    { fn shape(value: &e2d_core::protocol::divergence::HashRequest) {
        let _: *const e2d_core::divergence::HashRequest = value;
        match *value {
            e2d_core::protocol::divergence::HashRequest { claim: ref f0, round: ref f1, revision: ref f2 } => { let _: *const e2d_core::base::id::Nonce = f0; let _: *const u64 = f1; let _: *const e2d_core::base::id::Revision = f2; }
        }
    } }
    { fn traits() where e2d_core::protocol::divergence::HashRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::protocol::divergence::Poll) {
        let _: *const e2d_core::divergence::Poll = value;
        match *value {
            e2d_core::protocol::divergence::Poll { request: ref f0, matched: ref f1, mismatched: ref f2 } => { let _: *const Option<e2d_core::protocol::divergence::HashRequest> = f0; let _: *const u64 = f1; let _: *const u64 = f2; }
        }
    } }
    { fn traits() where e2d_core::protocol::divergence::Poll: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::protocol::growth::Growth) {
        let _: *const e2d_core::growth::Growth = value;
        match *value {
            e2d_core::protocol::growth::Growth { .. } => {}
        }
    } }
    { fn traits() where e2d_core::protocol::growth::Growth: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &mut e2d_core::protocol::growth::Growth, a1: e2d_core::base::time::Moment, a2: u64) { let _: bool = <e2d_core::protocol::growth::Growth>::record(a0, a1, a2); } }
    { fn call(a0: &e2d_core::protocol::growth::Growth, a1: e2d_core::state::node_state::DatabaseSize) { let _: Option<std::time::Duration> = <e2d_core::protocol::growth::Growth>::time_left(a0, a1); } }
    { fn call(a0: &mut e2d_core::protocol::growth::Growth, a1: e2d_core::base::time::Moment, a2: u64) { let _: bool = <e2d_core::protocol::growth::Growth>::note(a0, a1, a2); } }
    { let _: std::time::Duration = e2d_core::protocol::hold::GRANULARITY; }
    { fn shape(value: &e2d_core::protocol::hold::HoldRequest) {
        let _: *const e2d_core::hold::HoldRequest = value;
        let _: *const e2d_core::hold::Order = value;
        match *value {
            e2d_core::protocol::hold::HoldRequest { issue: ref f0, nonce: ref f1, reason: ref f2, millis: ref f3 } => { let _: *const u64 = f0; let _: *const u64 = f1; let _: *const String = f2; let _: *const u64 = f3; }
        }
    } }
    { fn traits() where e2d_core::protocol::hold::HoldRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::protocol::hold::HoldRequest) { let _: Vec<u8> = <e2d_core::protocol::hold::HoldRequest>::encode(a0); } }
    { fn call(a0: &[u8]) { let _: Result<e2d_core::protocol::hold::HoldRequest, e2d_core::state::local_state::DecodeError> = <e2d_core::protocol::hold::HoldRequest>::decode(a0); } }
    { fn shape(value: &e2d_core::protocol::hold::HoldState) {
        let _: *const e2d_core::hold::HoldState = value;
        let _: *const e2d_core::hold::Standing = value;
        match *value {
            e2d_core::protocol::hold::HoldState { .. } => {}
        }
    } }
    { fn traits() where e2d_core::protocol::hold::HoldState: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &mut e2d_core::protocol::hold::HoldState, a1: e2d_core::protocol::hold::HoldRequest, a2: e2d_core::base::time::Moment) { let _: bool = <e2d_core::protocol::hold::HoldState>::merge(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::protocol::hold::HoldState, a1: u64, a2: &str, a3: std::time::Duration, a4: e2d_core::base::time::Moment) { let _: () = <e2d_core::protocol::hold::HoldState>::issue(a0, a1, a2, a3, a4); } }
    { fn call(a0: &e2d_core::protocol::hold::HoldState, a1: e2d_core::base::time::Moment) { let _: Option<e2d_core::observe::Hold> = <e2d_core::protocol::hold::HoldState>::hold(a0, a1); } }
    { fn call(a0: &e2d_core::protocol::hold::HoldState, a1: e2d_core::base::time::Moment) { let _: Option<e2d_core::protocol::hold::HoldRequest> = <e2d_core::protocol::hold::HoldState>::to_publish(a0, a1); } }
    { fn call(a0: &mut e2d_core::protocol::hold::HoldState, a1: e2d_core::protocol::hold::HoldRequest, a2: e2d_core::base::time::Moment) { let _: bool = <e2d_core::protocol::hold::HoldState>::take(a0, a1, a2); } }
    { fn call(a0: &e2d_core::protocol::hold::HoldState, a1: e2d_core::base::time::Moment) { let _: Option<e2d_core::protocol::hold::HoldRequest> = <e2d_core::protocol::hold::HoldState>::told(a0, a1); } }
    { let _: std::time::Duration = e2d_core::protocol::hold::MAX_DURATION; }
    { let _: usize = e2d_core::protocol::hold::MAX_REASON; }
    { fn shape(value: &e2d_core::protocol::lifecycle::Delay) {
        let _: *const e2d_core::lifecycle::Delay = value;
        match *value {
            e2d_core::protocol::lifecycle::Delay::FirstSnapshot => {}
            e2d_core::protocol::lifecycle::Delay::Announcing => {}
            e2d_core::protocol::lifecycle::Delay::Turn(ref f0) => { let _: *const e2d_core::base::id::NodeId = f0; }
            e2d_core::protocol::lifecycle::Delay::Replacement => {}
        }
    } }
    { fn traits() where e2d_core::protocol::lifecycle::Delay: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: e2d_core::protocol::lifecycle::Delay) { let _: e2d_core::base::code::Code = <e2d_core::protocol::lifecycle::Delay>::code(a0); } }
    { fn shape(value: &e2d_core::protocol::lifecycle::Readiness) {
        let _: *const e2d_core::lifecycle::Readiness = value;
        match *value {
            e2d_core::protocol::lifecycle::Readiness::Searching => {}
            e2d_core::protocol::lifecycle::Readiness::Starting => {}
            e2d_core::protocol::lifecycle::Readiness::Ready => {}
        }
    } }
    { fn traits() where e2d_core::protocol::lifecycle::Readiness: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::protocol::lifecycle::Delay> = e2d_core::protocol::lifecycle::delay(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::protocol::lifecycle::lacks_snapshot(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::protocol::lifecycle::Readiness = e2d_core::protocol::lifecycle::readiness(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Vec<&str> = e2d_core::protocol::lifecycle::unhealthy_instances(a0); } }
    { fn shape(value: &e2d_core::protocol::liveness::Duty) {
        match *value {
            e2d_core::protocol::liveness::Duty { epoch: ref f0, cluster: ref f1, node: ref f2, answers: ref f3, extends: ref f4, suspects: ref f5, reached: ref f6, backed_up: ref f7, every: ref f8, .. } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::base::id::ClusterId = f1; let _: *const e2d_core::base::id::NodeId = f2; let _: *const bool = f3; let _: *const bool = f4; let _: *const std::collections::BTreeSet<e2d_core::base::id::NodeId> = f5; let _: *const std::collections::BTreeSet<e2d_core::base::id::NodeId> = f6; let _: *const e2d_core::base::id::Revision = f7; let _: *const std::time::Duration = f8; }
        }
    } }
    { fn traits() where e2d_core::protocol::liveness::Duty: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::protocol::liveness::Duty, a1: &e2d_core::observe::LivenessRecord) { let _: Option<e2d_core::observe::LivenessRecord> = <e2d_core::protocol::liveness::Duty>::update(a0, a1); } }
    { let _: std::time::Duration = e2d_core::protocol::liveness::TIMEOUT; }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::protocol::liveness::Duty> = e2d_core::protocol::liveness::duty(a0); } }
    { fn call(a0: &e2d_core::observe::World, a1: &[e2d_core::base::id::MemberId]) { let _: bool = e2d_core::protocol::liveness::is_pending(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World, a1: e2d_core::base::id::Revision, a2: &e2d_core::observe::LivenessRecord) { let _: Option<e2d_core::observe::LivenessRecord> = e2d_core::protocol::liveness::with_shutdown(a0, a1, a2); } }
    { fn shape(value: &e2d_core::protocol::names::Lookups) {
        match *value {
            e2d_core::protocol::names::Lookups { names: ref f0, every: ref f1, .. } => { let _: *const std::collections::BTreeSet<String> = f0; let _: *const std::time::Duration = f1; }
        }
    } }
    { fn traits() where e2d_core::protocol::names::Lookups: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::protocol::names::Obstacle) {
        match *value {
            e2d_core::protocol::names::Obstacle::Unresolved { name: ref f0 } => { let _: *const String = f0; }
            e2d_core::protocol::names::Obstacle::Elsewhere { name: ref f0, addresses: ref f1, peer: ref f2 } => { let _: *const String = f0; let _: *const std::collections::BTreeSet<std::net::IpAddr> = f1; let _: *const std::net::IpAddr = f2; }
            e2d_core::protocol::names::Obstacle::SharedAddress { names: ref f0, address: ref f1 } => { let _: *const [String; 2] = f0; let _: *const std::net::IpAddr = f1; }
            e2d_core::protocol::names::Obstacle::Duplicate(ref f0) => { let _: *const e2d_core::base::id::NodeId = f0; }
            _ => {}
        }
    } }
    { fn traits() where e2d_core::protocol::names::Obstacle: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::protocol::names::Obstacle> = e2d_core::protocol::names::join_obstacle(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: e2d_core::protocol::names::Lookups = e2d_core::protocol::names::lookups(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: _ = e2d_core::protocol::names::peer_obstacles(a0); } }
    { fn call(a0: &e2d_core::observe::World, a1: &std::collections::BTreeSet<std::net::SocketAddr>) { let _: std::collections::BTreeSet<e2d_core::base::id::NodeId> = e2d_core::protocol::names::reached_seeds(a0, a1); } }
    { fn call(a0: bool, a1: usize, a2: usize) { let _: std::time::Duration = e2d_core::protocol::names::seed_interval(a0, a1, a2); } }
    { fn call(a0: &e2d_core::observe::World) { let _: _ = e2d_core::protocol::names::strangers(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::protocol::prefetch::is_useful(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::base::id::SnapshotId> = e2d_core::protocol::prefetch::snapshot(a0); } }
    { fn shape(value: &e2d_core::protocol::recovery::Recovery) {
        let _: *const e2d_core::recovery::Recovery = value;
        match *value {
            e2d_core::protocol::recovery::Recovery { lost: ref f0, revision: ref f1 } => { let _: *const Vec<e2d_core::base::id::MemberId> = f0; let _: *const Option<e2d_core::base::id::Revision> = f1; }
        }
    } }
    { fn traits() where e2d_core::protocol::recovery::Recovery: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::decision::report::Report) { let _: Option<e2d_core::protocol::recovery::Recovery> = e2d_core::protocol::recovery::suggest(a0, a1); } }
    { fn shape(value: &e2d_core::protocol::replica::Duty) {
        match *value {
            e2d_core::protocol::replica::Duty { node: ref f0, maintains: ref f1, .. } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d_core::protocol::replica::Duty: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::protocol::replica::Duty> = e2d_core::protocol::replica::duty(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::protocol::replica::Duty> = e2d_core::protocol::replica::final_duty(a0); } }
    { fn shape(value: &e2d_core::protocol::resize::Change) {
        let _: *const e2d_core::resize::Change = value;
        match *value {
            e2d_core::protocol::resize::Change::Size(ref f0) => { let _: *const usize = f0; }
            e2d_core::protocol::resize::Change::Drain(ref f0) => { let _: *const String = f0; }
            e2d_core::protocol::resize::Change::Undrain(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_core::protocol::resize::Change: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_core::protocol::resize::Preview) {
        let _: *const e2d_core::resize::Preview = value;
        match *value {
            e2d_core::protocol::resize::Preview { voters: ref f0, spares: ref f1, leaving: ref f2, drained: ref f3 } => { let _: *const usize = f0; let _: *const Vec<e2d_core::base::id::NodeId> = f1; let _: *const Vec<e2d_core::base::id::NodeId> = f2; let _: *const Option<e2d_core::base::id::NodeId> = f3; }
        }
    } }
    { fn traits() where e2d_core::protocol::resize::Preview: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::protocol::resize::ResizeError) {
        let _: *const e2d_core::resize::ResizeError = value;
        let _: *const e2d_core::resize::Refusal = value;
        match *value {
            e2d_core::protocol::resize::ResizeError::InvalidSize(ref f0) => { let _: *const usize = f0; }
            e2d_core::protocol::resize::ResizeError::UnknownNode { given: ref f0, matches: ref f1 } => { let _: *const String = f0; let _: *const usize = f1; }
            e2d_core::protocol::resize::ResizeError::Blocked(ref f0) => { let _: *const String = f0; }
            e2d_core::protocol::resize::ResizeError::Upgrading => {}
            e2d_core::protocol::resize::ResizeError::TooFewSpares { found: ref f0, needed: ref f1 } => { let _: *const usize = f0; let _: *const usize = f1; }
            e2d_core::protocol::resize::ResizeError::PeerTooOld(ref f0) => { let _: *const String = f0; }
            e2d_core::protocol::resize::ResizeError::InProgress(ref f0) => { let _: *const e2d_core::state::layout::Pending = f0; }
            e2d_core::protocol::resize::ResizeError::StalePeerUrl { member: ref f0, listed: ref f1, actual: ref f2 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const String = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where e2d_core::protocol::resize::ResizeError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_core::protocol::resize::ResizeError) { let _: e2d_core::base::code::Code = <e2d_core::protocol::resize::ResizeError>::code(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: bool = e2d_core::protocol::resize::in_progress(a0); } }
    { fn shape(value: &e2d_core::protocol::retention::DeltaEntry) {
        let _: *const e2d_core::retention::DeltaEntry = value;
        let _: *const e2d_core::retention::Recorded = value;
        match *value {
            e2d_core::protocol::retention::DeltaEntry { epoch: ref f0, follows: ref f1, last: ref f2, written_at: ref f3 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const i64 = f3; }
        }
    } }
    { fn traits() where e2d_core::protocol::retention::DeltaEntry: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape<'a>(value: &e2d_core::protocol::retention::Retention<'a>) {
        let _: *const e2d_core::retention::Retention<'a> = value;
        match *value {
            e2d_core::protocol::retention::Retention { .. } => {}
        }
    } }
    { fn call<'a>(a0: &'a [e2d_core::protocol::retention::SnapshotEntry], a1: &'a e2d_core::state::lineage::Lineage, a2: &'a e2d_core::state::epoch_log::EpochLog, a3: i64, a4: &'a e2d_core::protocol::retention::Rules) { let _: e2d_core::protocol::retention::Retention<'a> = <e2d_core::protocol::retention::Retention<'a>>::new(a0, a1, a2, a3, a4); } }
    { fn call<'a>(a0: &e2d_core::protocol::retention::Retention<'a>) { let _: Vec<e2d_core::base::id::SnapshotId> = <e2d_core::protocol::retention::Retention<'a>>::expired_snapshots(a0); } }
    { fn call<'a>(a0: &e2d_core::protocol::retention::Retention<'a>, a1: &e2d_core::protocol::retention::DeltaEntry) { let _: bool = <e2d_core::protocol::retention::Retention<'a>>::is_delta_expired(a0, a1); } }
    { fn shape(value: &e2d_core::protocol::retention::Rules) {
        let _: *const e2d_core::retention::Rules = value;
        match *value {
            e2d_core::protocol::retention::Rules { steps: ref f0 } => { let _: *const Vec<e2d_core::protocol::retention::Tier> = f0; }
        }
    } }
    { fn traits() where e2d_core::protocol::retention::Rules: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: e2d_core::protocol::retention::Rules, a1: std::time::Duration) { let _: e2d_core::protocol::retention::Rules = <e2d_core::protocol::retention::Rules>::capped(a0, a1); } }
    { fn call(a0: &e2d_core::protocol::retention::Rules) { let _: std::time::Duration = <e2d_core::protocol::retention::Rules>::keep_all_age(a0); } }
    { fn call(a0: &e2d_core::protocol::retention::Rules) { let _: std::time::Duration = <e2d_core::protocol::retention::Rules>::everything(a0); } }
    { fn shape(value: &e2d_core::protocol::retention::SnapshotEntry) {
        let _: *const e2d_core::retention::SnapshotEntry = value;
        let _: *const e2d_core::retention::Kept = value;
        match *value {
            e2d_core::protocol::retention::SnapshotEntry { id: ref f0, epoch: ref f1, revision: ref f2, taken_at: ref f3, verified: ref f4, unusable: ref f5 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const i64 = f3; let _: *const bool = f4; let _: *const bool = f5; }
        }
    } }
    { fn traits() where e2d_core::protocol::retention::SnapshotEntry: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::protocol::retention::Tier) {
        let _: *const e2d_core::retention::Tier = value;
        let _: *const e2d_core::retention::Step = value;
        match *value {
            e2d_core::protocol::retention::Tier { age: ref f0, every: ref f1 } => { let _: *const std::time::Duration = f0; let _: *const std::time::Duration = f1; }
        }
    } }
    { fn traits() where e2d_core::protocol::retention::Tier: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &[e2d_core::protocol::retention::SnapshotEntry], a1: &e2d_core::state::lineage::Lineage, a2: i64, a3: &e2d_core::protocol::retention::Rules) { let _: Vec<e2d_core::base::id::SnapshotId> = e2d_core::protocol::retention::expired_snapshots(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_core::protocol::retention::DeltaEntry, a1: &[e2d_core::protocol::retention::SnapshotEntry], a2: &e2d_core::state::lineage::Lineage, a3: i64, a4: &e2d_core::protocol::retention::Rules) { let _: bool = e2d_core::protocol::retention::is_delta_expired(a0, a1, a2, a3, a4); } }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::state::lineage::Lineage) { let _: Option<e2d_core::state::local_state::Membership> = e2d_core::protocol::shutdown::adopted_duty(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::base::id::Revision> = e2d_core::protocol::shutdown::backed_up(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::state::local_state::Membership> = e2d_core::protocol::shutdown::duty(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::protocol::shutdown::is_adopting(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::protocol::shutdown::others_keep_quorum(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: &e2d_core::state::local_state::Membership, a2: e2d_core::base::id::Revision) { let _: Option<e2d_core::base::id::Revision> = e2d_core::protocol::shutdown::restored_before(a0, a1, a2); } }
    { fn call(a0: &e2d_core::observe::World, a1: bool) { let _: Option<&'static str> = e2d_core::protocol::shutdown::snapshot_obstacle(a0, a1); } }
    { fn shape(value: &e2d_core::protocol::startup_check::KnownVoters) {
        let _: *const e2d_core::interview::KnownVoters = value;
        let _: *const e2d_core::interview::Fellows = value;
        match *value {
            e2d_core::protocol::startup_check::KnownVoters { nodes: ref f0, voters: ref f1, needed: ref f2 } => { let _: *const Vec<e2d_core::base::id::NodeId> = f0; let _: *const usize = f1; let _: *const usize = f2; }
        }
    } }
    { fn traits() where e2d_core::protocol::startup_check::KnownVoters: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::protocol::startup_check::StartupOutcome) {
        let _: *const e2d_core::interview::StartupOutcome = value;
        let _: *const e2d_core::interview::Finding = value;
        match *value {
            e2d_core::protocol::startup_check::StartupOutcome::Clear => {}
            e2d_core::protocol::startup_check::StartupOutcome::Missing { silent: ref f0, away: ref f1, needed: ref f2 } => { let _: *const Vec<e2d_core::base::id::NodeId> = f0; let _: *const Vec<e2d_core::base::id::NodeId> = f1; let _: *const usize = f2; }
            e2d_core::protocol::startup_check::StartupOutcome::Removed { witness: ref f0 } => { let _: *const e2d_core::base::id::NodeId = f0; }
            e2d_core::protocol::startup_check::StartupOutcome::NewerEpoch { witness: ref f0, known: ref f1 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::state::node_state::LineageSummary = f1; }
            e2d_core::protocol::startup_check::StartupOutcome::WentBack { witness: ref f0, heard: ref f1, reseeded: ref f2 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::state::local_state::PeerPosition = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where e2d_core::protocol::startup_check::StartupOutcome: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::protocol::startup_check::StartupRequest) {
        let _: *const e2d_core::interview::StartupRequest = value;
        let _: *const e2d_core::interview::Question = value;
        match *value {
            e2d_core::protocol::startup_check::StartupRequest { node: ref f0, boot: ref f1, place: ref f2, start: ref f3 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::BootId = f1; let _: *const e2d_core::state::local_state::Membership = f2; let _: *const u64 = f3; }
        }
    } }
    { fn traits() where e2d_core::protocol::startup_check::StartupRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::protocol::startup_check::StartupRequest) { let _: (e2d_core::observe::StartupReply, e2d_core::state::local_state::SavedClusterState) = e2d_core::protocol::startup_check::answer_request(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::state::local_state::Membership, a2: u64, a3: u64, a4: &e2d_core::observe::StartupCheck) { let _: e2d_core::protocol::startup_check::StartupOutcome = e2d_core::protocol::startup_check::evaluate(a0, a1, a2, a3, a4); } }
    { fn call(a0: &e2d_core::observe::World, a1: &e2d_core::state::local_state::Membership) { let _: e2d_core::protocol::startup_check::KnownVoters = e2d_core::protocol::startup_check::known_voters(a0, a1); } }
    { fn call(a0: &e2d_core::observe::World, a1: e2d_core::observe::ExitCause) { let _: e2d_core::observe::ExitCause = e2d_core::protocol::upgrade::classify_exit(a0, a1); } }
    { fn call(a0: &[e2d_core::base::version::Release], a1: e2d_core::base::version::Release) { let _: Option<e2d_core::base::version::Release> = e2d_core::protocol::upgrade::closest(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: bool = e2d_core::protocol::upgrade::in_progress(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::protocol::upgrade::is_mixed(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: bool = e2d_core::protocol::upgrade::is_unproven(a0); } }
    { fn call(a0: &e2d_core::observe::World) { let _: Option<e2d_core::base::version::Release> = e2d_core::protocol::upgrade::select(a0); } }
    { fn shape(value: &e2d_core::state::auth::AuthRecord) {
        let _: *const e2d_core::auth::AuthRecord = value;
        match *value {
            e2d_core::state::auth::AuthRecord { epoch: ref f0, state: ref f1, allowed: ref f2 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::state::auth::AuthState = f1; let _: *const std::collections::BTreeSet<e2d_core::base::id::SnapshotId> = f2; }
        }
    } }
    { fn traits() where e2d_core::state::auth::AuthRecord: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: Option<&e2d_core::state::auth::AuthRecord>, a1: e2d_core::base::id::Epoch, a2: e2d_core::state::auth::AuthState) { let _: Option<e2d_core::state::auth::AuthRecord> = <e2d_core::state::auth::AuthRecord>::advance(a0, a1, a2); } }
    { fn call(a0: &e2d_core::state::auth::AuthRecord, a1: e2d_core::base::id::Epoch, a2: e2d_core::state::auth::AuthState) { let _: bool = <e2d_core::state::auth::AuthRecord>::is_ahead_of(a0, a1, a2); } }
    { fn shape(value: &e2d_core::state::auth::AuthState) {
        let _: *const e2d_core::auth::AuthState = value;
        match *value {
            e2d_core::state::auth::AuthState { revision: ref f0, enabled: ref f1 } => { let _: *const u64 = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d_core::state::auth::AuthState: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::auth::AuthVeto) {
        let _: *const e2d_core::auth::AuthVeto = value;
        match *value {
            e2d_core::state::auth::AuthVeto::Rollback => {}
            e2d_core::state::auth::AuthVeto::NoCredentials => {}
        }
    } }
    { fn traits() where e2d_core::state::auth::AuthVeto: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::auth::AuthView) {
        let _: *const e2d_core::auth::AuthView = value;
        match *value {
            e2d_core::state::auth::AuthView { record: ref f0, snapshots: ref f1, has_credentials: ref f2 } => { let _: *const Option<e2d_core::state::auth::AuthRecord> = f0; let _: *const std::collections::BTreeMap<e2d_core::base::id::SnapshotId, e2d_core::state::auth::AuthState> = f1; let _: *const bool = f2; }
        }
    } }
    { fn traits() where e2d_core::state::auth::AuthView: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::state::auth::AuthView, a1: e2d_core::base::id::SnapshotId, a2: e2d_core::base::id::Epoch) { let _: Option<e2d_core::state::auth::AuthVeto> = <e2d_core::state::auth::AuthView>::veto(a0, a1, a2); } }
    { fn shape(value: &e2d_core::state::bootstrap_vote::BootstrapVote) {
        let _: *const e2d_core::vow::BootstrapVote = value;
        let _: *const e2d_core::vow::Vow = value;
        match *value {
            e2d_core::state::bootstrap_vote::BootstrapVote { round: ref f0, founders: ref f1 } => { let _: *const u64 = f0; let _: *const std::collections::BTreeSet<e2d_core::base::id::NodeId> = f1; }
        }
    } }
    { fn traits() where e2d_core::state::bootstrap_vote::BootstrapVote: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::state::bootstrap_vote::BootstrapVote, a1: &[e2d_core::state::bootstrap_vote::BootstrapVote]) { let _: bool = <e2d_core::state::bootstrap_vote::BootstrapVote>::may_follow(a0, a1); } }
    { fn call(a0: &e2d_core::state::bootstrap_vote::BootstrapVote) { let _: (e2d_core::base::id::LineageId, e2d_core::base::id::Nonce) = <e2d_core::state::bootstrap_vote::BootstrapVote>::bootstrap_ids(a0); } }
    { fn call(a0: &e2d_core::state::bootstrap_vote::BootstrapVote) { let _: (e2d_core::base::id::LineageId, e2d_core::base::id::Nonce) = <e2d_core::state::bootstrap_vote::BootstrapVote>::founds(a0); } }
    { fn shape(value: &e2d_core::state::epoch_end::AfterPause) {
        let _: *const e2d_core::ending::AfterPause = value;
        let _: *const e2d_core::ending::Next = value;
        match *value {
            e2d_core::state::epoch_end::AfterPause::Rest => {}
            e2d_core::state::epoch_end::AfterPause::GoOn => {}
            e2d_core::state::epoch_end::AfterPause::Restore(ref f0) => { let _: *const e2d_core::state::lineage::Source = f0; }
        }
    } }
    { fn traits() where e2d_core::state::epoch_end::AfterPause: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::epoch_end::EpochEndRequest) {
        let _: *const e2d_core::ending::EpochEndRequest = value;
        let _: *const e2d_core::ending::Ending = value;
        match *value {
            e2d_core::state::epoch_end::EpochEndRequest { next: ref f0, lost: ref f1, by: ref f2, automatic: ref f3 } => { let _: *const e2d_core::state::epoch_end::AfterPause = f0; let _: *const Vec<e2d_core::base::id::MemberId> = f1; let _: *const String = f2; let _: *const bool = f3; }
        }
    } }
    { fn traits() where e2d_core::state::epoch_end::EpochEndRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::fmt::Display {} }
    { let _: usize = e2d_core::state::epoch_end::MAX_REQUESTER_CHARS; }
    { fn shape(value: &e2d_core::state::epoch_log::EpochLog) {
        match *value {
            e2d_core::state::epoch_log::EpochLog { .. } => {}
        }
    } }
    { fn traits() where e2d_core::state::epoch_log::EpochLog: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &[u8]) { let _: e2d_core::state::epoch_log::EpochLog = <e2d_core::state::epoch_log::EpochLog>::decode(a0); } }
    { fn call(a0: &e2d_core::state::epoch_log::EpochLog, a1: &e2d_core::state::lineage::Lineage, a2: &str) { let _: Vec<u8> = <e2d_core::state::epoch_log::EpochLog>::encode(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::state::epoch_log::EpochLog, a1: e2d_core::base::id::Epoch, a2: i64, a3: e2d_core::state::epoch_log::Position, a4: Option<e2d_core::base::id::Epoch>) { let _: () = <e2d_core::state::epoch_log::EpochLog>::push(a0, a1, a2, a3, a4); } }
    { fn call(a0: &e2d_core::state::epoch_log::EpochLog) { let _: Option<&e2d_core::state::epoch_log::EpochStart> = <e2d_core::state::epoch_log::EpochLog>::last(a0); } }
    { fn call(a0: &e2d_core::state::epoch_log::EpochLog, a1: e2d_core::base::id::Epoch) { let _: e2d_core::base::id::Epoch = <e2d_core::state::epoch_log::EpochLog>::history_of(a0, a1); } }
    { fn call(a0: &e2d_core::state::epoch_log::EpochLog, a1: i64) { let _: Option<e2d_core::base::id::Epoch> = <e2d_core::state::epoch_log::EpochLog>::last_begun_by(a0, a1); } }
    { fn shape(value: &e2d_core::state::epoch_log::EpochStart) {
        match *value {
            e2d_core::state::epoch_log::EpochStart { epoch: ref f0, began_at: ref f1, history: ref f2, position: ref f3, .. } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const i64 = f1; let _: *const e2d_core::base::id::Epoch = f2; let _: *const e2d_core::state::epoch_log::Position = f3; }
        }
    } }
    { fn traits() where e2d_core::state::epoch_log::EpochStart: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::epoch_log::Position) {
        match *value {
            e2d_core::state::epoch_log::Position { revision: ref f0, index: ref f1, .. } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const u64 = f1; }
        }
    } }
    { fn traits() where e2d_core::state::epoch_log::Position: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d_core::base::id::Revision, a1: u64) { let _: e2d_core::state::epoch_log::Position = <e2d_core::state::epoch_log::Position>::new(a0, a1); } }
    { fn call(a0: e2d_core::state::epoch_log::Position, a1: e2d_core::state::epoch_log::Position) { let _: bool = <e2d_core::state::epoch_log::Position>::may_follow(a0, a1); } }
    { fn shape(value: &e2d_core::state::layout::Layout) {
        let _: *const e2d_core::layout::Layout = value;
        match *value {
            e2d_core::state::layout::Layout { size: ref f0, drained: ref f1, pending: ref f2 } => { let _: *const Option<usize> = f0; let _: *const Vec<e2d_core::base::id::NodeId> = f1; let _: *const Option<e2d_core::state::layout::Pending> = f2; }
        }
    } }
    { fn traits() where e2d_core::state::layout::Layout: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::state::layout::Layout) { let _: bool = <e2d_core::state::layout::Layout>::is_unset(a0); } }
    { fn call(a0: &e2d_core::state::layout::Layout, a1: e2d_core::base::id::NodeId, a2: &[e2d_core::base::id::NodeId]) { let _: Option<e2d_core::base::id::NodeId> = <e2d_core::state::layout::Layout>::drained_as(a0, a1, a2); } }
    { fn shape(value: &e2d_core::state::layout::Pending) {
        let _: *const e2d_core::layout::Pending = value;
        match *value {
            e2d_core::state::layout::Pending { by: ref f0, from: ref f1, voters: ref f2, leaving: ref f3 } => { let _: *const String = f0; let _: *const Option<usize> = f1; let _: *const usize = f2; let _: *const Vec<e2d_core::base::id::MemberId> = f3; }
        }
    } }
    { fn traits() where e2d_core::state::layout::Pending: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::fmt::Display {} }
    { let _: [usize; 3] = e2d_core::state::layout::SIZES; }
    { let _: u32 = e2d_core::state::lineage::AGENT_FORMAT; }
    { fn shape(value: &e2d_core::state::lineage::Claim) {
        let _: *const e2d_core::lineage::Claim = value;
        match *value {
            e2d_core::state::lineage::Claim { nonce: ref f0, by: ref f1, kind: ref f2, founders: ref f3, source: ref f4, evidence: ref f5, adopted: ref f6 } => { let _: *const e2d_core::base::id::Nonce = f0; let _: *const e2d_core::base::id::NodeId = f1; let _: *const e2d_core::state::lineage::ClaimKind = f2; let _: *const Vec<e2d_core::state::lineage::InitialMember> = f3; let _: *const Option<e2d_core::state::lineage::Source> = f4; let _: *const Vec<String> = f5; let _: *const Option<e2d_core::base::id::ClusterId> = f6; }
        }
    } }
    { fn traits() where e2d_core::state::lineage::Claim: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::state::lineage::ClaimKind) {
        let _: *const e2d_core::lineage::ClaimKind = value;
        match *value {
            e2d_core::state::lineage::ClaimKind::Birth => {}
            e2d_core::state::lineage::ClaimKind::Restore => {}
            e2d_core::state::lineage::ClaimKind::Import => {}
            e2d_core::state::lineage::ClaimKind::Adopt => {}
        }
    } }
    { fn traits() where e2d_core::state::lineage::ClaimKind: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::lineage::DecodeError) {
        let _: *const e2d_core::lineage::DecodeError = value;
        match *value {
            e2d_core::state::lineage::DecodeError::TooLarge(ref f0) => { let _: *const usize = f0; }
            e2d_core::state::lineage::DecodeError::Malformed(ref f0) => { let _: *const String = f0; }
            e2d_core::state::lineage::DecodeError::UnknownFormat(ref f0) => { let _: *const u32 = f0; }
            e2d_core::state::lineage::DecodeError::Inconsistent(ref f0) => { let _: *const &'static str = f0; }
        }
    } }
    { fn traits() where e2d_core::state::lineage::DecodeError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { let _: u32 = e2d_core::state::lineage::FORMAT; }
    { fn shape(value: &e2d_core::state::lineage::InitialMember) {
        let _: *const e2d_core::lineage::InitialMember = value;
        let _: *const e2d_core::lineage::Founder = value;
        match *value {
            e2d_core::state::lineage::InitialMember { node: ref f0, name: ref f1, peer_url: ref f2 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const String = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where e2d_core::state::lineage::InitialMember: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::state::lineage::LaunchInfo) {
        let _: *const e2d_core::lineage::LaunchInfo = value;
        match *value {
            e2d_core::state::lineage::LaunchInfo { account: ref f0, region: ref f1, time: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const i64 = f2; }
        }
    } }
    { fn traits() where e2d_core::state::lineage::LaunchInfo: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::state::lineage::Lineage) {
        let _: *const e2d_core::lineage::Lineage = value;
        match *value {
            e2d_core::state::lineage::Lineage { format: ref f0, lineage: ref f1, seq: ref f2, nonce: ref f3, epoch: ref f4, state: ref f5, claim: ref f6, members: ref f7, ending: ref f8, pinned: ref f9, history: ref f10, layout: ref f11, etcd: ref f12 } => { let _: *const u32 = f0; let _: *const e2d_core::base::id::LineageId = f1; let _: *const u64 = f2; let _: *const e2d_core::base::id::Nonce = f3; let _: *const e2d_core::base::id::Epoch = f4; let _: *const e2d_core::state::lineage::LineageState = f5; let _: *const e2d_core::state::lineage::Claim = f6; let _: *const Vec<e2d_core::state::lineage::StoredMember> = f7; let _: *const Option<e2d_core::state::epoch_end::EpochEndRequest> = f8; let _: *const Option<e2d_core::state::lineage::Pinned> = f9; let _: *const Vec<e2d_core::state::lineage::PastEpoch> = f10; let _: *const e2d_core::state::layout::Layout = f11; let _: *const Option<Box<e2d_core::state::rollout::Target>> = f12; }
        }
    } }
    { fn traits() where e2d_core::state::lineage::Lineage: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: bool = <e2d_core::state::lineage::Lineage>::is_agent(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: String = <e2d_core::state::lineage::Lineage>::token(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: &e2d_core::state::lineage::InitialMember) { let _: e2d_core::base::id::MemberId = <e2d_core::state::lineage::Lineage>::initial_member_id(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: e2d_core::base::id::ClusterId = <e2d_core::state::lineage::Lineage>::cluster_id(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: e2d_core::base::id::NodeId) { let _: Option<&e2d_core::state::lineage::InitialMember> = <e2d_core::state::lineage::Lineage>::initial_member(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: e2d_core::base::id::NodeId) { let _: Option<&e2d_core::state::lineage::StoredMember> = <e2d_core::state::lineage::Lineage>::stored_member(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: Vec<(String, String)> = <e2d_core::state::lineage::Lineage>::initial_cluster(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: e2d_core::base::id::Nonce) { let _: e2d_core::state::lineage::Lineage = <e2d_core::state::lineage::Lineage>::next(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: e2d_core::base::id::Nonce, a2: e2d_core::state::lineage::Claim) { let _: e2d_core::state::lineage::Lineage = <e2d_core::state::lineage::Lineage>::next_epoch(a0, a1, a2); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: _ = <e2d_core::state::lineage::Lineage>::sources(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: (impl std::ops::Fn(e2d_core::base::id::SnapshotId) -> Option<e2d_core::base::id::Revision>)) { let _: Vec<(e2d_core::base::id::Epoch, e2d_core::base::id::Revision)> = <e2d_core::state::lineage::Lineage>::bounds(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: _ = <e2d_core::state::lineage::Lineage>::referenced_snapshots(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: (e2d_core::base::id::Epoch, u64) = <e2d_core::state::lineage::Lineage>::version(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: &e2d_core::state::lineage::Lineage) { let _: bool = <e2d_core::state::lineage::Lineage>::is_newer_than(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: &str) { let _: Vec<u8> = <e2d_core::state::lineage::Lineage>::encode(a0, a1); } }
    { fn call(a0: &[u8]) { let _: Result<(e2d_core::state::lineage::Lineage, String), e2d_core::state::lineage::DecodeError> = <e2d_core::state::lineage::Lineage>::decode(a0); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: &e2d_core::state::lineage::InitialMember) { let _: e2d_core::base::id::MemberId = <e2d_core::state::lineage::Lineage>::founder_member(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: e2d_core::base::id::NodeId) { let _: Option<&e2d_core::state::lineage::InitialMember> = <e2d_core::state::lineage::Lineage>::founder(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: e2d_core::base::id::NodeId) { let _: Option<&e2d_core::state::lineage::StoredMember> = <e2d_core::state::lineage::Lineage>::recorded(a0, a1); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage, a1: e2d_core::base::id::Nonce, a2: e2d_core::state::lineage::Claim) { let _: e2d_core::state::lineage::Lineage = <e2d_core::state::lineage::Lineage>::succeed(a0, a1, a2); } }
    { fn call(a0: &e2d_core::state::lineage::Lineage) { let _: _ = <e2d_core::state::lineage::Lineage>::named(a0); } }
    { fn shape(value: &e2d_core::state::lineage::LineageState) {
        let _: *const e2d_core::lineage::LineageState = value;
        match *value {
            e2d_core::state::lineage::LineageState::Forming => {}
            e2d_core::state::lineage::LineageState::Live => {}
            e2d_core::state::lineage::LineageState::Pausing => {}
            e2d_core::state::lineage::LineageState::Paused => {}
        }
    } }
    { fn traits() where e2d_core::state::lineage::LineageState: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: e2d_core::state::lineage::LineageState) { let _: e2d_core::base::code::Code = <e2d_core::state::lineage::LineageState>::code(a0); } }
    { let _: usize = e2d_core::state::lineage::MAX_SIZE_BYTES; }
    { fn shape(value: &e2d_core::state::lineage::PastEpoch) {
        let _: *const e2d_core::lineage::PastEpoch = value;
        let _: *const e2d_core::lineage::Past = value;
        match *value {
            e2d_core::state::lineage::PastEpoch { epoch: ref f0, kind: ref f1, cluster_id: ref f2, source: ref f3 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::state::lineage::ClaimKind = f1; let _: *const e2d_core::base::id::ClusterId = f2; let _: *const Option<e2d_core::state::lineage::Source> = f3; }
        }
    } }
    { fn traits() where e2d_core::state::lineage::PastEpoch: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::state::lineage::Pinned) {
        let _: *const e2d_core::lineage::Pinned = value;
        match *value {
            e2d_core::state::lineage::Pinned { archive: ref f0, epoch: ref f1, revision: ref f2 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::base::id::Revision = f2; }
        }
    } }
    { fn traits() where e2d_core::state::lineage::Pinned: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::lineage::Source) {
        let _: *const e2d_core::lineage::Source = value;
        match *value {
            e2d_core::state::lineage::Source { archive: ref f0, epoch: ref f1, revision: ref f2, bump: ref f3 } => { let _: *const e2d_core::base::id::SnapshotId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const u64 = f3; }
        }
    } }
    { fn traits() where e2d_core::state::lineage::Source: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::lineage::StoredMember) {
        let _: *const e2d_core::lineage::StoredMember = value;
        let _: *const e2d_core::lineage::Recorded = value;
        match *value {
            e2d_core::state::lineage::StoredMember { node: ref f0, member: ref f1, peer_url: ref f2, instance: ref f3, launch: ref f4, machine: ref f5, mounted: ref f6, learner: ref f7, started: ref f8 } => { let _: *const Option<e2d_core::base::id::NodeId> = f0; let _: *const e2d_core::base::id::MemberId = f1; let _: *const String = f2; let _: *const Option<String> = f3; let _: *const Option<e2d_core::state::lineage::LaunchInfo> = f4; let _: *const Option<String> = f5; let _: *const bool = f6; let _: *const bool = f7; let _: *const bool = f8; }
        }
    } }
    { fn traits() where e2d_core::state::lineage::StoredMember: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &[(e2d_core::base::id::Epoch, e2d_core::base::id::Revision)], a1: e2d_core::base::id::Epoch, a2: e2d_core::base::id::Revision) { let _: bool = e2d_core::state::lineage::is_fenced(a0, a1, a2); } }
    { fn shape(value: &e2d_core::state::local_state::DecodeError) {
        let _: *const e2d_core::memory::DecodeError = value;
        match *value {
            e2d_core::state::local_state::DecodeError::TooLarge(ref f0) => { let _: *const usize = f0; }
            e2d_core::state::local_state::DecodeError::Malformed(ref f0) => { let _: *const String = f0; }
            e2d_core::state::local_state::DecodeError::UnknownFormat(ref f0) => { let _: *const u32 = f0; }
        }
    } }
    { fn traits() where e2d_core::state::local_state::DecodeError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { let _: u32 = e2d_core::state::local_state::FORMAT; }
    { fn shape(value: &e2d_core::state::local_state::Identity) {
        let _: *const e2d_core::memory::Identity = value;
        match *value {
            e2d_core::state::local_state::Identity { node: ref f0, machine: ref f1, mounted: ref f2, former: ref f3 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const String = f1; let _: *const bool = f2; let _: *const Vec<e2d_core::base::id::NodeId> = f3; }
        }
    } }
    { fn traits() where e2d_core::state::local_state::Identity: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { let _: usize = e2d_core::state::local_state::MAX_FORMER_IDS; }
    { let _: usize = e2d_core::state::local_state::MAX_SIZE_BYTES; }
    { fn shape(value: &e2d_core::state::local_state::Membership) {
        let _: *const e2d_core::memory::Membership = value;
        let _: *const e2d_core::memory::Place = value;
        match *value {
            e2d_core::state::local_state::Membership { lineage: ref f0, epoch: ref f1, claim: ref f2, cluster: ref f3, member: ref f4, archive: ref f5 } => { let _: *const e2d_core::base::id::LineageId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::base::id::Nonce = f2; let _: *const e2d_core::base::id::ClusterId = f3; let _: *const e2d_core::base::id::MemberId = f4; let _: *const Option<e2d_core::base::id::SnapshotId> = f5; }
        }
    } }
    { fn traits() where e2d_core::state::local_state::Membership: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::local_state::PeerPosition) {
        let _: *const e2d_core::memory::PeerPosition = value;
        let _: *const e2d_core::memory::Heard = value;
        match *value {
            e2d_core::state::local_state::PeerPosition { start: ref f0, boot: ref f1, term: ref f2, index: ref f3 } => { let _: *const u64 = f0; let _: *const Option<e2d_core::base::id::BootId> = f1; let _: *const u64 = f2; let _: *const u64 = f3; }
        }
    } }
    { fn traits() where e2d_core::state::local_state::PeerPosition: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::local_state::Phase) {
        let _: *const e2d_core::memory::Phase = value;
        match *value {
            e2d_core::state::local_state::Phase::Empty => {}
            e2d_core::state::local_state::Phase::Founding => {}
            e2d_core::state::local_state::Phase::Joining => {}
            e2d_core::state::local_state::Phase::Member => {}
            e2d_core::state::local_state::Phase::Sealed => {}
            e2d_core::state::local_state::Phase::Abandoned => {}
        }
    } }
    { fn traits() where e2d_core::state::local_state::Phase: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::local_state::SavedClusterState) {
        let _: *const e2d_core::memory::SavedClusterState = value;
        let _: *const e2d_core::memory::Recall = value;
        match *value {
            e2d_core::state::local_state::SavedClusterState { lineage: ref f0, members: ref f1, listed: ref f2, addresses: ref f3, heard: ref f4, resync: ref f5, etcd: ref f6 } => { let _: *const Option<e2d_core::state::lineage::Lineage> = f0; let _: *const Vec<e2d_core::state::lineage::StoredMember> = f1; let _: *const (e2d_core::base::id::Epoch, u64) = f2; let _: *const std::collections::BTreeMap<e2d_core::base::id::NodeId, String> = f3; let _: *const std::collections::BTreeMap<e2d_core::base::id::NodeId, e2d_core::state::local_state::PeerPosition> = f4; let _: *const Option<e2d_core::base::id::NodeId> = f5; let _: *const Option<e2d_core::base::version::Release> = f6; }
        }
    } }
    { fn traits() where e2d_core::state::local_state::SavedClusterState: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::state::local_state::SavedClusterState) { let _: &[e2d_core::state::lineage::StoredMember] = <e2d_core::state::local_state::SavedClusterState>::last_members(a0); } }
    { fn call(a0: &mut e2d_core::state::local_state::SavedClusterState, a1: e2d_core::base::id::NodeId, a2: e2d_core::state::local_state::PeerPosition) { let _: () = <e2d_core::state::local_state::SavedClusterState>::record_position(a0, a1, a2); } }
    { fn call(a0: &mut e2d_core::state::local_state::SavedClusterState, a1: e2d_core::base::id::NodeId, a2: e2d_core::state::local_state::PeerPosition) { let _: () = <e2d_core::state::local_state::SavedClusterState>::hear(a0, a1, a2); } }
    { fn shape(value: &e2d_core::state::local_state::State) {
        let _: *const e2d_core::memory::State = value;
        match *value {
            e2d_core::state::local_state::State { phase: ref f0, place: ref f1, start: ref f2, ran: ref f3, opened: ref f4, seal: ref f5, vows: ref f6, home: ref f7, because: ref f8 } => { let _: *const e2d_core::state::local_state::Phase = f0; let _: *const Option<e2d_core::state::local_state::Membership> = f1; let _: *const u64 = f2; let _: *const bool = f3; let _: *const bool = f4; let _: *const Option<u64> = f5; let _: *const Vec<e2d_core::state::bootstrap_vote::BootstrapVote> = f6; let _: *const Option<String> = f7; let _: *const Option<String> = f8; }
        }
    } }
    { fn traits() where e2d_core::state::local_state::State: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call<T: serde::de::DeserializeOwned>(a0: &[u8]) { let _: Result<T, e2d_core::state::local_state::DecodeError> = e2d_core::state::local_state::decode::<T>(a0); } }
    { fn call<T: serde::Serialize>(a0: &T) { let _: Vec<u8> = e2d_core::state::local_state::encode::<T>(a0); } }
    { fn shape(value: &e2d_core::state::node_details::BootstrapVeto) {
        match *value {
            e2d_core::state::node_details::BootstrapVeto::RestoreFrom => {}
            e2d_core::state::node_details::BootstrapVeto::ReplicaUnread => {}
            e2d_core::state::node_details::BootstrapVeto::ReplicaInUse => {}
            _ => {}
        }
    } }
    { fn traits() where e2d_core::state::node_details::BootstrapVeto: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::node_details::Fingerprint) {
        match *value {
            e2d_core::state::node_details::Fingerprint { .. } => {}
        }
    } }
    { fn traits() where e2d_core::state::node_details::Fingerprint: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &str) { let _: e2d_core::state::node_details::Fingerprint = <e2d_core::state::node_details::Fingerprint>::of(a0); } }
    { fn shape(value: &e2d_core::state::node_details::NodeDetails) {
        match *value {
            e2d_core::state::node_details::NodeDetails { kernel_boot: ref f0, is_stopping: ref f1, is_disk_full: ref f2, sees_divergence: ref f3, sees_backup_loss: ref f4, bootstrap_veto: ref f5, store_url: ref f6, backup_settings: ref f7, replica_current_at: ref f8, advertises_name: ref f9, reached_seeds: ref f10, .. } => { let _: *const Option<e2d_core::state::node_details::Fingerprint> = f0; let _: *const bool = f1; let _: *const bool = f2; let _: *const bool = f3; let _: *const bool = f4; let _: *const Option<e2d_core::state::node_details::BootstrapVeto> = f5; let _: *const Option<e2d_core::state::node_details::Fingerprint> = f6; let _: *const Vec<e2d_core::state::node_details::Fingerprint> = f7; let _: *const Option<i64> = f8; let _: *const bool = f9; let _: *const Option<std::collections::BTreeSet<e2d_core::base::id::NodeId>> = f10; }
        }
    } }
    { fn traits() where e2d_core::state::node_details::NodeDetails: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::state::node_details::NodeDetails, a1: &e2d_core::state::node_state::NodeState) { let _: Vec<u8> = <e2d_core::state::node_details::NodeDetails>::encode_with(a0, a1); } }
    { fn call(a0: &[u8]) { let _: e2d_core::state::node_details::NodeDetails = <e2d_core::state::node_details::NodeDetails>::decode(a0); } }
    { fn shape(value: &e2d_core::state::node_state::DataFault) {
        let _: *const e2d_core::word::DataFault = value;
        match *value {
            e2d_core::state::node_state::DataFault::None => {}
            e2d_core::state::node_state::DataFault::Suspected => {}
            e2d_core::state::node_state::DataFault::Corrupt => {}
        }
    } }
    { fn traits() where e2d_core::state::node_state::DataFault: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::node_state::DatabaseSize) {
        let _: *const e2d_core::word::DatabaseSize = value;
        let _: *const e2d_core::word::Space = value;
        match *value {
            e2d_core::state::node_state::DatabaseSize { file_bytes: ref f0, used_bytes: ref f1, quota_bytes: ref f2 } => { let _: *const u64 = f0; let _: *const u64 = f1; let _: *const u64 = f2; }
        }
    } }
    { fn traits() where e2d_core::state::node_state::DatabaseSize: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d_core::state::node_state::DatabaseSize) { let _: u64 = <e2d_core::state::node_state::DatabaseSize>::reclaimable_bytes(a0); } }
    { fn call(a0: e2d_core::state::node_state::DatabaseSize) { let _: bool = <e2d_core::state::node_state::DatabaseSize>::is_near_quota(a0); } }
    { fn call(a0: e2d_core::state::node_state::DatabaseSize) { let _: u64 = <e2d_core::state::node_state::DatabaseSize>::gain_bytes(a0); } }
    { fn call(a0: e2d_core::state::node_state::DatabaseSize) { let _: bool = <e2d_core::state::node_state::DatabaseSize>::is_tight(a0); } }
    { fn shape(value: &e2d_core::state::node_state::DecodeError) {
        let _: *const e2d_core::word::DecodeError = value;
        match *value {
            e2d_core::state::node_state::DecodeError::UnknownVersion(ref f0) => { let _: *const u8 = f0; }
            e2d_core::state::node_state::DecodeError::Malformed(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_core::state::node_state::DecodeError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_core::state::node_state::Departure) {
        let _: *const e2d_core::word::Departure = value;
        match *value {
            e2d_core::state::node_state::Departure::Staying => {}
            e2d_core::state::node_state::Departure::Queued => {}
            e2d_core::state::node_state::Departure::Stopping => {}
        }
    } }
    { fn traits() where e2d_core::state::node_state::Departure: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::node_state::EtcdState) {
        let _: *const e2d_core::word::EtcdState = value;
        let _: *const e2d_core::word::EtcdWord = value;
        match *value {
            e2d_core::state::node_state::EtcdState::Stopped => {}
            e2d_core::state::node_state::EtcdState::Gated => {}
            e2d_core::state::node_state::EtcdState::Open => {}
        }
    } }
    { fn traits() where e2d_core::state::node_state::EtcdState: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::node_state::Invitation) {
        let _: *const e2d_core::word::Invitation = value;
        match *value {
            e2d_core::state::node_state::Invitation { node: ref f0, epoch: ref f1, claim: ref f2, cluster: ref f3, member: ref f4, members: ref f5 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const e2d_core::base::id::Nonce = f2; let _: *const e2d_core::base::id::ClusterId = f3; let _: *const e2d_core::base::id::MemberId = f4; let _: *const Vec<(String, String)> = f5; }
        }
    } }
    { fn traits() where e2d_core::state::node_state::Invitation: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::state::node_state::KvHash) {
        let _: *const e2d_core::word::KvHash = value;
        match *value {
            e2d_core::state::node_state::KvHash { revision: ref f0, compacted: ref f1, hash: ref f2 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const u32 = f2; }
        }
    } }
    { fn traits() where e2d_core::state::node_state::KvHash: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::node_state::LineageSummary) {
        let _: *const e2d_core::word::LineageSummary = value;
        let _: *const e2d_core::word::Known = value;
        match *value {
            e2d_core::state::node_state::LineageSummary { lineage: ref f0, epoch: ref f1, seq: ref f2, state: ref f3 } => { let _: *const e2d_core::base::id::LineageId = f0; let _: *const e2d_core::base::id::Epoch = f1; let _: *const u64 = f2; let _: *const e2d_core::state::lineage::LineageState = f3; }
        }
    } }
    { fn traits() where e2d_core::state::node_state::LineageSummary: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::node_state::LogTail) {
        let _: *const e2d_core::word::LogTail = value;
        let _: *const e2d_core::word::Log = value;
        match *value {
            e2d_core::state::node_state::LogTail { term: ref f0, index: ref f1, voters: ref f2, electors: ref f3 } => { let _: *const u64 = f0; let _: *const u64 = f1; let _: *const Vec<e2d_core::base::id::MemberId> = f2; let _: *const Vec<e2d_core::base::id::MemberId> = f3; }
        }
    } }
    { fn traits() where e2d_core::state::node_state::LogTail: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::state::node_state::NodeState) {
        let _: *const e2d_core::word::NodeState = value;
        let _: *const e2d_core::word::Word = value;
        match *value {
            e2d_core::state::node_state::NodeState { name: ref f0, peer_url: ref f1, client_url: ref f2, machine: ref f3, mounted: ref f4, instance: ref f5, zone: ref f6, former: ref f7, phase: ref f8, place: ref f9, start: ref f10, seal: ref f11, has_data: ref f12, vow: ref f13, bound: ref f14, known: ref f15, store: ref f16, etcd: ref f17, progress: ref f18, hash: ref f19, restored_bytes: ref f20, failed: ref f21, invitation: ref f22, past: ref f23, log: ref f24, space: ref f25, archives: ref f26, launch: ref f27, departure: ref f28, crashing: ref f29, data_fault: ref f30, versions: ref f31 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; let _: *const bool = f4; let _: *const Option<String> = f5; let _: *const Option<String> = f6; let _: *const Vec<e2d_core::base::id::NodeId> = f7; let _: *const e2d_core::state::local_state::Phase = f8; let _: *const Option<e2d_core::state::local_state::Membership> = f9; let _: *const u64 = f10; let _: *const Option<u64> = f11; let _: *const bool = f12; let _: *const Option<e2d_core::state::bootstrap_vote::BootstrapVote> = f13; let _: *const Vec<std::collections::BTreeSet<e2d_core::base::id::NodeId>> = f14; let _: *const Option<e2d_core::state::node_state::LineageSummary> = f15; let _: *const e2d_core::state::node_state::StoreState = f16; let _: *const e2d_core::state::node_state::EtcdState = f17; let _: *const Option<e2d_core::state::node_state::Progress> = f18; let _: *const Option<e2d_core::state::node_state::KvHash> = f19; let _: *const Option<u64> = f20; let _: *const Option<e2d_core::base::id::Nonce> = f21; let _: *const Option<e2d_core::state::node_state::Invitation> = f22; let _: *const e2d_core::state::node_state::RunHistory = f23; let _: *const Option<e2d_core::state::node_state::LogTail> = f24; let _: *const Option<e2d_core::state::node_state::DatabaseSize> = f25; let _: *const bool = f26; let _: *const Option<e2d_core::state::lineage::LaunchInfo> = f27; let _: *const e2d_core::state::node_state::Departure = f28; let _: *const bool = f29; let _: *const e2d_core::state::node_state::DataFault = f30; let _: *const Option<e2d_core::base::version::Versions> = f31; }
        }
    } }
    { fn traits() where e2d_core::state::node_state::NodeState: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_core::state::node_state::NodeState) { let _: Vec<u8> = <e2d_core::state::node_state::NodeState>::encode(a0); } }
    { fn call(a0: &[u8]) { let _: Result<e2d_core::state::node_state::NodeState, e2d_core::state::node_state::DecodeError> = <e2d_core::state::node_state::NodeState>::decode(a0); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState) { let _: bool = <e2d_core::state::node_state::NodeState>::is_available(a0); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState) { let _: bool = <e2d_core::state::node_state::NodeState>::is_empty(a0); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState, a1: e2d_core::base::id::LineageId, a2: e2d_core::base::id::Epoch) { let _: bool = <e2d_core::state::node_state::NodeState>::has_epoch_data(a0, a1, a2); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState) { let _: bool = <e2d_core::state::node_state::NodeState>::serves(a0); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState) { let _: bool = <e2d_core::state::node_state::NodeState>::serves_clients(a0); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState, a1: e2d_core::base::id::Nonce) { let _: bool = <e2d_core::state::node_state::NodeState>::is_committed_to(a0, a1); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState) { let _: bool = <e2d_core::state::node_state::NodeState>::is_free(a0); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState) { let _: bool = <e2d_core::state::node_state::NodeState>::holds_nothing(a0); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState, a1: e2d_core::base::id::LineageId, a2: e2d_core::base::id::Epoch) { let _: bool = <e2d_core::state::node_state::NodeState>::holds(a0, a1, a2); } }
    { fn call(a0: &e2d_core::state::node_state::NodeState, a1: e2d_core::base::id::Nonce) { let _: bool = <e2d_core::state::node_state::NodeState>::founds(a0, a1); } }
    { fn shape(value: &e2d_core::state::node_state::Progress) {
        let _: *const e2d_core::word::Progress = value;
        match *value {
            e2d_core::state::node_state::Progress { term: ref f0, index: ref f1, revision: ref f2, leads: ref f3, serves: ref f4 } => { let _: *const u64 = f0; let _: *const u64 = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const bool = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d_core::state::node_state::Progress: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::node_state::RunHistory) {
        let _: *const e2d_core::word::RunHistory = value;
        let _: *const e2d_core::word::Past = value;
        match *value {
            e2d_core::state::node_state::RunHistory::NeverRan => {}
            e2d_core::state::node_state::RunHistory::Ran => {}
            e2d_core::state::node_state::RunHistory::Opened => {}
        }
    } }
    { fn traits() where e2d_core::state::node_state::RunHistory: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::node_state::StoreState) {
        let _: *const e2d_core::word::StoreState = value;
        let _: *const e2d_core::word::StoreWord = value;
        match *value {
            e2d_core::state::node_state::StoreState::None => {}
            e2d_core::state::node_state::StoreState::Unknown => {}
            e2d_core::state::node_state::StoreState::Absent => {}
            e2d_core::state::node_state::StoreState::Lineage(ref f0) => { let _: *const e2d_core::base::id::LineageId = f0; }
            e2d_core::state::node_state::StoreState::ArchivesOnly => {}
            e2d_core::state::node_state::StoreState::Differs(ref f0) => { let _: *const e2d_core::base::id::LineageId = f0; }
        }
    } }
    { fn traits() where e2d_core::state::node_state::StoreState: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::rollout::Condition) {
        let _: *const e2d_core::rollout::Condition = value;
        match *value {
            e2d_core::state::rollout::Condition { code: ref f0, message: ref f1 } => { let _: *const e2d_core::base::code::Code = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where e2d_core::state::rollout::Condition: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::state::rollout::Rollout) {
        let _: *const e2d_core::rollout::Rollout = value;
        match *value {
            e2d_core::state::rollout::Rollout { from: ref f0, start_index: ref f1, end_index: ref f2, switched: ref f3, turn: ref f4, committed: ref f5, reverting: ref f6, halted: ref f7 } => { let _: *const e2d_core::base::version::Release = f0; let _: *const u64 = f1; let _: *const Option<u64> = f2; let _: *const Vec<e2d_core::base::id::NodeId> = f3; let _: *const Option<e2d_core::base::id::NodeId> = f4; let _: *const bool = f5; let _: *const bool = f6; let _: *const Option<String> = f7; }
        }
    } }
    { fn traits() where e2d_core::state::rollout::Rollout: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_core::state::rollout::Step) {
        let _: *const e2d_core::rollout::Step = value;
        match *value {
            e2d_core::state::rollout::Step::EnableDowngrade(ref f0) => { let _: *const u16 = f0; }
            e2d_core::state::rollout::Step::EndDowngrade => {}
            e2d_core::state::rollout::Step::AdvanceLog(ref f0) => { let _: *const u64 = f0; }
        }
    } }
    { fn traits() where e2d_core::state::rollout::Step: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_core::state::rollout::Target) {
        let _: *const e2d_core::rollout::Target = value;
        match *value {
            e2d_core::state::rollout::Target { version: ref f0, snapshot: ref f1, rollout: ref f2 } => { let _: *const e2d_core::base::version::Release = f0; let _: *const Option<e2d_core::state::lineage::Source> = f1; let _: *const Option<e2d_core::state::rollout::Rollout> = f2; }
        }
    } }
    { fn traits() where e2d_core::state::rollout::Target: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_core::state::rollout::Target) { let _: e2d_core::state::rollout::Target = <e2d_core::state::rollout::Target>::for_restore(a0); } }
    { fn shape(value: &e2d_ec2::Client) {
        match *value {
            e2d_ec2::Client { .. } => {}
        }
    } }
    { fn traits() where e2d_ec2::Client: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &e2d_ec2::Client, a1: &str) { let _: Result<Option<e2d_ec2::GroupMembership>, e2d_ec2::Error> = <e2d_ec2::Client>::membership(a0, a1).await; } }
    { async fn call(a0: &e2d_ec2::Client, a1: &[String]) { let _: Result<std::collections::BTreeMap<String, Vec<String>>, e2d_ec2::Error> = <e2d_ec2::Client>::groups(a0, a1).await; } }
    { async fn call(a0: &e2d_ec2::Client, a1: &str) { let _: Result<Vec<e2d_ec2::Hook>, e2d_ec2::Error> = <e2d_ec2::Client>::hooks(a0, a1).await; } }
    { async fn call(a0: &e2d_ec2::Client, a1: &e2d_ec2::GroupMembership, a2: &str) { let _: Result<bool, e2d_ec2::Error> = <e2d_ec2::Client>::complete(a0, a1, a2).await; } }
    { async fn call(a0: &e2d_ec2::Client, a1: &e2d_ec2::GroupMembership, a2: &str) { let _: Result<bool, e2d_ec2::Error> = <e2d_ec2::Client>::heartbeat(a0, a1, a2).await; } }
    { async fn call(a0: &e2d_ec2::Client, a1: &[String]) { let _: Result<e2d_ec2::Lookup, e2d_ec2::Error> = <e2d_ec2::Client>::lookup(a0, a1).await; } }
    { async fn call(a0: &e2d_ec2::Client, a1: &[String]) { let _: e2d_ec2::Lookup = <e2d_ec2::Client>::lookup_each(a0, a1).await; } }
    { async fn call(a0: &e2d_ec2::Client, a1: &[(String, String)]) { let _: Result<std::collections::BTreeSet<String>, e2d_ec2::Error> = <e2d_ec2::Client>::tagged_ids(a0, a1).await; } }
    { async fn call(a0: &e2d_ec2::Client, a1: &[String]) { let _: Result<Vec<e2d_ec2::Instance>, e2d_ec2::Error> = <e2d_ec2::Client>::instances(a0, a1).await; } }
    { async fn call(a0: &e2d_ec2::Client, a1: &[(String, String)]) { let _: Result<Vec<e2d_ec2::Instance>, e2d_ec2::Error> = <e2d_ec2::Client>::tagged(a0, a1).await; } }
    { fn call() { let _: e2d_ec2::Client = <e2d_ec2::Client>::new(any::<&_>()); } }
    { fn shape(value: &e2d_ec2::Error) {
        match *value {
            e2d_ec2::Error::Denied(ref f0) => { let _: *const &'static str = f0; }
            e2d_ec2::Error::Failed { action: ref f0, cause: ref f1 } => { let _: *const &'static str = f0; let _: *const String = f1; }
            e2d_ec2::Error::Metadata(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_ec2::Error: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_ec2::Error, a1: &str) { let _: bool = <e2d_ec2::Error>::has_code(a0, a1); } }
    { fn call(a0: &e2d_ec2::Error) { let _: bool = <e2d_ec2::Error>::may_be_zonal(a0); } }
    { fn shape(value: &e2d_ec2::GroupMembership) {
        let _: *const e2d_ec2::Membership = value;
        match *value {
            e2d_ec2::GroupMembership { instance: ref f0, group: ref f1, state: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; }
        }
    } }
    { fn traits() where e2d_ec2::GroupMembership: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_ec2::Hook) {
        match *value {
            e2d_ec2::Hook { name: ref f0, transition: ref f1 } => { let _: *const String = f0; let _: *const e2d_ec2::Transition = f1; }
        }
    } }
    { fn traits() where e2d_ec2::Hook: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_ec2::Identity) {
        match *value {
            e2d_ec2::Identity { instance_id: ref f0, account_id: ref f1, region: ref f2, availability_zone: ref f3 } => { let _: *const String = f0; let _: *const String = f1; let _: *const String = f2; let _: *const String = f3; }
        }
    } }
    { fn traits() where e2d_ec2::Identity: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + std::fmt::Debug {} }
    { fn shape(value: &e2d_ec2::Imds) {
        match *value {
            e2d_ec2::Imds { .. } => {}
        }
    } }
    { fn traits() where e2d_ec2::Imds: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call() { let _: e2d_ec2::Imds = <e2d_ec2::Imds>::new(any::<_>()); } }
    { fn call() { let _: e2d_ec2::Imds = <e2d_ec2::Imds>::with_client(any::<Option<_>>()); } }
    { async fn call(a0: &e2d_ec2::Imds) { let _: Result<e2d_ec2::Identity, e2d_ec2::Error> = <e2d_ec2::Imds>::identity(a0).await; } }
    { async fn call(a0: &e2d_ec2::Imds) { let _: Result<Option<String>, e2d_ec2::Error> = <e2d_ec2::Imds>::target_state(a0).await; } }
    { async fn call(a0: &e2d_ec2::Imds) { let _: Result<bool, e2d_ec2::Error> = <e2d_ec2::Imds>::is_interrupted(a0).await; } }
    { fn shape(value: &e2d_ec2::Instance) {
        match *value {
            e2d_ec2::Instance { id: ref f0, state: ref f1, addresses: ref f2, zone: ref f3, launch: ref f4 } => { let _: *const String = f0; let _: *const e2d_core::observe::InstanceState = f1; let _: *const Vec<std::net::IpAddr> = f2; let _: *const Option<String> = f3; let _: *const Option<e2d_core::state::lineage::LaunchInfo> = f4; }
        }
    } }
    { fn traits() where e2d_ec2::Instance: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_ec2::Lookup) {
        match *value {
            e2d_ec2::Lookup { found: ref f0, unresolved: ref f1 } => { let _: *const Vec<e2d_ec2::Instance> = f0; let _: *const std::collections::BTreeMap<String, e2d_ec2::Error> = f1; }
        }
    } }
    { fn traits() where e2d_ec2::Lookup: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_ec2::Transition) {
        match *value {
            e2d_ec2::Transition::Launch => {}
            e2d_ec2::Transition::Termination => {}
        }
    } }
    { fn traits() where e2d_ec2::Transition: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::child::Cause) {
        match *value {
            e2d_etcd::child::Cause::Stopped => {}
            e2d_etcd::child::Cause::RemovedFromCluster => {}
            e2d_etcd::child::Cause::DataCorrupt => {}
            e2d_etcd::child::Cause::DiskFull => {}
            e2d_etcd::child::Cause::PortInUse => {}
            e2d_etcd::child::Cause::NewerData => {}
            e2d_etcd::child::Cause::Certificate => {}
            e2d_etcd::child::Cause::BadFlag => {}
            e2d_etcd::child::Cause::Panicked => {}
            e2d_etcd::child::Cause::Killed => {}
            e2d_etcd::child::Cause::Other => {}
        }
    } }
    { fn traits() where e2d_etcd::child::Cause: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::child::Child) {
        match *value {
            e2d_etcd::child::Child { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::child::Child: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_etcd::child::Child) { let _: bool = <e2d_etcd::child::Child>::has_port_gate(a0); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: std::io::Result<()> = <e2d_etcd::child::Child>::open_gate(a0); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: i32 = <e2d_etcd::child::Child>::pid(a0); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: &e2d_etcd::child::ProcessRecord = <e2d_etcd::child::Child>::record(a0); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: e2d_etcd::launch::Gate = <e2d_etcd::child::Child>::gate(a0); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: bool = <e2d_etcd::child::Child>::ran_initial_corrupt_check(a0); } }
    { fn call(a0: &e2d_etcd::child::Child, a1: &e2d_etcd::programs::Program, a2: &[String]) { let _: bool = <e2d_etcd::child::Child>::was_started_with(a0, a1, a2); } }
    { fn call(a0: &e2d_etcd::child::Child, a1: &str) { let _: Option<String> = <e2d_etcd::child::Child>::flag(a0, a1); } }
    { fn call(a0: &e2d_etcd::child::Child, a1: &[String]) { let _: Vec<String> = <e2d_etcd::child::Child>::changed_flags(a0, a1); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: bool = <e2d_etcd::child::Child>::has_exited(a0); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: bool = <e2d_etcd::child::Child>::was_signaled(a0); } }
    { async fn call(a0: &e2d_etcd::child::Child) { let _: &e2d_etcd::child::Exit = <e2d_etcd::child::Child>::wait_for_exit(a0).await; } }
    { async fn call(a0: &e2d_etcd::child::Child, a1: std::time::Duration) { let _: &e2d_etcd::child::Exit = <e2d_etcd::child::Child>::stop(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::child::Child) { let _: &e2d_etcd::child::Exit = <e2d_etcd::child::Child>::kill(a0).await; } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: std::io::Result<bool> = <e2d_etcd::child::Child>::rotate_log(a0); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: bool = <e2d_etcd::child::Child>::compared(a0); } }
    { fn call(a0: &e2d_etcd::child::Child, a1: &e2d_etcd::programs::Program, a2: &[String]) { let _: bool = <e2d_etcd::child::Child>::runs(a0, a1, a2); } }
    { fn call(a0: &e2d_etcd::child::Child, a1: &[String]) { let _: Vec<String> = <e2d_etcd::child::Child>::differences(a0, a1); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: bool = <e2d_etcd::child::Child>::has_ended(a0); } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: bool = <e2d_etcd::child::Child>::was_told_to_end(a0); } }
    { async fn call(a0: &e2d_etcd::child::Child) { let _: &e2d_etcd::child::Exit = <e2d_etcd::child::Child>::ended(a0).await; } }
    { fn call(a0: &e2d_etcd::child::Child) { let _: std::io::Result<bool> = <e2d_etcd::child::Child>::trim_log(a0); } }
    { fn shape(value: &e2d_etcd::child::Exit) {
        match *value {
            e2d_etcd::child::Exit { cause: ref f0, code: ref f1, signal: ref f2, lines: ref f3, error: ref f4 } => { let _: *const e2d_etcd::child::Cause = f0; let _: *const Option<i32> = f1; let _: *const Option<i32> = f2; let _: *const Vec<String> = f3; let _: *const Option<String> = f4; }
        }
    } }
    { fn traits() where e2d_etcd::child::Exit: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::child::FindError) {
        match *value {
            e2d_etcd::child::FindError::Record { home: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d_etcd::child::FindError::Process { pid: ref f0, source: ref f1 } => { let _: *const i32 = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_etcd::child::FindError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::child::Found) {
        match *value {
            e2d_etcd::child::Found::Nothing => {}
            e2d_etcd::child::Found::Running(ref f0) => { let _: *const Box<e2d_etcd::child::Child> = f0; }
            e2d_etcd::child::Found::Ended(ref f0) => { let _: *const e2d_etcd::child::Exit = f0; }
        }
    } }
    { fn traits() where e2d_etcd::child::Found: Send + Sync + Unpin + std::fmt::Debug {} }
    { let _: usize = e2d_etcd::child::MAX_LINES; }
    { let _: usize = e2d_etcd::child::MAX_LINE_CHARS; }
    { fn shape(value: &e2d_etcd::child::PortGate) {
        match *value {
            e2d_etcd::child::PortGate { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::child::PortGate: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &[std::net::SocketAddr], a1: std::net::SocketAddr) { let _: std::io::Result<e2d_etcd::child::PortGate> = <e2d_etcd::child::PortGate>::shut(a0, a1).await; } }
    { fn shape(value: &e2d_etcd::child::ProcessRecord) {
        let _: *const e2d_etcd::child::Record = value;
        match *value {
            e2d_etcd::child::ProcessRecord { run: ref f0, args: ref f1, program: ref f2, version: ref f3, gate: ref f4, .. } => { let _: *const e2d_etcd::child::RunId = f0; let _: *const e2d_core::base::id::Digest = f1; let _: *const camino::Utf8PathBuf = f2; let _: *const e2d_etcd::version::EtcdVersion = f3; let _: *const e2d_etcd::launch::Gate = f4; }
        }
    } }
    { fn traits() where e2d_etcd::child::ProcessRecord: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::child::RunId) {
        match *value {
            e2d_etcd::child::RunId { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::child::RunId: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::child::SpawnError) {
        match *value {
            e2d_etcd::child::SpawnError::Launch(ref f0) => { let _: *const e2d_etcd::launch::LaunchError = f0; }
            e2d_etcd::child::SpawnError::InUse { data_dir: ref f0, user: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_etcd::child::User = f1; }
            e2d_etcd::child::SpawnError::Unseen { data_dir: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d_etcd::child::SpawnError::Prepare { home: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d_etcd::child::SpawnError::Start { program: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d_etcd::child::SpawnError::Watch { program: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_etcd::child::SpawnError: Send + Sync + Unpin + std::convert::From<e2d_etcd::launch::LaunchError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::child::User) {
        match *value {
            e2d_etcd::child::User::Process(ref f0) => { let _: *const i32 = f0; }
            e2d_etcd::child::User::Unseen => {}
        }
    } }
    { fn traits() where e2d_etcd::child::User: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: &camino::Utf8Path) { let _: Result<e2d_etcd::child::Found, e2d_etcd::child::FindError> = e2d_etcd::child::find(a0); } }
    { fn call(a0: &e2d_etcd::programs::Program, a1: &e2d_etcd::launch::Launch) { let _: Result<e2d_etcd::child::Child, e2d_etcd::child::SpawnError> = e2d_etcd::child::spawn(a0, a1); } }
    { fn call(a0: &e2d_etcd::programs::Program, a1: &e2d_etcd::launch::Launch, a2: e2d_etcd::child::PortGate) { let _: Result<e2d_etcd::child::Child, e2d_etcd::child::SpawnError> = e2d_etcd::child::spawn_behind(a0, a1, a2); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<Option<e2d_etcd::child::User>> = e2d_etcd::child::user_of(a0); } }
    { fn shape(value: &e2d_etcd::client::Alarm) {
        match *value {
            e2d_etcd::client::Alarm { member: ref f0, kind: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const e2d_etcd::client::AlarmKind = f1; }
        }
    } }
    { fn traits() where e2d_etcd::client::Alarm: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::client::AlarmKind) {
        match *value {
            e2d_etcd::client::AlarmKind::NoSpace => {}
            e2d_etcd::client::AlarmKind::Corrupt => {}
        }
    } }
    { fn traits() where e2d_etcd::client::AlarmKind: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::client::CallError) {
        match *value {
            e2d_etcd::client::CallError { call: ref f0, place: ref f1, kind: ref f2, effect: ref f3, detail: ref f4 } => { let _: *const &'static str = f0; let _: *const String = f1; let _: *const e2d_etcd::client::Kind = f2; let _: *const e2d_etcd::client::Effect = f3; let _: *const Option<String> = f4; }
        }
    } }
    { fn traits() where e2d_etcd::client::CallError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::client::Change) {
        match *value {
            e2d_etcd::client::Change { revision: ref f0, deletion: ref f1, lease: ref f2, record: ref f3 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const bool = f1; let _: *const i64 = f2; let _: *const Vec<u8> = f3; }
        }
    } }
    { fn traits() where e2d_etcd::client::Change: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::client::Changes) {
        match *value {
            e2d_etcd::client::Changes { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::client::Changes: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &mut e2d_etcd::client::Changes) { let _: Result<Vec<e2d_etcd::client::Change>, e2d_etcd::client::CallError> = <e2d_etcd::client::Changes>::next(a0).await; } }
    { fn shape(value: &e2d_etcd::client::Chunk) {
        match *value {
            e2d_etcd::client::Chunk { bytes: ref f0, remaining: ref f1 } => { let _: *const Vec<u8> = f0; let _: *const u64 = f1; }
        }
    } }
    { fn traits() where e2d_etcd::client::Chunk: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::client::Client) {
        match *value {
            e2d_etcd::client::Client { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::client::Client: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_core::base::id::Revision) { let _: Result<e2d_etcd::client::Changes, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::follow(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: i64) { let _: Result<Option<i64>, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::lease_ttl(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: &[u8], a3: usize) { let _: Result<Option<_>, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::range(a0, a1, any::<_>(), a3).await; } }
    { async fn call(a0: &e2d_etcd::client::Client) { let _: Result<_, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::transaction(a0, any::<_>()).await; } }
    { async fn call(a0: (impl tokio::io::AsyncRead + tokio::io::AsyncWrite + Send + Unpin + 'static), a1: String) { let _: Result<e2d_etcd::client::Client, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::pinned(a0, a1).await; } }
    { async fn call(a0: e2d_etcd::client::Client, a1: Option<std::sync::Arc<e2d_etcd::client::Session>>) { let _: Result<e2d_etcd::client::Client, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::with_session(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client) { let _: Result<bool, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::is_auth_enabled(a0).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: u16) { let _: Result<(), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::enable_downgrade(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client) { let _: Result<(), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::end_downgrade(a0).await; } }
    { async fn call(a0: &e2d_etcd::client::Client) { let _: Result<bool, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::is_downgrading(a0).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: u64) { let _: Result<(), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::advance_log(a0, a1).await; } }
    { async fn call(a0: e2d_etcd::client::MemberAddress, a1: Option<e2d_etcd::client::TlsSettings>, a2: Option<&e2d_etcd::client::Credentials>) { let _: Result<e2d_etcd::client::Client, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::new(a0, a1, a2).await; } }
    { fn call(a0: &e2d_etcd::client::Client, a1: std::time::Duration) { let _: e2d_etcd::client::Client = <e2d_etcd::client::Client>::with_timeout(a0, a1); } }
    { fn call(a0: &e2d_etcd::client::Client) { let _: _ = <e2d_etcd::client::Client>::raw(a0); } }
    { async fn call(a0: &e2d_etcd::client::Client) { let _: Result<e2d_etcd::client::Status, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::status(a0).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_etcd::client::Consistency) { let _: Result<Vec<e2d_etcd::client::Member>, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::members(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: &[&str]) { let _: Result<(e2d_core::base::id::MemberId, Vec<e2d_etcd::client::Member>), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::add_learner(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_core::base::id::MemberId) { let _: Result<Vec<e2d_etcd::client::Member>, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::promote(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_core::base::id::MemberId) { let _: Result<Vec<e2d_etcd::client::Member>, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::remove(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_core::base::id::MemberId) { let _: Result<(), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::move_leader(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_etcd::client::Consistency) { let _: Result<e2d_core::base::id::Revision, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::revision(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_core::base::id::Revision) { let _: Result<e2d_etcd::client::KvHash, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::hash_kv(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_core::base::id::Revision) { let _: Result<(String, e2d_etcd::client::KvHash), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::comparable_hash(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_core::base::id::Revision) { let _: Result<(), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::compact(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client) { let _: Result<(), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::defragment(a0).await; } }
    { async fn call(a0: &e2d_etcd::client::Client) { let _: Result<Vec<e2d_etcd::client::Alarm>, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::alarms(a0).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_etcd::client::Alarm) { let _: Result<(), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::disarm(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client) { let _: Result<e2d_etcd::client::Snapshot, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::snapshot(a0).await; } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: &[u8]) { let _: Result<e2d_core::base::id::Revision, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::mark_restored(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::client::Client) { let _: Result<Option<Vec<u8>>, e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::marker(a0).await; } }
    { fn call(a0: &e2d_etcd::client::Client, a1: std::time::Duration) { let _: e2d_etcd::client::Client = <e2d_etcd::client::Client>::within(a0, a1); } }
    { async fn call(a0: &e2d_etcd::client::Client, a1: e2d_core::base::id::Revision) { let _: Result<(String, e2d_etcd::client::KvHash), e2d_etcd::client::CallError> = <e2d_etcd::client::Client>::sum(a0, a1).await; } }
    { fn shape(value: &e2d_etcd::client::Consistency) {
        let _: *const e2d_etcd::client::Reading = value;
        match *value {
            e2d_etcd::client::Consistency::Local => {}
            e2d_etcd::client::Consistency::Linearizable => {}
        }
    } }
    { fn traits() where e2d_etcd::client::Consistency: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::client::Credentials) {
        match *value {
            e2d_etcd::client::Credentials { user: ref f0, password: ref f1 } => { let _: *const String = f0; let _: *const _ = f1; }
        }
    } }
    { fn traits() where e2d_etcd::client::Credentials: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::client::Effect) {
        match *value {
            e2d_etcd::client::Effect::None => {}
            e2d_etcd::client::Effect::Unknown => {}
        }
    } }
    { fn traits() where e2d_etcd::client::Effect: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::client::Kind) {
        match *value {
            e2d_etcd::client::Kind::NotConnected => {}
            e2d_etcd::client::Kind::Timeout => {}
            e2d_etcd::client::Kind::Unavailable => {}
            e2d_etcd::client::Kind::NoLeader => {}
            e2d_etcd::client::Kind::NotLeader => {}
            e2d_etcd::client::Kind::LeaderChanged => {}
            e2d_etcd::client::Kind::NoQuorum => {}
            e2d_etcd::client::Kind::Unhealthy => {}
            e2d_etcd::client::Kind::NotEnoughStarted => {}
            e2d_etcd::client::Kind::LearnerNotReady => {}
            e2d_etcd::client::Kind::NotLearner => {}
            e2d_etcd::client::Kind::TooManyLearners => {}
            e2d_etcd::client::Kind::MemberNotFound => {}
            e2d_etcd::client::Kind::PeerUrlExists => {}
            e2d_etcd::client::Kind::BadTransferee => {}
            e2d_etcd::client::Kind::NotForLearners => {}
            e2d_etcd::client::Kind::Compacted => {}
            e2d_etcd::client::Kind::FutureRevision => {}
            e2d_etcd::client::Kind::NoSpace => {}
            e2d_etcd::client::Kind::Corrupt => {}
            e2d_etcd::client::Kind::AuthRequired => {}
            e2d_etcd::client::Kind::Busy => {}
            e2d_etcd::client::Kind::Other => {}
        }
    } }
    { fn traits() where e2d_etcd::client::Kind: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::client::KvHash) {
        match *value {
            e2d_etcd::client::KvHash { hash: ref f0, compacted: ref f1, hashed: ref f2, revision: ref f3 } => { let _: *const u32 = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const e2d_core::base::id::Revision = f2; let _: *const e2d_core::base::id::Revision = f3; }
        }
    } }
    { fn traits() where e2d_etcd::client::KvHash: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::client::Login) {
        match *value {
            e2d_etcd::client::Login::Passwords(ref f0) => { let _: *const Box<(dyn std::ops::Fn() -> Result<Vec<e2d_etcd::client::Credentials>, String> + Send + Sync)> = f0; }
            e2d_etcd::client::Login::Certificate(ref f0, ref f1) => { let _: *const e2d_etcd::client::MemberAddress = f0; let _: *const e2d_etcd::client::TlsSettings = f1; }
            e2d_etcd::client::Login::Token(ref f0) => { let _: *const _ = f0; }
        }
    } }
    { fn traits() where e2d_etcd::client::Login: Send + Sync + Unpin {} }
    { let _: &str = e2d_etcd::client::MARKER; }
    { fn shape(value: &e2d_etcd::client::Member) {
        match *value {
            e2d_etcd::client::Member { id: ref f0, name: ref f1, peer_urls: ref f2, client_urls: ref f3, learner: ref f4 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const String = f1; let _: *const Vec<String> = f2; let _: *const Vec<String> = f3; let _: *const bool = f4; }
        }
    } }
    { fn traits() where e2d_etcd::client::Member: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::client::MemberAddress) {
        let _: *const e2d_etcd::client::Place = value;
        match *value {
            e2d_etcd::client::MemberAddress::Unix(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_etcd::client::MemberAddress::Tcp(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_etcd::client::MemberAddress: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::client::Session) {
        match *value {
            e2d_etcd::client::Session { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::client::Session: Send + Sync + Unpin {} }
    { fn call(a0: e2d_etcd::client::Login) { let _: std::sync::Arc<e2d_etcd::client::Session> = <e2d_etcd::client::Session>::new(a0); } }
    { fn call(a0: &e2d_etcd::client::Session) { let _: () = <e2d_etcd::client::Session>::reset(a0); } }
    { fn shape(value: &e2d_etcd::client::Snapshot) {
        match *value {
            e2d_etcd::client::Snapshot { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::client::Snapshot: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &mut e2d_etcd::client::Snapshot) { let _: Result<Option<e2d_etcd::client::Chunk>, e2d_etcd::client::CallError> = <e2d_etcd::client::Snapshot>::next(a0).await; } }
    { fn shape(value: &e2d_etcd::client::Status) {
        match *value {
            e2d_etcd::client::Status { cluster: ref f0, member: ref f1, version: ref f2, leader: ref f3, term: ref f4, committed: ref f5, applied: ref f6, revision: ref f7, learner: ref f8, database_bytes: ref f9, used_bytes: ref f10, errors: ref f11 } => { let _: *const e2d_core::base::id::ClusterId = f0; let _: *const e2d_core::base::id::MemberId = f1; let _: *const String = f2; let _: *const Option<e2d_core::base::id::MemberId> = f3; let _: *const u64 = f4; let _: *const u64 = f5; let _: *const u64 = f6; let _: *const e2d_core::base::id::Revision = f7; let _: *const bool = f8; let _: *const u64 = f9; let _: *const u64 = f10; let _: *const Vec<String> = f11; }
        }
    } }
    { fn traits() where e2d_etcd::client::Status: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_etcd::client::Status) { let _: Vec<e2d_etcd::client::Alarm> = <e2d_etcd::client::Status>::alarms(a0); } }
    { fn shape(value: &e2d_etcd::client::TlsSettings) {
        match *value {
            e2d_etcd::client::TlsSettings { name: ref f0, config: ref f1 } => { let _: *const _ = f0; let _: *const _ = f1; }
        }
    } }
    { fn traits() where e2d_etcd::client::TlsSettings: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { let _: &str = e2d_etcd::client::VOLATILE_PREFIX; }
    { fn shape(value: &e2d_etcd::datadir::Contents) {
        match *value {
            e2d_etcd::datadir::Contents::Absent => {}
            e2d_etcd::datadir::Contents::Empty => {}
            e2d_etcd::datadir::Contents::Unlogged { database_bytes: ref f0 } => { let _: *const u64 = f0; }
            e2d_etcd::datadir::Contents::Member(ref f0) => { let _: *const e2d_etcd::datadir::MemberData = f0; }
            e2d_etcd::datadir::Contents::Damaged(ref f0) => { let _: *const e2d_etcd::datadir::Damage = f0; }
            e2d_etcd::datadir::Contents::Foreign { names: ref f0 } => { let _: *const Vec<String> = f0; }
            e2d_etcd::datadir::Contents::OtherOwner { path: ref f0, uid: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const u32 = f1; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::Contents: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::datadir::Damage) {
        match *value {
            e2d_etcd::datadir::Damage { file: ref f0, offset: ref f1, what: ref f2, ids: ref f3 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const u64 = f1; let _: *const String = f2; let _: *const Option<(e2d_core::base::id::ClusterId, e2d_core::base::id::MemberId)> = f3; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::Damage: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::datadir::HardState) {
        match *value {
            e2d_etcd::datadir::HardState { term: ref f0, vote: ref f1, commit: ref f2 } => { let _: *const u64 = f0; let _: *const Option<e2d_core::base::id::MemberId> = f1; let _: *const u64 = f2; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::HardState: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::datadir::InspectError) {
        match *value {
            e2d_etcd::datadir::InspectError { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::InspectError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_etcd::datadir::InspectError) { let _: bool = <e2d_etcd::datadir::InspectError>::is_disk_failure(a0); } }
    { fn call(a0: &e2d_etcd::datadir::InspectError) { let _: bool = <e2d_etcd::datadir::InspectError>::is_of_the_disk(a0); } }
    { fn shape(value: &e2d_etcd::datadir::MemberData) {
        match *value {
            e2d_etcd::datadir::MemberData { cluster: ref f0, member: ref f1, last: ref f2, hard_state: ref f3, snapshot: ref f4, voters: ref f5, electors: ref f6, cluster_version: ref f7, database_bytes: ref f8, torn: ref f9 } => { let _: *const e2d_core::base::id::ClusterId = f0; let _: *const e2d_core::base::id::MemberId = f1; let _: *const e2d_etcd::datadir::Position = f2; let _: *const e2d_etcd::datadir::HardState = f3; let _: *const Option<e2d_etcd::datadir::Position> = f4; let _: *const Vec<e2d_core::base::id::MemberId> = f5; let _: *const Vec<e2d_core::base::id::MemberId> = f6; let _: *const Option<(u16, u16)> = f7; let _: *const Option<u64> = f8; let _: *const Option<e2d_etcd::datadir::Torn> = f9; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::MemberData: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_etcd::datadir::MemberData, a1: e2d_etcd::version::EtcdVersion) { let _: bool = <e2d_etcd::datadir::MemberData>::is_newer_than(a0, a1); } }
    { fn shape(value: &e2d_etcd::datadir::Position) {
        match *value {
            e2d_etcd::datadir::Position { term: ref f0, index: ref f1 } => { let _: *const u64 = f0; let _: *const u64 = f1; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::Position: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::datadir::Torn) {
        match *value {
            e2d_etcd::datadir::Torn { file: ref f0, offset: ref f1, lost_bytes: ref f2 } => { let _: *const String = f0; let _: *const u64 = f1; let _: *const u64 = f2; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::Torn: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &camino::Utf8Path, a1: Option<&camino::Utf8Path>, a2: &camino::Utf8Path) { let _: Result<(), e2d_etcd::datadir::InspectError> = e2d_etcd::datadir::copy_as_committed(a0, a1, a2); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<()> = e2d_etcd::datadir::create(a0); } }
    { fn call(a0: &camino::Utf8Path, a1: Option<&camino::Utf8Path>, a2: Option<&camino::Utf8Path>) { let _: Result<Option<e2d_etcd::datadir::Contents>, e2d_etcd::datadir::InspectError> = e2d_etcd::datadir::detect_foreign(a0, a1, a2); } }
    { fn shape(value: &e2d_etcd::datadir::disk::Disk) {
        match *value {
            e2d_etcd::datadir::disk::Disk { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::datadir::disk::Disk: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<e2d_etcd::datadir::disk::Disk> = <e2d_etcd::datadir::disk::Disk>::of(a0); } }
    { fn call(a0: &e2d_etcd::datadir::disk::Disk, a1: &camino::Utf8Path) { let _: bool = <e2d_etcd::datadir::disk::Disk>::is(a0, a1); } }
    { fn call(a0: &camino::Utf8Path, a1: Option<&camino::Utf8Path>) { let _: Result<e2d_etcd::datadir::Contents, e2d_etcd::datadir::InspectError> = e2d_etcd::datadir::inspect(a0, a1); } }
    { fn call(a0: &camino::Utf8Path, a1: Option<&camino::Utf8Path>, a2: Option<&camino::Utf8Path>) { let _: Result<e2d_etcd::datadir::Contents, e2d_etcd::datadir::InspectError> = e2d_etcd::datadir::inspect_with_store(a0, a1, a2); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<bool> = e2d_etcd::datadir::is_mount(a0); } }
    { fn shape(value: &e2d_etcd::datadir::quarantine::QuarantineEntry) {
        let _: *const e2d_etcd::datadir::quarantine::Aside = value;
        match *value {
            e2d_etcd::datadir::quarantine::QuarantineEntry { number: ref f0, reason: ref f1, path: ref f2, wal_path: ref f3 } => { let _: *const u64 = f0; let _: *const String = f1; let _: *const camino::Utf8PathBuf = f2; let _: *const Option<camino::Utf8PathBuf> = f3; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::quarantine::QuarantineEntry: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::datadir::quarantine::QuarantineError) {
        match *value {
            e2d_etcd::datadir::quarantine::QuarantineError::InUse { data_dir: ref f0, user: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_etcd::child::User = f1; }
            e2d_etcd::datadir::quarantine::QuarantineError::Io { path: ref f0, what: ref f1, source: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const &'static str = f1; let _: *const std::io::Error = f2; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::quarantine::QuarantineError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::datadir::quarantine::QuarantineLimits) {
        let _: *const e2d_etcd::datadir::quarantine::Keep = value;
        match *value {
            e2d_etcd::datadir::quarantine::QuarantineLimits { count: ref f0, age: ref f1 } => { let _: *const usize = f0; let _: *const std::time::Duration = f1; }
        }
    } }
    { fn traits() where e2d_etcd::datadir::quarantine::QuarantineLimits: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &camino::Utf8Path, a1: Option<&camino::Utf8Path>) { let _: std::io::Result<Vec<e2d_etcd::datadir::quarantine::QuarantineEntry>> = e2d_etcd::datadir::quarantine::list(a0, a1); } }
    { fn call(a0: &camino::Utf8Path, a1: Option<&camino::Utf8Path>, a2: e2d_etcd::datadir::quarantine::QuarantineLimits, a3: std::time::SystemTime) { let _: Result<Vec<e2d_etcd::datadir::quarantine::QuarantineEntry>, e2d_etcd::datadir::quarantine::QuarantineError> = e2d_etcd::datadir::quarantine::prune(a0, a1, a2, a3); } }
    { fn call(a0: &camino::Utf8Path, a1: Option<&camino::Utf8Path>, a2: &str) { let _: Result<Option<e2d_etcd::datadir::quarantine::QuarantineEntry>, e2d_etcd::datadir::quarantine::QuarantineError> = e2d_etcd::datadir::quarantine::quarantine_data(a0, a1, a2); } }
    { fn call(a0: &camino::Utf8Path) { let _: camino::Utf8PathBuf = e2d_etcd::datadir::state_dir(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<u64> = e2d_etcd::durable::free_bytes(a0); } }
    { fn call(a0: &std::io::Error) { let _: bool = e2d_etcd::durable::is_transient(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: u64 = e2d_etcd::durable::size_bytes(a0); } }
    { fn call(a0: &camino::Utf8Path, a1: &[u8]) { let _: std::io::Result<()> = e2d_etcd::durable::write(a0, a1); } }
    { fn shape(value: &e2d_etcd::handshakes::HandshakeError) {
        match *value {
            e2d_etcd::handshakes::HandshakeError::SourceNotInSans { source: ref f0, sans: ref f1 } => { let _: *const std::net::IpAddr = f0; let _: *const Vec<String> = f1; }
            e2d_etcd::handshakes::HandshakeError::Untrusted { member: ref f0, error: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const String = f1; }
            e2d_etcd::handshakes::HandshakeError::Rejected { member: ref f0, alert: ref f1 } => { let _: *const e2d_core::base::id::MemberId = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where e2d_etcd::handshakes::HandshakeError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::handshakes::HandshakeLog) {
        match *value {
            e2d_etcd::handshakes::HandshakeLog { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::handshakes::HandshakeLog: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &camino::Utf8Path) { let _: e2d_etcd::handshakes::HandshakeLog = <e2d_etcd::handshakes::HandshakeLog>::follow(a0); } }
    { fn call(a0: &mut e2d_etcd::handshakes::HandshakeLog) { let _: std::io::Result<std::collections::BTreeSet<e2d_etcd::handshakes::HandshakeError>> = <e2d_etcd::handshakes::HandshakeLog>::read(a0); } }
    { async fn call<T>(a0: (impl std::future::Future<Output = T>)) { let _: T = e2d_etcd::in_background::<T>(a0).await; } }
    { fn call() { let _: () = e2d_etcd::kill_on_parent_exit(any::<&mut _>()); } }
    { fn shape(value: &e2d_etcd::launch::Compaction) {
        match *value {
            e2d_etcd::launch::Compaction::Off => {}
            e2d_etcd::launch::Compaction::Periodic(ref f0) => { let _: *const std::time::Duration = f0; }
            e2d_etcd::launch::Compaction::Revisions(ref f0) => { let _: *const u64 = f0; }
        }
    } }
    { fn traits() where e2d_etcd::launch::Compaction: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::launch::Extra) {
        match *value {
            e2d_etcd::launch::Extra { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::launch::Extra: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call<T: std::convert::AsRef<str>>(a0: (impl std::iter::IntoIterator<Item = T>)) { let _: Result<e2d_etcd::launch::Extra, e2d_etcd::launch::ExtraError> = <e2d_etcd::launch::Extra>::parse::<T>(a0); } }
    { fn call(a0: &e2d_etcd::launch::Extra) { let _: bool = <e2d_etcd::launch::Extra>::skips_peer_san_check(a0); } }
    { fn call(a0: &e2d_etcd::launch::Extra, a1: e2d_etcd::version::EtcdVersion) { let _: Result<Vec<String>, e2d_etcd::launch::LaunchError> = <e2d_etcd::launch::Extra>::args(a0, a1); } }
    { fn shape(value: &e2d_etcd::launch::ExtraError) {
        match *value {
            e2d_etcd::launch::ExtraError::Malformed { text: ref f0 } => { let _: *const String = f0; }
            e2d_etcd::launch::ExtraError::Owned { flag: ref f0 } => { let _: *const String = f0; }
            e2d_etcd::launch::ExtraError::Twice { flag: ref f0 } => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_etcd::launch::ExtraError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::launch::Gate) {
        match *value {
            e2d_etcd::launch::Gate::Gated => {}
            e2d_etcd::launch::Gate::Open => {}
        }
    } }
    { fn traits() where e2d_etcd::launch::Gate: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::launch::Launch) {
        match *value {
            e2d_etcd::launch::Launch { name: ref f0, data_dir: ref f1, wal_dir: ref f2, peer: ref f3, client: ref f4, gate: ref f5, compares: ref f6, start: ref f7, client_tls: ref f8, tls_socket: ref f9, peer_tls: ref f10, metrics: ref f11, tuning: ref f12, extra: ref f13 } => { let _: *const String = f0; let _: *const camino::Utf8PathBuf = f1; let _: *const Option<camino::Utf8PathBuf> = f2; let _: *const e2d_etcd::launch::Urls = f3; let _: *const e2d_etcd::launch::Urls = f4; let _: *const e2d_etcd::launch::Gate = f5; let _: *const bool = f6; let _: *const e2d_etcd::launch::Start = f7; let _: *const Option<e2d_etcd::launch::Tls> = f8; let _: *const bool = f9; let _: *const Option<e2d_etcd::launch::Tls> = f10; let _: *const Vec<e2d_etcd::launch::Url> = f11; let _: *const e2d_etcd::launch::Tuning = f12; let _: *const e2d_etcd::launch::Extra = f13; }
        }
    } }
    { fn traits() where e2d_etcd::launch::Launch: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_etcd::launch::Launch, a1: e2d_etcd::version::EtcdVersion) { let _: Result<Vec<String>, e2d_etcd::launch::LaunchError> = <e2d_etcd::launch::Launch>::args(a0, a1); } }
    { fn shape(value: &e2d_etcd::launch::LaunchError) {
        match *value {
            e2d_etcd::launch::LaunchError::Name { name: ref f0 } => { let _: *const String = f0; }
            e2d_etcd::launch::LaunchError::Relative { path: ref f0 } => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_etcd::launch::LaunchError::NoUrl { what: ref f0 } => { let _: *const &'static str = f0; }
            e2d_etcd::launch::LaunchError::NotAnAddress { url: ref f0 } => { let _: *const e2d_etcd::launch::Url = f0; }
            e2d_etcd::launch::LaunchError::NoCertificate { url: ref f0 } => { let _: *const e2d_etcd::launch::Url = f0; }
            e2d_etcd::launch::LaunchError::NotListed { name: ref f0 } => { let _: *const String = f0; }
            e2d_etcd::launch::LaunchError::Election { heartbeat: ref f0, election: ref f1 } => { let _: *const std::time::Duration = f0; let _: *const std::time::Duration = f1; }
            e2d_etcd::launch::LaunchError::Unknown { flag: ref f0, version: ref f1, hint: ref f2 } => { let _: *const String = f0; let _: *const e2d_etcd::version::EtcdVersion = f1; let _: *const &'static str = f2; }
        }
    } }
    { fn traits() where e2d_etcd::launch::LaunchError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::launch::Start) {
        match *value {
            e2d_etcd::launch::Start::Found { founders: ref f0, token: ref f1 } => { let _: *const Vec<(String, Vec<e2d_etcd::launch::Url>)> = f0; let _: *const String = f1; }
            e2d_etcd::launch::Start::Join { members: ref f0 } => { let _: *const Vec<(String, Vec<e2d_etcd::launch::Url>)> = f0; }
            e2d_etcd::launch::Start::Resume => {}
        }
    } }
    { fn traits() where e2d_etcd::launch::Start: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::launch::Tls) {
        match *value {
            e2d_etcd::launch::Tls { certificate: ref f0, key: ref f1, authority: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; let _: *const camino::Utf8PathBuf = f2; }
        }
    } }
    { fn traits() where e2d_etcd::launch::Tls: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::launch::Tuning) {
        match *value {
            e2d_etcd::launch::Tuning { quota_bytes: ref f0, heartbeat: ref f1, election: ref f2, compaction: ref f3, snapshot_entries: ref f4, skip_fsync: ref f5 } => { let _: *const u64 = f0; let _: *const Option<std::time::Duration> = f1; let _: *const Option<std::time::Duration> = f2; let _: *const e2d_etcd::launch::Compaction = f3; let _: *const u64 = f4; let _: *const bool = f5; }
        }
    } }
    { fn traits() where e2d_etcd::launch::Tuning: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::launch::Url) {
        match *value {
            e2d_etcd::launch::Url { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::launch::Url: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::str::FromStr {} }
    { fn call(a0: &e2d_etcd::launch::Url) { let _: &str = <e2d_etcd::launch::Url>::as_str(a0); } }
    { fn call(a0: &e2d_etcd::launch::Url) { let _: bool = <e2d_etcd::launch::Url>::is_tls(a0); } }
    { fn call(a0: &e2d_etcd::launch::Url) { let _: &str = <e2d_etcd::launch::Url>::authority(a0); } }
    { fn call(a0: &e2d_etcd::launch::Url) { let _: &str = <e2d_etcd::launch::Url>::host(a0); } }
    { fn shape(value: &e2d_etcd::launch::UrlError) {
        match *value {
            e2d_etcd::launch::UrlError { text: ref f0 } => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_etcd::launch::UrlError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::launch::Urls) {
        match *value {
            e2d_etcd::launch::Urls { listen: ref f0, advertise: ref f1 } => { let _: *const Vec<e2d_etcd::launch::Url> = f0; let _: *const Vec<e2d_etcd::launch::Url> = f1; }
        }
    } }
    { fn traits() where e2d_etcd::launch::Urls: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::observe::Observation) {
        match *value {
            e2d_etcd::observe::Observation { at: ref f0, process: ref f1, status: ref f2, members: ref f3, metrics: ref f4, listening_since: ref f5, heard: ref f6 } => { let _: *const e2d_core::base::time::Moment = f0; let _: *const e2d_etcd::observe::Process = f1; let _: *const Option<Result<e2d_etcd::client::Status, e2d_etcd::client::CallError>> = f2; let _: *const Option<Result<Vec<e2d_etcd::client::Member>, e2d_etcd::client::CallError>> = f3; let _: *const Option<Result<e2d_etcd::scrape::Metrics, e2d_etcd::scrape::ScrapeError>> = f4; let _: *const Option<e2d_core::base::time::Moment> = f5; let _: *const std::collections::BTreeMap<e2d_core::base::id::MemberId, e2d_core::base::time::Moment> = f6; }
        }
    } }
    { fn traits() where e2d_etcd::observe::Observation: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::observe::Observer) {
        match *value {
            e2d_etcd::observe::Observer { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::observe::Observer: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: e2d_etcd::client::Client, a1: camino::Utf8PathBuf) { let _: e2d_etcd::observe::Observer = <e2d_etcd::observe::Observer>::new(a0, a1); } }
    { async fn call(a0: &mut e2d_etcd::observe::Observer, a1: Option<&e2d_etcd::child::Child>, a2: e2d_core::base::time::Moment, a3: e2d_etcd::observe::PollOptions) { let _: e2d_etcd::observe::Observation = <e2d_etcd::observe::Observer>::poll(a0, a1, a2, a3).await; } }
    { async fn call(a0: &mut e2d_etcd::observe::Observer, a1: Option<&e2d_etcd::child::Child>, a2: e2d_core::base::time::Moment, a3: e2d_etcd::observe::PollOptions) { let _: e2d_etcd::observe::Observation = <e2d_etcd::observe::Observer>::look(a0, a1, a2, a3).await; } }
    { fn shape(value: &e2d_etcd::observe::PeerTraffic) {
        let _: *const e2d_etcd::observe::Hearing = value;
        match *value {
            e2d_etcd::observe::PeerTraffic { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::observe::PeerTraffic: Clone + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &mut e2d_etcd::observe::PeerTraffic, a1: e2d_core::base::time::Moment, a2: &e2d_etcd::scrape::Metrics) { let _: () = <e2d_etcd::observe::PeerTraffic>::update(a0, a1, a2); } }
    { fn call(a0: &e2d_etcd::observe::PeerTraffic, a1: e2d_core::base::time::Moment) { let _: Option<e2d_core::base::time::Moment> = <e2d_etcd::observe::PeerTraffic>::listening_since(a0, a1); } }
    { fn call(a0: &e2d_etcd::observe::PeerTraffic, a1: e2d_core::base::id::MemberId, a2: e2d_core::base::time::Moment) { let _: Option<std::time::Duration> = <e2d_etcd::observe::PeerTraffic>::silence(a0, a1, a2); } }
    { fn shape(value: &e2d_etcd::observe::PollOptions) {
        let _: *const e2d_etcd::observe::Ask = value;
        match *value {
            e2d_etcd::observe::PollOptions { members: ref f0, metrics: ref f1 } => { let _: *const bool = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d_etcd::observe::PollOptions: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::observe::Process) {
        match *value {
            e2d_etcd::observe::Process::Absent => {}
            e2d_etcd::observe::Process::Running { pid: ref f0, gate: ref f1 } => { let _: *const i32 = f0; let _: *const e2d_etcd::launch::Gate = f1; }
            e2d_etcd::observe::Process::Ended(ref f0) => { let _: *const e2d_etcd::child::Exit = f0; }
        }
    } }
    { fn traits() where e2d_etcd::observe::Process: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::programs::Alternatives) {
        match *value {
            e2d_etcd::programs::Alternatives { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::programs::Alternatives: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: Option<&camino::Utf8Path>, a1: &camino::Utf8Path, a2: &std::ffi::OsStr) { let _: Result<e2d_etcd::programs::Alternatives, e2d_etcd::programs::FindError> = <e2d_etcd::programs::Alternatives>::find(a0, a1, a2).await; } }
    { async fn call(a0: &e2d_etcd::programs::Alternatives) { let _: Vec<e2d_core::base::version::Release> = <e2d_etcd::programs::Alternatives>::scan(a0).await; } }
    { fn call(a0: &e2d_etcd::programs::Alternatives, a1: e2d_core::base::version::Release) { let _: Option<std::sync::Arc<e2d_etcd::programs::Installed>> = <e2d_etcd::programs::Alternatives>::get(a0, a1); } }
    { fn call(a0: &e2d_etcd::programs::Alternatives, a1: Option<e2d_core::base::version::Release>) { let _: () = <e2d_etcd::programs::Alternatives>::select(a0, a1); } }
    { fn call(a0: &e2d_etcd::programs::Alternatives) { let _: e2d_etcd::programs::Program = <e2d_etcd::programs::Alternatives>::last_checked(a0); } }
    { async fn call(a0: &e2d_etcd::programs::Alternatives) { let _: Result<e2d_etcd::programs::Program, e2d_etcd::programs::FindError> = <e2d_etcd::programs::Alternatives>::etcd(a0).await; } }
    { async fn call(a0: &e2d_etcd::programs::Alternatives) { let _: Result<e2d_etcd::programs::Program, e2d_etcd::programs::FindError> = <e2d_etcd::programs::Alternatives>::newest(a0).await; } }
    { async fn call(a0: &e2d_etcd::programs::Alternatives) { let _: Result<e2d_etcd::programs::RestorePrograms, e2d_etcd::programs::FindError> = <e2d_etcd::programs::Alternatives>::restore(a0).await; } }
    { async fn call(a0: e2d_etcd::programs::Alternatives, a1: Option<e2d_core::base::version::Release>) { let _: e2d_etcd::programs::Programs = <e2d_etcd::programs::Alternatives>::closest(a0, a1).await; } }
    { fn call(a0: &e2d_etcd::programs::Alternatives) { let _: e2d_etcd::programs::Program = <e2d_etcd::programs::Alternatives>::known(a0); } }
    { fn shape(value: &e2d_etcd::programs::ArgumentError) {
        match *value {
            e2d_etcd::programs::ArgumentError::Unknown(ref f0) => { let _: *const e2d_etcd::launch::LaunchError = f0; }
            e2d_etcd::programs::ArgumentError::Refused { path: ref f0, said: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where e2d_etcd::programs::ArgumentError: Send + Sync + Unpin + std::convert::From<e2d_etcd::launch::LaunchError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::programs::FindError) {
        match *value {
            e2d_etcd::programs::FindError::Missing { name: ref f0, looked_in: ref f1, install: ref f2 } => { let _: *const &'static str = f0; let _: *const Vec<String> = f1; let _: *const &'static str = f2; }
            e2d_etcd::programs::FindError::NotExecutable { path: ref f0, install: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const &'static str = f1; }
            e2d_etcd::programs::FindError::Run { path: ref f0, install: ref f1, source: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const &'static str = f1; let _: *const std::io::Error = f2; }
            e2d_etcd::programs::FindError::Silent { path: ref f0, within: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::time::Duration = f1; }
            e2d_etcd::programs::FindError::Unasked { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d_etcd::programs::FindError::Version { path: ref f0, install: ref f1, source: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const &'static str = f1; let _: *const e2d_etcd::version::VersionError = f2; }
            e2d_etcd::programs::FindError::TooOld { path: ref f0, found: ref f1, install: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_etcd::version::EtcdVersion = f1; let _: *const &'static str = f2; }
        }
    } }
    { fn traits() where e2d_etcd::programs::FindError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_etcd::programs::FindError) { let _: bool = <e2d_etcd::programs::FindError>::is_transient(a0); } }
    { fn call(a0: &e2d_etcd::programs::FindError) { let _: bool = <e2d_etcd::programs::FindError>::may_pass(a0); } }
    { fn shape(value: &e2d_etcd::programs::Installed) {
        match *value {
            e2d_etcd::programs::Installed { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::programs::Installed: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: Option<&camino::Utf8Path>, a1: &std::ffi::OsStr) { let _: Result<e2d_etcd::programs::Installed, e2d_etcd::programs::FindError> = <e2d_etcd::programs::Installed>::find(a0, a1).await; } }
    { fn call(a0: &e2d_etcd::programs::Installed) { let _: e2d_etcd::programs::Program = <e2d_etcd::programs::Installed>::last_checked(a0); } }
    { async fn call(a0: &e2d_etcd::programs::Installed) { let _: Result<e2d_etcd::programs::Program, e2d_etcd::programs::FindError> = <e2d_etcd::programs::Installed>::etcd(a0).await; } }
    { async fn call(a0: &e2d_etcd::programs::Installed) { let _: Result<e2d_etcd::programs::RestorePrograms, e2d_etcd::programs::FindError> = <e2d_etcd::programs::Installed>::restore(a0).await; } }
    { fn call(a0: &e2d_etcd::programs::Installed) { let _: e2d_etcd::programs::Program = <e2d_etcd::programs::Installed>::known(a0); } }
    { fn shape(value: &e2d_etcd::programs::Program) {
        match *value {
            e2d_etcd::programs::Program { path: ref f0, version: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_etcd::version::EtcdVersion = f1; }
        }
    } }
    { fn traits() where e2d_etcd::programs::Program: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &e2d_etcd::programs::Program, a1: &e2d_etcd::launch::Extra) { let _: Result<(), e2d_etcd::programs::ArgumentError> = <e2d_etcd::programs::Program>::check_arguments(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::programs::Program, a1: &e2d_etcd::launch::Extra) { let _: Result<(), e2d_etcd::programs::ArgumentError> = <e2d_etcd::programs::Program>::takes(a0, a1).await; } }
    { fn shape(value: &e2d_etcd::programs::Programs) {
        match *value {
            e2d_etcd::programs::Programs { etcd: ref f0, restore: ref f1 } => { let _: *const e2d_etcd::programs::Program = f0; let _: *const Result<e2d_etcd::programs::RestorePrograms, e2d_etcd::programs::FindError> = f1; }
        }
    } }
    { fn traits() where e2d_etcd::programs::Programs: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::programs::RestorePrograms) {
        match *value {
            e2d_etcd::programs::RestorePrograms { etcdutl: ref f0, etcdctl: ref f1 } => { let _: *const e2d_etcd::programs::Program = f0; let _: *const Option<e2d_etcd::programs::Program> = f1; }
        }
    } }
    { fn traits() where e2d_etcd::programs::RestorePrograms: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: Option<&camino::Utf8Path>, a1: &std::ffi::OsStr) { let _: Result<e2d_etcd::programs::Programs, e2d_etcd::programs::FindError> = e2d_etcd::programs::find(a0, a1).await; } }
    { fn shape(value: &e2d_etcd::restore::RestoreError) {
        match *value {
            e2d_etcd::restore::RestoreError::NotFounding => {}
            e2d_etcd::restore::RestoreError::NotAFounder { name: ref f0 } => { let _: *const String = f0; }
            e2d_etcd::restore::RestoreError::NotEmpty { data_dir: ref f0 } => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_etcd::restore::RestoreError::InUse { data_dir: ref f0, user: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_etcd::child::User = f1; }
            e2d_etcd::restore::RestoreError::Io { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d_etcd::restore::RestoreError::Inspect(ref f0) => { let _: *const e2d_etcd::datadir::InspectError = f0; }
            e2d_etcd::restore::RestoreError::SetAside(ref f0) => { let _: *const e2d_etcd::datadir::quarantine::QuarantineError = f0; }
            e2d_etcd::restore::RestoreError::Tool { program: ref f0, database: ref f1, said: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; let _: *const String = f2; }
            e2d_etcd::restore::RestoreError::Unexpected { expected: ref f0, found: ref f1 } => { let _: *const e2d_etcd::restore::Restored = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where e2d_etcd::restore::RestoreError: Send + Sync + Unpin + std::convert::From<e2d_etcd::datadir::InspectError> + std::convert::From<e2d_etcd::datadir::quarantine::QuarantineError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_etcd::restore::Restored) {
        match *value {
            e2d_etcd::restore::Restored { cluster: ref f0, member: ref f1 } => { let _: *const e2d_core::base::id::ClusterId = f0; let _: *const e2d_core::base::id::MemberId = f1; }
        }
    } }
    { fn traits() where e2d_etcd::restore::Restored: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::restore::Skeleton) {
        match *value {
            e2d_etcd::restore::Skeleton { extract: ref f0, merge: ref f1 } => { let _: *const fn(&camino::Utf8Path, &camino::Utf8Path) -> std::io::Result<()> = f0; let _: *const fn(&camino::Utf8Path, &camino::Utf8Path) -> std::io::Result<()> = f1; }
        }
    } }
    { fn traits() where e2d_etcd::restore::Skeleton: Clone + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &camino::Utf8Path, a1: Option<&camino::Utf8Path>) { let _: u64 = e2d_etcd::restore::bytes_written(a0, a1); } }
    { fn call(a0: &e2d_etcd::launch::Launch) { let _: std::io::Result<()> = e2d_etcd::restore::clear(a0); } }
    { fn call(a0: &camino::Utf8Path, a1: Option<&camino::Utf8Path>) { let _: std::io::Result<()> = e2d_etcd::restore::clear_at(a0, a1); } }
    { fn call(a0: &e2d_etcd::launch::Launch) { let _: Result<e2d_etcd::restore::Restored, e2d_etcd::restore::RestoreError> = e2d_etcd::restore::expected_ids(a0); } }
    { async fn call(a0: &e2d_etcd::programs::RestorePrograms, a1: &e2d_etcd::launch::Launch, a2: &camino::Utf8Path, a3: u64) { let _: Result<e2d_etcd::restore::Restored, e2d_etcd::restore::RestoreError> = e2d_etcd::restore::restore(a0, a1, a2, a3).await; } }
    { async fn call(a0: &e2d_etcd::programs::RestorePrograms, a1: &e2d_etcd::launch::Launch, a2: &camino::Utf8Path, a3: u64, a4: e2d_etcd::restore::Skeleton) { let _: Result<e2d_etcd::restore::Restored, e2d_etcd::restore::RestoreError> = e2d_etcd::restore::restore_in_place(a0, a1, a2, a3, a4).await; } }
    { fn shape(value: &e2d_etcd::scrape::Latency) {
        match *value {
            e2d_etcd::scrape::Latency { count: ref f0, sum_seconds: ref f1 } => { let _: *const u64 = f0; let _: *const f64 = f1; }
        }
    } }
    { fn traits() where e2d_etcd::scrape::Latency: Clone + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d_etcd::scrape::Latency, a1: e2d_etcd::scrape::Latency) { let _: Option<std::time::Duration> = <e2d_etcd::scrape::Latency>::mean_since(a0, a1); } }
    { fn shape(value: &e2d_etcd::scrape::Metrics) {
        match *value {
            e2d_etcd::scrape::Metrics { has_leader: ref f0, is_leader: ref f1, is_learner: ref f2, applied: ref f3, committed: ref f4, revision: ref f5, auth_revision: ref f6, leader_changes: ref f7, received_bytes: ref f8, database_bytes: ref f9, used_bytes: ref f10, quota_bytes: ref f11, log_sync: ref f12 } => { let _: *const Option<bool> = f0; let _: *const Option<bool> = f1; let _: *const Option<bool> = f2; let _: *const Option<u64> = f3; let _: *const Option<u64> = f4; let _: *const Option<e2d_core::base::id::Revision> = f5; let _: *const Option<u64> = f6; let _: *const u64 = f7; let _: *const std::collections::BTreeMap<e2d_core::base::id::MemberId, u64> = f8; let _: *const u64 = f9; let _: *const u64 = f10; let _: *const u64 = f11; let _: *const e2d_etcd::scrape::Latency = f12; }
        }
    } }
    { fn traits() where e2d_etcd::scrape::Metrics: Clone + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_etcd::scrape::ScrapeError) {
        match *value {
            e2d_etcd::scrape::ScrapeError::Timeout { path: ref f0, within: ref f1 } => { let _: *const &'static str = f0; let _: *const std::time::Duration = f1; }
            e2d_etcd::scrape::ScrapeError::Connect { socket: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const std::io::Error = f1; }
            e2d_etcd::scrape::ScrapeError::Read { path: ref f0, what: ref f1 } => { let _: *const &'static str = f0; let _: *const String = f1; }
            e2d_etcd::scrape::ScrapeError::Status { path: ref f0, status: ref f1 } => { let _: *const &'static str = f0; let _: *const u16 = f1; }
        }
    } }
    { fn traits() where e2d_etcd::scrape::ScrapeError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { async fn call(a0: &camino::Utf8Path, a1: std::time::Duration) { let _: Result<String, e2d_etcd::scrape::ScrapeError> = e2d_etcd::scrape::all_metrics(a0, a1).await; } }
    { async fn call(a0: &camino::Utf8Path, a1: std::time::Duration) { let _: Result<Result<(), String>, e2d_etcd::scrape::ScrapeError> = e2d_etcd::scrape::health(a0, a1).await; } }
    { async fn call(a0: &camino::Utf8Path, a1: std::time::Duration) { let _: Result<e2d_etcd::scrape::Metrics, e2d_etcd::scrape::ScrapeError> = e2d_etcd::scrape::metrics(a0, a1).await; } }
    { async fn call(a0: &camino::Utf8Path, a1: std::time::Duration) { let _: Result<(Option<u16>, Option<u16>), e2d_etcd::scrape::ScrapeError> = e2d_etcd::scrape::versions(a0, a1).await; } }
    { let _: &str = e2d_etcd::scratch::LOG; }
    { fn shape(value: &e2d_etcd::scratch::Scratch) {
        match *value {
            e2d_etcd::scratch::Scratch { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::scratch::Scratch: Send + Sync + Unpin + std::fmt::Debug {} }
    { async fn call(a0: &e2d_etcd::programs::Program, a1: &camino::Utf8Path) { let _: Result<e2d_etcd::scratch::Scratch, e2d_etcd::scratch::ScratchError> = <e2d_etcd::scratch::Scratch>::start(a0, a1).await; } }
    { async fn call(a0: &e2d_etcd::programs::Program, a1: &camino::Utf8Path, a2: Option<std::num::NonZeroU64>) { let _: Result<e2d_etcd::scratch::Scratch, e2d_etcd::scratch::ScratchError> = <e2d_etcd::scratch::Scratch>::start_with_quota(a0, a1, a2).await; } }
    { fn call(a0: &e2d_etcd::scratch::Scratch) { let _: &e2d_etcd::client::Client = <e2d_etcd::scratch::Scratch>::client(a0); } }
    { async fn call(a0: e2d_etcd::scratch::Scratch) { let _: () = <e2d_etcd::scratch::Scratch>::kill(a0).await; } }
    { async fn call(a0: e2d_etcd::scratch::Scratch) { let _: () = <e2d_etcd::scratch::Scratch>::end(a0).await; } }
    { fn shape(value: &e2d_etcd::scratch::ScratchError) {
        match *value {
            e2d_etcd::scratch::ScratchError::Io { dir: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d_etcd::scratch::ScratchError::Ended { program: ref f0, status: ref f1, said: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::process::ExitStatus = f1; let _: *const String = f2; }
            e2d_etcd::scratch::ScratchError::Ask(ref f0) => { let _: *const e2d_etcd::client::CallError = f0; }
        }
    } }
    { fn traits() where e2d_etcd::scratch::ScratchError: Send + Sync + Unpin + std::convert::From<e2d_etcd::client::CallError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { let _: &str = e2d_etcd::socket::CLIENT; }
    { let _: &str = e2d_etcd::socket::CLIENT_TLS; }
    { let _: &str = e2d_etcd::socket::METRICS; }
    { async fn call(a0: &camino::Utf8Path) { let _: std::io::Result<_> = e2d_etcd::socket::connect(a0).await; } }
    { fn shape(value: &e2d_etcd::stall::Stall) {
        match *value {
            e2d_etcd::stall::Stall { .. } => {}
        }
    } }
    { fn traits() where e2d_etcd::stall::Stall: Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &mut e2d_etcd::stall::Stall, a1: i32, a2: &camino::Utf8Path, a3: e2d_core::base::time::Moment, a4: bool, a5: Option<&e2d_etcd::scrape::Metrics>) { let _: std::time::Duration = <e2d_etcd::stall::Stall>::poll(a0, a1, a2, a3, a4, a5); } }
    { fn shape(value: &e2d_etcd::version::EtcdVersion) {
        match *value {
            e2d_etcd::version::EtcdVersion { minor: ref f0, patch: ref f1 } => { let _: *const e2d_etcd::version::Minor = f0; let _: *const u16 = f1; }
        }
    } }
    { fn traits() where e2d_etcd::version::EtcdVersion: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::convert::TryFrom<String> + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy + std::str::FromStr {} }
    { fn call(a0: e2d_etcd::version::Minor, a1: u16) { let _: e2d_etcd::version::EtcdVersion = <e2d_etcd::version::EtcdVersion>::new(a0, a1); } }
    { fn call(a0: &str) { let _: Result<e2d_etcd::version::EtcdVersion, e2d_etcd::version::VersionError> = <e2d_etcd::version::EtcdVersion>::from_banner(a0); } }
    { fn call(a0: e2d_etcd::version::EtcdVersion) { let _: bool = <e2d_etcd::version::EtcdVersion>::prefixes_experimental(a0); } }
    { fn call(a0: e2d_etcd::version::EtcdVersion) { let _: bool = <e2d_etcd::version::EtcdVersion>::checks_compact_hashes(a0); } }
    { fn call(a0: e2d_etcd::version::EtcdVersion) { let _: bool = <e2d_etcd::version::EtcdVersion>::can_skip_fsync(a0); } }
    { fn call(a0: e2d_etcd::version::EtcdVersion) { let _: bool = <e2d_etcd::version::EtcdVersion>::serves_readyz(a0); } }
    { fn call(a0: e2d_etcd::version::EtcdVersion) { let _: bool = <e2d_etcd::version::EtcdVersion>::bumps_revisions(a0); } }
    { fn shape(value: &e2d_etcd::version::Minor) {
        match *value {
            e2d_etcd::version::Minor::V3_4 => {}
            e2d_etcd::version::Minor::V3_5 => {}
            e2d_etcd::version::Minor::V3_6 => {}
            e2d_etcd::version::Minor::V3_7 => {}
        }
    } }
    { fn traits() where e2d_etcd::version::Minor: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d_etcd::version::VersionError) {
        match *value {
            e2d_etcd::version::VersionError::Unreadable { text: ref f0 } => { let _: *const String = f0; }
            e2d_etcd::version::VersionError::TooOld { found: ref f0 } => { let _: *const String = f0; }
            e2d_etcd::version::VersionError::TooNew { found: ref f0 } => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_etcd::version::VersionError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_gossip::AskError) {
        match *value {
            e2d_gossip::AskError::TooLong { bytes: ref f0 } => { let _: *const usize = f0; }
            e2d_gossip::AskError::Silent { addr: ref f0 } => { let _: *const std::net::SocketAddr = f0; }
            e2d_gossip::AskError::Busy => {}
            e2d_gossip::AskError::Stopped => {}
        }
    } }
    { fn traits() where e2d_gossip::AskError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::ConnectionLimiter) {
        let _: *const e2d_gossip::Places = value;
        match *value {
            e2d_gossip::ConnectionLimiter { .. } => {}
        }
    } }
    { fn traits() where e2d_gossip::ConnectionLimiter: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: usize, a1: usize) { let _: e2d_gossip::ConnectionLimiter = <e2d_gossip::ConnectionLimiter>::new(a0, a1); } }
    { fn call(a0: &e2d_gossip::ConnectionLimiter, a1: std::net::IpAddr) { let _: Option<e2d_gossip::ConnectionPermit> = <e2d_gossip::ConnectionLimiter>::try_acquire(a0, a1); } }
    { fn call(a0: &e2d_gossip::ConnectionLimiter, a1: std::net::IpAddr) { let _: Option<e2d_gossip::ConnectionPermit> = <e2d_gossip::ConnectionLimiter>::take(a0, a1); } }
    { fn shape(value: &e2d_gossip::ConnectionPermit) {
        let _: *const e2d_gossip::Place = value;
        match *value {
            e2d_gossip::ConnectionPermit { .. } => {}
        }
    } }
    { fn traits() where e2d_gossip::ConnectionPermit: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_gossip::Counters) {
        match *value {
            e2d_gossip::Counters { packets_in: ref f0, bytes_in: ref f1, packets_out: ref f2, bytes_out: ref f3, suspicions: ref f4, false_suspicions: ref f5, false_deaths: ref f6, renewals: ref f7, freezes: ref f8, .. } => { let _: *const u64 = f0; let _: *const u64 = f1; let _: *const u64 = f2; let _: *const u64 = f3; let _: *const u64 = f4; let _: *const u64 = f5; let _: *const u64 = f6; let _: *const u64 = f7; let _: *const u64 = f8; }
        }
    } }
    { fn traits() where e2d_gossip::Counters: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn call(a0: &e2d_gossip::Counters, a1: e2d_gossip::Rejection) { let _: u64 = <e2d_gossip::Counters>::rejected(a0, a1); } }
    { fn call(a0: &e2d_gossip::Counters) { let _: u64 = <e2d_gossip::Counters>::rejected_total(a0); } }
    { fn shape(value: &e2d_gossip::Engine) {
        match *value {
            e2d_gossip::Engine { .. } => {}
        }
    } }
    { fn traits() where e2d_gossip::Engine: Send + Sync + Unpin {} }
    { fn call(a0: e2d_gossip::Settings, a1: e2d_core::base::time::Moment, a2: u64) { let _: Result<e2d_gossip::Engine, e2d_gossip::SettingsError> = <e2d_gossip::Engine>::new(a0, a1, a2); } }
    { fn call(a0: &mut e2d_gossip::Engine, a1: e2d_core::base::time::Moment, a2: e2d_gossip::Input) { let _: e2d_gossip::Output = <e2d_gossip::Engine>::handle(a0, a1, a2); } }
    { fn call(a0: &e2d_gossip::Engine) { let _: e2d_gossip::Peer = <e2d_gossip::Engine>::me(a0); } }
    { fn call(a0: &e2d_gossip::Engine) { let _: _ = <e2d_gossip::Engine>::peers(a0); } }
    { fn call(a0: &e2d_gossip::Engine) { let _: _ = <e2d_gossip::Engine>::items(a0); } }
    { fn call(a0: &e2d_gossip::Engine, a1: e2d_core::base::id::NodeId, a2: u8) { let _: Option<e2d_gossip::Item> = <e2d_gossip::Engine>::item(a0, a1, a2); } }
    { fn call(a0: &e2d_gossip::Engine) { let _: &e2d_gossip::Counters = <e2d_gossip::Engine>::counters(a0); } }
    { fn shape(value: &e2d_gossip::Event) {
        match *value {
            e2d_gossip::Event::Up(ref f0) => { let _: *const e2d_gossip::Peer = f0; }
            e2d_gossip::Event::Down(ref f0) => { let _: *const e2d_gossip::Peer = f0; }
            e2d_gossip::Event::Replaced { old: ref f0, new: ref f1 } => { let _: *const e2d_gossip::Peer = f0; let _: *const e2d_gossip::Peer = f1; }
            e2d_gossip::Event::Cloned { one: ref f0, other: ref f1 } => { let _: *const e2d_gossip::Peer = f0; let _: *const e2d_gossip::Peer = f1; }
            e2d_gossip::Event::Item { origin: ref f0, boot: ref f1, topic: ref f2, counter: ref f3, body: ref f4, direct: ref f5 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::BootId = f1; let _: *const u8 = f2; let _: *const u64 = f3; let _: *const bytes::Bytes = f4; let _: *const bool = f5; }
            e2d_gossip::Event::ItemsEnded { origin: ref f0, boot: ref f1 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::BootId = f1; }
            e2d_gossip::Event::Question { from: ref f0, id: ref f1, body: ref f2 } => { let _: *const e2d_gossip::Peer = f0; let _: *const u64 = f1; let _: *const bytes::Bytes = f2; }
            e2d_gossip::Event::Answer { from: ref f0, id: ref f1, body: ref f2 } => { let _: *const e2d_gossip::Peer = f0; let _: *const u64 = f1; let _: *const bytes::Bytes = f2; }
            e2d_gossip::Event::Refused(ref f0) => { let _: *const e2d_gossip::Refusal = f0; }
        }
    } }
    { fn traits() where e2d_gossip::Event: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_gossip::Gossip) {
        match *value {
            e2d_gossip::Gossip { .. } => {}
        }
    } }
    { fn traits() where e2d_gossip::Gossip: Clone + Send + Sync + Unpin {} }
    { async fn call(a0: e2d_gossip::TransportSettings) { let _: Result<(e2d_gossip::Gossip, _), e2d_gossip::StartError> = <e2d_gossip::Gossip>::start(a0).await; } }
    { fn call(a0: &e2d_gossip::Gossip) { let _: e2d_gossip::Peer = <e2d_gossip::Gossip>::me(a0); } }
    { fn call(a0: &e2d_gossip::Gossip) { let _: _ = <e2d_gossip::Gossip>::view(a0); } }
    { async fn call(a0: &e2d_gossip::Gossip, a1: Vec<std::net::SocketAddr>) { let _: () = <e2d_gossip::Gossip>::set_seeds(a0, a1).await; } }
    { async fn call(a0: &e2d_gossip::Gossip, a1: e2d_gossip::Keyring) { let _: () = <e2d_gossip::Gossip>::set_keys(a0, a1).await; } }
    { async fn call(a0: &e2d_gossip::Gossip, a1: u8, a2: bytes::Bytes) { let _: Result<(), e2d_gossip::PublishError> = <e2d_gossip::Gossip>::publish(a0, a1, a2).await; } }
    { async fn call(a0: &e2d_gossip::Gossip, a1: std::net::SocketAddr, a2: bytes::Bytes, a3: std::time::Duration) { let _: Result<(e2d_gossip::Peer, bytes::Bytes), e2d_gossip::AskError> = <e2d_gossip::Gossip>::ask(a0, a1, a2, a3).await; } }
    { async fn call(a0: &e2d_gossip::Gossip, a1: &e2d_gossip::IncomingRequest, a2: bytes::Bytes) { let _: () = <e2d_gossip::Gossip>::answer(a0, a1, a2).await; } }
    { async fn call(a0: &e2d_gossip::Gossip) { let _: () = <e2d_gossip::Gossip>::leave(a0).await; } }
    { async fn call(a0: &e2d_gossip::Gossip, a1: Vec<std::net::SocketAddr>) { let _: () = <e2d_gossip::Gossip>::seeds(a0, a1).await; } }
    { async fn call(a0: &e2d_gossip::Gossip, a1: e2d_gossip::Keyring) { let _: () = <e2d_gossip::Gossip>::keys(a0, a1).await; } }
    { fn shape(value: &e2d_gossip::IncomingRequest) {
        let _: *const e2d_gossip::Incoming = value;
        match *value {
            e2d_gossip::IncomingRequest { from: ref f0, id: ref f1, body: ref f2 } => { let _: *const e2d_gossip::Peer = f0; let _: *const u64 = f1; let _: *const bytes::Bytes = f2; }
        }
    } }
    { fn traits() where e2d_gossip::IncomingRequest: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_gossip::Input) {
        match *value {
            e2d_gossip::Input::Tick => {}
            e2d_gossip::Input::Datagram { from: ref f0, bytes: ref f1 } => { let _: *const std::net::SocketAddr = f0; let _: *const bytes::Bytes = f1; }
            e2d_gossip::Input::Stream { bytes: ref f0 } => { let _: *const bytes::Bytes = f0; }
            e2d_gossip::Input::Seeds(ref f0) => { let _: *const Vec<std::net::SocketAddr> = f0; }
            e2d_gossip::Input::Publish { topic: ref f0, body: ref f1 } => { let _: *const u8 = f0; let _: *const bytes::Bytes = f1; }
            e2d_gossip::Input::Ask { to: ref f0, id: ref f1, body: ref f2 } => { let _: *const std::net::SocketAddr = f0; let _: *const u64 = f1; let _: *const bytes::Bytes = f2; }
            e2d_gossip::Input::Answer { to: ref f0, id: ref f1, body: ref f2 } => { let _: *const e2d_gossip::Peer = f0; let _: *const u64 = f1; let _: *const bytes::Bytes = f2; }
            e2d_gossip::Input::Keys(ref f0) => { let _: *const e2d_gossip::Keyring = f0; }
            e2d_gossip::Input::Leave => {}
        }
    } }
    { fn traits() where e2d_gossip::Input: Clone + Send + Sync + Unpin {} }
    { fn shape(value: &e2d_gossip::Item) {
        match *value {
            e2d_gossip::Item { origin: ref f0, boot: ref f1, topic: ref f2, counter: ref f3, body: ref f4, direct: ref f5 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::BootId = f1; let _: *const u8 = f2; let _: *const u64 = f3; let _: *const bytes::Bytes = f4; let _: *const bool = f5; }
        }
    } }
    { fn traits() where e2d_gossip::Item: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_gossip::KeyError) {
        match *value {
            e2d_gossip::KeyError::TooShort { len: ref f0 } => { let _: *const usize = f0; }
            e2d_gossip::KeyError::Derivation => {}
        }
    } }
    { fn traits() where e2d_gossip::KeyError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_gossip::KeyMatch) {
        let _: *const e2d_gossip::KeyFit = value;
        match *value {
            e2d_gossip::KeyMatch::Newest => {}
            e2d_gossip::KeyMatch::Other => {}
        }
    } }
    { fn traits() where e2d_gossip::KeyMatch: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::Keyring) {
        match *value {
            e2d_gossip::Keyring { .. } => {}
        }
    } }
    { fn traits() where e2d_gossip::Keyring: Clone + Send + Sync + Unpin {} }
    { fn call(a0: &e2d_gossip::MasterSecret, a1: Option<&e2d_gossip::MasterSecret>) { let _: Result<e2d_gossip::Keyring, e2d_gossip::KeyError> = <e2d_gossip::Keyring>::new(a0, a1); } }
    { fn call() { let _: Result<e2d_gossip::Keyring, e2d_gossip::KeyError> = <e2d_gossip::Keyring>::insecure(); } }
    { fn call(a0: &e2d_gossip::Keyring, a1: &str) { let _: Result<e2d_gossip::Keyring, e2d_gossip::KeyError> = <e2d_gossip::Keyring>::in_pool(a0, a1); } }
    { fn call(a0: &e2d_gossip::Keyring) { let _: bool = <e2d_gossip::Keyring>::is_insecure(a0); } }
    { fn call(a0: &e2d_gossip::Keyring, a1: &[u8]) { let _: [u8; 32] = <e2d_gossip::Keyring>::owner_mac(a0, a1); } }
    { fn call(a0: &e2d_gossip::Keyring, a1: &[u8], a2: &[u8; 32]) { let _: Option<e2d_gossip::KeyMatch> = <e2d_gossip::Keyring>::verify_owner(a0, a1, a2); } }
    { let _: usize = e2d_gossip::MAX_DATAGRAM_BYTES; }
    { let _: usize = e2d_gossip::MAX_FRAME_BYTES; }
    { let _: usize = e2d_gossip::MAX_ITEM_BYTES; }
    { let _: usize = e2d_gossip::MAX_ORIGINS; }
    { let _: usize = e2d_gossip::MAX_TOPICS; }
    { fn shape(value: &e2d_gossip::MasterSecret) {
        match *value {
            e2d_gossip::MasterSecret { .. } => {}
        }
    } }
    { fn traits() where e2d_gossip::MasterSecret: Send + Sync + Unpin {} }
    { fn call(a0: zeroize::Zeroizing<Vec<u8>>) { let _: Result<e2d_gossip::MasterSecret, e2d_gossip::KeyError> = <e2d_gossip::MasterSecret>::new(a0); } }
    { fn shape(value: &e2d_gossip::Output) {
        match *value {
            e2d_gossip::Output { sends: ref f0, events: ref f1, wake_at: ref f2 } => { let _: *const Vec<e2d_gossip::Send> = f0; let _: *const Vec<e2d_gossip::Event> = f1; let _: *const Option<e2d_core::base::time::Moment> = f2; }
        }
    } }
    { fn traits() where e2d_gossip::Output: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_gossip::Peer) {
        match *value {
            e2d_gossip::Peer { node: ref f0, boot: ref f1, addr: ref f2 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::BootId = f1; let _: *const std::net::SocketAddr = f2; }
        }
    } }
    { fn traits() where e2d_gossip::Peer: Clone + Eq + PartialEq + Send + Sync + Unpin + for<'de> serde::de::Deserialize<'de> + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::PeerStatus) {
        match *value {
            e2d_gossip::PeerStatus { peer: ref f0, state: ref f1, since: ref f2, last_heard: ref f3 } => { let _: *const e2d_gossip::Peer = f0; let _: *const e2d_gossip::State = f1; let _: *const e2d_core::base::time::Moment = f2; let _: *const Option<e2d_core::base::time::Moment> = f3; }
        }
    } }
    { fn traits() where e2d_gossip::PeerStatus: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::PublishError) {
        match *value {
            e2d_gossip::PublishError::TooLong { bytes: ref f0 } => { let _: *const usize = f0; }
            e2d_gossip::PublishError::Stopped => {}
        }
    } }
    { fn traits() where e2d_gossip::PublishError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::Refusal) {
        match *value {
            e2d_gossip::Refusal::TooLong { bytes: ref f0 } => { let _: *const usize = f0; }
            e2d_gossip::Refusal::TooManyTopics { topic: ref f0 } => { let _: *const u8 = f0; }
            e2d_gossip::Refusal::Keys => {}
            e2d_gossip::Refusal::Left => {}
        }
    } }
    { fn traits() where e2d_gossip::Refusal: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::Rejection) {
        match *value {
            e2d_gossip::Rejection::Truncated => {}
            e2d_gossip::Rejection::Oversized => {}
            e2d_gossip::Rejection::Version => {}
            e2d_gossip::Rejection::UnknownKey => {}
            e2d_gossip::Rejection::Forged => {}
            e2d_gossip::Rejection::Own => {}
            e2d_gossip::Rejection::Unbound => {}
            e2d_gossip::Rejection::OtherBoot => {}
            e2d_gossip::Rejection::NoSession => {}
            e2d_gossip::Rejection::Replayed => {}
            e2d_gossip::Rejection::Stale => {}
            e2d_gossip::Rejection::Alias => {}
            e2d_gossip::Rejection::Limited => {}
            e2d_gossip::Rejection::UnknownKind => {}
            e2d_gossip::Rejection::Malformed => {}
            e2d_gossip::Rejection::Full => {}
            e2d_gossip::Rejection::AddressClash => {}
            e2d_gossip::Rejection::Swim => {}
        }
    } }
    { fn traits() where e2d_gossip::Rejection: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::marker::Copy {} }
    { let _: [e2d_gossip::Rejection; 18] = <e2d_gossip::Rejection>::ALL; }
    { fn call(a0: e2d_gossip::Rejection) { let _: &'static str = <e2d_gossip::Rejection>::label(a0); } }
    { fn shape(value: &e2d_gossip::Send) {
        match *value {
            e2d_gossip::Send { to: ref f0, bytes: ref f1, via: ref f2 } => { let _: *const std::net::SocketAddr = f0; let _: *const bytes::Bytes = f1; let _: *const e2d_gossip::Via = f2; }
        }
    } }
    { fn traits() where e2d_gossip::Send: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_gossip::Settings) {
        match *value {
            e2d_gossip::Settings { node: ref f0, boot: ref f1, addr: ref f2, keys: ref f3, timing: ref f4 } => { let _: *const e2d_core::base::id::NodeId = f0; let _: *const e2d_core::base::id::BootId = f1; let _: *const std::net::SocketAddr = f2; let _: *const e2d_gossip::Keyring = f3; let _: *const e2d_gossip::Timing = f4; }
        }
    } }
    { fn traits() where e2d_gossip::Settings: Clone + Send + Sync + Unpin {} }
    { fn shape(value: &e2d_gossip::SettingsError) {
        match *value {
            e2d_gossip::SettingsError::ZeroBoot => {}
            e2d_gossip::SettingsError::Address(ref f0) => { let _: *const std::net::SocketAddr = f0; }
            e2d_gossip::SettingsError::Key(ref f0) => { let _: *const e2d_gossip::KeyError = f0; }
        }
    } }
    { fn traits() where e2d_gossip::SettingsError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::convert::From<e2d_gossip::KeyError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_gossip::StartError) {
        match *value {
            e2d_gossip::StartError::Settings(ref f0) => { let _: *const e2d_gossip::SettingsError = f0; }
            e2d_gossip::StartError::Listen { addr: ref f0, source: ref f1 } => { let _: *const std::net::SocketAddr = f0; let _: *const std::io::Error = f1; }
            e2d_gossip::StartError::Random => {}
        }
    } }
    { fn traits() where e2d_gossip::StartError: Send + Sync + Unpin + std::convert::From<e2d_gossip::SettingsError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_gossip::State) {
        match *value {
            e2d_gossip::State::Alive => {}
            e2d_gossip::State::Suspect => {}
            e2d_gossip::State::Down => {}
        }
    } }
    { fn traits() where e2d_gossip::State: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::Timing) {
        match *value {
            e2d_gossip::Timing { probe_period: ref f0, probe_rtt: ref f1, suspicion: ref f2 } => { let _: *const std::time::Duration = f0; let _: *const std::time::Duration = f1; let _: *const std::time::Duration = f2; }
        }
    } }
    { fn traits() where e2d_gossip::Timing: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::TransportCounters) {
        let _: *const e2d_gossip::ShellCounters = value;
        match *value {
            e2d_gossip::TransportCounters { unsent_datagrams: ref f0, unsent_frames: ref f1, untaken_questions: ref f2 } => { let _: *const u64 = f0; let _: *const u64 = f1; let _: *const u64 = f2; }
        }
    } }
    { fn traits() where e2d_gossip::TransportCounters: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::TransportSettings) {
        let _: *const e2d_gossip::ShellSettings = value;
        match *value {
            e2d_gossip::TransportSettings { engine: ref f0, listen: ref f1, epoch: ref f2 } => { let _: *const e2d_gossip::Settings = f0; let _: *const std::net::SocketAddr = f1; let _: *const std::time::Instant = f2; }
        }
    } }
    { fn traits() where e2d_gossip::TransportSettings: Clone + Send + Sync + Unpin {} }
    { fn shape(value: &e2d_gossip::Via) {
        match *value {
            e2d_gossip::Via::Datagram => {}
            e2d_gossip::Via::Stream => {}
        }
    } }
    { fn traits() where e2d_gossip::Via: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_gossip::View) {
        match *value {
            e2d_gossip::View { at: ref f0, me: ref f1, peers: ref f2, items: ref f3, replaced: ref f4, cloned: ref f5, counters: ref f6, shell: ref f7 } => { let _: *const e2d_core::base::time::Moment = f0; let _: *const e2d_gossip::Peer = f1; let _: *const Vec<e2d_gossip::PeerStatus> = f2; let _: *const Vec<e2d_gossip::Item> = f3; let _: *const Vec<(e2d_gossip::Peer, e2d_gossip::Peer)> = f4; let _: *const Vec<(e2d_gossip::Peer, e2d_gossip::Peer)> = f5; let _: *const e2d_gossip::Counters = f6; let _: *const e2d_gossip::TransportCounters = f7; }
        }
    } }
    { fn traits() where e2d_gossip::View: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &[u8]) { let _: Option<Vec<u8>> = e2d_gossip::fuzz::payload(a0); } }
    { fn shape(value: &e2d_history::Detail) {
        match *value {
            e2d_history::Detail::Overview => {}
            e2d_history::Detail::Changes => {}
            e2d_history::Detail::Values => {}
        }
    } }
    { fn traits() where e2d_history::Detail: Clone + Eq + PartialEq + Send + Sync + Unpin + std::marker::Copy {} }
    { fn shape(value: &e2d_history::Event) {
        match *value {
            e2d_history::Event::Change(ref f0, ref f1) => { let _: *const e2d_backup::database::Change = f0; let _: *const Option<Vec<u8>> = f1; }
            e2d_history::Event::Restore { revision: ref f0, restored: ref f1 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; }
        }
    } }
    { fn traits() where e2d_history::Event: Send + Sync + Unpin {} }
    { fn shape(value: &e2d_history::History) {
        match *value {
            e2d_history::History { lineage: ref f0, agent_epoch: ref f1, has_ended: ref f2, scratch: ref f3, .. } => { let _: *const e2d_core::base::id::LineageId = f0; let _: *const Option<e2d_core::base::id::Epoch> = f1; let _: *const bool = f2; let _: *const camino::Utf8PathBuf = f3; }
        }
    } }
    { fn traits() where e2d_history::History: Send + Sync + Unpin {} }
    { async fn call(a0: &mut e2d_history::History) { let _: Result<e2d_core::base::id::Revision, e2d_history::HistoryError> = <e2d_history::History>::log_start(a0).await; } }
    { fn call(a0: &e2d_history::History, a1: e2d_core::base::id::Revision) { let _: bool = <e2d_history::History>::has_snapshot_before(a0, a1); } }
    { async fn call(a0: &mut e2d_history::History, a1: jiff::Timestamp) { let _: Result<e2d_core::base::id::Revision, e2d_history::HistoryError> = <e2d_history::History>::log_start_at(a0, a1).await; } }
    { async fn call(a0: &mut e2d_history::History, a1: e2d_core::base::id::Revision, a2: &e2d_history::key::KeyRange, a3: e2d_history::Detail, a4: (impl std::ops::FnMut(jiff::Timestamp, e2d_history::Event) -> ())) { let _: Result<e2d_core::base::id::Revision, e2d_history::HistoryError> = <e2d_history::History>::log(a0, a1, a2, a3, a4).await; } }
    { async fn call(a0: &mut e2d_history::History, a1: e2d_core::base::id::Revision, a2: &e2d_history::key::KeyRange) { let _: Result<e2d_history::State, e2d_history::HistoryError> = <e2d_history::History>::state(a0, a1, a2).await; } }
    { async fn call(a0: &mut e2d_history::History, a1: e2d_core::base::id::Revision, a2: &e2d_history::key::KeyRange, a3: (impl std::ops::FnMut(e2d_history::Event) -> ())) { let _: Result<(), e2d_history::HistoryError> = <e2d_history::History>::scan(a0, a1, a2, a3).await; } }
    { fn call(a0: (std::sync::Arc<(dyn e2d_backup::store::Store)>, e2d_backup::keys::Keys), a1: &e2d_backup::catalogue::Contents, a2: Option<&e2d_core::state::lineage::Lineage>, a3: &e2d_core::protocol::retention::Rules, a4: camino::Utf8PathBuf) { let _: Result<e2d_history::History, e2d_history::HistoryError> = <e2d_history::History>::new(a0, a1, a2, a3, a4); } }
    { async fn call(a0: &mut e2d_history::History, a1: Option<jiff::Timestamp>) { let _: Result<e2d_history::Point, e2d_history::HistoryError> = <e2d_history::History>::point_at(a0, a1).await; } }
    { async fn call(a0: &mut e2d_history::History, a1: e2d_core::base::id::Revision) { let _: Result<(), e2d_history::HistoryError> = <e2d_history::History>::check_revision(a0, a1).await; } }
    { fn shape(value: &e2d_history::HistoryError) {
        match *value {
            e2d_history::HistoryError::NoSnapshot { store: ref f0, cause: ref f1 } => { let _: *const String = f0; let _: *const Option<String> = f1; }
            e2d_history::HistoryError::NotCovered { wanted: ref f0, nearest: ref f1 } => { let _: *const String = f0; let _: *const Vec<e2d_history::Point> = f1; }
            e2d_history::HistoryError::Clock { time: ref f0, ambiguity: ref f1 } => { let _: *const jiff::Timestamp = f0; let _: *const Box<e2d_history::clock::Ambiguity> = f1; }
            e2d_history::HistoryError::LogGap { after: ref f0, until: ref f1, source: ref f2 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const Option<Box<e2d_backup::delta::DeltaError>> = f2; }
            e2d_history::HistoryError::BeforeLog { time: ref f0, start: ref f1 } => { let _: *const jiff::Timestamp = f0; let _: *const e2d_core::base::id::Revision = f1; }
            e2d_history::HistoryError::DeltasEnd { reached: ref f0, source: ref f1 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const Option<Box<e2d_backup::delta::DeltaError>> = f1; }
            e2d_history::HistoryError::Store(ref f0) => { let _: *const e2d_backup::store::StoreError = f0; }
            e2d_history::HistoryError::Snapshot(ref f0) => { let _: *const Box<e2d_backup::snapshot::FetchError> = f0; }
            e2d_history::HistoryError::Delta(ref f0) => { let _: *const Box<e2d_backup::delta::DeltaError> = f0; }
            e2d_history::HistoryError::Database(ref f0) => { let _: *const e2d_backup::database::DatabaseError = f0; }
            e2d_history::HistoryError::File(ref f0) => { let _: *const std::io::Error = f0; }
        }
    } }
    { fn traits() where e2d_history::HistoryError: Send + Sync + Unpin + std::convert::From<e2d_backup::database::DatabaseError> + std::convert::From<e2d_backup::delta::ReplayError> + std::convert::From<e2d_backup::store::StoreError> + std::convert::From<std::io::Error> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_history::Point) {
        match *value {
            e2d_history::Point { revision: ref f0, time: ref f1 } => { let _: *const e2d_core::base::id::Revision = f0; let _: *const jiff::Timestamp = f1; }
        }
    } }
    { fn traits() where e2d_history::Point: Clone + Eq + PartialEq + Send + Sync + Unpin + std::convert::From<&'static e2d_history::clock::Backup> + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_history::State) {
        match *value {
            e2d_history::State { .. } => {}
        }
    } }
    { fn traits() where e2d_history::State: Send + Sync + Unpin {} }
    { fn call(a0: e2d_backup::database::Database<std::fs::File>, a1: e2d_core::base::id::Revision, a2: &e2d_history::key::KeyRange, a3: &camino::Utf8Path) { let _: Result<e2d_history::State, e2d_history::HistoryError> = <e2d_history::State>::read(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_history::State) { let _: Option<&e2d_backup::database::Change> = <e2d_history::State>::peek(a0); } }
    { fn call(a0: &mut e2d_history::State) { let _: Result<Option<e2d_backup::database::Change>, e2d_history::HistoryError> = <e2d_history::State>::next(a0); } }
    { fn call(a0: &mut e2d_history::State, a1: &[u8]) { let _: Result<Option<e2d_backup::database::Change>, e2d_history::HistoryError> = <e2d_history::State>::take(a0, a1); } }
    { fn call(a0: &mut e2d_history::State, a1: &e2d_backup::database::Change) { let _: Result<Vec<u8>, e2d_history::HistoryError> = <e2d_history::State>::value(a0, a1); } }
    { fn shape(value: &e2d_history::clock::Ambiguity) {
        match *value {
            e2d_history::clock::Ambiguity { step: ref f0, range: ref f1, likely: ref f2 } => { let _: *const e2d_history::clock::ClockStep = f0; let _: *const (e2d_core::base::id::Revision, e2d_core::base::id::Revision) = f1; let _: *const Vec<e2d_core::base::id::Revision> = f2; }
        }
    } }
    { fn traits() where e2d_history::clock::Ambiguity: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_history::clock::Ambiguity) { let _: String = <e2d_history::clock::Ambiguity>::candidates(a0); } }
    { fn shape(value: &e2d_history::clock::Backup) {
        match *value {
            e2d_history::clock::Backup { epoch: ref f0, revision: ref f1, snapshot: ref f2, time: ref f3 } => { let _: *const e2d_core::base::id::Epoch = f0; let _: *const e2d_core::base::id::Revision = f1; let _: *const Option<(e2d_core::base::id::SnapshotId, u64)> = f2; let _: *const jiff::Timestamp = f3; }
        }
    } }
    { fn traits() where e2d_history::clock::Backup: Clone + Eq + PartialEq + Send + Sync + Unpin + std::convert::From<&'static e2d_backup::delta::DeltaName> + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &e2d_history::clock::Backup) { let _: (e2d_core::base::id::Epoch, e2d_core::base::id::Revision) = <e2d_history::clock::Backup>::position(a0); } }
    { fn shape(value: &e2d_history::clock::ClockStep) {
        match *value {
            e2d_history::clock::ClockStep { .. } => {}
        }
    } }
    { fn traits() where e2d_history::clock::ClockStep: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: u64) { let _: String = e2d_history::clock::duration(a0); } }
    { fn call(a0: &mut [e2d_history::clock::Backup]) { let _: () = e2d_history::clock::sort(a0); } }
    { fn call(a0: &[e2d_history::clock::Backup], a1: jiff::Timestamp, a2: jiff::Timestamp) { let _: Result<&[e2d_history::clock::Backup], Box<e2d_history::clock::Ambiguity>> = e2d_history::clock::until(a0, a1, a2); } }
    { fn shape(value: &e2d_history::key::KeyRange) {
        match *value {
            e2d_history::key::KeyRange { start: ref f0, is_prefix: ref f1 } => { let _: *const Vec<u8> = f0; let _: *const bool = f1; }
        }
    } }
    { fn traits() where e2d_history::key::KeyRange: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { let _: e2d_history::key::KeyRange = <e2d_history::key::KeyRange>::ALL; }
    { fn call(a0: &e2d_history::key::KeyRange, a1: &[u8]) { let _: bool = <e2d_history::key::KeyRange>::contains(a0, a1); } }
    { fn call(a0: &e2d_history::key::KeyRange, a1: &str) { let _: bool = <e2d_history::key::KeyRange>::overlaps(a0, a1); } }
    { fn call(a0: &e2d_history::key::KeyRange) { let _: Vec<u8> = <e2d_history::key::KeyRange>::end(a0); } }
    { fn call(a0: &[u8]) { let _: String = e2d_history::key::escape(a0); } }
    { fn call(a0: &[u8]) { let _: Option<Vec<u8>> = e2d_history::key::unescape(a0); } }
    { fn call<'a>(a0: &'a e2d_backup::catalogue::Contents, a1: e2d_core::base::id::LineageId, a2: Option<&e2d_core::state::lineage::Lineage>) { let _: Vec<&'a e2d_backup::catalogue::ListedSnapshot> = e2d_history::restorable_snapshots(a0, a1, a2); } }
    { fn shape<T>(value: &e2d_history::sort::Sorted<T>) {
        match *value {
            e2d_history::sort::Sorted { .. } => {}
        }
    } }
    { fn shape<T>(value: &e2d_history::sort::Sorter<T>) {
        match *value {
            e2d_history::sort::Sorter { .. } => {}
        }
    } }
    { fn shape(value: &e2d_netns::Namespace) {
        match *value {
            e2d_netns::Namespace { .. } => {}
        }
    } }
    { fn traits() where e2d_netns::Namespace: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_netns::Namespace) { let _: &str = <e2d_netns::Namespace>::name(a0); } }
    { fn call(a0: &e2d_netns::Namespace) { let _: std::net::Ipv4Addr = <e2d_netns::Namespace>::address(a0); } }
    { fn call(a0: &e2d_netns::Namespace, a1: (impl std::convert::AsRef<std::ffi::OsStr>)) { let _: std::process::Command = <e2d_netns::Namespace>::command(a0, a1); } }
    { fn call<T: Send>(a0: &e2d_netns::Namespace, a1: (impl std::ops::FnOnce() -> T + Send)) { let _: Result<T, e2d_netns::NetworkError> = <e2d_netns::Namespace>::inside::<T>(a0, a1); } }
    { fn call(a0: &e2d_netns::Namespace) { let _: Result<e2d_netns::NamespaceHandle, e2d_netns::NetworkError> = <e2d_netns::Namespace>::handle(a0); } }
    { fn call(a0: &e2d_netns::Namespace) { let _: Result<usize, e2d_netns::NetworkError> = <e2d_netns::Namespace>::kill_all(a0); } }
    { fn call(a0: &e2d_netns::Namespace, a1: &[&str]) { let _: Result<(), e2d_netns::NetworkError> = <e2d_netns::Namespace>::ip(a0, a1); } }
    { fn call(a0: &e2d_netns::Namespace) { let _: Result<e2d_netns::NamespaceHandle, e2d_netns::NetworkError> = <e2d_netns::Namespace>::door(a0); } }
    { fn shape(value: &e2d_netns::NamespaceHandle) {
        let _: *const e2d_netns::Door = value;
        match *value {
            e2d_netns::NamespaceHandle { .. } => {}
        }
    } }
    { fn traits() where e2d_netns::NamespaceHandle: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_netns::NamespaceHandle) { let _: Result<(), e2d_netns::NetworkError> = <e2d_netns::NamespaceHandle>::enter(a0); } }
    { fn shape(value: &e2d_netns::Network) {
        match *value {
            e2d_netns::Network { .. } => {}
        }
    } }
    { fn traits() where e2d_netns::Network: Send + Sync + Unpin + std::fmt::Debug {} }
    { let _: u8 = <e2d_netns::Network>::HUB; }
    { fn call(a0: u8) { let _: Result<e2d_netns::Network, e2d_netns::NetworkError> = <e2d_netns::Network>::new(a0); } }
    { fn call(a0: &e2d_netns::Network, a1: u8) { let _: Result<e2d_netns::Namespace, e2d_netns::NetworkError> = <e2d_netns::Network>::attach(a0, a1); } }
    { fn call(a0: &e2d_netns::Network, a1: u8) { let _: &e2d_netns::Namespace = <e2d_netns::Network>::node(a0, a1); } }
    { fn call(a0: &e2d_netns::Network, a1: u8, a2: u8) { let _: Result<(), e2d_netns::NetworkError> = <e2d_netns::Network>::cut(a0, a1, a2); } }
    { fn call(a0: &e2d_netns::Network, a1: u8, a2: u8) { let _: Result<(), e2d_netns::NetworkError> = <e2d_netns::Network>::cut_one_way(a0, a1, a2); } }
    { fn call(a0: &e2d_netns::Network, a1: u8, a2: u8, a3: u16) { let _: Result<(), e2d_netns::NetworkError> = <e2d_netns::Network>::cut_port(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_netns::Network, a1: u8, a2: u8, a3: u16) { let _: Result<(), e2d_netns::NetworkError> = <e2d_netns::Network>::cut_port_one_way(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_netns::Network, a1: u8) { let _: Result<(), e2d_netns::NetworkError> = <e2d_netns::Network>::isolate(a0, a1); } }
    { fn call(a0: &e2d_netns::Network, a1: u8, a2: u8) { let _: Result<(), e2d_netns::NetworkError> = <e2d_netns::Network>::heal(a0, a1, a2); } }
    { fn call(a0: &e2d_netns::Network) { let _: Result<(), e2d_netns::NetworkError> = <e2d_netns::Network>::heal_all(a0); } }
    { fn shape(value: &e2d_netns::NetworkError) {
        match *value {
            e2d_netns::NetworkError::NotRoot => {}
            e2d_netns::NetworkError::Size(ref f0) => { let _: *const u8 = f0; }
            e2d_netns::NetworkError::Missing { command: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const std::io::Error = f1; }
            e2d_netns::NetworkError::Failed { command: ref f0, said: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
            e2d_netns::NetworkError::Enter { name: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_netns::NetworkError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::Attribute) {
        match *value {
            e2d_pki::Attribute::Country => {}
            e2d_pki::Attribute::State => {}
            e2d_pki::Attribute::Locality => {}
            e2d_pki::Attribute::Organization => {}
            e2d_pki::Attribute::OrganizationalUnit => {}
            e2d_pki::Attribute::CommonName => {}
            e2d_pki::Attribute::Other(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_pki::Attribute: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { let _: jiff::SignedDuration = e2d_pki::CA_LIFETIME; }
    { fn shape(value: &e2d_pki::Ca) {
        let _: *const e2d_pki::Authority = value;
        match *value {
            e2d_pki::Ca { .. } => {}
        }
    } }
    { fn traits() where e2d_pki::Ca: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_pki::CaFiles) { let _: Result<e2d_pki::Ca, e2d_pki::LoadError> = <e2d_pki::Ca>::load(a0); } }
    { fn call(a0: &e2d_pki::CaFiles, a1: &e2d_pki::Name, a2: e2d_pki::KeyType, a3: e2d_pki::IfExists, a4: Option<e2d_support::durable::Owner>, a5: jiff::Timestamp) { let _: Result<(e2d_pki::Ca, e2d_pki::InitOutcome), e2d_pki::SaveError> = <e2d_pki::Ca>::init(a0, a1, a2, a3, a4, a5); } }
    { fn call() { let _: e2d_pki::Name = <e2d_pki::Ca>::default_name(); } }
    { fn call(a0: &e2d_pki::Name, a1: e2d_pki::KeyType, a2: jiff::Timestamp) { let _: Result<e2d_pki::Ca, e2d_pki::CaError> = <e2d_pki::Ca>::create(a0, a1, a2); } }
    { fn call(a0: &[u8], a1: &[u8]) { let _: Result<e2d_pki::Ca, e2d_pki::CaError> = <e2d_pki::Ca>::from_pem(a0, a1); } }
    { fn call(a0: &e2d_pki::Ca) { let _: &e2d_pki::Certificate = <e2d_pki::Ca>::certificate(a0); } }
    { fn call(a0: &e2d_pki::Ca) { let _: String = <e2d_pki::Ca>::certificate_pem(a0); } }
    { fn call(a0: &e2d_pki::Ca, a1: &e2d_pki::leaf::Leaf, a2: jiff::Timestamp) { let _: Result<(String, zeroize::Zeroizing<String>), e2d_pki::CaError> = <e2d_pki::Ca>::issue_in_memory(a0, a1, a2); } }
    { fn call(a0: &e2d_pki::Ca) { let _: Result<zeroize::Zeroizing<String>, e2d_pki::KeyError> = <e2d_pki::Ca>::key_pem(a0); } }
    { fn call(a0: &e2d_pki::Ca, a1: &e2d_pki::leaf::Leaf, a2: &e2d_pki::PrivateKey, a3: e2d_pki::Validity) { let _: Result<e2d_pki::Certificate, e2d_pki::CaError> = <e2d_pki::Ca>::issue(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_pki::Ca, a1: &e2d_pki::leaf::Leaf, a2: jiff::Timestamp) { let _: Result<(String, zeroize::Zeroizing<String>), e2d_pki::CaError> = <e2d_pki::Ca>::lend(a0, a1, a2); } }
    { fn shape(value: &e2d_pki::CaError) {
        let _: *const e2d_pki::AuthorityError = value;
        match *value {
            e2d_pki::CaError::Key(ref f0) => { let _: *const e2d_pki::KeyError = f0; }
            e2d_pki::CaError::Pem(ref f0) => { let _: *const e2d_pki::PemError = f0; }
            e2d_pki::CaError::Certificate(ref f0) => { let _: *const e2d_pki::CertificateError = f0; }
            e2d_pki::CaError::Mismatch(ref f0) => { let _: *const String = f0; }
            e2d_pki::CaError::NotAnAuthority(ref f0) => { let _: *const String = f0; }
            e2d_pki::CaError::Subject(ref f0) => { let _: *const String = f0; }
            e2d_pki::CaError::Name(ref f0) => { let _: *const e2d_pki::NameError = f0; }
            e2d_pki::CaError::Clock(ref f0) => { let _: *const jiff::Timestamp = f0; }
            e2d_pki::CaError::Write { name: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const _ = f1; }
        }
    } }
    { fn traits() where e2d_pki::CaError: Send + Sync + Unpin + std::convert::From<e2d_pki::CertificateError> + std::convert::From<e2d_pki::KeyError> + std::convert::From<e2d_pki::NameError> + std::convert::From<e2d_pki::PemError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::CaFiles) {
        let _: *const e2d_pki::AuthorityFiles = value;
        match *value {
            e2d_pki::CaFiles { certificate: ref f0, key: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; }
        }
    } }
    { fn traits() where e2d_pki::CaFiles: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::Certificate) {
        match *value {
            e2d_pki::Certificate { version: ref f0, subject: ref f1, issuer: ref f2, hosts: ref f3, other_names: ref f4, key_usages: ref f5, extended_usages: ref f6, is_authority: ref f7, validity: ref f8, serial: ref f9, fingerprint_sha256: ref f10, key: ref f11, subject_key_id: ref f12, authority_key_id: ref f13, .. } => { let _: *const u32 = f0; let _: *const e2d_pki::Name = f1; let _: *const e2d_pki::Name = f2; let _: *const std::collections::BTreeSet<e2d_pki::Host> = f3; let _: *const usize = f4; let _: *const Vec<&'static str> = f5; let _: *const std::collections::BTreeSet<e2d_pki::ExtendedUsage> = f6; let _: *const bool = f7; let _: *const e2d_pki::Validity = f8; let _: *const String = f9; let _: *const String = f10; let _: *const String = f11; let _: *const Option<String> = f12; let _: *const Option<String> = f13; }
        }
    } }
    { fn traits() where e2d_pki::Certificate: Clone + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn call() { let _: Result<e2d_pki::Certificate, e2d_pki::CertificateError> = <e2d_pki::Certificate>::parse(any::<_>()); } }
    { fn call(a0: &e2d_pki::Certificate) { let _: &_ = <e2d_pki::Certificate>::der(a0); } }
    { fn call(a0: &e2d_pki::Certificate) { let _: &[u8] = <e2d_pki::Certificate>::public_key_info(a0); } }
    { fn call(a0: &e2d_pki::Certificate, a1: &e2d_pki::Certificate) { let _: bool = <e2d_pki::Certificate>::has_issuer(a0, a1); } }
    { fn call(a0: &e2d_pki::Certificate) { let _: bool = <e2d_pki::Certificate>::is_self_issued(a0); } }
    { fn call(a0: &e2d_pki::Certificate, a1: &e2d_pki::Certificate) { let _: bool = <e2d_pki::Certificate>::names_as_issuer(a0, a1); } }
    { fn shape(value: &e2d_pki::CertificateError) {
        match *value {
            e2d_pki::CertificateError => {}
        }
    } }
    { fn traits() where e2d_pki::CertificateError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_pki::Exposure) {
        match *value {
            e2d_pki::Exposure::Owner => {}
            e2d_pki::Exposure::Group => {}
            e2d_pki::Exposure::World => {}
        }
    } }
    { fn traits() where e2d_pki::Exposure: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: u32) { let _: e2d_pki::Exposure = <e2d_pki::Exposure>::from_mode(a0); } }
    { fn call(a0: u32) { let _: e2d_pki::Exposure = <e2d_pki::Exposure>::of(a0); } }
    { fn shape(value: &e2d_pki::ExtendedUsage) {
        match *value {
            e2d_pki::ExtendedUsage::ServerAuth => {}
            e2d_pki::ExtendedUsage::ClientAuth => {}
            e2d_pki::ExtendedUsage::Any => {}
            e2d_pki::ExtendedUsage::Other(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_pki::ExtendedUsage: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::Host) {
        match *value {
            e2d_pki::Host::Dns(ref f0) => { let _: *const String = f0; }
            e2d_pki::Host::Ip(ref f0) => { let _: *const std::net::IpAddr = f0; }
        }
    } }
    { fn traits() where e2d_pki::Host: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::fmt::Display + std::hash::Hash + std::str::FromStr {} }
    { fn call() { let _: [e2d_pki::Host; 3] = <e2d_pki::Host>::loopback(); } }
    { fn call(a0: &str) { let _: Result<std::collections::BTreeSet<e2d_pki::Host>, e2d_pki::HostError> = <e2d_pki::Host>::parse_list(a0); } }
    { fn call(a0: &str) { let _: Result<std::collections::BTreeSet<e2d_pki::Host>, e2d_pki::HostError> = <e2d_pki::Host>::list(a0); } }
    { fn shape(value: &e2d_pki::HostError) {
        match *value {
            e2d_pki::HostError::Invalid(ref f0) => { let _: *const String = f0; }
            e2d_pki::HostError::Port(ref f0) => { let _: *const String = f0; }
            e2d_pki::HostError::Unspecified(ref f0) => { let _: *const std::net::IpAddr = f0; }
        }
    } }
    { fn traits() where e2d_pki::HostError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::Identity) {
        match *value {
            e2d_pki::Identity { .. } => {}
        }
    } }
    { fn traits() where e2d_pki::Identity: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_pki::IdentityFiles, a1: jiff::Timestamp) { let _: Result<e2d_pki::Identity, e2d_pki::IdentityError> = <e2d_pki::Identity>::load(a0, a1); } }
    { fn call(a0: &e2d_pki::Identity, a1: e2d_pki::leaf::Usage, a2: std::net::IpAddr, a3: jiff::Timestamp) { let _: Result<(), _> = <e2d_pki::Identity>::verify_own_certificate(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_pki::Identity, a1: e2d_pki::leaf::Usage, a3: jiff::Timestamp) { let _: Result<(), _> = <e2d_pki::Identity>::verify_own_certificate_for(a0, a1, any::<&_>(), a3); } }
    { fn call(a0: &e2d_pki::Identity) { let _: &e2d_pki::Certificate = <e2d_pki::Identity>::certificate(a0); } }
    { fn call(a0: &e2d_pki::Identity) { let _: &[e2d_pki::Warning] = <e2d_pki::Identity>::warnings(a0); } }
    { fn call(a0: &e2d_pki::Identity, a1: e2d_pki::leaf::Usage, a2: std::net::IpAddr, a3: jiff::Timestamp) { let _: Result<(), _> = <e2d_pki::Identity>::is_accepted(a0, a1, a2, a3); } }
    { fn shape(value: &e2d_pki::IdentityError) {
        match *value {
            e2d_pki::IdentityError::Read(ref f0) => { let _: *const e2d_pki::ReadError = f0; }
            e2d_pki::IdentityError::Pem { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::PemError = f1; }
            e2d_pki::IdentityError::Certificate { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::CertificateError = f1; }
            e2d_pki::IdentityError::Version { path: ref f0, version: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const u32 = f1; }
            e2d_pki::IdentityError::Expired { path: ref f0, validity: ref f1, now: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::Validity = f1; let _: *const jiff::Timestamp = f2; }
            e2d_pki::IdentityError::NotYetValid { path: ref f0, validity: ref f1, now: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::Validity = f1; let _: *const jiff::Timestamp = f2; }
            e2d_pki::IdentityError::Key(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::IdentityError::Mismatch { certificate: ref f0, key: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; }
            e2d_pki::IdentityError::Exposed { path: ref f0, mode: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const u32 = f1; }
            e2d_pki::IdentityError::NotAnAuthority { path: ref f0, subject: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const String = f1; }
            e2d_pki::IdentityError::NoAuthority => {}
            e2d_pki::IdentityError::Tls { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const _ = f1; }
        }
    } }
    { fn traits() where e2d_pki::IdentityError: Send + Sync + Unpin + std::convert::From<e2d_pki::ReadError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_pki::IdentityError) { let _: Option<&camino::Utf8Path> = <e2d_pki::IdentityError>::path(a0); } }
    { fn shape(value: &e2d_pki::IdentityFiles) {
        match *value {
            e2d_pki::IdentityFiles { certificate: ref f0, key: ref f1, authorities: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; let _: *const Vec<camino::Utf8PathBuf> = f2; }
        }
    } }
    { fn traits() where e2d_pki::IdentityFiles: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::IfExists) {
        let _: *const e2d_pki::Existing = value;
        match *value {
            e2d_pki::IfExists::Keep => {}
            e2d_pki::IfExists::Replace => {}
        }
    } }
    { fn traits() where e2d_pki::IfExists: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_pki::InitOutcome) {
        let _: *const e2d_pki::Saved = value;
        match *value {
            e2d_pki::InitOutcome::Created => {}
            e2d_pki::InitOutcome::Completed => {}
            e2d_pki::InitOutcome::Replaced => {}
        }
    } }
    { fn traits() where e2d_pki::InitOutcome: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_pki::KeyError) {
        match *value {
            e2d_pki::KeyError::Pem(ref f0) => { let _: *const e2d_pki::PemError = f0; }
            e2d_pki::KeyError::Rejected(ref f0) => { let _: *const &'static str = f0; }
            e2d_pki::KeyError::Library => {}
        }
    } }
    { fn traits() where e2d_pki::KeyError: Send + Sync + Unpin + std::convert::From<e2d_pki::PemError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::KeyType) {
        match *value {
            e2d_pki::KeyType::Rsa2048 => {}
            e2d_pki::KeyType::EcdsaP256 => {}
        }
    } }
    { fn traits() where e2d_pki::KeyType: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_pki::LoadError) {
        match *value {
            e2d_pki::LoadError::Read(ref f0) => { let _: *const e2d_pki::ReadError = f0; }
            e2d_pki::LoadError::Exposed { path: ref f0, mode: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const u32 = f1; }
            e2d_pki::LoadError::Authority { certificate: ref f0, key: ref f1, source: ref f2 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; let _: *const e2d_pki::CaError = f2; }
        }
    } }
    { fn traits() where e2d_pki::LoadError: Send + Sync + Unpin + std::convert::From<e2d_pki::ReadError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { let _: usize = e2d_pki::MAX_ATTRIBUTE_LENGTH; }
    { let _: u64 = e2d_pki::MAX_FILE_BYTES; }
    { fn shape(value: &e2d_pki::Name) {
        match *value {
            e2d_pki::Name { .. } => {}
        }
    } }
    { fn traits() where e2d_pki::Name: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::default::Default + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &str) { let _: e2d_pki::Name = <e2d_pki::Name>::new(a0); } }
    { fn call(a0: e2d_pki::Name, a1: e2d_pki::Attribute, a2: &str) { let _: e2d_pki::Name = <e2d_pki::Name>::with(a0, a1, a2); } }
    { fn call(a0: &e2d_pki::Name, a1: &e2d_pki::Attribute) { let _: _ = <e2d_pki::Name>::values(a0, a1); } }
    { fn call(a0: &e2d_pki::Name) { let _: &str = <e2d_pki::Name>::common_name(a0); } }
    { fn call(a0: &e2d_pki::Name, a1: &e2d_pki::Attribute) { let _: _ = <e2d_pki::Name>::all(a0, a1); } }
    { fn shape(value: &e2d_pki::NameError) {
        match *value {
            e2d_pki::NameError::Value { attribute: ref f0, value: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
            e2d_pki::NameError::Country(ref f0) => { let _: *const String = f0; }
            e2d_pki::NameError::Twice(ref f0) => { let _: *const String = f0; }
            e2d_pki::NameError::Unknown(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_pki::NameError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::PemError) {
        match *value {
            e2d_pki::PemError::NotPem => {}
            e2d_pki::PemError::Damaged => {}
            e2d_pki::PemError::NoCertificate => {}
            e2d_pki::PemError::NoPrivateKey => {}
            e2d_pki::PemError::SeveralPrivateKeys => {}
            e2d_pki::PemError::Encrypted => {}
        }
    } }
    { fn traits() where e2d_pki::PemError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_pki::PrivateKey) {
        match *value {
            e2d_pki::PrivateKey { .. } => {}
        }
    } }
    { fn traits() where e2d_pki::PrivateKey: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: e2d_pki::KeyType) { let _: Result<e2d_pki::PrivateKey, e2d_pki::KeyError> = <e2d_pki::PrivateKey>::generate(a0); } }
    { fn call(a0: &[u8]) { let _: Result<e2d_pki::PrivateKey, e2d_pki::KeyError> = <e2d_pki::PrivateKey>::from_pem(a0); } }
    { fn call(a0: &e2d_pki::PrivateKey) { let _: Result<zeroize::Zeroizing<String>, e2d_pki::KeyError> = <e2d_pki::PrivateKey>::to_pem(a0); } }
    { fn call(a0: &e2d_pki::PrivateKey) { let _: String = <e2d_pki::PrivateKey>::describe(a0); } }
    { fn call(a0: &e2d_pki::PrivateKey) { let _: String = <e2d_pki::PrivateKey>::public_pem(a0); } }
    { fn call(a0: &e2d_pki::PrivateKey) { let _: Vec<u8> = <e2d_pki::PrivateKey>::public_key_info(a0); } }
    { fn shape(value: &e2d_pki::ReadError) {
        match *value {
            e2d_pki::ReadError::Missing(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::ReadError::NotAFile(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::ReadError::TooLarge(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::ReadError::Io { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_pki::ReadError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_pki::ReadError) { let _: &camino::Utf8Path = <e2d_pki::ReadError>::path(a0); } }
    { fn shape(value: &e2d_pki::Role) {
        match *value {
            e2d_pki::Role::None => {}
            e2d_pki::Role::Read => {}
            e2d_pki::Role::Operate => {}
        }
    } }
    { fn traits() where e2d_pki::Role: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::default::Default + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: e2d_pki::Role) { let _: Option<&'static str> = <e2d_pki::Role>::organization(a0); } }
    { fn call(a0: &e2d_pki::Name) { let _: e2d_pki::Role = <e2d_pki::Role>::of_name(a0); } }
    { fn call() { let _: e2d_pki::Role = <e2d_pki::Role>::of_peer(any::<&_>()); } }
    { fn call() { let _: e2d_pki::Role = <e2d_pki::Role>::of_verified(any::<&[_]>()); } }
    { fn shape(value: &e2d_pki::SaveError) {
        match *value {
            e2d_pki::SaveError::Exists(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::SaveError::KeyElsewhere { certificate: ref f0, key: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; }
            e2d_pki::SaveError::ExistingKey { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::KeyError = f1; }
            e2d_pki::SaveError::Read(ref f0) => { let _: *const e2d_pki::ReadError = f0; }
            e2d_pki::SaveError::Authority(ref f0) => { let _: *const e2d_pki::CaError = f0; }
            e2d_pki::SaveError::Write { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_pki::SaveError: Send + Sync + Unpin + std::convert::From<e2d_pki::CaError> + std::convert::From<e2d_pki::ReadError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { let _: jiff::SignedDuration = e2d_pki::THROWAWAY_LIFETIME; }
    { fn shape(value: &e2d_pki::Throwaway) {
        match *value {
            e2d_pki::Throwaway { authority: ref f0, certificate: ref f1, key: ref f2 } => { let _: *const String = f0; let _: *const String = f1; let _: *const zeroize::Zeroizing<String> = f2; }
        }
    } }
    { fn traits() where e2d_pki::Throwaway: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: jiff::Timestamp) { let _: Result<e2d_pki::Throwaway, e2d_pki::CaError> = <e2d_pki::Throwaway>::generate(a0); } }
    { fn call(a0: jiff::Timestamp) { let _: Result<e2d_pki::Throwaway, e2d_pki::CaError> = <e2d_pki::Throwaway>::make(a0); } }
    { fn shape(value: &e2d_pki::Validity) {
        match *value {
            e2d_pki::Validity { not_before: ref f0, not_after: ref f1 } => { let _: *const jiff::Timestamp = f0; let _: *const jiff::Timestamp = f1; }
        }
    } }
    { fn traits() where e2d_pki::Validity: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: jiff::Timestamp, a1: jiff::SignedDuration, a2: jiff::SignedDuration) { let _: Option<e2d_pki::Validity> = <e2d_pki::Validity>::from(a0, a1, a2); } }
    { fn call(a0: e2d_pki::Validity, a1: jiff::Timestamp) { let _: bool = <e2d_pki::Validity>::is_valid_at(a0, a1); } }
    { fn call(a0: e2d_pki::Validity) { let _: jiff::SignedDuration = <e2d_pki::Validity>::lifetime(a0); } }
    { fn call(a0: e2d_pki::Validity, a1: jiff::Timestamp) { let _: bool = <e2d_pki::Validity>::holds_at(a0, a1); } }
    { fn call(a0: e2d_pki::Validity) { let _: jiff::SignedDuration = <e2d_pki::Validity>::life(a0); } }
    { fn shape(value: &e2d_pki::Warning) {
        match *value {
            e2d_pki::Warning::GroupCanReachKey { path: ref f0, mode: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const u32 = f1; }
            e2d_pki::Warning::AuthorityNotValid { path: ref f0, validity: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::Validity = f1; }
            e2d_pki::Warning::Interrupted { path: ref f0 } => { let _: *const camino::Utf8PathBuf = f0; }
        }
    } }
    { fn traits() where e2d_pki::Warning: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { let _: &str = e2d_pki::cluster::AGGREGATOR_NAME; }
    { fn shape(value: &e2d_pki::cluster::ClusterCa) {
        let _: *const e2d_pki::cluster::Trust = value;
        match *value {
            e2d_pki::cluster::ClusterCa::Etcd => {}
            e2d_pki::cluster::ClusterCa::Kubernetes => {}
            e2d_pki::cluster::ClusterCa::Aggregation => {}
        }
    } }
    { fn traits() where e2d_pki::cluster::ClusterCa: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { let _: [e2d_pki::cluster::ClusterCa; 3] = <e2d_pki::cluster::ClusterCa>::ALL; }
    { fn call(a0: e2d_pki::cluster::ClusterCa) { let _: &'static str = <e2d_pki::cluster::ClusterCa>::stem(a0); } }
    { fn call(a0: e2d_pki::cluster::ClusterCa, a1: &camino::Utf8Path) { let _: e2d_pki::CaFiles = <e2d_pki::cluster::ClusterCa>::files(a0, a1); } }
    { fn call(a0: e2d_pki::cluster::ClusterCa, a1: &str, a2: &str) { let _: e2d_pki::Name = <e2d_pki::cluster::ClusterCa>::name(a0, a1, a2); } }
    { fn shape(value: &e2d_pki::cluster::Component) {
        let _: *const e2d_pki::cluster::Program = value;
        match *value {
            e2d_pki::cluster::Component::E2d => {}
            e2d_pki::cluster::Component::ApiServer => {}
            e2d_pki::cluster::Component::ControllerManager => {}
            e2d_pki::cluster::Component::Scheduler => {}
            e2d_pki::cluster::Component::Authenticator => {}
            e2d_pki::cluster::Component::Kubelet => {}
            e2d_pki::cluster::Component::Monitoring => {}
            e2d_pki::cluster::Component::Lifecycle => {}
            e2d_pki::cluster::Component::Dns => {}
        }
    } }
    { fn traits() where e2d_pki::cluster::Component: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d_pki::cluster::Component) { let _: &'static str = <e2d_pki::cluster::Component>::user(a0); } }
    { fn shape(value: &e2d_pki::cluster::Controller) {
        match *value {
            e2d_pki::cluster::Controller { node: ref f0, zone: ref f1, hosts: ref f2, endpoints: ref f3, service_address: ref f4, cluster_domain: ref f5, key_type: ref f6 } => { let _: *const String = f0; let _: *const String = f1; let _: *const std::collections::BTreeSet<e2d_pki::Host> = f2; let _: *const std::collections::BTreeSet<e2d_pki::Host> = f3; let _: *const std::net::IpAddr = f4; let _: *const String = f5; let _: *const e2d_pki::KeyType = f6; }
        }
    } }
    { fn traits() where e2d_pki::cluster::Controller: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_pki::cluster::Controller) { let _: Vec<e2d_pki::cluster::DesiredCertificate> = <e2d_pki::cluster::Controller>::leaves(a0); } }
    { fn shape(value: &e2d_pki::cluster::DesiredCertificate) {
        let _: *const e2d_pki::cluster::Wanted = value;
        match *value {
            e2d_pki::cluster::DesiredCertificate { issuer: ref f0, program: ref f1, leaf: ref f2 } => { let _: *const e2d_pki::cluster::ClusterCa = f0; let _: *const e2d_pki::cluster::Component = f1; let _: *const e2d_pki::leaf::Leaf = f2; }
        }
    } }
    { fn traits() where e2d_pki::cluster::DesiredCertificate: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { let _: &str = e2d_pki::cluster::KUBELET_CLIENT; }
    { let _: &str = e2d_pki::cluster::MASTERS_GROUP; }
    { let _: [&str; 2] = e2d_pki::cluster::SERVICE_ACCOUNT_KEY_FILES; }
    { fn call(a0: &str, a1: e2d_pki::KeyType) { let _: e2d_pki::leaf::Leaf = e2d_pki::cluster::administrator(a0, a1); } }
    { fn shape<'a>(value: &e2d_pki::cluster::secrets::ClusterIdentity<'a>) {
        let _: *const e2d_pki::cluster::secrets::Owner<'a> = value;
        match *value {
            e2d_pki::cluster::secrets::ClusterIdentity { cluster: ref f0, environment: ref f1, key_type: ref f2 } => { let _: *const &'a str = f0; let _: *const &'a str = f1; let _: *const e2d_pki::KeyType = f2; }
        }
    } }
    { let _: &str = e2d_pki::cluster::secrets::ENCRYPTION_KEYS; }
    { let _: &str = e2d_pki::cluster::secrets::GOSSIP_KEY; }
    { fn shape(value: &e2d_pki::cluster::secrets::SecretsError) {
        match *value {
            e2d_pki::cluster::secrets::SecretsError::Vault(ref f0) => { let _: *const e2d_pki::secret_store::SecretStoreError = f0; }
            e2d_pki::cluster::secrets::SecretsError::Key { name: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const e2d_pki::KeyError = f1; }
            e2d_pki::cluster::secrets::SecretsError::Authority { name: ref f0, source: ref f1 } => { let _: *const String = f0; let _: *const e2d_pki::CaError = f1; }
            e2d_pki::cluster::secrets::SecretsError::Lost(ref f0) => { let _: *const String = f0; }
            e2d_pki::cluster::secrets::SecretsError::Differs(ref f0) => { let _: *const String = f0; }
            e2d_pki::cluster::secrets::SecretsError::Strangers { key: ref f0, certificate: ref f1 } => { let _: *const String = f0; let _: *const String = f1; }
            e2d_pki::cluster::secrets::SecretsError::Missing(ref f0) => { let _: *const String = f0; }
            e2d_pki::cluster::secrets::SecretsError::Gone(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_pki::cluster::secrets::SecretsError: Send + Sync + Unpin + std::convert::From<e2d_pki::secret_store::SecretStoreError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { async fn call(a0: &(dyn e2d_pki::secret_store::SecretStore), a1: &std::collections::BTreeMap<String, zeroize::Zeroizing<String>>) { let _: Result<(), e2d_pki::cluster::secrets::SecretsError> = e2d_pki::cluster::secrets::check_ca_pairs(a0, a1).await; } }
    { async fn call(a0: &(dyn e2d_pki::secret_store::SecretStore), a1: &(dyn e2d_pki::secret_store::SecretStore), a2: bool) { let _: Result<Vec<(String, bool)>, e2d_pki::cluster::secrets::SecretsError> = e2d_pki::cluster::secrets::copy(a0, a1, a2).await; } }
    { async fn call(a0: &(dyn e2d_pki::secret_store::SecretStore), a1: e2d_pki::cluster::secrets::ClusterIdentity<'_>, a2: jiff::Timestamp) { let _: Result<Vec<String>, e2d_pki::cluster::secrets::SecretsError> = e2d_pki::cluster::secrets::create_missing(a0, a1, a2).await; } }
    { fn call() { let _: _ = e2d_pki::cluster::secrets::names(); } }
    { fn call(a0: &str) { let _: Result<Vec<(&str, &str)>, usize> = e2d_pki::cluster::secrets::parse_encryption_keys(a0); } }
    { fn call() { let _: Result<_, _> = e2d_pki::foreign::client(any::<Vec<_>>()); } }
    { fn call() { let _: Result<_, _> = e2d_pki::foreign::client_with_certificate(any::<Vec<_>>(), any::<Vec<_>>(), any::<_>()); } }
    { fn call(a1: &str) { let _: bool = e2d_pki::foreign::is_ca_for_host(any::<&_>(), a1); } }
    { fn shape(value: &e2d_pki::gossip::GossipSecret) {
        let _: *const e2d_pki::GossipSecret = value;
        match *value {
            e2d_pki::gossip::GossipSecret { .. } => {}
        }
    } }
    { fn traits() where e2d_pki::gossip::GossipSecret: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_pki::gossip::SecretSource) { let _: Result<e2d_pki::gossip::GossipSecret, e2d_pki::gossip::SecretError> = <e2d_pki::gossip::GossipSecret>::load(a0); } }
    { fn call(a0: &[u8]) { let _: Result<e2d_pki::gossip::GossipSecret, e2d_pki::KeyError> = <e2d_pki::gossip::GossipSecret>::from_ca_key(a0); } }
    { fn call(a0: &[u8]) { let _: Result<e2d_pki::gossip::GossipSecret, e2d_pki::gossip::KeyMaterialError> = <e2d_pki::gossip::GossipSecret>::from_key_file(a0); } }
    { fn call(a0: &e2d_pki::gossip::GossipSecret) { let _: &[u8; 32] = <e2d_pki::gossip::GossipSecret>::expose(a0); } }
    { fn call(a0: &[u8]) { let _: Result<e2d_pki::gossip::GossipSecret, e2d_pki::KeyError> = <e2d_pki::gossip::GossipSecret>::of_authority_key(a0); } }
    { fn call(a0: &[u8]) { let _: Result<e2d_pki::gossip::GossipSecret, e2d_pki::gossip::KeyMaterialError> = <e2d_pki::gossip::GossipSecret>::of_key_file(a0); } }
    { fn shape(value: &e2d_pki::gossip::GossipSecrets) {
        let _: *const e2d_pki::GossipSecrets = value;
        match *value {
            e2d_pki::gossip::GossipSecrets { current: ref f0, former: ref f1 } => { let _: *const e2d_pki::gossip::GossipSecret = f0; let _: *const Option<e2d_pki::gossip::GossipSecret> = f1; }
        }
    } }
    { fn traits() where e2d_pki::gossip::GossipSecrets: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_pki::gossip::SecretSource, a1: Option<&e2d_pki::gossip::SecretSource>) { let _: Result<e2d_pki::gossip::GossipSecrets, e2d_pki::gossip::SecretError> = <e2d_pki::gossip::GossipSecrets>::load(a0, a1); } }
    { fn shape(value: &e2d_pki::gossip::KeyMaterialError) {
        let _: *const e2d_pki::gossip::MaterialError = value;
        match *value {
            e2d_pki::gossip::KeyMaterialError::TooLarge => {}
            e2d_pki::gossip::KeyMaterialError::NotEncoded => {}
            e2d_pki::gossip::KeyMaterialError::TooShort(ref f0) => { let _: *const usize = f0; }
            e2d_pki::gossip::KeyMaterialError::NotRandom(ref f0) => { let _: *const usize = f0; }
            e2d_pki::gossip::KeyMaterialError::Pem => {}
        }
    } }
    { fn traits() where e2d_pki::gossip::KeyMaterialError: Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { let _: usize = e2d_pki::gossip::MAX_KEY_FILE_BYTES; }
    { let _: usize = e2d_pki::gossip::MIN_DISTINCT_BYTES; }
    { let _: usize = e2d_pki::gossip::MIN_KEY_BYTES; }
    { let _: usize = e2d_pki::gossip::MIN_PASSPHRASE_CHARS; }
    { let _: usize = e2d_pki::gossip::SECRET_BYTES; }
    { fn shape(value: &e2d_pki::gossip::SecretError) {
        match *value {
            e2d_pki::gossip::SecretError::Read(ref f0) => { let _: *const e2d_pki::ReadError = f0; }
            e2d_pki::gossip::SecretError::Exposed { path: ref f0, mode: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const u32 = f1; }
            e2d_pki::gossip::SecretError::Key { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::KeyError = f1; }
            e2d_pki::gossip::SecretError::Material { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::gossip::KeyMaterialError = f1; }
            e2d_pki::gossip::SecretError::NoPassphrase(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::gossip::SecretError::Same(ref f0, ref f1) => { let _: *const camino::Utf8PathBuf = f0; let _: *const camino::Utf8PathBuf = f1; }
        }
    } }
    { fn traits() where e2d_pki::gossip::SecretError: Send + Sync + Unpin + std::convert::From<e2d_pki::ReadError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::gossip::SecretSource) {
        let _: *const e2d_pki::SecretSource = value;
        match *value {
            e2d_pki::gossip::SecretSource::AuthorityKey(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::gossip::SecretSource::KeyFile(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
        }
    } }
    { fn traits() where e2d_pki::gossip::SecretSource: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_pki::gossip::SecretSource) { let _: &camino::Utf8Path = <e2d_pki::gossip::SecretSource>::path(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: Result<zeroize::Zeroizing<Vec<u8>>, e2d_pki::gossip::SecretError> = e2d_pki::gossip::load_ca_key_der(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: Result<zeroize::Zeroizing<Vec<u8>>, e2d_pki::gossip::SecretError> = e2d_pki::gossip::load_key_material(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: Result<_, e2d_pki::gossip::SecretError> = e2d_pki::gossip::load_passphrase(a0); } }
    { fn shape(value: &e2d_pki::inspect::CertificateReport) {
        match *value {
            e2d_pki::inspect::CertificateReport { certificate: ref f0, private_key: ref f1, verdict: ref f2 } => { let _: *const e2d_pki::Certificate = f0; let _: *const e2d_pki::inspect::PrivateKeyFile = f1; let _: *const e2d_pki::inspect::Verdict = f2; }
        }
    } }
    { fn traits() where e2d_pki::inspect::CertificateReport: Clone + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::inspect::Content) {
        match *value {
            e2d_pki::inspect::Content::Certificates { certificates: ref f0 } => { let _: *const Vec<e2d_pki::inspect::CertificateReport> = f0; }
            e2d_pki::inspect::Content::PrivateKey { certificates: ref f0 } => { let _: *const Vec<camino::Utf8PathBuf> = f0; }
            e2d_pki::inspect::Content::UnusableKey { why: ref f0 } => { let _: *const String = f0; }
            e2d_pki::inspect::Content::Unknown { why: ref f0 } => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_pki::inspect::Content: Clone + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::inspect::FileReport) {
        match *value {
            e2d_pki::inspect::FileReport { path: ref f0, mode: ref f1, content: ref f2, exposure: ref f3 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const Option<u32> = f1; let _: *const e2d_pki::inspect::Content = f2; let _: *const Option<e2d_pki::Exposure> = f3; }
        }
    } }
    { fn traits() where e2d_pki::inspect::FileReport: Clone + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::inspect::Inspection) {
        match *value {
            e2d_pki::inspect::Inspection { files: ref f0 } => { let _: *const Vec<e2d_pki::inspect::FileReport> = f0; }
        }
    } }
    { fn traits() where e2d_pki::inspect::Inspection: Clone + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { let _: u32 = e2d_pki::inspect::JSON_FORMAT_VERSION; }
    { fn shape(value: &e2d_pki::inspect::PrivateKeyFile) {
        match *value {
            e2d_pki::inspect::PrivateKeyFile::Found(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::inspect::PrivateKeyFile::Another(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::inspect::PrivateKeyFile::Absent => {}
        }
    } }
    { fn traits() where e2d_pki::inspect::PrivateKeyFile: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::inspect::Problem) {
        match *value {
            e2d_pki::inspect::Problem { path: ref f0, what: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const String = f1; }
        }
    } }
    { fn traits() where e2d_pki::inspect::Problem: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::inspect::Verdict) {
        match *value {
            e2d_pki::inspect::Verdict::Authority => {}
            e2d_pki::inspect::Verdict::Trusted(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::inspect::Verdict::AuthorityAbsent => {}
            e2d_pki::inspect::Verdict::Expired => {}
            e2d_pki::inspect::Verdict::NotYetValid => {}
            e2d_pki::inspect::Verdict::AuthorityNotValid(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
            e2d_pki::inspect::Verdict::Refused(ref f0) => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_pki::inspect::Verdict: Clone + Eq + PartialEq + Send + Sync + Unpin + serde::Serialize + std::fmt::Debug {} }
    { fn call(a0: &e2d_pki::inspect::Inspection, a1: jiff::Timestamp) { let _: String = e2d_pki::inspect::blocks(a0, a1); } }
    { fn call(a0: &[camino::Utf8PathBuf], a1: jiff::Timestamp) { let _: e2d_pki::inspect::Inspection = e2d_pki::inspect::inspect(a0, a1); } }
    { fn call(a0: &e2d_pki::inspect::Inspection) { let _: String = e2d_pki::inspect::json(a0); } }
    { fn call(a0: &e2d_pki::inspect::Inspection, a1: &std::collections::BTreeSet<e2d_pki::Host>, a2: jiff::Timestamp) { let _: Vec<e2d_pki::inspect::Problem> = e2d_pki::inspect::problems(a0, a1, a2); } }
    { fn call(a0: &e2d_pki::inspect::Inspection, a1: jiff::Timestamp) { let _: String = e2d_pki::inspect::table(a0, a1); } }
    { fn shape(value: &e2d_pki::issue::Action) {
        match *value {
            e2d_pki::issue::Action::Issue { leaf: ref f0, validity: ref f1, because: ref f2 } => { let _: *const Box<e2d_pki::leaf::Leaf> = f0; let _: *const e2d_pki::Validity = f1; let _: *const e2d_pki::issue::Reason = f2; }
            e2d_pki::issue::Action::Finish { stem: ref f0 } => { let _: *const String = f0; }
        }
    } }
    { fn traits() where e2d_pki::issue::Action: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::issue::ApplyError) {
        match *value {
            e2d_pki::issue::ApplyError::Key(ref f0) => { let _: *const e2d_pki::KeyError = f0; }
            e2d_pki::issue::ApplyError::Authority(ref f0) => { let _: *const e2d_pki::CaError = f0; }
            e2d_pki::issue::ApplyError::Write { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_pki::issue::ApplyError: Send + Sync + Unpin + std::convert::From<e2d_pki::CaError> + std::convert::From<e2d_pki::KeyError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::issue::ExistingPair) {
        let _: *const e2d_pki::issue::FoundPair = value;
        match *value {
            e2d_pki::issue::ExistingPair { certificate: ref f0, is_ours: ref f1, exposure: ref f2 } => { let _: *const e2d_pki::Certificate = f0; let _: *const bool = f1; let _: *const e2d_pki::Exposure = f2; }
        }
    } }
    { fn traits() where e2d_pki::issue::ExistingPair: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::issue::IssueError) {
        match *value {
            e2d_pki::issue::IssueError::Folder { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
            e2d_pki::issue::IssueError::Apply { action: ref f0, source: ref f1 } => { let _: *const Box<e2d_pki::issue::Action> = f0; let _: *const e2d_pki::issue::ApplyError = f1; }
        }
    } }
    { fn traits() where e2d_pki::issue::IssueError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::issue::LeafState) {
        let _: *const e2d_pki::issue::Found = value;
        match *value {
            e2d_pki::issue::LeafState::Missing { file: ref f0 } => { let _: *const String = f0; }
            e2d_pki::issue::LeafState::Hidden { why: ref f0 } => { let _: *const String = f0; }
            e2d_pki::issue::LeafState::Damaged { why: ref f0 } => { let _: *const String = f0; }
            e2d_pki::issue::LeafState::Interrupted => {}
            e2d_pki::issue::LeafState::Pair(ref f0) => { let _: *const Box<e2d_pki::issue::ExistingPair> = f0; }
        }
    } }
    { fn traits() where e2d_pki::issue::LeafState: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::issue::Outcome) {
        match *value {
            e2d_pki::issue::Outcome { done: ref f0, plan: ref f1 } => { let _: *const Vec<e2d_pki::issue::Action> = f0; let _: *const e2d_pki::issue::Plan = f1; }
        }
    } }
    { fn traits() where e2d_pki::issue::Outcome: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::issue::Plan) {
        match *value {
            e2d_pki::issue::Plan { actions: ref f0, wake_at: ref f1, report: ref f2 } => { let _: *const Vec<e2d_pki::issue::Action> = f0; let _: *const Option<jiff::Timestamp> = f1; let _: *const Vec<(String, e2d_pki::issue::Verdict)> = f2; }
        }
    } }
    { fn traits() where e2d_pki::issue::Plan: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::issue::Reason) {
        match *value {
            e2d_pki::issue::Reason::Missing(ref f0) => { let _: *const String = f0; }
            e2d_pki::issue::Reason::Damaged(ref f0) => { let _: *const String = f0; }
            e2d_pki::issue::Reason::OtherIssuer(ref f0) => { let _: *const String = f0; }
            e2d_pki::issue::Reason::Differs(ref f0) => { let _: *const e2d_pki::leaf::Difference = f0; }
            e2d_pki::issue::Reason::Exposed => {}
            e2d_pki::issue::Reason::NotYetValid(ref f0) => { let _: *const jiff::Timestamp = f0; }
            e2d_pki::issue::Reason::Expired(ref f0) => { let _: *const jiff::Timestamp = f0; }
            e2d_pki::issue::Reason::Due(ref f0) => { let _: *const jiff::Timestamp = f0; }
        }
    } }
    { fn traits() where e2d_pki::issue::Reason: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::issue::Verdict) {
        match *value {
            e2d_pki::issue::Verdict::Good { due: ref f0 } => { let _: *const jiff::Timestamp = f0; }
            e2d_pki::issue::Verdict::AuthorityEnds(ref f0) => { let _: *const jiff::Timestamp = f0; }
            e2d_pki::issue::Verdict::Issue(ref f0) => { let _: *const e2d_pki::issue::Reason = f0; }
            e2d_pki::issue::Verdict::Finish => {}
            e2d_pki::issue::Verdict::Unknown(ref f0) => { let _: *const String = f0; }
            e2d_pki::issue::Verdict::AuthorityInvalid(ref f0) => { let _: *const e2d_pki::Validity = f0; }
        }
    } }
    { fn traits() where e2d_pki::issue::Verdict: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &camino::Utf8Path, a1: &e2d_pki::issue::Action, a2: &e2d_pki::Ca, a3: Option<e2d_support::durable::Owner>) { let _: Result<(), e2d_pki::issue::ApplyError> = e2d_pki::issue::apply(a0, a1, a2, a3); } }
    { fn call(a0: &e2d_pki::leaf::Leaf, a1: &(String, zeroize::Zeroizing<String>), a2: e2d_pki::Exposure, a3: &e2d_pki::Certificate, a4: jiff::Timestamp) { let _: bool = e2d_pki::issue::is_up_to_date(a0, a1, a2, a3, a4); } }
    { fn call(a0: &camino::Utf8Path, a1: &[e2d_pki::leaf::Leaf], a2: &e2d_pki::Certificate) { let _: std::collections::BTreeMap<String, e2d_pki::issue::LeafState> = e2d_pki::issue::observe(a0, a1, a2); } }
    { fn call(a0: &[e2d_pki::leaf::Leaf], a1: &std::collections::BTreeMap<String, e2d_pki::issue::LeafState>, a2: &e2d_pki::Certificate, a3: jiff::Timestamp) { let _: e2d_pki::issue::Plan = e2d_pki::issue::plan(a0, a1, a2, a3); } }
    { fn call(a0: &camino::Utf8Path, a1: &[e2d_pki::leaf::Leaf], a2: &e2d_pki::Ca, a3: Option<e2d_support::durable::Owner>, a4: jiff::Timestamp) { let _: Result<e2d_pki::issue::Outcome, e2d_pki::issue::IssueError> = e2d_pki::issue::run(a0, a1, a2, a3, a4); } }
    { fn shape<'a>(value: &e2d_pki::kubeconfig::CaBundle<'a>) {
        let _: *const e2d_pki::kubeconfig::Authority<'a> = value;
        match *value {
            e2d_pki::kubeconfig::CaBundle::File(ref f0) => { let _: *const &'a camino::Utf8Path = f0; }
            e2d_pki::kubeconfig::CaBundle::Inline(ref f0) => { let _: *const &'a str = f0; }
        }
    } }
    { fn shape<'a>(value: &e2d_pki::kubeconfig::Credential<'a>) {
        match *value {
            e2d_pki::kubeconfig::Credential::Files { certificate: ref f0, key: ref f1 } => { let _: *const &'a camino::Utf8Path = f0; let _: *const &'a camino::Utf8Path = f1; }
            e2d_pki::kubeconfig::Credential::Inline { certificate: ref f0, key: ref f1 } => { let _: *const &'a str = f0; let _: *const &'a str = f1; }
            e2d_pki::kubeconfig::Credential::AwsIam { role: ref f0, profile: ref f1 } => { let _: *const Option<&'a str> = f0; let _: *const Option<&'a str> = f1; }
        }
    } }
    { fn shape<'a>(value: &e2d_pki::kubeconfig::Kubeconfig<'a>) {
        match *value {
            e2d_pki::kubeconfig::Kubeconfig { cluster: ref f0, server: ref f1, authority: ref f2, user: ref f3, credential: ref f4 } => { let _: *const &'a str = f0; let _: *const &'a str = f1; let _: *const e2d_pki::kubeconfig::CaBundle<'a> = f2; let _: *const &'a str = f3; let _: *const e2d_pki::kubeconfig::Credential<'a> = f4; }
        }
    } }
    { fn call(a0: &e2d_pki::kubeconfig::Kubeconfig<'_>) { let _: zeroize::Zeroizing<String> = <e2d_pki::kubeconfig::Kubeconfig<'_>>::to_yaml(a0); } }
    { fn call(a1: &str) { let _: Option<(String, zeroize::Zeroizing<String>)> = e2d_pki::kubeconfig::inline_credential(any::<&_>(), a1); } }
    { let _: jiff::SignedDuration = e2d_pki::leaf::BACKDATED; }
    { fn shape(value: &e2d_pki::leaf::Difference) {
        match *value {
            e2d_pki::leaf::Difference::Version => {}
            e2d_pki::leaf::Difference::Subject => {}
            e2d_pki::leaf::Difference::Usage => {}
            e2d_pki::leaf::Difference::Hosts => {}
        }
    } }
    { fn traits() where e2d_pki::leaf::Difference: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { let _: jiff::SignedDuration = e2d_pki::leaf::LEAF_LIFETIME; }
    { fn shape(value: &e2d_pki::leaf::Leaf) {
        let _: *const e2d_pki::Leaf = value;
        match *value {
            e2d_pki::leaf::Leaf { stem: ref f0, subject: ref f1, usage: ref f2, hosts: ref f3, key_type: ref f4, life: ref f5, renew_in_last: ref f6, keeps_key: ref f7 } => { let _: *const String = f0; let _: *const e2d_pki::Name = f1; let _: *const e2d_pki::leaf::Usage = f2; let _: *const std::collections::BTreeSet<e2d_pki::Host> = f3; let _: *const e2d_pki::KeyType = f4; let _: *const jiff::SignedDuration = f5; let _: *const u32 = f6; let _: *const bool = f7; }
        }
    } }
    { fn traits() where e2d_pki::leaf::Leaf: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &str, a1: e2d_pki::Name, a2: e2d_pki::leaf::Usage) { let _: e2d_pki::leaf::Leaf = <e2d_pki::leaf::Leaf>::new(a0, a1, a2); } }
    { fn call(a0: e2d_pki::leaf::Leaf, a1: &std::collections::BTreeSet<e2d_pki::Host>) { let _: e2d_pki::leaf::Leaf = <e2d_pki::leaf::Leaf>::with_hosts(a0, a1); } }
    { fn call(a0: &str, a1: &e2d_pki::Certificate) { let _: Option<e2d_pki::leaf::Leaf> = <e2d_pki::leaf::Leaf>::from_certificate(a0, a1); } }
    { fn call(a0: e2d_pki::leaf::Leaf, a1: e2d_pki::KeyType) { let _: e2d_pki::leaf::Leaf = <e2d_pki::leaf::Leaf>::with_key_type(a0, a1); } }
    { fn call(a0: e2d_pki::leaf::Leaf, a1: &std::collections::BTreeSet<e2d_pki::Host>) { let _: e2d_pki::leaf::Leaf = <e2d_pki::leaf::Leaf>::serving(a0, a1); } }
    { fn call(a0: &str, a1: &e2d_pki::Certificate) { let _: Option<e2d_pki::leaf::Leaf> = <e2d_pki::leaf::Leaf>::like(a0, a1); } }
    { fn call(a0: e2d_pki::leaf::Leaf, a1: e2d_pki::KeyType) { let _: e2d_pki::leaf::Leaf = <e2d_pki::leaf::Leaf>::with_key(a0, a1); } }
    { fn shape(value: &e2d_pki::leaf::Usage) {
        let _: *const e2d_pki::Usage = value;
        match *value {
            e2d_pki::leaf::Usage::Server => {}
            e2d_pki::leaf::Usage::Client => {}
            e2d_pki::leaf::Usage::ServerAndClient => {}
        }
    } }
    { fn traits() where e2d_pki::leaf::Usage: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d_pki::leaf::Usage) { let _: std::collections::BTreeSet<e2d_pki::ExtendedUsage> = <e2d_pki::leaf::Usage>::extended(a0); } }
    { fn call(a0: &std::collections::BTreeSet<e2d_pki::Host>, a1: e2d_pki::KeyType, a2: e2d_pki::Role) { let _: Vec<e2d_pki::leaf::Leaf> = e2d_pki::leaf::etcd(a0, a1, a2); } }
    { fn shape(value: &e2d_pki::renew::Inventory) {
        let _: *const e2d_pki::renew::Found = value;
        match *value {
            e2d_pki::renew::Inventory { issuers: ref f0, leaves: ref f1, unusable: ref f2, unseen: ref f3 } => { let _: *const Vec<e2d_pki::renew::Issuer> = f0; let _: *const Vec<camino::Utf8PathBuf> = f1; let _: *const Vec<e2d_pki::LoadError> = f2; let _: *const Vec<(camino::Utf8PathBuf, String)> = f3; }
        }
    } }
    { fn traits() where e2d_pki::renew::Inventory: Send + Sync + Unpin + std::default::Default + std::fmt::Debug {} }
    { fn shape(value: &e2d_pki::renew::Issuer) {
        match *value {
            e2d_pki::renew::Issuer { .. } => {}
        }
    } }
    { fn traits() where e2d_pki::renew::Issuer: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &e2d_pki::CaFiles) { let _: Result<e2d_pki::renew::Issuer, e2d_pki::LoadError> = <e2d_pki::renew::Issuer>::load(a0); } }
    { fn shape(value: &e2d_pki::renew::RenewalResult) {
        let _: *const e2d_pki::renew::State = value;
        match *value {
            e2d_pki::renew::RenewalResult::Seen(ref f0) => { let _: *const e2d_pki::issue::Outcome = f0; }
            e2d_pki::renew::RenewalResult::Left { why: ref f0, is_due: ref f1 } => { let _: *const String = f0; let _: *const bool = f1; }
            e2d_pki::renew::RenewalResult::Failed(ref f0) => { let _: *const e2d_pki::issue::IssueError = f0; }
        }
    } }
    { fn traits() where e2d_pki::renew::RenewalResult: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &[camino::Utf8PathBuf]) { let _: e2d_pki::renew::Inventory = e2d_pki::renew::find(a0); } }
    { fn call(a0: &[camino::Utf8PathBuf], a1: &[e2d_pki::renew::Issuer], a2: jiff::Timestamp) { let _: Vec<(camino::Utf8PathBuf, e2d_pki::renew::RenewalResult)> = e2d_pki::renew::run(a0, a1, a2); } }
    { fn call(a0: &[(camino::Utf8PathBuf, e2d_pki::renew::RenewalResult)]) { let _: Option<jiff::Timestamp> = e2d_pki::renew::wake_at(a0); } }
    { fn shape(value: &e2d_pki::rotate::RotateError) {
        match *value {
            e2d_pki::rotate::RotateError::OutOfOrder(ref f0) => { let _: *const &'static str = f0; }
            e2d_pki::rotate::RotateError::Load(ref f0) => { let _: *const e2d_pki::LoadError = f0; }
            e2d_pki::rotate::RotateError::Save(ref f0) => { let _: *const e2d_pki::SaveError = f0; }
            e2d_pki::rotate::RotateError::Read(ref f0) => { let _: *const e2d_pki::ReadError = f0; }
            e2d_pki::rotate::RotateError::Pem { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::PemError = f1; }
            e2d_pki::rotate::RotateError::Certificate { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const e2d_pki::CertificateError = f1; }
            e2d_pki::rotate::RotateError::Write { path: ref f0, source: ref f1 } => { let _: *const camino::Utf8PathBuf = f0; let _: *const std::io::Error = f1; }
        }
    } }
    { fn traits() where e2d_pki::rotate::RotateError: Send + Sync + Unpin + std::convert::From<e2d_pki::LoadError> + std::convert::From<e2d_pki::ReadError> + std::convert::From<e2d_pki::SaveError> + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::rotate::Step) {
        match *value {
            e2d_pki::rotate::Step::Trust => {}
            e2d_pki::rotate::Step::Issue => {}
            e2d_pki::rotate::Step::Drop => {}
        }
    } }
    { fn traits() where e2d_pki::rotate::Step: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &e2d_pki::CaFiles, a1: e2d_pki::rotate::Step, a2: e2d_pki::KeyType, a3: jiff::Timestamp) { let _: Result<bool, e2d_pki::rotate::RotateError> = e2d_pki::rotate::step(a0, a1, a2, a3); } }
    { fn shape<'a, T>(value: &e2d_pki::secret_store::BoxFuture<'a, T>) {
        let _: *const e2d_pki::vault::BoxFuture<'a, T> = value;
        let _: *const std::pin::Pin<Box<(dyn std::future::Future<Output = T> + Send + 'a)>> = value;
    } }
    { fn shape(value: &e2d_pki::secret_store::DirectorySecretStore) {
        let _: *const e2d_pki::vault::DirectorySecretStore = value;
        let _: *const e2d_pki::vault::Folder = value;
        match *value {
            e2d_pki::secret_store::DirectorySecretStore(ref f0) => { let _: *const camino::Utf8PathBuf = f0; }
        }
    } }
    { fn traits() where e2d_pki::secret_store::DirectorySecretStore: Clone + Send + Sync + Unpin + e2d_pki::secret_store::SecretStore + std::fmt::Debug {} }
    { struct Caller<Any>(Any); impl<Any> e2d_pki::secret_store::SecretStore for Caller<Any> where Self: Send + Sync {
        fn read<'a>(self: &'a Self, a1: &'a str) -> e2d_pki::secret_store::BoxFuture<'a, Result<Option<zeroize::Zeroizing<Vec<u8>>>, e2d_pki::secret_store::SecretStoreError>> { any() }
        fn create<'a>(self: &'a Self, a1: &'a str, a2: &'a [u8], a3: bool) -> e2d_pki::secret_store::BoxFuture<'a, Result<bool, e2d_pki::secret_store::SecretStoreError>> { any() }
        fn replace<'a>(self: &'a Self, a1: &'a str, a2: &'a [u8], a3: bool) -> e2d_pki::secret_store::BoxFuture<'a, Result<(), e2d_pki::secret_store::SecretStoreError>> { any() }
    } }
    { fn shape(value: &e2d_pki::secret_store::SecretStoreError) {
        let _: *const e2d_pki::vault::SecretStoreError = value;
        let _: *const e2d_pki::vault::VaultError = value;
        match *value {
            e2d_pki::secret_store::SecretStoreError { name: ref f0, writing: ref f1, source: ref f2 } => { let _: *const String = f0; let _: *const bool = f1; let _: *const Box<(dyn std::error::Error + Send + Sync)> = f2; }
        }
    } }
    { fn traits() where e2d_pki::secret_store::SecretStoreError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_pki::tls::LiveIdentity) {
        let _: *const e2d_pki::tls::Live = value;
        match *value {
            e2d_pki::tls::LiveIdentity { .. } => {}
        }
    } }
    { fn traits() where e2d_pki::tls::LiveIdentity: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: e2d_pki::Identity) { let _: std::sync::Arc<e2d_pki::tls::LiveIdentity> = <e2d_pki::tls::LiveIdentity>::new(a0); } }
    { fn call(a0: &e2d_pki::tls::LiveIdentity) { let _: std::sync::Arc<e2d_pki::Identity> = <e2d_pki::tls::LiveIdentity>::current(a0); } }
    { fn call(a0: &e2d_pki::tls::LiveIdentity, a1: e2d_pki::Identity) { let _: std::sync::Arc<e2d_pki::Identity> = <e2d_pki::tls::LiveIdentity>::replace(a0, a1); } }
    { fn call(a0: &e2d_pki::tls::LiveIdentity, a1: &e2d_pki::IdentityFiles, a2: jiff::Timestamp) { let _: Result<std::sync::Arc<e2d_pki::Identity>, e2d_pki::IdentityError> = <e2d_pki::tls::LiveIdentity>::reload(a0, a1, a2); } }
    { fn call(a0: &std::sync::Arc<e2d_pki::tls::LiveIdentity>) { let _: Result<_, _> = e2d_pki::tls::client_config(a0, any::<std::sync::Arc<_>>()); } }
    { fn call(a0: &std::sync::Arc<e2d_pki::tls::LiveIdentity>) { let _: Result<_, _> = e2d_pki::tls::server_config(a0, any::<std::sync::Arc<_>>()); } }
    { fn shape(value: &e2d_support::code::Code) {
        match *value {
            e2d_support::code::Code::DeltaSkipped => {}
            e2d_support::code::Code::DataQuarantined => {}
            e2d_support::code::Code::PartialUploadLeft => {}
            e2d_support::code::Code::EtcdPidFileError => {}
            e2d_support::code::Code::EtcdStopTimeout => {}
            e2d_support::code::Code::GossipDuplicateNode => {}
            e2d_support::code::Code::GossipRequestRejected => {}
            e2d_support::code::Code::GossipAcceptFailed => {}
            e2d_support::code::Code::ProxyUrlInvalid => {}
            e2d_support::code::Code::AwsSettingInvalid => {}
        }
    } }
    { fn traits() where e2d_support::code::Code: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn shape(value: &e2d_support::durable::Owner) {
        let _: *const e2d_pki::Owner = value;
        match *value {
            e2d_support::durable::Owner { uid: ref f0, gid: ref f1 } => { let _: *const u32 = f0; let _: *const u32 = f1; }
        }
    } }
    { fn traits() where e2d_support::durable::Owner: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &camino::Utf8Path, a1: &[u8], a2: u32, a3: Option<e2d_support::durable::Owner>) { let _: std::io::Result<()> = e2d_support::durable::create(a0, a1, a2, a3); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<std::fs::File> = e2d_support::durable::lock(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: &camino::Utf8Path = e2d_support::durable::parent_dir(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<()> = e2d_support::durable::private_dir(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<()> = e2d_support::durable::remove(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<()> = e2d_support::durable::remove_tree(a0); } }
    { fn call(a0: &camino::Utf8Path, a1: &camino::Utf8Path) { let _: std::io::Result<()> = e2d_support::durable::rename(a0, a1); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<()> = e2d_support::durable::sync_dir(a0); } }
    { fn call(a0: &camino::Utf8Path) { let _: std::io::Result<()> = e2d_support::durable::sync_tree(a0); } }
    { fn call(a0: &camino::Utf8Path, a1: &[u8], a2: u32, a3: Option<e2d_support::durable::Owner>) { let _: std::io::Result<()> = e2d_support::durable::write(a0, a1, a2, a3); } }
    { fn call(a0: &(dyn std::error::Error)) { let _: String = e2d_support::error::chain(a0); } }
    { fn call(a0: &(dyn std::error::Error)) { let _: _ = e2d_support::error::sources(a0); } }
    { let _: &str = e2d_support::mounts::MOUNTINFO; }
    { fn shape(value: &e2d_support::mounts::Mount) {
        match *value {
            e2d_support::mounts::Mount { id: ref f0, device: ref f1, point: ref f2, source: ref f3 } => { let _: *const u64 = f0; let _: *const (u32, u32) = f1; let _: *const camino::Utf8PathBuf = f2; let _: *const String = f3; }
        }
    } }
    { fn traits() where e2d_support::mounts::Mount: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &str) { let _: Option<(u32, u32)> = e2d_support::mounts::device_numbers(a0); } }
    { fn call(a0: &str) { let _: _ = e2d_support::mounts::parse(a0); } }
    { fn call(a0: &str) { let _: String = e2d_support::mounts::unescape(a0); } }
    { struct Caller<Any>(Any); impl<Any> e2d_terminal::conventions::Flags for Caller<Any> where Self: std::convert::Into<clap::Arg> {
        
    } }
    { struct Caller<Any>(Any); impl<Any> e2d_terminal::conventions::Flags for Caller<Any> where Self: std::convert::Into<clap::Arg> {
        fn output_flag(self: Self) -> clap::Arg { any() }
        fn yes_flag(self: Self) -> clap::Arg { any() }
        fn dry_run_flag(self: Self) -> clap::Arg { any() }
        fn verbose_flag(self: Self) -> clap::Arg { any() }
        fn file_flag(self: Self) -> clap::Arg { any() }
    } }
    { struct Caller<Any>(Any); impl<Any> e2d_terminal::conventions::Layout for Caller<Any> where Self: std::convert::Into<clap::Command> {
        
    } }
    { struct Caller<Any>(Any); impl<Any> e2d_terminal::conventions::Layout for Caller<Any> where Self: std::convert::Into<clap::Command> {
        fn grouped(self: Self, a1: &[(&str, &[&str])]) -> clap::Command { any() }
    } }
    { fn call() { let _: clap::Arg = e2d_terminal::conventions::dry_run_by_default(); } }
    { fn shape<'a>(value: &e2d_terminal::doctor::CheckReport<'a>) {
        match *value {
            e2d_terminal::doctor::CheckReport { status: ref f0, name: ref f1, detail: ref f2, advice: ref f3 } => { let _: *const &'a str = f0; let _: *const &'a str = f1; let _: *const Option<&'a str> = f2; let _: *const Option<(&'a str, &'a str)> = f3; }
        }
    } }
    { fn shape(value: &e2d_terminal::exit::ErrorReport) {
        let _: *const e2d_terminal::exit::Complaint = value;
        let _: *const e2d::cli::exit::ErrorReport = value;
        let _: *const e2d::cli::exit::Complaint = value;
        match *value {
            e2d_terminal::exit::ErrorReport { error: ref f0, hint: ref f1 } => { let _: *const Box<(dyn std::error::Error + Send + Sync)> = f0; let _: *const Option<String> = f1; }
        }
    } }
    { fn traits() where e2d_terminal::exit::ErrorReport: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn shape(value: &e2d_terminal::exit::Exit) {
        let _: *const e2d::cli::exit::Exit = value;
        match *value {
            e2d_terminal::exit::Exit::Done => {}
            e2d_terminal::exit::Exit::Failed => {}
            e2d_terminal::exit::Exit::Usage => {}
            e2d_terminal::exit::Exit::TryAgain => {}
            e2d_terminal::exit::Exit::BadConfiguration => {}
        }
    } }
    { fn traits() where e2d_terminal::exit::Exit: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: e2d_terminal::exit::Exit) { let _: u8 = <e2d_terminal::exit::Exit>::code(a0); } }
    { fn shape(value: &e2d_terminal::exit::Failure) {
        let _: *const e2d::cli::exit::Failure = value;
        match *value {
            e2d_terminal::exit::Failure::Usage(ref f0) => { let _: *const _ = f0; }
            e2d_terminal::exit::Failure::Other { exit: ref f0, complaints: ref f1 } => { let _: *const e2d_terminal::exit::Exit = f0; let _: *const Vec<e2d_terminal::exit::ErrorReport> = f1; }
        }
    } }
    { fn traits() where e2d_terminal::exit::Failure: Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: (impl std::error::Error + Send + Sync + 'static)) { let _: e2d_terminal::exit::Failure = <e2d_terminal::exit::Failure>::failed(a0); } }
    { fn call(a0: (impl std::error::Error + Send + Sync + 'static), a1: (impl std::convert::Into<String>)) { let _: e2d_terminal::exit::Failure = <e2d_terminal::exit::Failure>::failed_with_hint(a0, a1); } }
    { fn call(a0: e2d_terminal::exit::Exit, a1: (impl std::error::Error + Send + Sync + 'static), a2: (impl std::convert::Into<String>)) { let _: e2d_terminal::exit::Failure = <e2d_terminal::exit::Failure>::with_hint(a0, a1, a2); } }
    { fn call(a0: e2d_terminal::exit::Exit, a1: Box<(dyn std::error::Error + Send + Sync)>, a2: Option<String>) { let _: e2d_terminal::exit::Failure = <e2d_terminal::exit::Failure>::boxed(a0, a1, a2); } }
    { fn call(a0: e2d_terminal::exit::Failure, a1: (impl std::fmt::Display)) { let _: e2d_terminal::exit::Failure = <e2d_terminal::exit::Failure>::reason(a0, a1); } }
    { fn call(a0: &e2d_terminal::exit::Failure) { let _: e2d_terminal::exit::Exit = <e2d_terminal::exit::Failure>::exit(a0); } }
    { fn call(a0: (impl std::error::Error + Send + Sync + 'static), a1: (impl std::convert::Into<String>)) { let _: e2d_terminal::exit::Failure = <e2d_terminal::exit::Failure>::advise(a0, a1); } }
    { fn call(a0: Result<(), e2d_terminal::exit::Failure>) { let _: std::process::ExitCode = e2d_terminal::exit::report_outcome(a0); } }
    { fn shape(value: &e2d_terminal::habits::Habit) {
        match *value {
            e2d_terminal::habits::Habit { .. } => {}
        }
    } }
    { fn traits() where e2d_terminal::habits::Habit: Clone + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: &'static [&'static str], a1: &'static str) { let _: e2d_terminal::habits::Habit = <e2d_terminal::habits::Habit>::new(a0, a1); } }
    { fn call(a0: e2d_terminal::habits::Habit, a1: &'static str) { let _: e2d_terminal::habits::Habit = <e2d_terminal::habits::Habit>::only_with(a0, a1); } }
    { fn call(a1: clap::Command, a2: &[std::ffi::OsString], a3: &[e2d_terminal::habits::Habit]) { let _: _ = e2d_terminal::habits::explain(any::<_>(), a1, a2, a3); } }
    { fn shape(value: &e2d_terminal::installed::FindError) {
        match *value {
            e2d_terminal::installed::FindError::Ambiguous => {}
            e2d_terminal::installed::FindError::Unreadable { path: ref f0, error: ref f1 } => { let _: *const &'static str = f0; let _: *const std::io::Error = f1; }
            e2d_terminal::installed::FindError::UnknownUnit(ref f0) => { let _: *const String = f0; }
            _ => {}
        }
    } }
    { fn traits() where e2d_terminal::installed::FindError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn call(a0: &e2d_terminal::installed::FindError) { let _: &'static str = <e2d_terminal::installed::FindError>::hint(a0); } }
    { let _: &str = e2d_terminal::installed::SUPERVISOR_UNIT; }
    { fn shape(value: &e2d_terminal::installed::Selection) {
        match *value {
            e2d_terminal::installed::Selection::Nothing => {}
            e2d_terminal::installed::Selection::Settings => {}
            e2d_terminal::installed::Selection::Node => {}
            _ => {}
        }
    } }
    { fn traits() where e2d_terminal::installed::Selection: Clone + Eq + PartialEq + Send + Sync + Unpin + std::cmp::Ord + std::cmp::PartialOrd + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_terminal::installed::Service) {
        match *value {
            e2d_terminal::installed::Service { unit: ref f0, variables: ref f1, .. } => { let _: *const &'static str = f0; let _: *const std::collections::BTreeMap<String, String> = f1; }
        }
    } }
    { fn traits() where e2d_terminal::installed::Service: Send + Sync + Unpin {} }
    { fn call(a0: &e2d_terminal::installed::Service) { let _: () = <e2d_terminal::installed::Service>::announce(a0); } }
    { let _: &str = e2d_terminal::installed::UNIT_VARIABLE; }
    { fn call(a0: e2d_terminal::installed::Selection) { let _: Result<Option<e2d_terminal::installed::Service>, e2d_terminal::installed::FindError> = e2d_terminal::installed::find(a0); } }
    { fn call(a0: &str) { let _: std::collections::BTreeMap<String, String> = e2d_terminal::installed::parse_environment(a0); } }
    { fn call() { let _: () = e2d_terminal::installed::warn_about_ignored_lines(); } }
    { fn shape(value: &e2d_terminal::logging::LogFormat) {
        match *value {
            e2d_terminal::logging::LogFormat::Text => {}
            e2d_terminal::logging::LogFormat::Json => {}
        }
    } }
    { fn traits() where e2d_terminal::logging::LogFormat: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_terminal::logging::Settings) {
        match *value {
            e2d_terminal::logging::Settings { format: ref f0, level: ref f1, libraries: ref f2 } => { let _: *const Option<e2d_terminal::logging::LogFormat> = f0; let _: *const _ = f1; let _: *const _ = f2; }
        }
    } }
    { fn traits() where e2d_terminal::logging::Settings: Clone + Send + Sync + Unpin + std::fmt::Debug + std::marker::Copy {} }
    { fn call(a0: Option<e2d_terminal::logging::LogFormat>) { let _: e2d_terminal::logging::Settings = <e2d_terminal::logging::Settings>::new(a0, any::<_>()); } }
    { fn call(a0: e2d_terminal::logging::Settings) { let _: () = e2d_terminal::logging::start(a0); } }
    { fn shape(value: &e2d_terminal::output::Format) {
        let _: *const e2d::cli::output::Format = value;
        match *value {
            e2d_terminal::output::Format::Table => {}
            e2d_terminal::output::Format::Json => {}
        }
    } }
    { fn traits() where e2d_terminal::output::Format: Clone + Eq + PartialEq + Send + Sync + Unpin + std::default::Default + std::fmt::Debug + std::marker::Copy {} }
    { fn shape(value: &e2d_terminal::output::OutputError) {
        let _: *const e2d::cli::output::OutputError = value;
        match *value {
            e2d_terminal::output::OutputError { .. } => {}
        }
    } }
    { fn traits() where e2d_terminal::output::OutputError: Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display {} }
    { fn shape(value: &e2d_terminal::output::Table) {
        let _: *const e2d::cli::output::Table = value;
        match *value {
            e2d_terminal::output::Table { .. } => {}
        }
    } }
    { fn traits() where e2d_terminal::output::Table: Clone + Send + Sync + Unpin + std::fmt::Debug {} }
    { fn call(a0: &[&str]) { let _: e2d_terminal::output::Table = <e2d_terminal::output::Table>::new(a0); } }
    { fn call(a0: &mut e2d_terminal::output::Table, a1: (impl std::iter::IntoIterator<Item = String>)) { let _: () = <e2d_terminal::output::Table>::row(a0, a1); } }
    { fn call(a0: &e2d_terminal::output::Table) { let _: String = <e2d_terminal::output::Table>::text(a0); } }
    { fn call(a0: &e2d_terminal::output::Table) { let _: String = <e2d_terminal::output::Table>::wrapped(a0); } }
    { fn call(a0: fn() -> ()) { let _: () = e2d_terminal::output::before_write(a0); } }
    { fn call(a0: &(impl serde::Serialize)) { let _: Result<String, e2d_terminal::exit::Failure> = e2d_terminal::output::json(a0); } }
    { fn call(a0: &str) { let _: () = e2d_terminal::output::note(a0); } }
    { fn call(a0: &str) { let _: Result<(), e2d_terminal::exit::Failure> = e2d_terminal::output::print(a0); } }
    { fn call(a0: &[u8]) { let _: Result<bool, e2d_terminal::exit::Failure> = e2d_terminal::output::print_bytes(a0); } }
    { fn call(a0: &str) { let _: Result<bool, e2d_terminal::exit::Failure> = e2d_terminal::output::try_print(a0); } }
    { fn call(a0: clap::Command) { let _: String = e2d_terminal::reference::markdown(a0); } }
    { fn call<'a>(a0: &str, a1: (impl std::iter::Iterator<Item = &'a str>)) { let _: Option<&'a str> = e2d_terminal::spelling::nearest(a0, a1); } }
    { fn shape(value: &e2d_terminal::stray::Stray) {
        match *value {
            e2d_terminal::stray::Stray::Comment => {}
            e2d_terminal::stray::Stray::Quotes => {}
            e2d_terminal::stray::Stray::Whitespace => {}
            e2d_terminal::stray::Stray::Invisible(ref f0) => { let _: *const char = f0; }
            e2d_terminal::stray::Stray::Unexpanded => {}
        }
    } }
    { fn traits() where e2d_terminal::stray::Stray: Clone + Eq + PartialEq + Send + Sync + Unpin + std::fmt::Debug + std::fmt::Display + std::marker::Copy {} }
    { fn call(a0: e2d_terminal::stray::Stray) { let _: &'static str = <e2d_terminal::stray::Stray>::fix(a0); } }
    { fn call(a0: &str) { let _: Option<e2d_terminal::stray::Stray> = e2d_terminal::stray::find(a0); } }
    { fn call(a0: &str) { let _: Option<&'static str> = e2d_terminal::stray::in_source_line(a0); } }
    { let _: &str = e2d_terminal::version::NUMBER; }
    { fn call() { let _: &'static str = e2d_terminal::version::commit(); } }
    { fn call(a0: &str, a1: &str) { let _: String = e2d_terminal::version::describe(a0, a1); } }
    { fn call(a0: &str, a1: e2d_terminal::output::Format) { let _: Result<(), e2d_terminal::exit::Failure> = e2d_terminal::version::print(a0, a1); } }
    { fn call(a0: &'static str) { let _: () = e2d_terminal::version::set_commit(a0); } }
    { fn call() { let _: &'static str = e2d_terminal::version::text(); } }
}

/// Functions with bounds that this crate cannot name. Rustdoc checks that they exist.
///
/// * [`e2d::proto::admin_client::AdminClient::connect()`]
/// * [`e2d::proto::admin_client::AdminClient::with_interceptor()`]
/// * [`e2d::proto::admin_server::AdminServer::with_interceptor()`]
/// * [`e2d::proto::keys_client::KeysClient::connect()`]
/// * [`e2d::proto::keys_client::KeysClient::with_interceptor()`]
/// * [`e2d::proto::keys_server::KeysServer::with_interceptor()`]
/// * [`e2d_backup::store::with_backoff()`]
/// * [`e2d_ec2::Client::with_services()`]
/// * [`e2d_history::sort::Sorted::peek()`]
/// * [`e2d_history::sort::Sorted::next()`]
/// * [`e2d_history::sort::Sorter::new()`]
/// * [`e2d_history::sort::Sorter::push()`]
/// * [`e2d_history::sort::Sorter::finish()`]
pub fn generic_members() {}
