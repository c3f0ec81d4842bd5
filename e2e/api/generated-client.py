"""Uses the client that generated-client.long.test.ts has generated, and prints the results as JSON."""

import importlib
import io
import json
import pkgutil
import sys

import cluster
from cluster import Client
from cluster.api.default import add, allocations, content, status_all
from cluster.models import GlobalPinInfo, Pin, Upload
from cluster.types import File

# If the generator drops a schema, the modules that use it cannot be imported.
for module in pkgutil.walk_packages(cluster.__path__, "cluster."):
    importlib.import_module(module.name)

client = Client(base_url=sys.argv[1], raise_on_unexpected_status=True)


def upload(*names, **options):
    files = [File(io.BytesIO(name.encode()), name) for name in names]
    return add.sync(client=client, body=Upload(file=files), **options)[-1].cid


def stream(operation, model):
    return [model.from_dict(json.loads(line)) for line in operation.sync(client=client).payload]


file = upload("a.txt", name="file", cid_version=1)
directory = upload("b.txt", "c.txt", name="directory", wrap_with_directory=True)
results = {
    "file": file,
    "pins": sorted(pin.name for pin in stream(allocations, Pin)),
    "statuses": sorted(status.name for status in stream(status_all, GlobalPinInfo)),
    "download": content.sync(f"{directory}/c.txt", client=client).payload.read().decode(),
}
print(json.dumps(results))
