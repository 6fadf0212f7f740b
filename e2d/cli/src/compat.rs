//! Released names of methods that have since been renamed. Nothing in this workspace uses them.

use crate::exit::Failure;
use crate::{DrainArgs, ReportArgs, ResizeArgs, RunArgs, SiteArgs, UiArgs, UpgradeArgs};
use e2d_runtime::config::RawConfig;
use std::ffi::OsString;

#[doc(hidden)]
impl DrainArgs {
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
