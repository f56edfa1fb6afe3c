//! Reads the CPU time and memory of running processes. Measurements fail if the process has exited or the system is not
//! Linux.

use std::time::Duration;

use anyhow::{Context, Result};

/// A process, identified by its ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Process(pub u32);

impl Process {
    /// Returns the calling process.
    pub fn current() -> Self {
        Self(std::process::id())
    }

    /// Returns the file name of the executable, which the kernel truncates to 15 bytes.
    pub fn name(self) -> Result<String> {
        Ok(self.read_proc_file("comm")?.trim_end().to_owned())
    }

    /// Returns `true` if the process runs an executable named `terraform-provider-*`.
    pub fn is_terraform_provider(self) -> bool {
        // The kernel truncates process names to 15 bytes.
        self.name().is_ok_and(|name| name == "terraform-provi")
    }

    /// Returns the user and system time of all threads, excluding child processes.
    pub fn cpu_time(self) -> Result<Duration> {
        // The CPU clock counts nanoseconds, whereas /proc/PID/stat counts 10 ms ticks.
        #[cfg(target_os = "linux")]
        {
            let pid = nix::unistd::Pid::from_raw(self.0.try_into()?);
            let clock = nix::time::clock_getcpuclockid(pid)?;
            Ok(clock.now()?.into())
        }

        #[cfg(not(target_os = "linux"))]
        anyhow::bail!("the benchmarks require Linux")
    }

    /// Returns the resident set size (RSS).
    pub fn rss_mib(self) -> Result<f64> {
        self.read_mib("status", "VmRSS:")
    }

    /// Returns the highest RSS so far.
    pub fn peak_rss_mib(self) -> Result<f64> {
        self.read_mib("status", "VmHWM:")
    }

    /// Returns the proportional set size (PSS). A sum over several processes counts their shared pages only once.
    pub fn pss_mib(self) -> Result<f64> {
        self.read_mib("smaps_rollup", "Pss:")
    }

    /// Returns the direct children. A process that has exited has none.
    pub fn children(self) -> Vec<Self> {
        let Ok(threads) = std::fs::read_dir(format!("/proc/{}/task", self.0)) else { return Vec::new() };

        let mut children = Vec::new();
        for thread in threads.flatten() {
            if let Ok(pids) = std::fs::read_to_string(thread.path().join("children")) {
                children.extend(pids.split_whitespace().filter_map(|pid| pid.parse().ok()).map(Self));
            }
        }
        children
    }

    /// Returns the process, followed by all its descendants.
    pub fn self_and_descendants(self) -> Vec<Self> {
        let mut processes = vec![self];
        for child in self.children() {
            processes.extend(child.self_and_descendants());
        }
        processes
    }

    fn read_mib(self, file: &str, field: &str) -> Result<f64> {
        let content = self.read_proc_file(file)?;
        let value = content
            .lines()
            .find_map(|line| line.strip_prefix(field))
            .with_context(|| format!("/proc/{}/{file} has no field {field}", self.0))?;

        let kibibytes: f64 = value.trim_end_matches("kB").trim().parse()?;
        Ok(kibibytes / 1024.0)
    }

    fn read_proc_file(self, file: &str) -> Result<String> {
        let path = format!("/proc/{}/{file}", self.0);
        std::fs::read_to_string(&path).with_context(|| format!("failed to read {path}"))
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::Process;

    #[test]
    fn memory_includes_new_allocation() {
        let _allocation = std::hint::black_box(vec![1_u8; 64 << 20]);
        for read in [Process::rss_mib, Process::peak_rss_mib, Process::pss_mib] {
            let memory = read(Process::current()).unwrap();
            assert!((60.0..128.0).contains(&memory), "{memory}");
        }
    }
}
