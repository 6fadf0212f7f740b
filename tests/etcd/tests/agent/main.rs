//! End-to-end tests of `e2d agent` beside plain etcd members, with one network namespace per machine.

mod auth;
mod backlog;
mod backups;
mod connection;
mod continuity;
mod driver;
mod late_upload;
mod oracle;
mod other_data;
mod quota;
mod seeded;
mod smoke;
mod soak;
mod store;
