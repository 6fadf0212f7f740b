//! Tests of the AWS clients against the moto emulator.

#[cfg(test)]
mod parameters;
#[cfg(test)]
mod settings;
