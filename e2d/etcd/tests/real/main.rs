//! Integration tests against real etcd 3.4, 3.5, 3.6 and 3.7.
//!
//! Binaries come from `etcd-3.4` to `etcd-3.7` in `$E2D_TEST_PARTS` (default `~/.cache/e2d/parts`); a missing binary
//! fails the test with a message. Each etcd uses loopback addresses unique to the test process and is always killed
//! when its test ends. Data is on a RAM disk, so power loss is not covered.

// Generates one test per etcd version for each scenario function.
macro_rules! on_each_version {
    ($($scenario:ident),+ $(,)?) => {
        on_each_version!(@ v3_4 V3_4 $($scenario),+);
        on_each_version!(@ v3_5 V3_5 $($scenario),+);
        on_each_version!(@ v3_6 V3_6 $($scenario),+);
        on_each_version!(@ v3_7 V3_7 $($scenario),+);
    };
    (@ $module:ident $minor:ident $($scenario:ident),+) => {
        mod $module {
            $(
                #[tokio::test]
                async fn $scenario() {
                    super::$scenario(crate::fixtures::Binaries::of(e2d_etcd::version::Minor::$minor).await).await;
                }
            )+
        }
    };
}

#[cfg(test)]
mod cluster;
#[cfg(test)]
mod exits;
#[cfg(test)]
mod fixtures;
#[cfg(test)]
mod lifecycle;
#[cfg(test)]
mod restores;
#[cfg(test)]
mod scratch;
#[cfg(test)]
mod slow;
#[cfg(test)]
mod tls;
#[cfg(test)]
mod wal;
