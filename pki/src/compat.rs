//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

pub use crate::{
    CA_LIFETIME as AUTHORITY_LIFE, Ca as Authority, CaError as AuthorityError, CaFiles as AuthorityFiles,
    IfExists as Existing, InitOutcome as Saved, MAX_ATTRIBUTE_LENGTH as LONGEST_VALUE,
    MAX_FILE_BYTES as LARGEST_FILE_BYTES, THROWAWAY_LIFETIME as THROWAWAY_LIFE,
};
pub(crate) mod cluster {
    pub use crate::cluster::{
        AGGREGATOR_NAME as AGGREGATOR, ClusterCa as Trust, Component as Program, DesiredCertificate as Wanted,
        MASTERS_GROUP as MASTERS, SERVICE_ACCOUNT_KEY_FILES as SERVICE_ACCOUNT,
    };
    pub(crate) mod secrets {
        pub use crate::cluster::secrets::{
            ClusterIdentity as Owner, check_ca_pairs as check, create_missing as complete,
            parse_encryption_keys as encryption_keys,
        };
    }
}

pub(crate) mod gossip {
    pub use crate::gossip::{
        KeyMaterialError as MaterialError, MAX_KEY_FILE_BYTES as MOST_BYTES, MIN_DISTINCT_BYTES as LEAST_VARIETY,
        MIN_KEY_BYTES as LEAST_BYTES, MIN_PASSPHRASE_CHARS as LEAST_CHARACTERS, load_ca_key_der as load_authority_der,
        load_key_material as load_material,
    };
}

pub(crate) mod inspect {
    pub use crate::inspect::JSON_FORMAT_VERSION as FORMAT;
}

pub(crate) mod issue {
    pub use crate::issue::{ExistingPair as FoundPair, LeafState as Found, is_up_to_date as is_good};
}

pub(crate) mod kubeconfig {
    pub use crate::kubeconfig::{CaBundle as Authority, inline_credential as inline};
}

pub(crate) mod leaf {
    pub use crate::leaf::LEAF_LIFETIME as LEAF_LIFE;
}

pub(crate) mod renew {
    pub use crate::renew::{Inventory as Found, RenewalResult as State};
}

pub(crate) mod tls {
    pub use crate::tls::LiveIdentity as Live;
}

pub mod vault {
    pub use crate::secret_store::*;
    pub use crate::secret_store::{
        DirectorySecretStore as Folder, SecretStore as Vault, SecretStoreError as VaultError,
    };
}

mod methods {
    use crate::Attribute;
    use crate::Ca;
    use crate::CaError;
    use crate::Certificate;
    use crate::Exposure;
    use crate::GossipSecret;
    use crate::Host;
    use crate::HostError;
    use crate::Identity;
    use crate::KeyError;
    use crate::KeyType;
    use crate::Leaf;
    use crate::Name;
    use crate::Throwaway;
    use crate::Usage;
    use crate::Validity;
    use crate::gossip::KeyMaterialError;
    use jiff::SignedDuration;
    use jiff::Timestamp;
    use std::collections::BTreeSet;
    use std::net::IpAddr;
    use zeroize::Zeroizing;

    #[doc(hidden)]
    impl Ca {
        pub fn lend(&self, leaf: &Leaf, now: Timestamp) -> Result<(String, Zeroizing<String>), CaError> {
            self.issue_in_memory(leaf, now)
        }
    }

    #[doc(hidden)]
    impl Certificate {
        #[must_use]
        pub fn names_as_issuer(&self, ca: &Self) -> bool {
            self.has_issuer(ca)
        }
    }

    #[doc(hidden)]
    impl Exposure {
        #[must_use]
        pub fn of(mode: u32) -> Self {
            Self::from_mode(mode)
        }
    }

    #[doc(hidden)]
    impl GossipSecret {
        pub fn of_authority_key(pem: &[u8]) -> Result<Self, KeyError> {
            Self::from_ca_key(pem)
        }

        pub fn of_key_file(content: &[u8]) -> Result<Self, KeyMaterialError> {
            Self::from_key_file(content)
        }
    }

    #[doc(hidden)]
    impl Host {
        pub fn list(text: &str) -> Result<BTreeSet<Self>, HostError> {
            Self::parse_list(text)
        }
    }

    #[doc(hidden)]
    impl Identity {
        pub fn is_accepted(&self, usage: Usage, host: IpAddr, now: Timestamp) -> Result<(), rustls::Error> {
            self.verify_own_certificate(usage, host, now)
        }
    }

    #[doc(hidden)]
    impl Leaf {
        #[must_use]
        pub fn serving(self, hosts: &BTreeSet<Host>) -> Self {
            self.with_hosts(hosts)
        }

        #[must_use]
        pub fn like(stem: &str, found: &Certificate) -> Option<Self> {
            Self::from_certificate(stem, found)
        }

        #[must_use]
        pub fn with_key(self, key_type: KeyType) -> Self {
            self.with_key_type(key_type)
        }
    }

    #[doc(hidden)]
    impl Name {
        pub fn all(&self, attribute: &Attribute) -> impl Iterator<Item = &str> {
            self.values(attribute)
        }
    }

    #[doc(hidden)]
    impl Throwaway {
        pub fn make(now: Timestamp) -> Result<Self, CaError> {
            Self::generate(now)
        }
    }

    #[doc(hidden)]
    impl Validity {
        #[must_use]
        pub fn holds_at(self, now: Timestamp) -> bool {
            self.is_valid_at(now)
        }

        #[must_use]
        pub fn life(self) -> SignedDuration {
            self.lifetime()
        }
    }
}
