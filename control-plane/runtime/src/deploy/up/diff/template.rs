//! Reads a CloudFormation template, with each reference written as `${ID}` or `${ID.Attribute}`.

use control_plane_stack::is_node_group;
use serde_json::Value;
use std::fmt;

pub(crate) const SECURITY_GROUP_RULE: &str = "AWS::EC2::SecurityGroupIngress";

/// A template whose intrinsic functions have been replaced with strings.
pub(crate) struct Template(pub(super) Value);

pub(crate) struct Resource<'a> {
    pub(crate) id: &'a str,
    pub(crate) kind: &'a str,
    pub(crate) body: &'a Value,
}

/// An ingress rule of a security group.
pub(crate) struct Rule {
    /// The group's logical ID.
    pub(crate) group: String,
    /// `tcp`, `udp`, or `-1` for all traffic.
    pub(crate) protocol: String,
    pub(crate) ports: Option<(i64, i64)>,
    /// A CIDR, a prefix list, or the logical ID of a security group.
    pub(crate) source: String,
    pub(crate) description: String,
}

impl Template {
    pub(crate) fn parse(json: &str) -> serde_json::Result<Self> {
        serde_json::from_str(json).map(|template| Self(resolve(template)))
    }

    pub(crate) fn resources(&self) -> impl Iterator<Item = Resource<'_>> {
        let all = self.0["Resources"].as_object().into_iter().flatten();
        all.map(|(id, body)| Resource { id, kind: body["Type"].as_str().unwrap_or_default(), body })
    }

    pub(crate) fn of_kind<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = Resource<'a>> {
        self.resources().filter(move |resource| resource.kind == kind)
    }

    pub(super) fn resource(&self, id: &str) -> Option<&Value> {
        self.0["Resources"].get(id)
    }

    pub(super) fn outputs(&self) -> impl Iterator<Item = (&String, String)> {
        self.0["Outputs"].as_object().into_iter().flatten().map(|(key, output)| (key, text(&output["Value"])))
    }

    pub(crate) fn output(&self, key: &str) -> Option<&str> {
        self.0["Outputs"][key]["Value"].as_str()
    }

    /// Returns the name of the node group that an Auto Scaling group or a launch template belongs to.
    pub(super) fn node_group(&self, id: &str) -> Option<String> {
        self.outputs().filter(|(key, _)| is_node_group(key)).find_map(|(_, value)| {
            // The output is `NAME GROUP VERSION`.
            let mut words = value.split(' ');
            let (name, group) = (words.next()?, logical_id(words.next()?));
            let launches = self.resource(group)?["Properties"].to_string().contains(&format!("\"${{{id}}}\""));
            (group == id || launches).then(|| name.to_owned())
        })
    }

    /// Returns the rules inside security groups, and those that are resources of their own.
    pub(crate) fn rules(&self) -> Vec<Rule> {
        let mut rules = Vec::new();
        for resource in self.resources() {
            let properties = resource.properties();
            if resource.kind == SECURITY_GROUP_RULE {
                rules.push(Rule::new(logical_id(&text(&properties["GroupId"])), properties));
            }
            rules.extend(items(&properties["SecurityGroupIngress"]).iter().map(|rule| Rule::new(resource.id, rule)));
        }
        rules
    }
}

impl<'a> Resource<'a> {
    pub(crate) fn properties(&self) -> &'a Value {
        &self.body["Properties"]
    }
}

impl Rule {
    fn new(group: &str, rule: &Value) -> Self {
        let keys = ["CidrIp", "CidrIpv6", "SourcePrefixListId", "SourceSecurityGroupId", "SourceSecurityGroupName"];
        let source = keys.iter().find_map(|key| rule[key].as_str()).unwrap_or_default();
        let port = |key: &str| text(&rule[key]).parse().ok();
        Self {
            group: group.into(),
            protocol: text(&rule["IpProtocol"]),
            ports: port("FromPort").zip(port("ToPort")),
            source: logical_id(source).into(),
            description: text(&rule["Description"]),
        }
    }

    /// The protocol and ports, such as `tcp 443`.
    pub(crate) fn traffic(&self) -> String {
        match self.ports {
            _ if self.protocol == "-1" => "all traffic".into(),
            Some((from, to)) if from == to => format!("{} {from}", self.protocol),
            Some((from, to)) => format!("{} {from}-{to}", self.protocol),
            None => self.protocol.clone(),
        }
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} from {} ({})", self.traffic(), self.source, self.description)
    }
}

/// Returns a string without quotes, nothing for a missing value, and anything else as JSON.
pub(crate) fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Returns the items of a list. Any other value counts as a list of one, as it does in IAM policies.
pub(crate) fn items(value: &Value) -> &[Value] {
    match value {
        Value::Null => &[],
        Value::Array(items) => items,
        other => std::slice::from_ref(other),
    }
}

/// Returns the resource that a reference names, and any other text unchanged.
pub(crate) fn logical_id(text: &str) -> &str {
    text.strip_prefix("${").and_then(|rest| rest.split(['.', '}']).next()).unwrap_or(text)
}

fn resolve(value: Value) -> Value {
    let object: serde_json::Map<_, _> = match value {
        Value::Array(items) => return items.into_iter().map(resolve).collect(),
        Value::Object(object) => object.into_iter().map(|(key, value)| (key, resolve(value))).collect(),
        scalar => return scalar,
    };
    let join = |parts: &Value, separator: &str| items(parts).iter().map(text).collect::<Vec<_>>().join(separator);
    match object.iter().next().filter(|_| object.len() == 1).map(|(key, value)| (key.as_str(), value)) {
        Some(("Ref" | "Fn::GetAtt", path)) => format!("${{{}}}", join(path, ".")).into(),
        Some(("Fn::Join", arguments)) => join(&arguments[1], &text(&arguments[0])).into(),
        Some(("Fn::Base64", content)) => content.clone(),
        _ => Value::Object(object),
    }
}
