//! The public Rust API of release 6294357. This list was generated from that commit and never changes.
//!
//! If callers could build a struct with a literal, its pattern has no `..`, so adding a field fails to compile.
//! Three such types keep the `..`, because they have gained fields and come from a constructor or a parser:
//! `control_plane::cluster::Cluster`, `e2d_core::observe::World` and `e2d_etcd::child::Exit`.

/// Modules, types, functions, constants and enum variants.
#[rustfmt::skip]
pub fn paths() {
    { use addons::{Action, Addon, Api, Change, Chart, Code, Conflicts, Connection, Error, Facts, FieldChange, Helm,
        IamRole, Id, Input, KUBERNETES_VERSION, Object, Observed, Patch, Peer, Plan, Readiness, Rendered,
        Retention, Scope, Secret, Settings, apply, catalog, check_credentials, observe, plan, render, status, wait,
        waiting_for}; }
    { use addons::Action::{Create, Update, Reset, Delete, Install, Unlock, Uninstall, Keep}; }
    { use addons::Code::{AddonConfigInvalid, AddonAccessDenied, AddonApiUnreachable, AddonObjectRejected,
        AddonConflict, AddonInventoryMismatch, AddonNotReady, AddonPruneUnconfirmed, AddonCertificateFailed,
        HelmUnavailable, HelmFailed, HelmReleaseBusy}; }
    { use addons::Conflicts::{Fail, Force}; }
    { use addons::Retention::{UserData, InUse}; }
    { use addons::Scope::{ApplyAndPrune, Apply, Prune, PruneData}; }
    { use control_plane::{boot, cli, cluster, code, controller, local, machine, probe, registration, restart,
        service, systemd, tree, turn, units}; }
    { use control_plane::boot::{Boot, BootError, Cause, Change, RestartReason, ServiceAction, Step}; }
    { use control_plane::boot::Cause::{Authority, Issue, NotIssued, CaNotValid, Unit, Registration, Stranger,
        ContainerdConfigUnreadable, ContainerdConfigOverridden, File}; }
    { use control_plane::boot::Change::{WriteFile, SetHostname, RestartResolver, IssueCertificate, ChownKey,
        EnableUnit, StartTimer, Service, Api}; }
    { use control_plane::boot::RestartReason::{ConfigurationChanged, BinaryReplaced}; }
    { use control_plane::boot::ServiceAction::{Start, Restart, Wait}; }
    { use control_plane::boot::Step::{Secrets, Certificates, Files, Programs, Rights, Node}; }
    { use control_plane::cli::{Cli, Verb, parse}; }
    { use control_plane::cli::Verb::{Init, Template, Plan, Up, Outputs, Down, Status, Doctor, Roll, Pause, Resume,
        Config, Secrets, Kubeconfig, Installer, Boot, Join, Token, NodeController, Dns, Addons, Advertise, Local,
        Watchdog, RouteFailover, DrainOnTermination, Datadog, HostDns, Completions, Generate}; }
    { use control_plane::cluster::{CgroupDriver, Cluster, ClusterFile, CniProvider, FileError, HelmChart, Keys,
        PeerDomain, Problem, Secret, SshUser, page, read}; }
    { use control_plane::cluster::CgroupDriver::{Systemd, Cgroupfs}; }
    { use control_plane::cluster::CniProvider::{AwsCni}; }
    { use control_plane::cluster::FileError::{Read, Form, Problems}; }
    { use control_plane::cluster::Keys::{Rsa, Ecdsa}; }
    { use control_plane::code::{Code}; }
    { use control_plane::code::Code::{InvalidClusterFile, ClusterNotSelected, InvalidMachineFile,
        InstanceIdentityUnavailable, InvalidControllerConfig, SystemUserNotFound, SecretStoreUnavailable,
        SecretNotFound, SecretConflict, InvalidSecret, InvalidClusterCa, ClusterCaMismatch, CertificateNotIssued,
        CertificatePathConflict, UnitNotFound, SystemctlFailed, UnitArgumentsIgnored, ComponentCrashLooping,
        ComponentNotReady, ApiRequestFailed, NodeNotRegistered, InvalidWorkerConfig, JoinNotAuthenticated,
        KubeletCsrDenied, KubeletCsrPending, LeaderElectionFailed, NodeInstanceLookupFailed, RestartLeaseHeld,
        RestartLeaseUnavailable, RestartLeaseNotReleased, PeerApiServerNotReady, PeerEtcdNotReady,
        RestartWouldLoseQuorum, EtcdMembersUnknown, ApiServerWithoutEtcd, EtcdEpochChanged,
        InvalidContainerdConfig, IamAuthenticatorDisabled, ApiEndpointUnknown, KubeconfigExists, InvalidKubeconfig,
        StateDirectoryNotEmpty, LocalClusterNotFound, LocalClusterAlreadyRunning, LocalClusterNotRunning,
        ControllerCountMismatch, ControllerNotFound, ControllersStopping, EtcdPausing, E2dCommandFailed,
        ComponentBinaryNotFound, LocalNetworkFailed, LocalSupervisorFailed, ChecksumMismatch, DownloadFailed,
        PackageIncompatible, PackageNotFound, RouteConflict, RouteTargetUnhealthy, RouteUpdateFailed, SystemError,
        TeardownPending, SecurityGroupInUse, FinalSnapshotFailed, ClusterKeyUnusable, BucketNotManaged,
        InstanceTypeUnavailable, ImageNotFound, HostedZoneUnusable, NetworkNotFound, StackProtected,
        StackDeleteFailed, StackRolledBack, ChangeRefused, ChangeSetFailed, StackInProgress, StackOutputInvalid,
        StackLimitExceeded, ControllersChanged, TooFewZones, CidrOverlap, InvalidStackConfig, InvalidFactsFile,
        ClusterFileExists, ApiUnreachable, StackNotFound, ConfirmationRequired, AwsRequestFailed, AwsUnreachable,
        AwsThrottled, AwsAccessDenied, AwsCredentialsInvalid, AwsCredentialsExpired, AwsCredentialsMissing,
        OperationInProgress, OperationLockLost, OperationInterrupted, InvalidOperationRecord, RequestRetrying,
        StackResourceMissing, ControllerMissing, ControllerUnhealthy, EtcdDegraded, BackupNotCurrent,
        ScalingSuspended, VersionSkew, DrainPending, InterfaceInUse, GroupNotEmpty, RollSoaking, RollUnfinished,
        ClusterPaused, PauseRefused, PausedDataMissing, ClusterCheckFailed, InvalidAdvertiseConfig, InvalidPoolKey,
        PoolListenFailed, PoolUnreachable, PoolKeyMismatch, ServiceCheckFailed, DatadogNotConfigured,
        DnsListenFailed, NodeWatchFailed, HostDnsNotConfigured}; }
    { use control_plane::controller::{AwsResources, Controller, FOLDER, MissingSecret, SharedSecrets}; }
    { use control_plane::controller::MissingSecret::{Vault, EncryptionKey, NoSecret, PoolKey}; }
    { use control_plane::local::{commands, place, supervisor, tend, verbs}; }
    { use control_plane::local::commands::{delete, down, is_running, kill, pause, up, write_kubeconfig}; }
    { use control_plane::local::place::{ControllerPicture, ORDER, Order, PICTURE, Picture, Place, ProgramPicture,
        SETTING, Setting}; }
    { use control_plane::local::place::Order::{Up, Off, Gone}; }
    { use control_plane::local::supervisor::{run}; }
    { use control_plane::local::tend::{run}; }
    { use control_plane::local::verbs::{delete, down, is_tended, kill, pause, up, write_kubeconfig}; }
    { use control_plane::machine::{Instance, Machine}; }
    { use control_plane::probe::{is_ready}; }
    { use control_plane::registration::{RIGHTS, Registrar, RegistrationError, Update}; }
    { use control_plane::registration::RegistrationError::{Authority, Issue, Client, Api, NoNode}; }
    { use control_plane::registration::Update::{CreateRbac, PatchRbac, LabelNode}; }
    { use control_plane::restart::{NotYet}; }
    { use control_plane::service::{Ready, Service}; }
    { use control_plane::service::Ready::{Http, Https, Socket, Unit}; }
    { use control_plane::systemd::{UnitError, children}; }
    { use control_plane::systemd::UnitError::{Unknown, Refused, NoSystemctl, Hopeless, Deaf, NotYet, Late}; }
    { use control_plane::tree::{Difference, FOLDER, File, Owners, Private, apply, diff, plan}; }
    { use control_plane::tree::Difference::{Missing, Text, Access}; }
    { use control_plane::tree::Private::{No, To, ToRoot}; }
    { use control_plane::turn::{NotYet}; }
    { use control_plane::units::{UnitError, children}; }
    { use control_plane_aws::{Aws, AwsError, Caller, ChangeAction, ChangeSet, ErrorKind, Group, GroupInstance,
        GroupMember, Identity, IdentityError, Image, Interface, Launch, Metadata, Parameters, ResourceChange,
        Route, Size, Stack, StackEvent, StackResource, Subnet, SubnetRouting, TemplateSource, Vpc}; }
    { use control_plane_aws::ChangeAction::{Create, Update, Replace, Delete}; }
    { use control_plane_aws::ChangeSet::{Pending, Ready, Unchanged, Failed}; }
    { use control_plane_aws::ErrorKind::{MissingCredentials, ExpiredCredentials, InvalidCredentials, Denied,
        Throttled, Unreachable, Other}; }
    { use control_plane_aws::IdentityError::{Ask, Document}; }
    { use control_plane_aws::TemplateSource::{Body, Object}; }
    { use control_plane_dns::{Domain, InvalidDomain, Listener, Nodes, PORT, Services, Zones}; }
    { use control_plane_services::{ADVERTISER_PORT, Announcement, Catalog, Check, Instance, InvalidSeed, KeyError,
        MAX_SERVICES, Name, PORT, Pool, PoolKey, Seed, Service, ServiceError, Services, TIMING, advertise,
        is_unicast}; }
    { use control_plane_services::KeyError::{Encoding, Count, Gossip}; }
    { use control_plane_services::ServiceError::{Name, Empty, TooMany, Duplicate}; }
    { use control_plane_stack::{Config, Controller, Error, Facts, Image, Names, OPERATIONS_PREFIX, Outputs, Subnet,
        TERMINATION_HOOK, Template, backups_template, cluster_template, components, controller_subnets,
        key_template, user_data}; }
    { use control_plane_stack::Error::{Invalid, CidrOverlap, TooFewZones, ControllersChanged, TooLarge, Output}; }
    { use control_plane_stack::components::{Architecture, Component, Download, Error, INSTALL_SCRIPT, Role,
        manifest, resolve}; }
    { use control_plane_stack::components::Architecture::{Amd64, Arm64}; }
    { use control_plane_stack::components::Error::{Unknown, Url, Checksum, NotPinned}; }
    { use control_plane_stack::components::Role::{Controller, Worker}; }
    { use control_plane_stack::user_data::{Error, Host, Peer, Resources, SshUser, render}; }
    { use control_plane_stack::user_data::Error::{Color, AccountName, PrivateKey, TooLarge}; }
    { use e2d::{admin, cli, config, http, metrics, run}; }
    { use e2d::admin::{AskError, Desk, GossipSession, RevisionProbe, ServeError, Target, connect,
        connect_patiently, order, reason, serve, v1}; }
    { use e2d::admin::AskError::{Down, Broken, Refused}; }
    { use e2d::admin::ServeError::{Taken, Bind}; }
    { use e2d::admin::Target::{Leader, Node}; }
    { use e2d::admin::order::{Answer, Denial, Order, Receipt, Request}; }
    { use e2d::admin::order::Answer::{Hold, Leader, Removal, Defragmented, Saved, Ended, Upgrade, Resized}; }
    { use e2d::admin::order::Denial::{Refused, NotFound, Later, Failed, Coded}; }
    { use e2d::admin::order::Order::{Hold, Release, StepDown, TakeOver, Remove, Defragment, Save, End, Quarantine,
        Upgrade, UpgradeStatus, Resize}; }
    { use e2d::cli::{ArchiveRef, Cli, Command, CompletionsArgs, DefragArgs, DoctorArgs, DrainArgs, EnvArgs,
        GencertsArgs, GenerateArgs, HoldArgs, InitArgs, InspectArgs, IssueArgs, IssuerArgs, KeyType, MembersArgs,
        MembersVerb, PauseArgs, PkiArgs, PkiVerb, PlanArgs, RecoverArgs, ReleaseArgs, RenewArgs, ReportArgs,
        ResizeArgs, RestoreArgs, RestoreTarget, ResumeArgs, RotateArgs, RunArgs, SaveFile, SecretsArgs, SiteArgs,
        SnapshotArgs, SnapshotVerb, StatusArgs, StepDownArgs, StoreArgs, TakeOverArgs, UiArgs, UpgradeArgs,
        VerifyArgs, VersionArgs, Watching, WhyArgs, exit, log_warnings, logging, output, parse}; }
    { use e2d::cli::ArchiveRef::{Newest, Prefix}; }
    { use e2d::cli::Command::{Run, Status, Doctor, Members, Plan, Why, Ui, Report, Hold, Release, Env, Snapshot,
        Restore, Pause, Resume, Recover, Resize, Drain, StepDown, TakeOver, Defrag, Upgrade, Pki, Completions,
        Version, Generate}; }
    { use e2d::cli::KeyType::{Rsa, Ecdsa}; }
    { use e2d::cli::MembersVerb::{List, Remove}; }
    { use e2d::cli::PkiVerb::{Init, Gencerts, Issue, Renew, Rotate, Inspect, Verify, Backup, Restore}; }
    { use e2d::cli::SnapshotVerb::{Save, List, Show, Verify, Export, Import, Prune, Rewrap}; }
    { use e2d::cli::exit::{Complaint, Exit, Failure, conclude}; }
    { use e2d::cli::exit::Exit::{Done, Failed, Usage, TryAgain, BadConfiguration}; }
    { use e2d::cli::exit::Failure::{Usage, Other}; }
    { use e2d::cli::logging::{start, start_for_client}; }
    { use e2d::cli::output::{Format, OutputError, Table, json, note, offer, print}; }
    { use e2d::cli::output::Format::{Table, Json}; }
    { use e2d::config::{ArchiveKeys, Cluster, Config, ConfigFile, Draft, Encryption, Etcd, EtcdAuth, Fault, Given,
        GossipKeys, Health, KeyKind, KeyPair, Keys, Log, MAX_SIZE_BYTES, MetricsTransport, Network, Origin,
        Problem, Reach, Refused, RouteError, Security, Site, Snapshots, Warning, address, bytes,
        default_route_address, discovery, iam, key, keys, parse, reach, reference, site, span, store, value}; }
    { use e2d::config::Encryption::{Off, On, By}; }
    { use e2d::config::KeyKind::{File, Passphrase, Kms}; }
    { use e2d::config::MetricsTransport::{Plain, MutualTls}; }
    { use e2d::config::Origin::{Flag, Variable, File, Default}; }
    { use e2d::config::Problem::{BadValue, Unsupported, Conflict, UnknownKey, FileUnreadable, FileTooLarge,
        FileMalformed, BeyondLoopback, IncompleteKeys, HalfKey, NoArchiveKey, NoPeers, SameAddress,
        ElectionTooShort, EtcdArgs, NoHost}; }
    { use e2d::config::RouteError::{NoRoute, Unreachable}; }
    { use e2d::config::Security::{Loopback, Insecure, Keys}; }
    { use e2d::config::address::{Listen, Seed, SeedHost, host, listen, seed}; }
    { use e2d::config::address::SeedHost::{Ip, Name}; }
    { use e2d::config::bytes::{within}; }
    { use e2d::config::discovery::{Discovery, Hooks, hooks, parse}; }
    { use e2d::config::discovery::Discovery::{OwnGroup, Groups, Tags}; }
    { use e2d::config::discovery::Hooks::{Auto, None, Named}; }
    { use e2d::config::iam::{policy}; }
    { use e2d::config::key::{Decl, Default, Effect, Key, Places, Section, Shape}; }
    { use e2d::config::key::Default::{Text, Found, None}; }
    { use e2d::config::key::Effect::{Works, Later, Gone}; }
    { use e2d::config::key::Places::{All, NotFile, FlagOnly}; }
    { use e2d::config::key::Section::{Node, Cluster, Network, Security, Etcd, Snapshots, Refused, Log}; }
    { use e2d::config::key::Shape::{Switch, One, Commas, Words}; }
    { use e2d::config::keys::{ADMIN_ADDR, AWS_ACCESS_KEY, AWS_ROLE_SESSION_NAME, AWS_SECRET_KEY, BOOTSTRAP_ADDRS,
        CA_CERT, CA_KEY, CLIENT_ADDR, CLOUD_PROGRAM, CONFIG, DATA_DIR, DATA_DISK, DELTA_INTERVAL, DELTA_SIZE,
        DISCOVERY, DO_ACCESS_TOKEN, DO_SPACES_KEY, DO_SPACES_SECRET, DRAIN_WAIT_FILE, DRILL_INTERVAL, ETCD_ARG,
        ETCD_BIN_DIR, ETCD_CERT_AUTH, ETCD_COMPACTION, ETCD_DEFRAG, ETCD_ELECTION_MS, ETCD_HEARTBEAT_MS,
        ETCD_PASSWORD_FILE, ETCD_QUOTA_BYTES, ETCD_USER, ETCD_VERSIONS_DIR, GOSSIP_ADDR, GOSSIP_KEY_FILE,
        GOSSIP_PORT, HEALTH_CHECK_INTERVAL, HEALTH_CHECK_TIMEOUT, HOST, IMPORT, INSECURE, LIFECYCLE_HOOKS, LINEAGE,
        LOG_FORMAT, LOG_LEVEL, METRICS_ADDR, NAME, PEER_ADDR, PEER_CERT, PEER_DISCOVERY, PEER_KEY,
        QUORUM_LOSS_POLICY, REQUIRED_CLUSTER_SIZE, RESUME, SERVER_CERT, SERVER_KEY, SNAPSHOT_COMPRESSION,
        SNAPSHOT_ENCRYPTION, SNAPSHOT_INTERVAL, SNAPSHOT_KEEP, SNAPSHOT_KEY_FILE, SNAPSHOT_KMS_KEY,
        SNAPSHOT_LIFECYCLE, SNAPSHOT_PASSPHRASE_FILE, SNAPSHOT_RETENTION_TIME, SNAPSHOT_SSE, SNAPSHOT_URL,
        UNSUPPORTED, VERBOSE, all}; }
    { use e2d::config::reference::{default_file, page}; }
    { use e2d::config::span::{LONGEST, at_least, parse}; }
    { use e2d::config::store::{StoreUrl, parse}; }
    { use e2d::config::store::StoreUrl::{None, Folder, Bucket}; }
    { use e2d::config::value::{Label, LogFormat, LogLevel, Size, label, log_format, log_level, path, size, switch,
        user, whole}; }
    { use e2d::config::value::LogFormat::{Text, Json}; }
    { use e2d::config::value::LogLevel::{Error, Warn, Info, Debug, Trace}; }
    { use e2d::config::value::Size::{One, Three, Five}; }
    { use e2d::http::{ListenError}; }
    { use e2d::metrics::{ALL, Covered, Drilled, Kind, Metric, Numbers, Picture, page, text}; }
    { use e2d::metrics::Kind::{Gauge, Counter}; }
    { use e2d::run::{run}; }
    { use e2d_aws::{Bucket, InvalidArn, InvalidBucket, InvalidSse, KmsArn, KmsKey, Login, S3Store, SdkConfig,
        SharedHttpClient, Sse, direct_http_client, sdk_config}; }
    { use e2d_aws::InvalidBucket::{Name, Prefix, Directory}; }
    { use e2d_aws_http::{direct, proxied, variable}; }
    { use e2d_backup::{archive, auth, bolt, catalogue, choice, contract, database, keys, lineage, old, retention,
        secrets, segment, store}; }
    { use e2d_backup::archive::{Archive, ArchiveName, Check, CheckError, Codec, Compression, DecodeError, Drill,
        DrillResult, EncodeError, Encoded, Encryption, Extent, FOLDER, FORMAT, FetchError, Found,
        MAX_MANIFEST_BYTES, Manifest, ManifestError, Outcome, Part, SCHEME, SnapshotForm, Statement, Took,
        WrappedKey, WriteError, check, clear_hidden, decode, encode, fetch, fetch_for_now, mark_damaged, read_back,
        record, record_drill, write}; }
    { use e2d_backup::archive::CheckError::{Fetch, Scratch, Record}; }
    { use e2d_backup::archive::Codec::{Zstd}; }
    { use e2d_backup::archive::DecodeError::{Stored, Plain, Encrypted, StoredSize, StoredDigest, Compression,
        Trailing, PlainSize, PlainDigest}; }
    { use e2d_backup::archive::DrillResult::{Equal, Failed}; }
    { use e2d_backup::archive::EncodeError::{Source, Sink, NotADatabase, Size, Digest, Compression}; }
    { use e2d_backup::archive::FetchError::{Store, Broken, Key, NoData, Decode, NoSpace, File}; }
    { use e2d_backup::archive::ManifestError::{TooLarge, Malformed, UnknownFormat, Inconsistent}; }
    { use e2d_backup::archive::Outcome::{Sound, Damaged}; }
    { use e2d_backup::archive::Part::{Data, EncryptedData, Manifest, Check, Key}; }
    { use e2d_backup::archive::SnapshotForm::{WithDigest, Bare}; }
    { use e2d_backup::archive::WriteError::{Statement, Snapshot, Key, Data, Manifest}; }
    { use e2d_backup::auth::{allow, read, record, states}; }
    { use e2d_backup::bolt::{Bolt, BoltError, Bucket, Cursor, Extension, MAX_DEPTH, Meta, Reached, Tail}; }
    { use e2d_backup::bolt::BoltError::{Io, NotBolt, Truncated, Page, TooLarge}; }
    { use e2d_backup::catalogue::{Contents, Damaged, Listed, Reader, Unreadable, Way, newest, read}; }
    { use e2d_backup::choice::{Choice, PassedOver, Trust, Wanted, Why, choose}; }
    { use e2d_backup::choice::Trust::{Verified, PreferVerified}; }
    { use e2d_backup::choice::Why::{OtherLineage, LaterEpoch, Fenced, Outlived, Unverified, Unread, Failed,
        Damaged, Unreadable, Incomplete}; }
    { use e2d_backup::contract::{Handles, PROPERTIES, Property, Violation, check}; }
    { use e2d_backup::database::{Alarm, AlarmKind, Database, DatabaseError, Facts, KeyValue, Latest, Lease,
        MAX_VALUE_BYTES, Member, Position, Record, Since}; }
    { use e2d_backup::database::AlarmKind::{NoSpace, Corrupt, Other}; }
    { use e2d_backup::database::DatabaseError::{Bolt, NotEtcd, Record, Entry, NotHeld}; }
    { use e2d_backup::keys::{DataKey, FileKey, KEY_BYTES, KeyError, KeyPlace, Keys, MasterKey, MasterKeyError,
        Passphrase, Rewrapped, Secret, Wrapped}; }
    { use e2d_backup::keys::KeyError::{Store, Missing, Malformed, Unknown, Master}; }
    { use e2d_backup::keys::MasterKeyError::{Unreachable, Unfit, Refused}; }
    { use e2d_backup::keys::Rewrapped::{Done, AsItWas, InClear}; }
    { use e2d_backup::lineage::{KEY, MAX_BYTES, read, write}; }
    { use e2d_backup::old::{FindError, OldBackup, OldError, OldKey, OldShelf, PutError, read}; }
    { use e2d_backup::old::FindError::{Store, Nothing, Pointer, Missing}; }
    { use e2d_backup::old::OldError::{Source, Packed, UnknownFormat, NoDatabase, Encrypted, Ambiguous, TooDeep,
        NoKey, OtherKey, Changed, Size, Database, Scratch, Library}; }
    { use e2d_backup::old::PutError::{Fetch, Store, Link}; }
    { use e2d_backup::retention::{Pruner, Superfluous, delete, find}; }
    { use e2d_backup::secrets::{Kept, Secrets, SecretsError, keep, key_places, newest}; }
    { use e2d_backup::secrets::SecretsError::{InClear, Key, Store, Damaged}; }
    { use e2d_backup::segment::{Chain, End, FOLDER, Joint, MAX_BYTES, Packed, ReplayError, Segment, SegmentError,
        SegmentName, Stream, WriteError, Writer, all_segments, end, key_places, list, read, replay, usable}; }
    { use e2d_backup::segment::ReplayError::{Segment, Gap, Database}; }
    { use e2d_backup::segment::SegmentError::{List, Store, Key, Gone, Damaged, Parted}; }
    { use e2d_backup::segment::WriteError::{Store, Unfit}; }
    { use e2d_backup::store::{Base, BoxFuture, Condition, Disposition, Download, Entry, Fault, FolderStore,
        InvalidKey, Key, LIST_LIMIT, MemoryStore, Object, Page, Prefix, RuleMode, RuleReport, Span, Stamp, Store,
        StoreError, Version, again}; }
    { use e2d_backup::store::Base::{MustExist, Create}; }
    { use e2d_backup::store::Condition::{Absent, Matches}; }
    { use e2d_backup::store::Disposition::{Retry, LookAgain, Wait, Fatal}; }
    { use e2d_backup::store::Fault::{Down, Denied, Spoilt, Full, LostReply, Silent, CutDownload}; }
    { use e2d_backup::store::RuleMode::{Manage, Check}; }
    { use e2d_backup::store::StoreError::{Conflict, Ambiguous, Unreachable, Denied, Malformed, Full, TooLarge,
        Source}; }
    { use e2d_core::{action, auth, cloud, code, divergence, ending, growth, hold, id, ingest, interview, layout,
        lifecycle, lineage, memory, observe, operator, plan, quorum, raftid, reason, recovery, report, resize,
        retention, rollout, safety, time, upgrade, version, vow, word}; }
    { use e2d_core::action::{Action, Cluster, Kind, Launch, Refusal, StopReason}; }
    { use e2d_core::action::Action::{Identify, Remember, Recall, Interview, WriteLineage, Restore, Start, Stop,
        Quarantine, MarkRestored, AddLearner, Promote, Remove, Disarm, Import, Compact, Defragment, LiftAlarm,
        Archive, Conserve, ReadBack, Prune, Drill, Refuse, Upgrade, TransferLeadership}; }
    { use e2d_core::action::Cluster::{New, Existing}; }
    { use e2d_core::action::Kind::{Identify, Remember, Recall, Interview, WriteLineage, Restore, Start, Stop,
        Quarantine, MarkRestored, AddLearner, Promote, Remove, Disarm, Import, Compact, Defragment, LiftAlarm,
        Archive, Conserve, ReadBack, Prune, Drill, Refuse, Upgrade, TransferLeadership}; }
    { use e2d_core::action::Refusal::{OtherLineage, NewerData, ForeignOwner, ForeignStore, StoreNotShared,
        DataMismatch}; }
    { use e2d_core::action::StopReason::{Fenced, Abandoned, Reopen, Shutdown, Cloned, Differs, Sealing, Hung,
        Republish, Upgrade}; }
    { use e2d_core::auth::{AuthRecord, AuthState, AuthVeto, AuthView}; }
    { use e2d_core::auth::AuthVeto::{Rollback, NoCredentials}; }
    { use e2d_core::cloud::{ABSENT_FOR, Cloud, InstanceState, Listing, explain, waits}; }
    { use e2d_core::cloud::InstanceState::{Running, Terminated, Other}; }
    { use e2d_core::code::{Code}; }
    { use e2d_core::code::Code::{DataDirPending, DataDirInaccessible, DataDirWrongOwner, DataCorrupt, DataTooNew,
        DataMismatch, UnexpectedData, ClusterIdMismatch, DiskRolledBack, DiskCloned, DiskMoved, StorePending,
        StoreUnreachable, StoreAccessDenied, StoreInvalid, StoreOwnerMismatch, StoreNotShared, StoreNotConfigured,
        StoreStale, LineageMismatch, LineageMissing, LineageNotFound, OrphanedBackups, ImportRequired, NoSnapshot,
        SnapshotNotFound, SnapshotUnreadable, SnapshotDamaged, NotEnoughNodes, ZonesPending, PeerStatePending,
        PeerHasData, WaitingForPeer, BootstrapPending, BootstrapConflict, EpochForming, EpochLive, EpochSuperseded,
        EpochConflict, RestorePending, RestoreHashMismatch, MemberLossUnconfirmed, RecoveryScheduled,
        RecoveryNotNeeded, FencingDelay, Pausing, Paused, EtcdStarting, EtcdAuthEnabled, AuthRollback,
        AuthCredentialsMissing, ShuttingDown, QuorumLost, QuorumPending, QuorumAtRisk, NoLeader, NotLeader,
        NoTransferTarget, LeaderUnsupervised, MemberUnreachable, MemberUnhealthy, MemberAlive, MemberNotFound,
        MemberRemoved, MemberListStale, JoinPending, ClusterFull, LearnerNotStarted, LearnerCatchingUp,
        DataDiverged, CorruptAlarm, ReclaimingSpace, QuotaExceeded, DefragBlocked, DefragSlow, DrillPostponed,
        InsufficientDiskSpace, HoldActive, RetryBackoff, InstanceLookupFailed, InstanceUnreachable,
        InstanceStopped, InstanceStatePending, InstanceUnverifiable, VolumeReattachPending, FirstSnapshotPending,
        TerminationQueued, ReplacementPending, StateWriteFailed, StartupCheckFailed, LineageWriteFailed,
        RestoreFailed, EtcdStartFailed, EtcdStopFailed, QuarantineFailed, MemberAddFailed, MemberPromoteFailed,
        MemberRemoveFailed, AlarmDisarmFailed, ImportFailed, CompactionFailed, DefragFailed, SnapshotFailed,
        SnapshotVerifyFailed, PruneFailed, DrillFailed, StartupRefused, UpgradeInProgress, UpgradeBlocked,
        UpgradeHalted, UpgradeUnsupported, UpgradeStepFailed, EtcdVersionMissing, EtcdVersionIncompatible,
        NodeDrained, ResizeInProgress, ResizeInvalid, ResizeBlocked, ResizeNeedsSpares, DrainTransferFailed}; }
    { use e2d_core::divergence::{Detector, HASH_TIMEOUT, HashReport, HashRequest, Poll}; }
    { use e2d_core::ending::{Ending, MAX_BY, Next}; }
    { use e2d_core::ending::Next::{Rest, GoOn, Restore}; }
    { use e2d_core::growth::{Growth}; }
    { use e2d_core::hold::{GRAIN, LONGEST, MAX_REASON, Order, Standing}; }
    { use e2d_core::id::{ArchiveId, BootId, ClusterId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce,
        ParseIdError, Revision}; }
    { use e2d_core::interview::{Fellows, Finding, Interview, Question, Testimony, fellows, testify, weigh}; }
    { use e2d_core::interview::Finding::{Clear, Missing, Removed, NewerEpoch, WentBack}; }
    { use e2d_core::layout::{Layout, Pending, SIZES}; }
    { use e2d_core::lifecycle::{Delay, Readiness, delay, lacks_snapshot, readiness, unhealthy_instances}; }
    { use e2d_core::lifecycle::Delay::{FirstSnapshot, Announcing, Turn, Replacement}; }
    { use e2d_core::lifecycle::Readiness::{Searching, Starting, Ready}; }
    { use e2d_core::lineage::{Claim, ClaimKind, DecodeError, FORMAT, Founder, LaunchInfo, Lineage, LineageState,
        MAX_SIZE_BYTES, Past, Pinned, Recorded, Source, is_fenced}; }
    { use e2d_core::lineage::ClaimKind::{Birth, Restore, Import, Adopt}; }
    { use e2d_core::lineage::DecodeError::{TooLarge, Malformed, UnknownFormat, Inconsistent}; }
    { use e2d_core::lineage::LineageState::{Forming, Live, Pausing, Paused}; }
    { use e2d_core::memory::{DecodeError, FORMAT, FORMER_IDS, Heard, Identity, MAX_SIZE_BYTES, Phase, Place,
        Recall, State, decode, encode}; }
    { use e2d_core::memory::DecodeError::{TooLarge, Malformed, UnknownFormat}; }
    { use e2d_core::memory::Phase::{Empty, Founding, Joining, Member, Sealed, Abandoned}; }
    { use e2d_core::observe::{Accord, ArchiveSeen, ClosedArchive, Cloud, Crashes, DamagedArchive, DataDir,
        Defragmented, DiskData, DrillSeen, Etcd, ExitCause, Failure, Gate, Hold, InstanceState, Interview, Me,
        Member, Others, Peer, Policy, Process, Seen, Status, StoreView, Testimony, Trouble, Upkeep, Version, World}; }
    { use e2d_core::observe::DataDir::{Empty, Member, Unreadable, Unlogged, NewerData, Unseen, ForeignOwner}; }
    { use e2d_core::observe::ExitCause::{Stopped, Removed, Corrupt, NewerData, Failed, Crashed}; }
    { use e2d_core::observe::Gate::{Gated, Open}; }
    { use e2d_core::observe::Others::{Nothing, Old, Ours}; }
    { use e2d_core::observe::Process::{Absent, Running, Exited}; }
    { use e2d_core::observe::Trouble::{Unreachable, Denied, Malformed, ForeignOwner}; }
    { use e2d_core::operator::{Refused, Will, abandoned, archive, defragment, end, heir, leader, remove, resize,
        upgrade}; }
    { use e2d_core::operator::Refused::{NotLeading, NoMember, NoHeir, HeirsAway, NoStore, NotCurrent, NotLooked,
        Serves, NoQuorum, Stands, NoArchive, Missing, Unreached, Unsafe, Resize, NotAbandoned, Unrestorable}; }
    { use e2d_core::operator::Will::{Pause, Resume, Recover, Restore}; }
    { use e2d_core::operator::abandoned::{Abandoned, find, release}; }
    { use e2d_core::operator::resize::{awaits_members, request}; }
    { use e2d_core::operator::upgrade::{Change, Overview, overview, request}; }
    { use e2d_core::operator::upgrade::Change::{To, Abort}; }
    { use e2d_core::plan::{Plan, TRACKS, Track, Verdict, adopt, archive, backoff, birth, changes, claim, clone,
        defrag, differ, disk, drill, ending, evict, fence, follow, found, import, join, learn, learner, plan,
        prune, record, recover, republish, resize, restart, restore, resync, say, shared, space, stop, upgrade, vows}; }
    { use e2d_core::plan::Track::{Node, Members, Backup, Drill}; }
    { use e2d_core::plan::Verdict::{Idle, Wait, Act}; }
    { use e2d_core::plan::adopt::{consider, is_unrecorded}; }
    { use e2d_core::plan::archive::{consider}; }
    { use e2d_core::plan::birth::{consider}; }
    { use e2d_core::plan::changes::{Recording, leads_on, recording, rest}; }
    { use e2d_core::plan::claim::{consider}; }
    { use e2d_core::plan::clone::{consider}; }
    { use e2d_core::plan::defrag::{consider, space}; }
    { use e2d_core::plan::differ::{consider, own}; }
    { use e2d_core::plan::disk::{consider}; }
    { use e2d_core::plan::drill::{consider, room_bytes}; }
    { use e2d_core::plan::ending::{consider}; }
    { use e2d_core::plan::evict::{consider}; }
    { use e2d_core::plan::fence::{consider}; }
    { use e2d_core::plan::follow::{consider}; }
    { use e2d_core::plan::found::{consider}; }
    { use e2d_core::plan::join::{consider}; }
    { use e2d_core::plan::learn::{consider}; }
    { use e2d_core::plan::learner::{consider, invitation}; }
    { use e2d_core::plan::prune::{consider}; }
    { use e2d_core::plan::record::{consider, of}; }
    { use e2d_core::plan::recover::{consider}; }
    { use e2d_core::plan::republish::{applies}; }
    { use e2d_core::plan::resize::{cancel_join, consider, stay_drained}; }
    { use e2d_core::plan::restart::{consider}; }
    { use e2d_core::plan::restore::{bump, consider}; }
    { use e2d_core::plan::resync::{obstacle}; }
    { use e2d_core::plan::say::{look_every, word}; }
    { use e2d_core::plan::shared::{consider}; }
    { use e2d_core::plan::space::{consider}; }
    { use e2d_core::plan::stop::{consider}; }
    { use e2d_core::plan::upgrade::{consider, halt, own, prepare_join, snapshot}; }
    { use e2d_core::plan::vows::{consider}; }
    { use e2d_core::quorum::{majority, reached, record_covers}; }
    { use e2d_core::raftid::{cluster, founder, token}; }
    { use e2d_core::reason::{Reason}; }
    { use e2d_core::reason::Reason::{MembersDiffer, AlarmRaised, DataNotSeen, DataUnseen, DataUnreadable,
        OtherClusterKnown, UnexpectedData, StoreNotSeen, StoreTrouble, BackupsWithoutLineage, OldBackups,
        NodesMissing, WordsMissing, SomebodyHasData, LineageVanished, AnothersTurn, FoundersMissing,
        LeaderUnattended, OtherLineageStored, VowedToOthers, VowsConflict, ClaimNotInStore, StoreNotShared,
        StoreNotSharedBy, ClaimUnderWay, NotProvedGone, EpochHasData, NoArchive, MajorityLost, StopsFirst,
        ArchiveMissing, Keeps, Paused, LostMayLive, MayBeRewritten, NothingToFollow, ArchiveClosed, LineageStands,
        NewerEpochForms, NewerEpochKnown, StoreLags, ClaimsConflict, AnswersMissing, DiskWentBack, Cloned,
        Elsewhere, ArchiveIsAhead, RemovedAndAlone, NoInvitation, NoSeat, NoQuorum, EtcdLocked, SnapshotAuth,
        StillLearner, Settling, Stopping, HashesDiffer, GatedMissing, OthersReopen, DeathNotProved, Alive,
        QuorumAtRisk, RecordLags, AnotherUnhealthy, CatchingUp, LearnerNotStarted, ProgressUnknown,
        NotDefragmented, DefragWasSlow, SpaceIsFreed, QuotaUsedUp, NoDrillWithout, NoRoomToRestore, ListTooOld,
        Backoff, Held, ZonesPending, SnapshotDamaged, Upgrade, Drained, Resizing}; }
    { use e2d_core::recovery::{Recovery, suggest}; }
    { use e2d_core::report::{Line, Report}; }
    { use e2d_core::resize::{Change, Preview, Refusal, in_progress}; }
    { use e2d_core::resize::Change::{Size, Drain, Undrain}; }
    { use e2d_core::resize::Refusal::{InvalidSize, UnknownNode, Blocked, Upgrading, TooFewSpares, PeerTooOld,
        InProgress, StalePeerUrl}; }
    { use e2d_core::retention::{Kept, Recorded, Rules, Step, is_over, superfluous}; }
    { use e2d_core::rollout::{Condition, Rollout, Step, Target}; }
    { use e2d_core::rollout::Step::{EnableDowngrade, EndDowngrade, AdvanceLog}; }
    { use e2d_core::safety::{Death, ETCD_HEARS, Evidence, Obsolete, doubted_machines, is_present, may_be_dead,
        may_change, prove_dead, prove_gone, prove_never_served, prove_obsolete, prove_stalled, prove_stray,
        prove_told, prove_unstarted}; }
    { use e2d_core::time::{Moment}; }
    { use e2d_core::upgrade::{classify_exit, closest, in_progress, is_mixed, is_unproven, select}; }
    { use e2d_core::version::{Binaries, Release, Requested, Server, Versions}; }
    { use e2d_core::vow::{Vow}; }
    { use e2d_core::word::{DataFault, DecodeError, Departure, EtcdWord, Invitation, Known, KvHash, Log, Past,
        Progress, Space, StoreWord, Word}; }
    { use e2d_core::word::DataFault::{None, Suspected, Corrupt}; }
    { use e2d_core::word::DecodeError::{UnknownVersion, Malformed}; }
    { use e2d_core::word::Departure::{Staying, Queued, Stopping}; }
    { use e2d_core::word::EtcdWord::{Stopped, Gated, Open}; }
    { use e2d_core::word::Past::{NeverRan, Ran, Opened}; }
    { use e2d_core::word::StoreWord::{None, Unknown, Absent, Lineage, ArchivesOnly, Differs}; }
    { use e2d_ec2::{Client, Error, Hook, Identity, Imds, Instance, Membership, Transition}; }
    { use e2d_ec2::Error::{Denied, Failed, Metadata}; }
    { use e2d_ec2::Transition::{Launch, Termination}; }
    { use e2d_etcd::{child, client, datadir, durable, in_background, launch, observe, programs, restore, scrape,
        scratch, socket, stall, version}; }
    { use e2d_etcd::child::{Cause, Child, Exit, FindError, Found, LONGEST_LINE, MOST_LINES, Record, RunId,
        SpawnError, User, find, spawn, user_of}; }
    { use e2d_etcd::child::Cause::{Stopped, RemovedFromCluster, DataCorrupt, DiskFull, PortInUse, NewerData,
        Certificate, BadFlag, Panicked, Killed, Other}; }
    { use e2d_etcd::child::FindError::{Record, Process}; }
    { use e2d_etcd::child::Found::{Nothing, Running, Ended}; }
    { use e2d_etcd::child::SpawnError::{Launch, InUse, Unseen, Prepare, Start, Watch}; }
    { use e2d_etcd::child::User::{Process, Unseen}; }
    { use e2d_etcd::client::{Alarm, AlarmKind, CallError, Change, Changes, Chunk, Client, Credentials, Effect,
        Kind, KvHash, Login, MARKER, Member, Place, Reading, Session, Snapshot, Status, TlsSettings, VOLATILE_PREFIX}; }
    { use e2d_etcd::client::AlarmKind::{NoSpace, Corrupt}; }
    { use e2d_etcd::client::Effect::{None, Unknown}; }
    { use e2d_etcd::client::Kind::{NotConnected, Timeout, Unavailable, NoLeader, NotLeader, LeaderChanged,
        NoQuorum, Unhealthy, NotEnoughStarted, LearnerNotReady, NotLearner, TooManyLearners, MemberNotFound,
        PeerUrlExists, BadTransferee, NotForLearners, Compacted, FutureRevision, NoSpace, Corrupt, AuthRequired,
        Busy, Other}; }
    { use e2d_etcd::client::Login::{Passwords, Certificate, Token}; }
    { use e2d_etcd::client::Place::{Unix, Tcp}; }
    { use e2d_etcd::client::Reading::{Local, Linearizable}; }
    { use e2d_etcd::datadir::{Contents, Damage, HardState, InspectError, MemberData, Position, Torn, copy_whole,
        create, disk, home, inspect, inspect_beside, is_mount, quarantine, stranger}; }
    { use e2d_etcd::datadir::Contents::{Absent, Empty, Unlogged, Member, Damaged, Foreign, OtherOwner}; }
    { use e2d_etcd::datadir::disk::{Disk}; }
    { use e2d_etcd::datadir::quarantine::{Aside, Keep, QuarantineError, list, prune, put_aside}; }
    { use e2d_etcd::datadir::quarantine::QuarantineError::{InUse, Io}; }
    { use e2d_etcd::durable::{free_bytes, may_pass, private_dir, remove, remove_tree, rename, size_bytes, sync_dir,
        sync_tree, write}; }
    { use e2d_etcd::launch::{Compaction, Extra, ExtraError, Gate, Launch, LaunchError, Start, Tls, Tuning, Url,
        UrlError, Urls}; }
    { use e2d_etcd::launch::Compaction::{Off, Periodic, Revisions}; }
    { use e2d_etcd::launch::ExtraError::{Malformed, Owned, Twice}; }
    { use e2d_etcd::launch::Gate::{Gated, Open}; }
    { use e2d_etcd::launch::LaunchError::{Name, Relative, NoUrl, NotAnAddress, NoCertificate, NotListed, Election,
        Unknown}; }
    { use e2d_etcd::launch::Start::{Found, Join, Resume}; }
    { use e2d_etcd::observe::{Ask, Hearing, Observation, Observer, Process}; }
    { use e2d_etcd::observe::Process::{Absent, Running, Ended}; }
    { use e2d_etcd::programs::{Alternatives, ArgumentError, FindError, Installed, Program, Programs,
        RestorePrograms, find}; }
    { use e2d_etcd::programs::ArgumentError::{Unknown, Refused}; }
    { use e2d_etcd::programs::FindError::{Missing, NotExecutable, Run, Silent, Unasked, Version, TooOld}; }
    { use e2d_etcd::restore::{RestoreError, Restored, Skeleton, clear, clear_at, expected, made_bytes, restore,
        restore_in_place}; }
    { use e2d_etcd::restore::RestoreError::{NotFounding, NotAFounder, NotEmpty, InUse, Io, Inspect, SetAside, Tool,
        Unexpected}; }
    { use e2d_etcd::scrape::{Latency, Metrics, ScrapeError, all_metrics, health, metrics, versions}; }
    { use e2d_etcd::scrape::ScrapeError::{Timeout, Connect, Read, Status}; }
    { use e2d_etcd::scratch::{LOG, Scratch, ScratchError}; }
    { use e2d_etcd::scratch::ScratchError::{Io, Ended, Ask}; }
    { use e2d_etcd::socket::{CLIENT, CLIENT_TLS, METRICS, connect}; }
    { use e2d_etcd::stall::{Stall}; }
    { use e2d_etcd::version::{EtcdVersion, Minor, VersionError}; }
    { use e2d_etcd::version::Minor::{V3_4, V3_5, V3_6, V3_7}; }
    { use e2d_etcd::version::VersionError::{Unreadable, TooOld, TooNew}; }
    { use e2d_gossip::{AskError, Counters, Engine, Event, Gossip, Incoming, Input, Item, KeyError, KeyFit, Keyring,
        MAX_DATAGRAM_BYTES, MAX_FRAME_BYTES, MAX_ITEM_BYTES, MAX_ORIGINS, MAX_TOPICS, MasterSecret, Output, Peer,
        PeerStatus, Place, Places, PublishError, Refusal, Rejection, Send, Settings, SettingsError, ShellCounters,
        ShellSettings, StartError, State, Timing, Via, View, fuzz}; }
    { use e2d_gossip::AskError::{TooLong, Silent, Busy, Stopped}; }
    { use e2d_gossip::Event::{Up, Down, Replaced, Cloned, Item, ItemsEnded, Question, Answer, Refused}; }
    { use e2d_gossip::Input::{Tick, Datagram, Stream, Seeds, Publish, Ask, Answer, Keys, Leave}; }
    { use e2d_gossip::KeyError::{TooShort, Derivation}; }
    { use e2d_gossip::KeyFit::{Newest, Other}; }
    { use e2d_gossip::PublishError::{TooLong, Stopped}; }
    { use e2d_gossip::Refusal::{TooLong, TooManyTopics, Keys, Left}; }
    { use e2d_gossip::Rejection::{Truncated, Oversized, Version, UnknownKey, Forged, Own, Unbound, OtherBoot,
        NoSession, Replayed, Stale, Alias, Limited, UnknownKind, Malformed, Full, AddressClash, Swim}; }
    { use e2d_gossip::SettingsError::{ZeroBoot, Address, Key}; }
    { use e2d_gossip::StartError::{Settings, Listen, Random}; }
    { use e2d_gossip::State::{Alive, Suspect, Down}; }
    { use e2d_gossip::Via::{Datagram, Stream}; }
    { use e2d_gossip::fuzz::{payload}; }
    { use e2d_netns::{Door, Namespace, Network, NetworkError}; }
    { use e2d_netns::NetworkError::{NotRoot, Size, Missing, Failed, Enter}; }
    { use e2d_pki::{AUTHORITY_LIFE, Attribute, Authority, AuthorityError, AuthorityFiles, Certificate,
        CertificateError, Existing, Exposure, ExtendedUsage, GossipSecret, GossipSecrets, Host, HostError,
        Identity, IdentityError, IdentityFiles, KeyError, KeyType, LARGEST_FILE_BYTES, LONGEST_VALUE, Leaf,
        LoadError, Name, NameError, Owner, PemError, PrivateKey, ReadError, Role, SaveError, Saved, SecretSource,
        THROWAWAY_LIFE, Throwaway, Usage, Validity, Warning, cluster, gossip, inspect, issue, kubeconfig, leaf,
        renew, rotate, tls, vault, write_file}; }
    { use e2d_pki::Attribute::{Country, State, Locality, Organization, OrganizationalUnit, CommonName, Other}; }
    { use e2d_pki::AuthorityError::{Key, Pem, Certificate, Mismatch, NotAnAuthority, Subject, Name, Clock, Write}; }
    { use e2d_pki::Existing::{Keep, Replace}; }
    { use e2d_pki::Exposure::{Owner, Group, World}; }
    { use e2d_pki::ExtendedUsage::{ServerAuth, ClientAuth, Any, Other}; }
    { use e2d_pki::Host::{Dns, Ip}; }
    { use e2d_pki::HostError::{Invalid, Port, Unspecified}; }
    { use e2d_pki::IdentityError::{Read, Pem, Certificate, Version, Expired, NotYetValid, Key, Mismatch, Exposed,
        NotAnAuthority, NoAuthority, Tls}; }
    { use e2d_pki::KeyError::{Pem, Rejected, Library}; }
    { use e2d_pki::KeyType::{Rsa2048, EcdsaP256}; }
    { use e2d_pki::LoadError::{Read, Exposed, Authority}; }
    { use e2d_pki::NameError::{Value, Country, Twice, Unknown}; }
    { use e2d_pki::PemError::{NotPem, Damaged, NoCertificate, NoPrivateKey, SeveralPrivateKeys, Encrypted}; }
    { use e2d_pki::ReadError::{Missing, NotAFile, TooLarge, Io}; }
    { use e2d_pki::Role::{None, Read, Operate}; }
    { use e2d_pki::SaveError::{Exists, KeyElsewhere, ExistingKey, Read, Authority, Write}; }
    { use e2d_pki::Saved::{Created, Completed, Replaced}; }
    { use e2d_pki::SecretSource::{AuthorityKey, KeyFile}; }
    { use e2d_pki::Usage::{Server, Client, ServerAndClient}; }
    { use e2d_pki::Warning::{GroupCanReachKey, AuthorityNotValid, Interrupted}; }
    { use e2d_pki::cluster::{AGGREGATOR, Controller, KUBELET_CLIENT, MASTERS, Program, SERVICE_ACCOUNT, Trust,
        Wanted, administrator, secrets}; }
    { use e2d_pki::cluster::Program::{E2d, ApiServer, ControllerManager, Scheduler, Authenticator, Kubelet,
        Monitoring, Lifecycle, Dns}; }
    { use e2d_pki::cluster::Trust::{Etcd, Kubernetes, Aggregation}; }
    { use e2d_pki::cluster::secrets::{ENCRYPTION_KEYS, GOSSIP_KEY, Owner, SecretsError, check, complete, copy,
        encryption_keys, names}; }
    { use e2d_pki::cluster::secrets::SecretsError::{Vault, Key, Authority, Lost, Differs, Strangers, Missing, Gone}; }
    { use e2d_pki::gossip::{GossipSecret, GossipSecrets, LEAST_BYTES, LEAST_CHARACTERS, LEAST_VARIETY, MOST_BYTES,
        MaterialError, SECRET_BYTES, SecretError, SecretSource, load_authority_der, load_material, load_passphrase}; }
    { use e2d_pki::gossip::MaterialError::{TooLarge, NotEncoded, TooShort, NotRandom, Pem}; }
    { use e2d_pki::gossip::SecretError::{Read, Exposed, Key, Material, NoPassphrase, Same}; }
    { use e2d_pki::inspect::{CertificateReport, Content, FORMAT, FileReport, Inspection, PrivateKeyFile, Problem,
        Verdict, blocks, inspect, json, problems, table}; }
    { use e2d_pki::inspect::Content::{Certificates, PrivateKey, UnusableKey, Unknown}; }
    { use e2d_pki::inspect::PrivateKeyFile::{Found, Another, Absent}; }
    { use e2d_pki::inspect::Verdict::{Authority, Trusted, AuthorityAbsent, Expired, NotYetValid, AuthorityNotValid,
        Refused}; }
    { use e2d_pki::issue::{Action, ApplyError, Found, FoundPair, IssueError, Outcome, Plan, Reason, Verdict, apply,
        is_good, observe, plan, run}; }
    { use e2d_pki::issue::Action::{Issue, Finish}; }
    { use e2d_pki::issue::ApplyError::{Key, Authority, Write}; }
    { use e2d_pki::issue::Found::{Missing, Hidden, Damaged, Interrupted, Pair}; }
    { use e2d_pki::issue::IssueError::{Folder, Apply}; }
    { use e2d_pki::issue::Reason::{Missing, Damaged, OtherIssuer, Differs, Exposed, NotYetValid, Expired, Due}; }
    { use e2d_pki::issue::Verdict::{Good, AuthorityEnds, Issue, Finish, Unknown, AuthorityInvalid}; }
    { use e2d_pki::kubeconfig::{Authority, Credential, Kubeconfig, inline}; }
    { use e2d_pki::kubeconfig::Authority::{File, Inline}; }
    { use e2d_pki::kubeconfig::Credential::{Files, Inline, AwsIam}; }
    { use e2d_pki::leaf::{BACKDATED, Difference, LEAF_LIFE, Leaf, Usage, etcd}; }
    { use e2d_pki::leaf::Difference::{Version, Subject, Usage, Hosts}; }
    { use e2d_pki::renew::{Found, Issuer, State, find, run, wake_at}; }
    { use e2d_pki::renew::State::{Seen, Left, Failed}; }
    { use e2d_pki::rotate::{RotateError, Step, step}; }
    { use e2d_pki::rotate::RotateError::{OutOfOrder, Load, Save, Read, Pem, Certificate, Write}; }
    { use e2d_pki::rotate::Step::{Trust, Issue, Drop}; }
    { use e2d_pki::tls::{Live, client_config, server_config}; }
    { use e2d_pki::vault::{BoxFuture, Folder, Vault, VaultError}; }
    { use e2d_support::{code, durable, error, mounts}; }
    { use e2d_support::code::{Code}; }
    { use e2d_support::code::Code::{DeltaSkipped, DataQuarantined, PartialUploadLeft, EtcdPidFileError,
        EtcdStopTimeout, GossipDuplicateNode, GossipRequestRejected, GossipAcceptFailed, ProxyUrlInvalid}; }
    { use e2d_support::durable::{Owner, create, lock, parent_dir, private_dir, remove, remove_tree, rename,
        sync_dir, sync_tree, write}; }
    { use e2d_support::error::{chain, sources}; }
    { use e2d_support::mounts::{MOUNTINFO, Mount, device_numbers, parse, unescape}; }
    { use e2d_terminal::{exit, output, reference, spelling}; }
    { use e2d_terminal::exit::{Complaint, Exit, Failure, conclude}; }
    { use e2d_terminal::output::{Format, OutputError, Table, json, note, offer, print}; }
    { use e2d_terminal::reference::{markdown}; }
    { use e2d_terminal::spelling::{nearest}; }
}

