//! Each test has its own Kubernetes cluster.

mod copies;
mod corrections;
mod day_two;
mod healing;
mod takeover;
mod tutorial;
mod walk;
