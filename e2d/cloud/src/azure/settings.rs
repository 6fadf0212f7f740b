//! Finds the storage account and its credentials in the variables of the Azure CLI and SDKs.

use crate::failure::Failure;
use crate::http::{self, Http};
use crate::variables::Variables;
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use object_store::azure::{AzureConfigKey, AzureCredentialProvider, MicrosoftAzureBuilder};
use percent_encoding::percent_decode_str;
use std::collections::BTreeMap;

const CONNECTION_STRING: &str = "AZURE_STORAGE_CONNECTION_STRING";
const ENDPOINT: &str = "AZURE_STORAGE_ENDPOINT";
const ACCOUNT: &[&str] = &["AZURE_STORAGE_ACCOUNT", "AZURE_STORAGE_ACCOUNT_NAME"];
const KEY: &[&str] = &["AZURE_STORAGE_KEY", "AZURE_STORAGE_ACCOUNT_KEY", "AZURE_STORAGE_ACCESS_KEY"];
const SAS_TOKEN: &[&str] = &["AZURE_STORAGE_SAS_TOKEN", "AZURE_STORAGE_SAS_KEY"];

const PUBLIC_SUFFIX: &str = "core.windows.net";
/// What `UseDevelopmentStorage=true` stands for. Microsoft publishes this key.
const DEVELOPMENT_STORAGE: &str = "AccountName=devstoreaccount1;BlobEndpoint=http://127.0.0.1:10000/devstoreaccount1;\
    AccountKey=Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";

pub(super) struct Account {
    pub(super) name: String,
    pub(super) endpoint: String,
    pub(super) credentials: AzureCredentialProvider,
    /// Where the credentials come from, for errors.
    pub(super) origin: &'static str,
    /// When the SAS token expires, if that is the credential and says so.
    pub(super) expires_at: Option<Timestamp>,
}

/// The same settings come from a connection string, or from one variable each.
#[derive(Default)]
struct Settings {
    name: String,
    endpoint: String,
    key: Option<String>,
    sas_token: Option<String>,
}

struct Login<'a> {
    origin: &'static str,
    values: Vec<(AzureConfigKey, &'a str)>,
}

impl Account {
    pub(super) fn read(variables: &Variables, http: &Http) -> Result<Self, Failure> {
        let settings = match variables.get(CONNECTION_STRING) {
            Some(text) => Settings::parse(text)?,
            None => Settings::read(variables)?,
        };
        let Login { origin, values } = login(&settings, variables)?;

        let builder = MicrosoftAzureBuilder::new()
            .with_account(&settings.name)
            .with_endpoint(settings.endpoint.clone())
            .with_container_name("unused")
            .with_http_connector(http.clone())
            .with_retry(http::token_retries());
        let builder = values.into_iter().fold(builder, |builder, (key, value)| builder.with_config(key, value));

        // The library's error can quote a part of the key.
        let client = builder.build().map_err(|_| Failure::Settings(format!("{origin} is malformed")))?;
        let expires_at = settings.sas_token.as_deref().filter(|_| settings.key.is_none()).and_then(expiry);

        let Settings { name, endpoint, .. } = settings;
        Ok(Self { name, endpoint, credentials: client.credentials().clone(), origin, expires_at })
    }
}

/// Returns when a SAS token, or the user delegation key that signed it, expires. A token that refers to a stored access
/// policy need not say.
fn expiry(token: &str) -> Option<Timestamp> {
    let fields = token.trim_start_matches('?').split('&').filter_map(|field| field.split_once('='));
    let times = fields.filter(|(name, _)| matches!(*name, "se" | "ske")).filter_map(|(_, value)| {
        let text = percent_decode_str(value).decode_utf8().ok()?;
        let midnight = || Some(text.parse::<Date>().ok()?.to_zoned(TimeZone::UTC).ok()?.timestamp());
        text.parse().ok().or_else(midnight)
    });
    times.min()
}

impl Settings {
    fn read(variables: &Variables) -> Result<Self, Failure> {
        let Some(name) = variables.first(ACCOUNT) else {
            let message = format!("no storage account is set; set {} or {CONNECTION_STRING}", ACCOUNT[0]);
            return Err(Failure::Settings(message));
        };
        let endpoint = match variables.get(ENDPOINT) {
            Some(endpoint) => http::endpoint(ENDPOINT, endpoint)?,
            None => account_url("https", name, PUBLIC_SUFFIX)?,
        };

        Ok(Self {
            name: name.into(),
            endpoint,
            key: variables.first(KEY).map(str::to_owned),
            sas_token: variables.first(SAS_TOKEN).map(str::to_owned),
        })
    }

