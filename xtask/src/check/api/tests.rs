//! Records a small crate as a release, and checks changed versions of it.

use super::*;
use crate::api::tests::{document_sample, record_sample};

const INTERNAL: &str = "
    pub struct Hidden(u8);
    pub trait Bound {}
    pub type Bytes = Vec<u8>;
    pub type Many = Vec<Hidden>;
";

const RELEASED: &str = "
    pub mod store {
        pub struct Store<T> { pub r#type: T, hidden: u8 }
        impl<T> Store<T> {
            pub const LIMIT: [u8; 1] = [1];
            pub async fn open<U: Send>(_: U) -> Box<dyn Iterator<Item = fn() -> u8>> { loop {} }
        }
        #[non_exhaustive] pub enum State { Idle, Busy { since: u8 }, Failed(u8, u16) }
        pub struct Closed(pub u8);
        pub trait Port { type Error; fn get(&self); }
        pub type Alias = u8;
        pub static NAME: &str = \"\";
        pub fn connect() {}
    }
    pub use store::Store as Old;
    mod unexported { pub struct Args { pub flag: bool } }
    pub enum Verb { Run(Box<unexported::Args>) }
";

const NEW: &str = "new public item";
const CLOSED: &str = "new type that could never gain";
const LEAK: &str = "its signature has the internal type";

fn check_sample(internal: &str, sample: &str, listed: &[(&str, &str)]) -> Vec<Finding> {
    let release = record_sample(INTERNAL, RELEASED).unwrap();
    let changes = compare::changes(&document_sample(internal, sample).unwrap(), &[release]).unwrap();
    findings(&changes, &listed.iter().map(|(path, reason)| ((*path).to_owned(), (*reason).to_owned())).collect())
}

/// Compares each finding's location, and the start of its message.
#[track_caller]
fn assert_findings(findings: &[Finding], expected: &[(&str, &str)]) {
    assert_eq!(findings.len(), expected.len(), "{findings:#?}");
    for (finding, (location, message)) in findings.iter().zip(expected) {
        assert_eq!(finding.location, *location);
        assert!(finding.message.starts_with(message), "{finding}");
    }
}

#[test]
fn the_released_crate_passes() {
    assert_eq!(check_sample(INTERNAL, RELEASED, &[]), []);
}

#[test]
fn each_kind_of_new_item_fails() {
    let sample = RELEASED
        .replace("pub fn connect", "#[doc(hidden)] pub fn added() {} pub fn connect")
        .replace("pub const LIMIT", "pub fn method() {} pub const MAX: u8 = 1; pub const LIMIT")
        .replace("hidden: u8", "hidden: u8, pub field: u8")
        .replace("Idle,", "Idle, Variant(u8),")
        .replace("fn get", "fn provided(&self) {} fn get")
        .replace("pub flag: bool", "pub flag: bool, pub reachable: bool")
        + "pub use store::Closed as Second; pub mod module { pub fn inside() {} }";

    let paths = [
        "sample::Second",
        "sample::Verb::Run::0::reachable",
        "sample::module",
        "sample::store::Port::provided",
        "sample::store::State::Variant",
        "sample::store::Store::MAX",
        "sample::store::Store::field",
        "sample::store::Store::method",
        "sample::store::added",
    ];
    assert_findings(&check_sample(INTERNAL, &sample, &[]), &paths.map(|path| (path, NEW)));
}

#[test]
fn a_function_named_like_a_released_field_or_module_is_new() {
    let sample = RELEASED.replace("pub const LIMIT", "pub fn r#type() {} pub const LIMIT") + "pub fn store() {}";

    let findings = check_sample(INTERNAL, &sample, &[("sample::store::Store::r#type", "a reason")]);

    assert_findings(&findings, &[("sample::store", NEW)]);
}

#[test]
fn an_entry_covers_its_item_and_the_contents_but_not_a_longer_name() {
    let sample = RELEASED.replace("pub const LIMIT", "pub fn method() {} pub const LIMIT")
        + "pub mod module { pub struct Open { pub shown: u8, hidden: u8 } } pub fn module_too() {}";

    let findings = check_sample(INTERNAL, &sample, &[("sample::module", "one"), ("sample::Old::method", "two")]);

    assert_findings(&findings, &[("sample::module_too", NEW)]);
}

#[test]
fn a_stale_entry_and_one_without_a_reason_fail() {
    let sample = format!("{RELEASED} pub fn added() {{}}");

    let findings = check_sample(INTERNAL, &sample, &[("sample::added", " "), ("sample::store", "a reason")]);

    assert_findings(&findings, &[(LIST, "sample::added has no reason"), (LIST, "sample::store matches no new")]);
}

#[test]
fn a_new_closed_type_fails_even_if_listed() {
    let sample = format!(
        "{RELEASED} pub mod new {{
            pub enum Exhaustive {{ One }}
            pub struct Literal {{ pub one: u8 }}
            pub struct Tuple(pub u8);
            pub struct Opaque(u8);
            #[non_exhaustive] pub enum Growing {{ One }}
            #[non_exhaustive] pub struct Open {{ pub one: u8 }}
        }}"
    );

    let findings = check_sample(INTERNAL, &sample, &[("sample::new", "a reason")]);

    let paths = ["sample::new::Exhaustive", "sample::new::Literal", "sample::new::Tuple"];
    assert_findings(&findings, &paths.map(|path| (path, CLOSED)));
}

