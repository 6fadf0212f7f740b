//! Safety checks on the state directory of a local control plane.

use camino::Utf8Path;
use control_plane::code::Code;
use control_plane::local::commands;
use control_plane::local::place::{Place, Setting};

/// S22: a directory with unrelated files is neither used as a state directory nor deleted.
#[test]
fn a_directory_with_unrelated_files_is_left_untouched() {
    let folder = tempfile::tempdir().unwrap();
    let letter = folder.path().join("letter");
    std::fs::write(&letter, "dear").unwrap();
    let place = Place(Utf8Path::from_path(folder.path()).unwrap().to_owned());
    let setting = Setting { controllers: 1, port: 6443, programs: Vec::new(), file: None };
    let refused = commands::up(&place, Some(&setting)).unwrap_err();
    assert_eq!(Code::of(&refused), Code::StateDirectoryNotEmpty, "{refused}");
    for refused in [commands::up(&place, None), commands::down(&place).map(drop), commands::delete(&place)] {
        assert_eq!(Code::of(&refused.unwrap_err()), Code::LocalClusterNotFound);
    }
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
    assert_eq!(std::fs::read_to_string(letter).unwrap(), "dear");
}
