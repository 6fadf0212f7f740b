//! Decides which member's hash a restore drill is compared with.
//!
//! A corrupt member's data equals its own snapshot, so the snapshot's source cannot decide alone. Hashing reads all of
//! a member's keys, so no more members are asked than necessary.

/// Returns the members to ask, in order. The source only breaks a tie between two others.
pub fn members_to_ask<'a, M>(source: &'a M, others: &'a [M]) -> impl Iterator<Item = &'a M> {
    others.iter().chain((others.len() != 1).then_some(source))
}

/// The hashes of the members that have answered, in the order of [`members_to_ask`].
#[derive(Debug)]
pub struct Votes<H> {
    first: H,
    dissenting: Vec<H>,
    agreed: Option<H>,
}

impl<H: PartialEq> Votes<H> {
    pub fn new(first: H) -> Self {
        Self { first, dissenting: Vec::new(), agreed: None }
    }

    pub fn add(&mut self, hash: H) {
        if hash == self.first || self.dissenting.contains(&hash) {
            self.agreed.get_or_insert(hash);
        } else {
            self.dissenting.push(hash);
        }
    }

    pub fn is_decided(&self) -> bool {
        self.agreed.is_some()
    }

    /// Returns a hash that two members agree on, or else the first.
    pub fn trusted(self) -> H {
        self.agreed.unwrap_or(self.first)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_members_decide_or_else_one_that_is_not_the_source() {
        let cases: [(&str, &[&str], &str); 6] = [
            ("only", &[], "only"),
            ("corrupt", &["sound"], "sound"),
            ("corrupt", &["sound", "sound"], "sound"),
            ("sound", &["corrupt", "sound"], "sound"),
            ("sound", &["sound", "corrupt"], "sound"),
            ("source", &["first", "second"], "first"),
        ];

        for (source, others, expected) in cases {
            let mut hashes = members_to_ask(&source, others);
            let mut votes = Votes::new(hashes.next().unwrap());
            hashes.for_each(|hash| votes.add(hash));

            assert_eq!(*votes.trusted(), expected, "source {source}, others {others:?}");
        }
    }
}