    /// Parses a [connection string](https://learn.microsoft.com/azure/storage/common/storage-configure-connection-string).
    fn parse(text: &str) -> Result<Self, Failure> {
        let invalid = |why: &str| Failure::Settings(format!("{CONNECTION_STRING} {why}"));
        if text.starts_with(['"', '\'']) {
            return Err(invalid("starts with a quote; remove the quotes around it"));
        }

        let mut fields = BTreeMap::new();
        for field in text.split(';').map(str::trim).filter(|field| !field.is_empty()) {
            let (name, value) = field.split_once('=').ok_or_else(|| invalid("has a field that is not NAME=VALUE"))?;
            fields.insert(name.trim().to_ascii_lowercase(), value.trim());
        }
        let get = |name: &str| fields.get(name).copied().filter(|value| !value.is_empty());

        if get("usedevelopmentstorage").is_some_and(|value| value.eq_ignore_ascii_case("true")) {
            return Self::parse(DEVELOPMENT_STORAGE);
        }

        let endpoint = match (get("blobendpoint"), get("accountname")) {
            (Some(endpoint), _) => http::endpoint("BlobEndpoint", endpoint)?,
            (None, Some(name)) => account_url(
                get("defaultendpointsprotocol").unwrap_or("https"),
                name,
                get("endpointsuffix").unwrap_or(PUBLIC_SUFFIX),
            )?,
            (None, None) => return Err(invalid("has no AccountName or BlobEndpoint; in a shell, put it in quotes")),
        };
        if get("accountkey").is_some() && get("accountname").is_none() {
            return Err(invalid("has an AccountKey but no AccountName"));
        }

        Ok(Self {
            name: get("accountname").unwrap_or_default().into(),
            endpoint,
            key: get("accountkey").map(str::to_owned),
            sas_token: get("sharedaccesssignature").map(str::to_owned),
        })
    }
}

fn account_url(scheme: &str, name: &str, suffix: &str) -> Result<String, Failure> {
    let is_valid = (3..=24).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if !is_valid {
        return Err(Failure::Settings("the storage account's name must be 3 to 24 letters and digits".into()));
    }
    http::endpoint("the storage account's endpoint", &format!("{scheme}://{name}.blob.{suffix}"))
}

/// Chooses the first kind of credentials that is set. One that is incomplete does not fall through to the next.
fn login<'a>(settings: &'a Settings, variables: &'a Variables) -> Result<Login<'a>, Failure> {
    if let Some(key) = &settings.key {
        return Ok(Login { origin: "the account key", values: vec![(AzureConfigKey::AccessKey, key)] });
    }
    if let Some(token) = &settings.sas_token {
        return Ok(Login { origin: "the SAS token", values: vec![(AzureConfigKey::SasKey, token)] });
    }

    let applications = [
        ("AZURE_CLIENT_SECRET", AzureConfigKey::ClientSecret, "Microsoft Entra ID, with AZURE_CLIENT_SECRET"),
        (
            "AZURE_FEDERATED_TOKEN_FILE",
            AzureConfigKey::FederatedTokenFile,
            "Microsoft Entra ID, with AZURE_FEDERATED_TOKEN_FILE",
        ),
    ];
    for (name, key, origin) in applications {
        let Some(value) = variables.get(name) else { continue };
        let required = |other| variables.get(other).ok_or_else(|| Failure::Settings(format!("{name} needs {other}")));

        let mut values = vec![
            (key, value),
            (AzureConfigKey::ClientId, required("AZURE_CLIENT_ID")?),
            (AzureConfigKey::AuthorityId, required("AZURE_TENANT_ID")?),
        ];
        let authority = variables.get("AZURE_AUTHORITY_HOST");
        values.extend(authority.map(|host| (AzureConfigKey::AuthorityHost, host.trim_end_matches('/'))));
        return Ok(Login { origin, values });
    }

    let optional = [(AzureConfigKey::ClientId, "AZURE_CLIENT_ID"), (AzureConfigKey::MsiEndpoint, "IDENTITY_ENDPOINT")];
    Ok(Login {
        origin: "the managed identity, which is used because no key, SAS token or client secret is set",
        values: optional.into_iter().filter_map(|(key, name)| Some((key, variables.get(name)?))).collect(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn connection_strings_give_the_endpoint() {
        for (text, endpoint) in [
            ("AccountName=acme;AccountKey=a2V5", "https://acme.blob.core.windows.net"),
            (
                "DefaultEndpointsProtocol=https;AccountName=acme;AccountKey=a2V5;EndpointSuffix=core.chinacloudapi.cn;",
                "https://acme.blob.core.chinacloudapi.cn",
            ),
            ("BlobEndpoint=https://blobs.example.com/; SharedAccessSignature=sv=1&sig=x", "https://blobs.example.com"),
            ("usedevelopmentstorage=True", "http://127.0.0.1:10000/devstoreaccount1"),
        ] {
            assert_eq!(Settings::parse(text).unwrap().endpoint, endpoint, "{text}");
        }
    }

    #[test]
    fn a_key_keeps_its_padding() {
        assert_eq!(Settings::parse("AccountName=acme;AccountKey=aw==").unwrap().key.unwrap(), "aw==");
    }

    #[test]
    fn invalid_connection_strings_are_explained_without_their_secrets() {
        for (text, cause) in [
            ("DefaultEndpointsProtocol=https", "in a shell, put it in quotes"),
            ("\"AccountName=acme;AccountKey=hunter2\"", "remove the quotes"),
            ("hunter2", "not NAME=VALUE"),
            ("BlobEndpoint=https://a;AccountKey=hunter2", "no AccountName"),
            ("BlobEndpoint=https://a/?sig=hunter2", "without a query"),
            ("AccountName=a/hunter2", "3 to 24 letters"),
        ] {
            let message = Settings::parse(text).err().unwrap().to_string();

            assert!(message.contains(cause), "{text}: {message}");
            assert!(!message.contains("hunter2"), "{message}");
        }
    }

    #[test]
    fn an_incomplete_application_does_not_fall_back_to_the_managed_identity() {
        let variables = [("AZURE_CLIENT_SECRET", "hunter2"), ("AZURE_CLIENT_ID", "id")].into_iter().collect();

        let message = login(&Settings::default(), &variables).err().unwrap().to_string();

        assert_eq!(message, "AZURE_CLIENT_SECRET needs AZURE_TENANT_ID");
    }
}
