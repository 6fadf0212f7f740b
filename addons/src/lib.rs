//! Renders Kubernetes add-ons and installs them with server-side apply.
//!
//! | step | result | IO |
//! |---|---|---|
//! | [`Spec::render`] | the desired objects and Helm releases | none |
//! | [`Spec::observe`] | live objects, server-side dry runs and the inventory | read-only |
//! | [`plan()`] | an ordered list of typed changes | none |
//! | [`apply()`] | executes a plan; safe to interrupt | writes |
//! | [`Spec::status`], [`wait`] | readiness | read-only |
//!
//! [`render()`], [`observe()`] and [`status()`] take an [`Input`] alone, and use the default [`Features`].
//!
//! Plans and errors never print Secret data or Helm values.

mod api;
mod applied;
mod apply;
mod catalog;
mod certificate;
mod chart;
mod code;
mod diff;
mod error;
mod helm;
mod input;
mod inventory;
pub mod kubeconfig;
mod object;
mod observe;
mod patch;
mod plan;
mod readiness;
mod redact;
mod release;
mod render;
mod settings;
mod switches;
mod syntax;
mod template;
mod text;
mod values;

pub use api::{Api, Connection};
pub use applied::Applied;
pub use apply::apply;
pub use catalog::{Addon, HOST_ACCESS_NAMESPACES, catalog, check_credentials};
pub use chart::Chart;
pub use code::Code;
pub use diff::FieldChange;
pub use error::Error;
pub use helm::Helm;
pub use input::{Facts, Features, Input, KUBERNETES_VERSION, LoadBalancerFacts, Peer, Secret, Spec};
pub use object::{ADDON_LABEL, Id, Object};
pub use observe::{Conflicts, Observed, observe};
pub use plan::{Action, Change, Plan, Retention, Scope, plan};
pub use readiness::{Readiness, status, wait, waiting_for};
pub use render::{Rendered, render};
pub use settings::{IamRole, Patch, Settings};

/// Keeps the workers' Pods off a new controller until `boot` has set its role label. The kubelet sets this one when it
/// registers. A worker could set it too, so it must never admit a Pod to a Node.
pub const EARLY_CONTROLLER_LABEL: &str = "node.kubernetes.io/controller";
