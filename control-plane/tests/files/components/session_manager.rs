//! The script that installs the SSM agent, with a repository in a directory and stand-ins for APT and dpkg.

use crate::workspace::Workspace;
use e2d_testkit::repository_path;

/// Creates a signed package, its key, and commands that record what would be installed.
const REPOSITORY: &str = r#"mkdir -p bin repository/1/debian_amd64
    printf '#!/bin/sh\necho amd64\n' >bin/dpkg
    printf '#!/bin/sh\ncat "$HOME/status"\n' >bin/dpkg-query
    printf '#!/bin/sh\nfor last; do :; done; cp "$last" "$HOME/installed"\n' >bin/apt-get
    chmod +x bin/*
    package=repository/1/debian_amd64/amazon-ssm-agent.deb
    echo genuine >$package
    trap 'gpgconf --kill gpg-agent' EXIT
    gpg --batch --passphrase '' --quick-generate-key signer ed25519
    gpg --batch --detach-sign $package
    gpg --armor --export >key.asc"#;

#[test]
fn only_a_package_with_the_pinned_signature_is_installed() {
    let workspace = Workspace::new();
    workspace.check(REPOSITORY, 0);
    let install = |variables: &str, code| {
        let environment = "PATH=$PWD/bin:$PATH SSM_AGENT_REPOSITORY=file://$PWD/repository SSM_AGENT_VERSION=1";
        let script = repository_path("deploy/aws/host/install-ssm-agent");
        workspace.check(&format!("{environment} {variables} '{script}'"), code).stderr
    };
    assert!(install("SSM_AGENT_VERSION=2", 1).contains("error: DownloadFailed"));
    assert!(install("", 1).contains("error: ChecksumMismatch"), "AWS's key must not verify the test package");
    assert!(!workspace.path("installed").exists());

    install("SSM_AGENT_KEY=key.asc", 0);
    assert_eq!(workspace.read("installed"), "genuine\n");

    workspace.write("repository/1/debian_amd64/amazon-ssm-agent.deb", "damaged\n");
    assert!(install("SSM_AGENT_KEY=key.asc", 1).contains("error: ChecksumMismatch"));
    workspace.write("status", "installed");
    install("SSM_AGENT_KEY=key.asc", 0);
    assert_eq!(workspace.read("installed"), "genuine\n");
}

#[test]
fn the_pinned_key_has_the_published_fingerprint() {
    let file = repository_path("deploy/aws/host/ssm-agent.asc");
    let keys = Workspace::new().check(&format!("gpg --show-keys --with-colons '{file}'"), 0).stdout;
    assert!(keys.contains("fpr:::::::::1C5B395CBE5E74E2F1CA21592784DBF388D19D46:"), "{keys}");
}
