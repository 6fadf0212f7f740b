//! Default values of cluster file fields.

pub(super) fn tag_namespace() -> String {
    "thunder".into()
}

pub(super) fn tag_separator() -> String {
    ":".into()
}

pub(super) fn prompt_color() -> String {
    "green".into()
}

pub(super) fn ami_owner() -> String {
    "self".into()
}

pub(super) fn ami_name_prefix() -> String {
    "ivy-kubernetes".into()
}

pub(super) fn instance_type() -> String {
    "t3.xlarge".into()
}

pub(super) fn agent_name_prefixes() -> Vec<String> {
    vec!["k8s-agents-".into()]
}

pub(super) fn controller_count() -> u8 {
    3
}

pub(super) fn coredns_clusterip_index() -> u32 {
    10
}

pub(super) fn rootfs_size_gb() -> u32 {
    20
}

pub(super) fn api_port() -> u16 {
    443
}

pub(super) fn enabled() -> bool {
    true
}
