//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

pub(crate) mod child {
    pub use crate::child::{MAX_LINE_CHARS as LONGEST_LINE, MAX_LINES as MOST_LINES, ProcessRecord as Record};
}

pub(crate) mod client {
    pub use crate::client::{Consistency as Reading, MemberAddress as Place};
}

pub(crate) mod datadir {
    pub use crate::datadir::{
        copy_as_committed as copy_whole, detect_foreign as stranger, inspect_with_store as inspect_beside,
        state_dir as home,
    };
    pub(crate) mod quarantine {
        pub use crate::datadir::quarantine::{
            QuarantineEntry as Aside, QuarantineLimits as Keep, quarantine_data as put_aside,
        };
    }
}

pub(crate) mod durable {
    pub use crate::durable::is_transient as may_pass;
}

pub(crate) mod observe {
    pub use crate::observe::{PeerTraffic as Hearing, PollOptions as Ask};
}

pub(crate) mod restore {
    pub use crate::restore::{bytes_written as made_bytes, expected_ids as expected};
}

mod methods {
    use crate::child::Child;
    use crate::child::Exit;
    use crate::client::CallError;
    use crate::client::Client;
    use crate::client::KvHash;
    use crate::datadir::InspectError;
    use crate::launch::Extra;
    use crate::observe::Observation;
    use crate::observe::Observer;
    use crate::observe::PollOptions;
    use crate::programs::Alternatives;
    use crate::programs::ArgumentError;
    use crate::programs::FindError;
    use crate::programs::Installed;
    use crate::programs::Program;
    use crate::scratch::Scratch;
    use e2d_core::base::id::Revision;
    use e2d_core::base::time::Moment;
    use std::io;
    use std::time::Duration;

    #[doc(hidden)]
    impl Child {
        #[must_use]
        pub fn compared(&self) -> bool {
            self.ran_initial_corrupt_check()
        }

        #[must_use]
        pub fn runs(&self, program: &Program, args: &[String]) -> bool {
            self.was_started_with(program, args)
        }

        #[must_use]
        pub fn differences(&self, wanted: &[String]) -> Vec<String> {
            self.changed_flags(wanted)
        }

        #[must_use]
        pub fn has_ended(&self) -> bool {
            self.has_exited()
        }

        #[must_use]
        pub fn was_told_to_end(&self) -> bool {
            self.was_signaled()
        }

        pub async fn ended(&self) -> &Exit {
            self.wait_for_exit().await
        }

        pub fn trim_log(&self) -> io::Result<bool> {
            self.rotate_log()
        }
    }

    #[doc(hidden)]
    impl Client {
        #[must_use]
        pub fn within(&self, timeout: Duration) -> Self {
            self.with_timeout(timeout)
        }

        pub async fn sum(&self, revision: Revision) -> Result<(String, KvHash), CallError> {
            self.comparable_hash(revision).await
        }
    }

    #[doc(hidden)]
    impl InspectError {
        #[must_use]
        pub fn is_of_the_disk(&self) -> bool {
            self.is_disk_failure()
        }
    }

    #[doc(hidden)]
    impl Observer {
        pub async fn look(&mut self, child: Option<&Child>, now: Moment, options: PollOptions) -> Observation {
            self.poll(child, now, options).await
        }
    }

    #[doc(hidden)]
    impl Alternatives {
        #[must_use]
        pub fn known(&self) -> Program {
            self.last_checked()
        }
    }

    #[doc(hidden)]
    impl FindError {
        #[must_use]
        pub fn may_pass(&self) -> bool {
            self.is_transient()
        }
    }

    #[doc(hidden)]
    impl Installed {
        #[must_use]
        pub fn known(&self) -> Program {
            self.last_checked()
        }
    }

    #[doc(hidden)]
    impl Program {
        pub async fn takes(&self, extra: &Extra) -> Result<(), ArgumentError> {
            self.check_arguments(extra).await
        }
    }

    #[doc(hidden)]
    impl Scratch {
        pub async fn end(self) {
            self.kill().await;
        }
    }
}
