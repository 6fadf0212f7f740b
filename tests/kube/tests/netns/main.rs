//! End-to-end tests with real Kubernetes components, each in its own network namespaces.

#![cfg(test)]

mod components;
mod controllers;
mod failover;
mod machines;
mod packages;
mod renewals;
mod restores;
mod rollouts;
mod runbooks;
mod undo;
mod workloads;
