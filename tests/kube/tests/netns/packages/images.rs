//! The container images, under containerd on a machine that has no etcd.

mod container;
mod slow;
