description: RBAC for monitoring agents on controllers and workers
default: enabled
