//! Reads the CPU time and memory of running processes. Measurements fail if the process has exited or the system is not Linux.

use std::time::Duration;

use anyhow::{Context, Result};

/// A process, identified by its ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Process(pub u32);

impl Process {
    /// The calling process.
    pub fn current() -> Self {
        Self(std::process::id())
    }

    /// The file name of the executable, which the kernel truncates to 15 bytes.
    pub fn name(self) -> Result<String> {
        Ok(self.read_proc_file("comm")?.trim_end().to_owned())
    }

    /// Whether the process runs an executable named `terraform-provider-*`.
    pub fn is_terraform_provider(self) -> bool {
        self.name().is_ok_and(|name| name == "terraform-provi")
    }

    /// The user and system time of all threads, excluding child processes.
    pub fn cpu_time(self) -> Result<Duration> {
        // The CPU clock counts nanoseconds, whereas /proc/PID/stat counts 10 ms ticks.
        #[cfg(target_os = "linux")]
        return Ok(nix::time::clock_getcpuclockid(nix::unistd::Pid::from_raw(self.0.try_into()?))?.now()?.into());
        #[cfg(not(target_os = "linux"))]
        anyhow::bail!("the benchmarks require Linux")
    }

    /// The resident set size (RSS).
    pub fn rss_mib(self) -> Result<f64> {
        self.read_mib("status", "VmRSS:")
    }

    /// The highest RSS so far.
    pub fn peak_rss_mib(self) -> Result<f64> {
        self.read_mib("status", "VmHWM:")
    }

    /// The proportional set size (PSS). A sum over several processes counts their shared pages only once.
    pub fn pss_mib(self) -> Result<f64> {
        self.read_mib("smaps_rollup", "Pss:")
    }

    /// The direct children. A process that has exited has none.
    pub fn children(self) -> Vec<Self> {
        let threads = std::fs::read_dir(format!("/proc/{}/task", self.0)).into_iter().flatten().flatten();
        let lists: Vec<_> =
            threads.flat_map(|thread| std::fs::read_to_string(thread.path().join("children"))).collect();
        lists.iter().flat_map(|list| list.split_whitespace()).flat_map(str::parse).map(Self).collect()
    }

    /// The process, followed by all its descendants.
    pub fn self_and_descendants(self) -> Vec<Self> {
        std::iter::once(self).chain(self.children().into_iter().flat_map(Self::self_and_descendants)).collect()
    }

    fn read_mib(self, file: &str, field: &str) -> Result<f64> {
        let content = self.read_proc_file(file)?;
        let value = content.lines().find_map(|line| line.strip_prefix(field));
        let value = value.with_context(|| format!("/proc/{}/{file} has no field {field}", self.0))?;
        Ok(value.trim_end_matches("kB").trim().parse::<f64>()? / 1024.0)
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
