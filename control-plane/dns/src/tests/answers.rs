//! The content of the zones.

use super::{query, resolve, unsynced_zones, zones};
use crate::message::Transport;
use crate::{Domain, Services, Zones};
use hickory_server::proto::op::ResponseCode;
use hickory_server::proto::rr::Name;
use std::net::IpAddr;

/// Compares the answer's TTLs and data, or else the response code and the SOA's owner.
fn check(zones: &Zones, cases: &[(&str, &str)]) {
    for (question, expected) in cases {
        let query = query(question);
        let response = resolve(zones, &query, Transport::Udp);
        let mut parts: Vec<_> =
            response.answers.iter().map(|record| format!("{} {}", record.ttl, record.data)).collect();
        if parts.is_empty() {
            parts.push(format!("{:?}", response.response_code));
        }
        parts.extend(response.authorities.iter().map(|record| record.name.to_string()));
        assert_eq!(parts.join(", "), *expected, "{question}");
        let is_error = matches!(response.response_code, ResponseCode::Refused | ResponseCode::ServFail);
        assert_eq!((response.authoritative, response.recursion_available), (!is_error, false), "{question}");
        assert!(response.queries[0].name.iter().eq(query.queries[0].name.iter()), "{question}");
    }
}

#[test]
fn nodes_resolve_in_both_directions() {
    let reverse = format!("PTR {}", Name::from("fd00::1".parse::<IpAddr>().unwrap()));
    check(
        &zones(0),
        &[
            ("A a.node.prod.test", "30 10.0.0.1"),
            ("AAAA A.nOdE.Cluster.LOCAL", "30 fd00::1"),
            ("ANY a.node.prod.test", "30 10.0.0.1, 30 fd00::1"),
            ("A ip-2.ec2.internal.node.prod.test", "30 10.0.1.0"),
            ("PTR 0.1.0.10.IN-ADDR.arpa", "30 ip-2.ec2.internal.node.prod.test."),
            (&reverse, "30 a.node.prod.test."),
            ("NS node.prod.test", "30 ns.dns.prod.test."),
            ("SOA node.prod.test", "30 ns.dns.prod.test. hostmaster.prod.test. 1 3600 600 86400 1"),
        ],
    );
}

#[test]
fn only_names_without_descendants_are_nxdomain() {
    for (code, zone, prefixes) in [
        ("NoError", "node", &["TXT a.", "A new.", "A ec2.internal.", "A internal.", "A "][..]),
        ("NXDomain", "node", &["A b.", "A x.a.", "A ip-2.", "A ec.internal.", "A *.", r"A ip-2\.ec2.internal."]),
        ("NoError", "service", &["A down.", "SRV down.", "AAAA many.", "SRV _tcp.", "A _db._tcp.", "A "]),
        ("NXDomain", "service", &["A other.", "SRV _other._tcp.", "A 10-9-9-9.db."]),
    ] {
        for prefix in prefixes {
            check(&zones(1), &[(&format!("{prefix}{zone}.prod.test"), &format!("{code}, {zone}.prod.test."))]);
        }
    }
}

#[test]
fn srv_targets_resolve() {
    let (v4, v6) = ("10-1-0-1.db.service.prod.test.", "fd00-0-0-0-0-0-0-0.db.service.prod.test.");
    let instances = format!("1 0 1 80 {v4}, 1 0 1 81 {v4}, 1 0 1 82 {v6}");
    check(
        &zones(0),
        &[
            ("A db.service.cluster.local", "1 10.1.0.1"),
            ("SRV db.service.prod.test", &instances),
            ("SRV _DB._tcp.service.prod.test", &instances),
            (&format!("A {v4}"), "1 10.1.0.1"),
            (&format!("AAAA {v6}"), "1 fd00::"),
        ],
    );
    let additionals = resolve(&zones(0), &query("SRV db.service.prod.test"), Transport::Udp).additionals;
    assert_eq!(additionals.iter().map(|record| record.name.to_string()).collect::<Vec<_>>(), [v4, v6]);
}

#[test]
fn other_zones_and_transfers_are_refused() {
    let questions = [
        "A example.com",
        "NS .",
        "A web.node.svc.prod.test",
        "PTR 9.0.0.10.in-addr.arpa",
        "PTR 1.0.10.in-addr.arpa",
        "AXFR node.prod.test",
    ];
    check(&zones(0), &questions.map(|question| (question, "Refused")));
}

#[test]
fn unknown_names_are_servfail_before_the_first_sync() {
    let mut zones = unsynced_zones();
    zones.services = Services::new([("db", &["10.1.0.1:80".parse().unwrap()][..]), ("down", &[])], false);
    let unknown =
        ["A a.node.prod.test", "PTR 1.0.0.10.in-addr.arpa", "A x.service.prod.test", "A down.service.prod.test"];
    check(&zones, &unknown.map(|question| (question, "ServFail")));
    check(&zones, &[("A db.service.prod.test", "1 10.1.0.1")]);
}

#[test]
fn stale_zone_serves_known_nodes_and_servfails_others() {
    let mut zones = zones(0);
    zones.nodes.as_mut().unwrap().mark_stale();
    check(&zones, &[("A a.node.prod.test", "30 10.0.0.1"), ("A b.node.prod.test", "ServFail")]);
}

#[test]
fn changed_nodes_leave_no_stale_records() {
    let mut zones = zones(0);
    let nodes = zones.nodes.as_mut().unwrap();
    nodes.set("a", vec!["10.0.1.0".parse().unwrap()]);
    nodes.set(&"x".repeat(64), vec!["10.0.1.0".parse().unwrap()]);
    nodes.remove("ip-2.ec2.internal");
    check(
        &zones,
        &[
            ("PTR 0.1.0.10.in-addr.arpa", "30 a.node.prod.test."),
            ("PTR 1.0.0.10.in-addr.arpa", "Refused"),
            ("A internal.node.prod.test", "NXDomain, node.prod.test."),
        ],
    );
}

#[test]
fn invalid_domains_are_rejected() {
    for text in ["", ".", "a..b", "a b", &"x".repeat(64), &"x.".repeat(125)] {
        assert!(text.parse::<Domain>().is_err(), "{text:?}");
    }
}
