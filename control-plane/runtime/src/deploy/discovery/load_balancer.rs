//! Chooses the load balancer's subnets, and the hosted zones of its domains. Pure.

use super::current::Current;
use super::subnets::{Placement, not_found};
use crate::code::Code;
use crate::error::Coded;
use control_plane_aws::HostedZone;
use control_plane_stack::{LoadBalancer, Scheme, Subnet};
use e2d_terminal::exit::Exit;
use std::collections::{BTreeMap, BTreeSet};

/// An Application Load Balancer requires subnets in at least this many zones.
const MIN_ZONES: usize = 2;

/// Chooses the load balancer's subnets, one per zone and sorted by zone: those in `subnet_ids`, or else the most
/// suitable ones of the VPC.
///
/// Fails unless they span at least two zones, and all zones of the `workers` subnets: a load balancer sends no requests
/// to other zones.
pub(super) fn subnets(
    settings: &LoadBalancer,
    placement: &Placement,
    workers: &[Subnet],
    current: &Current,
) -> Result<Vec<Subnet>, Coded> {
    let is_internet_facing = settings.scheme == Scheme::InternetFacing;
    let is_in_use = |subnet: &Subnet| current.has_load_balancer_in(&subnet.id, settings.scheme);
    // An internet-facing load balancer needs public subnets, but may stay in those that it already uses.
    let is_usable = |subnet: &&Subnet| subnet.public || !is_internet_facing || is_in_use(subnet);

    let (mut chosen, error_prefix) = if settings.subnet_ids.is_empty() {
        let mut ranked: Vec<&Subnet> = placement.all.iter().filter(is_usable).collect();
        ranked.sort_by_key(|&subnet| {
            let is_tagged = is_internet_facing && placement.for_load_balancers.contains(&subnet.id);
            let has_workers = workers.contains(subnet);
            let matches_scheme = subnet.public == is_internet_facing;
            // In order of importance. `false` sorts first.
            (!is_in_use(subnet), !has_workers, !matches_scheme, !is_tagged, &subnet.id)
        });

        let error_prefix = if is_internet_facing { "the VPC has no public subnet" } else { "the VPC has no subnet" };
        (one_per_zone(ranked, workers), error_prefix)
    } else {
        let listed = listed(&settings.subnet_ids, placement)?;
        if let Some(subnet) = listed.iter().find(|subnet| !is_usable(subnet)) {
            return Err(unusable(&format!("{} has no route to an internet gateway", subnet.id), is_internet_facing));
        }
        (listed, "no subnet is listed")
    };

    let is_served = |worker: &&Subnet| chosen.iter().any(|subnet| subnet.zone == worker.zone);
    if let Some(worker) = workers.iter().find(|worker| !is_served(worker)) {
        return Err(unusable(&format!("{error_prefix} in {}, where workers run", worker.zone), is_internet_facing));
    }
    if chosen.len() < MIN_ZONES {
        return Err(unusable(&format!("{error_prefix} in a second availability zone"), is_internet_facing));
    }

    chosen.sort_by_key(|&subnet| &subnet.zone);
    Ok(chosen.into_iter().cloned().collect())
}

/// Chooses the default subnets of Services' load balancers: at most one in each zone of the `workers`. Returns none if
/// the VPC's owner has chosen them by tags.
pub(super) fn service_subnets(scheme: Scheme, placement: &Placement, workers: &[Subnet]) -> Vec<String> {
    if placement.tagged_schemes.contains(&scheme) {
        return Vec::new();
    }

    let chosen = workers.iter().filter_map(|worker| {
        if worker.public || scheme == Scheme::Internal {
            return Some(worker);
        }
        let public = placement.all.iter().filter(|subnet| subnet.public && subnet.zone == worker.zone);
        public.min_by_key(|subnet| (!placement.for_load_balancers.contains(&subnet.id), &subnet.id))
    });
    chosen.map(|subnet| subnet.id.clone()).collect()
}

