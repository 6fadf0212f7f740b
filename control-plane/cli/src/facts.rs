//! Reads the facts file of `template` and `addons`.

use super::cluster_file::warn;
use camino::Utf8Path;
use control_plane_runtime::cluster::AddonFacts;
use control_plane_runtime::support::input::{self, json};
use control_plane_stack::Image;
use control_plane_stack::components::{Architecture, Download};
use e2d_terminal::spelling::nearest;
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// The part of the file that `template` reads.
#[derive(Deserialize)]
struct StackFields {
    account_id: String,
    stack: control_plane_stack::Facts,
}

/// `stack.amd64` or `stack.arm64`, for the node groups whose architecture is not the controllers'.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct OtherFacts {
    pub(super) image: Option<Image>,
    pub(super) package: Option<Download>,
}

pub(super) fn for_addons(path: &Utf8Path) -> Result<AddonFacts, String> {
    read(path).and_then(addon_facts).map_err(|problem| describe(path, &problem))
}

pub(super) fn for_stack(
    path: &Utf8Path,
    controllers: Architecture,
) -> Result<(control_plane_stack::Facts, OtherFacts), String> {
    let fields = read(path).map_err(|problem| describe(path, &problem))?;
    warn(path, architecture_warning(&fields, controllers).as_slice());
    stack_facts(fields, controllers).map_err(|problem| describe(path, &problem))
}

/// A file that names no architecture was probably written for amd64.
fn architecture_warning(fields: &Map<String, Value>, controllers: Architecture) -> Option<String> {
    let is_stated = fields.get("stack")?.get("image")?.get("architecture").is_some();
    if is_stated || controllers == Architecture::Amd64 {
        return None;
    }

    Some(format!(
        "`instance_type` is {controllers}: check that stack.image and stack.package are too, then set \
         stack.image.architecture"
    ))
}

fn stack_facts(
    mut fields: Map<String, Value>,
    controllers: Architecture,
) -> Result<(control_plane_stack::Facts, OtherFacts), String> {
    let mut other = OtherFacts::default();
    if let Some(Value::Object(stack)) = fields.get_mut("stack") {
        if stack.contains_key(&controllers.to_string()) {
            return Err(format!(
                "stack.{controllers}: `instance_type` is {controllers}, so its facts belong in stack.image and stack.package"
            ));
        }
        set_architecture(stack, controllers)
            .map_err(|found| format!("stack.image.architecture is {found}, but `instance_type` is {controllers}"))?;

        let key = controllers.other().to_string();
        if let Some(section) = stack.remove(&key) {
            let in_section = |problem: String| format!("stack.{key}: {problem}");
            let mut section: Map<String, Value> = json::convert(section).map_err(in_section)?;
            set_architecture(&mut section, controllers.other())
                .map_err(|found| format!("stack.{key}.image.architecture is {found}, and must be {key}"))?;
            other = json::convert(section.into()).map_err(in_section)?;
        }
    }

    let StackFields { account_id, stack } = json::convert(fields.into())?;
    Ok((control_plane_stack::Facts { account_id, ..stack }, other))
}

/// Fills in the architecture of a section's image if it has none. Fails with the image's own if that is the opposite one.
fn set_architecture(section: &mut Map<String, Value>, expected: Architecture) -> Result<(), Architecture> {
    let Some(Value::Object(image)) = section.get_mut("image") else { return Ok(()) };
    let found = image.entry("architecture").or_insert_with(|| json!(expected));
    if *found == json!(expected.other()) { Err(expected.other()) } else { Ok(()) }
}

/// Deserializing through `#[serde(flatten)]` would drop the path of an invalid value from the error.
fn addon_facts(mut fields: Map<String, Value>) -> Result<AddonFacts, String> {
    let mut take_flag = |name: &str| {
        fields.remove(name).map_or(Ok(false), json::convert).map_err(|problem| format!("{name}: {problem}"))
    };
    let (public_pod_subnets, web_identity) = (take_flag("public_pod_subnets")?, take_flag("web_identity")?);

    let hostname = fields.remove("load_balancer_hostname").unwrap_or_default();
    let load_balancer_hostname =
        json::convert(hostname).map_err(|problem| format!("load_balancer_hostname: {problem}"))?;

    let balancers = fields.remove("load_balancer_services").unwrap_or_default();
    let load_balancer_services =
        json::convert(balancers).map_err(|problem| format!("load_balancer_services: {problem}"))?;

    Ok(AddonFacts {
        resources: json::convert(fields.into())?,
        public_pod_subnets,
        web_identity,
        load_balancer_hostname,
        load_balancer_services,
    })
}

fn describe(path: &Utf8Path, problem: &str) -> String {
    format!("cannot read facts file {path}: {problem}")
}

/// Refuses a misspelled top-level key, and drops any other unknown one, such as `_comment`, with a warning.
fn read(path: &Utf8Path) -> Result<Map<String, Value>, String> {
    let Value::Object(mut fields) = json::parse(&input::load(path).map_err(|error| error.to_string())?)? else {
        return Err("expected a JSON object".into());
    };
    let defaults = json!(AddonFacts::default());
    let names = defaults.as_object().into_iter().flat_map(Map::keys);
    let known: Vec<&str> = names.map(String::as_str).chain(["stack"]).collect();
    for key in fields.keys().filter(|key| !known.contains(&key.as_str())) {
        if nearest(key, known.iter().copied()).is_some() {
            return Err(input::unknown("field", key, &known));
        }
        warn(path, &[format!("unknown field `{key}` is ignored")]);
    }
    fields.retain(|key, _| known.contains(&key.as_str()));
    Ok(fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arm64_controllers_warn_about_an_image_without_an_architecture() {
        let warns = |image: Value, controllers| {
            let fields = Map::from_iter([("stack".to_owned(), json!({"image": image}))]);
            architecture_warning(&fields, controllers).is_some()
        };

        assert!(warns(json!({}), Architecture::Arm64));
        assert!(!warns(json!({}), Architecture::Amd64));
        assert!(!warns(json!({"architecture": "arm64"}), Architecture::Arm64));
    }
}
