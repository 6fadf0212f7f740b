//! The public service account issuer: its stack, and the two documents that STS verifies tokens with.

use super::desired::Request;
use crate::code::Code;
use crate::deploy::cloudformation::{Layer, StackState};
use crate::deploy::deployed::Target;
use anyhow::{Context as _, Result, bail};
use aws_lc_rs::digest::{SHA256, digest};
use base64ct::{Base64UrlUnpadded, Encoding as _};
use control_plane_stack::{DISCOVERY_KEY, JWKS_KEY};
use e2d_pki::cluster::SERVICE_ACCOUNT_KEY_FILES;
use e2d_pki::secret_store::SecretStore as _;
use rustls_pki_types::SubjectPublicKeyInfoDer;
use rustls_pki_types::pem::PemObject as _;
use serde_json::{Value, json};
use x509_parser::prelude::{FromDer as _, SubjectPublicKeyInfo};
use x509_parser::public_key::PublicKey;

const PUBLIC_KEYS: &str = SERVICE_ACCOUNT_KEY_FILES[1];

/// What exists of the issuer.
#[derive(Clone, Debug, Default)]
pub(super) struct Observed {
    /// Its DNS name, once the stack is deployed.
    pub(super) host: Option<String>,
    /// Whether the stack has the desired template.
    pub(super) is_current: bool,
    /// Whether the bucket has the documents for the keys in the secret store.
    pub(super) is_published: bool,
}

pub(super) async fn observe(request: &Request) -> Result<Observed> {
    let Target { aws, cluster, names, account, .. } = &request.target;
    let stack = request.stack(Layer::Issuer).wait_until_settled().await?;
    let state = StackState::of(stack.as_ref());
    let Some(host) = stack.filter(|_| state.is_deployed()).and_then(|mut stack| stack.outputs.remove("Host")) else {
        return Ok(Observed::default());
    };
    let template = serde_json::from_str::<Value>(&aws.stack_template(&names.issuer_stack()).await?).ok();
    let is_current = state == StackState::Ready && template == Some(json!(cluster.issuer_template(names, account)));
    let mut is_published = false;
    if let Some(keys) = public_keys(&request.target).await? {
        is_published = true;
        for (key, desired) in documents(&host, &keys)? {
            let stored = aws.get_with_etag(&names.issuer_bucket(account), key).await?;
            is_published &= stored.is_some_and(|(content, _)| content == desired.as_bytes());
        }
    }
    Ok(Observed { host: Some(host), is_current, is_published })
}

pub(super) async fn deploy(request: &Request) -> Result<()> {
    let Target { cluster, names, account, .. } = &request.target;
    request.stack(Layer::Issuer).deploy(&cluster.issuer_template(names, account).to_json()).await
}

pub(crate) async fn publish(target: &Target, host: &str) -> Result<()> {
    let keys =
        public_keys(target).await?.ok_or_else(|| Code::SecretNotFound.error(format!("{PUBLIC_KEYS} not found")))?;
    for (key, document) in documents(host, &keys)? {
        target.aws.upload_json(&target.names.issuer_bucket(&target.account), key, &document).await?;
    }
    Ok(())
}

async fn public_keys(target: &Target) -> Result<Option<String>> {
    let keys = target.secret_store().read(PUBLIC_KEYS).await?;
    Ok(keys.map(|keys| String::from_utf8_lossy(&keys).into_owned()))
}

