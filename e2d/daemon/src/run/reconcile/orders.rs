//! What operators order: judged by the core, carried out by the hands, written into the decision log.
//!
//! A removal and an archive go through the same tracks as the plan's acts, one at a time (S5): they wait
//! for an act that is under way there, and are judged when their turn comes.

use super::Reconciler;
use crate::admin::order::{Answer, Denial, Order, Request};
use crate::run::event::{Event, Outcome};
use e2d_core::action::Action;
use e2d_core::id::MemberId;
use e2d_core::lineage::LineageState;
use e2d_core::observe::World;
use e2d_core::operator::{self, Refused, Will};
use e2d_core::plan::{TRACKS, Track};
use e2d_core::reason::Reason;
use e2d_core::time::Moment;
use std::collections::VecDeque;
use std::time::Duration;

/// How many orders may wait for their turn.
const MOST_WAITING: usize = 4;

/// How long an order about the whole cluster waits for a look at the store.
const LOOKS_WITHIN: Duration = Duration::from_secs(20);

/// How long one to defragment a member waits for what passes: another that has not caught up since its own turn, above all.
const SETTLES_WITHIN: Duration = Duration::from_secs(30);

/// Orders that wait for their track, and those that are on one, each with the answer that it gets when its act is done.
#[derive(Debug, Default)]
pub(super) struct Orders {
    waiting: VecDeque<Waiting>,
    current: [Option<(Waiting, Answer)>; TRACKS.len()],
}

/// An order that is not answered yet.
#[derive(Debug)]
struct Waiting {
    request: Request,
    /// When it came.
    since: Moment,
    /// When a look at the store was asked for that it may rest on.
    asked: Moment,
}

fn track(order: &Order) -> Track {
    if matches!(order, Order::Save) { Track::Backup } else { Track::Members }
}

fn denial(refused: &Refused) -> Denial {
    match refused {
        Refused::NoMember(_) => Denial::NotFound(refused.to_string()),
        Refused::NotLeading { leader: None } | Refused::HeirsAway | Refused::NotLooked => {
            Denial::Later(refused.to_string())
        }
        _ => Denial::Refused(refused.to_string()),
    }
}

/// What is ordered, for the decision log.
fn sentence(request: &Request) -> String {
    let what = match &request.order {
        Order::Hold { reason, span } => format!("hold all automatic acts for {} s: {reason}", span.as_secs()),
        Order::Release => "release automatic acts".to_owned(),
        Order::StepDown => "hand leadership over".to_owned(),
        Order::Remove { member, .. } => format!("remove member {member}"),
        Order::Defragment(member) => format!("defragment member {member}"),
        Order::Save => "take a full archive, and verify it".to_owned(),
        Order::End { will, .. } => match will {
            Will::Pause => "pause the cluster".to_owned(),
            Will::Resume => "let the cluster go on".to_owned(),
            Will::Recover => "recover the cluster from the newest that is left".to_owned(),
            Will::Restore { archive, .. } => format!("have the cluster go back to archive {archive}"),
        },
    };
    format!("{what}; ordered by {}", request.by)
}

/// What is answered when this is done, or, where it is not to be done, would be.
fn done(action: &Action, is_done: bool) -> Answer {
    match action {
        Action::Remove(evidence) => Answer::Removal { removed: is_done, because: evidence.because().to_owned() },
        Action::WriteLineage { lineage, .. } => {
            Answer::Ended { ordered: is_done, what: action.to_string(), seq: lineage.seq }
        }
        other => Answer::Removal { removed: is_done, because: other.to_string() },
    }
}

