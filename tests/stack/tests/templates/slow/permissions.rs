//! What each role may and may not do, according to the IAM simulator.

mod load_balancers;
mod node_group;

use crate::project::{FACTS, Project, launch_data, properties};
use control_plane::cluster::ClusterFile;
use control_plane_stack::{Facts, Features, Issuer, IssuerPhase, cluster_template_with};
use e2d_tests_stack::iam::{Request, simulate};
use serde_json::{Value, json};

/// The simulator discards the `aud` and `sub` claims of issuers that it does not know.
const ISSUER: &str = "accounts.google.com";
const CNI_TAG: &str = "cluster.k8s.amazonaws.com/name";
const CSI_TAG: &str = "ebs.csi.aws.com/cluster";
/// The tags that the add-ons set on an ENI and on a volume.
const OWN_INTERFACE: &[(&str, &str)] = &[(CNI_TAG, "tools"), ("thunder:sysenv", "prod")];
const OWN_VOLUME: &[(&str, &str)] =
    &[(CSI_TAG, "true"), ("CSIVolumeName", "pvc-1"), ("thunder:group", "tools"), ("thunder:sysenv", "prod")];

/// The resolved templates of cluster `tools` in environment `prod`.
struct Stacks {
    cluster: Value,
    key: Value,
    backups: Value,
}

impl Stacks {
    fn new() -> Self {
        let project = Project::new().with("file.sysenv", "prod").with("file.backups_bucket", "backups");
        let project = project.with("cluster.enable_clusterip_routes", true);
        let [cluster, key, backups] = ["cluster", "key", "backups"].map(|stack| resolve(&project.stack(stack)));
        Self { cluster, key, backups }
    }

    /// Renders the cluster stack with the library, which accepts states that only `up` can reach.
    fn with_features(edit: impl FnOnce(&mut Features)) -> Self {
        let clusters = json!([{"name": "tools", "service_cidr": "10.24.200.0/21"}]);
        let file =
            json!({"sysenv": "prod", "region": "us-east-1", "public_base_domain": "example.com", "clusters": clusters});
        let file: ClusterFile = serde_json::from_value(file).unwrap();
        let facts: Value = serde_json::from_str(FACTS).unwrap();
        let facts =
            Facts { account_id: "123456789012".into(), ..serde_json::from_value(facts["stack"].clone()).unwrap() };
        let mut features = Features::default();
        edit(&mut features);
        let template = cluster_template_with(&file.stack(&file.clusters[0]).unwrap(), &facts, &features).unwrap();
        Self { cluster: resolve(&json!(template)), ..Self::new() }
    }

    /// An EC2 request for a resource with these tags.
    fn ec2(&self, role: &str, action: &str, resource: &str, tags: &[(&str, &str)]) -> Request {
        let resource = if resource.starts_with("snapshot/") {
            format!("arn:aws:ec2:us-east-1::{resource}")
        } else {
            arn("ec2", resource)
        };
        with_tags(self.request(role, &format!("ec2:{action}"), &resource), "aws:ResourceTag", tags)
    }

    fn request(&self, role: &str, action: &str, resource: &str) -> Request {
        Request::new(&arn_of(role), properties(&self.cluster, role), action, resource)
    }

    fn assume(&self, role: &str, target: &str, session: &str) -> Request {
        let request = self.request(role, "sts:AssumeRole", &arn_of(target)).with("sts:RoleSessionName", session);
        request.resource_policy(&properties(&self.cluster, target)["AssumeRolePolicyDocument"])
    }
}

fn arn(service: &str, resource: &str) -> String {
    format!("arn:aws:{service}:us-east-1:123456789012:{resource}")
}

fn arn_of(id: &str) -> String {
    match id {
        "TerminationQueue" => arn("sqs", id),
        "OidcProvider" => format!("arn:aws:iam::123456789012:oidc-provider/{ISSUER}"),
        "AutoscalerRole" | "EbsCsiRole" | "TerminationHandlerRole" => arn_of(&format!("services/{id}")),
        _ => format!("arn:aws:iam::123456789012:role/{id}"),
    }
}

fn resolve(value: &Value) -> Value {
    match value {
        _ if value["Fn::GetAtt"][1] == "Arn" => arn_of(value["Fn::GetAtt"][0].as_str().unwrap()).into(),
        _ if value["Ref"] == "OidcProvider" => arn_of("OidcProvider").into(),
        Value::Array(items) => items.iter().map(resolve).collect(),
        Value::Object(fields) => fields.iter().map(|(key, value)| (key.clone(), resolve(value))).collect(),
        _ => value.clone(),
    }
}

