//! A controller's files: desired content, owner and mode.
//!
//! [`diff`] compares a file with the disk, and [`apply`] writes it durably. Paths are relative to a root directory,
//! which is `/` on a real machine.

use camino::{Utf8Path, Utf8PathBuf};
use e2d_pki::Owner;
use e2d_pki::cluster::Component;
use std::fmt;
use std::fs::Permissions;
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use zeroize::Zeroizing;

/// The Kubernetes configuration directory, relative to the root.
pub const CONFIG_DIR: &str = "etc/kubernetes";

/// Who may read a file besides root.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Private {
    /// World-readable.
    No,
    /// Readable only by this component's user, which owns the file.
    To(Component),
    /// Readable only by root.
    ToRoot,
}

/// The desired state of one file.
#[derive(Clone, PartialEq, Eq)]
pub struct File {
    /// The path, relative to the root.
    pub path: Utf8PathBuf,
    /// The content, which may be secret.
    pub text: Zeroizing<String>,
    /// Who may read the file.
    pub private: Private,
}

/// How a file on disk differs from its desired state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Difference {
    Missing,
    /// The content differs.
    Text,
    /// The owner or mode is wrong, or a parent directory is not world-readable.
    Access,
}

/// Maps each component to the UID and GID that own its files.
pub trait Owners {
    /// Returns the owner of a component's files. `None` leaves them owned by the user who writes them.
    fn of(&self, program: Component) -> Option<Owner>;
}

/// Leaves all files owned by the user who writes them.
pub(crate) struct CurrentUser;

impl Owners for CurrentUser {
    fn of(&self, _: Component) -> Option<Owner> {
        None
    }
}

impl File {
    /// Creates a world-readable file.
    pub(crate) fn public(path: impl Into<Utf8PathBuf>, text: String) -> Self {
        Self { path: path.into(), text: Zeroizing::new(text), private: Private::No }
    }

    fn mode(&self) -> u32 {
        if self.private == Private::No { 0o644 } else { 0o600 }
    }

    fn owner(&self, owners: &dyn Owners) -> Option<Owner> {
        match self.private {
            Private::To(program) => owners.of(program),
            Private::No | Private::ToRoot => owners.of(Component::Kubelet),
        }
    }
}

/// Compares a file with the disk under `root`. Returns `None` if it is up to date.
pub fn diff(root: &Utf8Path, file: &File, owners: &dyn Owners) -> io::Result<Option<Difference>> {
    let path = root.join(&file.path);
    if !parent_dirs(root, file).all(|dir| is_world_readable(&dir)) {
        return Ok(Some(if path.exists() { Difference::Access } else { Difference::Missing }));
    }
    let metadata = match std::fs::metadata(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Some(Difference::Missing)),
        metadata => metadata?,
    };
    let is_owned = file.owner(owners).is_none_or(|owner| (metadata.uid(), metadata.gid()) == (owner.uid, owner.gid));
    if Zeroizing::new(std::fs::read(&path)?).as_slice() != file.text.as_bytes() {
        Ok(Some(Difference::Text))
    } else if metadata.mode() & 0o7777 != file.mode() || !is_owned {
        Ok(Some(Difference::Access))
    } else {
        Ok(None)
    }
}

/// Writes the file under `root`, and creates its parent directories.
pub fn apply(root: &Utf8Path, file: &File, owners: &dyn Owners) -> io::Result<()> {
    let path = root.join(&file.path);
    if let Some(dir) = path.parent() {
        std::fs::create_dir_all(dir)?;
    }
    for dir in parent_dirs(root, file).filter(|dir| !is_world_readable(dir)) {
        std::fs::set_permissions(dir, Permissions::from_mode(0o755))?;
    }
    e2d_pki::write_file(&path, file.text.as_bytes(), file.mode(), file.owner(owners))
}

/// Lists a file's parent directories, up to `etc/kubernetes`. Components run as different users, so these must be
/// world-readable regardless of the umask at their creation.
fn parent_dirs(root: &Utf8Path, file: &File) -> impl Iterator<Item = Utf8PathBuf> {
    let config_dir = root.join(CONFIG_DIR);
    let path = root.join(&file.path);
    let parents: Vec<Utf8PathBuf> =
        path.ancestors().skip(1).take_while(|dir| dir.starts_with(&config_dir)).map(Into::into).collect();
    parents.into_iter()
}

fn is_world_readable(dir: &Utf8Path) -> bool {
    std::fs::metadata(dir).is_ok_and(|metadata| metadata.mode() & 0o755 == 0o755)
}

/// Omits the content, which may be secret.
impl fmt::Debug for File {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { path, text, private } = self;
        write!(f, "File({path}, {} bytes, {private:?})", text.len())
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Missing => "missing",
            Self::Text => "content differs",
            Self::Access => "owner or permissions differ",
        })
    }
}
