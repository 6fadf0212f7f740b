//! Reads and writes PEM bundles of certificates.

use base64ct::{Base64, Encoding as _};
use e2d_pki::{Attribute, Certificate, Name};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;

pub(crate) const BEGIN: &str = "-----BEGIN CERTIFICATE-----";
const END: &str = "-----END CERTIFICATE-----";
/// The bytes in one line of base64.
const LINE_BYTES: usize = 48;

/// Returns the well-formed certificates anywhere in `text`, in order.
pub(crate) fn parse(text: &str) -> Vec<Certificate> {
    let parse_block = |block: &str| {
        let (body, _) = block.split_once(END)?;
        // A certificate in a YAML file is indented.
        let body: String = body.split_whitespace().collect();
        let der = CertificateDer::from_pem_slice(format!("{BEGIN}\n{body}\n{END}\n").as_bytes()).ok()?;
        Certificate::parse(der).ok()
    };
    text.split(BEGIN).skip(1).filter_map(parse_block).collect()
}

pub(crate) fn to_pem<'a>(certificates: impl IntoIterator<Item = &'a Certificate>) -> String {
    let mut lines = Vec::new();
    for certificate in certificates {
        lines.push(BEGIN.to_owned());
        lines.extend(certificate.der().chunks(LINE_BYTES).map(Base64::encode_string));
        lines.push(END.to_owned());
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

pub(crate) fn contains(bundle: &[Certificate], certificate: &Certificate) -> bool {
    bundle.iter().any(|other| other.der() == certificate.der())
}

/// Returns whether two names are generations of one CA, such as `Root CA 1` and `Root CA 3` of one environment.
pub(crate) fn is_same_series(one: &Name, other: &Name) -> bool {
    let unit = Attribute::OrganizationalUnit;
    without_generation(one) == without_generation(other) && one.values(&unit).eq(other.values(&unit))
}

fn without_generation(name: &Name) -> &str {
    match name.common_name().rsplit_once(' ') {
        Some((stem, generation)) if generation.parse::<u32>().is_ok() => stem,
        _ => name.common_name(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_pki::cluster::ClusterCa;
    use e2d_pki::{Ca, KeyType};
    use jiff::Timestamp;

    #[test]
    fn certificates_are_found_among_other_text_and_written_back_unchanged() {
        let pem = Ca::create(&Name::new("one"), KeyType::EcdsaP256, Timestamp::now()).unwrap().certificate_pem();
        let indented = pem.replace('\n', "\r\n    ");
        let text = format!("{BEGIN}\ndamaged\n{END}\nca: |\n    {indented}{BEGIN}\nunfinished\n{pem}");

        assert_eq!(to_pem(&parse(&text)), pem.repeat(2));
    }

    #[test]
    fn a_series_has_only_the_generations_of_one_ca() {
        let first = ClusterCa::Kubernetes.name("shop", "prod");
        let unnumbered = Name::new("imported");

        assert!(is_same_series(&first, &first.successor().successor()));
        assert!(is_same_series(&unnumbered, &unnumbered.successor()));
        assert!(!is_same_series(&first, &ClusterCa::Kubernetes.name("shop", "dev")));
        assert!(!is_same_series(&first, &ClusterCa::Kubernetes.name("tools", "prod")));
        assert!(!is_same_series(&first, &ClusterCa::Aggregation.name("shop", "prod")));
    }
}
