//! VPC routes that point to a network interface.

use crate::client::Aws;
use crate::error::{Action as _, AwsError, optional};
use crate::network::SMALL_PAGE_SIZE;
use aws_sdk_ec2::types::{Filter, RouteOrigin, RouteState, RouteTable};
use std::collections::BTreeMap;

/// A static route.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Route {
    /// The target, if it is a network interface.
    pub interface: Option<String>,
    /// Whether the target is detached or deleted.
    pub is_blackhole: bool,
}

impl Aws {
    /// Returns each table's route to an IPv4 CIDR. Tables that do not exist are omitted.
    pub async fn routes_to(&self, cidr: &str, tables: &[String]) -> Result<BTreeMap<String, Option<Route>>, AwsError> {
        let entry = |table: RouteTable| {
            let route = table.routes().iter().find(|route| {
                route.destination_cidr_block() == Some(cidr)
                    && route.origin != Some(RouteOrigin::EnableVgwRoutePropagation)
            });
            let route = route.map(|route| Route {
                interface: route.network_interface_id.clone(),
                is_blackhole: route.state == Some(RouteState::Blackhole),
            });
            Some((table.route_table_id?, route))
        };
        Ok(self.tables_where("route-table-id", tables).await?.into_iter().filter_map(entry).collect())
    }

    /// Adds a route. Fails if the table already has one to this CIDR.
    pub async fn create_route(&self, table: &str, cidr: &str, interface: &str) -> Result<(), AwsError> {
        let request = self.ec2().create_route().route_table_id(table).destination_cidr_block(cidr);
        request.network_interface_id(interface).send().await.action("ec2:CreateRoute").map(drop)
    }

    /// Changes a route's target.
    pub async fn replace_route(&self, table: &str, cidr: &str, interface: &str) -> Result<(), AwsError> {
        let request = self.ec2().replace_route().route_table_id(table).destination_cidr_block(cidr);
        request.network_interface_id(interface).send().await.action("ec2:ReplaceRoute").map(drop)
    }

    /// Deletes a VPC's IPv4 routes that point to these interfaces, and returns the tables that it changed.
    pub async fn remove_routes(&self, vpc: &str, interfaces: &[String]) -> Result<Vec<String>, AwsError> {
        let mut changed = Vec::new();
        for table in self.tables_where("vpc-id", &[vpc.into()]).await? {
            let id = table.route_table_id().unwrap_or_default();
            for route in table.routes() {
                if let Some(cidr) = route.destination_cidr_block()
                    && route.network_interface_id.as_ref().is_some_and(|target| interfaces.contains(target))
                {
                    let request = self.ec2().delete_route().route_table_id(id).destination_cidr_block(cidr);
                    optional(request.send().await.action("ec2:DeleteRoute"), "InvalidRoute.NotFound")?;
                    changed.push(id.into());
                }
            }
        }
        Ok(changed)
    }

    async fn tables_where(&self, name: &str, values: &[String]) -> Result<Vec<RouteTable>, AwsError> {
        let filter = Filter::builder().name(name).set_values(Some(values.to_vec())).build();
        let tables = self.ec2().describe_route_tables().filters(filter).into_paginator().page_size(SMALL_PAGE_SIZE);
        tables.items().send().try_collect().await.action("ec2:DescribeRouteTables")
    }
}
