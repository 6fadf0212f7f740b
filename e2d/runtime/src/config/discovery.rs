//! `--peer-discovery` and `--lifecycle-hooks`.

use super::error::ValueError;
use std::collections::BTreeSet;

/// AWS's limit on tags per instance, and on group names per request.
const MAX_ITEMS: usize = 50;
/// AWS's limit on the length of a tag value. Keys and names are shorter.
const MAX_CHARS: usize = 256;

/// How to find the other nodes in EC2.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Discovery {
    /// The instances of this instance's Auto Scaling group.
    OwnGroup,
    /// The instances of these Auto Scaling groups.
    Groups(Vec<String>),
    /// The instances that have all of these tags.
    Tags(Vec<(String, String)>),
}

/// Which lifecycle hooks e2d completes. Other hooks belong to other software.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Hooks {
    /// The hooks whose name contains `e2d-launch` or `e2d-terminate`.
    #[default]
    Auto,
    None,
    /// The hooks with these names.
    Named(Vec<String>),
}

impl Hooks {
    /// Returns whether e2d completes the hook called `name`.
    #[must_use]
    pub fn includes(&self, name: &str) -> bool {
        match self {
            Self::Auto => ["e2d-launch", "e2d-terminate"].iter().any(|ours| name.contains(ours)),
            Self::None => false,
            Self::Named(names) => names.iter().any(|named| named == name),
        }
    }
}

/// Parses Go e2d's syntax, `METHOD[:ITEM,...]`.
pub fn parse(text: &str) -> Result<Discovery, ValueError> {
    let (method, list) = text.split_once(':').map_or((text, None), |(method, list)| (method, Some(list)));
    let discovery = match (method.trim().to_ascii_lowercase().as_str(), list) {
        ("aws-autoscaling-group", None) => Discovery::OwnGroup,
        ("aws-autoscaling-group", Some(list)) => Discovery::Groups(names(list, "group name")?),
        ("ec2-tags", None) => return Err(ValueError::new("ec2-tags needs at least one KEY=VALUE")),
        ("ec2-tags", Some(list)) => Discovery::Tags(tags(list)?),
        ("do-tags", _) => {
            return Err(unsupported("DigitalOcean discovery was removed", "list the nodes with --bootstrap-addrs"));
        }
        _ => return Err(ValueError::new("unknown discovery method")),
    };
    if cfg!(feature = "ec2") {
        Ok(discovery)
    } else {
        Err(unsupported("this binary was built without the `ec2` feature", "build e2d with its default features"))
    }
}

/// Parses `auto`, `none` or a list of hook names.
pub fn hooks(text: &str) -> Result<Hooks, ValueError> {
    match text {
        "auto" => Ok(Hooks::Auto),
        "none" => Ok(Hooks::None),
        list => names(list, "hook name").map(Hooks::Named),
    }
}

fn unsupported(reason: &str, hint: &str) -> ValueError {
    ValueError { hint: Some(hint.to_owned()), ..ValueError::unsupported(reason) }
}

fn names(list: &str, what: &str) -> Result<Vec<String>, ValueError> {
    items(list)?.map(|name| required(name, what)).collect()
}

fn tags(list: &str) -> Result<Vec<(String, String)>, ValueError> {
    let mut keys = BTreeSet::new();
    let tag = |item: &str| {
        // As in Go e2d, a key alone stands for an empty value.
        let (key, value) = item.split_once('=').unwrap_or((item, ""));
        let key = required(key, "tag key")?;
        if !keys.insert(key.clone()) {
            return Err(ValueError::new(format!("tag {key:?} is given twice")));
        }
        Ok((key, bounded(value, "tag value")?))
    };
    items(list)?.map(tag).collect()
}

fn items(list: &str) -> Result<impl Iterator<Item = &str>, ValueError> {
    if list.split(',').nth(MAX_ITEMS).is_some() {
        return Err(ValueError::new(format!("more than {MAX_ITEMS} items")));
    }
    Ok(list.split(','))
}

fn required(text: &str, what: &str) -> Result<String, ValueError> {
    if text.trim().is_empty() { Err(ValueError::new(format!("a {what} is empty"))) } else { bounded(text, what) }
}

fn bounded(text: &str, what: &str) -> Result<String, ValueError> {
    if text.chars().nth(MAX_CHARS).is_some() {
        return Err(ValueError::new(format!("a {what} is longer than {MAX_CHARS} characters")));
    }
    Ok(text.trim().to_owned())
}

#[cfg(all(test, feature = "ec2"))]
mod tests {
    use super::*;

    #[test]
    fn go_e2d_syntax_is_accepted() {
        assert_eq!(parse("AWS-Autoscaling-Group"), Ok(Discovery::OwnGroup));
        assert_eq!(parse("aws-autoscaling-group:a, b"), Ok(Discovery::Groups(vec!["a".into(), "b".into()])));
        let tags = [("thunder:group", "a:b=c"), ("Name", "my etcd"), ("bare", "")];
        let tags = tags.map(|(key, value)| (key.to_owned(), value.to_owned())).to_vec();
        assert_eq!(parse("ec2-tags:thunder:group=a:b=c, Name=my etcd,bare"), Ok(Discovery::Tags(tags)));
    }

    #[test]
    fn errors_name_the_cause() {
        for (text, reason) in [
            ("ec2-tags:".to_owned(), "a tag key is empty"),
            ("ec2-tags:a=1,a=2".to_owned(), "tag \"a\" is given twice"),
            ("aws-autoscaling-group:a,".to_owned(), "a group name is empty"),
            (format!("aws-autoscaling-group:{}a", "a,".repeat(50)), "more than 50 items"),
            (format!("ec2-tags:a={}", "x".repeat(257)), "a tag value is longer than 256 characters"),
        ] {
            assert_eq!(parse(&text).unwrap_err().reason, reason);
        }
    }

    #[test]
    fn hooks_of_other_software_are_left_alone() {
        let included = |text, name| hooks(text).unwrap().includes(name);
        assert!(included("auto", "prod-e2d-launch") && !included("auto", "e2d-prod-DrainPods"));
        assert!(included("a,b", "b") && !included("a,b", "e2d") && !included("none", "e2d"));
    }
}
