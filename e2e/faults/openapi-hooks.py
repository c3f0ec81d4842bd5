"""Hooks of Schemathesis for openapi.long.test.ts."""

import json
import random

import schemathesis


@schemathesis.deserializer("application/json", "application/x-ndjson")
def any_line(_context, response):
    """The schema of a stream describes each line. Schemathesis validates one value, so sample a line."""
    lines = [json.loads(line) for line in response.content.split(b"\n") if line]
    return random.Random(response.content).choice(lines)


@schemathesis.serializer("application/x-ndjson")
def two_lines(_context, value):
    return value if isinstance(value, bytes) else f"{json.dumps(value)}\n".encode() * 2
