//! Chooses among the subnets of a default VPC. It has one in every zone, but some zones lack most instance types.

use super::current::Current;
use crate::cluster::Cluster;
use crate::code::Code;
use crate::deploy::deployed::Target;
use anyhow::Result;
use control_plane_aws::Subnet;
use e2d_terminal::exit::Exit;
use std::collections::{BTreeMap, BTreeSet};

/// The number of zones that node groups span, unless there are more controllers.
const WORKER_ZONES: usize = 3;

/// Returns the IDs of the candidate subnets. `controllers` are the subnets of the existing controllers.
pub(super) async fn subnets(
    target: &Target,
    vpc: &str,
    controllers: &[String],
    current: &Current,
) -> Result<Vec<String>> {
    let mut ids = controllers.to_vec();
    ids.extend(current.worker_subnets.iter().cloned());
    // Running workers keep their zones, whatever instance types the file has now.
    if !current.worker_subnets.is_empty() && ids.iter().collect::<BTreeSet<_>>().len() >= WORKER_ZONES {
        return Ok(ids);
    }
    let (filters, types) = ([("vpc-id", vpc), ("default-for-az", "true")], super::instance_types(&target.cluster));
    let (subnets, offerings) = tokio::try_join!(target.aws.subnets(&filters), target.aws.offerings(&types))?;
    ids.extend(choose(&subnets, &offerings, &target.cluster));
    if ids.is_empty() {
        let error = Code::NetworkNotFound.error(format!("vpc_id: the default VPC {vpc} has no default subnets"));
        let hint = "run `aws ec2 create-default-subnet --availability-zone ZONE` for three zones, or set `subnet_ids`";
        return Err(error.hint(hint).exit(Exit::BadConfiguration).into());
    }
    Ok(ids)
}

/// Leaves out the zones that do not offer a required instance type. If too few zones would remain, keeps them, and the
/// preflight checks report the type.
fn choose(subnets: &[Subnet], offerings: &BTreeMap<String, BTreeSet<String>>, cluster: &Cluster) -> Vec<String> {
    let offers = |subnet: &Subnet, name: &String| offerings.get(name).is_some_and(|zones| zones.contains(&subnet.zone));
    let in_all_zones = cluster.node_groups.iter().filter(|group| group.zones.is_empty());
    let workers = in_all_zones.map(|group| &group.instance_types[..]);
    let needed = usize::from(cluster.controller_count).max(if cluster.load_balancer.is_some() { 2 } else { 1 });
    let mut chosen: Vec<&Subnet> = subnets.iter().collect();
    for types in [std::slice::from_ref(&cluster.instance_type)].into_iter().chain(workers) {
        let is_usable = |subnet: &&Subnet| types.iter().any(|name| offers(subnet, name));
        if chosen.iter().copied().filter(is_usable).count() >= needed {
            chosen.retain(is_usable);
        }
    }
    chosen.into_iter().map(|subnet| subnet.id.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the chosen zones out of a to e.
    fn zones(fields: &str) -> String {
        let cluster = serde_saphyr::from_str(&format!("{{service_cidr: 10.96.0.0/16, {fields}}}")).unwrap();
        let subnets =
            ["a", "b", "c", "d", "e"].map(|zone| Subnet { id: zone.into(), zone: zone.into(), ..Subnet::default() });
        let offerings = [("common", "abcd"), ("new", "bcde"), ("rare", "a")];
        let offerings = offerings.map(|(name, zones)| (name.to_owned(), zones.chars().map(String::from).collect()));
        choose(&subnets, &offerings.into(), &cluster).concat()
    }

    fn with_workers(types: &str) -> String {
        zones(&format!("instance_type: common, node_groups: [{{name: a, instance_types: [{types}], max_size: 1}}]"))
    }

    #[test]
    fn a_zone_must_offer_the_controllers_type_and_one_type_of_each_node_group() {
        assert_eq!(zones("instance_type: common"), "abcd");
        assert_eq!(with_workers("new"), "bcd");
        assert_eq!(with_workers("new, rare"), "abcd");
    }

    #[test]
    fn a_type_that_too_few_zones_offer_excludes_none() {
        assert_eq!(with_workers("rare"), "abcd");
        assert_eq!(zones("instance_type: rare"), "abcde");
        assert_eq!(zones("instance_type: rare, controller_count: 1"), "a");
    }
}
