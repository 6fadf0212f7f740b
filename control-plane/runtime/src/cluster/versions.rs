//! The supported Kubernetes versions. The functions accept a version with or without a leading `v`.

/// The version of new clusters: the newest release of the newest tested minor version.
pub const LATEST: &str = ::addons::KUBERNETES_VERSION;
const OLDEST_MINOR: u32 = 34;
/// The oldest minor version that Kubernetes still publishes fixes for.
const OLDEST_MAINTAINED_MINOR: u32 = 35;
const NEWEST_TESTED_MINOR: u32 = 37;

/// Returns the configured version, or else the newest pinned one, without a leading `v`.
pub fn or_latest(configured: Option<&str>) -> &str {
    let version = configured.unwrap_or(LATEST);
    version.strip_prefix('v').unwrap_or(version)
}

/// Returns why `version` cannot be a cluster's `kubernetes_version`.
pub(crate) fn problem(version: &str) -> Option<String> {
    let requirement = match minor(version) {
        None => format!("a full version of Kubernetes 1.{OLDEST_MINOR} or newer"),
        Some(..OLDEST_MINOR) => format!("1.{OLDEST_MINOR} or newer"),
        Some(_) => return None,
    };
    Some(format!("kubernetes_version {version:?} must be {requirement}, such as {LATEST}"))
}

/// Returns a warning about a version that is accepted, but past its end of life or untested.
pub(crate) fn warning(version: &str) -> Option<String> {
    let minor = minor(version)?;
    if is_untested(version) {
        Some(format!(
            "Kubernetes {version} is untested: this release of control-plane is tested up to 1.{NEWEST_TESTED_MINOR}"
        ))
    } else if minor < OLDEST_MAINTAINED_MINOR {
        Some(format!(
            "Kubernetes 1.{minor} is end of life and gets no security fixes; set `kubernetes_version` to a 1.{} \
             release, then run `control-plane up` and `control-plane roll`",
            minor + 1
        ))
    } else {
        None
    }
}

/// Returns whether the minor version is newer than any that this binary was tested with.
pub(crate) fn is_untested(version: &str) -> bool {
    minor(version).is_some_and(|minor| minor > NEWEST_TESTED_MINOR)
}

/// Returns 37 for `1.37.3` or `1.37.0-rc.1`, and `None` for anything that is not the name of a Kubernetes release.
pub(crate) fn minor(version: &str) -> Option<u32> {
    let version = version.strip_prefix('v').unwrap_or(version);
    let (minor, rest) = version.strip_prefix("1.")?.split_once('.')?;
    let patch = match rest.split_once('-') {
        None => rest,
        Some((patch, prerelease)) => {
            number(["alpha.", "beta.", "rc."].iter().find_map(|stage| prerelease.strip_prefix(stage))?)?;
            patch
        }
    };
    number(patch).and(number(minor))
}

/// Parses a number without a sign or leading zeros.
fn number(text: &str) -> Option<u32> {
    text.parse().ok().filter(|number: &u32| number.to_string() == text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn releases_and_prereleases_are_accepted() {
        for (version, expected) in [("1.34.0", 34), ("v1.37.99", 37), ("1.38.0-rc.0", 38), ("1.100.0-alpha.12", 100)] {
            assert_eq!((minor(version), problem(version)), (Some(expected), None), "{version}");
        }
    }

    #[test]
    fn malformed_and_old_versions_are_refused_by_field_name() {
        let malformed = ["", "1.37", "1.37.", "1.37.x", "1.037.1", "1.37.+1", "1.37.1.1", "2.0.0", "1.37.1/../x"];
        let suffixes = ["1.37.1\n", "1.38.0-", "1.38.0-rc", "1.38.0-rc.", "1.38.0-eks.1", "1.37.1+build"];
        for version in [&malformed[..], &suffixes, &["1.33.13"]].concat() {
            assert!(problem(version).is_some_and(|text| text.starts_with("kubernetes_version")), "{version:?}");
        }
    }

    #[test]
    fn only_end_of_life_and_untested_versions_cause_a_warning() {
        for version in ["1.35.0", "1.36.3", LATEST] {
            assert_eq!((warning(version), is_untested(version)), (None, false), "{version}");
        }
        assert!(warning("1.34.11").unwrap().contains("1.35") && !is_untested("1.34.11"));
        assert!(warning("1.38.0-rc.0").unwrap().contains("1.37") && is_untested("1.38.0-rc.0"));
        assert_eq!(minor(LATEST), Some(NEWEST_TESTED_MINOR));
    }
}
