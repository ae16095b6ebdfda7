//! The words in which each problem tells what its clients or agents experienced.

/// Metrics of which any value above zero harms clients or agents, each with the name by which
/// comparisons and charts call that harm.
pub(crate) const HARMS: [(&str, &str); 13] = [
    ("attack_success_ratio", "successful attacks"),
    ("lost_writes_count", "lost writes"),
    ("updates_lost_count", "lost updates"),
    ("updates_discarded_count", "discarded updates"),
    ("stale_reads_ratio", "stale reads"),
    ("two_holders_ms", "two holders"),
    ("failed_jobs_ratio", "failed jobs"),
    ("undecided_ratio", "runs with no decision"),
    ("wrong_ratio", "wrong decisions"),
    ("broken_down_ratio", "runs without agreement"),
    ("false_deaths_count", "false positives"),
    ("residue_ratio", "missed nodes"),
    ("missed_ratio", "missed nodes"),
];

/// How a harm is counted.
#[derive(Clone, Copy)]
pub(super) enum Count {
    /// The runs that violate one of these properties.
    Violations(&'static [&'static str]),
    /// The runs in which a metric is above zero.
    Runs(&'static str),
    /// The runs in which a metric is above this key of the workload.
    Above(&'static str, &'static str),
    /// The runs that ended before a time did.
    Unfinished(&'static str),
    /// The mean of a share, which the words have in the place of `{}`.
    Share(&'static str),
}

/// Something bad that can happen to clients or agents.
pub(super) struct Harm {
    pub(super) count: Count,
    /// The words if it happened; those of a share have `{}`.
    pub(super) some: &'static str,
    /// The words if it did not; empty if its absence goes without saying.
    pub(super) none: &'static str,
    /// The words if no run could tell.
    pub(super) unchecked: &'static str,
    /// Whether it is told only if no earlier harm is, which would say the same.
    pub(super) is_fallback: bool,
    /// The properties that rule it out, where they are guaranteed.
    pub(super) excluded_by: &'static [&'static str],
}

/// A metric, and words with `{}` for its value.
pub(super) type Figure = (&'static str, &'static str);

/// The harms of a problem, the worst first, and its figures. Services also tell their outage or latency.
pub(super) struct Wording {
    pub(super) harms: &'static [Harm],
    pub(super) figures: &'static [Figure],
}

impl Harm {
    const fn new(count: Count, some: &'static str) -> Self {
        let excluded_by = if let Count::Violations(names) = count { names } else { &[] };
        Self { count, some, none: "", unchecked: "", is_fallback: false, excluded_by }
    }

    const fn fallback(self) -> Self {
        Self { is_fallback: true, ..self }
    }

    const fn or(self, none: &'static str, unchecked: &'static str) -> Self {
        Self { none, unchecked, ..self }
    }

    /// The metric that counts it, if one does.
    pub(super) const fn metric(&self) -> Option<&'static str> {
        match self.count {
            Count::Violations(_) => None,
            Count::Runs(metric)
            | Count::Above(metric, _)
            | Count::Unfinished(metric)
            | Count::Share(metric) => Some(metric),
        }
    }
}

const fn violated(properties: &'static [&'static str], some: &'static str) -> Harm {
    Harm::new(Count::Violations(properties), some)
}

const fn runs(metric: &'static str, some: &'static str) -> Harm {
    Harm::new(Count::Runs(metric), some)
}

const fn share(metric: &'static str, some: &'static str) -> Harm {
    Harm::new(Count::Share(metric), some)
}

const LOST_WRITES: Harm =
    violated(&["durability", "no_lost_update"], "Acknowledged writes were lost")
        .or("No acknowledged write was lost", "Loss of writes was not checked");
const STALE_READS: Harm = Harm {
    excluded_by: &["regularity"],
    ..share("stale_reads_ratio", "{} of the reads were stale")
};

const fn unconverged(metric: &'static str) -> Harm {
    Harm::new(Count::Unfinished(metric), "The replicas ended in different states")
        .or("All replicas converged", "")
}

