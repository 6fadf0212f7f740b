//! Checks that the server enforces conditional writes, and tries each permission.
//!
//! Both clouds enforce the conditions. An emulator, a gateway or a proxy may not, and would allow split brain (S1).

use crate::failure::{Effect, Failure, Kind};
use crate::service::unique_name;
use crate::store::CloudStore;
use e2d_backup::store::{Condition, Prefix, Store as _, StoreError, Version};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// How long a server that ignored a condition is refused without another probe.
const REFUSAL_TIME: Duration = Duration::from_mins(1);
const CONTENT: &[u8] = b"probe";

#[derive(Default)]
pub(crate) struct Support(Mutex<Option<Verdict>>);

#[derive(Clone, Copy)]
enum Verdict {
    Enforced,
    Ignored(Instant),
}

impl CloudStore {
    /// Probes the server unless the answer is known. It never fails with a conflict, which would look like a lost race.
    pub async fn check_conditional_writes(&self) -> Result<(), StoreError> {
        let mut known = self.support.0.lock().await;

        let verdict = match *known {
            Some(Verdict::Enforced) => Verdict::Enforced,
            Some(Verdict::Ignored(at)) if at.elapsed() < REFUSAL_TIME => Verdict::Ignored(at),
            _ => self.probe().await.map_err(|failure| self.error(failure, "", Effect::None))?,
        };
        *known = Some(verdict);

        match verdict {
            Verdict::Enforced => Ok(()),
            Verdict::Ignored(_) => Err(StoreError::Malformed {
                object: self.describe(),
                source: "the server ignores the conditions of writes; e2d needs them to prevent split brain, so use \
                    another server"
                    .into(),
            }),
        }
    }

    async fn probe(&self) -> Result<Verdict, Failure> {
        let key = self.create_probe().await?;

        let mut verdict = Ok(Verdict::Enforced);
        for condition in [Condition::Absent, Condition::Matches(Version("1".into()))] {
            match crate::http::retry(|| self.put_once(&key, CONTENT, &condition)).await {
                Ok(_) => verdict = Ok(Verdict::Ignored(Instant::now())),
                Err(failure) if prevents_overwriting(&failure) => continue,
                Err(failure) => verdict = Err(failure),
            }
            break;
        }

        // A failure leaves only an unused object of five bytes.
        let _ = self.delete_object(&key).await;
        verdict
    }

    /// Returns the key of a new object. Listings omit it, because no valid key starts with a dot.
    async fn create_probe(&self) -> Result<String, Failure> {
        let create = || async {
            let key = format!(".probe-{}", unique_name());

            match self.put_unthrottled(&key, CONTENT, &Condition::Absent).await {
                Ok(_) => Ok(key),
                Err(failure) if failure.is(Kind::ConditionFailed) || failure.is(Kind::MissingObject) => {
                    Err(Failure::invalid(format_args!("cannot create a new object: {failure}")))
                }
                Err(failure) => Err(failure),
            }
        };
        crate::http::retry(create).await
    }

    /// Tries each kind of request that backups need. Leaves out those that need an object if it cannot create one.
    pub async fn check_permissions(&self) -> Vec<(&'static str, Result<(), StoreError>)> {
        let mut results = vec![("list objects", self.list(&Prefix::default(), None, 1).await.map(drop))];
        let convert = |failure| self.error(failure, "", Effect::None);

        match self.create_probe().await {
            Ok(key) => results.extend([
                ("write objects", Ok(())),
                ("read objects", self.get_object(&key, CONTENT.len()).await.map(drop)),
                ("delete objects", self.delete_object(&key).await.map_err(convert)),
            ]),
            Err(failure) => results.push(("write objects", Err(convert(failure)))),
        }
        results
    }
}

/// A replica's bucket can be immutable, and its credentials may only create objects.
fn prevents_overwriting(failure: &Failure) -> bool {
    matches!(failure.kind(), Some(Kind::ConditionFailed | Kind::Forbidden | Kind::Immutable))
}
