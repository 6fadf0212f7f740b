//! EC2 and Auto Scaling client.
