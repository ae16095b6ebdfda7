//! The recipe of a sweep: everything that is needed to plan it again, stored in its folder.
//!
//! The scenario files are kept word for word, each with those that it extends, and beside them
//! what the command line laid over them. So a folder can be gone on with, merged or replayed
//! without the files that it was made from, on a machine that never had them.

use std::ffi::OsStr;
use std::fs;
use std::path::Path;

use serde_json::{Value as Json, json};
use sim_core::digest::Digest;

use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::lists::push_new;
use crate::base::seeds::Seeds;
use crate::base::terminal::Terminal;
use crate::load::catalog::{ScenarioFile, stored_name};
use crate::load::draft::file::unknown_format;
use crate::load::migrate;
use crate::load::moved;
use crate::load::scenario::{self, Overrides, Recorded, Scenario};
use crate::runs::plan::Plan;
use crate::runs::precision::Precision;
use crate::runs::results::{self, Folder, MANIFEST, SCHEMA, slug};

/// All that is needed to plan a sweep again.
#[derive(Clone)]
pub struct PlanFile {
    /// The digest of what is run.
    pub id: String,
    /// The scenarios, with the files that they are made of.
    pub scenarios: Vec<Recorded>,
    /// What the command line laid over them.
    pub overrides: Overrides,
    /// The seeds; the most of them, if the sweep stops by itself.
    pub seeds: Seeds,
    /// When the sweep stops by itself.
    pub until: Option<Precision>,
    /// The builds that made the runs, as each calls itself.
    pub engines: Vec<String>,
}

impl PlanFile {
    /// The recipe of a plan.
    pub fn of(plan: &Plan, overrides: Overrides, until: Option<Precision>) -> Self {
        let scenarios = plan.scenarios.iter().map(Scenario::recorded).collect();
        let (id, seeds, engines) = (results::id(plan), plan.seeds.clone(), Vec::new());
        Self { id, scenarios, overrides, seeds, until, engines }
    }

    pub(crate) fn edits(&self) -> Edits {
        Edits::from(&self.overrides)
    }

    /// The recipe in a folder.
    ///
    /// # Errors
    /// When there is none, it cannot be understood, or is not what was written.
    pub fn read(dir: &Path) -> Result<Self, Error> {
        let (mut recipe, manifest) = Self::read_with_manifest(dir)?;
        migrate::recipes::name_corrections(&manifest, &mut recipe.overrides);
        Ok(recipe)
    }

    /// The recipe in a folder, for new runs, which assume what its files leave open.
    pub(crate) fn read_for_new_runs(dir: &Path) -> Result<Self, Error> {
        let (mut recipe, _) = Self::read_with_manifest(dir)?;
        recipe.engines.clear();
        Ok(recipe)
    }

    fn read_with_manifest(dir: &Path) -> Result<(Self, Json), Error> {
        let manifest = manifest(dir)?.ok_or_else(|| {
            let message = format!("{} has no {MANIFEST}, so it holds no sweep", dir.display());
            Error::usage(message, format!("synod sweep SCENARIO -o {}", dir.display()))
        })?;
        let recipe = parse(&manifest, dir)?;
        Ok((recipe.ok_or_else(|| foreign(dir, "its manifest is incomplete"))?, manifest))
    }

    /// Plans the sweep again, under these seeds or those that it had.
    ///
    /// # Errors
    /// When this build cannot read its scenarios.
    pub fn plan(&self, seeds: Option<Seeds>) -> Result<Plan, Error> {
        crate::load::permit::distrust();
        let colours = Terminal::colours_errors();
        let scenarios =
            scenario::restore(&self.scenarios, &self.overrides, colours).map_err(|error| {
                let Error::Invalid(wrong) = error else { return error };
                let id = &self.id;
                Error::Foreign {
                    message: format!("this build cannot read the scenario of sweep {id}:\n{wrong}"),
                    next: "use the build that made the runs, or synod sweep SCENARIO -o DIR".into(),
                }
            })?;
        Plan::new(scenarios, Some(seeds.unwrap_or_else(|| self.seeds.clone())))
    }

    /// The same with the settings that the runs in its folder were made with, where today's defaults are other ones.
    pub(crate) fn plan_in(&self, dir: &Path, seeds: Option<Seeds>) -> Result<Plan, Error> {
        let today = self.plan(seeds.clone());
        if today.as_ref().is_ok_and(|plan| self.id.starts_with(&results::id(plan))) {
            return today;
        }
        // Today's readers may refuse a data file, which the resolved file has as it was read.
        let resolved = || super::resolved::scenarios(dir, &self.stems(), &self.scenarios);
        let stored = self.with_stored_answers(dir).or_else(|| today.is_err().then(resolved)?);
        let mut plan = match stored {
            Some(scenarios) => {
                Plan::new(scenarios, Some(seeds.unwrap_or_else(|| self.seeds.clone())))?
            }
            None => today?,
        };
        super::resolved::restore(&mut plan, dir, &self.stems());
        // The columns of a plan follow from the settings of its points.
        let seeds = plan.seeds.clone();
        Plan::new(plan.into_scenarios(), Some(seeds))
    }

