//! Deploys `e2d agent`: its Helm chart, its systemd unit, and the runbook for kubeadm.

mod chart;
mod netns;
