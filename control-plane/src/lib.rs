//! Deploys, boots and operates a Kubernetes control plane.
//!
//! | module | role |
//! |---|---|
//! | [`cluster`], [`machine`] | inputs: the cluster file and the machine's identity |
//! | `input` | the YAML and JSON readers |
//! | [`controller`] | desired state: certificates, files and components, as a pure function of the inputs |
//! | [`boot`] | observes the machine, plans typed changes and applies them |
//! | [`restart`] | limits restarts to one controller at a time |
//! | `join`, `token` | configure a worker; bootstrap tokens |
//! | `node_controller`, `election` | kubelet CSR approval and Node cleanup; leader election |
//! | `datadog` | configures the Datadog agent |
//! | `node_watch`, `host_dns` | the DNS server's Node records; cluster domains in the host's resolver |
//! | `pool_key`, `pool_monitor` | the service pool: its key in the secret store; seed resolution and diagnostics |
//! | `watchdog` | restarts components after etcd outages and restores |
//! | `package`, `routes`, `termination` | on EC2: the installed software, Service route failover, graceful termination |
//! | `maintenance`, `operation`, `status`, `doctor` | roll, pause and resume on AWS; their lock and record; health reports |
//! | [`tree`], [`systemd`], [`registration`], [`probe`] | IO: files, units, the Kubernetes API, readiness checks |
//! | [`service`] | a component as data |
//! | `up`, `down` | create, update and delete a cluster on AWS |
//! | `deployed`, `discovery`, `cloudformation`, `outputs` | IO on AWS: the cluster's context, lookups, stacks, published outputs |
//! | [`local`] | a development control plane on one machine |
//! | [`cli`], [`code`] | the command line and its reason codes |

pub mod boot;
mod child_log;
pub mod cli;
mod client;
mod cloudformation;
pub mod cluster;
pub mod code;
mod compat;
pub mod controller;
mod datadog;
mod deployed;
mod discovery;
mod doctor;
mod down;
mod election;
mod error;
mod host_dns;
mod input;
mod join;
mod kubeconfig;
pub mod local;
pub mod machine;
mod maintenance;
mod node_controller;
mod node_watch;
mod operation;
mod outputs;
mod package;
mod poll;
mod pool_key;
mod pool_monitor;
pub mod probe;
mod process;
mod progress;
pub mod registration;
pub mod restart;
mod routes;
pub mod service;
mod status;
pub mod systemd;
mod termination;
mod token;
pub mod tree;
mod up;
mod watchdog;

#[doc(hidden)]
pub use compat::{turn, units};
