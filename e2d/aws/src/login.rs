//! AWS connection and credential settings.

use secrecy::{ExposeSecret as _, SecretString};

/// How to get in, besides what is found as AWS's own tools find it: their variables, their files, the machine's role.
#[derive(Clone, Debug, Default)]
pub struct Login {
    /// The server's URL, such as `http://127.0.0.1:9000`.
    pub endpoint: Option<String>,
    /// An access key and its secret. They go before whatever else is found.
    pub key: Option<(String, SecretString)>,
    /// What the session is called that a web identity opens under a role. Has no effect on other credentials.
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

    /// S19: the secret is in no message.
    #[test]
    fn a_login_does_not_tell_its_secret() {
        let login = |secret: &str| Login { key: Some(("AKIA".into(), secret.into())), ..Login::default() };
        assert!(!format!("{:?}", login("hidden")).contains("hidden"));
        assert!(login("hidden") == login("hidden") && login("hidden") != login("other"));
    }
}