/// Returns the documents by object key. `keys` are the PEM keys that the API servers accept: two during a rotation.
fn documents(host: &str, keys: &str) -> Result<[(&'static str, String); 2]> {
    let invalid = || {
        let error = Code::InvalidSecret.error(format!("cannot publish the secret {PUBLIC_KEYS}"));
        error.hint("it must hold only RSA keys, as `openssl pkey -pubout` writes them")
    };
    let parsed = SubjectPublicKeyInfoDer::pem_slice_iter(keys.as_bytes()).map(|key| web_key(&key?));
    let parsed = parsed.collect::<Result<Vec<_>>>().with_context(invalid)?;
    if parsed.is_empty() || parsed.len() != keys.matches("-----BEGIN").count() {
        return Err(invalid().into());
    }
    let discovery = json!({
        "issuer": format!("https://{host}"),
        "jwks_uri": format!("https://{host}/{JWKS_KEY}"),
        "authorization_endpoint": "urn:kubernetes:programmatic_authorization",
        "response_types_supported": ["id_token"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["RS256"],
        "claims_supported": ["sub", "iss"],
    });
    Ok([(JWKS_KEY, json!({"keys": parsed}).to_string()), (DISCOVERY_KEY, discovery.to_string())])
}

/// Converts a key to a JWK with the ID that the API server puts into its tokens.
fn web_key(der: &[u8]) -> Result<Value> {
    let (_, info) = SubjectPublicKeyInfo::from_der(der)?;
    let PublicKey::RSA(key) = info.parsed()? else { bail!("a key is not an RSA key") };
    // DER integers have a leading zero if the top bit is set, and those of a JWK don't.
    let integer = |bytes: &[u8]| Base64UrlUnpadded::encode_string(bytes.strip_prefix(&[0]).unwrap_or(bytes));
    let id = Base64UrlUnpadded::encode_string(digest(&SHA256, der).as_ref());
    Ok(
        json!({"use": "sig", "kty": "RSA", "kid": id, "alg": "RS256", "n": integer(key.modulus), "e": integer(key.exponent)}),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The key and its ID are from the tests of `pkg/serviceaccount` in Kubernetes (Apache License 2.0).
    const KEY: &str = "-----BEGIN PUBLIC KEY-----
MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA249XwEo9k4tM8fMxV7zx
OhcrP+WvXn917koM5Qr2ZXs4vo26e4ytdlrV0bQ9SlcLpQVSYjIxNfhTZdDt+ecI
zshKuv1gKIxbbLQMOuK1eA/4HALyEkFgmS/tleLJrhc65tKPMGD+pKQ/xhmzRuCG
51RoiMgbQxaCyYxGfNLpLAZK9L0Tctv9a0mJmGIYnIOQM4kC1A1I1n3EsXMWmeJU
j7OTh/AjjCnMnkgvKT2tpKxYQ59PgDgU8Ssc7RDSmSkLxnrv+OrN80j6xrw0OjEi
B4Ycr0PqfzZcvy8efTtFQ/Jnc4Bp1zUtFXt7+QeevePtQ2EcyELXE0i63T1CujRM
WwIDAQAB
-----END PUBLIC KEY-----
";

    #[test]
    fn keys_are_published_as_the_api_server_names_them() {
        let [(_, keys), (_, discovery)] = documents("issuer.example", &KEY.repeat(2)).unwrap();
        let keys = &serde_json::from_str::<Value>(&keys).unwrap()["keys"];
        assert_eq!(keys.as_array().unwrap().len(), 2);
        assert_eq!([&keys[0]["kid"], &keys[0]["e"]], ["JHJehTTTZlsspKHT-GaJxK7Kd1NQgZJu3fyK6K_QDYU", "AQAB"]);
        assert_eq!(Base64UrlUnpadded::decode_vec(keys[0]["n"].as_str().unwrap()).unwrap().len(), 256);
        assert!(discovery.contains(r#""jwks_uri":"https://issuer.example/openid/v1/jwks""#), "{discovery}");
    }

    #[test]
    fn anything_but_public_keys_is_refused() {
        for keys in
            [String::new(), KEY.replace("PUBLIC", "PRIVATE"), KEY.to_owned() + &KEY.replace("PUBLIC", "RSA PUBLIC")]
        {
            assert_eq!(Code::of(&documents("issuer.example", &keys).unwrap_err()), Code::InvalidSecret);
        }
    }
}
