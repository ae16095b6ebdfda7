//! The accuracy and the cost of asking groups in turn, counted from what agents answer and without any run.

use std::collections::BTreeMap;

/// An answer is 0 if it is right, and otherwise numbers the wrong answers to its question.
const RIGHT: u8 = 0;
const NO_ANSWER: u8 = u8::MAX;

const MOST_AGENTS: usize = AnswerPatterns::MOST_AGENTS;

type Answers = [u8; MOST_AGENTS];

/// What some agents answer to many questions. Agents are numbered from the best, which breaks a tie.
#[derive(Clone, Debug, Default)]
pub struct AnswerPatterns {
    /// The questions to which the agents give the same answers: their number, and by agent what its calls cost.
    patterns: BTreeMap<Answers, (f64, [f64; MOST_AGENTS])>,
    questions: f64,
}

impl AnswerPatterns {
    /// The most agents.
    pub const MOST_AGENTS: usize = 16;

    /// Adds a question with its truth, and by agent the answer and its cost.
    ///
    /// # Panics
    /// If there are too many agents.
    pub fn add(&mut self, truth: u32, said: &[Option<u32>], costs: &[f64]) {
        assert!(said.len() <= MOST_AGENTS, "a pattern has room for each agent");
        let (count, sums) = self.patterns.entry(numbered(truth, said)).or_default();
        sums.iter_mut().zip(costs).for_each(|(sum, cost)| *sum += cost);
        *count += 1.0;
        self.questions += 1.0;
    }

    /// The share of right decisions and the mean cost, if these `groups` are asked until one answer leads by the size of
    /// the first. `weights` is by agent. Those that are `lost` give no answer, and a `liar` gives the wrong one that most
    /// others give.
    pub fn score(
        &self,
        groups: &[Vec<usize>],
        weights: &[u32],
        lost: &[usize],
        liar: Option<usize>,
    ) -> [f64; 2] {
        let (mut right, mut cost) = (0.0, 0.0);
        for (answers, (count, costs)) in &self.patterns {
            let mut answers = *answers;
            lost.iter().for_each(|agent| answers[*agent] = NO_ANSWER);
            if let Some(liar) = liar {
                answers[liar] =
                    worst_lie(&answers, groups.iter().flatten().filter(|it| **it != liar));
            }

            let (is_right, asked) = decide(groups, &answers, weights);
            right += if is_right { *count } else { 0.0 };
            cost += groups[..asked].iter().flatten().map(|agent| costs[*agent]).sum::<f64>();
        }
        [right / self.questions, cost / self.questions]
    }
}

fn numbered(truth: u32, said: &[Option<u32>]) -> Answers {
    let (mut answers, mut known) = ([NO_ANSWER; MOST_AGENTS], vec![truth]);
    for (answer, said) in answers.iter_mut().zip(said) {
        let Some(said) = said else { continue };
        if !known.contains(said) {
            known.push(*said);
        }
        *answer = known.iter().position(|it| it == said).expect("it is known now") as u8;
    }
    answers
}

fn worst_lie<'a>(answers: &Answers, honest: impl Iterator<Item = &'a usize>) -> u8 {
    let mut counts = [0_u8; MOST_AGENTS + 1];
    for answer in honest.map(|agent| answers[*agent]).filter(|it| *it != NO_ANSWER) {
        counts[usize::from(answer)] += 1;
    }
    (1..=MOST_AGENTS as u8)
        .max_by_key(|answer| counts[usize::from(*answer)])
        .expect("there are wrong answers")
}

/// Whether groups come to the right answer, and how many of them are asked.
fn decide(groups: &[Vec<usize>], answers: &Answers, weights: &[u32]) -> (bool, usize) {
    // By answer: its agents, their weight, and the best of them.
    let mut tally = [(0_usize, 0_u32, usize::MAX); MOST_AGENTS + 1];
    let (mut asked, mut kinds) = (0, 1);
    for group in groups {
        asked += 1;
        for &agent in group.iter().filter(|it| answers[**it] != NO_ANSWER) {
            let answer = usize::from(answers[agent]);
            let (count, weight, best) = tally[answer];
            tally[answer] = (count + 1, weight + weights[agent], best.min(agent));
            kinds = kinds.max(answer + 1);
        }

        let [mut most, mut second] = [0; 2];
        for (count, ..) in &tally[..kinds] {
            second = second.max(most.min(*count));
            most = most.max(*count);
        }
        if most - second >= groups[0].len() {
            break;
        }
    }

    let (count, weight, best) = tally[usize::from(RIGHT)];
    let is_beaten =
        |other: &(usize, u32, usize)| other.1 > weight || other.1 == weight && other.2 < best;
    (count > 0 && !tally[1..kinds].iter().any(is_beaten), asked)
}