    /// The scenarios with the recorded answers as they were read for the stored runs, if they have any. Today's reader
    /// may take other columns of the same files, or refuse them.
    fn with_stored_answers(&self, dir: &Path) -> Option<Vec<Scenario>> {
        let mut scenarios = Vec::new();
        for (stem, recorded) in self.stems().iter().zip(&self.scenarios) {
            let mut overrides = self.overrides.clone();
            overrides.set.push(super::resolved::answers(dir, stem)?);
            scenarios
                .extend(scenario::restore(std::slice::from_ref(recorded), &overrides, false).ok()?);
        }
        Some(scenarios)
    }

    /// The digest of all that is planned from, but for the seeds: it tells whether somebody changed
    /// the files in the folder.
    fn digest(&self) -> String {
        self.digest_of(|text| {
            if moved::is_place(text) { moved::without_folder(text) } else { text.to_owned() }
        })
    }

    /// The same of these parts of the texts.
    fn digest_of(&self, part: fn(&str) -> String) -> String {
        let files = self.scenarios.iter().flat_map(|scenario| &scenario.files);
        let texts: Vec<String> = files.map(|found| part(&found.text)).collect();
        let Overrides { set, over, profile } = &self.overrides;
        format!("{:016x}", Digest::of(&(texts, set, over, profile)))
    }

    /// Whether an earlier release planned this from the same files and words.
    pub(crate) fn is_migrated_form_of(&self, today: &Self) -> bool {
        let set = migrate::recipes::own_edits(&self.overrides.set);
        let overrides = Overrides { set, ..self.overrides.clone() };
        let own = Self { overrides, ..self.clone() };
        own.overrides.set != self.overrides.set && own.digest() == today.digest()
    }

    /// Takes in which builds made more of the runs.
    pub(crate) fn add_engines(&mut self, engines: Vec<String>) {
        for engine in engines {
            push_new(&mut self.engines, engine);
        }
    }

    /// Writes the scenario files into the folder.
    ///
    /// # Errors
    /// When it does not take them.
    pub fn write(&self, folder: &Folder) -> Result<(), Error> {
        for (stem, scenario) in self.stems().iter().zip(&self.scenarios) {
            for (depth, found) in scenario.files.iter().enumerate() {
                let name = stored_name(stem, depth);
                let text = match moved::is_place(&found.text) {
                    true => &moved::stored_in(&folder.dir().join(&name), &found.text),
                    false => &found.text,
                };
                folder.write(&name, text.as_bytes())?;
            }
        }
        Ok(())
    }

    /// The names of the scenarios in the folder, without endings.
    pub(crate) fn stems(&self) -> Vec<String> {
        let mut stems: Vec<String> = Vec::new();
        for (index, scenario) in self.scenarios.iter().enumerate() {
            let slug = slug(&scenario.name);
            let stem = match self.scenarios.len() {
                1 => "scenario".to_owned(),
                // Different names may become one.
                _ if stems.contains(&format!("scenario-{slug}")) => {
                    format!("scenario-{index}-{slug}")
                }
                _ => format!("scenario-{slug}"),
            };
            stems.push(stem);
        }
        stems
    }

    /// The recipe as manifests hold it.
    pub fn json(&self) -> Json {
        let stems = self.stems();
        let scenarios: Vec<Json> = stems
            .iter()
            .zip(&self.scenarios)
            .map(|(stem, scenario)| {
                let files = scenario.files.iter().enumerate().map(|(depth, found)| {
                    json!({
                        "file": stored_name(stem, depth), "shown": found.shown, "stem": found.stem,
                    })
                });
                json!({
                    "name": scenario.name,
                    "reference": scenario.reference,
                    "files": files.collect::<Vec<_>>(),
                })
            })
            .collect();
        json!({
            "scenarios": scenarios,
            "set": self.overrides.set,
            "over": self.overrides.over,
            "profile": self.overrides.profile,
            "seeds": self.seeds.to_string(),
            "until_ci": self.until.as_ref().map(ToString::to_string),
            "digest": self.digest(),
        })
    }
}

/// Refuses a folder that this build cannot go on with, and says which builds worked there.
///
/// # Errors
/// When its manifest is of another form, or cannot be read.
pub(crate) fn check(dir: &Path) -> Result<Vec<String>, Error> {
    manifest(dir).map(|manifest| manifest.as_ref().map_or_else(Vec::new, engines))
}

