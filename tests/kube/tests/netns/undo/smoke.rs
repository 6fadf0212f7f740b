//! The undo that every CI run tests.

use super::{IDENTITIES, PASSWORD, PHASES, Shop};
use anyhow::Result;
use serde_json::json;

#[test]
fn a_namespace_comes_back_with_its_owners_and_its_claim() -> Result<()> {
    let shop = Shop::start("undo-smoke")?;
    let patch = json!({"metadata": {"ownerReferences": [shop.widget("owner", &[])?]}});
    shop.sh(&format!("kubectl patch -n shop deployment/web -p '{patch}'"))?;
    let before = shop.sh(IDENTITIES)?;

    shop.sh("kubectl delete namespace shop")?;
    shop.wait("kubectl get pv/disk", "Released")?;
    shop.undo("namespace/shop")?;

    // The controllers have seen the restored objects once the claim is bound and the Pod exists.
    shop.wait(PHASES, "Bound Bound")?;
    shop.wait("kubectl get pods -n shop", "web-")?;
    assert_eq!(shop.sh(IDENTITIES)?, before);
    assert_eq!(shop.sh(PASSWORD)?, "made-up");
    shop.finish()
}
