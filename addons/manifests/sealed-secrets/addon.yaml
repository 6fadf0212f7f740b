description: Decrypts SealedSecrets into Secrets
default: disabled
images:
  sealed-secrets: docker.io/bitnami/sealed-secrets-controller:0.38.4