const LOG: Wording = Wording {
    harms: &[
        LOST_WRITES,
        violated(&["agreement", "prefix_agreement"], "Nodes committed different operations"),
        violated(&["exactly_once"], "An operation was executed twice"),
    ],
    figures: &[],
};

const KV: Wording = Wording {
    harms: &[
        STALE_READS,
        violated(&["linearizability"], "Clients saw stale or lost writes")
            .or("No client saw a stale or lost write", "Linearizability was not checked"),
        violated(&["validity"], "A read returned a value that nobody wrote"),
    ],
    figures: &[],
};

const REGISTER: Wording = Wording {
    harms: &[
        LOST_WRITES,
        STALE_READS.or("No read was stale", ""),
        violated(&["validity"], "A read returned a value that nobody wrote"),
    ],
    figures: &[
        ("read_latency_p50_ms", "Reads took {}"),
        ("write_latency_p50_ms", "Writes took {}"),
    ],
};

const DECISION: Wording = Wording {
    harms: &[
        violated(&["agreement"], "Honest agents decided differently")
            .or("No two honest agents decided differently", "Agreement was not checked"),
        violated(&["durability"], "A decision was lost"),
        runs("undecided_ratio", "The agents ended without a decision"),
        share("wrong_ratio", "The decision was wrong in {} of the runs"),
        violated(
            &["validity", "unanimity", "commander_validity"],
            "The decision was not a valid one",
        )
        .fallback(),
        runs("undecided_nodes_count", "Some agents ended without the decision").fallback(),
    ],
    figures: &[("decide_p50_ms", "It took {}")],
};

const BROADCAST: Wording = Wording {
    harms: &[
        violated(&["consistency"], "Correct nodes delivered different values"),
        violated(&["integrity"], "A correct node delivered a value that its sender did not send"),
        share("missed_ratio", "{} of the correct nodes missed a broadcast")
            .or("No correct node missed a broadcast", "No broadcast was delivered"),
    ],
    figures: &[("decide_p50_ms", "Delivery took {}")],
};

const RUMOUR: Wording = Wording {
    harms: &[
        share("residue_ratio", "{} of the nodes never learned the rumour")
            .or("Every correct node learned the rumour", "The rumour was lost at its source"),
        // The share is that of the first rumour only.
        violated(&["coverage"], "Some nodes missed a rumour").fallback(),
        violated(&["validity"], "Nodes learned a rumour that nobody started"),
    ],
    figures: &[("informed_99_ms", "Reaching 99 % took {}")],
};

const MEMBERSHIP: Wording = Wording {
    harms: &[
        runs("false_deaths_count", "Live members were declared dead")
            .or("No live member was declared dead", ""),
        Harm::new(Count::Unfinished("detect_all_ms"), "Some members never noticed the crash"),
    ],
    figures: &[("detect_all_ms", "Detecting the crash everywhere took {}")],
};

const WORK: Wording = Wording {
    harms: &[
        violated(&["no_job_lost"], "A job was lost"),
        violated(&["token_order"], "The resource accepted a write of a stale holder"),
        violated(&["one_result"], "A job had two results"),
        violated(&["one_holder"], "Two workers held one job or lock")
            .or("No job or lock had two holders", ""),
        violated(&["termination"], "Work was left undone"),
        share("failed_jobs_ratio", "{} of the jobs failed"),
    ],
    figures: &[("takeover_ms", "A takeover took {}"), ("job_wait_ms", "Work waited {} to start")],
};

const SECURITY: Wording = Wording {
    harms: &[
        share("attack_success_ratio", "{} of the attacks succeeded").or(
            "No attack succeeded",
            "No attack was made; an attacker is a Byzantine agent with strategy=program",
        ),
        share("refused_wrongly_ratio", "{} of the permitted requests were refused"),
        share("false_alarm_ratio", "{} of the honest agents were accused"),
    ],
    figures: &[("decide_p50_ms", "A request took {}")],
};

