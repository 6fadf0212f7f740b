//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

pub(crate) mod exit {
    pub use crate::exit::{ErrorReport as Complaint, report_outcome as conclude};
}

pub(crate) mod output {
    pub use crate::output::try_print as offer;
}

mod methods {
    use crate::exit::Failure;
    use std::error::Error;

    #[doc(hidden)]
    impl Failure {
        pub fn advise(error: impl Error + Send + Sync + 'static, hint: impl Into<String>) -> Self {
            Self::failed_with_hint(error, hint)
        }
    }
}