/// Gives the requested resource the tags of one of the stack's resources.
fn tagged(request: Request, resource: &Value) -> Request {
    resource["Tags"].as_array().unwrap().iter().fold(request, |request, tag| {
        request.with(&format!("aws:ResourceTag/{}", tag["Key"].as_str().unwrap()), tag["Value"].as_str().unwrap())
    })
}

/// Sets `aws:ResourceTag` or `aws:RequestTag` keys. A later tag replaces an earlier one.
fn with_tags(request: Request, kind: &str, tags: &[(&str, &str)]) -> Request {
    tags.iter().fold(request, |request, (key, value)| request.with(&format!("{kind}/{key}"), value))
}

#[track_caller]
fn assert_decisions(allowed: &[Request], denied: &[Request]) {
    let requests = [allowed, denied].concat();
    for (index, is_allowed) in simulate(&requests).unwrap().into_iter().enumerate() {
        assert_eq!(is_allowed, index < allowed.len(), "{}", requests[index].describe());
    }
}

#[test]
fn only_a_clusters_own_controllers_read_its_private_keys() {
    let stacks = Stacks::new();
    let parameter = |name: &str| arn("ssm", &format!("parameter/Infrastructure/prod/k8s-controllers/{name}"));
    let read = |role, name| stacks.request(role, "ssm:GetParameter", &parameter(name));
    let decrypt = |role, alias| {
        let request = stacks.request(role, "kms:Decrypt", &arn("kms", "key/1234")).with("kms:ResourceAliases", alias);
        request.resource_policy(&properties(&stacks.key, "Key")["KeyPolicy"])
    };
    let alias = properties(&stacks.key, "Alias")["AliasName"].as_str().unwrap();
    assert_decisions(
        &[
            read("ControllerRole", "tools/pki/ca.key"),
            decrypt("ControllerRole", alias),
            read("WorkerRole", "tools/pki/ca.crt"),
        ],
        &[
            read("WorkerRole", "tools/pki/ca.key"),
            read("WorkerRole", "tools/etcd/pki/ca.key"),
            read("BootstrapRole", "tools/pki/ca.key"),
            decrypt("WorkerRole", alias),
            read("ControllerRole", "tools2/pki/ca.key"),
            decrypt("ControllerRole", "alias/k8s-controllers/prod/tools2"),
            stacks.request("ControllerRole", "ssm:PutParameter", &parameter("tools/pki/ca.key")),
        ],
    );
}

#[test]
fn an_advertiser_reads_and_decrypts_only_the_pool_key() {
    let stacks = Stacks::new();
    let [pool_key, e2d_key] = ["services", "etcd"]
        .map(|owner| arn("ssm", &format!("parameter/Infrastructure/prod/k8s-controllers/tools/{owner}/gossip.key")));
    let request = |action, resource: &str| stacks.request("AdvertiserRole", action, resource);
    let decrypt = request("kms:Decrypt", &arn("kms", "key/1234"))
        .with("kms:ResourceAliases", properties(&stacks.key, "Alias")["AliasName"].as_str().unwrap())
        .resource_policy(&properties(&stacks.key, "Key")["KeyPolicy"]);
    // The simulator discards encryption context keys, so it can only show that decryption without one is denied.
    let statement = &properties(&stacks.cluster, "AdvertiserRole")["Policies"][0]["PolicyDocument"]["Statement"][1];
    assert_eq!(statement["Action"], json!(["kms:Decrypt"]));
    assert_eq!(statement["Condition"]["StringEquals"], json!({"kms:EncryptionContext:PARAMETER_ARN": pool_key}));
    assert_decisions(
        &[request("ssm:GetParameter", &pool_key)],
        &[
            request("ssm:GetParameter", &e2d_key),
            request("ssm:PutParameter", &pool_key),
            decrypt,
            stacks.assume("AdvertiserRole", "BootstrapRole", "k8s-agents-web-i-0abc"),
        ],
    );
}

