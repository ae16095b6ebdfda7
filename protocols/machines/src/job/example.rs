//! A value that fits a JSON schema, for answers that no script gives.

use serde_json::{Map, Value as Json, json};

/// A schema can refer to itself, so an example has at most so many values.
const MOST_VALUES: u32 = 1_000;
const DEEPEST: u32 = 8;

/// Patterns and other rare constraints are ignored.
pub(super) fn of(schema: &Json) -> Json {
    Example { root: schema, left: MOST_VALUES }.value(schema, 0)
}

struct Example<'a> {
    root: &'a Json,
    left: u32,
}

impl Example<'_> {
    fn value(&mut self, schema: &Json, depth: u32) -> Json {
        if self.left == 0 || depth > 2 * DEEPEST {
            return Json::Null;
        }
        self.left -= 1;

        let path = schema["$ref"].as_str().and_then(|it| it.strip_prefix('#'));
        let choices = ["anyOf", "oneOf", "allOf"].iter().find_map(|key| schema[key].as_array());
        let choice = choices.and_then(|all| all.iter().find(|it| it["type"] != "null"));
        if let Some(other) = path.and_then(|path| self.root.pointer(path)).or(choice) {
            return self.value(other, depth + 1);
        }
        if let Some(fixed) = schema.get("const").or_else(|| schema["enum"].get(0)) {
            return fixed.clone();
        }

        match schema["type"].as_str().or_else(|| schema["type"][0].as_str()) {
            Some("string") => json!("example"),
            Some("integer" | "number") => {
                let above =
                    schema["exclusiveMinimum"].as_i64().map(|it| json!(it.saturating_add(1)));
                schema.get("minimum").cloned().or(above).unwrap_or(json!(1))
            }
            Some("boolean") => json!(true),
            Some("null") => Json::Null,
            Some("array") => {
                let count = schema["minItems"].as_u64().unwrap_or(0).max((depth < DEEPEST).into());
                (0..count.min(self.left.into()))
                    .map(|_| self.value(&schema["items"], depth + 1))
                    .collect()
            }
            _ => {
                let mut fields = Map::new();
                for (name, field) in schema["properties"].as_object().into_iter().flatten() {
                    fields.insert(name.clone(), self.value(field, depth + 1));
                }
                fields.into()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn an_example_follows_references_and_ends() {
        let schema = json!({
            "$defs": { "vote": { "enum": ["yes", "no"] } },
            "properties": {
                "votes": { "type": "array", "minItems": 2, "items": { "$ref": "#/$defs/vote" } },
                "score": { "anyOf": [{ "type": "null" }, { "type": "integer", "minimum": 3 }] },
            },
        });
        assert_eq!(super::of(&schema), json!({ "votes": ["yes", "yes"], "score": 3 }));

        let endless = json!({ "properties": { "a": { "$ref": "#" }, "b": { "$ref": "#" } } });
        assert!(super::of(&endless).is_object());
    }
}
