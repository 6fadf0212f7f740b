//! The command line.

pub use e2d_cli::{
    Cli, Command, CompletionsArgs, CopyArgs, DefragArgs, DoctorArgs, DrainArgs, EnvArgs, GencertsArgs, GenerateArgs,
    HoldArgs, InitArgs, InspectArgs, IssueArgs, IssuerArgs, KeyType, KeysArgs, MembersArgs, MembersVerb, PauseArgs,
    PkiArgs, PkiVerb, PlanArgs, RecoverArgs, ReleaseArgs, RenewArgs, ReportArgs, ResizeArgs, RestoreArgs,
    RestoreTarget, ResumeArgs, RotateArgs, RunArgs, SaveFile, SecretsArgs, SiteArgs, SnapshotArgs, SnapshotRef,
    SnapshotVerb, StatusArgs, StepDownArgs, StoreArgs, TakeOverArgs, UiArgs, UpgradeArgs, VerifyArgs, VersionArgs,
    WaitArgs, WhyArgs, adopt_installed_service, execute, log_warnings, logging, parse,
};
pub use e2d_terminal::{exit, output};

#[doc(hidden)]
pub use e2d_cli::{SnapshotRef as ArchiveRef, WaitArgs as Watching};
