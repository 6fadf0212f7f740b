//! The error type. Causes are flattened to text so that secrets can be redacted from them.

use crate::{Code, Id};
use std::fmt::Display;

/// A failed add-on operation. Changes made before it remain, and the operation can be retried.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    pub code: Code,
    message: String,
}

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

impl Error {
    /// Creates an error. The message must not contain secrets.
    pub fn new(code: Code, message: impl Display) -> Self {
        Self { code, message: message.to_string() }
    }

    pub(crate) fn invalid(message: impl Display) -> Self {
        Self::new(Code::AddonConfigInvalid, message)
    }

    pub(crate) fn context(self, context: impl Display) -> Self {
        Self::new(self.code, format!("{context}: {}", self.message))
    }

    /// Prefixes the message with the add-on's name and the object's ID.
    pub(crate) fn at(self, addon: &str, id: &Id) -> Self {
        self.context(format!("add-on {addon}: {id}"))
    }
}