/// Re-exports the release from the internal crate, where `Store` then prefers the path `sample::Old`.
const FACADE: &str = "
    pub mod store { pub use internal::store::{Alias, Closed, NAME, Port, State, Store, connect}; }
    pub use internal::Old;
    pub enum Verb { Run(Box<internal::unexported::Args>) }
";

fn moved() -> String {
    let store = &RELEASED[RELEASED.find("pub struct Store").unwrap()..RELEASED.find("#[non_exhaustive]").unwrap()];
    let rest = RELEASED.replace(store, "pub use crate::Old as Store;").replace("pub use store::Store as Old;", "");
    rest.replace("mod unexported", "pub mod unexported") + &store.replace("Store", "Old")
}

#[test]
fn items_that_moved_behind_a_reexport_are_not_new() {
    assert_eq!(check_sample(&moved(), FACADE, &[]), []);
}

#[test]
fn a_new_method_of_a_reexported_type_fails() {
    let internal = moved() + "impl<T> Old<T> { pub fn added() {} } pub fn not_reexported() {}";

    assert_findings(&check_sample(&internal, FACADE, &[]), &[("sample::Old::added", NEW)]);
}

#[test]
fn an_internal_type_in_a_signature_fails_even_if_listed() {
    let sample = format!(
        "{RELEASED} pub mod new {{
            use internal::*;
            pub type Alias = Option<Hidden>;
            pub const CONSTANT: Option<Hidden> = None;
            #[non_exhaustive] pub enum Enum {{ Payload(Hidden) }}
            pub struct Struct<T> {{ pub field: Hidden, private: (T, Hidden) }}
            impl<T: Bound> Struct<T> {{ pub fn method() {{}} }}
            pub trait Trait: Bound {{}}
            pub fn argument(_: &dyn Bound) {{}}
            pub fn harmless(_: Bytes) {{}}
            pub fn output() -> impl Iterator<Item = Many> {{ std::iter::empty() }}
            pub fn unexported(_: crate::unexported::Args) {{}}
        }}"
    );

    let findings = check_sample(INTERNAL, &sample, &[("sample::new", "a reason")]);

    let names = "Alias CONSTANT Enum::Payload::0 Struct::field Struct::method Trait argument output unexported";
    let paths: Vec<_> = names.split(' ').map(|name| format!("sample::new::{name}")).collect();
    assert_findings(&findings, &paths.iter().map(|path| (path.as_str(), LEAK)).collect::<Vec<_>>());
}

#[test]
fn a_released_signature_fails_once_its_type_is_internal() {
    let sample = RELEASED.replace("Alias = u8", "Alias = internal::Hidden");

    assert_findings(&check_sample(INTERNAL, &sample, &[]), &[("sample::store::Alias", LEAK)]);
}
