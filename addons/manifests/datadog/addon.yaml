description: Datadog cluster agent with external metrics and admission controller
default: disabled
images:
  datadog-cluster-agent: public.ecr.aws/datadog/cluster-agent:7.81.1
