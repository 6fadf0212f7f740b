//! The identities of Azure and Google Cloud, whose token services and stores are mocked on loopback.

use crate::scratch;
use e2d_testkit::{Proxy, ProxyAction, run_command};
use e2d_tests_cli::{CommandOutput, Run};
use serde_json::json;
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Mutex};

const AZURE: &str = "az://backups/prod/";
const GCS: &str = "gs://backups/prod/";

/// The path of each token service, and its response.
const TOKENS: [(&str, &str); 5] = [
    ("/identity", r#"{"access_token": "managed", "expires_on": "4000000000"}"#),
    ("/tenant/oauth2/v2.0/token", r#"{"access_token": "application", "expires_in": 3600}"#),
    (
        "/computeMetadata/v1/instance/service-accounts/default/token",
        r#"{"access_token": "instance", "expires_in": 3600}"#,
    ),
    ("/sts", r#"{"access_token": "federated", "expires_in": 3600}"#),
    ("/impersonate", r#"{"accessToken": "impersonated"}"#),
];

/// An empty store in each cloud, and all token services.
struct Clouds {
    mock: Proxy,
    /// The `Authorization` headers that the stores have received.
    logins: Arc<Mutex<Vec<String>>>,
}

impl Clouds {
    fn start() -> Self {
        let (mock, logins) = (Proxy::mock().unwrap(), Arc::<Mutex<Vec<String>>>::default());
        let seen = logins.clone();

        mock.set_handler(move |request| {
            let path = request.uri().path();
            if let Some((_, token)) = TOKENS.iter().find(|(service, _)| *service == path) {
                return ProxyAction::Respond(200, &[], token);
            }

            seen.lock().unwrap().push(request.headers()["authorization"].to_str().unwrap().to_owned());
            match path {
                "/backups" => ProxyAction::Respond(200, &[], "<EnumerationResults><Blobs /></EnumerationResults>"),
                "/storage/v1/b/backups/o" => ProxyAction::Respond(200, &[], r#"{"kind": "storage#objects"}"#),
                _ => ProxyAction::Respond(404, &[("x-ms-error-code", "BlobNotFound")], ""),
            }
        });
        Self { mock, logins }
    }

    /// Every endpoint that e2d could fall back to is the mock.
    fn run(&self, dir: &Path, arguments: &[&str], variables: &[(&str, &str)]) -> CommandOutput {
        let endpoint = self.mock.endpoint();
        let host = endpoint.trim_start_matches("http://");

        let run = Run::new(dir, arguments)
            .env("AZURE_STORAGE_ACCOUNT", "acme")
            .env("AZURE_STORAGE_ENDPOINT", &endpoint)
            .env("AZURE_AUTHORITY_HOST", format!("{endpoint}/"))
            .env("IDENTITY_ENDPOINT", format!("{endpoint}/identity"))
            .env("GOOGLE_STORAGE_ENDPOINT", &endpoint)
            .env("GCE_METADATA_HOST", host)
            .env("GCE_METADATA_IP", host)
            .env("AWS_EC2_METADATA_DISABLED", "true");
        variables.iter().fold(run, |run, (name, value)| run.env(name, value)).output()
    }

    /// Lists the snapshots, and returns the one login that all requests had.
    fn login(&self, dir: &Path, url: &str, variables: &[(&str, &str)]) -> String {
        let output = self.run(dir, &["snapshot", "list", "--snapshot-url", url], variables);
        assert_eq!(output.code, 0, "{output:#?}");

        let mut logins = std::mem::take(&mut *self.logins.lock().unwrap());
        logins.dedup();
        assert_eq!(logins.len(), 1, "{logins:?}");
        logins.remove(0)
    }
}

#[test]
fn azure_takes_a_managed_identity_a_workload_identity_or_a_client_secret() {
    let (dir, clouds) = (scratch(), Clouds::start());
    std::fs::write(dir.path().join("token"), "jwt").unwrap();
    let application = |login| [("AZURE_TENANT_ID", "tenant"), ("AZURE_CLIENT_ID", "client"), login];

    assert_eq!(clouds.login(dir.path(), AZURE, &[]), "Bearer managed");
    for login in [("AZURE_FEDERATED_TOKEN_FILE", "token"), ("AZURE_CLIENT_SECRET", "hunter2")] {
        assert_eq!(clouds.login(dir.path(), AZURE, &application(login)), "Bearer application");
    }
}

#[test]
fn gcs_takes_the_instance_a_key_file_or_a_federated_identity() {
    let (dir, clouds) = (scratch(), Clouds::start());
    let login_with = |file: &serde_json::Value| {
        // As an editor on Windows saves it.
        let text = format!("\u{feff}{file:#}").replace('\n', "\r\n");
        std::fs::write(dir.path().join("credentials.json"), text).unwrap();
        clouds.login(dir.path(), GCS, &[("GOOGLE_APPLICATION_CREDENTIALS", "credentials.json")])
    };

    assert_eq!(clouds.login(dir.path(), GCS, &[]), "Bearer instance");

    let key = run_command(Command::new("openssl").args(["genpkey", "-algorithm", "RSA"])).unwrap();
    let file = json!({"type": "service_account", "private_key": key, "private_key_id": "1", "client_email": "a@b"});
    assert!(login_with(&file).starts_with("Bearer eyJ"), "a key file signs its own JWT");

    std::fs::write(dir.path().join("token"), "jwt\n").unwrap();
    let mut file = json!({
        "type": "external_account",
        "audience": "//iam.googleapis.com/projects/1",
        "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
        "token_url": format!("{}/sts", clouds.mock.endpoint()),
        "credential_source": {"file": "token"},
    });
    assert_eq!(login_with(&file), "Bearer federated");

    file["service_account_impersonation_url"] = format!("{}/impersonate", clouds.mock.endpoint()).into();
    assert_eq!(login_with(&file), "Bearer impersonated");
}

#[test]
fn a_failed_exchange_of_a_federated_token_is_repeated() {
    let (dir, clouds) = (scratch(), Clouds::start());
    let token_service = Proxy::mock().unwrap();
    let has_failed = std::sync::atomic::AtomicBool::new(false);
    token_service.set_handler(move |_| {
        let is_first = !has_failed.swap(true, std::sync::atomic::Ordering::Relaxed);
        if is_first {
            ProxyAction::Reject(503)
        } else {
            ProxyAction::Respond(200, &[], r#"{"access_token": "second"}"#)
        }
    });

    let file = json!({
        "type": "external_account",
        "audience": "//iam.googleapis.com/projects/1",
        "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
        "token_url": token_service.endpoint(),
        "credential_source": {"file": "token"},
    });
    std::fs::write(dir.path().join("token"), "jwt").unwrap();
    std::fs::write(dir.path().join("credentials.json"), file.to_string()).unwrap();

    assert_eq!(
        clouds.login(dir.path(), GCS, &[("GOOGLE_APPLICATION_CREDENTIALS", "credentials.json")]),
        "Bearer second"
    );
}

/// S2.
#[test]
fn a_refused_identity_is_not_an_empty_store() {
    let (dir, clouds) = (scratch(), Clouds::start());
    clouds.mock.set_handler(|_| ProxyAction::Respond(400, &[], "Identity not found"));

    for (url, origin) in [(AZURE, "managed identity"), (GCS, "metadata server")] {
        let output = clouds.run(dir.path(), &["snapshot", "list", "--snapshot-url", url], &[]);

        assert_ne!(output.code, 0, "{output:#?}");
        assert!(output.stderr.contains(origin), "{output:#?}");
        assert_eq!(output.stderr.matches("Identity not found").count(), 1, "{output:#?}");
    }
}

#[test]
fn an_outage_of_the_token_service_is_temporary() {
    let (dir, clouds) = (scratch(), Clouds::start());
    clouds.mock.set_handler(|_| ProxyAction::Reject(503));

    for url in [AZURE, GCS] {
        let output = clouds.run(dir.path(), &["snapshot", "list", "--snapshot-url", url], &[]);

        assert!(output.failed(75, "StoreUnreachable"), "{output:#?}");
    }
}

#[test]
fn doctor_names_the_missing_role() {
    let (dir, clouds) = (scratch(), Clouds::start());
    clouds.mock.set_handler(|request| match TOKENS.iter().find(|(path, _)| *path == request.uri().path()) {
        Some((_, token)) => ProxyAction::Respond(200, &[], token),
        None => ProxyAction::Respond(403, &[("x-ms-error-code", "AuthorizationPermissionMismatch")], ""),
    });

    for (url, fix) in [
        (AZURE, "grant the role Storage Blob Data Contributor on the container backups"),
        (GCS, "grant the role roles/storage.objectUser on the bucket backups"),
    ] {
        let output = clouds.run(dir.path(), &["doctor", "--snapshot-url", url], &[]);

        assert_eq!(output.code, 1, "{output:#?}");
        assert!(output.stdout.contains(fix), "{output:#?}");
    }
}

#[test]
fn a_sas_token_in_the_url_is_refused_and_not_shown() {
    for url in ["az://backups/?sv=1&sig=hunter2", "https://acme.blob.core.windows.net/backups?sv=1&sig=hunter2"] {
        let output = crate::e2d(&["snapshot", "list", "--snapshot-url", url]);

        assert_eq!(output.code, 78, "{output:#?}");
        assert!(output.stderr.contains("AZURE_STORAGE_"), "{output:#?}");
        assert!(!output.stderr.contains("hunter2"), "{output:#?}");
    }
}

#[test]
fn a_sas_token_in_the_source_of_an_import_is_not_shown() {
    let (dir, clouds) = (scratch(), Clouds::start());
    let store = format!("file://{}/", dir.path().display());

    let arguments = ["snapshot", "import", "az://backups/?sv=1&sig=hunter2", "--snapshot-url", &store];
    let output = clouds.run(dir.path(), &arguments, &[]);

    assert!(output.stderr.contains("az://backups/"), "{output:#?}");
    assert!(!output.stderr.contains("hunter2"), "{output:#?}");
}
