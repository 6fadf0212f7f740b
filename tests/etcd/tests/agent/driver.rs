//! What an agent reports about the backups, and which requests it accepts.

mod slow;
