//! Safety checks on the state directory of a local control plane.

use camino::Utf8Path;
use control_plane::code::Code;
use control_plane::local::commands;
use control_plane::local::state_dir::{Options, StateDir};

/// S22: a directory with unrelated files is neither used as a state directory nor deleted.
#[test]
fn a_directory_with_unrelated_files_is_left_untouched() {
    let temp = tempfile::tempdir().unwrap();
    let unrelated = temp.path().join("letter");
    std::fs::write(&unrelated, "dear").unwrap();
    let dir = StateDir(Utf8Path::from_path(temp.path()).unwrap().to_owned());
    let options = Options { controllers: 1, port: 6443, programs: Vec::new(), file: None };
    let refused = commands::up(&dir, Some(&options)).unwrap_err();
    assert_eq!(Code::of(&refused), Code::StateDirectoryNotEmpty, "{refused}");
    for refused in [commands::up(&dir, None), commands::down(&dir).map(drop), commands::delete(&dir)] {
        assert_eq!(Code::of(&refused.unwrap_err()), Code::LocalClusterNotFound);
    }
    assert_eq!(std::fs::read_dir(temp.path()).unwrap().count(), 1);
    assert_eq!(std::fs::read_to_string(unrelated).unwrap(), "dear");
}
