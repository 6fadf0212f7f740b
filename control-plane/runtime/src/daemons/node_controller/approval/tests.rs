//! Genuine and forged CSRs.

use super::*;
use k8s_openapi::ByteString;
use rcgen::{CertificateParams, DistinguishedName, DnType, KeyPair, KeyUsagePurpose, SanType};

/// Name, reported addresses and instance. `liar` reports addresses that are not its own.
const NODES: [(&str, &str, &str); 9] = [
    ("c1", "10.0.0.1", "i-c1"),
    ("w1", "10.0.0.11", "i-w1"),
    ("w2", "10.0.0.12", "i-w2"),
    ("liar", "10.0.0.1 10.0.0.2 10.0.0.12 10.0.0.99 10.96.0.1 127.0.0.1", "i-liar"),
    ("w3", "10.0.0.13", "i-w3"),
    ("twin", "10.0.0.13", "i-w3"),
    ("gone", "10.0.0.15", "i-gone"),
    ("unlisted", "10.0.0.16", "i-unlisted"),
    ("metal", "10.0.0.17", ""),
];

fn addresses(text: &str) -> Vec<IpAddr> {
    text.split_whitespace().map(|address| address.parse().unwrap()).collect()
}

fn pem(name: &str, sans: &str, edit: fn(&mut CertificateParams)) -> ByteString {
    let mut params = CertificateParams::new(sans.split_whitespace().map(String::from).collect::<Vec<_>>()).unwrap();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::OrganizationName, NODE_GROUP);
    params.distinguished_name.push(DnType::CommonName, format!("{NODE_USER}{name}"));
    edit(&mut params);
    ByteString(params.serialize_request(&KeyPair::generate().unwrap()).unwrap().pem().unwrap().into_bytes())
}

fn serving(name: &str, sans: &str) -> Spec {
    Spec {
        request: pem(name, sans, |_| {}),
        signer_name: SERVING_SIGNER.into(),
        username: Some(format!("{NODE_USER}{name}")),
        groups: Some(vec![NODE_GROUP.into()]),
        usages: Some(vec!["digital signature".into(), "server auth".into()]),
        ..Spec::default()
    }
}

fn client(name: &str, sans: &str) -> Spec {
    Spec {
        signer_name: CLIENT_SIGNER.into(),
        username: Some("system:bootstrap:abcdef".into()),
        groups: Some(vec!["system:bootstrappers".into()]),
        usages: Some(vec!["digital signature".into(), "key encipherment".into(), "client auth".into()]),
        ..serving(name, sans)
    }
}

#[track_caller]
fn check(spec: &Spec, instances: Option<&[Instance]>, expected: &str) {
    let reserved = Reserved {
        controllers: addresses("10.0.0.1 10.0.0.2 10.0.0.3"),
        service_cidr: "10.96.0.0/16".parse().unwrap(),
        domains: vec!["API.example.com".into()],
    };
    let nodes = NODES.map(|(name, reported, instance)| Node {
        name: name.into(),
        is_controller: name == "c1",
        addresses: addresses(reported),
        instance: (!instance.is_empty()).then(|| instance.into()),
        ..Node::default()
    });
    let world = World { reserved: &reserved, nodes: &nodes, instances };
    let verdict = match is_in_scope(spec).then(|| review(spec, &world)) {
        None => "ignore".into(),
        Some(Ok(())) => "approve".into(),
        Some(Err(Refusal::Deny(reason))) => format!("deny: {reason}"),
        Some(Err(Refusal::Wait(reason))) => format!("wait: {reason}"),
    };
    assert!(verdict.starts_with(expected), "{:?}: expected {expected:?}, got {verdict:?}", spec.username);
}

#[test]
fn serving_sans_must_belong_to_the_node() {
    for (name, sans, expected) in [
        ("w1", "w1 10.0.0.11", "approve"),
        ("c1", "c1 10.0.0.1", "approve"),
        ("w1", "", "deny: a serving certificate needs a SAN"),
        ("w1", "w1 w2 10.0.0.11", "wait: DNS SAN \"w2\""),
        ("w1", "w1 *.example.com", "wait: DNS SAN"),
        ("w1", "w1 10.0.0.11 10.0.0.50", "wait: 10.0.0.50 is not an address of Node w1"),
        ("new", "new", "wait: Node new is not registered"),
        ("liar", "10.0.0.1", "wait: 10.0.0.1 belongs to a controller"),
        ("liar", "::ffff:10.0.0.2", "wait: 10.0.0.2 belongs to a controller"),
        ("liar", "10.0.0.12", "wait: Node w2 also reports"),
        ("liar", "10.96.0.1", "deny: 10.96.0.1 is a Service"),
        ("liar", "::ffff:10.96.0.1", "deny: 10.96.0.1 is a Service"),
        ("liar", "127.0.0.1", "deny: 127.0.0.1"),
    ] {
        check(&serving(name, sans), None, expected);
    }
}

