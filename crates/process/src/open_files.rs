//! Raises the limit of open files.
//!
//! Every script, integration and provider needs several descriptors, and macOS allows only 256 by default.

/// The highest limit that every version of macOS accepts, even if the hard limit is infinite.
#[cfg(unix)]
const WANTED_LIMIT: u64 = 10_240;

/// Raises this process's soft limit as far as the hard limit allows, up to 10,240. Never lowers it.
pub fn raise_limit() {
    #[cfg(unix)]
    {
        use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

        let limit = getrlimit(Resource::Nofile);
        let wanted = limit.maximum.map_or(WANTED_LIMIT, |maximum| maximum.min(WANTED_LIMIT));

        if limit.current.is_some_and(|current| current < wanted) {
            // Most runs fit within the original limit, so a failure is not an error.
            let _ = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), ..limit });
        }
    }
}
