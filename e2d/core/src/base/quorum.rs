//! Quorum arithmetic. Majorities are computed only here.

/// Returns the smallest number that is more than half of `voters`. For zero voters it returns 1, which is never
/// reached.
#[must_use]
pub fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// Returns whether `present` of `voters` form a quorum.
#[must_use]
pub fn reached(present: usize, voters: usize) -> bool {
    voters > 0 && present >= majority(voters)
}

/// Returns whether every majority of `voters` includes a member of the stored member list, given that `outside` voters
/// are not in that list. If so, proving all stored members lost also proves that the cluster has no quorum.
#[must_use]
pub fn stored_list_covers(outside: usize, voters: usize) -> bool {
    voters > 0 && outside < majority(voters)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn majority_is_more_than_half() {
        assert_eq!([1, 2, 3, 4, 5].map(majority), [1, 2, 2, 3, 3]);
        assert!(reached(2, 3) && !reached(1, 3) && !reached(0, 0));
    }

    /// S1: the check passes exactly when the voters outside the stored member list cannot form a majority.
    #[test]
    fn stored_list_covers_unless_a_majority_is_unlisted() {
        for voters in 1..8 {
            for outside in 0..=voters {
                let a_majority_fits_outside = outside >= majority(voters);
                assert_eq!(stored_list_covers(outside, voters), !a_majority_fits_outside);
            }
        }
    }
}
