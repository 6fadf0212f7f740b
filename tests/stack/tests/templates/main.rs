//! Tests of `control-plane init` and `template`. They run offline.

#[cfg(test)]
mod api_load_balancer;
#[cfg(test)]
mod company;
#[cfg(test)]
mod datadog;
#[cfg(test)]
mod graviton;
mod init;
#[cfg(test)]
mod network;
#[cfg(test)]
mod project;
#[cfg(test)]
mod resources;
#[cfg(test)]
mod slow;
#[cfg(test)]
mod validation;
#[cfg(test)]
mod workers;
