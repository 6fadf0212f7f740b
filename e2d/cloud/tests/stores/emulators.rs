//! Runs the stores against Azurite and fake-gcs-server, behind a proxy that injects faults.

mod slow {
    use crate::store;
    use anyhow::{Context as _, Result};
    use e2d_backup::contract::{Handles, PROPERTIES};
    use e2d_backup::store::{Condition, Key, Prefix, Span, Store, StoreError};
    use e2d_backup::transfer::Link;
    use e2d_cloud::CloudStore;
    use e2d_support::error::chain;
    use e2d_testkit::{LogGate, Proxy, ProxyAction, Scratch, ServerKind, StoreServer};
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
    use tokio::io::AsyncReadExt as _;

    /// SAS tokens of Azurite's account.
    const EXPIRED: &str = "sv=2019-12-12&ss=b&srt=co&sp=rwdlc&se=2020-01-01T00:00:00Z&\
        sig=xOU5XzsdlJH40dPujc7ilsJafT%2BE9BrqXFW062AfeaA%3D";
    const READ_ONLY: &str = "sv=2019-12-12&ss=b&srt=co&sp=rl&se=2099-01-01T00:00:00Z&\
        sig=7ISAkQ%2FWIKMc0eRW3xTW9AmErNCkIZeehgvK5lmDbBY%3D";

    struct Emulator {
        proxy: Proxy,
        server: StoreServer,
        scratch: Scratch,
    }

    impl Emulator {
        fn start(kind: ServerKind) -> Result<Self> {
            let scratch = Scratch::new("emulator")?;
            let server = StoreServer::start(kind, &scratch, None)?;
            Ok(Self { proxy: Proxy::start(server.address(), None)?, server, scratch })
        }

        fn store(&self, prefix: &str) -> Result<CloudStore> {
            self.store_at(&format!("{}{prefix}", self.server.url()))
        }

        fn store_at(&self, url: &str) -> Result<CloudStore> {
            store(url, self.server.environment_at(&self.proxy.endpoint()), Link::default())
        }

        fn store_with_token(&self, token: &str) -> Result<CloudStore> {
            let variables = vec![
                ("AZURE_STORAGE_ACCOUNT", StoreServer::AZURE_ACCOUNT.to_owned()),
                ("AZURE_STORAGE_ENDPOINT", format!("{}/{}", self.proxy.endpoint(), StoreServer::AZURE_ACCOUNT)),
                ("AZURE_STORAGE_SAS_TOKEN", format!("?{token}")),
            ];
            store(&self.server.url(), variables, Link::default())
        }

        /// Applies the action to the first request whose method and URL contain the words. Returns how many do.
        fn fail_once(&self, words: [&'static str; 2], action: ProxyAction) -> Arc<AtomicUsize> {
            let matches = Arc::new(AtomicUsize::new(0));
            let counter = matches.clone();

            self.proxy.set_handler(move |request| {
                let line = format!("{} {}", request.method(), request.uri());
                let is_first = words.iter().all(|word| line.contains(word)) && counter.fetch_add(1, Relaxed) == 0;
                if is_first { action.clone() } else { ProxyAction::Pass }
            });
            matches
        }

        fn passed(self) -> Result<()> {
            drop(self.server);
            self.scratch.passed(&LogGate::new())
        }
    }

    /// Its period is prime, so no two parts or ranges are equal.
    fn content(length: usize) -> Vec<u8> {
        (0..length).map(|index| (index % 251) as u8).collect()
    }

    async fn download(store: &CloudStore, key: &Key) -> Result<Vec<u8>> {
        let mut bytes = Vec::new();
        store.get_stream(key, Span::ALL).await?.context("no object")?.body.read_to_end(&mut bytes).await?;
        Ok(bytes)
    }

