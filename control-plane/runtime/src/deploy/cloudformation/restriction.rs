//! Recognizes the resources that AWS refuses a new account until a support case. No API reports this in advance.

use control_plane_aws::StackEvent;

/// Returns the cause and the ways around it, if a resource failed because the account is restricted.
pub(super) fn remedy(failure: &StackEvent) -> Option<&'static str> {
    let kind = failure.resource.kind.as_str();
    let mentions = |text: &str| failure.reason.contains(text);

    // CloudFormation does not always pass on the error code.
    let is_not_permitted = mentions("OperationNotPermitted") || mentions("does not support creating load balancers");
    let is_new_load_balancer =
        kind == "AWS::ElasticLoadBalancingV2::LoadBalancer" && failure.resource.status == "CREATE_FAILED";
    if is_new_load_balancer && is_not_permitted {
        return Some(
            "AWS does not let this account create load balancers yet. Open an \"Account and billing\" case with AWS \
             Support, or remove `load_balancer` and `api_load_balancer` from the cluster file",
        );
    }

    if kind.starts_with("AWS::CloudFront::") && mentions("account must be verified") {
        return Some(
            "AWS does not let this account use CloudFront yet, which serves the token issuer. Open an \"Account and \
             billing\" case with AWS Support, or set `workload_identity: false` and `addons.enabled.kube2iam: true`",
        );
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use control_plane_aws::StackResource;

    fn remedy_for(kind: &str, reason: &str) -> Option<&'static str> {
        let resource = StackResource { kind: kind.into(), status: "CREATE_FAILED".into(), ..StackResource::default() };
        remedy(&StackEvent { resource, reason: reason.into(), ..StackEvent::default() })
    }

    #[test]
    fn only_a_restriction_of_the_account_has_a_remedy() {
        let balancer = "AWS::ElasticLoadBalancingV2::LoadBalancer";
        assert!(remedy_for(balancer, "Error Code: OperationNotPermitted").unwrap().contains("`api_load_balancer`"));
        assert_eq!(remedy_for(balancer, "TooManyLoadBalancers"), None);
        assert_eq!(remedy_for("AWS::EC2::EIP", "OperationNotPermitted"), None);

        let distribution = "AWS::CloudFront::Distribution";
        assert!(remedy_for(distribution, "Your account must be verified").unwrap().contains("workload_identity"));
        assert_eq!(remedy_for(distribution, "Access denied for operation"), None);
    }
}
