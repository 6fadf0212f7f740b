//! The agent's backup store: its epochs, its owner and its writer.

mod slow;
