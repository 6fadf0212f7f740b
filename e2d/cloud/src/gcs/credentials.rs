//! Finds Google's [Application Default Credentials](https://cloud.google.com/docs/authentication/application-default-credentials).

use super::external_account::ExternalAccount;
use crate::failure::Failure;
use crate::http::{self, Http};
use crate::variables::Variables;
use object_store::gcp::{GcpCredentialProvider, GoogleCloudStorageBuilder};
use serde_json::Value;
use std::path::{Path, PathBuf};

const FILE: &str = "GOOGLE_APPLICATION_CREDENTIALS";
/// Where `gcloud auth application-default login` saves them, below the home directory.
const GCLOUD_FILE: &str = ".config/gcloud/application_default_credentials.json";

pub(super) enum Credentials {
    Library { provider: GcpCredentialProvider, origin: &'static str },
    External(Box<ExternalAccount>),
}

impl Credentials {
    pub(super) fn find(variables: &Variables, http: &Http) -> Result<Self, Failure> {
        let builder = GoogleCloudStorageBuilder::new()
            .with_bucket_name("unused")
            .with_http_connector(http.clone())
            .with_retry(http::token_retries());

        let of_gcloud =
            variables.get("HOME").map(|home| Path::new(home).join(GCLOUD_FILE)).filter(|path| path.exists());
        let Some(path) = variables.get(FILE).map(PathBuf::from).or(of_gcloud) else {
            let origin = "the metadata server, which is used because GOOGLE_APPLICATION_CREDENTIALS is not set";
            let client = builder.build().map_err(|error| Failure::of_credentials(origin, &error))?;
            return Ok(Self::Library { provider: client.credentials().clone(), origin });
        };

        let file = read(&path)?;
        let invalid = |why: &str| Failure::Settings(format!("the credentials file {} {why}", path.display()));
        let builder = match file["type"].as_str() {
            Some("service_account") => builder.with_service_account_key(file.to_string()),
            Some("authorized_user") => builder.with_application_credentials(path.to_string_lossy()),
            Some("external_account") => {
                let account = ExternalAccount::new(file, http.clone()).map_err(|why| invalid(&why))?;
                return Ok(Self::External(Box::new(account)));
            }
            _ => return Err(invalid("must have the type service_account, external_account or authorized_user")),
        };

        let client = builder.build().map_err(|_| invalid("is incomplete, or has an invalid key"))?;
        Ok(Self::Library { provider: client.credentials().clone(), origin: "the credentials file" })
    }

    pub(super) async fn token(&self) -> Result<String, Failure> {
        match self {
            Self::Library { provider, origin } => match provider.get_credential().await {
                Ok(credential) => Ok(credential.bearer.clone()),
                Err(error) => Err(Failure::of_credentials(origin, &error)),
            },
            Self::External(account) => account.token().await,
        }
    }
}

fn read(path: &Path) -> Result<Value, Failure> {
    // The variable is sometimes set to the file's content, which must not be logged.
    if path.to_string_lossy().contains('{') {
        return Err(Failure::Settings(format!("{FILE} must be the path of a file, not its content")));
    }

    let name = e2d_support::input::display(path);
    let failed = |why: String| Failure::Settings(format!("cannot read the credentials file {name}: {why}"));
    let text = e2d_support::input::read_to_string(path).map_err(|error| failed(error.to_string()))?;
    serde_json::from_str(text.trim_start_matches('\u{feff}')).map_err(|error| failed(format!("invalid JSON: {error}")))
}
