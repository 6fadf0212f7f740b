//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

pub use crate::NamespaceHandle as Door;

mod methods {
    use crate::Namespace;
    use crate::NamespaceHandle;
    use crate::NetworkError;

    #[doc(hidden)]
    impl Namespace {
        pub fn door(&self) -> Result<NamespaceHandle, NetworkError> {
            self.handle()
        }
    }
}
