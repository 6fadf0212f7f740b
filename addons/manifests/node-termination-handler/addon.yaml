description: Drains workers before EC2 terminates them
default: aws
images:
  node-termination-handler: public.ecr.aws/aws-ec2/aws-node-termination-handler:v1.25.6
