//! Command-line support shared by `e2d` and `control-plane`: the [`conventions`] of flags and help, [`exit`] codes and
//! error reports, table and JSON [`output`], [`logging`], [`doctor`] reports, [`spelling`] suggestions, checks for
//! [`stray`] text, the [`version`] and the generated CLI [`mod@reference`].

mod code;
pub mod conventions;
pub mod doctor;
pub mod exit;
#[doc(hidden)]
pub mod habits;
#[doc(hidden)]
pub mod installed;
pub mod logging;
pub mod output;
#[doc(hidden)]
pub mod paths;
pub mod reference;
pub mod spelling;
pub mod stray;
#[doc(hidden)]
pub mod time;
pub mod version;

mod compat;
