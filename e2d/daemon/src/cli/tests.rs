//! Tests that the released arguments mean what the same command line means to the binary.

use super::*;
use std::fmt::Debug;

fn words(line: &str) -> Vec<OsString> {
    format!("e2d {line}").split_whitespace().map(OsString::from).collect()
}

/// Parses a command line as a released caller does, and describes the arguments that its command would run with.
fn converted(line: &str) -> String {
    fn describe(args: Result<impl Debug, Failure>) -> String {
        format!("{:?}", args.unwrap())
    }

    match parse(words(line)).unwrap().command {
        Command::Status(args) => describe(args.to_current()),
        Command::Doctor(args) => describe(args.to_current()),
        Command::Members(args) => describe(args.to_current()),
        Command::Plan(args) => describe(args.to_current()),
        Command::Why(args) => describe(args.to_current()),
        Command::Hold(args) => describe(args.to_current()),
        Command::Release(args) => describe(args.to_current()),
        Command::Env(args) => describe(args.to_current()),
        Command::Snapshot(args) => describe(args.to_current()),
        Command::Restore(args) => describe(args.to_current()),
        Command::Pause(args) => describe(args.to_current()),
        Command::Resume(args) => describe(args.to_current()),
        Command::Recover(args) => describe(args.to_current()),
        Command::StepDown(args) => describe(args.to_current()),
        Command::TakeOver(args) => describe(args.to_current()),
        Command::Defrag(args) => describe(args.to_current()),
        Command::Pki(args) => describe(args.to_current()),
        Command::Completions(args) => describe(args.to_current()),
        Command::Version(args) => describe(args.to_current()),
        Command::Generate(args) => describe(args.to_current()),
        other => panic!("{other:?} is re-exported"),
    }
}

/// Each command, with its defaults and with every released flag.
const LINES: &str = "
    status
    status --watch --output json --data-dir d --config c --socket s
    status --check
    doctor --output json --host 10.0.0.1
    members
    members --watch --output json
    members list --watch
    members remove 00000000000000a1 --yes
    plan --output json
    why
    why 00000000000000a1 --last 3 --cluster --output json
    why --local
    hold --reason repair --for 2h
    release --socket s
    env --output json
    snapshot save
    snapshot save file.db --output json
    snapshot list --snapshot-url s3://bucket/
    snapshot show 4f2a91
    snapshot verify 4f2a91 --drill
    snapshot export 4f2a91 --to file.db
    snapshot import file.db --old-ca-key ca.key
    snapshot prune --dry-run
    snapshot prune --yes
    snapshot rewrap
    snapshot copy --to s3://replica/
    restore 4f2a91 --into d --dry-run --allow-auth-rollback --output json
    restore --revision 5 --cluster --lost 00000000000000a1 --lost 00000000000000a2 --timeout 1m --yes
    restore --at 2026-11-22T03:00:00Z --into d
    pause --yes --force --no-wait --timeout 1m --output json
    resume --no-wait
    recover --lost 00000000000000a1 --yes
    recover --quarantine
    step-down --socket s
    take-over --socket s
    defrag 00000000000000a1
    pki init --ca-cert a --ca-key b --key-type ecdsa
    pki gencerts --hosts 10.0.0.1 --client-role read --ca-cert a --ca-key b --output-dir o --key-type ecdsa
    pki issue name --common-name c --organization o --hosts 10.0.0.1 --client
    pki renew a b
    pki rotate drop --ca-cert a --ca-key b --key-type ecdsa
    pki inspect a --output json
    pki verify a --hosts 10.0.0.1 --output json
    pki backup d --snapshot-key-file k
    pki restore d
    completions zsh
    version --output json
    generate man --dir d";

#[test]
fn released_arguments_convert_to_those_of_the_same_command_line() {
    for line in LINES.lines().skip(1) {
        let current = format!("{:?}", e2d_cli::Cli::try_parse_from(words(line)).unwrap().command);
        let (_variant, args) = current.strip_suffix(')').unwrap().split_once('(').unwrap();

        assert_eq!(converted(line), args, "{line}");
    }
}

#[test]
fn parse_rejects_what_the_released_types_would_drop() {
    let later = [
        "agent --kubeadm",
        "pki kube-secrets etcd --gossip-key",
        "snapshot export --to out.db --with-deltas",
        "snapshot export --to out.db --revision 5",
        "snapshot export --to out.db --at 2026-11-22T03:00:00Z",
        "snapshot prune --delete-epoch 1",
        "restore --into d --branch 2",
        "why --all",
        "defrag etcd-2",
    ];

    for line in later {
        assert!(e2d_cli::Cli::try_parse_from(words(line)).is_ok(), "the binary rejects {line}");
        assert!(parse(words(line)).is_err(), "`Cli` would drop part of {line}");
    }
}

#[test]
fn clap_definition_is_valid() {
    <Cli as clap::CommandFactory>::command().debug_assert();
}
