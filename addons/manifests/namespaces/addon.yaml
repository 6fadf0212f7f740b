description: Default and extra namespaces
default: enabled
