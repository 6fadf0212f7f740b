//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

pub(crate) mod admin {
    pub use crate::admin::{
        AdminCallError as AskError, AdminService as Desk, connect_without_call_timeout as connect_patiently,
    };
    pub use crate::proto as v1;
    pub mod order {
        pub use crate::admin::request::*;
        pub use crate::admin::request::{
            Operation as Order, Reply as Answer, RequestError as Denial, SnapshotReceipt as Receipt,
        };
    }
}

pub(crate) mod cli {
    pub use crate::cli::{SnapshotRef as ArchiveRef, WaitArgs as Watching};
}

pub(crate) mod config {
    pub use crate::config::{
        BackupKeys as ArchiveKeys, ClientAccess as Reach, ConfigError as Problem, DraftConfig as Draft,
        InvalidConfigError as Refused, RawConfig as Given, ValueError as Fault, client_access as reach,
    };
    pub(crate) mod key {
        pub use crate::config::key::{Sources as Places, Support as Effect};
    }

    pub mod span {
        pub use crate::config::duration::MAX_DURATION as LONGEST;
        pub use crate::config::duration::*;
    }

    pub(crate) mod value {
        pub use crate::config::value::{boolean as switch, integer as whole};
    }
}

pub(crate) mod metrics {
    pub use crate::metrics::{
        DeltaCoverage as Covered, PublishedState as Picture, RecordedDrill as Drilled, Stats as Numbers,
    };
}

mod methods {
    use crate::cli::CompletionsArgs;
    use crate::cli::DefragArgs;
    use crate::cli::DoctorArgs;
    use crate::cli::DrainArgs;
    use crate::cli::EnvArgs;
    use crate::cli::GenerateArgs;
    use crate::cli::HoldArgs;
    use crate::cli::MembersArgs;
    use crate::cli::PauseArgs;
    use crate::cli::PkiArgs;
    use crate::cli::PlanArgs;
    use crate::cli::RecoverArgs;
    use crate::cli::ReleaseArgs;
    use crate::cli::ReportArgs;
    use crate::cli::ResizeArgs;
    use crate::cli::RestoreArgs;
    use crate::cli::ResumeArgs;
    use crate::cli::RunArgs;
    use crate::cli::SiteArgs;
    use crate::cli::SnapshotArgs;
    use crate::cli::StatusArgs;
    use crate::cli::StepDownArgs;
    use crate::cli::TakeOverArgs;
    use crate::cli::UiArgs;
    use crate::cli::UpgradeArgs;
    use crate::cli::VersionArgs;
    use crate::cli::WhyArgs;
    use crate::cli::exit::Failure;
    use crate::config::Config;
    use crate::config::ConfigError;
    use crate::config::DraftConfig;
    use crate::config::InvalidConfigError;
    use crate::config::RawConfig;
    use crate::config::RouteError;
    use crate::config::ValueError;
    use crate::config::address::Listen;
    use crate::config::key::Decl;
    use crate::config::key::Default;
    use crate::config::key::Key;
    use crate::config::key::Sources;
    use std::ffi::OsString;
    use std::net::IpAddr;
    use std::net::SocketAddr;

    #[doc(hidden)]
    impl CompletionsArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl DefragArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl DoctorArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl DrainArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl EnvArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl GenerateArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl HoldArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl MembersArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl PauseArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl PkiArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl PlanArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl RecoverArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl ReleaseArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl ReportArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl ResizeArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl RestoreArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl ResumeArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl RunArgs {
        pub fn given(&self, verbose: bool, environment: impl IntoIterator<Item = (OsString, OsString)>) -> RawConfig {
            self.raw_config(verbose, environment)
        }
    }

    #[doc(hidden)]
    impl SiteArgs {
        pub fn given(&self, environment: impl IntoIterator<Item = (OsString, OsString)>) -> RawConfig {
            self.raw_config(environment)
        }
    }

    #[doc(hidden)]
    impl SnapshotArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl StatusArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl StepDownArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl TakeOverArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl UiArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl UpgradeArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl VersionArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl WhyArgs {
        pub fn carry_out(&self) -> Result<(), Failure> {
            self.execute()
        }
    }

    #[doc(hidden)]
    impl DraftConfig {
        pub fn settle(
            self,
            default_route: impl FnOnce() -> Result<IpAddr, RouteError>,
        ) -> Result<Config, InvalidConfigError> {
            self.resolve_host(default_route)
        }
    }

    #[doc(hidden)]
    impl ConfigError {
        #[must_use]
        pub fn may_pass(&self) -> bool {
            self.is_transient()
        }
    }

    #[doc(hidden)]
    impl InvalidConfigError {
        #[must_use]
        pub fn may_pass(&self) -> bool {
            self.is_transient()
        }
    }

    #[doc(hidden)]
    impl Listen {
        #[must_use]
        pub fn on(self, host: IpAddr) -> SocketAddr {
            self.resolve(host)
        }
    }

    #[doc(hidden)]
    impl Decl {
        #[must_use]
        pub const fn places(self, sources: Sources) -> Self {
            self.sources(sources)
        }

        #[must_use]
        pub const fn found(self, how: &'static str) -> Self {
            self.derived_default(how)
        }

        #[must_use]
        pub const fn read_by<T>(self, parse: fn(&str) -> Result<T, ValueError>) -> Key<T> {
            self.parse_with(parse)
        }
    }

    #[doc(hidden)]
    impl Default {
        #[must_use]
        pub fn shown(self) -> &'static str {
            self.display_text()
        }
    }
}
