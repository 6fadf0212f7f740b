//! Assigns a VPC's subnets and route tables to controllers, Pods and zones. Pure.

use crate::code::Code;
use crate::error::Coded;
use control_plane_aws::{Subnet, SubnetRouting};
use control_plane_stack::{Names, Scheme, Subnet as Candidate};
use e2d_terminal::exit::Exit;
use std::collections::{BTreeMap, BTreeSet};

/// Marks subnets for internet-facing load balancers, as EKS and kops do.
const LOAD_BALANCER_TAG: &str = "kubernetes.io/role/elb";
const INTERNAL_LOAD_BALANCER_TAG: &str = "kubernetes.io/role/internal-elb";

/// All subnets and route tables of a VPC.
pub(super) struct Layout<'a> {
    pub(super) vpc: &'a str,
    pub(super) names: &'a Names,
    pub(super) subnets: Vec<Subnet>,
    pub(super) tables: Vec<SubnetRouting>,
    /// The subnets of the existing controllers.
    pub(super) in_use: Vec<String>,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Placement {
    /// Every subnet of the VPC.
    pub(crate) all: Vec<Candidate>,
    /// IDs of the subnets that are tagged for internet-facing load balancers.
    pub(crate) for_load_balancers: BTreeSet<String>,
    /// The schemes for which the AWS Load Balancer Controller finds subnets by their role tag.
    pub(crate) tagged_schemes: Vec<Scheme>,
    /// Subnets that controllers and workers may use.
    pub(crate) candidates: Vec<Candidate>,
    /// The subnets of the existing controllers.
    pub(crate) in_use: Vec<String>,
    /// IDs of the candidates without a default route.
    pub(crate) isolated: BTreeSet<String>,
    /// Subnet ID by zone.
    pub(crate) pod_subnets: BTreeMap<String, String>,
    /// IDs of the route tables that the environment's subnets use, by zone.
    pub(crate) route_tables: BTreeMap<String, Vec<String>>,
}

impl Placement {
    /// Returns the subnet of the Pods in a zone.
    pub(crate) fn pod_subnet(&self, zone: &str) -> Option<&Candidate> {
        let id = self.pod_subnets.get(zone)?;
        self.all.iter().find(|subnet| subnet.id == *id)
    }
}

impl Layout<'_> {
    /// Decides which of the VPC's subnets machines, Pods and load balancers may use.
    ///
    /// The arguments are the cluster file's lists. An empty list selects subnets by their role tag, `private` or
    /// `pods`, and machines then also keep the subnets of existing controllers. Fails if a listed subnet does not
    /// exist, or if there is none for the controllers.
    pub(super) fn assign(mut self, subnet_ids: &[String], pod_subnet_ids: &[String]) -> Result<Placement, Coded> {
        // The order in which the stack picks a zone's controller subnet, so that Pods default to the same one.
        // Subnets in use come first, then private ones.
        let mut subnets = std::mem::take(&mut self.subnets);
        subnets.sort_by_key(|one| (!self.in_use.contains(&one.id), self.is_public(one), one.id.clone()));
        self.subnets = subnets;

        let is_default = |subnet: &Subnet| self.role(subnet) == Some("private") || self.in_use.contains(&subnet.id);
        let controllers = self.select(subnet_ids, is_default)?;
        if controllers.is_empty() {
            let vpc = self.vpc;
            let tag = self.names.tag("role");
            return Err(not_found(format!("`subnet_ids` is not set, and no subnet of {vpc} is tagged {tag}=private")));
        }

        // A zone without a Pod subnet uses its first controller subnet.
        let pods = self.select(pod_subnet_ids, |subnet| self.role(subnet) == Some("pods"))?;
        let mut pod_subnets = BTreeMap::new();
        for subnet in pods.iter().chain(&controllers) {
            pod_subnets.entry(subnet.zone.clone()).or_insert_with(|| subnet.id.clone());
        }

        let to_candidate = |subnet: &Subnet| Candidate {
            id: subnet.id.clone(),
            zone: subnet.zone.clone(),
            public: self.is_public(subnet),
        };
        let for_load_balancers = self
            .subnets
            .iter()
            .filter(|one| one.tags.contains_key(LOAD_BALANCER_TAG) || self.role(one) == Some("public"));
        let has_default_route = |subnet: &Subnet| self.table(subnet).is_some_and(|table| table.has_default_route);
        let isolated = controllers.iter().filter(|subnet| !has_default_route(subnet));
        let tagged = self.subnets.iter().filter(|subnet| self.role(subnet).is_some());

        Ok(Placement {
            all: self.subnets.iter().map(to_candidate).collect(),
            for_load_balancers: for_load_balancers.map(|subnet| subnet.id.clone()).collect(),
            tagged_schemes: self.tagged_schemes(),
            candidates: controllers.iter().copied().map(to_candidate).collect(),
            in_use: self.in_use.clone(),
            isolated: isolated.map(|subnet| subnet.id.clone()).collect(),
            pod_subnets,
            route_tables: self.tables_by_zone(tagged.chain(pods).chain(controllers)),
        })
    }

    fn tagged_schemes(&self) -> Vec<Scheme> {
        let mut schemes = Vec::new();
        for (scheme, key) in
            [(Scheme::Internal, INTERNAL_LOAD_BALANCER_TAG), (Scheme::InternetFacing, LOAD_BALANCER_TAG)]
        {
            let mut values = self.subnets.iter().filter_map(|subnet| subnet.tags.get(key));
            if values.any(|value| value.is_empty() || value == "1") {
                schemes.push(scheme);
            }
        }
        schemes
    }

    /// Returns the subnets with the given IDs, or the default ones if no ID is given.
    fn select(&self, ids: &[String], is_default: impl Fn(&Subnet) -> bool) -> Result<Vec<&Subnet>, Coded> {
        if let Some(id) = ids.iter().find(|id| self.subnets.iter().all(|subnet| subnet.id != **id)) {
            let hint = "list subnets of one VPC, and remove a `vpc_id` that selects another, such as `default`; also \
                        check `region` and AWS_PROFILE";
            return Err(not_found(format!("subnet {id} does not exist in {}", self.vpc)).hint(hint));
        }
        Ok(self
            .subnets
            .iter()
            .filter(|one| if ids.is_empty() { is_default(one) } else { ids.contains(&one.id) })
            .collect())
    }

    /// Returns the role tag of a subnet of this environment.
    fn role<'s>(&self, subnet: &'s Subnet) -> Option<&'s str> {
        let tag = |name| subnet.tags.get(&self.names.tag(name));
        tag("role").filter(|_| tag("sysenv") == Some(&self.names.environment)).map(String::as_str)
    }

    fn is_public(&self, subnet: &Subnet) -> bool {
        self.table(subnet).is_some_and(|table| table.is_public)
    }

    fn table(&self, subnet: &Subnet) -> Option<&SubnetRouting> {
        let associated = self.tables.iter().find(|table| table.subnets.contains(&subnet.id));
        associated.or_else(|| self.tables.iter().find(|table| table.is_main))
    }

    fn tables_by_zone<'s>(&self, subnets: impl Iterator<Item = &'s Subnet>) -> BTreeMap<String, Vec<String>> {
        let pairs: BTreeSet<_> = subnets.filter_map(|subnet| Some((&subnet.zone, &self.table(subnet)?.id))).collect();
        let mut tables = BTreeMap::<_, Vec<_>>::new();
        for (zone, table) in pairs {
            tables.entry(zone.clone()).or_default().push(table.clone());
        }
        tables
    }
}