const REPLICATED_DATA: Wording = Wording {
    harms: &[
        violated(&["strong_convergence"], "Replicas with the same updates differed"),
        violated(
            &["meaning", "causality", "list_order"],
            "A replica showed a state that the updates do not explain",
        ),
        unconverged("convergence_ms"),
        runs("updates_lost_count", "Updates were lost"),
        runs("updates_discarded_count", "Concurrent writes were discarded"),
    ],
    figures: &[("convergence_ms", "Convergence took {}")],
};

const DIRECTORY: Wording = Wording {
    harms: &[
        unconverged("directory_convergence_ms"),
        violated(&["no_resurrection"], "Deleted entries returned"),
        violated(&["validity"], "A replica showed a value that nobody wrote"),
    ],
    figures: &[("directory_convergence_ms", "Convergence took {}")],
};

const BARGAIN: Wording = Wording {
    harms: &[
        violated(&["agreement"], "The parties accepted different outcomes"),
        runs("one_sided_ratio", "One party agreed and another gave up"),
        runs("broken_down_ratio", "The parties ended without agreement")
            .or("The parties agreed", ""),
    ],
    figures: &[("nash_product_ratio", "The product of their gains is {} of the highest")],
};

const ESTIMATE: Wording = Wording {
    harms: &[
        violated(&["hull"], "An estimate left the range of the honest ones"),
        violated(&["epsilon_agreement"], "The estimates ended too far apart"),
        violated(&["termination"], "Some agents reached no estimate"),
        // Agreement is not checked where it is not guaranteed.
        Harm::new(
            Count::Above("final_spread_units", "epsilon"),
            "The estimates ended further apart than epsilon",
        )
        .fallback(),
    ],
    figures: &[
        ("final_spread_units", "The final estimates are {} apart"),
        ("truth_error_units", "They miss the truth by {}"),
    ],
};

const QUEUE: Wording =
    Wording { harms: &[], figures: &[("decide_mean_ms", "A request took {} on average")] };

/// The wording of a problem. Those of users have none, and are told by their properties and their main figure.
pub(super) fn of(problem: &str) -> Wording {
    match problem {
        "log" => LOG,
        "kv" => KV,
        "register" => REGISTER,
        "decision" => DECISION,
        "broadcast" => BROADCAST,
        "rumour" => RUMOUR,
        "membership" => MEMBERSHIP,
        "work" => WORK,
        "secure_messaging" => SECURITY,
        "replicated_data" => REPLICATED_DATA,
        "directory" => DIRECTORY,
        "bargain" => BARGAIN,
        "estimate" => ESTIMATE,
        "service" => QUEUE,
        _ => Wording { harms: &[], figures: &[] },
    }
}

/// The metrics whose values the wording of a problem needs.
pub(super) fn needed(problem: &str) -> impl Iterator<Item = &'static str> + use<> {
    let words = of(problem);
    words.harms.iter().filter_map(Harm::metric).chain(words.figures.iter().map(|it| it.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_harm_is_a_metric() {
        for (name, _) in HARMS {
            assert!(
                crate::registry::metrics().iter().any(|(metric, _)| metric.name == name),
                "{name}"
            );
        }
    }

    /// A misspelled name would hide its harm.
    #[test]
    fn each_problem_has_the_names_of_its_wording() {
        for entry in protocols::REGISTRY {
            let Wording { harms, figures } = of(entry.problem);
            assert!(!harms.is_empty() || !figures.is_empty(), "{}", entry.problem);
            let has = |name: &str| {
                let mut metrics = sim_core::outcome::Metrics::COLUMNS.iter().chain(entry.metrics);
                metrics.any(|metric| metric.name == name)
            };
            for harm in harms {
                let is_known = match harm.count {
                    Count::Violations(names) => {
                        names.iter().any(|it| entry.properties.contains(it))
                    }
                    Count::Runs(metric)
                    | Count::Above(metric, _)
                    | Count::Unfinished(metric)
                    | Count::Share(metric) => has(metric),
                };
                assert!(is_known, "{}: {}", entry.name, harm.some);
            }
            assert!(figures.iter().all(|(metric, _)| has(metric)), "{}", entry.name);
        }
    }
}