/// Methods, associated constants and fields.
#[rustfmt::skip]
pub fn members() {
    {
        use addons::Addon as T;
        _ = |T { name, description, enabled, images, .. }| ();
    }
    {
        use addons::Api as T;
        _ = T::new;
    }
    {
        use addons::Change as T;
        _ = |T { addon, object, action }| ();
    }
    {
        use addons::Chart as T;
        _ = T::id;
        _ = |T { name, namespace, repo, version, values, skip_crds }| ();
    }
    {
        use addons::Connection as T;
        _ = |T { kubeconfig, context }| ();
    }
    {
        use addons::Error as T;
        _ = |T { code, .. }| ();
    }
    {
        use addons::Facts as T;
        _ = |T { cluster, account_id, controller_addresses, pod_subnets, pod_security_groups, trusted_cidrs,
            bootstrap_role_arn, admin_role_arn, sso_admin_role_arn, addon_role_arns, termination_queue_url,
            cni_registry, stack }| ();
    }
    {
        use addons::FieldChange as T;
        _ = |T { path, before, after }| ();
    }
    {
        use addons::Helm as T;
        _ = T::new;
    }
    {
        use addons::IamRole as T;
        _ = |T { name, arn, cluster_role, namespaces }| ();
    }
    {
        use addons::Id as T;
        _ = |T { group, kind, namespace, name }| ();
    }
    {
        use addons::Input as T;
        _ = |T { cluster, kubernetes_version, domain, dns_address, peers, api_host, api_port, region,
            tag_namespace, tag_separator, tags, namespaces, secrets, charts, termination_webhook_url,
            termination_webhook_template, settings, facts }| ();
    }
    {
        use addons::Object as T;
        _ = T::is_sensitive;
        _ = |T { addon, id, body }| ();
    }
    {
        use addons::Observed as T;
        _ = T::desired;
    }
    {
        use addons::Patch as T;
        _ = |T { object, merge }| ();
    }
    {
        use addons::Peer as T;
        _ = |T { zone, resolver }| ();
    }
    {
        use addons::Plan as T;
        _ = T::writes;
        _ = |T { changes, unchanged, .. }| ();
    }
    {
        use addons::Readiness as T;
        _ = |T { addon, object, waiting }| ();
    }
    {
        use addons::Rendered as T;
        _ = T::to_yaml;
        _ = |T { objects, charts }| ();
    }
    {
        use addons::Secret as T;
        _ = |T { name, namespace, data, labels, annotations }| ();
    }
    {
        use addons::Settings as T;
        _ = T::is_default;
        _ = |T { enabled, aws, images, image_registry, patches, api_host, dns_upstreams, iam_roles, pod_iam_roles,
            cross_cluster_role, ebs_snapshots, datadog_site }| ();
    }
    {
        use control_plane::boot::Boot as T;
        _ = (T::plan, T::apply, T::preview, T::run);
        _ = |T { controller, root, owners }| ();
    }
    {
        use control_plane::boot::BootError as T;
        _ = |T { step, source }| ();
    }
    {
        use control_plane::boot::Cause as T;
        _ = T::code;
    }
    {
        use control_plane::boot::Step as T;
        _ = (T::ALL, T::DISK);
    }
    {
        use control_plane::cli::Cli as T;
        _ = T::carry_out;
        _ = |T { verb }| ();
    }
    {
        use control_plane::cluster::Cluster as T;
        _ = (T::kubernetes_version, T::api_address, T::dns_address, T::mirror);
        _ = |T { name, service_cidr, cluster_domain, coredns_clusterip_index, api_port, cgroup_driver,
            fail_cgroup_v1, legacy_master_taint, key_type, enable_iam_authenticator, service_account_issuers,
            controller_count, kubernetes_version, downloads, api_access_cidrs, ssh_access_cidrs,
            agent_name_prefixes, instance_type, rootfs_size_gb, cni_provider, enable_coredns, coredns_domains,
            enable_sealed_secrets, enable_clusterip_routes, install_default_namespaces, install_default_services,
            extra_namespaces, extra_helm_charts, extra_secrets, node_termination_webhook_url,
            node_termination_webhook_template, datadog_secrets, dd_forward_audit_logs, docker_registry_cache,
            addons, .. }| ();
    }
    {
        use control_plane::cluster::ClusterFile as T;
        _ = (T::local, T::environment, T::endpoint, T::name, T::names, T::stack, T::addons);
        _ = |T { clusters, namespace, purpose, phase, region, sysenv, public_base_domain, tag_namespace,
            tag_separator, team, vpc_id, subnet_ids, pod_subnet_ids, peered_cidrs, hosted_zone_id,
            sso_admin_role_arn, cni_registry, key_pair, ssh_users, prompt_color, ami_owner, ami_id,
            ami_name_prefix, backups_bucket, e2d_snapshot_retention_time }| ();
    }
    {
        use control_plane::cluster::HelmChart as T;
        _ = |T { chart, namespace, repo, version, values, skip_crd_rendering }| ();
    }
    {
        use control_plane::cluster::PeerDomain as T;
        _ = |T { sysenv, resolver, domain }| ();
    }
    {
        use control_plane::cluster::Problem as T;
        _ = |T { cluster, what }| ();
    }
    {
        use control_plane::cluster::Secret as T;
        _ = |T { name, namespace, string_data, labels, annotations }| ();
    }
    {
        use control_plane::cluster::SshUser as T;
        _ = |T { name, groups, ssh_authorized_keys }| ();
    }
    {
        use control_plane::code::Code as T;
        _ = T::of;
    }
    {
        use control_plane::controller::AwsResources as T;
        _ = |T { backup_kms_key, auto_scaling_groups, route_targets }| ();
    }
    {
        use control_plane::controller::Controller as T;
        _ = (T::leaves, T::services, T::files, T::own_api, T::secret_files, T::resolver_files, T::problems);
        _ = |T { name, cluster, domain, tag_namespace, endpoint, machine, controllers, secrets, backups,
            retention_days, aws, root }| ();
    }
    {
        use control_plane::controller::MissingSecret as T;
        _ = T::code;
    }
    {
        use control_plane::controller::SharedSecrets as T;
        _ = (T::read, T::authority);
    }
    {
        use control_plane::machine::Instance as T;
        _ = |T { id, kind }| ();
    }
    {
        use control_plane::machine::Machine as T;
        _ = T::of;
        _ = |T { node, address, zone, region, instance, labels }| ();
    }
    {
        use control_plane::registration::Registrar as T;
        _ = (T::new, T::rights, T::mark);
    }
    {
        use control_plane::registration::RegistrationError as T;
        _ = T::code;
    }
    {
        use control_plane::restart::NotYet as T;
        _ = T::code;
    }
    {
        use control_plane::service::Service as T;
        _ = (T::variables, T::told, T::arguments_file);
        _ = |T { name, binary, program, arguments, environment, configuration, ready }| ();
    }
    {
        use control_plane::systemd::UnitError as T;
        _ = T::code;
    }
    {
        use control_plane::tree::File as T;
        _ = |T { path, text, private }| ();
    }
    {
        use control_plane::local::place::ControllerPicture as T;
        _ = |T { number, address, trouble, has_rights, programs }| ();
    }
    {
        use control_plane::local::place::Picture as T;
        _ = (T::programs, T::is_ready);
        _ = |T { controllers }| ();
    }
    {
        use control_plane::local::place::Place as T;
        _ = (T::vault, T::backups, T::disks, T::has_disks, T::disk, T::log, T::lock, T::kubeconfig, T::death,
            T::setting);
    }
    {
        use control_plane::local::place::ProgramPicture as T;
        _ = |T { name, pid, is_ready, restarts }| ();
    }
    {
        use control_plane::local::place::Setting as T;
        _ = |T { controllers, port, programs, file }| ();
    }
    {
        use control_plane_aws::Aws as T;
        _ = (T::stack, T::stack_template, T::stack_resources, T::stack_events, T::delete_stack,
            T::continue_rollback, T::parameter, T::set_parameter, T::delete_parameter, T::parameters, T::routes_to,
            T::create_route, T::replace_route, T::remove_routes, T::bucket_exists, T::has_objects, T::upload_text,
            T::upload_file, T::delete_versions, T::delete_bucket_if_empty, T::vpcs, T::resolves_private_zones,
            T::subnets, T::subnet_routing, T::security_group_ids, T::prefix_lists, T::prefix_list_entries,
            T::public_zones, T::security_group_members, T::delete_interface, T::volume_ids, T::kms_key_state,
            T::delete_key, T::interface_limits, T::images, T::architectures, T::groups, T::groups_tagged,
            T::set_capacity, T::resize, T::terminate_and_decrement, T::unprotect, T::launch_failure,
            T::lifecycle_hooks, T::get_with_etag, T::put_if_unchanged, T::connect, T::region, T::caller, T::config,
            T::create_change_set, T::change_set, T::execute_change_set, T::delete_change_set, T::is_versioned,
            T::blocks_public_access, T::bucket_policy, T::unencrypted_volumes, T::interfaces, T::launches);
    }
    {
        use control_plane_aws::AwsError as T;
        _ = (T::is, T::is_transient);
        _ = |T { kind, action, code, message }| ();
    }
    {
        use control_plane_aws::Caller as T;
        _ = |T { account, arn }| ();
    }
    {
        use control_plane_aws::Group as T;
        _ = (T::active, T::is_outdated);
        _ = |T { name, size, template_version, suspended, instances }| ();
    }
    {
        use control_plane_aws::GroupInstance as T;
        _ = |T { id, lifecycle, template_version, protected }| ();
    }
    {
        use control_plane_aws::GroupMember as T;
        _ = |T { id, description, instance, is_available }| ();
    }
    {
        use control_plane_aws::Identity as T;
        _ = T::ask;
        _ = |T { instance_id, instance_type, availability_zone, region, private_ip, tags }| ();
    }
    {
        use control_plane_aws::Image as T;
        _ = |T { id, name, created, root_device }| ();
    }
    {
        use control_plane_aws::Interface as T;
        _ = |T { id, available, instance, source_dest_check }| ();
    }
    {
        use control_plane_aws::Launch as T;
        _ = |T { instance, time, instance_type, requires_imds_v2 }| ();
    }
    {
        use control_plane_aws::Metadata as T;
        _ = T::is_terminating;
    }
    {
        use control_plane_aws::Parameters as T;
        _ = (T::connect, T::of, T::reencrypt, T::keys);
    }
    {
        use control_plane_aws::ResourceChange as T;
        _ = |T { action, logical_id, kind, properties }| ();
    }
    {
        use control_plane_aws::Route as T;
        _ = |T { interface, is_blackhole }| ();
    }
    {
        use control_plane_aws::Size as T;
        _ = T::ZERO;
        _ = |T { min, max, desired }| ();
    }
    {
        use control_plane_aws::Stack as T;
        _ = |T { id, name, status, reason, outputs, is_protected }| ();
    }
    {
        use control_plane_aws::StackEvent as T;
        _ = T::is_of_stack;
        _ = |T { id, resource, reason }| ();
    }
    {
        use control_plane_aws::StackResource as T;
        _ = |T { logical_id, physical_id, kind, status }| ();
    }
    {
        use control_plane_aws::Subnet as T;
        _ = |T { id, vpc_id, zone, tags }| ();
    }
    {
        use control_plane_aws::SubnetRouting as T;
        _ = |T { id, subnets, is_main, has_default_route, is_public }| ();
    }
    {
        use control_plane_aws::TemplateSource as T;
        _ = T::MAX_BODY_BYTES;
    }
    {
        use control_plane_aws::Vpc as T;
        _ = |T { id, cidrs }| ();
    }
    {
        use control_plane_dns::Listener as T;
        _ = (T::bind, T::serve, T::relay);
    }
    {
        use control_plane_dns::Nodes as T;
        _ = (T::set, T::remove, T::mark_stale, T::count);
    }
    {
        use control_plane_dns::Zones as T;
        _ = T::new;
        _ = |T { nodes, services, .. }| ();
    }
    {
        use control_plane_services::Announcement as T;
        _ = (T::TOPIC, T::encode);
    }
    {
        use control_plane_services::Catalog as T;
        _ = (T::services, T::is_synced);
    }
    {
        use control_plane_services::Instance as T;
        _ = |T { name, port, is_healthy }| ();
    }
    {
        use control_plane_services::Pool as T;
        _ = (T::join, T::address, T::set_seeds, T::has_any, T::wrong_key_packets, T::announce, T::catalog, T::leave);
    }
    {
        use control_plane_services::PoolKey as T;
        _ = (T::parse, T::derive);
    }
    {
        use control_plane_services::Seed as T;
        _ = (T::resolve, T::source_address);
    }
    {
        use control_plane_services::Service as T;
        _ = |T { name, port, check }| ();
    }
    {
        use control_plane_services::Services as T;
        _ = T::as_slice;
    }
    {
        use control_plane_stack::Config as T;
        _ = T::check;
        _ = |T { names, cluster_file, kubernetes_version, downloads, endpoint, api_port, service_cidr, dns_address,
            cluster_domain, clusterip_routes, controller_count, instance_type, root_volume_gib, key_pair,
            ssh_users, prompt_color, peered_cidrs, api_access_cidrs, ssh_access_cidrs, agent_name_prefixes,
            datadog_path }| ();
    }
    {
        use control_plane_stack::Controller as T;
        _ = |T { zone, subnet_id, group, network_interface_id, launch_template_id, address, public_address }| ();
    }
    {
        use control_plane_stack::Error as T;
        _ = T::hint;
    }
    {
        use control_plane_stack::Facts as T;
        _ = T::check;
        _ = |T { account_id, vpc_id, vpc_cidrs, subnets, current_subnets, default_security_groups, prefix_lists,
            prefix_list_cidrs, hosted_zone_id, image, package, route_tables }| ();
    }
    {
        use control_plane_stack::Image as T;
        _ = |T { id, root_device, architecture }| ();
    }
    {
        use control_plane_stack::Names as T;
        _ = (T::stack, T::key_stack, T::backups_stack, T::group, T::partition, T::secrets_path, T::key_alias,
            T::key_alias_arn, T::bucket, T::backup_prefix, T::backup_url, T::artifact_prefix, T::tag, T::tags,
            T::controller_tags, T::agent_tags);
        _ = |T { environment, cluster, region, tag_prefix, team, purpose, phase, custom_bucket }| ();
    }
    {
        use control_plane_stack::Outputs as T;
        _ = T::parse;
        _ = |T { name, endpoint, service_cidr, coredns_clusterip, cluster_domain, bootstrap_role_arn,
            admin_role_arn, controller_role_arn, worker_role_arn, worker_instance_profile_arn,
            controller_security_group, worker_security_group, pod_security_group, advertiser_instance_profile_arn,
            advertiser_security_group, termination_queue_url, backup_url, vpc_id, hosted_zone_id, owns_hosted_zone,
            image_id, kubernetes_version, api_port, addon_role_arns, controllers }| ();
    }
    {
        use control_plane_stack::Subnet as T;
        _ = |T { id, zone, public }| ();
    }
    {
        use control_plane_stack::Template as T;
        _ = T::to_json;
    }
    {
        use control_plane_stack::components::Download as T;
        _ = |T { url, sha256 }| ();
    }
    {
        use control_plane_stack::user_data::Host as T;
        _ = |T { cluster_file, components, ssh_users, prompt_color }| ();
    }
    {
        use control_plane_stack::user_data::Peer as T;
        _ = |T { address, interface, group, route_tables }| ();
    }
    {
        use control_plane_stack::user_data::Resources as T;
        _ = |T { region, package, secrets_path, backups_url, kms_key_arn, controllers }| ();
    }
    {
        use control_plane_stack::user_data::SshUser as T;
        _ = |T { name, groups, ssh_authorized_keys }| ();
    }
    {
        use e2d::admin::Desk as T;
        _ = |T { picture, orders, home, gossip, revision }| ();
    }
    {
        use e2d::cli::Cli as T;
        _ = |T { verbose, command }| ();
    }
    {
        use e2d::cli::CompletionsArgs as T;
        _ = T::carry_out;
        _ = |T { shell }| ();
    }
    {
        use e2d::cli::DefragArgs as T;
        _ = T::carry_out;
        _ = |T { site, member }| ();
    }
    {
        use e2d::cli::DoctorArgs as T;
        _ = T::carry_out;
        _ = |T { output, run }| ();
    }
    {
        use e2d::cli::DrainArgs as T;
        _ = T::carry_out;
    }
    {
        use e2d::cli::EnvArgs as T;
        _ = T::carry_out;
        _ = |T { site, output }| ();
    }
    {
        use e2d::cli::GencertsArgs as T;
        _ = |T { issuer, hosts, client_role }| ();
    }
    {
        use e2d::cli::GenerateArgs as T;
        _ = T::carry_out;
        _ = |T { verb }| ();
    }
    {
        use e2d::cli::HoldArgs as T;
        _ = T::carry_out;
        _ = |T { site, reason, span }| ();
    }
    {
        use e2d::cli::InitArgs as T;
        _ = |T { ca_cert, ca_key, key_type }| ();
    }
    {
        use e2d::cli::InspectArgs as T;
        _ = |T { paths, output }| ();
    }
    {
        use e2d::cli::IssueArgs as T;
        _ = |T { name, common_name, organization, hosts, client, issuer }| ();
    }
    {
        use e2d::cli::IssuerArgs as T;
        _ = |T { ca_cert, ca_key, output_dir, key_type }| ();
    }
    {
        use e2d::cli::MembersArgs as T;
        _ = T::carry_out;
        _ = |T { site, watch, output, verb }| ();
    }
    {
        use e2d::cli::PauseArgs as T;
        _ = T::carry_out;
        _ = |T { site, yes, force, watching }| ();
    }
    {
        use e2d::cli::PkiArgs as T;
        _ = T::carry_out;
        _ = |T { verb }| ();
    }
    {
        use e2d::cli::PlanArgs as T;
        _ = T::carry_out;
        _ = |T { site, output }| ();
    }
    {
        use e2d::cli::RecoverArgs as T;
        _ = T::carry_out;
        _ = |T { site, lost, quarantine, yes, watching }| ();
    }
    {
        use e2d::cli::ReleaseArgs as T;
        _ = T::carry_out;
        _ = |T { site }| ();
    }
    {
        use e2d::cli::RenewArgs as T;
        _ = |T { paths }| ();
    }
    {
        use e2d::cli::ReportArgs as T;
        _ = T::carry_out;
    }
    {
        use e2d::cli::ResizeArgs as T;
        _ = T::carry_out;
    }
    {
        use e2d::cli::RestoreArgs as T;
        _ = T::carry_out;
        _ = |T { store, archive, revision, at, target, lost, allow_auth_rollback, dry_run, yes, timeout, output }| ();
    }
    {
        use e2d::cli::RestoreTarget as T;
        _ = |T { into, cluster }| ();
    }
    {
        use e2d::cli::ResumeArgs as T;
        _ = T::carry_out;
        _ = |T { site, watching }| ();
    }
    {
        use e2d::cli::RotateArgs as T;
        _ = |T { step, ca_cert, ca_key, key_type }| ();
    }
    {
        use e2d::cli::SecretsArgs as T;
        _ = |T { folder, store }| ();
    }
    {
        use e2d::cli::SiteArgs as T;
        _ = T::socket;
    }
    {
        use e2d::cli::SnapshotArgs as T;
        _ = T::carry_out;
        _ = |T { store, output, save_file, verb }| ();
    }
    {
        use e2d::cli::StatusArgs as T;
        _ = T::carry_out;
        _ = |T { site, watch, check, output }| ();
    }
    {
        use e2d::cli::StepDownArgs as T;
        _ = T::carry_out;
        _ = |T { site }| ();
    }
    {
        use e2d::cli::StoreArgs as T;
        _ = |T { site, .. }| ();
    }
    {
        use e2d::cli::TakeOverArgs as T;
        _ = T::carry_out;
        _ = |T { site }| ();
    }
    {
        use e2d::cli::UiArgs as T;
        _ = T::carry_out;
    }
    {
        use e2d::cli::UpgradeArgs as T;
        _ = T::carry_out;
    }
    {
        use e2d::cli::VerifyArgs as T;
        _ = |T { paths, hosts, output }| ();
    }
    {
        use e2d::cli::VersionArgs as T;
        _ = T::carry_out;
        _ = |T { output }| ();
    }
    {
        use e2d::cli::Watching as T;
        _ = |T { no_wait, timeout, output }| ();
    }
    {
        use e2d::cli::WhyArgs as T;
        _ = T::carry_out;
        _ = |T { site, member, last, cluster, local, output }| ();
    }
    {
        use e2d::config::ArchiveKeys as T;
        _ = |T { files, passphrases, kms, by, encrypts }| ();
    }
    {
        use e2d::config::Cluster as T;
        _ = (T::new, T::discovery, T::size, T::seeds);
    }
    {
        use e2d::config::Config as T;
        _ = |T { site, label, cluster, network, health, etcd, snapshots, log }| ();
    }
    {
        use e2d::config::ConfigFile as T;
        _ = T::read;
    }
    {
        use e2d::config::Draft as T;
        _ = (T::log, T::warnings);
    }
    {
        use e2d::config::Etcd as T;
        _ = |T { quota_bytes, heartbeat, election, compaction, defrag_gain_bytes, extra }| ();
    }
    {
        use e2d::config::EtcdAuth as T;
        _ = T::is_configured;
        _ = |T { user, password_files, certificate }| ();
    }
    {
        use e2d::config::Fault as T;
        _ = |T { reason, hint, unsupported }| ();
    }
    {
        use e2d::config::Given as T;
        _ = (T::with_file, T::read_file);
    }
    {
        use e2d::config::GossipKeys as T;
        _ = |T { seal, open }| ();
    }
    {
        use e2d::config::Health as T;
        _ = |T { check_interval, replace_after, recovers, cloud_program, hooks, drain_wait_file, resumes, imports,
            follows }| ();
    }
    {
        use e2d::config::KeyPair as T;
        _ = |T { cert, key }| ();
    }
    {
        use e2d::config::Keys as T;
        _ = |T { ca_cert, ca_key, server, peer, gossip }| ();
    }
    {
        use e2d::config::Log as T;
        _ = |T { format, level }| ();
    }
    {
        use e2d::config::Network as T;
        _ = (T::host, T::client, T::client_listen, T::peer, T::gossip, T::admin, T::metrics, T::metrics_transport,
            T::security);
    }
    {
        use e2d::config::Problem as T;
        _ = (T::of, T::hint, T::may_pass);
    }
    {
        use e2d::config::Reach as T;
        _ = |T { site, host, client_port, authority, server }| ();
    }
    {
        use e2d::config::Refused as T;
        _ = T::may_pass;
        _ = |T { problems }| ();
    }
    {
        use e2d::config::Security as T;
        _ = T::keys;
    }
    {
        use e2d::config::Site as T;
        _ = T::socket;
        _ = |T { data_dir, data_disk, store, aws, sse, archive_keys, ca_key, keep, etcd_bin_dir, etcd_auth,
            etcd_versions_dir }| ();
    }
    {
        use e2d::config::Snapshots as T;
        _ = |T { interval, drill_interval, delta_interval, delta_bytes, lifecycle }| ();
    }
    {
        use e2d::config::Warning as T;
        _ = |T { message, hint }| ();
    }
    {
        use e2d::http::ListenError as T;
        _ = |T { address, source }| ();
    }
    {
        use e2d::metrics::Covered as T;
        _ = |T { through, complete_at }| ();
    }
    {
        use e2d::metrics::Drilled as T;
        _ = |T { archive, epoch, drill }| ();
    }
    {
        use e2d::metrics::Metric as T;
        _ = |T { name, kind, labels, help }| ();
    }
    {
        use e2d::metrics::Numbers as T;
        _ = |T { started, wanted, acts, verdicts, store_errors, etcd_exits, detection, replacement, verified_at,
            restorable, records_changes, changes, drilled, left_out, sums_equal, sums_different, in_doubt, full_in,
            defragmentation, not_recorded, gossip }| ();
    }
    {
        use e2d::metrics::Picture as T;
        _ = |T { at, status, numbers, verdicts }| ();
    }
    {
        use e2d::admin::order::Receipt as T;
        _ = |T { id, name, epoch, revision, keys, plain_bytes, stored_bytes }| ();
    }
    {
        use e2d::admin::order::Request as T;
        _ = |T { order, by, answer }| ();
    }
    {
        use e2d::cli::exit::Complaint as T;
        _ = |T { error, hint }| ();
    }
    {
        use e2d::cli::exit::Exit as T;
        _ = T::code;
    }
    {
        use e2d::cli::exit::Failure as T;
        _ = (T::boxed, T::exit);
    }
    {
        use e2d::cli::output::Table as T;
        _ = (T::new, T::text, T::wrapped);
    }
    {
        use e2d::config::address::Listen as T;
        _ = T::on;
        _ = |T { ip, port }| ();
    }
    {
        use e2d::config::address::Seed as T;
        _ = |T { host, port }| ();
    }
    {
        use e2d::config::discovery::Hooks as T;
        _ = T::includes;
    }
    {
        use e2d::config::key::Decl as T;
        _ = (T::new, T::short, T::old_names, T::shape, T::places, T::default, T::found, T::old_default, T::detail,
            T::allowed, T::effect, T::secret, T::flags, T::variables, T::is_switch, T::is_list, T::file_line,
            T::long_help);
        _ = |T { name, short, old_names, value_name, shape, places, default, old_default, section, help, detail,
            allowed, example, effect, secret }| ();
    }
    {
        use e2d::config::key::Default as T;
        _ = T::shown;
    }
    {
        use e2d::config::key::Section as T;
        _ = (T::ALL, T::title);
    }
    {
        use e2d::config::value::Label as T;
        _ = T::as_str;
    }
    {
        use e2d::config::value::Size as T;
        _ = T::voters;
    }
    {
        use e2d_aws::Bucket as T;
        _ = (T::new, T::name, T::prefix);
    }
    {
        use e2d_aws::KmsArn as T;
        _ = T::new;
    }
    {
        use e2d_aws::KmsKey as T;
        _ = T::new;
    }
    {
        use e2d_aws::Login as T;
        _ = |T { endpoint, key, session }| ();
    }
    {
        use e2d_aws::S3Store as T;
        _ = (T::new, T::with_sse, T::check_conditional_writes, T::check_permissions, T::check_lifecycle_write);
    }
    {
        use e2d_aws::Sse as T;
        _ = T::kms_key;
    }
    {
        use e2d_backup::archive::Archive as T;
        _ = T::name;
        _ = |T { id, manifest }| ();
    }
    {
        use e2d_backup::archive::ArchiveName as T;
        _ = (T::key, T::folder, T::parse);
        _ = |T { epoch, revision, nonce }| ();
    }
    {
        use e2d_backup::archive::Check as T;
        _ = |T { format, archive, epoch, nonce, checked_at, by, outcome, drill }| ();
    }
    {
        use e2d_backup::archive::CheckError as T;
        _ = T::disposition;
    }
    {
        use e2d_backup::archive::Compression as T;
        _ = |T { codec, level, window_log }| ();
    }
    {
        use e2d_backup::archive::DecodeError as T;
        _ = T::is_damage;
    }
    {
        use e2d_backup::archive::Drill as T;
        _ = T::fault;
        _ = |T { ended_at, by, revision, result }| ();
    }
    {
        use e2d_backup::archive::Encoded as T;
        _ = |T { plain, stored }| ();
    }
    {
        use e2d_backup::archive::Encryption as T;
        _ = T::is_known;
        _ = |T { scheme, frame_bytes, data_key_id }| ();
    }
    {
        use e2d_backup::archive::Extent as T;
        _ = |T { size_bytes, sha256 }| ();
    }
    {
        use e2d_backup::archive::FetchError as T;
        _ = (T::is_damage, T::disposition);
    }
    {
        use e2d_backup::archive::Found as T;
        _ = |T { revision, compact_revision, keys, raft_index, raft_term, in_use_bytes, auth }| ();
    }
    {
        use e2d_backup::archive::Manifest as T;
        _ = (T::name, T::encode, T::decode);
        _ = |T { format, lineage, epoch, nonce, cluster_id, member_id, node_id, etcd_version, revision, raft_term,
            raft_index, sealed, created_at, plain, stored, compression, encryption, parent }| ();
    }
    {
        use e2d_backup::archive::Statement as T;
        _ = |T { lineage, epoch, nonce, cluster_id, member_id, node_id, etcd_version, revision, raft_term,
            raft_index, sealed, created_at }| ();
    }
    {
        use e2d_backup::archive::Took as T;
        _ = T::total_ms;
        _ = |T { fetch_ms, restore_ms, start_ms }| ();
    }
    {
        use e2d_backup::archive::WrappedKey as T;
        _ = |T { format, epoch, nonce, data_key_id, master_key_id, resolved_key_id, wrapping, wrapped }| ();
    }
    {
        use e2d_backup::archive::WriteError as T;
        _ = T::disposition;
    }
    {
        use e2d_backup::bolt::Cursor as T;
        _ = (T::new, T::key, T::is_bucket);
    }
    {
        use e2d_backup::bolt::Meta as T;
        _ = |T { page_size_bytes, pages, transaction, root, freelist }| ();
    }
    {
        use e2d_backup::bolt::Reached as T;
        _ = (T::none, T::count);
    }
    {
        use e2d_backup::catalogue::Contents as T;
        _ = (T::others, T::reaches, T::find);
        _ = |T { archives, damaged, unreadable, incomplete, left_out, old, foreign, ways, has_only_segments }| ();
    }
    {
        use e2d_backup::catalogue::Damaged as T;
        _ = |T { name, archive, reason }| ();
    }
    {
        use e2d_backup::catalogue::Listed as T;
        _ = (T::revision, T::stream);
        _ = |T { archive, verified, drill, unread }| ();
    }
    {
        use e2d_backup::catalogue::Reader as T;
        _ = (T::new, T::store, T::read);
    }
    {
        use e2d_backup::catalogue::Unreadable as T;
        _ = |T { name, lineage, reason }| ();
    }
    {
        use e2d_backup::catalogue::Way as T;
        _ = |T { from, reaches, written_at }| ();
    }
    {
        use e2d_backup::choice::Choice as T;
        _ = |T { chosen, passed_over }| ();
    }
    {
        use e2d_backup::choice::PassedOver as T;
        _ = |T { name, id, why }| ();
    }
    {
        use e2d_backup::choice::Wanted as T;
        _ = |T { lineage, epoch, bounds, named, trust }| ();
    }
    {
        use e2d_backup::contract::Property as T;
        _ = |T { name, check }| ();
    }
    {
        use e2d_backup::database::Alarm as T;
        _ = |T { member, kind }| ();
    }
    {
        use e2d_backup::database::Facts as T;
        _ = |T { revision, compact_revision, keys, changes, raft_index, raft_term, voters, learners,
            storage_version, cluster_version, members, alarms, leases, auth_enabled, auth_revision, size_bytes,
            in_use_bytes }| ();
    }
    {
        use e2d_backup::database::KeyValue as T;
        _ = |T { key, create_revision, mod_revision, version, value, lease }| ();
    }
    {
        use e2d_backup::database::Lease as T;
        _ = |T { id, ttl_seconds }| ();
    }
    {
        use e2d_backup::database::Member as T;
        _ = |T { id, name, peer_urls, client_urls, is_learner }| ();
    }
    {
        use e2d_backup::database::Position as T;
        _ = T::is_next_to;
        _ = |T { revision, change }| ();
    }
    {
        use e2d_backup::database::Record as T;
        _ = (T::key, T::lease);
        _ = |T { position, deletion, value }| ();
    }
    {
        use e2d_backup::keys::FileKey as T;
        _ = T::new;
    }
    {
        use e2d_backup::keys::KeyError as T;
        _ = T::disposition;
    }
    {
        use e2d_backup::keys::Keys as T;
        _ = (T::new, T::only_to_open, T::encrypts, T::first, T::rewrap, T::rewrap_place);
    }
    {
        use e2d_backup::keys::Passphrase as T;
        _ = T::new;
    }
    {
        use e2d_backup::keys::Wrapped as T;
        _ = |T { wrapping, bytes, resolved_key_id }| ();
    }
    {
        use e2d_backup::old::OldBackup as T;
        _ = T::archive;
        _ = |T { facts, .. }| ();
    }
    {
        use e2d_backup::old::OldKey as T;
        _ = T::of_authority;
    }
    {
        use e2d_backup::old::OldShelf as T;
        _ = (T::folder, T::describe, T::open, T::newest, T::put);
    }
    {
        use e2d_backup::retention::Pruner as T;
        _ = (T::snapshots, T::prune);
    }
    {
        use e2d_backup::retention::Superfluous as T;
        _ = T::is_empty;
        _ = |T { archives, remains, segments, .. }| ();
    }
    {
        use e2d_backup::secrets::Kept as T;
        _ = |T { secrets, passed_over }| ();
    }
    {
        use e2d_backup::secrets::SecretsError as T;
        _ = T::disposition;
    }
    {
        use e2d_backup::segment::Chain as T;
        _ = T::find;
        _ = |T { segments, reaches }| ();
    }
    {
        use e2d_backup::segment::End as T;
        _ = |T { revision, joint }| ();
    }
    {
        use e2d_backup::segment::Joint as T;
        _ = (T::at, T::revision, T::note, T::digest);
    }
    {
        use e2d_backup::segment::ReplayError as T;
        _ = (T::is_damage, T::disposition);
    }
    {
        use e2d_backup::segment::Segment as T;
        _ = T::last;
        _ = |T { follows, joint, leases, records }| ();
    }
    {
        use e2d_backup::segment::SegmentError as T;
        _ = (T::disposition, T::is_damage, T::is_closed);
    }
    {
        use e2d_backup::segment::SegmentName as T;
        _ = (T::key, T::parse, T::instant);
        _ = |T { stream, last, follows, written_at, writer, encrypted }| ();
    }
    {
        use e2d_backup::segment::Stream as T;
        _ = |T { epoch, cluster }| ();
    }
    {
        use e2d_backup::segment::WriteError as T;
        _ = T::disposition;
    }
    {
        use e2d_backup::segment::Writer as T;
        _ = (T::new, T::pack, T::put);
    }
    {
        use e2d_backup::store::Download as T;
        _ = |T { size_bytes, body }| ();
    }
    {
        use e2d_backup::store::Entry as T;
        _ = |T { key, size_bytes, stamp }| ();
    }
    {
        use e2d_backup::store::InvalidKey as T;
        _ = |T { text, rule }| ();
    }
    {
        use e2d_backup::store::Key as T;
        _ = T::as_str;
    }
    {
        use e2d_backup::store::MemoryStore as T;
        _ = (T::new, T::fail, T::fail_on, T::heal);
    }
    {
        use e2d_backup::store::Object as T;
        _ = |T { bytes, version }| ();
    }
    {
        use e2d_backup::store::Page as T;
        _ = |T { entries, more }| ();
    }
    {
        use e2d_backup::store::Prefix as T;
        _ = T::as_str;
    }
    {
        use e2d_backup::store::RuleReport as T;
        _ = |T { dangers, unreadable, unwritable }| ();
    }
    {
        use e2d_backup::store::Span as T;
        _ = (T::ALL, T::from);
        _ = |T { start_bytes, length_bytes }| ();
    }
    {
        use e2d_backup::store::Stamp as T;
        _ = T::of;
    }
    {
        use e2d_backup::store::StoreError as T;
        _ = (T::disposition, T::is_of_the_object, T::object);
    }
    {
        use e2d_core::action::Action as T;
        _ = (T::chooses_backup, T::kind, T::is_held);
    }
    {
        use e2d_core::action::Kind as T;
        _ = T::code;
    }
    {
        use e2d_core::action::Launch as T;
        _ = |T { name, place, cluster, members, token, gate, compares }| ();
    }
    {
        use e2d_core::action::Refusal as T;
        _ = T::code;
    }
    {
        use e2d_core::auth::AuthRecord as T;
        _ = (T::advance, T::is_ahead_of);
        _ = |T { epoch, state, allowed }| ();
    }
    {
        use e2d_core::auth::AuthState as T;
        _ = |T { revision, enabled }| ();
    }
    {
        use e2d_core::auth::AuthView as T;
        _ = T::veto;
        _ = |T { record, snapshots, has_credentials }| ();
    }
    {
        use e2d_core::cloud::Cloud as T;
        _ = |T { zones, .. }| ();
    }
    {
        use e2d_core::cloud::Listing as T;
        _ = |T { asked, states }| ();
    }
    {
        use e2d_core::divergence::Detector as T;
        _ = (T::own, T::receive, T::poll, T::hashed, T::see_alarm, T::disarmed);
    }
    {
        use e2d_core::divergence::HashReport as T;
        _ = (T::encode, T::decode);
        _ = |T { claim, round, etcd, revision, compacted, hash }| ();
    }
    {
        use e2d_core::divergence::HashRequest as T;
        _ = |T { claim, round, revision }| ();
    }
    {
        use e2d_core::divergence::Poll as T;
        _ = |T { request, matched, mismatched }| ();
    }
    {
        use e2d_core::ending::Ending as T;
        _ = |T { next, lost, by, automatic }| ();
    }
    {
        use e2d_core::growth::Growth as T;
        _ = (T::note, T::time_left);
    }
    {
        use e2d_core::hold::Order as T;
        _ = (T::encode, T::decode);
        _ = |T { issue, nonce, reason, millis }| ();
    }
    {
        use e2d_core::hold::Standing as T;
        _ = (T::take, T::issue, T::hold, T::told);
    }
    {
        use e2d_core::id::Digest as T;
        _ = T::of;
    }
    {
        use e2d_core::id::Epoch as T;
        _ = T::next;
    }
    {
        use e2d_core::id::ParseIdError as T;
        _ = |T { kind, text, expected }| ();
    }
    {
        use e2d_core::interview::Fellows as T;
        _ = |T { nodes, voters, needed }| ();
    }
    {
        use e2d_core::interview::Interview as T;
        _ = |T { start, since, grown, answers, heard }| ();
    }
    {
        use e2d_core::interview::Question as T;
        _ = |T { node, boot, place, start }| ();
    }
    {
        use e2d_core::interview::Testimony as T;
        _ = |T { start, known, removed, serves, heard, away, index }| ();
    }
    {
        use e2d_core::layout::Layout as T;
        _ = (T::is_unset, T::drained_as);
        _ = |T { size, drained, pending }| ();
    }
    {
        use e2d_core::layout::Pending as T;
        _ = |T { by, from, voters, leaving }| ();
    }
    {
        use e2d_core::lifecycle::Delay as T;
        _ = T::code;
    }
    {
        use e2d_core::lineage::Claim as T;
        _ = |T { nonce, by, kind, founders, source, evidence, adopted }| ();
    }
    {
        use e2d_core::lineage::Founder as T;
        _ = |T { node, name, peer_url }| ();
    }
    {
        use e2d_core::lineage::LaunchInfo as T;
        _ = |T { account, region, time }| ();
    }
    {
        use e2d_core::lineage::Lineage as T;
        _ = (T::token, T::founder_member, T::cluster_id, T::founder, T::recorded, T::initial_cluster, T::next,
            T::succeed, T::sources, T::named, T::version, T::is_newer_than, T::encode, T::decode);
        _ = |T { format, lineage, seq, nonce, epoch, state, claim, members, ending, pinned, history, layout, etcd }| ();
    }
    {
        use e2d_core::lineage::LineageState as T;
        _ = T::code;
    }
    {
        use e2d_core::lineage::Past as T;
        _ = |T { epoch, kind, cluster_id, source }| ();
    }
    {
        use e2d_core::lineage::Pinned as T;
        _ = |T { archive, epoch, revision }| ();
    }
    {
        use e2d_core::lineage::Recorded as T;
        _ = |T { node, member, peer_url, instance, launch, machine, mounted, learner, started }| ();
    }
    {
        use e2d_core::lineage::Source as T;
        _ = |T { archive, epoch, revision, bump }| ();
    }
    {
        use e2d_core::memory::Heard as T;
        _ = |T { start, boot, term, index }| ();
    }
    {
        use e2d_core::memory::Identity as T;
        _ = |T { node, machine, mounted, former }| ();
    }
    {
        use e2d_core::memory::Place as T;
        _ = |T { lineage, epoch, claim, cluster, member, archive }| ();
    }
    {
        use e2d_core::memory::Recall as T;
        _ = (T::last_members, T::hear);
        _ = |T { lineage, members, listed, addresses, heard, resync, etcd }| ();
    }
    {
        use e2d_core::memory::State as T;
        _ = |T { phase, place, start, ran, opened, seal, vows, home, because }| ();
    }
    {
        use e2d_core::observe::Accord as T;
        _ = |T { revision, strays, is_split, is_whole, alarm }| ();
    }
    {
        use e2d_core::observe::ArchiveSeen as T;
        _ = (T::counts_for, T::is_of);
        _ = |T { id, lineage, epoch, revision, reaches, term, index, node, verified, etcd_minor, size_bytes,
            sealed }| ();
    }
    {
        use e2d_core::observe::ClosedArchive as T;
        _ = |T { lineage, epoch, revision, why }| ();
    }
    {
        use e2d_core::observe::Crashes as T;
        _ = T::is_looping;
        _ = |T { exits, hangs, last, on_probation }| ();
    }
    {
        use e2d_core::observe::DamagedArchive as T;
        _ = |T { id, lineage, epoch, revision, sealed }| ();
    }
    {
        use e2d_core::observe::Defragmented as T;
        _ = |T { took, left }| ();
    }
    {
        use e2d_core::observe::DiskData as T;
        _ = |T { cluster, member, term, index, last_term, voters, electors }| ();
    }
    {
        use e2d_core::observe::DrillSeen as T;
        _ = |T { epoch, ago, passed }| ();
    }
    {
        use e2d_core::observe::Etcd as T;
        _ = |T { process, status, read_at, written_at, space, full, locked, auth, members, members_changed,
            listening_since, heard, accord, hash, marked, stalled, unpublished, server }| ();
    }
    {
        use e2d_core::observe::Failure as T;
        _ = |T { count, at, message }| ();
    }
    {
        use e2d_core::observe::Hold as T;
        _ = |T { reason, remaining }| ();
    }
    {
        use e2d_core::observe::Me as T;
        _ = |T { label, boot, peer_url, client_url, machine, mounted, instance, zone, launch }| ();
    }
    {
        use e2d_core::observe::Member as T;
        _ = (T::node, T::has_started);
        _ = |T { id, name, peer_url, more_urls, learner }| ();
    }
    {
        use e2d_core::observe::Peer as T;
        _ = |T { boot, addr, alive, heard_at, word, steady_since, store_since }| ();
    }
    {
        use e2d_core::observe::Policy as T;
        _ = |T { size, has_store, replace_after, observation_ttl, store_ttl, claim_patience, restore_patience,
            learner_patience, look_patience, archive_interval, prune_interval, drill_interval, records_changes,
            defrag_gain_bytes, resumes, imports, follows, recovers, discovers, bump }| ();
    }
    {
        use e2d_core::observe::Status as T;
        _ = |T { leader, term, index, revision, learner }| ();
    }
    {
        use e2d_core::observe::StoreView as T;
        _ = (T::taken_of, T::foreign_archive);
        _ = |T { lineage, former_mark, archives, closed, damaged, drill, others, auth }| ();
    }
    {
        use e2d_core::observe::Trouble as T;
        _ = T::code;
    }
    {
        use e2d_core::observe::Upkeep as T;
        _ = |T { defragmented, compacted, lifted_at, recorded, replay_bytes, archives }| ();
    }
    {
        use e2d_core::observe::World as T;
        _ = (T::new, T::lineage, T::layout, T::size, T::node, T::name, T::visible, T::words, T::stored,
            T::store_view, T::last_store_view, T::runs, T::status, T::space, T::members, T::serves, T::leads,
            T::see_peer, T::hear_word, T::hear_copy, T::forget_peer, T::see_data, T::see_store, T::see_members,
            T::see_full, T::compacted, T::defragmented, T::lifted, T::hear_testimony, T::identified, T::remembered,
            T::recalled, T::interviewing, T::started, T::exited, T::hung, T::restoring, T::sponsor, T::endured,
            T::succeeded, T::failed, T::see_instances);
        _ = |T { now, entropy, policy, me, identity, state, recall, data, free_bytes, etcd, store, store_shows,
            store_showed, store_showed_life, store_is_outdated, trouble, listening_since, lineage_since, copies,
            peers, ended, clone_at, interview, raised, promised, launched, recalled_at, sponsored, restored_bytes,
            progressed_at, failures, archived, record_begins, pruned_at, upkeep, hold, stopping, cloud,
            terminating, crashes, binaries, .. }| ();
    }
    {
        use e2d_core::operator::Refused as T;
        _ = T::code;
    }
    {
        use e2d_core::plan::Plan as T;
        _ = T::acts;
        _ = |T { node, members, backup, drill, recording, word, look_every, report }| ();
    }
    {
        use e2d_core::reason::Reason as T;
        _ = (T::code, T::subject);
    }
    {
        use e2d_core::recovery::Recovery as T;
        _ = |T { lost, revision }| ();
    }
    {
        use e2d_core::report::Line as T;
        _ = |T { decision, verdict }| ();
    }
    {
        use e2d_core::report::Report as T;
        _ = |T { lines }| ();
    }
    {
        use e2d_core::resize::Preview as T;
        _ = |T { voters, spares, leaving, drained }| ();
    }
    {
        use e2d_core::resize::Refusal as T;
        _ = T::code;
    }
    {
        use e2d_core::retention::Kept as T;
        _ = |T { id, epoch, revision, taken_at, verified, unusable }| ();
    }
    {
        use e2d_core::retention::Recorded as T;
        _ = |T { epoch, follows, last, written_at }| ();
    }
    {
        use e2d_core::retention::Rules as T;
        _ = (T::capped, T::everything);
        _ = |T { steps }| ();
    }
    {
        use e2d_core::retention::Step as T;
        _ = |T { age, every }| ();
    }
    {
        use e2d_core::rollout::Condition as T;
        _ = |T { code, message }| ();
    }
    {
        use e2d_core::rollout::Rollout as T;
        _ = |T { from, start_index, end_index, switched, turn, committed, reverting, halted }| ();
    }
    {
        use e2d_core::rollout::Target as T;
        _ = T::for_restore;
        _ = |T { version, snapshot, rollout }| ();
    }
    {
        use e2d_core::safety::Death as T;
        _ = |T { member }| ();
    }
    {
        use e2d_core::safety::Obsolete as T;
        _ = |T { node }| ();
    }
    {
        use e2d_core::time::Moment as T;
        _ = T::since;
    }
    {
        use e2d_core::version::Binaries as T;
        _ = |T { installed, usable, on_disk, launched }| ();
    }
    {
        use e2d_core::version::Release as T;
        _ = T::check_step;
        _ = |T { minor, patch }| ();
    }
    {
        use e2d_core::version::Requested as T;
        _ = T::matches;
    }
    {
        use e2d_core::version::Server as T;
        _ = |T { release, cluster, storage, downgrading, legacy_auth }| ();
    }
    {
        use e2d_core::version::Versions as T;
        _ = |T { installed, usable, selected, server, failure }| ();
    }
    {
        use e2d_core::vow::Vow as T;
        _ = (T::may_follow, T::founds);
        _ = |T { round, founders }| ();
    }
    {
        use e2d_core::word::Invitation as T;
        _ = |T { node, epoch, claim, cluster, member, members }| ();
    }
    {
        use e2d_core::word::Known as T;
        _ = |T { lineage, epoch, seq, state }| ();
    }
    {
        use e2d_core::word::KvHash as T;
        _ = |T { revision, compacted, hash }| ();
    }
    {
        use e2d_core::word::Log as T;
        _ = |T { term, index, voters, electors }| ();
    }
    {
        use e2d_core::word::Progress as T;
        _ = |T { term, index, revision, leads, serves }| ();
    }
    {
        use e2d_core::word::Space as T;
        _ = (T::gain_bytes, T::is_tight);
        _ = |T { file_bytes, used_bytes, quota_bytes }| ();
    }
    {
        use e2d_core::word::Word as T;
        _ = (T::encode, T::decode, T::is_free, T::holds_nothing, T::holds, T::serves, T::serves_clients, T::founds);
        _ = |T { name, peer_url, client_url, machine, mounted, instance, zone, former, phase, place, start, seal,
            has_data, vow, bound, known, store, etcd, progress, hash, restored_bytes, failed, invitation, past,
            log, space, archives, launch, departure, crashing, data_fault, versions }| ();
    }
    {
        use e2d_core::operator::abandoned::Abandoned as T;
        _ = T::consequence;
    }
    {
        use e2d_core::operator::upgrade::Overview as T;
        _ = |T { seq, target, condition, nodes }| ();
    }
    {
        use e2d_core::plan::changes::Recording as T;
        _ = |T { place, from }| ();
    }
    {
        use e2d_ec2::Client as T;
        _ = (T::new, T::instances, T::tagged, T::membership, T::groups, T::hooks, T::complete, T::heartbeat);
    }
    {
        use e2d_ec2::Hook as T;
        _ = |T { name, transition }| ();
    }
    {
        use e2d_ec2::Identity as T;
        _ = |T { instance_id, account_id, region, availability_zone }| ();
    }
    {
        use e2d_ec2::Imds as T;
        _ = (T::new, T::identity, T::target_state, T::is_interrupted);
    }
    {
        use e2d_ec2::Instance as T;
        _ = |T { id, state, addresses, zone, launch }| ();
    }
    {
        use e2d_ec2::Membership as T;
        _ = |T { instance, group, state }| ();
    }
    {
        use e2d_etcd::child::Child as T;
        _ = (T::pid, T::record, T::gate, T::compared, T::runs, T::flag, T::differences, T::has_ended,
            T::was_told_to_end, T::ended, T::stop, T::kill, T::trim_log);
    }
    {
        use e2d_etcd::child::Exit as T;
        _ = |T { cause, code, signal, lines, .. }| ();
    }
    {
        use e2d_etcd::child::Record as T;
        _ = |T { run, args, program, version, gate, .. }| ();
    }
    {
        use e2d_etcd::client::Alarm as T;
        _ = |T { member, kind }| ();
    }
    {
        use e2d_etcd::client::CallError as T;
        _ = |T { call, place, kind, effect, detail }| ();
    }
    {
        use e2d_etcd::client::Change as T;
        _ = |T { revision, deletion, lease, record }| ();
    }
    {
        use e2d_etcd::client::Changes as T;
        _ = T::next;
    }
    {
        use e2d_etcd::client::Chunk as T;
        _ = |T { bytes, remaining }| ();
    }
    {
        use e2d_etcd::client::Client as T;
        _ = (T::new, T::within, T::raw, T::status, T::members, T::add_learner, T::promote, T::remove,
            T::move_leader, T::revision, T::hash_kv, T::sum, T::compact, T::defragment, T::alarms, T::disarm,
            T::snapshot, T::mark_restored, T::marker, T::enable_downgrade, T::end_downgrade, T::is_downgrading,
            T::advance_log, T::with_session, T::is_auth_enabled, T::follow, T::lease_ttl);
    }
    {
        use e2d_etcd::client::Credentials as T;
        _ = |T { user, password }| ();
    }
    {
        use e2d_etcd::client::KvHash as T;
        _ = |T { hash, compacted, hashed, revision }| ();
    }
    {
        use e2d_etcd::client::Member as T;
        _ = |T { id, name, peer_urls, client_urls, learner }| ();
    }
    {
        use e2d_etcd::client::Session as T;
        _ = (T::new, T::reset);
    }
    {
        use e2d_etcd::client::Snapshot as T;
        _ = T::next;
    }
    {
        use e2d_etcd::client::Status as T;
        _ = T::alarms;
        _ = |T { cluster, member, version, leader, term, committed, applied, revision, learner, database_bytes,
            used_bytes, errors }| ();
    }
    {
        use e2d_etcd::client::TlsSettings as T;
        _ = |T { name, config }| ();
    }
    {
        use e2d_etcd::datadir::Damage as T;
        _ = |T { file, offset, what, ids }| ();
    }
    {
        use e2d_etcd::datadir::HardState as T;
        _ = |T { term, vote, commit }| ();
    }
    {
        use e2d_etcd::datadir::InspectError as T;
        _ = T::is_of_the_disk;
        _ = |T { path, source }| ();
    }
    {
        use e2d_etcd::datadir::MemberData as T;
        _ = T::is_newer_than;
        _ = |T { cluster, member, last, hard_state, snapshot, voters, electors, cluster_version, database_bytes,
            torn }| ();
    }
    {
        use e2d_etcd::datadir::Position as T;
        _ = |T { term, index }| ();
    }
    {
        use e2d_etcd::datadir::Torn as T;
        _ = |T { file, offset, lost_bytes }| ();
    }
    {
        use e2d_etcd::launch::Extra as T;
        _ = T::args;
    }
    {
        use e2d_etcd::launch::Launch as T;
        _ = T::args;
        _ = |T { name, data_dir, wal_dir, peer, client, gate, compares, start, client_tls, tls_socket, peer_tls,
            metrics, tuning, extra }| ();
    }
    {
        use e2d_etcd::launch::Tls as T;
        _ = |T { certificate, key, authority }| ();
    }
    {
        use e2d_etcd::launch::Tuning as T;
        _ = |T { quota_bytes, heartbeat, election, compaction, snapshot_entries, skip_fsync }| ();
    }
    {
        use e2d_etcd::launch::Url as T;
        _ = (T::as_str, T::is_tls, T::authority, T::host);
    }
    {
        use e2d_etcd::launch::UrlError as T;
        _ = |T { text }| ();
    }
    {
        use e2d_etcd::launch::Urls as T;
        _ = |T { listen, advertise }| ();
    }
    {
        use e2d_etcd::observe::Ask as T;
        _ = |T { members, metrics }| ();
    }
    {
        use e2d_etcd::observe::Hearing as T;
        _ = (T::update, T::listening_since, T::silence);
    }
    {
        use e2d_etcd::observe::Observation as T;
        _ = |T { at, process, status, members, metrics, listening_since, heard }| ();
    }
    {
        use e2d_etcd::observe::Observer as T;
        _ = (T::new, T::look);
    }
    {
        use e2d_etcd::programs::Alternatives as T;
        _ = (T::find, T::scan, T::get, T::select, T::known, T::etcd, T::newest, T::restore, T::closest);
    }
    {
        use e2d_etcd::programs::FindError as T;
        _ = T::may_pass;
    }
    {
        use e2d_etcd::programs::Installed as T;
        _ = (T::find, T::known, T::etcd, T::restore);
    }
    {
        use e2d_etcd::programs::Program as T;
        _ = T::takes;
        _ = |T { path, version }| ();
    }
    {
        use e2d_etcd::programs::Programs as T;
        _ = |T { etcd, restore }| ();
    }
    {
        use e2d_etcd::programs::RestorePrograms as T;
        _ = |T { etcdutl, etcdctl }| ();
    }
    {
        use e2d_etcd::restore::Restored as T;
        _ = |T { cluster, member }| ();
    }
    {
        use e2d_etcd::restore::Skeleton as T;
        _ = |T { extract, merge }| ();
    }
    {
        use e2d_etcd::scrape::Latency as T;
        _ = T::mean_since;
        _ = |T { count, sum_seconds }| ();
    }
    {
        use e2d_etcd::scrape::Metrics as T;
        _ = |T { has_leader, is_leader, is_learner, applied, committed, revision, auth_revision, leader_changes,
            received_bytes, database_bytes, used_bytes, quota_bytes, log_sync }| ();
    }
    {
        use e2d_etcd::scratch::Scratch as T;
        _ = (T::start, T::client, T::end);
    }
    {
        use e2d_etcd::stall::Stall as T;
        _ = T::poll;
    }
    {
        use e2d_etcd::version::EtcdVersion as T;
        _ = (T::new, T::from_banner, T::prefixes_experimental, T::checks_compact_hashes, T::can_skip_fsync,
            T::serves_readyz, T::bumps_revisions);
        _ = |T { minor, patch }| ();
    }
    {
        use e2d_etcd::datadir::disk::Disk as T;
        _ = (T::of, T::is);
    }
    {
        use e2d_etcd::datadir::quarantine::Aside as T;
        _ = |T { number, reason, path, wal_path }| ();
    }
    {
        use e2d_etcd::datadir::quarantine::Keep as T;
        _ = |T { count, age }| ();
    }
    {
        use e2d_gossip::Counters as T;
        _ = (T::rejected, T::rejected_total);
        _ = |T { packets_in, bytes_in, packets_out, bytes_out, suspicions, false_suspicions, false_deaths,
            renewals, freezes, .. }| ();
    }
    {
        use e2d_gossip::Engine as T;
        _ = (T::new, T::handle, T::me, T::peers, T::items, T::item, T::counters);
    }
    {
        use e2d_gossip::Gossip as T;
        _ = (T::start, T::me, T::view, T::seeds, T::keys, T::publish, T::ask, T::answer, T::leave);
    }
    {
        use e2d_gossip::Incoming as T;
        _ = |T { from, id, body }| ();
    }
    {
        use e2d_gossip::Item as T;
        _ = |T { origin, boot, topic, counter, body, direct }| ();
    }
    {
        use e2d_gossip::Keyring as T;
        _ = (T::new, T::insecure, T::is_insecure, T::owner_mac, T::verify_owner);
    }
    {
        use e2d_gossip::MasterSecret as T;
        _ = T::new;
    }
    {
        use e2d_gossip::Output as T;
        _ = |T { sends, events, wake_at }| ();
    }
    {
        use e2d_gossip::Peer as T;
        _ = |T { node, boot, addr }| ();
    }
    {
        use e2d_gossip::PeerStatus as T;
        _ = |T { peer, state, since, last_heard }| ();
    }
    {
        use e2d_gossip::Places as T;
        _ = (T::new, T::take);
    }
    {
        use e2d_gossip::Rejection as T;
        _ = (T::ALL, T::label);
    }
    {
        use e2d_gossip::Send as T;
        _ = |T { to, bytes, via }| ();
    }
    {
        use e2d_gossip::Settings as T;
        _ = |T { node, boot, addr, keys, timing }| ();
    }
    {
        use e2d_gossip::ShellCounters as T;
        _ = |T { unsent_datagrams, unsent_frames, untaken_questions }| ();
    }
    {
        use e2d_gossip::ShellSettings as T;
        _ = |T { engine, listen, epoch }| ();
    }
    {
        use e2d_gossip::Timing as T;
        _ = |T { probe_period, probe_rtt, suspicion }| ();
    }
    {
        use e2d_gossip::View as T;
        _ = |T { at, me, peers, items, replaced, cloned, counters, shell }| ();
    }
    {
        use e2d_netns::Door as T;
        _ = T::enter;
    }
    {
        use e2d_netns::Namespace as T;
        _ = (T::name, T::address, T::door, T::kill_all, T::ip);
    }
    {
        use e2d_netns::Network as T;
        _ = (T::HUB, T::new, T::attach, T::node, T::cut, T::cut_one_way, T::cut_port, T::cut_port_one_way,
            T::isolate, T::heal, T::heal_all);
    }
    {
        use e2d_pki::Authority as T;
        _ = (T::default_name, T::create, T::from_pem, T::certificate, T::certificate_pem, T::lend, T::key_pem,
            T::issue, T::load, T::init);
    }
    {
        use e2d_pki::AuthorityFiles as T;
        _ = |T { certificate, key }| ();
    }
    {
        use e2d_pki::Certificate as T;
        _ = (T::parse, T::der, T::public_key_info, T::names_as_issuer, T::is_self_issued);
        _ = |T { version, subject, issuer, hosts, other_names, key_usages, extended_usages, is_authority, validity,
            serial, fingerprint_sha256, key, subject_key_id, authority_key_id, .. }| ();
    }
    {
        use e2d_pki::Exposure as T;
        _ = T::of;
    }
    {
        use e2d_pki::GossipSecret as T;
        _ = (T::load, T::of_authority_key, T::of_key_file, T::expose);
    }
    {
        use e2d_pki::GossipSecrets as T;
        _ = T::load;
        _ = |T { current, former }| ();
    }
    {
        use e2d_pki::Host as T;
        _ = (T::loopback, T::list);
    }
    {
        use e2d_pki::Identity as T;
        _ = (T::load, T::is_accepted, T::certificate, T::warnings);
    }
    {
        use e2d_pki::IdentityError as T;
        _ = T::path;
    }
    {
        use e2d_pki::IdentityFiles as T;
        _ = |T { certificate, key, authorities }| ();
    }
    {
        use e2d_pki::Leaf as T;
        _ = (T::new, T::serving, T::like, T::with_key);
        _ = |T { stem, subject, usage, hosts, key_type, life, renew_in_last, keeps_key }| ();
    }
    {
        use e2d_pki::Name as T;
        _ = (T::new, T::with, T::all, T::common_name);
    }
    {
        use e2d_pki::Owner as T;
        _ = |T { uid, gid }| ();
    }
    {
        use e2d_pki::PrivateKey as T;
        _ = (T::generate, T::from_pem, T::to_pem, T::describe, T::public_pem, T::public_key_info);
    }
    {
        use e2d_pki::ReadError as T;
        _ = T::path;
    }
    {
        use e2d_pki::Role as T;
        _ = (T::organization, T::of_name, T::of_peer, T::of_verified);
    }
    {
        use e2d_pki::SecretSource as T;
        _ = T::path;
    }
    {
        use e2d_pki::Throwaway as T;
        _ = T::make;
        _ = |T { authority, certificate, key }| ();
    }
    {
        use e2d_pki::Usage as T;
        _ = T::extended;
    }
    {
        use e2d_pki::Validity as T;
        _ = (T::from, T::holds_at, T::life);
        _ = |T { not_before, not_after }| ();
    }
    {
        use e2d_pki::cluster::Controller as T;
        _ = T::leaves;
        _ = |T { node, zone, hosts, endpoints, service_address, cluster_domain, key_type }| ();
    }
    {
        use e2d_pki::cluster::Program as T;
        _ = T::user;
    }
    {
        use e2d_pki::cluster::Trust as T;
        _ = (T::ALL, T::stem, T::files, T::name);
    }
    {
        use e2d_pki::cluster::Wanted as T;
        _ = |T { issuer, program, leaf }| ();
    }
    {
        use e2d_pki::inspect::CertificateReport as T;
        _ = |T { certificate, private_key, verdict }| ();
    }
    {
        use e2d_pki::inspect::FileReport as T;
        _ = |T { path, mode, content, exposure }| ();
    }
    {
        use e2d_pki::inspect::Inspection as T;
        _ = |T { files }| ();
    }
    {
        use e2d_pki::inspect::Problem as T;
        _ = |T { path, what }| ();
    }
    {
        use e2d_pki::issue::FoundPair as T;
        _ = |T { certificate, is_ours, exposure }| ();
    }
    {
        use e2d_pki::issue::Outcome as T;
        _ = |T { done, plan }| ();
    }
    {
        use e2d_pki::issue::Plan as T;
        _ = |T { actions, wake_at, report }| ();
    }
    {
        use e2d_pki::kubeconfig::Kubeconfig as T;
        _ = T::to_yaml;
        _ = |T { cluster, server, authority, user, credential }| ();
    }
    {
        use e2d_pki::renew::Found as T;
        _ = |T { issuers, leaves, unusable, unseen }| ();
    }
    {
        use e2d_pki::renew::Issuer as T;
        _ = T::load;
    }
    {
        use e2d_pki::tls::Live as T;
        _ = (T::new, T::current, T::replace, T::reload);
    }
    {
        use e2d_pki::vault::VaultError as T;
        _ = |T { name, writing, source }| ();
    }
    {
        use e2d_pki::cluster::secrets::Owner as T;
        _ = |T { cluster, environment, key_type }| ();
    }
    {
        use e2d_support::mounts::Mount as T;
        _ = |T { id, device, point, source }| ();
    }
}