/// Takes the first subnet in each of the workers' zones, and adds other zones only to reach the minimum.
fn one_per_zone<'a>(mut ranked: Vec<&'a Subnet>, workers: &[Subnet]) -> Vec<&'a Subnet> {
    let mut zones = BTreeSet::new();
    ranked.retain(|&subnet| zones.insert(&subnet.zone));
    // Local Zones have longer names, and cannot be combined with the region's own.
    ranked.retain(|subnet| workers.iter().any(|worker| worker.zone.len() == subnet.zone.len()));
    ranked.sort_by_key(|subnet| workers.iter().all(|worker| worker.zone != subnet.zone));
    ranked.truncate(workers.len().max(MIN_ZONES));
    ranked
}

fn listed<'a>(ids: &[String], placement: &'a Placement) -> Result<Vec<&'a Subnet>, Coded> {
    let mut by_zone = BTreeMap::new();
    for id in ids {
        let subnet = placement.all.iter().find(|subnet| subnet.id == *id);
        let subnet = subnet.ok_or_else(|| {
            not_found(format!("load_balancer.subnet_ids: subnet {id} does not exist in the cluster's VPC"))
                .hint("list subnets of that VPC, or remove the field")
        })?;
        if let Some(other) = by_zone.insert(&subnet.zone, subnet) {
            return Err(unusable(&format!("{} and {id} are both in {}", other.id, subnet.zone), false));
        }
    }
    Ok(by_zone.into_values().collect())
}

fn unusable(problem: &str, is_public: bool) -> Coded {
    let hint = if is_public {
        "provide public subnets in at least two zones, including every zone that has workers, or set \
         `load_balancer.scheme: internal`"
    } else {
        "list one subnet per zone for at least two zones, including every zone that has workers"
    };
    Code::SubnetUnusable.error(format!("load_balancer.subnet_ids: {problem}")).hint(hint).exit(Exit::BadConfiguration)
}

