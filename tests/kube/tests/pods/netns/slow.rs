//! Each test has its own Kubernetes cluster.

mod cert_manager;
mod copies;
mod corrections;
mod day_two;
mod healing;
mod takeover;
mod tutorial;
mod walk;
