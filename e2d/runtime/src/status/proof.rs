//! The last proof of the backups, which the released status has no field for.

use e2d_agent::Agent;
use e2d_core::base::id::Revision;
use e2d_core::observe::{Seen, World};
use e2d_core::protocol::branches;

pub use messages::Proof;

#[expect(clippy::pedantic, unreachable_pub, reason = "generated from proto/proofs.proto, documented there")]
pub(crate) mod messages {
    tonic::include_proto!("e2d.proofs.v1");
}

impl Proof {
    pub(crate) fn of(world: &World) -> Option<Self> {
        let proof = branches::proof(world).filter(|_| !branches::is_unproved(world))?;
        Some(Self::new(world, proof, branches::quorum_revision(world)))
    }

    pub(crate) fn of_agent(agent: &Agent) -> Option<Self> {
        Some(Self::new(&agent.world, agent.proof()?, agent.quorum_revision()))
    }

    fn new(world: &World, proof: Seen<Revision>, quorum_revision: Option<Revision>) -> Self {
        Self {
            revision: proof.value.0,
            age_seconds: world.now.since(proof.at).as_secs(),
            quorum_revision: quorum_revision.map(|revision| revision.0),
        }
    }
}
