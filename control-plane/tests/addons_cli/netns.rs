//! The add-ons on a real API server. There is no kubelet, so no Pod runs.
//!
//! nextest runs each test in its own process, so the scenarios are steps of one test in order to share the server.

mod charts;
mod lifecycle;
mod permissions;
mod server;

use crate::project::Project;
use e2d_testkit::{LogGate, Network, Scratch};
use server::Server;
use std::time::Instant;

mod slow {
    use super::*;

    #[test]
    fn addons_converge_on_a_real_api_server() {
        let scratch = Scratch::new("addons").unwrap();
        let network = Network::new(1).unwrap();
        let node = network.node(1);
        let steps = [
            lifecycle::a_rejected_object_fails_before_any_write,
            lifecycle::an_interrupted_apply_completes,
            lifecycle::a_second_apply_changes_nothing,
            lifecycle::kubectl_accepts_the_rendered_yaml,
            permissions::accounts_have_least_privilege,
            permissions::traefik_reads_only_the_listed_namespaces,
            lifecycle::a_switch_that_needs_a_manual_step_is_refused,
            lifecycle::a_conflict_needs_force,
            lifecycle::a_reapply_goes_on_past_a_conflict,
            lifecycle::secrets_change_without_being_printed,
            lifecycle::pruning_keeps_user_data,
            lifecycle::readiness_follows_the_rollout,
            permissions::all_but_node_agents_and_datadog_are_restricted,
            charts::releases_are_installed_rolled_back_and_pruned,
        ];
        let test = || {
            let project = Project::new();
            let server = Server::start(&scratch, &project, node.address());
            for (number, step) in (1..).zip(steps) {
                let start = Instant::now();
                step(&project, &server);
                eprintln!("step {number} passed in {:.1?}", start.elapsed());
            }
            drop(server);
            project.check(
                "apply",
                75,
                &["AddonApiUnreachable: add-on namespaces: Namespace backend", "127.0.0.1:6443"],
            );
        };
        node.inside(test).unwrap();
        scratch.passed(&LogGate::new()).unwrap();
    }
}
