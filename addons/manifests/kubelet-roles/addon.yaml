description: Kubelet client certificate renewal and access to node secrets
default: enabled
