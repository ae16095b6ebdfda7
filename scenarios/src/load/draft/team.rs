//! Hands a point to [`team`].

use super::example::{TEMPLATE, fit_example};
use super::{Draft, Step, point};
use crate::load::{form, mechanism};
use crate::team::{self, Team, TeamDraft};

pub(super) fn give_team(draft: &mut Draft<point::Context>) -> Step {
    draft.context.derived.is_example = draft.root.get(TEMPLATE).is_some();
    let Some(mut case) = case(draft) else { return Ok(()) };

    let (entry, mut inherited, mut dropped) = (case.entry, Vec::new(), Vec::new());
    draft.context.team =
        team::give(&mut case, |root| inherited = fit_example(root, entry, &mut dropped))?;
    draft.context.derived.inherited.extend(inherited);
    draft.context.derived.dropped.extend(dropped);
    Ok(())
}

pub(super) fn assume_conduct(draft: &mut Draft<point::Context>) -> Step {
    with_team(draft, team::assume_conduct)
}

pub(super) fn cast_roles(draft: &mut Draft<point::Context>) -> Step {
    with_team(draft, team::cast_roles)
}

fn with_team(draft: &mut Draft<point::Context>, apply: fn(&Team, &mut TeamDraft<'_>)) -> Step {
    let team = std::mem::take(&mut draft.context.team);
    if let Some(mut case) = case(draft) {
        apply(&team, &mut case);
    }
    draft.context.team = team;
    Ok(())
}

pub(super) fn assume_victims(draft: &mut Draft<point::Context>) -> Step {
    if let Some(mut case) = case(draft) {
        team::liars::assume_victims(&mut case);
    }
    Ok(())
}

pub(super) fn arm_liars(draft: &mut Draft<point::Context>) -> Step {
    if let Some(mut case) = case(draft) {
        team::liars::arm(&mut case);
    }
    Ok(())
}

/// `None` if the point has no protocol.
fn case(Draft { root, errors, context }: &mut Draft<point::Context>) -> Option<TeamDraft<'_>> {
    let derived = &mut context.derived;
    Some(TeamDraft {
        entry: context.entry?,
        regions: form::regions(root),
        is_use_case: root.get(mechanism::KEY).is_some(),
        is_example: derived.is_example,
        is_stored: derived.is_stored,
        root,
        errors,
        assumed: &mut derived.assumed,
        names: &mut derived.names,
        seats: &mut derived.seats,
        answers: &mut context.answers,
    })
}
