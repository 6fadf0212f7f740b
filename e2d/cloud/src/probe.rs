//! Checks that the server enforces conditional writes, tries each permission, and finds out what protects the objects.
//!
//! Both clouds enforce the conditions. An emulator, a gateway or a proxy may not, and would allow split brain (S1).

use crate::failure::{Effect, Failure, Kind};
use crate::service::unique_name;
use crate::store::CloudStore;
use e2d_backup::store::{BoxFuture, Condition, Prefix, Store as _, StoreError, Version};
use e2d_versions::{Deletion, Probes};
use jiff::Timestamp;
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
        let (key, _) = self.create_probe().await?;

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
        let _ = self.delete_object(&key, None).await;
        verdict
    }

    /// Returns the key and the version of a new object. Listings omit it, because no valid key starts with a dot.
    async fn create_probe(&self) -> Result<(String, Version), Failure> {
        let create = || async {
            let key = format!(".probe-{}", unique_name());

            match self.put_unthrottled(&key, CONTENT, &Condition::Absent).await {
                Ok(version) => Ok((key, version)),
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
        // A daemon starts by reading an object that may be missing, before any listing has shown that the bucket exists.
        let missing = self.get_object(&format!(".probe-{}", unique_name()), 0).await.map(drop);

        let mut results = vec![("list objects", self.list(&Prefix::default(), None, 1).await.map(drop))];
        let convert = |failure| self.error(failure, "", Effect::None);

        match self.create_probe().await {
            Ok((key, _)) => results.extend([
                ("write objects", Ok(())),
                ("read objects", self.get_object(&key, CONTENT.len()).await.map(drop).and(missing)),
                ("delete objects", self.delete_object(&key, None).await.map_err(convert)),
            ]),
            Err(failure) => results.push(("write objects", Err(convert(failure)))),
        }
        results
    }
}

impl Probes for CloudStore {
    fn try_replacement(&self) -> BoxFuture<'_, Result<Option<StoreError>, StoreError>> {
        Box::pin(async move {
            let convert = |failure| self.error(failure, "", Effect::None);
            let (key, version) = self.create_probe().await.map_err(convert)?;
            let replaced = self.put_unthrottled(&key, CONTENT, &Condition::Matches(version)).await;

            let _ = self.delete_object(&key, None).await;
            match replaced {
                Ok(_) => Ok(None),
                Err(refusal) if is_refusal(&refusal) => Ok(Some(convert(refusal))),
                Err(failure) => Err(convert(failure)),
            }
        })
    }

    fn try_deletion(&self) -> BoxFuture<'_, Result<Deletion, StoreError>> {
        let deletion = async move {
            let (key, _) = self.create_probe().await?;
            match self.delete_object(&key, None).await {
                Err(failure) if failure.is(Kind::Immutable) => return Ok(Deletion::Immutable),
                Err(failure) if failure.is(Kind::Forbidden) => return Ok(Deletion::Refused),
                deleted => deleted?,
            }

            let listing = self.list_all_versions(&key, None, None).await?;
            let Some(id) = listing.objects.into_iter().find_map(|object| object.dated?.id) else {
                return Ok(Deletion::Permanent);
            };
            match self.delete_object(&key, Some(&id)).await {
                Err(failure) if is_refusal(&failure) => Ok(Deletion::Recoverable),
                purged => purged.map(|()| Deletion::Purgeable),
            }
        };
        Box::pin(async move { deletion.await.map_err(|failure| self.error(failure, "", Effect::None)) })
    }

    fn credentials_expire_at(&self) -> Option<Timestamp> {
        self.connection.service().ok()?.credentials_expire_at()
    }
}

fn is_refusal(failure: &Failure) -> bool {
    matches!(failure.kind(), Some(Kind::Forbidden | Kind::Immutable))
}

/// A replica's bucket can be immutable, and its credentials may only create objects.
fn prevents_overwriting(failure: &Failure) -> bool {
    failure.is(Kind::ConditionFailed) || is_refusal(failure)
}
