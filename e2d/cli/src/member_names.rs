//! The MEMBER arguments, which take a name or an ID.

use super::exit::Failure;
use super::output::note;
use super::rpc;
use super::site::SiteArgs;
use clap::builder::{MapValueParser, NonEmptyStringValueParser, TypedValueParser as _, ValueParserFactory};
use clap::error::ErrorKind;
use e2d_core::base::id::MemberId;
use e2d_runtime::proto::Member;
use e2d_runtime::status::names::{is_id, is_named};

/// A member's name or ID, as typed. A name can be looked up only after the flags that select the node are parsed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberRef(String);

impl ValueParserFactory for MemberRef {
    type Parser = MapValueParser<NonEmptyStringValueParser, fn(String) -> Self>;

    fn value_parser() -> Self::Parser {
        NonEmptyStringValueParser::new().map(Self)
    }
}

impl From<MemberId> for MemberRef {
    fn from(id: MemberId) -> Self {
        Self(format!("{:016x}", id.0))
    }
}

impl MemberRef {
    /// Returns the text, unless it is a full ID.
    pub(super) fn name(&self) -> Option<&str> {
        Some(self.0.as_str()).filter(|text| !is_id(text))
    }

    /// Returns the ID. Asks the daemon at `site` unless this is a full ID.
    pub(super) fn resolve(&self, site: &SiteArgs) -> Result<MemberId, Failure> {
        self.resolve_among(&known_members(site, std::slice::from_ref(self))?)
    }

    /// Returns the IDs, with at most one request to the daemon.
    pub(super) fn resolve_all(references: &[Self], site: &SiteArgs) -> Result<Vec<MemberId>, Failure> {
        let members = known_members(site, references)?;
        references.iter().map(|reference| reference.resolve_among(&members)).collect()
    }

    fn resolve_among(&self, members: &[Member]) -> Result<MemberId, Failure> {
        let Self(text) = self;
        let id = find(text, members).map_err(invalid_member)?;

        // The daemon's replies have only the ID.
        if text.parse::<MemberId>().ok() != Some(id) {
            note(&format!("{} is member {id}", text.escape_debug()));
        }
        Ok(id)
    }
}

pub(super) fn invalid_member(message: String) -> Failure {
    Failure::Usage(clap::Error::raw(ErrorKind::ValueValidation, message + "\n"))
}

/// Returns the daemon's member list, if `references` need it. It is empty if the daemon does not respond, because an ID
/// must work without it.
fn known_members(site: &SiteArgs, references: &[MemberRef]) -> Result<Vec<Member>, Failure> {
    if references.iter().all(|reference| reference.name().is_none()) {
        return Ok(Vec::new());
    }

    let status = rpc::block_on(rpc::status(&rpc::socket(site)?));
    Ok(status.map_or_default(|status| status.members))
}

/// A name such as `db1` is also a valid ID. A current member's ID comes first, then its name, then any other ID.
fn find(text: &str, members: &[Member]) -> Result<MemberId, String> {
    let id_of = |member: &Member| member.id.parse::<MemberId>().ok();
    let has_name = |member: &&Member| is_named(&member.name, text);
    let named: Vec<MemberId> = members.iter().filter(has_name).filter_map(id_of).collect();

    if let Ok(id) = text.parse::<MemberId>() {
        let is_current = members.iter().any(|member| id_of(member) == Some(id));
        if is_current || named.is_empty() {
            return Ok(id);
        }
    }

    // The member list that a node saves on its disk has no names.
    let lacks_names = members.iter().all(|member| member.name.is_empty());
    match named[..] {
        [id] => Ok(id),
        [] if lacks_names => {
            Err(format!("cannot look up {text:?} without e2d and etcd; pass an ID from `e2d members`"))
        }
        [] => Err(format!("no member is named {text:?}; pass a name or an ID from `e2d members`")),
        _ => Err(format!("{} members are named {text:?}; pass an ID from `e2d members`", named.len())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_must_be_unique_and_never_shadows_a_current_id() {
        let members = [("a1", "etcd-1-00000000000000f1"), ("a2", "db1"), ("a3", "a1"), ("a4", "twin"), ("a5", "twin")]
            .map(|(id, name)| Member { id: id.into(), name: name.into(), ..Member::default() });

        for (text, id) in [("etcd-1", 0xa1), ("etcd-1-0000", 0xa1), ("db1", 0xa2), ("a1", 0xa1), ("77", 0x77)] {
            assert_eq!(find(text, &members), Ok(MemberId(id)), "{text}");
        }
        for text in ["twin", "etcd", "etcd-1-0"] {
            assert!(find(text, &members).is_err(), "{text}");
        }
        assert_eq!(find("77", &[]), Ok(MemberId(0x77)));
    }
}
