description: Secrets from extra_secrets
default: enabled
