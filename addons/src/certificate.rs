//! The serving certificates of the add-ons that the API server calls.
//!
//! Each is self-signed and pinned in a `caBundle`, so the API server can verify it and applying needs no CA key.

use crate::Object;
use crate::text::from_base64;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair, date_time_ymd};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The add-ons that need a certificate. Each has a Service `NAME` and a Secret `NAME-tls` in `kube-system`.
pub(crate) const ADDONS: [&str; 3] = ["aws-load-balancer-controller", "metrics-server", "pod-identity-webhook"];
const LIFETIME_YEARS: i32 = 10;
const RENEW_BEFORE_SECONDS: i64 = 365 * 24 * 3600;

/// Certificates by add-on name.
pub(crate) type Certificates = BTreeMap<String, Certificate>;

pub(crate) struct Certificate {
    pub(crate) pem: String,
    pub(crate) key_pem: String,
}

impl Certificate {
    /// Returns a stub of the Secret that stores the certificate, with only its kind, namespace and name.
    pub(crate) fn secret(addon: &str) -> Object {
        let metadata = json!({"namespace": "kube-system", "name": format!("{addon}-tls")});
        Object::new(addon, json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata}))
    }

    /// Returns the stored certificate, unless it is unreadable or due for renewal.
    pub(crate) fn reuse(secret: &Value, now: Timestamp) -> Option<Self> {
        let (pem, key_pem) = (from_base64(&secret["data"]["tls.crt"])?, from_base64(&secret["data"]["tls.key"])?);
        KeyPair::from_pem(&key_pem).ok()?;
        let (_, block) = x509_parser::pem::parse_x509_pem(pem.as_bytes()).ok()?;
        let expiry = block.parse_x509().ok()?.validity().not_after.timestamp();
        (expiry - now.as_second() > RENEW_BEFORE_SECONDS).then_some(Self { pem, key_pem })
    }

    pub(crate) fn generate(addon: &str, now: Timestamp) -> Result<Self, rcgen::Error> {
        let host = format!("{addon}.kube-system.svc");
        let year = i32::from(now.to_zoned(TimeZone::UTC).year());
        let mut params = CertificateParams::new([host.clone()])?;
        params.distinguished_name.push(DnType::CommonName, host);
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        params.not_before = date_time_ymd(year - 1, 12, 31);
        params.not_after = date_time_ymd(year + LIFETIME_YEARS, 12, 31);
        let key = KeyPair::generate()?;
        Ok(Self { pem: params.self_signed(&key)?.pem(), key_pem: key.serialize_pem() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::base64;

    #[test]
    fn a_certificate_is_reused_until_its_last_year() {
        let june = |year: u32| format!("{year}-06-01T00:00:00Z").parse().unwrap();
        let pair = Certificate::generate("metrics-server", june(2030)).unwrap();
        let mut secret = json!({"data": {"tls.crt": base64(&pair.pem), "tls.key": base64(&pair.key_pem)}});
        assert_eq!(Certificate::reuse(&secret, june(2039)).unwrap().pem, pair.pem);
        assert!(Certificate::reuse(&secret, june(2040)).is_none());
        secret["data"]["tls.key"] = base64("damaged").into();
        assert!(Certificate::reuse(&secret, june(2031)).is_none());
    }
}
