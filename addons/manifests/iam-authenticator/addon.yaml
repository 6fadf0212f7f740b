description: IAM role mappings for aws-iam-authenticator
default: aws
