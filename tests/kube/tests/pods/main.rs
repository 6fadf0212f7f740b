//! Deploys `e2d run` with its Helm chart.

mod chart;
mod netns;
mod released;
