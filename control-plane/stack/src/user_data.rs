//! The controllers' user data: a Bash script that writes their configuration and starts the installation.
//!
//! Anyone who can describe the launch template can read it, so it holds no secrets.

#[cfg(test)]
mod tests;

use crate::components::{Component, Download, INSTALL_SCRIPT, manifest};
use serde_json::{Value, json};

/// EC2's limit, before Base64 encoding.
const MAX_BYTES: usize = 16 * 1024;
/// Space reserved for a value that CloudFormation resolves. The longest is a KMS key ARN.
const INTRINSIC_BYTES: usize = 100;
const PRELUDE: &str = include_str!("user_data/first-boot.sh");
/// Prompt colors and their ANSI codes.
const COLORS: [(&str, u8); 9] = [
    ("black", 30),
    ("red", 31),
    ("green", 32),
    ("yellow", 33),
    ("blue", 34),
    ("magenta", 35),
    ("purple", 35),
    ("cyan", 36),
    ("white", 37),
];

/// The settings that come from the cluster file.
#[derive(Clone, Debug, Default)]
pub struct Host {
    /// The part of the cluster file that `control-plane boot` reads.
    pub cluster_file: String,
    /// The binaries to install.
    pub components: Vec<Component>,
    /// Accounts with SSH access and passwordless sudo.
    pub ssh_users: Vec<SshUser>,
    /// The shell prompt's color.
    pub prompt_color: String,
}

/// A login account.
#[derive(Clone, Debug)]
pub struct SshUser {
    /// The login name.
    pub name: String,
    /// Supplementary groups, created if missing.
    pub groups: Vec<String>,
    /// Lines of `authorized_keys`.
    pub ssh_authorized_keys: Vec<String>,
}

/// The AWS resources that a controller uses. Each [`Value`] is a string or a CloudFormation intrinsic function.
#[derive(Clone, Debug)]
pub struct Resources {
    pub region: String,
    /// The package with `e2d` and `control-plane`.
    pub package: Download,
    /// The Parameter Store path of the cluster's secrets.
    pub secrets_path: String,
    /// The backup store.
    pub backups_url: String,
    /// The KMS key that encrypts backups.
    pub kms_key_arn: Value,
    /// All controllers.
    pub controllers: Vec<Peer>,
}

/// The resources of one controller.
#[derive(Clone, Debug)]
pub struct Peer {
    /// Its ENI's private address.
    pub address: Value,
    /// Its ENI's ID.
    pub interface: Value,
    /// Its Auto Scaling group's name.
    pub group: String,
    /// The route tables that send Service traffic to it while it is healthy.
    pub route_tables: Vec<String>,
}

/// The settings cannot be expressed as user data.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The prompt color is unknown.
    #[error("`prompt_color` is {0:?}; use one of: {all}", all = COLORS.map(|(name, _)| name).join(", "))]
    Color(String),
    /// A user or group name is invalid.
    #[error(
        "`ssh_users` has the invalid user or group name {0:?}; use up to 32 letters, digits, `_`, `.` and `-`, \
         starting with a letter or `_`"
    )]
    AccountName(String),
    /// A user has a private key where a public one belongs.
    #[error("`ssh_authorized_keys` of user {0} contains a private key; list the public key instead")]
    PrivateKey(String),
    /// EC2 would reject the script.
    #[error(
        "the user data has {0} bytes, but EC2 allows {MAX_BYTES}; list fewer keys in `ssh_users`, or use Ed25519 keys"
    )]
    TooLarge(usize),
}

