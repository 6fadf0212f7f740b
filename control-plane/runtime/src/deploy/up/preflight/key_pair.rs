//! Checks that the region has the key pair, without which no instance launches. Pure.

use super::Finding;
use super::world::World;
use crate::code::Code;
use std::collections::BTreeSet;

/// The maximum number of key pairs that a hint names.
const MAX_NAMED: usize = 10;

pub(super) fn check(world: &World) -> Vec<Finding> {
    let Some(key_pair) = &world.key_pair else { return Vec::new() };
    let existing = match &key_pair.existing {
        Ok(existing) if existing.contains(&key_pair.name) => return Vec::new(),
        Ok(existing) => existing,
        Err(cause) => return vec![unchecked(cause)],
    };

    // The value is not shown, because it may be a pasted key.
    let message = format!("key_pair: {} has no key pair with this name, so no instance can launch", world.region);
    let is_new = world.current.key_pair.as_ref() != Some(&key_pair.name);
    vec![Finding::warning(Code::KeyPairNotFound, message, hint(existing)).fatal_if(is_new)]
}

fn hint(existing: &BTreeSet<String>) -> String {
    let remedy = "import it into this region with `aws ec2 import-key-pair`";
    let names: Vec<&str> = existing.iter().map(String::as_str).collect();

    match names.len() {
        0 => format!("{remedy}, or use `ssh_users` instead"),
        1..=MAX_NAMED => format!("{remedy}, or use one that exists: {}", names.join(", ")),
        _ => format!("{remedy}, or use a name from `aws ec2 describe-key-pairs`"),
    }
}

fn unchecked(cause: &str) -> Finding {
    let message = format!("key_pair: cannot check that it exists: {cause}");
    Finding::warning(Code::AwsRequestFailed, message, "check that the EC2 console lists it in the cluster's region")
}