#[test]
fn controllers_write_their_own_backups_and_cannot_destroy_versions() {
    let stacks = Stacks::new();
    let s3 = |role, action, key: &str| {
        let request = stacks.request(role, action, &format!("arn:aws:s3:::backups{key}"));
        let policy = &properties(&stacks.backups, "BucketPolicy")["PolicyDocument"];
        request.resource_policy(policy).with("aws:SecureTransport", "true")
    };
    let controller = |action, key| s3("ControllerRole", action, key);
    assert_decisions(
        &[
            controller("s3:PutObject", "/tools/lineage"),
            controller("s3:DeleteObject", "/tools/archives/1"),
            controller("s3:ListBucket", ""),
            controller("s3:GetObject", "/_artifacts/tools/package"),
        ],
        &[
            controller("s3:PutObject", "/tools/lineage").with("aws:SecureTransport", "false"),
            controller("s3:DeleteObjectVersion", "/tools/archives/1"),
            controller("s3:PutLifecycleConfiguration", ""),
            controller("s3:PutBucketVersioning", ""),
            controller("s3:GetObject", "/tools2/archives/1"),
            controller("s3:PutObject", "/_artifacts/tools/package"),
            controller("s3:PutObject", "/_operations/tools/state.json"),
            s3("WorkerRole", "s3:GetObject", "/tools/archives/1"),
        ],
    );
}

#[test]
fn a_worker_cannot_take_a_controllers_name_address_or_roles() {
    let stacks = Stacks::new();
    let interface = |role, action| stacks.ec2(role, action, "network-interface/eni-1", OWN_INTERFACE);
    let of_controller =
        |role, action| tagged(interface(role, action), properties(&stacks.cluster, "NetworkInterfaceA"));
    assert_decisions(
        &[
            stacks.assume("WorkerRole", "BootstrapRole", "k8s-agents-web-i-0abc"),
            stacks.assume("ControllerRole", "EbsCsiRole", "kube2iam"),
            interface("WorkerRole", "AttachNetworkInterface"),
            of_controller("ControllerRole", "CreateTags"),
        ],
        &[
            stacks.assume("WorkerRole", "BootstrapRole", "k8s-controllers-i-0abc"),
            stacks.assume("WorkerRole", "BootstrapRole", "other"),
            stacks.assume("WorkerRole", "AdminRole", "operator"),
            stacks.assume("WorkerRole", "EbsCsiRole", "kube2iam"),
            of_controller("WorkerRole", "AttachNetworkInterface"),
            of_controller("WorkerRole", "CreateTags"),
        ],
    );
}

#[test]
fn a_worker_cannot_join_the_controllers_security_group_or_change_another_vpc() {
    let stacks = Stacks::new();
    let join = |action, group| {
        let request = stacks.request("WorkerRole", action, &arn("ec2", "security-group/sg-1"));
        tagged(request, properties(&stacks.cluster, group))
    };
    let delete_in = |vpc: &str| {
        let request = stacks.ec2("WorkerRole", "DeleteNetworkInterface", "network-interface/eni-1", OWN_INTERFACE);
        request.with("ec2:Vpc", &arn("ec2", &format!("vpc/{vpc}")))
    };
    let own_vpc = properties(&stacks.cluster, "PodSecurityGroup")["VpcId"].as_str().unwrap();
    assert_decisions(
        &[join("ec2:CreateNetworkInterface", "PodSecurityGroup"), delete_in(own_vpc)],
        &[
            join("ec2:CreateNetworkInterface", "ControllerSecurityGroup"),
            join("ec2:ModifyNetworkInterfaceAttribute", "ControllerSecurityGroup"),
            delete_in("vpc-other"),
        ],
    );
}

#[test]
fn groups_and_routes_are_limited_to_their_owners() {
    let stacks = Stacks::new();
    let group = |role, action, group: &Value| {
        let name = group["AutoScalingGroupName"].as_str().unwrap();
        let resource = arn("autoscaling", &format!("autoScalingGroup:1:autoScalingGroupName/{name}"));
        tagged(stacks.request(role, action, &resource), group)
    };
    let workers = |cluster: &str| {
        let tags = [("thunder:sysenv", "prod"), ("thunder:service", "k8s-agents"), ("thunder:role", cluster)];
        json!({"AutoScalingGroupName": "web", "Tags": tags.map(|(key, value)| json!({"Key": key, "Value": value}))})
    };
    let controllers = properties(&stacks.cluster, "GroupA");
    let (scale, complete) = ("autoscaling:SetDesiredCapacity", "autoscaling:CompleteLifecycleAction");
    let route = |table| stacks.request("ControllerRole", "ec2:ReplaceRoute", &arn("ec2", table));
    assert_decisions(
        &[
            group("AutoscalerRole", scale, &workers("tools")),
            group("TerminationHandlerRole", complete, &workers("tools")),
            group("ControllerRole", complete, controllers),
            stacks.request("TerminationHandlerRole", "sqs:ReceiveMessage", &arn_of("TerminationQueue")),
            route("route-table/rtb-0a1b2c3d4e5f60001"),
        ],
        &[
            group("AutoscalerRole", scale, controllers),
            group("AutoscalerRole", scale, &workers("other")),
            group("TerminationHandlerRole", complete, controllers),
            group("ControllerRole", complete, &workers("tools")),
            route("route-table/rtb-1"),
        ],
    );
}

