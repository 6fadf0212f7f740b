//! Names the setting that fixes an error of the backup store. Pure.

use e2d_backup::store::StoreError;
use e2d_support::error::sources;
use std::error::Error;
use std::io;

pub(crate) const FREE_SPACE: &str = "free space in the backup store; `e2d snapshot prune` deletes the expired backups";

/// Returns `None` if the error does not show its cause.
pub fn of(error: &StoreError) -> Option<&'static str> {
    if matches!(error, StoreError::Full { .. }) {
        return Some(FREE_SPACE);
    }
    if !error.object().starts_with("s3://") {
        return None;
    }

    match sources(error).find_map(tls_error) {
        Some(rustls::Error::InvalidCertificate(rustls::CertificateError::UnknownIssuer)) => {
            Some("set AWS_CA_BUNDLE to a file with the CA certificate of the S3 server")
        }
        Some(rustls::Error::InvalidMessage(_)) => Some(
            "if the S3 server has no TLS, use http:// in AWS_ENDPOINT_URL, or in AWS_ENDPOINT_URL_S3, which overrides it",
        ),
        _ => e2d_aws::remedy(error),
    }
}

/// An I/O error does not list the error that it wraps among its sources.
fn tls_error<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    match error.downcast_ref::<io::Error>() {
        Some(wrapper) => tls_error(wrapper.get_ref()?),
        None => error.downcast_ref(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failed_handshake(object: &str, error: rustls::Error) -> StoreError {
        let source = io::Error::other(io::Error::other(error)).into();
        StoreError::Unreachable { object: object.into(), source }
    }

    #[test]
    fn only_an_s3_server_is_trusted_with_aws_ca_bundle() {
        let unknown_ca = || rustls::CertificateError::UnknownIssuer.into();

        assert!(of(&failed_handshake("s3://bucket/lineage", unknown_ca())).unwrap().contains("AWS_CA_BUNDLE"));
        assert_eq!(of(&failed_handshake("gs://bucket/lineage", unknown_ca())), None);
    }
}