pub(super) fn not_found(message: String) -> Coded {
    let hint = "check `region` and AWS_PROFILE, and list subnets of one VPC in `subnet_ids`, or set `vpc_id: default`";
    Code::NetworkNotFound.error(message).hint(hint).exit(Exit::BadConfiguration)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// ID, zone, environment and role.
    const SUBNETS: [[&str; 4]; 6] = [
        ["s0", "b", "prod", "public"],
        ["s4", "b", "dev", "private"],
        ["s2", "a", "dev", "pods"],
        ["s1", "a", "dev", "private"],
        ["s3", "a", "dev", "public"],
        ["s5", "b", "prod", "private"],
    ];

    fn assign_subnets(subnet_ids: &[&str], in_use: &[&str]) -> Result<Placement, Coded> {
        let strings = |ids: &[&str]| ids.iter().map(ToString::to_string).collect::<Vec<_>>();
        let names = &Names { environment: "dev".into(), tag_prefix: "t:".into(), ..Names::default() };
        let subnets = SUBNETS.map(|subnet| {
            let [id, zone, environment, role] = subnet.map(String::from);
            let tags = [("t:sysenv".into(), environment), ("t:role".into(), role)].into();
            Subnet { id, zone, tags, ..Subnet::default() }
        });
        let table = |id: &str, ids| SubnetRouting { id: id.into(), subnets: strings(ids), ..SubnetRouting::default() };
        let tables = vec![
            SubnetRouting { is_main: true, has_default_route: true, ..table("main", &[]) },
            SubnetRouting { is_public: true, has_default_route: true, ..table("igw", &["s0", "s3"]) },
            table("prod", &["s5"]),
        ];
        let layout = Layout { vpc: "vpc-1", names, subnets: subnets.into(), tables, in_use: strings(in_use) };
        layout.assign(&strings(subnet_ids), &[])
    }

    fn candidates(placement: &Placement) -> Vec<(&str, bool)> {
        placement.candidates.iter().map(|subnet| (subnet.id.as_str(), subnet.public)).collect()
    }

    #[test]
    fn tags_select_only_this_environment() {
        let placement = assign_subnets(&[], &[]).unwrap();
        assert_eq!(candidates(&placement), [("s1", false), ("s4", false)]);
        assert_eq!([&placement.pod_subnets["a"], &placement.pod_subnets["b"]], ["s2", "s4"]);
        assert_eq!(placement.route_tables["a"], ["igw", "main"]);
        assert_eq!(placement.route_tables["b"], ["main"]);
        assert_eq!(placement.for_load_balancers, ["s3".to_owned()].into());
    }

    #[test]
    fn pods_default_to_the_subnet_that_the_controller_gets() {
        let is_public = |in_use| assign_subnets(&["s0", "s4"], in_use).unwrap().pod_subnet("b").unwrap().public;
        assert_eq!([is_public(&[]), is_public(&["s0"])], [false, true]);
    }

    #[test]
    fn explicit_ids_override_tags_and_must_exist() {
        let placement = assign_subnets(&["s5", "s3"], &[]).unwrap();
        assert_eq!(candidates(&placement), [("s5", false), ("s3", true)]);
        assert_eq!(placement.isolated, ["s5".to_owned()].into());
        assert_eq!(assign_subnets(&["s9"], &[]).unwrap_err().to_string(), "subnet s9 does not exist in vpc-1");
    }

    #[test]
    fn a_subnet_of_another_vpc_points_to_vpc_id() {
        let error = format!("{:?}", assign_subnets(&["s9"], &[]).unwrap_err());

        assert!(error.contains("remove a `vpc_id`"), "{error}");
    }

    #[test]
    fn a_subnet_in_use_stays_selected_without_its_tags() {
        let placement = assign_subnets(&[], &["s5"]).unwrap();
        assert_eq!(candidates(&placement)[0].0, "s5");
        assert_eq!(placement.pod_subnets["b"], "s5");
    }
}
