//! Commands that run on the operator's workstation and act on a cluster in AWS. Start at `up`.

pub mod addon_pods;
pub mod addon_record;
pub mod api_address;
pub mod backups;
pub mod cloudformation;
pub mod deployed;
pub mod discovery;
pub mod disks;
pub mod doctor;
pub mod down;
pub mod emptied;
pub mod history;
pub mod kubeconfig;
pub mod maintenance;
pub mod operation;
pub(crate) mod outputs;
pub mod package;
pub(crate) mod poll;
pub mod releases;
pub mod replica;
pub mod rotation;
pub mod service_balancers;
pub mod signing_key;
pub mod status;
pub mod up;
pub mod verify;
