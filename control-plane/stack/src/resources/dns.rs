//! The round-robin API record, one record per controller, and a private hosted zone if none is given.

use super::builder::Builder;
use super::interfaces::Interface;
use serde_json::{Value, json};

pub(super) fn add(stack: &mut Builder<'_>, interfaces: &[Interface<'_>]) {
    let (endpoint, existing) = (&stack.config.endpoint, stack.facts.hosted_zone_id.as_ref());
    let zone = existing.map_or_else(|| add_private_zone(stack), |id| json!(id));
    let mut record = |id: &str, name: String, addresses: Vec<Value>| {
        let properties =
            json!({"HostedZoneId": zone, "Name": name, "Type": "A", "TTL": "60", "ResourceRecords": addresses});
        stack.template.add(id, "AWS::Route53::RecordSet", properties);
    };
    record("ApiRecord", format!("{endpoint}."), interfaces.iter().map(Interface::address).collect());
    for interface in interfaces {
        let name = format!("{}.{endpoint}.", interface.subnet.zone);
        record(&format!("Record{}", interface.suffix), name, vec![interface.address()]);
    }
    stack.template.output("HostedZoneId", zone);
    stack.template.output("OwnsHostedZone", existing.is_none().to_string());
}

/// Adds a private hosted zone. It has the endpoint's name, so it hides no other name from the VPC.
fn add_private_zone(stack: &mut Builder<'_>) -> Value {
    let properties = json!({
        "Name": stack.config.endpoint,
        "VPCs": [{"VPCId": stack.facts.vpc_id, "VPCRegion": stack.names.region}],
        "HostedZoneTags": stack.tags("dns"),
    });
    stack.template.add("HostedZone", "AWS::Route53::HostedZone", properties).reference()
}
