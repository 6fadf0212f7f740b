//! The secondary network interfaces and addresses that the VPC CNI creates.
//!
//! moto stores each interface with its tags. The emulator keeps the attachments and the secondary addresses, because
//! moto would pick addresses at random.

use crate::moto::Moto;
use crate::network::{Interface, mac};
use crate::query::{ApiError, Query};
use crate::resource::{items, scalar};
use crate::state::State;
use crate::{Cloud, Element, Instance, lock};
use anyhow::{Result, bail, ensure};
use serde_json::{Value, json};
use std::net::{IpAddr, Ipv4Addr};
use std::ops::Range;
use std::sync::Mutex;

/// The parameter with the number of secondary addresses to assign.
pub(crate) const ADDRESS_COUNT: &str = "SecondaryPrivateIpAddressCount";
/// Offsets into a `/24` Pod subnet.
const PRIMARY_OFFSETS: Range<u32> = 4..32;
const SECONDARY_OFFSETS: Range<u32> = 32..255;

/// A network interface of an instance.
#[derive(Clone, Debug)]
pub(crate) struct Eni {
    pub(crate) interface: Interface,
    /// JSON array of security group IDs.
    pub(crate) groups: Value,
    secondary_addresses: Vec<Ipv4Addr>,
    /// ID of the instance to which it is attached.
    pub(crate) instance: Option<String>,
    pub(crate) device_index: u8,
}

impl Eni {
    /// All addresses, the primary first.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = Ipv4Addr> {
        std::iter::once(self.interface.address).chain(self.secondary_addresses.iter().copied())
    }

    pub(crate) fn attachment_id(&self) -> String {
        self.interface.id.replace("eni-", "eni-attach-")
    }

    /// Adds the addresses and the attachment to an item of a `Describe` response.
    pub(crate) fn describe(&self, mut item: Element) -> Element {
        item.set("networkInterfaceId", &self.interface.id);
        item.set("macAddress", &mac(self.interface.address));
        item.set("privateIpAddress", &self.interface.address.to_string());
        item.set("attachment/attachmentId", &self.attachment_id());
        item.set("attachment/instanceId", self.instance.as_deref().unwrap_or_default());
        item.set("attachment/deviceIndex", &self.device_index.to_string());
        let address = |address: Ipv4Addr| {
            let is_primary = (address == self.interface.address).to_string();
            Element::new("item", &[("privateIpAddress", &address.to_string()), ("primary", &is_primary)])
        };
        item.entry("privateIpAddressesSet").children = self.addresses().map(address).collect();

        let groups = items(&self.groups).iter().map(|id| Element::new("item", &[("groupId", &scalar(id))]));
        item.entry("groupSet").children = groups.collect();
        item
    }
}

impl State {
    /// Returns the interfaces of a stack's instance, the primary first.
    pub(crate) fn enis_of(&self, instance: &Instance) -> Vec<Eni> {
        let primary = instance.primary.clone().zip(instance.launch.as_ref()).map(|(interface, launch)| {
            let fixed = self.resource(&interface.id).map(|resource| &resource.properties["GroupSet"]);
            let (groups, instance) = (fixed.unwrap_or(launch.security_groups()).clone(), Some(instance.id.clone()));
            Eni { interface, groups, secondary_addresses: Vec::new(), instance, device_index: 0 }
        });
        let attached = self.enis.values().filter(|eni| eni.instance.as_ref() == Some(&instance.id));
        primary.into_iter().chain(attached.cloned()).collect()
    }

    /// Returns the newest instance with this address.
    pub(crate) fn caller(&self, address: IpAddr) -> Option<Instance> {
        let eni = self.enis.values().find(|eni| eni.addresses().any(|own| own == address));
        let owner = eni.and_then(|eni| eni.instance.as_ref());
        let is_routed_to = |instance: &Instance| {
            eni.is_none() && address.to_string().starts_with(Cloud::pod_cidr(instance.address).trim_end_matches("0/24"))
        };

        let mut instances = self.instances.iter();
        instances.rfind(|one| one.address == address || owner == Some(&one.id) || is_routed_to(one)).cloned()
    }
}

/// Handles a `CreateNetworkInterface` request that asks for secondary addresses.
pub(crate) fn create(moto: &mut Moto, state: &Mutex<State>, query: &Query) -> Result<Element> {
    let mut params = query.params.clone();
    params.remove(ADDRESS_COUNT);
    let interface = Interface::create(moto, json!(params), PRIMARY_OFFSETS)?;
    let (id, groups) = (interface.id.clone(), json!(query.list("SecurityGroupId")));
    let state = &mut *lock(state);
    let secondary_addresses = free_addresses(state, &interface, query)?;
    state.enis.insert(id.clone(), Eni { interface, groups, secondary_addresses, instance: None, device_index: 0 });
    Ok(Element::new("CreateNetworkInterfaceResponse", &[("networkInterface/networkInterfaceId", &id)]))
}

/// Handles the requests that change an interface's attachment or addresses.
pub(crate) fn change(state: &mut State, query: &Query) -> Result<Element> {
    let is_named = |eni: &&Eni| {
        eni.interface.id == query.get("NetworkInterfaceId") || eni.attachment_id() == query.get("AttachmentId")
    };
    let Some(mut eni) = state.enis.values().find(is_named).cloned() else {
        bail!(error("InvalidNetworkInterfaceID.NotFound", "the test cloud changes only secondary interfaces"));
    };
    let (id, action) = (eni.interface.id.clone(), query.get("Action"));
    let mut response = Element::new(&format!("{action}Response"), &[("networkInterfaceId", &id)]);
    match action {
        "AttachNetworkInterface" => {
            let instance = state.instance(query.get("InstanceId"))?;
            ensure!(instance.zone == eni.interface.zone, error("InvalidParameterCombination", "the zones differ"));
            (eni.instance, eni.device_index) = (Some(instance.id.clone()), query.get("DeviceIndex").parse()?);
            response.set("attachmentId", &eni.attachment_id());
        }
        "AssignPrivateIpAddresses" => {
            let new = free_addresses(state, &eni.interface, query)?;
            let item = |address: &Ipv4Addr| Element::new("item", &[("privateIpAddress", &address.to_string())]);
            response.entry("assignedPrivateIpAddressesSet").children.extend(new.iter().map(item));
            eni.secondary_addresses.extend(new);
        }
        "UnassignPrivateIpAddresses" => {
            eni.secondary_addresses.retain(|address| !query.list("PrivateIpAddress").contains(&&*address.to_string()));
        }
        _ => {
            state.transient_interfaces.retain(|other| *other != id);
            state
                .transient_interfaces
                .extend((query.get("Attachment.DeleteOnTermination") == "true").then(|| id.clone()));
            eni.instance.take_if(|_| action == "DetachNetworkInterface");
        }
    }
    state.enis.insert(id, eni);
    Ok(response)
}

fn free_addresses(state: &State, interface: &Interface, query: &Query) -> Result<Vec<Ipv4Addr>> {
    let count = query.get(ADDRESS_COUNT).parse()?;
    let mut free = SECONDARY_OFFSETS.map(|offset| interface.subnet_address(offset)).collect::<Result<Vec<_>>>()?;
    free.retain(|address| state.enis.values().all(|eni| !eni.secondary_addresses.contains(address)));
    ensure!(free.len() >= count, error("InsufficientFreeAddressesInSubnet", "the subnet is full"));
    free.truncate(count);
    Ok(free)
}

fn error(code: &str, message: &str) -> ApiError {
    ApiError::new("ec2", 400, code, message)
}
