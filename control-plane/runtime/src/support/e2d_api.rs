//! The messages and clients of e2d's admin API.

#![expect(clippy::pedantic, unreachable_pub, reason = "generated from e2d's proto files")]

tonic::include_proto!("e2d.admin.v1");
