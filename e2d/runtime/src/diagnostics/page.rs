//! The status page of `e2d ui` and `e2d report`: one HTML document without scripts or external assets.
//!
//! `observe` collects the status and the decision logs, and never reads keys or etcd's data into the page (S19). `view`
//! and `backups` select what to show, and `render` redacts and escapes it. `activity` counts puts and deletes, and
//! `chart` draws them.

mod activity;
mod backups;
mod chart;
pub mod observe;
pub mod render;
mod server;
#[cfg(test)]
mod tests;
mod view;

pub use activity::Activity;
pub use observe::observe;
pub use render::Mode;
pub use render::render;
pub use server::serve;
