#!/usr/bin/env python3
"""Prints schema.txt from the Go types of the kinds that Kubernetes stores as protobuf.

Pass versions of k8s.io/api, oldest first. Older ones supply the fields that were removed since.
schema.rs describes the output. CRDs and APIServices are absent, because they are always stored as JSON.
"""

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

API = "k8s.io/api"
MACHINERY = "k8s.io/apimachinery"
META = f"{MACHINERY}/pkg/apis/meta/v1"

# A kind is still stored in its beta version for one release after it becomes stable.
STORED = re.compile(
    r"\w+/v\d+\..*"
    r"|admissionregistration/v1beta1\.MutatingAdmissionPolicy.*"
    r"|certificates/v1beta1\.(ClusterTrustBundle|PodCertificateRequest)"
    r"|coordination/v1beta1\.LeaseCandidate"
    r"|networking/v1beta1\.(IPAddress|ServiceCIDR)"
    r"|resource/v1beta2\..*"
    r"|scheduling/v1beta1\.(Workload|PodGroup)"
    r"|storage/v1beta1\.VolumeAttributesClass"
    r"|storagemigration/v1beta1\..*"
)
NEVER_STORED = re.compile(
    r"(apidiscovery|authentication|authorization|events)/.*"
    r"|.*\.(Binding|ComponentStatus|Eviction|PodStatusResult|Scale)"
)
SCALARS = {"string": "string", "bool": "bool", "int32": "int", "int64": "int", "[]byte": "bytes"}
CUSTOM_JSON = {
    f"{META}.Time": "time",
    f"{META}.MicroTime": "microtime",
    f"{META}.FieldsV1": "raw",
    f"{MACHINERY}/pkg/api/resource.Quantity": "quantity",
    f"{MACHINERY}/pkg/runtime.RawExtension": "raw",
    f"{MACHINERY}/pkg/util/intstr.IntOrString": "intstr",
}


class Field(NamedTuple):
    name: str
    go_type: str
    options: list[str]


class Types:
    """Go declarations, by import path and name."""

    def __init__(self) -> None:
        self.structs: dict[str, dict[int, Field]] = {}
        self.aliases: dict[str, str] = {f"{MACHINERY}/pkg/types.{name}": "string" for name in ("UID", "NodeName")}
        self.kinds: dict[str, str] = {}

    def read(self, package: str, directory: Path) -> None:
        files = sorted([*directory.glob("*types*.go"), *directory.glob("group_version.go")])
        source = "".join(file.read_text() for file in files if "_test" not in file.name)
        source = re.sub(r"//.*", "", source)
        imports = {
            alias or path.rsplit("/", 1)[1]: path
            for alias, path in re.findall(r'^(?:\t|import )(?:(\w+) )?"(k8s\.io/\S+)"', source, re.MULTILINE)
        }

        def qualify(go_type: str) -> str:
            go_type = re.sub(r"^map\[.*?\]", "{}", go_type)
            return re.sub(r"(?:(\w+)\.)?\b([A-Z]\w*)", lambda m: f"{imports.get(m[1], package)}.{m[2]}", go_type)

        for name, go_type in re.findall(r"^type (\w+) (?:= )?([^\s{]+) *$", source, re.MULTILINE):
            self.aliases[f"{package}.{name}"] = qualify(go_type)

        for name, body in re.findall(r"^type (\w+) struct ?\{(\}|.*?^\})", source, re.MULTILINE | re.DOTALL):
            fields = self.structs.setdefault(f"{package}.{name}", {})
            for go_type, tags in re.findall(r"(\S+) +`(.*protobuf:.*)`", body):
                tag = dict(re.findall(r'(\w+):"(.*?)"', tags))
                if "json" in tag and tag["protobuf"] != "-":
                    json_name, *options = tag["json"].split(",")
                    fields[int(tag["protobuf"].split(",")[1])] = Field(json_name, qualify(go_type), options)

            path = f"{package}.{name}".removeprefix(f"{API}/")
            is_kind = ".TypeMeta" in body and ".ObjectMeta" in body
            if is_kind and STORED.fullmatch(path) and not NEVER_STORED.fullmatch(path):
                [group] = re.findall(r'GroupName = "(.*)"', (directory / "register.go").read_text())
                self.kinds[f"{package}.{name}"] = f"{group}/{directory.name}.{name}".lstrip("/")


class Table:
    """The messages that the stored kinds use."""

    def __init__(self, types: Types) -> None:
        self.types = types
        self.names: dict[str, str] = {}
        self.rows: dict[str, str] = {}

    def message(self, go_type: str) -> str:
        if go_type in self.names:
            return self.names[go_type]

        # A recursive type refers to itself by its full name.
        self.names[go_type] = go_type
        fields = sorted(self.types.structs[go_type].items())
        row = "".join(f" {number}:{field.name}:{self.field(field)}" for number, field in fields)

        # Identical messages of several API versions share a row.
        name = self.types.kinds.get(go_type, go_type.rsplit(".", 1)[1])
        is_recursive = any(re.search(rf"{go_type}\b", other) for other in [row, *self.rows.values()])
        if is_recursive or self.rows.get(name, row) != row:
            name = self.types.kinds.get(go_type, go_type)

        self.rows[name] = row
        self.names[go_type] = name
        return name

    def field(self, field: Field) -> str:
        go_type = self.resolve(field.go_type.removeprefix("*"))
        is_pointer = field.go_type.startswith("*")
        is_nullable = is_pointer or go_type.startswith(("[]", "{}"))

        if "omitempty" not in field.options:
            suffix = "!" if is_nullable else ""
        elif not is_pointer and (go_type in SCALARS or "omitzero" in field.options):
            suffix = "?"
        else:
            suffix = ""

        if go_type.startswith(("[]", "{}")) and go_type not in SCALARS:
            return go_type[:2] + self.element(go_type[2:]) + suffix
        return self.element(go_type) + suffix

    def element(self, go_type: str) -> str:
        go_type = self.resolve(go_type)
        if go_type == "[]string":
            return "strings"
        return SCALARS.get(go_type) or CUSTOM_JSON.get(go_type) or self.message(go_type)

    def resolve(self, go_type: str) -> str:
        while go_type in self.types.aliases:
            go_type = self.types.aliases[go_type]
        return go_type


def download(module: str, version: str) -> Path:
    output = subprocess.check_output(["go", "mod", "download", "-json", f"{module}@{version}"])
    return Path(json.loads(output)["Dir"])


def main(versions: list[str]) -> None:
    if not versions:
        sys.exit(__doc__)

    types = Types()
    for version in versions:
        types.read(META, download(MACHINERY, version) / "pkg/apis/meta/v1")
        for directory in sorted(download(API, version).glob("*/v[0-9]*")):
            types.read(f"{API}/{directory.parent.name}/{directory.name}", directory)

    table = Table(types)
    for kind in sorted(types.kinds):
        table.message(kind)

    print(f"# Generated by `./generate_schema.py {' '.join(versions)} > schema.txt`. Do not edit.")
    for name, row in sorted(table.rows.items()):
        print(name + row)


if __name__ == "__main__":
    main(sys.argv[1:])