#[test]
fn nodes_change_only_their_clusters_network_interfaces() {
    let stacks = Stacks::new();
    let (mut allowed, mut denied) = (Vec::new(), Vec::new());
    for role in ["ControllerRole", "WorkerRole"] {
        let interface = |action, tags| stacks.ec2(role, action, "network-interface/eni-1", tags);
        for action in [
            "AssignPrivateIpAddresses",
            "AttachNetworkInterface",
            "CreateTags",
            "DeleteNetworkInterface",
            "DetachNetworkInterface",
            "ModifyNetworkInterfaceAttribute",
            "UnassignPrivateIpAddresses",
        ] {
            allowed.push(interface(action, OWN_INTERFACE));
            denied.push(interface(action, &[(CNI_TAG, "other")]));
            denied.push(interface(action, &[(CNI_TAG, "tools"), ("thunder:sysenv", "staging")]));
            // A new node's primary ENI has no tags until the CNI sets them.
            if action == "CreateTags" { &mut allowed } else { &mut denied }.push(interface(action, &[]));
        }
        let create = |tags| with_tags(interface("CreateNetworkInterface", &[]), "aws:RequestTag", tags);
        allowed.extend([create(OWN_INTERFACE), stacks.ec2(role, "CreateNetworkInterface", "subnet/subnet-1", &[])]);
        denied.extend([create(&[]), create(&[(CNI_TAG, "other")])]);
    }
    assert_decisions(&allowed, &denied);
}

#[test]
fn nothing_is_attached_to_another_clusters_instances() {
    let stacks = Stacks::new();
    let worker = |cluster| [("thunder:service", "k8s-agents"), ("thunder:role", cluster), ("thunder:sysenv", "prod")];
    let controller = &launch_data(&stacks.cluster)["TagSpecifications"][0];
    let (mut allowed, mut denied) = (Vec::new(), Vec::new());
    for (role, action, on_workers, on_controllers) in [
        ("EbsCsiRole", "AttachVolume", true, true),
        ("WorkerRole", "AttachNetworkInterface", true, false),
        ("ControllerRole", "AttachNetworkInterface", false, true),
    ] {
        let attach = |tags: &[(&str, &str)]| stacks.ec2(role, action, "instance/i-1", tags);
        let to_controller = tagged(attach(&[]), controller);
        // Self-managed workers need no tags.
        allowed.push(attach(&[]));
        denied.extend([attach(&worker("other")), to_controller.clone().with("aws:ResourceTag/thunder:group", "other")]);
        if on_workers { &mut allowed } else { &mut denied }.push(attach(&worker("tools")));
        if on_controllers { &mut allowed } else { &mut denied }.push(to_controller);
    }
    assert_decisions(&allowed, &denied);
}

#[test]
fn the_ebs_driver_uses_only_its_own_and_imported_volumes() {
    let stacks = Stacks::new();
    let (volume, snapshot) = ("volume/vol-1", "snapshot/snap-1");
    let (mut allowed, mut denied) = (Vec::new(), Vec::new());
    for (resource, name_tag, actions) in [
        (volume, "CSIVolumeName", "AttachVolume CopyVolumes CreateSnapshot DeleteVolume DetachVolume ModifyVolume"),
        (snapshot, "CSIVolumeSnapshotName", "CreateVolume DeleteSnapshot EnableFastSnapshotRestores LockSnapshot"),
    ] {
        for action in actions.split(' ') {
            let request = |tags: &[(&str, &str)]| stacks.ec2("EbsCsiRole", action, resource, tags);
            let of_other_driver = request(&[(CSI_TAG, "true"), (name_tag, "1")]);
            let of = |cluster, environment| {
                let tags = [("thunder:group", cluster), ("thunder:sysenv", environment)];
                with_tags(of_other_driver.clone(), "aws:ResourceTag", &tags)
            };
            allowed.extend([of("tools", "prod"), request(&[(CSI_TAG, "true")])]);
            let root_volume = tagged(request(&[]), properties(&stacks.cluster, "GroupA"));
            denied.extend([of("other", "prod"), of("tools", "staging"), root_volume, of_other_driver]);
        }
    }
    for (action, resource) in
        [("CreateVolume", "volume/*"), ("CopyVolumes", "volume/*"), ("CreateSnapshot", "snapshot/*")]
    {
        let create = with_tags(stacks.ec2("EbsCsiRole", action, resource, &[]), "aws:RequestTag", OWN_VOLUME);
        denied.push(create.clone().with("aws:RequestTag/thunder:group", "other"));
        allowed
            .extend([create, stacks.ec2("EbsCsiRole", "CreateTags", resource, &[]).with("ec2:CreateAction", action)]);
    }
    let named =
        |name| stacks.ec2("EbsCsiRole", "CreateVolume", "volume/*", &[]).with("aws:RequestTag/CSIVolumeName", name);
    allowed.push(named("IopsLimitDryRun"));
    denied.push(named("pvc-1"));
    let retag = |action, tags| stacks.ec2("EbsCsiRole", action, volume, tags);
    allowed.push(retag("CreateTags", OWN_VOLUME).with("aws:TagKeys", "team"));
    denied.extend([
        retag("CreateTags", &[]).with("aws:TagKeys", CSI_TAG),
        retag("CreateTags", OWN_VOLUME).with("aws:TagKeys", "thunder:group"),
        retag("DeleteTags", OWN_VOLUME).with("aws:TagKeys", "CSIVolumeName"),
        retag("DeleteTags", OWN_VOLUME),
    ]);
    assert_decisions(&allowed, &denied);
}

