//! The role of the AWS Load Balancer Controller.

use super::{Stacks, arn, assert_decisions};
use control_plane_stack::Names;

const ROLE: &str = "LoadBalancerControllerRole";
const OWNER_TAG: &str = "elbv2.k8s.aws/cluster";

#[test]
fn the_controller_changes_only_its_own_clusters_network_load_balancers() {
    let stacks = Stacks::with_features(|features| features.load_balancer_services = true);
    let [own, other] = ["prod", "dev"].map(|environment| {
        Names { cluster: "tools".into(), environment: environment.into(), ..Names::default() }.stack()
    });

    let request = |action: &str, path: &str, tag_source: &str, owner: &str| {
        let request =
            stacks.request(ROLE, &format!("elasticloadbalancing:{action}"), &arn("elasticloadbalancing", path));
        request.with(&format!("aws:{tag_source}/{OWNER_TAG}"), owner)
    };
    let open = |tag: (&str, &str)| stacks.ec2(ROLE, "AuthorizeSecurityGroupIngress", "security-group/sg-1", &[tag]);

    assert_decisions(
        &[
            request("CreateLoadBalancer", "loadbalancer/net/a/1", "RequestTag", &own),
            request("RegisterTargets", "targetgroup/a/1", "ResourceTag", &own),
            request("RemoveTags", "targetgroup/a/1", "ResourceTag", &own).with("aws:TagKeys", "Owner"),
            open((OWNER_TAG, &own)),
            open((&format!("kubernetes.io/cluster/{own}"), "owned")),
        ],
        &[
            request("CreateLoadBalancer", "loadbalancer/app/a/1", "RequestTag", &own),
            request("CreateLoadBalancer", "loadbalancer/net/a/1", "RequestTag", &other),
            request("DeleteLoadBalancer", "loadbalancer/net/a/1", "ResourceTag", &other),
            request("RegisterTargets", "targetgroup/a/1", "ResourceTag", &other),
            request("AddTags", "targetgroup/a/1", "RequestTag", &own),
            request("RemoveTags", "targetgroup/a/1", "ResourceTag", &own).with("aws:TagKeys", OWNER_TAG),
            open((OWNER_TAG, &other)),
            open(("thunder:role", "controller")),
        ],
    );
}
