//! `up` and `down` with no files but those of the control-plane image and the working directory.

use crate::provision::account::{DOWN, UP, statuses};
use anyhow::Result;
use e2d_testkit::{Parts, run_command};
use e2d_tests_stack::{Account, Machines};

/// Follows `manifest.json`, as `docker load` does.
const UNPACK: &str = r#"
    mkdir layout rootfs
    tar --extract --file "$0"/control-plane-*-x86_64.oci.tar --directory layout
    for layer in $(grep -o '"Layers":[^]]*' layout/manifest.json | grep -o 'blobs/[^"]*'); do
        tar --extract --file "layout/$layer" --directory rootfs
    done
    cp clusters.yaml rootfs/work
    cp /etc/hosts /etc/resolv.conf rootfs/etc
    mknod rootfs/dev/null c 1 3"#;

const ENTER: &str = r#"
    mount -t proc proc rootfs/proc
    exec unshare --root=rootfs --wd=/work /usr/bin/env HOME=/home/operator TMPDIR=/tmp PATH=/usr/bin \
        tini -- control-plane "$@""#;

#[test]
fn up_and_down_need_nothing_outside_the_image() -> Result<()> {
    let account = Account::start_new("provision-image", Machines::Idle)?;
    account.init()?;
    run_command(account.command("sh").args(["-euc", UNPACK]).arg(Parts::e2d()?.with_file_name("packages")))?;

    let run_in_image = |arguments: &[&str]| {
        let mut command = account.command("unshare");
        command.args(["--mount", "--pid", "--kill-child", "sh", "-euc", ENTER, "sh"]);
        run_command(command.args(arguments))
    };

    run_in_image(UP)?;
    assert_eq!(statuses(&account)?, ["CREATE_COMPLETE"; 4]);
    run_in_image(DOWN)?;
    account.finish()
}
