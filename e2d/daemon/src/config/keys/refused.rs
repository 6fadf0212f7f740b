//! Go e2d's configuration keys for removed features. Setting one is an error.

use super::table;
use crate::config::key::{Decl, Effect, Key, Section};
use crate::config::problem::Fault;

const NOTHING: &str = "no value";
const DIGITALOCEAN: Effect = Effect::Gone("remove this setting; DigitalOcean is no longer supported");

fn gone(_: &str) -> Result<(), Fault> {
    Err(Fault::unsupported("this feature was removed"))
}

table! {
    DO_ACCESS_TOKEN: () = Decl::new(Section::Refused, "do-access-token", "TOKEN", "DigitalOcean API token")
        .old_default("none")
        .allowed(NOTHING, "")
        .effect(DIGITALOCEAN)
        .secret()
        .read_by(gone);

    DO_SPACES_KEY: () = Decl::new(Section::Refused, "do-spaces-key", "ID", "DigitalOcean Spaces key")
        .old_default("none")
        .allowed(NOTHING, "")
        .effect(DIGITALOCEAN)
        .secret()
        .read_by(gone);

    DO_SPACES_SECRET: () = Decl::new(Section::Refused, "do-spaces-secret", "SECRET", "DigitalOcean Spaces secret")
        .old_default("none")
        .allowed(NOTHING, "")
        .effect(DIGITALOCEAN)
        .secret()
        .read_by(gone);
}
