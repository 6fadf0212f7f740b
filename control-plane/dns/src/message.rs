//! Turns a query's bytes into a response's bytes: validation, EDNS and truncation. Pure.

use crate::zones::Answer;
use hickory_server::net::xfer::Protocol;
use hickory_server::proto::op::{Edns, Header, HeaderCounts, MessageType, Metadata, OpCode, ResponseCode};
use hickory_server::proto::rr::{DNSClass, Name, RecordType};
use hickory_server::proto::serialize::binary::{BinDecodable, BinEncodable, BinEncoder};
use hickory_server::server::{Request, ResponseInfo};
use hickory_server::zone_handler::{MessageRequest, MessageResponseBuilder};

/// The limit without EDNS (RFC 1035).
const MIN_UDP_BYTES: u16 = 512;
/// The largest payload that the minimum IPv6 MTU carries unfragmented.
const MAX_UDP_BYTES: u16 = 1232;
/// A query carries at most an SOA (for IXFR), an OPT and a TSIG record.
const MAX_QUERY_RECORDS: u16 = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Transport {
    Udp,
    Tcp,
}

/// Returns the encoded response, or `None` if the message is not a query: answering a response could start an endless
/// exchange.
pub(crate) fn respond(
    query: &[u8],
    transport: Transport,
    lookup: impl FnOnce(&Name, RecordType) -> Answer,
) -> Option<Vec<u8>> {
    let header = Header::from_bytes(query).ok().filter(|header| header.message_type == MessageType::Query)?;
    if header.op_code != OpCode::Query {
        return reject(&header, ResponseCode::NotImp);
    }
    let Some(request) = parse(query, header, transport) else { return reject(&header, ResponseCode::FormErr) };
    let question = request.queries.queries().first()?.original();
    let is_transfer = matches!(question.query_type, RecordType::AXFR | RecordType::IXFR);
    let answer = if request.edns.as_ref().is_some_and(|edns| edns.version() > 0) {
        ResponseCode::BADVERS.into()
    } else if is_transfer || question.query_class != DNSClass::IN {
        ResponseCode::Refused.into()
    } else {
        lookup(&question.name, question.query_type)
    };
    encode_truncated(&request, answer, transport)
}

/// Checks the counts first, because the parser allocates for as many records as the header claims.
fn parse(query: &[u8], header: Header, transport: Transport) -> Option<Request> {
    let HeaderCounts { queries, answers, authorities, additionals } = header.counts;
    if queries != 1 || answers.saturating_add(authorities).saturating_add(additionals) > MAX_QUERY_RECORDS {
        return None;
    }
    let protocol = if transport == Transport::Udp { Protocol::Udp } else { Protocol::Tcp };
    // No answer depends on the client's address.
    Request::from_bytes(query.to_vec(), ([0; 4], 0).into(), protocol).ok()
}

fn reject(request: &Metadata, code: ResponseCode) -> Option<Vec<u8>> {
    let mut metadata = Metadata::response_from_request(request);
    metadata.response_code = code;
    Header { metadata, counts: HeaderCounts::default() }.to_bytes().ok()
}

/// Encodes the response to `request`, and shrinks it if it exceeds the transport's size limit.
///
/// The additional records are dropped first. If that is not enough, so are the SOA and the answer records that do not
/// fit. Only then does a UDP response get the TC (truncated) flag, which tells the client to retry over TCP. Returns
/// `None` if encoding fails.
fn encode_truncated(request: &MessageRequest, mut answer: Answer, transport: Transport) -> Option<Vec<u8>> {
    let max_bytes = match transport {
        Transport::Udp => {
            let client_limit = request.edns.as_ref().map_or(MIN_UDP_BYTES, Edns::max_payload);
            client_limit.clamp(MIN_UDP_BYTES, MAX_UDP_BYTES)
        }
        Transport::Tcp => u16::MAX,
    };

    let mut metadata = Metadata::response_from_request(&request.metadata);
    metadata.response_code = answer.code;
    metadata.authoritative = matches!(answer.code, ResponseCode::NoError | ResponseCode::NXDomain);

    // Most clients use the first record. Rotating by the random query ID spreads them over all records.
    if !answer.records.is_empty() {
        let offset = usize::from(metadata.id) % answer.records.len();
        answer.records.rotate_left(offset);
    }

    loop {
        // The encoder stops at `max_bytes`, and reports whether it left records out.
        let (written, bytes) = encode(request, metadata, &answer, max_bytes)?;
        let fits = !written.truncation;
        // Once an earlier pass has set TC, the encoder reports truncation even if the rest fits.
        let has_tc_flag = metadata.truncation;
        if fits || has_tc_flag {
            return Some(bytes);
        }

        if !answer.additionals.is_empty() {
            // These are optional, so omitting them does not set TC (RFC 2181, section 9).
            answer.additionals.clear();
            continue;
        }

        // Keep one record fewer than fitted, to leave space for the EDNS OPT record at the end.
        let records_that_fit = usize::from(written.counts().answers);
        answer.records.truncate(records_that_fit.saturating_sub(1));
        answer.soa = None;

        // A TCP client has no larger transport to retry over, so it gets the subset without TC.
        metadata.truncation = transport == Transport::Udp;
    }
}

fn encode(
    request: &MessageRequest,
    metadata: Metadata,
    answer: &Answer,
    limit: u16,
) -> Option<(ResponseInfo, Vec<u8>)> {
    let edns = request.edns.as_ref().map(|requested| {
        let mut edns = Edns::new();
        edns.set_max_payload(MAX_UDP_BYTES).set_dnssec_ok(requested.flags().dnssec_ok);
        edns
    });
    let mut bytes = Vec::with_capacity(MIN_UDP_BYTES.into());
    let mut encoder = BinEncoder::new(&mut bytes);
    encoder.set_max_size(limit);
    let builder = MessageResponseBuilder::new(&request.queries, edns.as_ref());
    let response = builder.build(metadata, &answer.records, [], &answer.soa, &answer.additionals);
    let written = response.destructive_emit(&mut encoder).ok()?;
    Some((written, bytes))
}
