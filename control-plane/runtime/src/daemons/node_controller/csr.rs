//! Parses a kubelet's PKCS #10 request.
//!
//! The signer uses another parser, so anything that a kubelet does not send is rejected rather than skipped. The API
//! server has already verified the signature.

use rustls_pki_types::CertificateSigningRequestDer;
use rustls_pki_types::pem::PemObject as _;
use std::net::IpAddr;
use x509_parser::prelude::{
    FromDer as _, GeneralName, ParsedCriAttribute, ParsedExtension, X509CertificationRequest, X509CriAttribute,
    X509Name,
};

/// The prefix of a kubelet's username.
pub(super) const NODE_USER: &str = "system:node:";
pub(super) const NODE_GROUP: &str = "system:nodes";

/// The identity that a CSR asks for.
pub(super) struct Request {
    pub(super) node: String,
    pub(super) dns_names: Vec<String>,
    pub(super) addresses: Vec<IpAddr>,
}

pub(super) fn parse(pem: &[u8]) -> Result<Request, &'static str> {
    const MALFORMED: &str = "the request is not a single PEM-encoded CSR";
    if String::from_utf8_lossy(pem).matches("-----BEGIN").count() != 1 {
        return Err(MALFORMED);
    }
    let der = CertificateSigningRequestDer::from_pem_slice(pem).map_err(|_| MALFORMED)?;
    let Ok(([], csr)) = X509CertificationRequest::from_der(&der) else { return Err(MALFORMED) };
    let info = &csr.certification_request_info;
    let node = node_name(&info.subject).ok_or("the subject is not O=system:nodes, CN=system:node:NAME")?;
    let mut request = Request { node, dns_names: Vec::new(), addresses: Vec::new() };
    for name in sans(info.attributes()).ok_or("the request has extensions other than one SAN list")? {
        match name {
            GeneralName::DNSName(name) => request.dns_names.push((*name).into()),
            GeneralName::IPAddress(bytes) => request.addresses.push(address(bytes).ok_or("an IP SAN is malformed")?),
            _ => return Err("a SAN is neither a DNS name nor an IP address"),
        }
    }
    Ok(request)
}

fn node_name(subject: &X509Name<'_>) -> Option<String> {
    let group = subject.iter_organization().next()?.as_str().ok()?;
    let name = subject.iter_common_name().next()?.as_str().ok()?.strip_prefix(NODE_USER)?;
    let is_valid = subject.iter_attributes().count() == 2 && group == NODE_GROUP && crate::cluster::is_domain(name);
    is_valid.then(|| name.into())
}

fn sans<'a>(attributes: &'a [X509CriAttribute<'a>]) -> Option<&'a [GeneralName<'a>]> {
    let [attribute] = attributes else { return attributes.is_empty().then_some(&[]) };
    let ParsedCriAttribute::ExtensionRequest(request) = attribute.parsed_attribute() else { return None };
    let [extension] = &request.extensions[..] else { return None };
    let ParsedExtension::SubjectAlternativeName(names) = extension.parsed_extension() else { return None };
    Some(&names.general_names)
}

/// Go treats an IPv4-mapped address as equal to the IPv4 address.
fn address(bytes: &[u8]) -> Option<IpAddr> {
    let ipv4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    Some(ipv4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()?.to_canonical())
}
