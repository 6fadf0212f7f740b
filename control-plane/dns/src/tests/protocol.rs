//! EDNS, truncation and invalid messages.

use super::{exchange, query, resolve, zones};
use crate::message::Transport::{Tcp, Udp};
use hickory_server::proto::op::{Edns, Message, OpCode, ResponseCode};
use hickory_server::proto::rr::DNSClass;

fn edns(payload: u16) -> Edns {
    Edns::new().set_max_payload(payload).clone()
}

#[test]
fn udp_responses_are_complete_or_marked_truncated() {
    for count in 1..90 {
        let zones = zones(count);
        for (payload, limit) in [(None, 512), (Some(800), 800), (Some(4096), 1232)] {
            for kind in ["A", "SRV"] {
                let mut query = query(&format!("{kind} many.service.prod.test"));
                query.edns = payload.map(edns);
                let bytes = exchange(&zones, &query.to_vec().unwrap(), Udp).unwrap();
                let (response, case) = (Message::from_vec(&bytes).unwrap(), format!("{count} {kind} {payload:?}"));
                assert!(bytes.len() <= limit, "{case}");
                assert!(!response.truncation || bytes.len() > limit - 120, "{case}");
                assert_eq!(response.truncation, response.answers.len() < count as usize, "{case}");
                assert_eq!(response.edns.is_some(), payload.is_some(), "{case}");
            }
        }
    }
}

#[test]
fn tcp_responses_hold_a_varying_subset_beyond_64_kib() {
    let zones = zones(1000);
    assert_eq!(resolve(&zones, &query("A many.service.prod.test"), Tcp).answers.len(), 1000);
    let [first, second] = [0, 500].map(|id| {
        let mut query = query("SRV many.service.prod.test");
        query.metadata.id = id;
        resolve(&zones, &query, Tcp)
    });
    assert!(!first.truncation && (800..1000).contains(&first.answers.len()), "{}", first.answers.len());
    assert!(second.answers.iter().any(|record| !first.answers.contains(record)));
}

#[test]
fn unsupported_requests_get_their_response_code() {
    let check = |expected: ResponseCode, change: fn(&mut Message)| {
        let mut query = query("A a.node.prod.test");
        change(&mut query);
        let response = resolve(&zones(0), &query, Udp);
        assert_eq!((u16::from(response.response_code), response.answers.len()), (u16::from(expected), 0));
    };
    check(ResponseCode::NotImp, |query| query.metadata.op_code = OpCode::Update);
    check(ResponseCode::FormErr, |query| query.queries.clear());
    check(ResponseCode::FormErr, |query| query.queries.extend_from_within(..));
    check(ResponseCode::Refused, |query| query.queries[0].query_class = DNSClass::CH);
    check(ResponseCode::BADVERS, |query| query.edns = Some(edns(512).set_version(1).clone()));
}

#[test]
fn corrupt_queries_cause_no_panic_and_no_reply_loop() {
    let zones = zones(0);
    for question in ["SRV db.service.prod.test", "PTR 1.0.0.10.in-addr.arpa"] {
        let valid = query(question).set_edns(edns(512)).to_vec().unwrap();
        for index in 0..valid.len() {
            let code =
                exchange(&zones, &valid[..index], Udp).map(|bytes| Message::from_vec(&bytes).unwrap().response_code);
            assert_eq!(code, (index >= 12).then_some(ResponseCode::FormErr), "cut at {index}");
            for byte in 0..=u8::MAX {
                let mut damaged = valid.clone();
                damaged[index] = byte;
                let Some(response) = exchange(&zones, &damaged, Udp) else { continue };
                assert_eq!(response[..2], damaged[..2]);
                assert_eq!(exchange(&zones, &response, Udp), None);
            }
        }
    }
}
