//! Answers a question from the current Nodes and services. Pure: no IO and no clock.

use crate::domain::{Domain, absolute, relative};
use crate::nodes::Nodes;
use crate::services::Services;
use hickory_server::proto::op::ResponseCode;
use hickory_server::proto::rr::rdata::{NS, PTR, SOA, SRV};
use hickory_server::proto::rr::{Name, RData, Record, RecordType};
use std::net::{IpAddr, SocketAddr};

const NODE_TTL: u32 = 30;
/// Caches add this to the time that a failed instance stays in answers.
const SERVICE_TTL: u32 = 1;
const NEGATIVE_TTL: u32 = 1;

/// All data that the server answers from.
#[derive(Debug)]
pub struct Zones {
    domains: Vec<Domain>,
    /// `None` until the first complete list.
    pub nodes: Option<Nodes>,
    /// The advertised services.
    pub services: Services,
}

/// The response code and the sections of a response.
pub(crate) struct Answer {
    pub(crate) code: ResponseCode,
    pub(crate) records: Vec<Record>,
    pub(crate) soa: Option<Record>,
    pub(crate) additionals: Vec<Record>,
}

impl From<ResponseCode> for Answer {
    fn from(code: ResponseCode) -> Self {
        Self { code, records: Vec::new(), soa: None, additionals: Vec::new() }
    }
}

impl Zones {
    /// Creates zones that have not synced yet. PTR records point into the first domain.
    #[must_use]
    pub fn new(domains: &[Domain]) -> Self {
        Self { domains: domains.to_vec(), nodes: None, services: Services::default() }
    }

    pub(crate) fn answer(&self, name: &Name, kind: RecordType) -> Answer {
        for domain in &self.domains {
            for (zone, is_nodes) in [(&domain.nodes, true), (&domain.services, false)] {
                let question = Question { name, kind, domain, zone };
                match relative(name, zone).as_deref() {
                    Some("") => return question.apex(),
                    Some(node) if is_nodes => return self.node(&question, node),
                    Some(service) => return self.service(&question, service),
                    None => {}
                }
            }
        }
        self.reverse(name, kind).unwrap_or_else(|| ResponseCode::Refused.into())
    }

    fn node(&self, question: &Question<'_>, name: &str) -> Answer {
        let Some(nodes) = &self.nodes else { return ResponseCode::ServFail.into() };
        match nodes.addresses(name) {
            None if nodes.is_stale => ResponseCode::ServFail.into(),
            None => question.negative(ResponseCode::NXDomain),
            Some(addresses) => question.select(NODE_TTL, addresses.iter().copied().map(RData::from)),
        }
    }

    fn service(&self, question: &Question<'_>, name: &str) -> Answer {
        let answer = match self.services.names.get(name) {
            None => question.negative(ResponseCode::NXDomain),
            Some(entry) if question.kind == RecordType::SRV || entry.addresses.is_empty() => {
                question.instances(&entry.targets)
            }
            Some(entry) => question.select(SERVICE_TTL, entry.addresses.iter().copied().map(RData::from)),
        };
        if answer.records.is_empty() && !self.services.is_synced { ResponseCode::ServFail.into() } else { answer }
    }

    /// Answers reverse lookups for Node addresses only. NXDOMAIN for any other address would hide the VPC's PTR
    /// records.
    fn reverse(&self, name: &Name, kind: RecordType) -> Option<Answer> {
        let (address, domain) = (reverse_address(name)?, self.domains.first()?);
        let Some(nodes) = &self.nodes else { return Some(ResponseCode::ServFail.into()) };
        let mut targets = nodes.names(address).filter_map(|node| absolute(node, &domain.nodes)).peekable();
        targets.peek()?;
        Some(Question { name, kind, domain, zone: name }.select(NODE_TTL, targets.map(PTR).map(RData::PTR)))
    }
}

/// Parses a reverse-lookup name. hickory's parser also accepts the names of whole networks, which the round trip
/// rejects.
fn reverse_address(name: &Name) -> Option<IpAddr> {
    let address = name.parse_arpa_name().ok()?.addr();
    (Name::from(address) == *name).then_some(address)
}

/// A question and the zone that contains its name.
struct Question<'a> {
    name: &'a Name,
    kind: RecordType,
    domain: &'a Domain,
    zone: &'a Name,
}

impl Question<'_> {
    /// Answers with the records of the requested type, or with NODATA.
    fn select(&self, ttl: u32, data: impl IntoIterator<Item = RData>) -> Answer {
        let matching = data.into_iter().filter(|data| self.kind == RecordType::ANY || self.kind == data.record_type());
        let records: Vec<_> = matching.map(|data| Record::from_rdata(self.name.clone(), ttl, data)).collect();
        if records.is_empty() {
            return self.negative(ResponseCode::NoError);
        }
        Answer { records, ..ResponseCode::NoError.into() }
    }

    fn apex(&self) -> Answer {
        self.select(NODE_TTL, [self.soa(), RData::NS(NS(self.domain.name_server.clone()))])
    }

    fn instances(&self, targets: &[(String, SocketAddr)]) -> Answer {
        let mut targets: Vec<_> =
            targets.iter().filter_map(|(name, instance)| Some((absolute(name, self.zone)?, *instance))).collect();
        let data = targets.iter().map(|(name, instance)| RData::SRV(SRV::new(0, 1, instance.port(), name.clone())));
        let mut answer = self.select(SERVICE_TTL, data);
        if !answer.records.is_empty() {
            targets.dedup_by_key(|(_, instance)| instance.ip());
            let address =
                |(name, instance): (_, SocketAddr)| Record::from_rdata(name, SERVICE_TTL, instance.ip().into());
            answer.additionals = targets.into_iter().map(address).collect();
        }
        answer
    }

    fn negative(&self, code: ResponseCode) -> Answer {
        Answer { soa: Some(Record::from_rdata(self.zone.clone(), NEGATIVE_TTL, self.soa())), ..code.into() }
    }

    /// Returns the SOA data. There are no zone transfers, so only its negative TTL has an effect.
    fn soa(&self) -> RData {
        let Domain { name_server, mailbox, .. } = self.domain;
        RData::SOA(SOA::new(name_server.clone(), mailbox.clone(), 1, 3600, 600, 86400, NEGATIVE_TTL))
    }
}