    /// S1, S2.
    async fn check_conformance(kind: ServerKind, skipped: &[&str]) -> Result<()> {
        let emulator = Emulator::start(kind)?;

        let mut violations = Vec::new();
        for property in PROPERTIES.iter().filter(|property| !skipped.contains(&property.name)) {
            let handles: Handles =
                vec![Arc::new(emulator.store(property.name)?), Arc::new(emulator.store(property.name)?)];
            violations.extend((property.check)(handles).await.err().map(|why| format!("{}: {why}", property.name)));
        }

        assert_eq!(violations, [""; 0]);
        emulator.passed()
    }

    /// Azurite takes a blob with only uncommitted blocks for an existing one in a small write, which is how the property
    /// about a failed source ends. The next test ends with a large one.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn azurite_passes_the_conformance_suite() -> Result<()> {
        check_conformance(ServerKind::Azurite, &["a_backslash_is_not_a_slash", "failed_source_leaves_no_object"]).await
    }

    /// S33.
    #[tokio::test]
    async fn the_old_generations_in_fake_gcs_match_a_model() -> Result<()> {
        let emulator = Emulator::start(ServerKind::FakeGcs)?;
        emulator.server.enable_versioning()?;

        e2d_versions::contract::check(Arc::new(emulator.store("prod")?), 3)
            .await
            .map_err(|error| anyhow::anyhow!(error))?;
        emulator.passed()
    }