/// Returns the ID of the most specific zone of each domain. Domains without a zone are omitted.
pub(super) fn domain_zones(
    domains: &[String],
    zones: &[HostedZone],
    current: &Current,
) -> Result<BTreeMap<String, String>, Coded> {
    let mut chosen = BTreeMap::new();
    for domain in domains {
        let name = format!(".{}", domain.to_ascii_lowercase());
        let rank = |zone: &HostedZone| (zone.name.len(), current.hosted_zones.contains(&zone.id));
        let parents = || zones.iter().filter(|zone| name.ends_with(&format!(".{}", zone.name)));
        let Some(best) = parents().max_by_key(|zone| rank(zone)) else { continue };
        if let Some(other) = parents().find(|zone| zone.id != best.id && rank(zone) == rank(best)) {
            let message = format!(
                "load_balancer.domains: {domain} is in several public hosted zones named {}: {} and {}",
                best.name, other.id, best.id
            );
            let hint = "delete the zone that the domain is not delegated to, or remove the domain";
            return Err(Code::HostedZoneUnusable.error(message).hint(hint).exit(Exit::BadConfiguration));
        }
        chosen.insert(domain.clone(), best.id.clone());
    }
    Ok(chosen)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The ID of a subnet starts with its zone. Those of public subnets have a `p`, and `ap2` is tagged.
    fn subnet(id: &str) -> Subnet {
        Subnet { id: id.into(), zone: id[..1].into(), public: id.contains('p') }
    }

    fn choose(settings: &str, workers: &[&str], current: &Current) -> Result<String, String> {
        let all = ["a", "ap1", "ap2", "b", "bp1", "bp2", "c", "dp"].map(subnet).into();
        let placement = Placement { all, for_load_balancers: ["ap2".into()].into(), ..Placement::default() };
        let workers: Vec<Subnet> = workers.iter().copied().map(subnet).collect();
        let chosen = subnets(&serde_saphyr::from_str(settings).unwrap(), &placement, &workers, current);
        let ids = |chosen: Vec<Subnet>| chosen.into_iter().map(|subnet| subnet.id).collect::<Vec<_>>().join(" ");
        chosen.map(ids).map_err(|error| error.to_string())
    }

    #[test]
    fn the_workers_own_subnets_come_first_and_then_tagged_ones() {
        for (settings, workers, expected) in [
            ("{}", &["ap1", "bp2"][..], "ap1 bp2"),
            ("{}", &["a", "b"], "ap2 bp1"),
            ("{}", &["dp"], "ap2 dp"),
            ("{scheme: internal}", &["a", "b", "c"], "a b c"),
            ("{scheme: internal}", &["c"], "a c"),
            ("{subnet_ids: [dp, bp2, ap1]}", &["a", "b"], "ap1 bp2 dp"),
        ] {
            assert_eq!(choose(settings, workers, &Current::default()).unwrap(), expected, "{settings} {workers:?}");
        }
    }

    #[test]
    fn services_get_subnets_in_the_workers_zones_unless_tags_choose_them() {
        let all = ["a", "ap1", "ap2", "b", "bp1", "c"].map(subnet).into();
        let mut placement = Placement { all, for_load_balancers: ["ap2".into()].into(), ..Placement::default() };
        let private = ["a", "b", "c"].map(subnet);
        let public = ["ap1", "bp1"].map(subnet);

        assert_eq!(service_subnets(Scheme::Internal, &placement, &private), ["a", "b", "c"]);
        assert_eq!(service_subnets(Scheme::InternetFacing, &placement, &private), ["ap2", "bp1"]);
        assert_eq!(service_subnets(Scheme::Internal, &placement, &public), ["ap1", "bp1"]);
        assert_eq!(service_subnets(Scheme::InternetFacing, &placement, &public), ["ap1", "bp1"]);

        placement.tagged_schemes = vec![Scheme::Internal];
        assert!(service_subnets(Scheme::Internal, &placement, &private).is_empty());
    }

    #[test]
    fn deployed_subnets_are_kept_until_the_scheme_changes() {
        let deployed = |scheme| Current {
            load_balancer_scheme: Some(scheme),
            load_balancer_subnets: ["ap1".into(), "b".into()].into(),
            ..Current::default()
        };
        assert_eq!(choose("{}", &["a", "b"], &deployed(Scheme::InternetFacing)).unwrap(), "ap1 b");
        assert_eq!(choose("{}", &["a", "b"], &deployed(Scheme::Internal)).unwrap(), "ap2 bp1");
    }

    #[test]
    fn subnets_that_cannot_serve_all_workers_are_refused() {
        for (settings, workers, expected) in [
            ("{}", &["a", "b", "c"][..], "no public subnet in c"),
            ("{subnet_ids: [ap1, dp]}", &["a", "b"], "no subnet is listed in b"),
            ("{subnet_ids: [ap1]}", &["a"], "second availability zone"),
            ("{subnet_ids: [ap1, b]}", &["a"], "b has no route to an internet gateway"),
            ("{subnet_ids: [ap1, ap2]}", &["a"], "ap1 and ap2 are both in a"),
            ("{subnet_ids: [x]}", &["a"], "subnet x does not exist"),
        ] {
            let error = choose(settings, workers, &Current::default()).unwrap_err();
            assert!(error.starts_with("load_balancer.subnet_ids: ") && error.contains(expected), "{error}");
        }
    }

    #[test]
    fn a_domain_gets_its_most_specific_zone() {
        let zones = [("Z1", "example.com"), ("Z2", "dev.example.com"), ("Z3", "twice.org"), ("Z4", "twice.org")];
        let zones = zones.map(|(id, name)| HostedZone { id: id.into(), name: name.into() });
        let find = |domain: &str, current: &Current| {
            domain_zones(&[domain.into()], &zones, current).map(|mut found| found.remove(domain))
        };
        for (domain, expected) in [
            ("example.com", Some("Z1")),
            ("mydev.example.com", Some("Z1")),
            ("*.dev.example.com", Some("Z2")),
            ("myexample.com", None),
        ] {
            assert_eq!(find(domain, &Current::default()).unwrap().as_deref(), expected, "{domain}");
        }
        assert!(find("a.twice.org", &Current::default()).unwrap_err().to_string().contains("Z3 and Z4"));
        let current = Current { hosted_zones: ["Z3".into()].into(), ..Current::default() };
        assert_eq!(find("a.twice.org", &current).unwrap().as_deref(), Some("Z3"));
    }
}
