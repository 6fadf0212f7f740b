//! An emulated AWS region.
