//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

mod methods {
    use crate::Identity;
    use crate::IdentityError;
    use crate::Parameters;
    use aws_config::SdkConfig;

    #[doc(hidden)]
    impl Identity {
        pub async fn ask() -> Result<Self, IdentityError> {
            Self::fetch().await
        }
    }

    #[doc(hidden)]
    impl Parameters {
        #[must_use]
        pub fn of(config: &SdkConfig, path: &str) -> Self {
            Self::from_config(config, path)
        }
    }
}
