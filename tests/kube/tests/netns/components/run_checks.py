"""Runs an agent's checks once with Datadog's own base classes, and prints what each submitted, as JSON.

Arguments: the agent's configuration directory, and the provider that the checks are said to come from.

The library's stub of the agent collects the submissions, so nothing is sent to Datadog. `openmetrics` is the base class
itself. The other checks are not on PyPI, so their tables of metric names are replaced by one that takes every metric.
"""

import json
import sys
from pathlib import Path
from typing import Any

import yaml
from datadog_checks.base import AgentCheck, OpenMetricsBaseCheck, OpenMetricsBaseCheckV2
from datadog_checks.base.checks.kube_leader import KubeLeaderElectionMixin
from datadog_checks.base.stubs import aggregator, datadog_agent
from pydantic import BaseModel

type Settings = dict[str, Any]

LEASES = {"kube_controller_manager": "kube-controller-manager", "kube_scheduler": "kube-scheduler"}


class InstanceConfig(BaseModel):
    """Accepts any option. The library applies its rule on files only to a check that has such a model."""


class ComponentCheck(KubeLeaderElectionMixin, OpenMetricsBaseCheck):
    """Scrapes a component, and reads its Lease if it has one, as the checks of etcd and Kubernetes do."""

    DEFAULT_METRIC_LIMIT = 0

    def __init__(self, name: str, init_config: Settings, instances: list[Settings]) -> None:
        # The stub refuses Datadog's reserved tags.
        labels = {label: f"component_{label}" for label in ("cluster", "host", "service", "version")}
        defaults = {name: {"namespace": name, "metrics": ["*"], "labels_mapper": labels}}
        super().__init__(name, init_config, instances, default_instances=defaults, default_namespace=name)

    def load_configuration_models(self, package_path: str = __name__) -> None:
        super().load_configuration_models(package_path)

    def check(self, instance: Settings) -> None:
        self.process(self.get_scraper_config(instance))

        if lease := LEASES.get(self.name):
            record = {"record_kind": "auto", "record_name": lease, "record_namespace": "kube-system"}
            self.check_election_status({"namespace": self.name, **record})


def run(name: str, settings: Settings, provider: str) -> Settings:
    kind = OpenMetricsBaseCheckV2 if name == "openmetrics" else ComponentCheck
    check: AgentCheck = kind(name, settings["init_config"], settings["instances"])
    check.provider = provider

    aggregator.reset()
    error = check.run()

    metrics = {metric: aggregator.metrics(metric)[0] for metric in aggregator.metric_names}
    return {
        "error": json.loads(error)[0]["message"] if error else None,
        "warnings": check.get_warnings(),
        "metrics": {metric: {"value": str(first.value), "tags": first.tags} for metric, first in metrics.items()},
        "statuses": {one: aggregator.service_checks(one)[0].status for one in aggregator.service_check_names},
    }


def main() -> None:
    directory, provider = Path(sys.argv[1]), sys.argv[2]

    # For an unset option, the stub returns an empty string, which would replace the default list of providers.
    datadog_agent._config["integration_trusted_providers"] = None
    datadog_agent._config.update(yaml.safe_load((directory / "datadog.yaml").read_text()))

    results = {}
    for path in sorted(directory.glob("conf.d/*.d/*.yaml")):
        # The kubelet check gets its connection from the agent's Go code.
        if (name := path.parent.stem) != "kubelet":
            results[name] = run(name, yaml.safe_load(path.read_text()), provider)
    json.dump(results, sys.stdout)


if __name__ == "__main__":
    main()
