AWSTemplateFormatVersion: "2010-09-09"
Description: A three-node etcd cluster run by e2d, with mutual TLS and backups in S3. See docs/aws-quickstart.md.

Parameters:
  VpcId:
    Type: AWS::EC2::VPC::Id
  SubnetIds:
    Type: List<AWS::EC2::Subnet::Id>
    Description: Private subnets in three availability zones, with outbound internet access
  E2dSha256:
    Type: String
    AllowedPattern: "[0-9a-f]{64}"
    Description: SHA-256 of e2d's Debian package, which instances download from artifacts/SHA256 in the bucket
  EtcdSha256:
    Type: String
    AllowedPattern: "[0-9a-f]{64}"
    Description: SHA-256 of an etcd release tarball, which instances download from artifacts/SHA256 in the bucket
  ImageId:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Default: /aws/service/debian/release/13/latest/amd64
    Description: SSM parameter that names a Debian AMI of the packages' architecture; for Graviton, replace amd64 with arm64
  InstanceType:
    Type: String
    Default: m6i.large
    Description: Instance type of the AMI's architecture, such as m7g.large for arm64
  KeyName:
    Type: String
    Default: ""
    Description: EC2 key pair for SSH from the client security group; empty keeps port 22 closed

Conditions:
  HasKey: !Not [!Equals [!Ref KeyName, ""]]