#[test]
fn no_node_is_named_like_the_api_server_or_a_service() {
    let names = "localhost kubernetes kubernetes.default kubernetes.default.svc kubernetes.default.svc.cluster \
        webhook.tools.svc.cluster.local api.example.com us-west-2a.api.example.com";
    for name in names.split_whitespace() {
        for spec in [serving(name, name), client(name, "")] {
            check(&spec, None, &format!("deny: name {name} is reserved"));
        }
    }
    check(&client("my-kubernetes", ""), None, "approve");
}

#[test]
fn on_aws_the_instance_must_confirm_the_addresses() {
    let instances = [("i-w2", "10.0.0.12"), ("i-w3", "10.0.0.13"), ("i-liar", "10.0.0.14"), ("i-gone", "10.0.0.15")];
    let instances = instances.map(|(id, address)| {
        let state = if id == "i-gone" { InstanceState::Terminated } else { InstanceState::Running };
        Instance { id: id.into(), state, addresses: addresses(address), zone: None, launch: None }
    });
    for (name, sans, expected) in [
        ("w2", "w2 10.0.0.12", "approve"),
        ("liar", "10.0.0.12", "wait: 10.0.0.12 is not a primary address"),
        ("liar", "10.0.0.99", "wait: 10.0.0.99 is not a primary address"),
        ("c1", "10.0.0.1", "wait: 10.0.0.1 belongs to a controller"),
        ("twin", "10.0.0.13", "wait: Node w3 also reports"),
        ("gone", "10.0.0.15", "wait: EC2 has not confirmed"),
        ("unlisted", "10.0.0.16", "wait: EC2 has not confirmed"),
        ("metal", "10.0.0.17", "wait: the name and provider ID"),
    ] {
        check(&serving(name, sans), Some(&instances), expected);
    }
}

#[test]
fn requester_subject_usages_and_extensions_must_be_a_kubelets() {
    let genuine = || serving("w1", "w1");
    let edited = |edit| Spec { request: pem("w1", "w1", edit), ..genuine() };
    let usages = |text: &str| Spec { usages: Some(text.split(',').map(Into::into).collect()), ..genuine() };
    for (spec, expected) in [
        (Spec { username: Some("system:node:w2".into()), ..genuine() }, "deny: the requester is not Node w1"),
        (Spec { username: Some("system:bootstrap:abcdef".into()), ..genuine() }, "ignore"),
        (Spec { groups: None, ..genuine() }, "ignore"),
        (Spec { signer_name: "kubernetes.io/kube-apiserver-client".into(), ..genuine() }, "ignore"),
        (Spec { request: ByteString(genuine().request.0.repeat(2)), ..genuine() }, "deny: the request is not a single"),
        (usages("digital signature,server auth,client auth"), "deny: usages"),
        (usages("digital signature,cert sign"), "deny: usages"),
        (edited(|csr| csr.distinguished_name.push(DnType::OrganizationName, "system:masters")), "deny: the subject"),
        (edited(|csr| csr.distinguished_name.push(DnType::OrganizationalUnitName, "x")), "deny: the subject"),
        (edited(|csr| csr.subject_alt_names.push(SanType::URI("spiffe://x".try_into().unwrap()))), "deny: a SAN"),
        (edited(|csr| csr.key_usages.push(KeyUsagePurpose::KeyCertSign)), "deny: the request has extensions"),
    ] {
        check(&spec, None, expected);
    }
}

#[test]
fn a_bootstrap_token_claims_only_an_unused_worker_name() {
    for (name, sans, expected) in [
        ("new", "", "approve"),
        ("new", "new", "deny: a client certificate must have no SANs"),
        ("w1", "", "wait: Node w1 already exists"),
        ("c1", "", "deny: name c1 is reserved for controllers"),
        ("C1", "", "deny: the subject"),
        ("k8s-controllers-i-0000000a", "", "deny: name k8s-controllers-i-0000000a is reserved"),
    ] {
        check(&client(name, sans), None, expected);
    }
    // IAM workers are also in system:bootstrappers.
    check(&Spec { username: Some("system:node:w1".into()), ..client("new", "") }, None, "ignore");
}
