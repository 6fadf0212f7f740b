//! Tests of the cluster file, generated files and commands that need no running control plane.

#[cfg(test)]
mod advertise;
#[cfg(test)]
mod boot;
#[cfg(test)]
mod cluster_file;
#[cfg(test)]
mod commands;
#[cfg(test)]
mod components;
#[cfg(test)]
mod examples;
#[cfg(test)]
mod facts;
#[cfg(test)]
mod first_boot;
#[cfg(test)]
mod golden;
#[cfg(test)]
mod help;
#[cfg(test)]
mod identity;
#[cfg(test)]
mod local;
#[cfg(test)]
mod logging;
#[cfg(test)]
mod released_cluster;
#[cfg(test)]
mod suspicious_values;
#[cfg(test)]
mod workspace;
#[cfg(test)]
mod yaml;
