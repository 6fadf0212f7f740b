//! Decides how to correct an EBS attachment on which EC2 and the restored cluster disagree.

use jiff::Timestamp;

/// An EBS volume on a running Node.
pub(super) struct Placement {
    pub(super) volume: String,
    pub(super) persistent_volume: String,
    pub(super) node: String,
    pub(super) instance: String,
    /// According to EC2.
    pub(super) is_attached: bool,
    pub(super) record: Record,
    /// According to the Node's status, which dates from the restore point until the kubelet reports again.
    pub(super) is_mounted: bool,
    /// When the kubelet last renewed its Lease.
    pub(super) heartbeat: Option<Timestamp>,
}

/// The state of the `VolumeAttachment`.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Record {
    Missing,
    /// An interrupted run created it, and did not delete it.
    LeftOver,
    /// The driver is attaching or detaching the volume.
    InProgress,
    Attached,
}

#[derive(Debug, PartialEq)]
pub(super) enum Correction {
    None,
    Wait,
    Detach,
    Attach,
}

/// `earlier` is the previous observation, since which a live kubelet has had time to report its mounts.
pub(super) fn correction(current: &Placement, earlier: &[Placement]) -> Correction {
    match current.record {
        // Attaching is idempotent, so this needs no confirmation.
        Record::Attached if !current.is_attached => Correction::Attach,
        Record::Attached | Record::InProgress => Correction::None,
        Record::Missing | Record::LeftOver if is_unmounted(current, earlier) => Correction::Detach,
        Record::Missing | Record::LeftOver => Correction::Wait,
    }
}

fn is_unmounted(current: &Placement, earlier: &[Placement]) -> bool {
    let Some(previous) = earlier.iter().find(|one| one.volume == current.volume && one.node == current.node) else {
        return false;
    };

    // A Node that is cut off may still write to the volume.
    let kubelet_is_live = current.heartbeat > previous.heartbeat;
    kubelet_is_live && !previous.is_mounted && !current.is_mounted
}

#[cfg(test)]
mod tests {
    use super::*;

    fn placement(record: Record, heartbeat: i64) -> Placement {
        Placement {
            volume: "vol-1".into(),
            persistent_volume: "pvc-1".into(),
            node: "a".into(),
            instance: "i-1".into(),
            is_attached: true,
            record,
            is_mounted: false,
            heartbeat: Timestamp::from_second(heartbeat).ok(),
        }
    }

    #[test]
    fn a_volume_is_detached_only_after_a_live_kubelet_twice_reports_no_mount() {
        for record in [Record::Missing, Record::LeftOver] {
            let unmounted = |heartbeat| placement(record, heartbeat);
            let mounted = |heartbeat| Placement { is_mounted: true, ..unmounted(heartbeat) };
            let elsewhere = Placement { node: "b".into(), ..unmounted(0) };

            assert_eq!(correction(&unmounted(20), &[unmounted(0)]), Correction::Detach);
            assert_eq!(correction(&unmounted(20), &[elsewhere]), Correction::Wait);
            assert_eq!(correction(&unmounted(0), &[unmounted(0)]), Correction::Wait);
            assert_eq!(correction(&unmounted(20), &[mounted(0)]), Correction::Wait);
            assert_eq!(correction(&mounted(20), &[unmounted(0)]), Correction::Wait);
        }
    }

    #[test]
    fn a_known_attachment_is_repeated_only_if_it_is_wrongly_marked_attached() {
        for (record, is_attached, expected) in [
            (Record::Attached, false, Correction::Attach),
            (Record::Attached, true, Correction::None),
            (Record::InProgress, false, Correction::None),
            (Record::InProgress, true, Correction::None),
        ] {
            let current = Placement { is_attached, ..placement(record, 20) };
            assert_eq!(correction(&current, &[placement(Record::Missing, 0)]), expected);
        }
    }
}
