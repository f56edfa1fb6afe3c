//! Reads a command line on macOS. The `sysinfo` crate drops empty arguments there, which shifts the values of flags.

/// Returns the command line of a running process, including the program. Empty if it is unavailable.
#[cfg(target_os = "macos")]
pub fn arguments(id: u32) -> Vec<String> {
    read_argument_area(id).and_then(|area| parse(&area)).unwrap_or_default()
}

// SAFETY: `sysctl` reads three integers from `name`, and writes at most `length` bytes to `area`.
#[cfg(target_os = "macos")]
#[allow(unsafe_code)]
fn read_argument_area(id: u32) -> Option<Vec<u8>> {
    /// The kernel's limit on the arguments and the environment.
    const MAX_BYTES: usize = 1 << 20;

    let mut name = [libc::CTL_KERN, libc::KERN_PROCARGS2, i32::try_from(id).ok()?];
    let mut area = vec![0_u8; MAX_BYTES];
    let mut length = 0;

    // The first call only asks for the size, because the kernel rejects a buffer above its own limit.
    for buffer in [std::ptr::null_mut(), area.as_mut_ptr()] {
        let status = unsafe { libc::sysctl(name.as_mut_ptr(), 3, buffer.cast(), &mut length, std::ptr::null_mut(), 0) };
        if status != 0 || length > MAX_BYTES {
            return None;
        }
    }

    area.truncate(length);
    Some(area)
}

/// Parses the number of arguments, the executable's path, its padding and the arguments. The environment follows them.
fn parse(area: &[u8]) -> Option<Vec<String>> {
    let (count, strings) = area.split_first_chunk()?;
    let count = usize::try_from(i32::from_ne_bytes(*count)).ok()?;

    let words = strings.split(|byte| *byte == 0).skip(1).skip_while(|padding| padding.is_empty());
    let arguments: Vec<_> = words.take(count).map(|word| String::from_utf8_lossy(word).into_owned()).collect();
    (arguments.len() == count).then_some(arguments)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_empty_arguments() {
        let area = [&5_i32.to_ne_bytes()[..], b"/bin/pulumi\0\0\0pulumi\0up\0-m\0\0--yes\0HOME=/\0"].concat();

        assert_eq!(parse(&area).unwrap(), ["pulumi", "up", "-m", "", "--yes"]);
        assert_eq!(parse(&area[..26]), None);
    }
}
