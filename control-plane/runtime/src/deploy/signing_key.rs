//! Checks the service account key pair, which an operator edits by hand during a key rotation.

use crate::code::Code;
use crate::deploy::deployed::Target;
use anyhow::Result;
use e2d_pki::PrivateKey;
use e2d_pki::cluster::SERVICE_ACCOUNT_KEY_FILES;
use e2d_pki::secret_store::SecretStore as _;
use rustls_pki_types::SubjectPublicKeyInfoDer;
use rustls_pki_types::pem::PemObject as _;

/// Fails if a new controller would sign tokens that no API server accepts. It would still pass its health checks.
pub async fn check(target: &Target) -> Result<()> {
    let (store, [private, public]) = (target.secret_store(), SERVICE_ACCOUNT_KEY_FILES);
    if let (Some(key), Some(accepted)) = (store.read(private).await?, store.read(public).await?)
        && is_unlisted(&key, &accepted)
    {
        let error = Code::InvalidSecret.error(format!("the secret {public} lacks the public key of {private}"));
        let hint =
            "put the previous private key back, append the new public key, and run `up` and `roll` before you switch";
        return Err(error.hint(hint).into());
    }
    Ok(())
}

/// Returns false if in doubt, because the API server also reads public keys in other PEM formats.
fn is_unlisted(key: &[u8], accepted: &[u8]) -> bool {
    let listed: Vec<_> = SubjectPublicKeyInfoDer::pem_slice_iter(accepted).flatten().collect();
    listed.len() == String::from_utf8_lossy(accepted).matches("-----BEGIN").count()
        && PrivateKey::from_pem(key).is_ok_and(|key| listed.iter().all(|one| **one != key.public_key_info()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_pki::KeyType;

    #[test]
    fn the_signing_key_must_be_among_the_public_keys() {
        let [old, new] = [(); 2].map(|()| PrivateKey::generate(KeyType::EcdsaP256).unwrap());
        let lacks_new = |accepted: &str| is_unlisted(new.to_pem().unwrap().as_bytes(), accepted.as_bytes());
        assert!(lacks_new(&old.public_pem()));
        assert!(!lacks_new(&(old.public_pem() + &new.public_pem())));
        assert!(!lacks_new(&new.public_pem().replace('\n', "\r\n")));
        assert!(!lacks_new(&old.public_pem().replace("PUBLIC KEY", "RSA PUBLIC KEY")));
    }
}
