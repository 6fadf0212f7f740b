description: EBS volumes and a default gp3 StorageClass
default: aws
images:
  ebs-csi: public.ecr.aws/ebs-csi-driver/aws-ebs-csi-driver:v1.68.1
  csi-provisioner: public.ecr.aws/csi-components/csi-provisioner:v6.3.0-eksbuild.4
  csi-attacher: public.ecr.aws/csi-components/csi-attacher:v4.12.0-eksbuild.5
  csi-resizer: public.ecr.aws/csi-components/csi-resizer:v2.2.1-eksbuild.3
  csi-snapshotter: public.ecr.aws/csi-components/csi-snapshotter:v8.6.0-eksbuild.5
  csi-node-driver-registrar: public.ecr.aws/csi-components/csi-node-driver-registrar:v2.17.0-eksbuild.5
  livenessprobe: public.ecr.aws/csi-components/livenessprobe:v2.19.0-eksbuild.5