Resources:
  Bucket:
    Type: AWS::S3::Bucket
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      BucketEncryption:
        ServerSideEncryptionConfiguration:
          - ServerSideEncryptionByDefault: {SSEAlgorithm: AES256}
      PublicAccessBlockConfiguration:
        BlockPublicAcls: true
        BlockPublicPolicy: true
        IgnorePublicAcls: true
        RestrictPublicBuckets: true
      VersioningConfiguration: {Status: Enabled}
      # Never expire current objects: a paused cluster needs them. Instances cannot change this rule or delete versions.
      LifecycleConfiguration:
        Rules:
          - Id: cleanup
            Status: Enabled
            AbortIncompleteMultipartUpload: {DaysAfterInitiation: 7}
            NoncurrentVersionExpiration: {NoncurrentDays: 30}
            ExpiredObjectDeleteMarker: true

  BucketPolicy:
    Type: AWS::S3::BucketPolicy
    DeletionPolicy: Retain
    UpdateReplacePolicy: Retain
    Properties:
      Bucket: !Ref Bucket
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Deny
            Principal: "*"
            Action: s3:*
            Resource: [!GetAtt Bucket.Arn, !Sub "${Bucket.Arn}/*"]
            Condition:
              Bool: {"aws:SecureTransport": "false"}

  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Principal: {Service: ec2.amazonaws.com}
            Action: sts:AssumeRole
      Policies:
        - PolicyName: e2d
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              # These actions do not support resource-level permissions.
              - Effect: Allow
                Action:
                  - autoscaling:DescribeAutoScalingGroups
                  - autoscaling:DescribeAutoScalingInstances
                  - autoscaling:DescribeLifecycleHooks
                  - ec2:DescribeInstances
                Resource: "*"
              - Effect: Allow
                Action:
                  - autoscaling:CompleteLifecycleAction
                  - autoscaling:RecordLifecycleActionHeartbeat
                Resource: !Sub arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/${AWS::StackName}
              - Effect: Allow
                Action:
                  - s3:GetLifecycleConfiguration
                  - s3:ListBucket
                  - s3:ListBucketVersions
                Resource: !GetAtt Bucket.Arn
              - Effect: Allow
                Action:
                  - s3:AbortMultipartUpload
                  - s3:DeleteObject
                  - s3:GetObject
                  - s3:GetObjectVersion
                  - s3:PutObject
                Resource: !Sub ${Bucket.Arn}/etcd/*
        - PolicyName: boot
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: s3:GetObject
                Resource: !Sub ${Bucket.Arn}/artifacts/*
              - Effect: Allow
                Action: ssm:GetParameter
                Resource: !Sub arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:parameter/e2d/${AWS::StackName}/*

  InstanceProfile:
    Type: AWS::IAM::InstanceProfile
    Properties:
      Roles: [!Ref Role]

  ClientSecurityGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: etcd clients
      VpcId: !Ref VpcId

  SecurityGroup:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: etcd members
      VpcId: !Ref VpcId
      SecurityGroupIngress:
        - {IpProtocol: tcp, FromPort: 2379, ToPort: 2379, SourceSecurityGroupId: !Ref ClientSecurityGroup}

  SshIngress:
    Type: AWS::EC2::SecurityGroupIngress
    Condition: HasKey
    Properties: {GroupId: !Ref SecurityGroup, SourceSecurityGroupId: !Ref ClientSecurityGroup, IpProtocol: tcp, FromPort: 22, ToPort: 22}

  EtcdIngress:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: {GroupId: !Ref SecurityGroup, SourceSecurityGroupId: !Ref SecurityGroup, IpProtocol: tcp, FromPort: 2379, ToPort: 2380}

  GossipAndAdminIngress:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: {GroupId: !Ref SecurityGroup, SourceSecurityGroupId: !Ref SecurityGroup, IpProtocol: tcp, FromPort: 7980, ToPort: 7981}

  GossipUdpIngress:
    Type: AWS::EC2::SecurityGroupIngress
    Properties: {GroupId: !Ref SecurityGroup, SourceSecurityGroupId: !Ref SecurityGroup, IpProtocol: udp, FromPort: 7980, ToPort: 7980}

  LaunchTemplate:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref ImageId
        InstanceType: !Ref InstanceType
        KeyName: !If [HasKey, !Ref KeyName, !Ref AWS::NoValue]
        IamInstanceProfile: {Arn: !GetAtt InstanceProfile.Arn}
        SecurityGroupIds: [!Ref SecurityGroup]
        MetadataOptions: {HttpEndpoint: enabled, HttpTokens: required, HttpPutResponseHopLimit: 1}
        BlockDeviceMappings:
          - DeviceName: /dev/xvda
            Ebs: {VolumeType: gp3, VolumeSize: 50, Encrypted: true, DeleteOnTermination: true}
        UserData:
          Fn::Base64: !Sub |
            #!/bin/bash
            set -euo pipefail
            export AWS_DEFAULT_REGION='${AWS::Region}' DEBIAN_FRONTEND=noninteractive
            apt_install() { apt-get -o DPkg::Lock::Timeout=300 install --yes "$@"; }
            download() {
              aws s3 cp --only-show-errors "s3://${Bucket}/artifacts/$1" "$2"
              echo "$1  $2" | sha256sum --check
            }

            if ! command -v aws; then
              apt-get update
              apt_install awscli
            fi
            cd "$(mktemp -d)"
            download '${E2dSha256}' e2d.deb
            download '${EtcdSha256}' etcd.tar.gz
            tar --extract --file etcd.tar.gz --strip-components 1
            install etcd etcdctl etcdutl /usr/local/bin/
            apt_install ./e2d.deb

            # e2d derives the gossip key from the CA key, and renews this node's certificates with it.
            umask 077
            mkdir -p /etc/e2d/pki
            cd /etc/e2d/pki
            for file in ca.crt ca.key; do
              aws ssm get-parameter --name "/e2d/${AWS::StackName}/$file" --with-decryption \
                --query Parameter.Value --output text > "$file"
            done
            e2d pki gencerts
            chown -R etcd:etcd .

            cat > /etc/e2d/e2d.env <<'EOF'
            AWS_REGION=${AWS::Region}
            E2D_REQUIRED_CLUSTER_SIZE=3
            E2D_PEER_DISCOVERY=aws-autoscaling-group
            E2D_SNAPSHOT_URL=s3://${Bucket}/etcd/
            E2D_SNAPSHOT_LIFECYCLE=check
            E2D_DATA_DIR=/var/lib/etcd/data
            E2D_CA_CERT=/etc/e2d/pki/ca.crt
            E2D_CA_KEY=/etc/e2d/pki/ca.key
            E2D_PEER_CERT=/etc/e2d/pki/peer.crt
            E2D_PEER_KEY=/etc/e2d/pki/peer.key
            E2D_SERVER_CERT=/etc/e2d/pki/server.crt
            E2D_SERVER_KEY=/etc/e2d/pki/server.key
            EOF
            systemctl enable --now --no-block e2d

  # No DesiredCapacity, because a stack update would reapply it and resume a paused cluster.
  # No UpdatePolicy: roll out changes with an instance refresh.
  Group:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: [EtcdIngress, GossipAndAdminIngress, GossipUdpIngress]
    Properties:
      AutoScalingGroupName: !Ref AWS::StackName
      MinSize: "0"
      MaxSize: "6"
      VPCZoneIdentifier: !Ref SubnetIds
      LaunchTemplate:
        LaunchTemplateId: !Ref LaunchTemplate
        Version: !GetAtt LaunchTemplate.LatestVersionNumber
      # e2d recognizes these hooks by name.
      LifecycleHookSpecificationList:
        - LifecycleHookName: e2d-launch
          LifecycleTransition: autoscaling:EC2_INSTANCE_LAUNCHING
          HeartbeatTimeout: 600
          DefaultResult: ABANDON
        - LifecycleHookName: e2d-terminate
          LifecycleTransition: autoscaling:EC2_INSTANCE_TERMINATING
          HeartbeatTimeout: 120
          DefaultResult: CONTINUE
      Tags:
        - {Key: Name, Value: !Ref AWS::StackName, PropagateAtLaunch: true}

Outputs:
  Bucket:
    Description: Bucket for backups (etcd/) and packages (artifacts/); kept when the stack is deleted
    Value: !Ref Bucket
  ClientSecurityGroup:
    Description: Security group to attach to etcd clients
    Value: !Ref ClientSecurityGroup
