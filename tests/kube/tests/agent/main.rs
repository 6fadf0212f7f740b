//! Deploys `e2d agent`: its Helm chart and kubectl plugin, its systemd unit, and the runbook for kubeadm.

mod chart;
mod netns;
mod plugin;