impl Reconciler {
    /// Takes an order.
    pub(super) async fn obey(&mut self, request: Request) {
        let leaving = self.world.stopping || self.again;
        match &request.order {
            _ if leaving => self.reply(request, Err(Denial::Later("this node is stopping".to_owned()))),
            Order::Hold { reason, span } => {
                let (reason, span) = (reason.clone(), *span);
                let outcome = self.issue_hold(&reason, span).await;
                tracing::info!(reason, seconds = span.as_secs(), "automatic acts are held by an operator");
                self.reply(request, outcome.map(Answer::Hold).map_err(Denial::Failed));
            }
            Order::Release => {
                let outcome = self.issue_hold("", Duration::ZERO).await;
                tracing::info!("automatic acts go on: an operator released them");
                self.reply(request, outcome.map(Answer::Hold).map_err(Denial::Failed));
            }
            Order::StepDown => self.step_down(request),
            Order::Remove { member, dry_run: true } => {
                let judged = operator::remove(&self.world, *member, &request.by);
                let answer =
                    judged.map(|evidence| Answer::Removal { removed: false, because: evidence.because().to_owned() });
                // Nothing was ordered, so nothing is written down.
                let _ = request.answer.send(answer.map_err(|refused| denial(&refused)));
            }
            _ if self.orders.waiting.len() >= MOST_WAITING => {
                self.reply(request, Err(Denial::Later("other orders wait for their turn already".to_owned())));
            }
            Order::Remove { .. } | Order::Defragment(_) | Order::Save | Order::End { .. } => {
                self.wait(request, self.world.now);
            }
        }
    }

    fn step_down(&mut self, request: Request) {
        let heir = match operator::heir(&self.world) {
            Ok(heir) => heir,
            Err(Refused::NotLeading { leader: Some((member, name)) }) => {
                self.reply(request, Ok(Answer::Leader { moved: false, member, name }));
                return;
            }
            Err(refused) => {
                self.reply(request, Err(denial(&refused)));
                return;
            }
        };
        let (hands, facts, planned) = (self.hands.clone(), self.hands.facts(), self.world.now);
        tokio::spawn(async move {
            let outcome = hands.hand_over(heir, planned).await;
            let _ = facts.send(Event::HandedOver { request, heir, outcome }).await;
        });
    }

    /// Leadership was handed over, or not.
    pub(super) fn handed_over(&mut self, request: Request, heir: MemberId, outcome: Result<(), String>) {
        let listed = self.world.members().unwrap_or_default().iter().find(|member| member.id == heir);
        let name = listed.map(|member| member.name.clone()).unwrap_or_default();
        let answer = outcome.map(|()| Answer::Leader { moved: true, member: heir, name });
        self.reply(request, answer.map_err(Denial::Failed));
    }

    /// Has an order wait for its turn. What is ordered of the whole cluster rests on what the store holds from now on, and so does a backup.
    fn wait(&mut self, request: Request, since: Moment) {
        if matches!(request.order, Order::End { .. } | Order::Save) {
            self.looked += 1;
            self.wrote = self.looked;
        }
        self.orders.waiting.push_back(Waiting { request, since, asked: self.world.now });
    }

    /// Whether an order is to wait for a look at the store, or, where that tells whether there is a quorum, for etcd's next answer.
    fn waits_for_look(&self, waiting: &Waiting) -> bool {
        let World { now, store, trouble, etcd, policy, .. } = &self.world;
        let pauses = matches!(waiting.request.order, Order::End { will: Will::Pause, .. }) && self.world.serves();
        if pauses && etcd.read_at <= Some(waiting.asked) && now.since(waiting.asked) < policy.observation_ttl {
            return true;
        }
        let looks = store.iter().map(|seen| seen.at).chain(trouble.iter().map(|seen| seen.at));
        let rests_on_store = matches!(waiting.request.order, Order::End { .. } | Order::Save);
        rests_on_store && now.since(waiting.since) < LOOKS_WITHIN && looks.max().is_none_or(|at| at <= waiting.asked)
    }

