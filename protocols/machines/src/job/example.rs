//! A value that fits a JSON schema, for answers that no script gives.

mod string;

use serde_json::{Map, Value as Json, json};

use super::api::items;

/// A schema can refer to itself, so an example has at most so many values. From this depth on, it has only what it must.
const MOST_VALUES: u32 = 10_000;
const DEEP: u32 = 8;

/// The keywords that an example may violate.
const NOT_MET: [&str; 6] =
    ["not", "if", "contains", "minProperties", "propertyNames", "dependentSchemas"];

/// Also returns a keyword that the value may not meet.
pub(super) fn of(schema: &Json) -> (Json, Option<&'static str>) {
    let mut example = Example { root: schema, left: MOST_VALUES, unmet: None };
    (example.value(schema, 0), example.unmet)
}

struct Example<'a> {
    root: &'a Json,
    left: u32,
    unmet: Option<&'static str>,
}

impl Example<'_> {
    fn miss(&mut self, keyword: &'static str) -> Json {
        self.unmet.get_or_insert(keyword);
        Json::Null
    }

    fn value(&mut self, schema: &Json, depth: u32) -> Json {
        if self.left == 0 || depth > 8 * DEEP {
            return self.miss("$ref");
        }
        self.left -= 1;
        if let Some(keyword) = NOT_MET.into_iter().find(|it| schema.get(it).is_some()) {
            self.miss(keyword);
        }
        if let Some(simpler) = self.resolved(schema, depth) {
            return self.value(&simpler, depth + 1);
        }
        if let Some(fixed) = schema.get("const").or_else(|| schema["enum"].get(0)) {
            return fixed.clone();
        }

        let types = Vec::from_iter(
            items(&schema["type"]).iter().chain([&schema["type"]]).filter_map(Json::as_str),
        );
        match types.iter().copied().min_by_key(|it| (*it == "null") != (depth >= DEEP)) {
            Some("string") => {
                string::of(schema).map_or_else(|keyword| self.miss(keyword), Json::from)
            }
            Some(kind @ ("integer" | "number")) => {
                number(schema, kind == "integer").unwrap_or_else(|| self.miss("multipleOf"))
            }
            Some("boolean") => json!(true),
            Some("null") => Json::Null,
            Some("array") => self.array(schema, depth),
            _ => self.object(schema, depth),
        }
    }

    /// The schema with one reference, choice or list of parts replaced by what it stands for. `None` if it has none.
    fn resolved(&mut self, schema: &Json, depth: u32) -> Option<Json> {
        let mut rest = schema.as_object()?.clone();
        let parts = if let Some(path) = rest.remove("$ref") {
            let target = path.as_str().and_then(|it| self.root.pointer(it.strip_prefix('#')?));
            vec![target.cloned().unwrap_or_else(|| self.miss("$ref"))]
        } else if let Some(choices) = rest.remove("anyOf").or_else(|| rest.remove("oneOf")) {
            // Null says least, and ends a recursion. So does a choice that refers to nothing.
            let rank = |it: &&Json| match depth >= DEEP {
                true => (it["type"] != "null", it.get("$ref").is_some()),
                false => (it["type"] == "null", false),
            };
            Vec::from_iter(items(&choices).iter().min_by_key(rank).cloned())
        } else {
            items(&rest.remove("allOf")?).to_vec()
        };

        for (keyword, value) in parts.iter().filter_map(Json::as_object).flatten() {
            match (keyword.as_str(), rest.entry(keyword).or_insert_with(|| value.clone()), value) {
                (_, own, _) if *own == *value => {}
                ("properties", Json::Object(own), Json::Object(more)) => own.extend(more.clone()),
                ("required", Json::Array(own), Json::Array(more)) => own.extend(more.clone()),
                ("title" | "description" | "default" | "examples", ..) => {}
                _ => _ = self.miss("allOf"),
            }
        }
        Some(rest.into())
    }

    fn array(&mut self, schema: &Json, depth: u32) -> Json {
        let first = items(&schema["prefixItems"]);
        let usual = if first.is_empty() { u64::from(depth < DEEP) } else { first.len() as u64 };
        let count = schema["minItems"].as_u64().unwrap_or(0).max(usual);
        let count = count.min(schema["maxItems"].as_u64().unwrap_or(u64::MAX));
        if count > 1 && schema["uniqueItems"] == true {
            self.miss("uniqueItems");
        }
        if count > self.left.into() {
            return self.miss("minItems");
        }

        let mut all = Vec::new();
        for place in 0..count as usize {
            all.push(self.value(first.get(place).unwrap_or(&schema["items"]), depth + 1));
        }
        all.into()
    }

    fn object(&mut self, schema: &Json, depth: u32) -> Json {
        let (required, mut fields) = (items(&schema["required"]), Map::new());
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            if depth < DEEP || required.iter().any(|it| it == name) {
                fields.insert(name.clone(), self.value(field, depth + 1));
            }
        }
        for name in required.iter().filter_map(Json::as_str) {
            if !fields.contains_key(name) {
                fields.insert(
                    name.to_owned(),
                    self.value(&schema["additionalProperties"], depth + 1),
                );
            }
        }
        fields.into()
    }
}

