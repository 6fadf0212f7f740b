//! Go e2d's configuration keys for removed features. Setting one is an error.

use super::table;
use crate::config::error::ValueError;
use crate::config::key::{Decl, Key, Section, Support};

const NO_VALUE: &str = "no value";
const DIGITALOCEAN: Support = Support::Gone("remove this setting; DigitalOcean is no longer supported");

fn reject_removed(_: &str) -> Result<(), ValueError> {
    Err(ValueError::unsupported("this feature was removed"))
}

table! {
    DO_ACCESS_TOKEN: () = Decl::new(Section::Refused, "do-access-token", "TOKEN", "DigitalOcean API token")
        .old_default("none")
        .allowed(NO_VALUE, "")
        .effect(DIGITALOCEAN)
        .secret()
        .parse_with(reject_removed);

    DO_SPACES_KEY: () = Decl::new(Section::Refused, "do-spaces-key", "ID", "DigitalOcean Spaces key")
        .old_default("none")
        .allowed(NO_VALUE, "")
        .effect(DIGITALOCEAN)
        .secret()
        .parse_with(reject_removed);

    DO_SPACES_SECRET: () = Decl::new(Section::Refused, "do-spaces-secret", "SECRET", "DigitalOcean Spaces secret")
        .old_default("none")
        .allowed(NO_VALUE, "")
        .effect(DIGITALOCEAN)
        .secret()
        .parse_with(reject_removed);
}