#[test]
fn the_ebs_driver_uses_kms_keys_only_through_ec2() {
    let stacks = Stacks::new();
    let direct = |action| {
        let request = stacks.request("EbsCsiRole", action, &arn("kms", "key/1234"));
        request.resource_policy(&properties(&stacks.key, "Key")["KeyPolicy"])
    };
    let via = |service, action| direct(action).with("kms:ViaService", &format!("{service}.us-east-1.amazonaws.com"));
    assert_decisions(
        &[
            via("ec2", "kms:Decrypt"),
            via("ec2", "kms:GenerateDataKeyWithoutPlaintext"),
            via("ec2", "kms:CreateGrant").with("kms:GrantIsForAWSResource", "true"),
        ],
        &[direct("kms:Decrypt"), via("ssm", "kms:Decrypt"), via("ec2", "kms:CreateGrant")],
    );
}

#[test]
fn session_manager_is_opt_in_and_reads_no_parameters() {
    let (without, with) = (Stacks::new(), Stacks::with_features(|features| features.session_manager = true));
    let (mut allowed, mut denied) = (Vec::new(), Vec::new());
    for role in ["ControllerRole", "WorkerRole"] {
        for (action, resource) in [
            ("ssm:UpdateInstanceInformation", arn("ec2", "instance/i-1").as_str()),
            ("ssmmessages:CreateControlChannel", "*"),
            ("ssmmessages:OpenDataChannel", "*"),
        ] {
            allowed.push(with.request(role, action, resource));
            denied.push(without.request(role, action, resource));
        }
        denied.push(with.request(role, "ssm:GetParameter", &arn("ssm", "parameter/other")));
        denied.push(with.request(role, "ssm:StartSession", &arn("ec2", "instance/i-1")));
    }
    assert_decisions(&allowed, &denied);
}

#[test]
fn addon_roles_trust_one_service_account_and_kube2iam_until_the_issuer_is_active() {
    let (mut allowed, mut denied) = (Vec::new(), Vec::new());
    for phase in [IssuerPhase::Accepted, IssuerPhase::Signing, IssuerPhase::Active] {
        let stacks = Stacks::with_features(|features| features.issuer = Some(Issuer { host: ISSUER.into(), phase }));
        for (role, account) in [
            ("AutoscalerRole", "cluster-autoscaler"),
            ("EbsCsiRole", "ebs-csi-controller"),
            ("TerminationHandlerRole", "aws-node-termination-handler"),
        ] {
            let present = |audience, namespace, account| {
                Request::new(&arn_of("OidcProvider"), &Value::Null, "sts:AssumeRoleWithWebIdentity", &arn_of(role))
                    .resource_policy(&properties(&stacks.cluster, role)["AssumeRolePolicyDocument"])
                    .with(&format!("{ISSUER}:aud"), audience)
                    .with(&format!("{ISSUER}:sub"), &format!("system:serviceaccount:{namespace}:{account}"))
            };
            allowed.push(present("sts.amazonaws.com", "kube-system", account));
            denied.extend([
                present("sts.amazonaws.com", "kube-system", "default"),
                present("sts.amazonaws.com", "frontend", account),
                present("https://kubernetes.default.svc", "kube-system", account),
            ]);
            let kube2iam = stacks.assume("ControllerRole", role, "kube2iam");
            if phase == IssuerPhase::Active { &mut denied } else { &mut allowed }.push(kube2iam);
        }
    }
    assert_decisions(&allowed, &denied);
}
