//! Lets every MEMBER argument be a name.
//!
//! The released argument types hold a [`MemberId`], and a name can be looked up only after the flags that select the
//! node are parsed. So the parser stores a placeholder, which [`MemberNames::resolve`] replaces before the command runs.

use super::exit::Failure;
use super::members::{MembersArgs, MembersVerb};
use super::output::{Format, note};
use super::site::SiteArgs;
use super::{Command, rpc};
use clap::builder::{NonEmptyStringValueParser, TypedValueParser as _};
use clap::error::ErrorKind;
use clap::{Arg, ArgMatches};
use e2d_core::base::id::MemberId;
use e2d_runtime::proto::Member;
use e2d_runtime::status::names::{is_id, is_named};

/// The clap IDs of the MEMBER arguments. A command has at most one.
const ARGUMENTS: [&str; 2] = ["member", "lost"];
/// etcd reserves this ID for "no member".
const PLACEHOLDER: MemberId = MemberId(0);

/// The values of a command's MEMBER argument, as typed.
#[derive(Debug)]
pub(super) struct MemberNames(Vec<String>);

impl MemberNames {
    /// Makes the MEMBER arguments of `command` and its subcommands accept any text.
    pub(super) fn accept(command: clap::Command) -> clap::Command {
        let accept_name = |arg: Arg| {
            if !ARGUMENTS.contains(&arg.get_id().as_str()) {
                return arg;
            }
            arg.value_parser(NonEmptyStringValueParser::new().map(|_| PLACEHOLDER))
        };
        command.mut_args(accept_name).mut_subcommands(Self::accept)
    }

    pub(super) fn read(matches: &ArgMatches) -> Self {
        if let Some((_, subcommand)) = matches.subcommand() {
            return Self::read(subcommand);
        }

        let values = ARGUMENTS.iter().filter_map(|id| matches.try_get_raw(id).ok().flatten()).flatten();
        Self(values.map(|value| value.to_string_lossy().into_owned()).collect())
    }

    /// Returns the first value, unless it is a full ID.
    pub(super) fn name(&self) -> Option<&str> {
        self.0.first().map(String::as_str).filter(|text| !is_id(text))
    }

    /// Replaces the placeholders in `command` with member IDs.
    pub(super) fn resolve(&self, command: &mut Command) -> Result<(), Failure> {
        let (site, placeholders) = match command {
            // The table also covers former members, whose names only the decision logs have.
            Command::Why(args) if args.output == Format::Table && self.name().is_some() => return Ok(()),
            Command::Why(args) => (&args.site, args.member.as_mut_slice()),
            Command::Defrag(args) => (&args.site, args.member.as_mut_slice()),
            Command::Recover(args) => (&args.site, args.lost.as_mut_slice()),
            Command::Restore(args) => (&args.store.site, args.lost.as_mut_slice()),
            Command::Members(MembersArgs { site, verb: Some(MembersVerb::Remove { member, .. }), .. }) => {
                (&*site, std::slice::from_mut(member))
            }
            _ => return Ok(()),
        };

        let members = if self.0.iter().all(|text| is_id(text)) { Vec::new() } else { known_members(site)? };

        for (placeholder, text) in placeholders.iter_mut().zip(&self.0) {
            *placeholder = find(text, &members).map_err(invalid_member)?;

            // The daemon's replies have only the ID.
            if text.parse::<MemberId>().ok() != Some(*placeholder) {
                note(&format!("{} is member {placeholder}", text.escape_debug()));
            }
        }
        Ok(())
    }
}

pub(super) fn invalid_member(message: String) -> Failure {
    Failure::Usage(clap::Error::raw(ErrorKind::ValueValidation, message + "\n"))
}

/// Returns the daemon's member list. It is empty if the daemon does not respond, because an ID must work without it.
fn known_members(site: &SiteArgs) -> Result<Vec<Member>, Failure> {
    let status = rpc::block_on(rpc::status(&rpc::socket(site)?));
    Ok(status.map(|status| status.members).unwrap_or_default())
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