/// The first that fits of 1, and the numbers next to each bound.
fn number(schema: &Json, is_integer: bool) -> Option<Json> {
    let [least, above, most, below, step] =
        ["minimum", "exclusiveMinimum", "maximum", "exclusiveMaximum", "multipleOf"]
            .map(|key| schema[key].as_f64());
    let fits = |number: &f64| {
        least.is_none_or(|it| *number >= it)
            && above.is_none_or(|it| *number > it)
            && most.is_none_or(|it| *number <= it)
            && below.is_none_or(|it| *number < it)
            && step.is_none_or(|it| (number / it).fract() == 0.0)
            && (!is_integer || number.fract() == 0.0)
    };

    let (unit, mut candidates) = (step.unwrap_or(1.0), vec![1.0]);
    let bounds = Vec::from_iter([least, above, most, below].into_iter().flatten());
    for bound in bounds.iter().chain(&[1.0]) {
        let nearest = (bound / unit).round();
        candidates.extend([0.0, 1.0, -1.0, 2.0, -2.0].map(|steps| (nearest + steps) * unit));
    }
    candidates.extend(bounds.windows(2).map(|pair| pair[0].midpoint(pair[1])));

    let number = candidates.into_iter().find(fits)?;
    Some(if number as i64 as f64 == number { json!(number as i64) } else { json!(number) })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::of;

    #[test]
    fn an_example_follows_references_and_ends() {
        let schema = json!({
            "$defs": { "vote": { "enum": ["yes", "no"] } },
            "properties": {
                "votes": { "type": "array", "minItems": 2, "items": { "$ref": "#/$defs/vote" } },
                "score": { "anyOf": [{ "type": "null" }, { "type": "integer", "minimum": 3 }] },
            },
        });
        assert_eq!(of(&schema), (json!({ "votes": ["yes", "yes"], "score": 3 }), None));

        let mut endless = json!({ "properties": { "a": { "$ref": "#" }, "b": { "$ref": "#" } } });
        assert_eq!(of(&endless).1, None);
        endless["required"] = json!(["a"]);
        assert_eq!(of(&endless).1, Some("$ref"));
    }

    #[test]
    fn a_keyword_that_is_not_met_is_named() {
        assert_eq!(of(&json!({ "type": "string", "not": { "const": "example" } })).1, Some("not"));
        assert_eq!(of(&json!({ "type": "string", "pattern": "(?=a)" })).1, Some("pattern"));
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_number_lies_between_its_bounds(low in -50.0..50.0, width in 0.001..20.0, step in 1..7_i64) {
            let schema = json!({ "type": "number", "exclusiveMinimum": low, "exclusiveMaximum": low + width });
            let number = of(&schema).0.as_f64().unwrap();
            prop_assert!(low < number && number < low + width);

            let number = of(&json!({ "type": "integer", "exclusiveMinimum": low, "multipleOf": step })).0.as_i64().unwrap();
            prop_assert!(number as f64 > low && number % step == 0);
        }

        #[test]
        fn a_string_matches_its_pattern(parts in prop::collection::vec((0..5_usize, 0..4_usize), 1..5), least in 0..9_usize) {
            let (atoms, counts) = (["[A-D]", r"\d", "(ab|c)", r"[^\w]", "."], ["", "?", "{2,3}", "+"]);
            let pattern = format!("^{}x*$", String::from_iter(parts.iter().flat_map(|it| [atoms[it.0], counts[it.1]])));
            let (text, unmet) = of(&json!({ "type": "string", "pattern": pattern, "minLength": least }));
            let text = text.as_str().unwrap();
            prop_assert!(unmet.is_none() && text.len() >= least && regex_lite::Regex::new(&pattern).unwrap().is_match(text));
        }
    }
}
