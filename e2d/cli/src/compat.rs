//! Released names of methods that have since been renamed. Nothing in this workspace uses them.

use crate::exit::Failure;
use crate::{
    CompletionsArgs, DefragArgs, DoctorArgs, DrainArgs, EnvArgs, GenerateArgs, HoldArgs, MembersArgs, PauseArgs,
    PkiArgs, PlanArgs, RecoverArgs, ReleaseArgs, ReportArgs, ResizeArgs, RestoreArgs, ResumeArgs, RunArgs, SiteArgs,
    SnapshotArgs, StatusArgs, StepDownArgs, TakeOverArgs, UiArgs, UpgradeArgs, VersionArgs, WhyArgs,
};
use e2d_runtime::config::RawConfig;
use std::ffi::OsString;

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
