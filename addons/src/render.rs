//! Turns a cluster's configuration into objects and Helm releases. Pure and deterministic.

use crate::certificate::Certificates;
use crate::error::Result;
use crate::object::ADDON_LABEL;
use crate::values::Values;
use crate::{Addon, Chart, Error, Id, Input, Object, Spec, catalog, chart, patch, syntax, template};
use serde_json::Value;
use std::collections::BTreeSet;

/// The desired state of a cluster.
#[derive(Clone, Debug, Default)]
pub struct Rendered {
    /// Objects in creation order.
    pub objects: Vec<Object>,
    /// Charts in installation order.
    pub charts: Vec<Chart>,
}

impl Rendered {
    /// The objects as a YAML stream, including any Secret data.
    pub fn to_yaml(&self) -> Result<String> {
        let documents = self.objects.iter().map(|object| match serde_saphyr::to_string(&object.body) {
            Ok(yaml) => Ok(format!("---\n{yaml}")),
            Err(error) => Err(Error::invalid(error).at(&object.addon, &object.id)),
        });
        documents.collect()
    }

    /// The add-on and identity of every object and release.
    pub(crate) fn ids(&self) -> impl Iterator<Item = (&str, Id)> {
        let objects = self.objects.iter().map(|object| (object.addon.as_str(), object.id.clone()));
        objects.chain(self.charts.iter().map(|chart| (chart::ADDON, chart.id())))
    }
}

impl Spec {
    /// Renders all enabled add-ons offline.
    pub fn render(&self) -> Result<Rendered> {
        render_with(self, &Certificates::new())
    }
}

/// Like [`Spec::render`], with the default features.
pub fn render(input: &Input) -> Result<Rendered> {
    Spec::from(input.clone()).render()
}

/// Renders the enabled add-ons, with the operator's patches, into objects in apply order and Helm charts.
///
/// `certificates` has the TLS certificates by add-on name. Fails if the facts are those of another cluster, or if an
/// object or chart is invalid or defined twice.
pub(crate) fn render_with(Spec { input, features }: &Spec, certificates: &Certificates) -> Result<Rendered> {
    if let Some(other) = input.facts.cluster.as_ref().filter(|name| **name != input.cluster) {
        return Err(Error::invalid(format!("the facts describe cluster {other:?}, not {:?}", input.cluster)));
    }

    let addons = catalog(&input.settings)?;
    let values = Values { input, features, addons: &addons, certificate: None };
    let mut objects = Vec::new();
    for addon in addons.iter().filter(|addon| addon.enabled) {
        let values = Values { certificate: certificates.get(addon.name), ..values };
        objects.extend(expand(addon, &values).map_err(|error| error.context(format!("add-on {}", addon.name)))?);
    }

    for change in &input.settings.patches {
        patch::apply(&mut objects, change)?;
    }
    for object in &mut objects {
        object.body["metadata"]["labels"][ADDON_LABEL] = object.addon.clone().into();
    }
    objects.sort_by_key(Object::phase);

    let charts = if values.is_enabled(chart::ADDON) { input.charts.clone() } else { Vec::new() };
    for chart in &charts {
        chart.validate().map_err(|error| error.at(chart::ADDON, &chart.id()))?;
    }

    let rendered = Rendered { objects, charts };
    let mut seen = BTreeSet::new();
    for (addon, id) in rendered.ids() {
        validate(&id).map_err(|error| error.at(addon, &id))?;
        if let Some(id) = seen.replace(id) {
            return Err(Error::invalid("defined more than once").at(addon, &id));
        }
    }

    Ok(rendered)
}

fn expand(addon: &Addon, values: &Values<'_>) -> Result<Vec<Object>> {
    let documents: Vec<Value> = serde_saphyr::from_multiple(addon.manifest).map_err(Error::invalid)?;
    let mut objects = Vec::new();
    for document in &documents {
        let bodies =
            template::expand_document(document, &|name| values.get(name)).map_err(|error| match Id::of(document) {
                id if id.to_string().contains("${") => error.context(id.kind),
                id => error.context(id),
            })?;
        objects.extend(bodies.into_iter().map(|body| Object::new(addon.name, body)));
    }
    Ok(objects)
}

/// Validates an object's name and namespace, which become URL paths and helm arguments.
fn validate(id: &Id) -> Result<&str> {
    if let Some(namespace) = &id.namespace {
        syntax::label("namespace", namespace)?;
    }
    match (id.group.as_str(), id.kind.as_str()) {
        ("", "Namespace") => syntax::label("name", &id.name),
        ("rbac.authorization.k8s.io", _) => {
            syntax::require(syntax::is_word(&id.name, ":._-"), "name", &id.name, "a valid RBAC name")
        }
        _ => syntax::domain("name", &id.name),
    }
}