/// How many runs the manifest of a folder counts.
pub(crate) fn runs_made(dir: &Path) -> Result<u64, Error> {
    Ok(manifest(dir)?.and_then(|manifest| manifest["runs"]["made"].as_u64()).unwrap_or(0))
}

/// The builds that made the runs. The oldest manifests name only the one that wrote them.
fn engines(manifest: &Json) -> Vec<String> {
    let named = manifest["engines"]
        .as_array()
        .map_or(std::slice::from_ref(&manifest["engine"]), Vec::as_slice);
    named.iter().filter_map(Json::as_str).map(str::to_owned).collect()
}

/// The manifest of a folder, if there is one.
pub(super) fn manifest(dir: &Path) -> Result<Option<Json>, Error> {
    let path = dir.join(MANIFEST);
    let text = match fs::read_to_string(&path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
        text => text.map_err(Error::io("read", path))?,
    };
    let manifest: Json = serde_json::from_str(&text)
        .map_err(|error| foreign(dir, &format!("{MANIFEST} is invalid: {error}")))?;
    let schema = manifest["schema"].as_str().unwrap_or("unknown");
    if let Some(reason) = manifest["format"].as_i64().and_then(unknown_format) {
        return Err(foreign(dir, &reason));
    }
    if schema == SCHEMA {
        return Ok(Some(manifest));
    }
    let schema = crate::base::diagnostic::clean(schema);
    Err(foreign(dir, &format!("its schema is {schema}, but this build reads {SCHEMA}")))
}

fn foreign(dir: &Path, why: &str) -> Error {
    Error::Foreign {
        message: format!("this build cannot use {}: {why}", dir.display()),
        next: "use the build that made the runs, or synod sweep SCENARIO -o DIR".into(),
    }
}

/// The recipe in a manifest; `None` if something is lacking.
fn parse(manifest: &Json, dir: &Path) -> Result<Option<PlanFile>, Error> {
    let json = &manifest["recipe"];
    let words = |list: &Json| -> Option<Vec<String>> {
        list.as_array()?.iter().map(|word| word.as_str().map(str::to_owned)).collect()
    };
    let mut scenarios = Vec::new();
    for scenario in json["scenarios"].as_array().map_or(&[][..], Vec::as_slice) {
        let mut files = Vec::new();
        for file in scenario["files"].as_array().map_or(&[][..], Vec::as_slice) {
            let [Some(name), Some(shown), Some(stem)] =
                ["file", "shown", "stem"].map(|key| file[key].as_str())
            else {
                return Ok(None);
            };
            // No name leads out of the folder.
            if Path::new(name).file_name() != Some(OsStr::new(name)) {
                return Ok(None);
            }
            let path = dir.join(name);
            let text = fs::read_to_string(&path).map_err(Error::io("read", path))?;
            let (shown, stem) = (shown.to_owned(), stem.to_owned());
            files.push(ScenarioFile { shown, stem, text, folder: None });
        }
        let [Some(name), Some(reference)] =
            ["name", "reference"].map(|key| scenario[key].as_str().map(str::to_owned))
        else {
            return Ok(None);
        };
        scenarios.push(Recorded { name, reference, files });
    }
    let whole = || {
        let id = manifest["id"].as_str()?.to_owned();
        let overrides = Overrides {
            set: words(&json["set"])?,
            over: words(&json["over"])?,
            profile: json["profile"].as_str().map(str::to_owned),
        };
        let seeds = json["seeds"].as_str()?.parse().ok()?;
        let until = match json["until_ci"].as_str() {
            Some(until) => Some(until.parse().ok()?),
            None => None,
        };
        let is_whole = !scenarios.is_empty() && scenarios.iter().all(|s| !s.files.is_empty());
        let engines = engines(manifest);
        is_whole.then_some(PlanFile { id, scenarios, overrides, seeds, until, engines })
    };
    let mut recipe = whole();
    // Old manifests have no digest, or one that covers the folder of a program.
    let has = |recipe: &PlanFile, digest: &str| {
        recipe.digest() == digest || recipe.digest_of(str::to_owned) == digest
    };
    match (&recipe, json["digest"].as_str()) {
        (Some(recipe), Some(digest)) if !has(recipe, digest) => Err(Error::Foreign {
            message: format!(
                "the scenario files in {} were changed after the runs were made",
                dir.display()
            ),
            next: "restore the files, or synod sweep SCENARIO, with the original file".into(),
        }),
        _ => {
            let scenarios = recipe.iter_mut().flat_map(|recipe| &mut recipe.scenarios);
            for found in scenarios.flat_map(|scenario| &mut scenario.files) {
                found.text = moved::scenario_opened_from(&dir.join(MANIFEST), &found.text);
            }
            if let Some(PlanFile { scenarios, overrides, .. }) = &mut recipe {
                migrate::recipes::name_defaults(manifest, scenarios, overrides);
            }
            Ok(recipe)
        }
    }
}
