"""Hooks of Schemathesis for openapi.long.test.ts."""

import json
import random

import schemathesis


@schemathesis.hook
def before_load_schema(_context, document):
    """Replaces the schema of each stream with that of its lines."""
    for operations in document["paths"].values():
        for operation in operations.values():
            for message in [operation.get("requestBody", {}), *operation["responses"].values()]:
                for media in message.get("content", {}).values():
                    media["schema"] = media.pop("x-oai-itemSchema", media["schema"])


@schemathesis.deserializer("application/x-ndjson")
def any_line(_context, response):
    """Schemathesis validates one value, so sample a line."""
    lines = [json.loads(line) for line in response.content.split(b"\n") if line]
    return random.Random(response.content).choice(lines)


@schemathesis.serializer("application/x-ndjson")
def two_lines(_context, value):
    return value if isinstance(value, bytes) else f"{json.dumps(value)}\n".encode() * 2