/// The fields of tuple structs and generic structs.
pub fn tuple_and_generic_fields() {
    _ = |control_plane::local::place::Place(_)| ();
    _ = |control_plane_services::Announcement(_)| ();
    _ = |e2d::cli::SaveFile(_)| ();
    _ = |e2d_backup::store::Version(_)| ();
    _ = |e2d_core::id::ArchiveId(_)| ();
    _ = |e2d_core::id::BootId(_)| ();
    _ = |e2d_core::id::ClusterId(_)| ();
    _ = |e2d_core::id::Digest(_)| ();
    _ = |e2d_core::id::Epoch(_)| ();
    _ = |e2d_core::id::LineageId(_)| ();
    _ = |e2d_core::id::MemberId(_)| ();
    _ = |e2d_core::id::NodeId(_)| ();
    _ = |e2d_core::id::Nonce(_)| ();
    _ = |e2d_core::id::Revision(_)| ();
    _ = |e2d_core::observe::Version(_)| ();
    _ = |e2d_core::time::Moment(_)| ();
    _ = |e2d_pki::vault::Folder(_)| ();
    _ = |e2d::config::key::Key::<()> { decl, parse }| ();
    _ = |e2d_core::observe::Seen::<()> { value, at }| ();
}

/// Generic members and trait methods cannot be named without their type arguments, so rustdoc checks these links.
///
/// * [`addons::Error::new`]
/// * [`control_plane::tree::Owners::of`]
/// * [`control_plane::local::place::Place::read`]
/// * [`control_plane::local::place::Place::write`]
/// * [`control_plane_aws::Parameters::with_key`]
/// * [`control_plane_dns::Services::new`]
/// * [`e2d::admin::Target::request`]
/// * [`e2d::cli::RunArgs::given`]
/// * [`e2d::cli::SiteArgs::given`]
/// * [`e2d::cli::SiteArgs::site`]
/// * [`e2d::config::ConfigFile::new`]
/// * [`e2d::config::Draft::settle`]
/// * [`e2d::config::Fault::new`]
/// * [`e2d::config::Fault::with_hint`]
/// * [`e2d::config::Fault::unsupported`]
/// * [`e2d::config::Given::new`]
/// * [`e2d::cli::exit::Failure::failed`]
/// * [`e2d::cli::exit::Failure::advise`]
/// * [`e2d::cli::exit::Failure::with_hint`]
/// * [`e2d::cli::exit::Failure::reason`]
/// * [`e2d::cli::output::Table::row`]
/// * [`e2d::config::key::Decl::read_by`]
/// * [`e2d::config::key::Key::decl`]
/// * [`e2d::config::key::Key::parse`]
/// * [`e2d_backup::bolt::Bolt::open`]
/// * [`e2d_backup::bolt::Bolt::meta`]
/// * [`e2d_backup::bolt::Bolt::buckets`]
/// * [`e2d_backup::bolt::Cursor::last`]
/// * [`e2d_backup::bolt::Cursor::seek`]
/// * [`e2d_backup::bolt::Cursor::advance`]
/// * [`e2d_backup::bolt::Cursor::value`]
/// * [`e2d_backup::bolt::Extension::new`]
/// * [`e2d_backup::bolt::Extension::behind`]
/// * [`e2d_backup::bolt::Extension::push`]
/// * [`e2d_backup::bolt::Extension::attach`]
/// * [`e2d_backup::bolt::Extension::merge`]
/// * [`e2d_backup::bolt::Extension::finish`]
/// * [`e2d_backup::database::Database::open`]
/// * [`e2d_backup::database::Database::facts`]
/// * [`e2d_backup::database::Database::since`]
/// * [`e2d_backup::database::Database::latest`]
/// * [`e2d_backup::database::Database::write_skeleton`]
/// * [`e2d_backup::database::Database::merge_skeleton`]
/// * [`e2d_backup::database::Database::leases`]
/// * [`e2d_backup::database::Database::revisions`]
/// * [`e2d_backup::database::Database::auth`]
/// * [`e2d_backup::keys::MasterKey::id`]
/// * [`e2d_backup::keys::MasterKey::may_be`]
/// * [`e2d_backup::keys::MasterKey::wrap`]
/// * [`e2d_backup::keys::MasterKey::unwrap`]
/// * [`e2d_backup::old::OldShelf::bucket`]
/// * [`e2d_backup::store::FolderStore::new`]
/// * [`e2d_backup::store::Key::new`]
/// * [`e2d_backup::store::MemoryStore::plant`]
/// * [`e2d_backup::store::Prefix::new`]
/// * [`e2d_backup::store::Store::describe`]
/// * [`e2d_backup::store::Store::get`]
/// * [`e2d_backup::store::Store::put`]
/// * [`e2d_backup::store::Store::list`]
/// * [`e2d_backup::store::Store::to_the_last_byte`]
/// * [`e2d_backup::store::Store::put_stream`]
/// * [`e2d_backup::store::Store::patience`]
/// * [`e2d_backup::store::Store::get_stream`]
/// * [`e2d_backup::store::Store::delete`]
/// * [`e2d_backup::store::Store::delete_batch`]
/// * [`e2d_backup::store::Store::lifecycle_rules`]
/// * [`e2d_backup::store::Store::tidy`]
/// * [`e2d_core::lineage::Lineage::bounds`]
/// * [`e2d_core::observe::Seen::fresh`]
/// * [`e2d_core::observe::Seen::value`]
/// * [`e2d_core::observe::Seen::at`]
/// * [`e2d_core::observe::World::end_machines`]
/// * [`e2d_core::safety::Evidence::subject`]
/// * [`e2d_core::safety::Evidence::because`]
/// * [`e2d_etcd::launch::Extra::parse`]
/// * [`e2d_netns::Namespace::command`]
/// * [`e2d_netns::Namespace::inside`]
/// * [`e2d_pki::vault::Vault::read`]
/// * [`e2d_pki::vault::Vault::create`]
/// * [`e2d_pki::vault::Vault::replace`]
pub fn generic_members() {}
