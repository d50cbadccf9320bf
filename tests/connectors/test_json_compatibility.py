"""The registry's check of JSON Schemas, compared with the validator `jsonschema` on random changes."""

# ruff: noqa: E402

import copy
import itertools
import json
import os
import random

from registry_support import Client, RegistryTest
from support.pins import require_pinned

require_pinned("confluent-kafka")  # includes jsonschema

from jsonschema import Draft202012Validator

SEEDS = int(os.environ.get("WEIR_JSON_SCHEMA_SEEDS", "40"))
CHANGES = 8  # of each schema
SCALARS = [None, True, 0, 1, 2, 1.5, "", "a", "ba"]
NAMES = ["a", "b", "ab"]
INNER = [*SCALARS, [], {}, {"a": 1}, ["a"]]
PAIRS = list(itertools.product([None, 1, "a"], repeat=2))
VALUES = [*INNER, *([one] for one in INNER), *map(list, PAIRS), *({name: one} for name in [*NAMES, "c"] for one in INNER)]
VALUES += [{"a": first, "b": second} for first, second in PAIRS]
TYPES = ["null", "integer", "number", "string", "array", "object"]


def random_keywords(rng, depth):
    """Omits oneOf, whose partial overlaps are not detected."""

    def inner():
        return rng.random() < 0.3 if rng.random() < 0.25 else random_schema(rng, depth + 1)

    def some(choices):
        return rng.sample(choices, rng.randint(1, 2))

    makers = {
        "type": lambda: some(TYPES),
        "enum": lambda: some(SCALARS),
        "required": lambda: some(NAMES),
        "minimum exclusiveMaximum maxLength minItems maxItems maxProperties minContains maxContains": lambda: rng.randint(0, 2),
        "multipleOf": lambda: rng.choice([0.5, 1, 2]),
        "dependentRequired": lambda: {rng.choice(NAMES): some(NAMES)},
    }
    if depth < 2:
        if rng.random() < 0.05:
            return {"if": inner(), "then": inner(), "else": inner()}
        makers |= {
            "properties properties dependentSchemas": lambda: {name: inner() for name in some(NAMES)},
            "patternProperties": lambda: {pattern: inner() for pattern in some(["^a", "^b", "b$"])},
            "additionalProperties unevaluatedProperties": inner,
            "items unevaluatedItems contains not propertyNames": inner,
            "anyOf": lambda: [inner(), inner()],
            "allOf prefixItems": lambda: [inner() for _ in some(NAMES)],
        }
    names = rng.choice(list(makers))
    return {rng.choice(names.split()): makers[names]()}


def random_schema(rng, depth=0):
    return {name: value for _ in range(rng.randint(1, 4 - depth)) for name, value in random_keywords(rng, depth).items()}


def subschemas(schema):
    if not isinstance(schema, dict):
        return
    yield schema
    for name, value in schema.items():
        is_named = name in ("properties", "patternProperties", "dependentSchemas", "dependentRequired")
        for inner in value.values() if is_named else value if isinstance(value, list) else [value]:
            yield from subschemas(inner)


def changed(rng, schema):
    result = copy.deepcopy(schema)
    part = rng.choice([result, *subschemas(result)])
    if rng.random() < 0.6:
        del part[rng.choice(list(part))]
    if result == schema or rng.random() < 0.3:
        part.update(random_keywords(rng, 1))
    return result


class JsonCompatibility(RegistryTest):
    def test_random_changes(self):
        """Property: after a compatible change, valid values stay valid. Fails if a rule accepts too much, or hardly anything."""
        api = Client(self.start_node("transaction.state.log.num.partitions=1").url + "/registry")
        accepted = 0
        for seed in range(SEEDS):
            rng = random.Random(seed)
            old = random_schema(rng)
            self.assertIsInstance(api.register(f"s{seed}", json.dumps(old), schemaType="JSON"), int)
            valid = list(filter(Draft202012Validator(old).is_valid, VALUES))
            for new in (changed(rng, old) for _ in range(CHANGES)):
                body = {"schemaType": "JSON", "schema": json.dumps(new)}
                if api(f"POST /compatibility/subjects/s{seed}/versions", body)["is_compatible"]:
                    accepted += 1
                    lost = list(itertools.filterfalse(Draft202012Validator(new).is_valid, valid))
                    self.assertEqual(lost, [], f"seed {seed}: {json.dumps(old)} to {json.dumps(new)}")
        self.assertGreater(accepted, SEEDS * CHANGES / 3)
