//! Runs the backup store conformance suite against the S3 servers that users run.

mod slow {
    use anyhow::{Context as _, Result};
    use e2d_aws::{AwsOptions, Bucket, S3Store};
    use e2d_backup::contract::{Handles, PROPERTIES};
    use e2d_backup::store::{
        BoxFuture, Condition, Download, Key, Object, Page, Prefix, Span, Store, StoreError, Version,
    };
    use e2d_support::error::chain;
    use e2d_testkit::{LogGate, S3Server, Scratch, ServerKind, StoreServer};
    use std::collections::BTreeMap;
    use std::sync::Arc;
    use tokio::io::AsyncRead;

    /// A race can leave several closed connections in the pool.
    const MAX_ATTEMPTS: usize = 8;

    type Reply<'a, T> = BoxFuture<'a, Result<T, StoreError>>;

    fn store(server: &StoreServer, prefix: &str) -> Result<Arc<S3Store>> {
        let variables: BTreeMap<_, _> = server.environment().into_iter().collect();
        let options = AwsOptions {
            endpoint: Some(variables["AWS_ENDPOINT_URL"].clone()),
            key: Some((variables["AWS_ACCESS_KEY_ID"].clone(), variables["AWS_SECRET_ACCESS_KEY"].as_str().into())),
            session: None,
        };
        Ok(Arc::new(S3Store::new(Bucket::new(&format!("{}/{prefix}", S3Server::BUCKET))?, options)))
    }

    /// Repeats a write with an unknown result. If it was applied, the next attempt conflicts with it, and the
    /// properties fail.
    #[derive(Debug)]
    struct RepeatsAmbiguous(Arc<dyn Store>);

    impl Store for RepeatsAmbiguous {
        fn describe(&self) -> String {
            self.0.describe()
        }

        fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> Reply<'a, Option<Object>> {
            self.0.get(key, limit_bytes)
        }

        fn put<'a>(&'a self, key: &'a Key, bytes: &'a [u8], condition: Condition) -> Reply<'a, Version> {
            Box::pin(async move {
                for _ in 1..MAX_ATTEMPTS {
                    match self.0.put(key, bytes, condition.clone()).await {
                        Err(StoreError::Ambiguous { .. }) => {}
                        known => return known,
                    }
                }
                self.0.put(key, bytes, condition).await
            })
        }

        fn list<'a>(&'a self, prefix: &'a Prefix, after: Option<&'a Key>, limit: usize) -> Reply<'a, Page> {
            self.0.list(prefix, after, limit)
        }

        fn put_stream<'a>(&'a self, key: &'a Key, source: &'a mut (dyn AsyncRead + Send + Unpin)) -> Reply<'a, u64> {
            self.0.put_stream(key, source)
        }

        fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> Reply<'a, Option<Download>> {
            self.0.get_stream(key, span)
        }

        fn delete<'a>(&'a self, key: &'a Key) -> Reply<'a, ()> {
            self.0.delete(key)
        }
    }

    async fn check_conformance(kind: ServerKind, skipped: &[&str]) -> Result<()> {
        let scratch = Scratch::new("s3_server")?;
        let server = StoreServer::start(kind, &scratch, None)?;

        let mut violations = Vec::new();
        for property in PROPERTIES.iter().filter(|property| !skipped.contains(&property.name)) {
            let mut handles: Handles = vec![store(&server, property.name)?, store(&server, property.name)?];
            // Ceph answers some of the losers of a race with HTTP 500. MinIO sometimes closes their connections.
            if matches!(kind, ServerKind::Ceph | ServerKind::Minio) {
                handles = handles.into_iter().map(|store| Arc::new(RepeatsAmbiguous(store)) as _).collect();
            }

            violations.extend((property.check)(handles).await.context(property.name).err());
        }
        let violations: Vec<String> = violations.iter().map(|violation| format!("{violation:#}")).collect();
        assert_eq!(violations, [""; 0]);

        drop(server);
        scratch.passed(&LogGate::new())
    }

    /// A delete can race with its check that the object exists. e2d never deletes an object that it replaces.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn minio_passes_the_conformance_suite() -> Result<()> {
        check_conformance(ServerKind::Minio, &["a_deleted_object_is_not_replaced"]).await
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn seaweedfs_passes_the_conformance_suite() -> Result<()> {
        // The last fails only for a prefix that ends within a directory's name. e2d uses no such prefix.
        let skipped =
            ["a_backslash_is_not_a_slash", "a_directory_sorts_by_its_slash", "prefixes_match_strings_not_directories"];

        check_conformance(ServerKind::SeaweedFs, &skipped).await
    }

    /// It can acknowledge both a delete and a concurrent replacement, and keep the object.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn ceph_passes_the_conformance_suite() -> Result<()> {
        check_conformance(ServerKind::Ceph, &["a_deleted_object_is_not_replaced"]).await
    }

    /// S33.
    async fn check_old_versions(kind: ServerKind) -> Result<()> {
        let scratch = Scratch::new("s3_versions")?;
        let server = StoreServer::start(kind, &scratch, None)?;
        server.enable_versioning()?;

        e2d_versions::contract::check(store(&server, "prod")?, 2).await.map_err(|error| anyhow::anyhow!(error))?;

        drop(server);
        scratch.passed(&LogGate::new())
    }

    #[tokio::test]
    async fn the_old_versions_in_minio_match_a_model() -> Result<()> {
        check_old_versions(ServerKind::Minio).await
    }

    #[tokio::test]
    async fn the_old_versions_in_seaweedfs_match_a_model() -> Result<()> {
        check_old_versions(ServerKind::SeaweedFs).await
    }

    #[tokio::test]
    async fn garage_is_refused_before_anything_is_written() -> Result<()> {
        let scratch = Scratch::new("garage")?;
        let server = StoreServer::start(ServerKind::Garage, &scratch, None)?;
        let (store, key) = (store(&server, "prod")?, Key::new("lineage")?);

        let error = store.put(&key, b"first", Condition::Absent).await.unwrap_err();

        assert!(matches!(error, StoreError::Malformed { .. }), "{error:?}");
        assert!(chain(&error).contains("does not support conditional writes"), "{}", chain(&error));
        assert_eq!(store.get(&key, 100).await?, None);

        drop(server);
        scratch.passed(&LogGate::new())
    }
}
