//! AWS connection and credential settings.

use secrecy::{ExposeSecret as _, SecretString};

/// Overrides for the endpoint and credentials that the standard AWS chain resolves from environment variables, shared
/// files and the instance role.
#[derive(Clone, Debug, Default)]
pub struct Login {
    /// The server's URL, such as `http://127.0.0.1:9000`.
    pub endpoint: Option<String>,
    /// An access key ID and its secret. They take precedence over all other credentials.
    pub key: Option<(String, SecretString)>,
    /// The role session name for web identity credentials. Has no effect on other credentials.
    pub session: Option<String>,
}

impl PartialEq for Login {
    fn eq(&self, other: &Self) -> bool {
        fn shown(login: &Login) -> (Option<&str>, Option<(&str, &str)>, Option<&str>) {
            let key = login.key.as_ref().map(|(id, secret)| (id.as_str(), secret.expose_secret()));
            (login.endpoint.as_deref(), key, login.session.as_deref())
        }
        shown(self) == shown(other)
    }
}

impl Eq for Login {}

#[cfg(test)]
mod tests {
    use super::*;

    /// S19.
    #[test]
    fn debug_output_hides_the_secret_key() {
        let login = |secret: &str| Login { key: Some(("AKIA".into(), secret.into())), ..Login::default() };
        assert!(!format!("{:?}", login("hidden")).contains("hidden"));
        assert!(login("hidden") == login("hidden") && login("hidden") != login("other"));
    }
}