    /// Begins the orders whose turn it is.
    pub(super) fn begin_orders(&mut self) {
        for on in TRACKS.into_iter().filter(|on| self.is_idle(*on)).collect::<Vec<_>>() {
            let is_due = |waiting: &Waiting| track(&waiting.request.order) == on && !self.waits_for_look(waiting);
            let turn = self.orders.waiting.iter().position(is_due);
            if let Some(waiting) = turn.and_then(|turn| self.orders.waiting.remove(turn)) {
                self.begin_order(on, waiting);
            }
        }
    }

    fn begin_order(&mut self, track: Track, waiting: Waiting) {
        let Waiting { request, since, .. } = &waiting;
        if self.world.stopping || self.again {
            self.reply(waiting.request, Err(Denial::Later("this node is stopping".to_owned())));
            return;
        }
        // Who has gone away meanwhile does not want it any more.
        if request.answer.is_closed() {
            return;
        }
        let judged = match &request.order {
            Order::Remove { member, .. } => operator::remove(&self.world, *member, &request.by).map(Action::Remove),
            Order::Defragment(member) => operator::defragment(&self.world, *member),
            Order::End { will, lost, .. } => operator::end(&self.world, *will, lost, &request.by),
            _ => operator::archive(&self.world).map(|()| Action::Archive),
        };
        match judged {
            // Another node knows more than the store showed.
            Err(Refused::NotLooked) if self.world.now.since(*since) < LOOKS_WITHIN => {
                let since = *since;
                self.wait(waiting.request, since);
            }
            Err(Refused::Unsafe(Reason::NotDefragmented { .. })) if self.world.now.since(*since) < SETTLES_WITHIN => {
                let since = *since;
                self.wait(waiting.request, since);
            }
            // What was written before, without an answer, did arrive.
            Err(Refused::Stands { epoch, state: LineageState::Live })
                if matches!(request.order, Order::End { will: Will::Resume, .. }) && waiting.asked > *since =>
            {
                let seq = self.world.lineage().map_or(0, |lineage| lineage.seq);
                let what = format!("epoch {epoch} is live");
                self.reply(waiting.request, Ok(Answer::Ended { ordered: true, what, seq }));
            }
            Err(refused) => self.reply(waiting.request, Err(denial(&refused))),
            Ok(action) if matches!(request.order, Order::End { dry_run: true, .. }) => {
                let _ = waiting.request.answer.send(Ok(done(&action, false)));
            }
            Ok(action) => {
                tracing::info!(act = %action, by = request.by, "acting on an order");
                self.orders.current[track as usize] = Some((waiting, done(&action, true)));
                self.begin(track, "operator", action);
            }
        }
    }

    /// The act of an order has ended, if it was one. The decision log has it already.
    pub(super) fn answer_order(&mut self, track: Track, outcome: &Outcome) {
        let Some((Waiting { request, since, .. }, done)) = self.orders.current[track as usize].take() else { return };
        let answer = match outcome {
            // Somebody else may have written first. If it did arrive after all, it is found, and written once more.
            Outcome::Overtaken(_) | Outcome::Failed(_)
                if matches!(request.order, Order::End { .. }) && self.world.now.since(since) < LOOKS_WITHIN =>
            {
                self.wait(request, since);
                return;
            }
            Outcome::Overtaken(why) | Outcome::Failed(why) => Err(Denial::Failed(why.clone())),
            Outcome::Archived(receipt) => Ok(Answer::Saved((**receipt).clone())),
            Outcome::Defragmented(done) => Ok(Answer::Defragmented(*done)),
            _ => Ok(done),
        };
        let _ = request.answer.send(answer);
    }

    fn reply(&mut self, request: Request, answer: Result<Answer, Denial>) {
        let outcome = match &answer {
            Ok(Answer::Leader { moved: false, member, .. }) => format!("nothing to do: member {member} leads"),
            Ok(Answer::Leader { member, .. }) => format!("done: member {member} leads"),
            Ok(_) => "done".to_owned(),
            Err(denial) => denial.to_string(),
        };
        self.note("operator", sentence(&request), outcome);
        let _ = request.answer.send(answer);
    }
}
