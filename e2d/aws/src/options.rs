//! AWS connection and credential settings.

use secrecy::{ExposeSecret as _, SecretString};

/// Overrides for the endpoint and credentials that the standard AWS chain resolves from environment variables, shared
/// files and the instance role.
#[derive(Clone, Debug, Default)]
pub struct AwsOptions {
    /// The server's URL, such as `http://127.0.0.1:9000`.
    pub endpoint: Option<String>,
    /// An access key ID and its secret. They take precedence over all other credentials.
    pub key: Option<(String, SecretString)>,
    /// The role session name for web identity credentials. Has no effect on other credentials.
    pub session: Option<String>,
}

impl PartialEq for AwsOptions {
    fn eq(&self, other: &Self) -> bool {
        fn fields(options: &AwsOptions) -> (Option<&str>, Option<(&str, &str)>, Option<&str>) {
            let key = options.key.as_ref().map(|(id, secret)| (id.as_str(), secret.expose_secret()));
            (options.endpoint.as_deref(), key, options.session.as_deref())
        }
        fields(self) == fields(other)
    }
}

impl Eq for AwsOptions {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debug_output_hides_the_secret_key() {
        let options = |secret: &str| AwsOptions { key: Some(("AKIA".into(), secret.into())), ..AwsOptions::default() };
        assert!(!format!("{:?}", options("hidden")).contains("hidden"));
        assert!(options("hidden") == options("hidden") && options("hidden") != options("other"));
    }
}