/// Returns the `UserData` property of the controllers' launch templates.
pub fn render(host: &Host, resources: &Resources) -> Result<Value, Error> {
    let head = [
        format!("#!/bin/bash\n{}", compact(PRELUDE)),
        write("/etc/kubernetes/clusters.yaml", &host.cluster_file),
        write("/etc/profile.d/control-plane-prompt.sh", &prompt(&host.prompt_color)?),
        write("/var/lib/control-plane/components", &manifest(&resources.package, &host.components)),
        format!("cat >/var/lib/control-plane/install.sh <<'END'\n{}END\n", compact(INSTALL_SCRIPT)),
        "write /etc/kubernetes/boot.env $'".into(),
    ];
    let mut script = Script::default();
    script.code(&head.concat());
    boot_environment(&mut script, resources);
    script.code("'\nsystemctl enable --now --no-block control-plane-install\n");
    // Last, so that a problem with an account cannot stop the controller from booting.
    for user in &host.ssh_users {
        script.code(&add_user(user)?);
    }
    let size = script.0.iter().map(|part| part.as_str().map_or(INTRINSIC_BYTES, str::len)).sum();
    if size > MAX_BYTES {
        return Err(Error::TooLarge(size));
    }
    Ok(json!({"Fn::Base64": {"Fn::Join": ["", script.0]}}))
}

/// The parts of an `Fn::Join`.
#[derive(Default)]
struct Script(Vec<Value>);

impl Script {
    fn code(&mut self, code: &str) -> &mut Self {
        match self.0.last_mut() {
            Some(Value::String(last)) => last.push_str(code),
            _ => self.0.push(code.into()),
        }
        self
    }

    /// Continues an open `$'...'` string.
    fn text(&mut self, text: &str) -> &mut Self {
        self.code(&escape(text))
    }

    fn value(&mut self, value: &Value) -> &mut Self {
        if let Some(text) = value.as_str() {
            return self.text(text);
        }
        self.0.push(value.clone());
        self
    }
}

fn boot_environment(script: &mut Script, resources: &Resources) {
    let Resources { region, secrets_path, backups_url, kms_key_arn, controllers, .. } = resources;
    script.text(&format!("AWS_REGION={region}\nARGUMENTS=--secrets=ssm:{secrets_path} --backups={backups_url}"));
    script.text(" --backup-kms-key=").value(kms_key_arn);
    let has_routes = controllers.iter().any(|peer| !peer.route_tables.is_empty());
    for peer in controllers {
        script.text(" --controllers=").value(&peer.address).text(" --auto-scaling-groups=").text(&peer.group);
        if has_routes {
            script.text(" --route-target=").value(&peer.address).text(",").value(&peer.interface);
            for table in &peer.route_tables {
                script.text(",").text(table);
            }
        }
    }
    script.text("\n");
}

/// Sets `PROMPT_COMMAND`, because Debian's `~/.bashrc` runs later and overwrites `PS1`.
fn prompt(color: &str) -> Result<String, Error> {
    let known = COLORS.iter().find(|(name, _)| name.eq_ignore_ascii_case(color));
    let (_, code) = known.ok_or_else(|| Error::Color(color.into()))?;
    Ok(format!(r#"PROMPT_COMMAND="PS1='\[\e[1;{code}m\]\u@\h\[\e[0m\]:\w\\$ '""#) + "\n")
}

fn add_user(SshUser { name, groups, ssh_authorized_keys }: &SshUser) -> Result<String, Error> {
    if let Some(invalid) = std::iter::once(name).chain(groups).find(|name| !is_account_name(name)) {
        return Err(Error::AccountName(invalid.clone()));
    }
    let keys = ssh_authorized_keys.join("\n");
    if keys.contains("PRIVATE KEY-----") {
        return Err(Error::PrivateKey(name.clone()));
    }
    Ok(format!("add_user {name} $'{}' {}\n", escape(&keys), groups.join(" ")))
}

fn is_account_name(name: &str) -> bool {
    name.len() <= 32
        && name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c))
}

fn write(path: &str, text: &str) -> String {
    format!("write {path} $'{}'\n", escape(text))
}

/// Escapes text for Bash's `$'...'`. The result is ASCII, and has no `{{resolve:` for CloudFormation to expand.
fn escape(text: &str) -> String {
    text.as_bytes().escape_ascii().to_string().replace("\\\"", "\"").replace("{{", r"{\x7b").replace('$', r"\x24")
}

/// Drops comments and indentation, to leave space for SSH keys.
fn compact(script: &str) -> String {
    let lines = script.lines().map(str::trim_start).filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines.flat_map(|line| [line, "\n"]).collect()
}
