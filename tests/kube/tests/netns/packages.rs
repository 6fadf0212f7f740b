//! The packages, installed on a clean systemd machine that cannot see the checkout.

use anyhow::{Context, Result, ensure};
use e2d_testkit::{Parts, blocks, run_command, wait_for};
use e2d_tests_kube::Machine;
use std::time::Duration;

const GUIDE: &str = include_str!("../../../../docs/e2d/install.md");
const TIMEOUT: Duration = Duration::from_mins(1);

/// Starts a machine that has etcd, and the output of `cargo xtask package` in `/root`.
fn machine(test: &str) -> Result<Machine> {
    let packages = Parts::e2d()?.with_file_name("packages");
    let sums = fs_err::read_to_string(packages.join("SHA256SUMS"))
        .context("build the packages: cargo xtask package --binaries target/debug")?;
    let machine = Machine::start_clean(test)?;
    for name in sums.lines().filter_map(|line| line.rsplit(' ').next()).chain(["SHA256SUMS"]) {
        fs_err::copy(packages.join(name), machine.file("/root").join(name))?;
    }
    Ok(machine)
}

fn shell(machine: &Machine, script: &str) -> Result<String> {
    let mut shell = machine.command("timeout");
    shell.env_clear().env("PATH", "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
    let output = run_command(shell.args(["180", "sh", "-euxc", &format!("cd /root\n{script}")]))?;
    Ok(output.trim().to_owned())
}

/// Runs the block of the installation guide that contains `text`.
fn follow_guide(machine: &Machine, text: &str) -> Result<String> {
    let block = blocks(GUIDE).into_iter().find(|block| block.contains(text));
    shell(machine, block.with_context(|| format!("docs/e2d/install.md has no block with {text:?}"))?)
}

/// Returns the PIDs of e2d and etcd.
fn processes(machine: &Machine) -> Result<String> {
    shell(machine, "systemctl show --property=MainPID --value e2d; busybox pidof etcd")
}

#[test]
fn debian_package_serves_backs_up_restores_and_upgrades() -> Result<()> {
    let machine = machine("deb")?;
    let run = |script: &str| shell(&machine, script);
    follow_guide(&machine, "./e2d_")?;
    let state = run("systemctl show --property=ActiveState,UnitFileState --value e2d")?;
    ensure!(state == "inactive\ndisabled", "{state}");
    run("ls /usr/share/man/man1/e2d-run.1.gz /usr/share/bash-completion/completions/e2d")?;

    follow_guide(&machine, "systemctl enable --now e2d")?;
    run("etcdctl put k/1 snapshot; e2d snapshot save --data-dir /var/lib/etcd/data; etcdctl put k/2 delta")?;
    run("systemctl stop e2d; rm -r /var/lib/etcd/data; systemctl start e2d")?;
    let values = || run("etcdctl get --prefix k/ --print-value-only");
    ensure!(values()? == "snapshot\ndelta");

    let before = processes(&machine)?;
    run("dpkg --install e2d_*.deb")?;
    wait_for(TIMEOUT, "e2d to run the new binary", || {
        run("test /proc/$(systemctl show --property=MainPID --value e2d)/exe -ef /usr/bin/e2d
             e2d snapshot save --data-dir /var/lib/etcd/data")
    })?;
    ensure!(processes(&machine)? == before, "the upgrade restarted e2d or etcd");

    run("dpkg --purge e2d; test ! -e /usr/bin/e2d; test -s /var/lib/etcd/data/member/snap/db")?;
    run("! busybox pidof e2d etcd")?;
    run("dpkg --install e2d_*.deb; systemctl start e2d")?;
    ensure!(values()? == "snapshot\ndelta");
    machine.passed()
}

#[test]
fn control_plane_package_installs_and_uninstalls() -> Result<()> {
    let machine = machine("deb-control-plane")?;
    follow_guide(&machine, "./control-plane_")?;
    shell(&machine, "control-plane --version; id kube-apiserver; ls /usr/share/man/man1/control-plane-boot.1.gz")?;
    for unit in ["kube-apiserver", "aws-iam-authenticator"] {
        let protection = shell(&machine, &format!("systemctl show --property=ProtectSystem --value {unit}"))?;
        ensure!(protection == "strict", "{unit} lacks its hardening drop-in");
    }
    shell(&machine, "systemctl enable control-plane-boot; dpkg --purge control-plane")?;
    shell(&machine, "test ! -L /etc/systemd/system/multi-user.target.wants/control-plane-boot.service")?;
    machine.passed()
}

#[test]
fn tarball_installs_a_working_service() -> Result<()> {
    let machine = machine("tarball")?;
    follow_guide(&machine, "--file e2d-")?;
    follow_guide(&machine, "systemctl enable --now e2d")?;
    ensure!(shell(&machine, "etcdctl put hello world")? == "OK");
    machine.passed()
}

/// Writes a worker's installer, with a mirror of archives that are laid out like the upstream releases.
const MIRROR: &str = r#"tar --extract --file e2d-*.tar.gz --strip-components 1
    tar --extract --file control-plane-*.tar.gz --strip-components 1
    mkdir mirror
    tar --create --file mirror/containerd -C /usr bin/containerd bin/containerd-shim-runc-v2 bin/ctr
    tar --create --gzip --file mirror/cni-plugins -C /opt/cni/bin ./loopback
    cp /usr/bin/runc mirror
    for name in kubelet aws-iam-authenticator ecr-credential-provider; do cp /bin/true mirror/$name; done
    systemctl stop containerd
    rm -r /opt/cni/bin /usr/bin/containerd /usr/lib/systemd/system/containerd.service
    downloads=$(cd mirror; sha256sum * | sed 's|\(.*\)  \(.*\)|\2: {sha256: "\1", url: "file:///root/mirror/\2"},|' | tr '\n' ' ')
    echo "clusters: [{name: prod, service_cidr: 10.96.0.0/16, downloads: {$downloads}}]" >clusters.yaml
    bin/control-plane installer worker --worker"#;

#[test]
fn install_script_verifies_checksums_resumes_and_is_idempotent() -> Result<()> {
    let machine = machine("installer")?;
    let run = |script: &str| shell(&machine, script);
    run(MIRROR)?;
    let log = run("echo >>mirror/kubelet; ! worker/install.sh 2>&1")?;
    ensure!(log.contains("ChecksumMismatch: file:///root/mirror/kubelet"), "{log}");
    run("test ! -e /usr/bin/kubelet; cp /bin/true mirror/kubelet")?;

    let log = run("worker/install.sh")?;
    ensure!(log.contains("package is already installed") && log.contains("installing kubelet"), "{log}");
    run("kubelet; test -x /opt/cni/bin/loopback; systemctl start containerd; ctr version")?;
    run("test ! -e /etc/kubernetes; test ! -e /usr/bin/etcd; ! systemctl is-enabled e2d kubelet control-plane-boot")?;

    let log = run("rm -r mirror worker/package.tar; worker/install.sh")?;
    ensure!(!log.contains("installing"), "{log}");
    machine.passed()
}

/// Builds a signed APT repository, laid out like Datadog's, with a package that only enables a unit.
const DATADOG_REPOSITORY: &str = r#"mkdir -p package/DEBIAN package/usr/lib/systemd/system repository/dists/stable/7/binary-amd64
    printf 'Package: datadog-agent\nVersion: 1:7.0.0-1\nArchitecture: all\nMaintainer: none\nDescription: stand-in\n' >package/DEBIAN/control
    printf '#!/bin/sh\nsystemctl enable datadog-agent\n' >package/DEBIAN/postinst
    printf '[Service]\nExecStart=true\n[Install]\nWantedBy=multi-user.target\n' >package/usr/lib/systemd/system/datadog-agent.service
    chmod 755 package/DEBIAN package/DEBIAN/postinst
    dpkg-deb --root-owner-group --build package repository/agent.deb
    export GNUPGHOME=$PWD/gnupg
    mkdir -m 700 gnupg
    trap 'gpgconf --kill gpg-agent' EXIT
    for name in right wrong; do
        gpg --batch --passphrase '' --quick-generate-key $name ed25519 sign never
        gpg --armor --export $name >repository/$name.asc
    done
    cd repository
    sum() { sha256sum <$1 | cut -c1-64; }
    index=dists/stable/7/binary-amd64/Packages
    { dpkg-deb --field agent.deb; printf 'Filename: agent.deb\nSize: %s\nSHA256: %s\n' $(wc -c <agent.deb) $(sum agent.deb); } >$index
    printf 'Suite: stable\nDate: %s\nComponents: 7\nArchitectures: amd64\nSHA256:\n %s %s %s\n' "$(date -Ru)" $(sum $index) $(wc -c <$index) ${index#dists/stable/} |
        gpg --local-user right --clearsign >dists/stable/InRelease
    tar --create --file "$ARCHIVE" ."#;

#[test]
fn install_script_adds_a_signed_datadog_agent_and_survives_a_bad_signature() -> Result<()> {
    let machine = machine("datadog")?;
    let directory = tempfile::tempdir()?;
    let mut build = std::process::Command::new("sh");
    build.args(["-euc", DATADOG_REPOSITORY]).current_dir(&directory).env("ARCHIVE", machine.file("/root/datadog.tar"));
    run_command(&mut build)?;
    let run = |script: &str| shell(&machine, script);
    run("mkdir /srv/datadog; tar --extract --file datadog.tar -C /srv/datadog")?;
    run(&MIRROR.replace("name: prod,", "name: prod, addons: {enabled: {datadog: true}},"))?;
    let install = |key: &str| {
        let source = format!("DATADOG_REPOSITORY=file:///srv/datadog DATADOG_KEY_URL=file:///srv/datadog/{key}.asc");
        run(&format!("DATADOG_VERSION=7.0.0 {source} worker/install.sh 2>&1"))
    };
    let log = install("wrong")?;
    ensure!(log.contains("DownloadFailed") && log.contains("continuing without the Datadog agent"), "{log}");
    run("test ! -e /usr/lib/systemd/system/datadog-agent.service")?;

    let log = install("right")?;
    assert_eq!(run("systemctl is-enabled datadog-agent || true")?, "disabled", "{log}");
    let log = install("absent")?;
    ensure!(!log.contains("DownloadFailed"), "{log}");
    machine.passed()
}
