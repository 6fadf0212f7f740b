//! The admin API's messages, client and server, generated from the files in `proto/`.

#![expect(clippy::pedantic, reason = "generated from proto/admin.proto, documented there")]

pub mod conventions;

tonic::include_proto!("e2d.admin.v1");
