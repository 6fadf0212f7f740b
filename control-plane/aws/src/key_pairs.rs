//! EC2 key pairs.

use crate::client::Aws;
use crate::error::{Action as _, AwsError};
use std::collections::BTreeSet;

impl Aws {
    /// Lists the names of the region's key pairs.
    pub async fn key_pair_names(&self) -> Result<BTreeSet<String>, AwsError> {
        let found = self.ec2().describe_key_pairs().send().await.action("ec2:DescribeKeyPairs")?;
        Ok(found.key_pairs.into_iter().flatten().filter_map(|pair| pair.key_name).collect())
    }
}
