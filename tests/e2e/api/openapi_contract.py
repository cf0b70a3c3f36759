"""A client that builds its requests from /openapi.json, as a generated client does, and compares
each request and response with that description."""
import http.client
import json
import os
import re
from types import SimpleNamespace
from urllib.parse import quote, urlencode

import jsonschema

PATIENCE = int(os.environ["PATIENCE"])
JSON, LINES, TEXT, BYTES = "application/json", "application/x-ndjson", "text/plain", "application/octet-stream"
COMMON_HEADERS = ["Raftd-Node", "Raftd-Leader", "Raftd-Term", "Raftd-Index"]
# These are addressed to HTTP libraries, proxies and browsers, not to applications.
TRANSPORT_HEADERS = {"Cache-Control", "Connection", "Content-Length", "Content-Security-Policy", "Content-Type",
                     "Date", "Transfer-Encoding", "Vary", "X-Accel-Buffering"}
FORMATS = {"date-time": r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$", "byte": r"^[A-Za-z0-9+/]*=*$"}

faults = []


def expect(holds, fault):
    if not holds and fault not in faults:
        faults.append(fault)
        print(fault, flush=True)


def send(port, method, target, body=None, headers=None):
    connection = http.client.HTTPConnection("localhost", int(port), timeout=PATIENCE)
    connection.request(method, target, body, {"Connection": "close", **(headers or {})})
    return connection.getresponse()


def resolved(node, document):
    """A copy in which each $ref is replaced by its target."""
    if isinstance(node, list):
        return [resolved(item, document) for item in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        kind, name = node["$ref"].removeprefix("#/components/").split("/")
        return resolved(document["components"][kind][name], document)
    return {name: resolved(value, document) for name, value in node.items()}


def strict(schema):
    """Translates an OpenAPI schema into a JSON Schema that rejects undescribed fields."""
    if "allOf" in schema:
        parts = schema["allOf"]
        return strict({"type": "object",
                       "required": [name for part in parts for name in part.get("required", [])],
                       "properties": {name: field for part in parts for name, field in part["properties"].items()}})
    if "oneOf" in schema:
        return {"oneOf": [strict(choice) for choice in schema["oneOf"]]}
    result = dict(schema)
    for keyword in schema.keys() & {"items", "additionalProperties"}:
        result[keyword] = strict(schema[keyword])
    if "properties" in schema:
        result["properties"] = {name: strict(field) for name, field in schema["properties"].items()}
        result["additionalProperties"] = False
    if schema.get("nullable"):
        result["type"] = [schema["type"], "null"]
    if schema.get("format") in FORMATS:
        result["pattern"] = FORMATS[schema["format"]]
    return result


def validate(what, value, schema):
    for error in jsonschema.Draft4Validator(strict(schema)).iter_errors(value):
        expect(False, f"{what}: {error.json_path}: {error.message}")
    return value


def text_of(value):
    return json.dumps(value) if isinstance(value, (bool, int)) else value


def encode_parameters(operation, arguments):
    """Returns the request target and the headers."""
    path, query, headers = operation.path, [], {}
    for name, value in arguments.items():
        parameter = operation.parameters[name]
        if parameter["in"] == "path":
            path = path.replace("{" + name + "}", quote(value, safe=""))
        elif parameter["in"] == "header":
            headers[parameter["name"]] = value
        else:
            validate(f"{operation.name}: {name}", value, parameter["schema"])
            query.append((parameter["name"], text_of(value)))
    return path + ("?" + urlencode(query, doseq=True) if query else ""), headers


def encode_body(operation, body):
    """Returns the content type and the bytes. A dict is sent as JSON, and a list as JSON Lines."""
    content_type = {dict: JSON, list: LINES, bytes: BYTES}[type(body)]
    media = operation.described["requestBody"]["content"][content_type]
    what = f"{operation.name}: request"
    if content_type == JSON:
        return JSON, json.dumps(validate(what, body, media["schema"]))
    if content_type == LINES:
        return LINES, "".join(json.dumps(validate(what, line, media["x-itemSchema"])) + "\n" for line in body)
    return BYTES, body


def decode_body(what, response, content):
    """JSON Lines are returned as an iterator, because a watch does not end."""
    content_type = response.getheader("Content-Type", "").split(";")[0]
    if content_type not in content:
        body = response.read()
        needs_body = any(media.get("schema", {}).get("minLength") != 0 for media in content.values())
        expect(not (needs_body or content_type or body), f"{what}: undescribed content '{content_type}': {body[:200]}")
        return body
    if content_type == JSON:
        return validate(what, json.load(response), content[JSON]["schema"])
    if content_type == LINES:
        return (validate(what, json.loads(line), content[LINES]["x-itemSchema"]) for line in response)
    return response.read()


def compare_headers(what, response, described):
    for name, header in described.items():
        expect(name in response.headers or not header.get("required"), f"{what}: {name} is missing")
    for name, value in response.getheaders():
        if name in described:
            schema = described[name]["schema"]
            validate(f"{what}: {name}", int(value) if schema["type"] == "integer" else value, schema)
        else:
            expect(name in TRANSPORT_HEADERS, f"{what}: undescribed header {name}")


class Operation:
    def __init__(self, path, method, described):
        self.path, self.method, self.described = path, method.upper(), described
        self.name = described["operationId"]
        self.parameters = {p["name"].lower().replace("-", "_"): p for p in described.get("parameters", [])}
        self.example = None  # the arguments of the first successful call
        self.used_parameters = set()
        self.seen = set()  # (status, content type)

    def parameters_in(self, place):
        return {p["name"]: p for p in self.parameters.values() if p["in"] == place}

    def response_for(self, status):
        """The default response covers only the statuses that its description lists."""
        responses = self.described["responses"]
        if str(status) in responses:
            return responses[str(status)]
        expect(str(status) in re.findall(r"\d+", responses["default"]["description"]),
               f"{self.name}: undescribed status {status}")
        return responses["default"]


class Client:
    def __init__(self, port):
        self.port = port
        self.authorization = None
        self.document = json.load(send(port, "GET", "/openapi.json"))
        self.operations = [Operation(path, method, described)
                           for path, item in resolved(self.document["paths"], self.document).items()
                           for method, described in item.items()]

    def __call__(self, name, status=200, /, *, body=None, accept=JSON, port=None, **arguments):
        """Calls an operation, and expects that status; None accepts any described status."""
        operation, = [o for o in self.operations if o.name == name]
        target, headers = encode_parameters(operation, arguments)
        headers["Accept"] = accept
        if self.authorization:
            headers["Authorization"] = self.authorization
        data = None
        if body is not None:
            headers["Content-Type"], data = encode_body(operation, body)
        response = send(port or self.port, operation.method, target, data, headers)

        what = f"{name} {response.status}"
        described = operation.response_for(response.status)
        common = {header: self.document["components"]["headers"][header] for header in COMMON_HEADERS}
        compare_headers(what, response, common | described.get("headers", {}))
        content_type = response.getheader("Content-Type", "").split(";")[0]
        result = decode_body(what, response, described.get("content", {}))
        if content_type == LINES and not arguments.get("watch"):
            result = list(result)
        expect(status in (None, response.status), f"{what}: expected {status} for {target[:100]}: {str(result)[:200]}")

        operation.seen.add((str(response.status), content_type))
        if response.status < 300:
            operation.used_parameters |= arguments.keys()
            operation.example = operation.example or {"body": body, **arguments}
        return SimpleNamespace(status=response.status, headers=response.headers, body=result)
