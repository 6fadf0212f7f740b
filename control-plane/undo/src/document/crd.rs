//! The API server stores CRDs as `v1beta1`, which is more compact, but serves and accepts only `v1`.

use super::{remove, set};
use serde_json::{Value, json};

/// The fields that `v1beta1` moves to the spec if all versions agree on them, and their names in a version.
const SHARED_FIELDS: [(&str, &str); 4] = [
    ("additionalPrinterColumns", "additionalPrinterColumns"),
    ("selectableFields", "selectableFields"),
    ("subresources", "subresources"),
    ("validation", "schema"),
];

/// Leaves other kinds unchanged.
pub(super) fn convert_to_v1(document: &mut Value) {
    if document["apiVersion"] != "apiextensions.k8s.io/v1beta1" {
        return;
    }
    document["apiVersion"] = "apiextensions.k8s.io/v1".into();

    let spec = &mut document["spec"];
    remove(spec, "version");
    if spec.get("preserveUnknownFields") == Some(&Value::Bool(false)) {
        remove(spec, "preserveUnknownFields");
    }

    for (in_spec, in_version) in SHARED_FIELDS {
        let Some(shared) = remove(spec, in_spec) else { continue };
        for version in items_mut(spec, "versions") {
            set(version, in_version, Some(shared.clone()));
        }
    }

    for version in items_mut(spec, "versions") {
        for column in items_mut(version, "additionalPrinterColumns") {
            let path = remove(column, "JSONPath");
            set(column, "jsonPath", path);
        }
    }

    if let Some(conversion) = spec.get_mut("conversion")
        && let Some(client) = remove(conversion, "webhookClientConfig")
    {
        let versions = remove(conversion, "conversionReviewVersions");
        conversion["webhook"] = json!({"clientConfig": client, "conversionReviewVersions": versions});
    }
}

fn items_mut<'a>(object: &'a mut Value, field: &str) -> &'a mut [Value] {
    object.get_mut(field).and_then(Value::as_array_mut).map_or_default(Vec::as_mut_slice)
}