    #[tokio::test]
    async fn a_failed_source_leaves_no_blob_in_azurite() -> Result<()> {
        let emulator = Emulator::start(ServerKind::Azurite)?;
        let (store, key, bytes) = (emulator.store("")?, Key::new("large")?, content(16 << 20));
        let failure = futures_util::stream::iter([Err::<&[u8], _>(std::io::Error::other("the source failed"))]);
        let mut source = tokio::io::repeat(0).take(16 << 20).chain(tokio_util::io::StreamReader::new(failure));

        let error = store.put_stream(&key, &mut source).await.unwrap_err();

        assert!(matches!(error, StoreError::Source { .. }), "{error:?}");
        assert_eq!(store.list(&Prefix::default(), None, 10).await?.entries, []);
        assert_eq!(store.get(&key, 100).await?, None);

        store.put_stream(&key, &mut bytes.as_slice()).await?;
        assert!(download(&store, &key).await? == bytes, "the blob has blocks of the failed upload");
        emulator.passed()
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn fake_gcs_passes_the_conformance_suite() -> Result<()> {
        check_conformance(ServerKind::FakeGcs, &[]).await
    }

    /// S2.
    #[tokio::test]
    async fn a_missing_bucket_is_named_on_azurite_and_fake_gcs() -> Result<()> {
        for (kind, url) in [(ServerKind::Azurite, "az://missing/"), (ServerKind::FakeGcs, "gs://missing/")] {
            let emulator = Emulator::start(kind)?;
            let (store, key) = (emulator.store_at(url)?, Key::new("lineage")?);

            let errors = [
                store.get(&key, 100).await.unwrap_err(),
                store.get_stream(&key, Span::ALL).await.unwrap_err(),
                store.list(&Prefix::default(), None, 1).await.unwrap_err(),
                store.delete(&key).await.unwrap_err(),
            ];

            for error in errors {
                assert!(chain(&error).contains("missing does not exist"), "{url}: {}", chain(&error));
            }
            emulator.passed()?;
        }
        Ok(())
    }

    #[tokio::test]
    async fn a_cut_download_resumes_on_azurite_and_fake_gcs() -> Result<()> {
        for kind in [ServerKind::Azurite, ServerKind::FakeGcs] {
            let emulator = Emulator::start(kind)?;
            // A whole number of GCS's chunks, so that the last one is empty.
            let (store, key, bytes) = (emulator.store("")?, Key::new("large")?, content(16 << 20));
            store.put_stream(&key, &mut bytes.as_slice()).await?;

            let requests = emulator.fail_once(["GET", "large"], ProxyAction::TruncateResponse(1_000_000));

            assert!(download(&store, &key).await? == bytes, "{kind:?} returned other bytes");
            assert_eq!(requests.load(Relaxed), 5, "{kind:?}: four ranges, and the rest of one");
            emulator.passed()?;
        }
        Ok(())
    }

    #[tokio::test]
    async fn an_upload_to_azurite_survives_a_lost_block_and_a_lost_commit() -> Result<()> {
        let emulator = Emulator::start(ServerKind::Azurite)?;
        let (store, bytes) = (emulator.store_with_token(StoreServer::AZURE_SAS)?, content(11 << 20));

        for (name, request, fault) in [
            ("block", "comp=block&", ProxyAction::TruncateRequest),
            ("commit", "comp=blocklist", ProxyAction::DropResponse),
        ] {
            let requests = emulator.fail_once(["PUT", request], fault);
            let key = Key::new(name)?;

            store.put_stream(&key, &mut bytes.as_slice()).await?;

            assert!(requests.load(Relaxed) > 0, "the fault was not injected");
            assert!(download(&store, &key).await? == bytes, "other bytes after a lost {name}");
        }
        emulator.passed()
    }

    #[tokio::test]
    async fn azurite_denials_name_the_cause_and_not_the_token() -> Result<()> {
        let emulator = Emulator::start(ServerKind::Azurite)?;
        let key = Key::new("lineage")?;

        let expired = emulator.store_with_token(EXPIRED)?.get(&key, 100).await.unwrap_err();
        let read_only = emulator.store_with_token(READ_ONLY)?.put(&key, b"", Condition::Absent).await.unwrap_err();

        assert!(matches!(expired, StoreError::Denied { .. }), "{expired:?}");
        assert!(chain(&read_only).contains("Storage Blob Data Contributor"), "{}", chain(&read_only));
        for error in [expired, read_only] {
            assert!(!format!("{error:?}").contains("sig="), "{error:?}");
        }
        emulator.passed()
    }

    /// S1.
    #[tokio::test]
    async fn a_proxy_that_strips_the_conditions_before_azurite_is_refused() -> Result<()> {
        let emulator = Emulator::start(ServerKind::Azurite)?;
        let (store, key) = (emulator.store_with_token(StoreServer::AZURE_SAS)?, Key::new("lineage")?);
        emulator.proxy.set_handler(|_| ProxyAction::StripConditions);

        let error = store.put(&key, b"first", Condition::Absent).await.unwrap_err();

        assert!(chain(&error).contains("ignores the conditions"), "{}", chain(&error));
        assert_eq!(store.get(&key, 100).await?, None);
        emulator.passed()
    }

    /// S1: every member of the largest cluster gets its answer to a challenge written.
    #[tokio::test]
    async fn five_writers_of_one_object_all_succeed_on_fake_gcs_with_one_write_a_second() -> Result<()> {
        let mut emulator = Emulator::start(ServerKind::FakeGcs)?;
        let throttled = emulator.server.limit_writes(None)?;
        let store = store(&emulator.server.url(), emulator.server.environment(), Link::default())?;
        let key = Key::new("liveness")?;

        let add_one = async || -> Result<()> {
            loop {
                let (count, condition) = match store.get(&key, 1).await? {
                    Some(object) => (object.bytes[0], Condition::Matches(object.version)),
                    None => (0, Condition::Absent),
                };
                match store.put(&key, &[count + 1], condition).await {
                    Err(StoreError::Conflict { .. }) => {}
                    written => return Ok(written.map(drop)?),
                }
            }
        };
        tokio::try_join!(add_one(), add_one(), add_one(), add_one(), add_one())?;

        assert_eq!(store.get(&key, 1).await?.context("no object")?.bytes, [5]);
        assert!(throttled.load(Relaxed) > 0, "the limit was never reached");
        emulator.passed()
    }
}
