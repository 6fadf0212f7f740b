//! Commands that run on the operator's workstation and act on a cluster in AWS. Start at `up`.

pub(crate) mod addon_pods;
pub(crate) mod addon_record;
pub(crate) mod api_address;
pub(crate) mod backups;
pub(crate) mod cloudformation;
pub(crate) mod deployed;
pub(crate) mod discovery;
pub(crate) mod disks;
pub(crate) mod doctor;
pub(crate) mod down;
pub(crate) mod history;
pub(crate) mod kubeconfig;
pub(crate) mod maintenance;
pub(crate) mod operation;
pub(crate) mod outputs;
pub(crate) mod package;
pub(crate) mod poll;
pub(crate) mod releases;
pub(crate) mod replica;
pub(crate) mod service_balancers;
pub(crate) mod signing_key;
pub(crate) mod status;
pub(crate) mod up;
pub(crate) mod verify;
