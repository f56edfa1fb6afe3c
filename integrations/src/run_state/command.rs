//! Infers the operation from the host's command line.

use crate::go_flags;
use crate::protocol::Operation;

pub(crate) fn infer_operation(arguments: &[String]) -> Operation {
    if has_flag(arguments, "destroy") {
        return Operation::Destroy;
    }
    if has_flag(arguments, "refresh-only") {
        return Operation::Refresh;
    }

    arguments.iter().find_map(|argument| parse_operation(argument)).unwrap_or(Operation::Unknown)
}

/// Returns `true` if `arguments` enable a boolean flag. As in Go, a flag has one hyphen or two, and its last value wins.
fn has_flag(arguments: &[String], name: &str) -> bool {
    for argument in arguments.iter().rev() {
        let (flag, value) = argument.split_once('=').unwrap_or((argument, "true"));
        if flag.starts_with('-') && flag.trim_start_matches('-') == name {
            return go_flags::is_true(value);
        }
    }

    false
}

/// Returns `true` if the command is `terraform test` or `tofu test`, which can plan and apply repeatedly.
pub(crate) fn is_test_command(program: &str, arguments: &[String]) -> bool {
    let is_terraform = ["terraform", "tofu", "opentofu"].iter().any(|name| program.starts_with(name));
    let subcommand = arguments.iter().find(|argument| !argument.starts_with('-'));

    is_terraform && subcommand.is_some_and(|subcommand| subcommand == "test")
}

fn parse_operation(word: &str) -> Option<Operation> {
    Some(match word {
        "plan" | "preview" | "pre" => Operation::Plan,
        "apply" | "up" | "update" => Operation::Apply,
        "refresh" => Operation::Refresh,
        "destroy" | "down" | "dn" => Operation::Destroy,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn infers_operation_from_arguments() {
        let of = |line: &str| {
            let arguments: Vec<String> = line.split(' ').skip(1).map(str::to_owned).collect();
            infer_operation(&arguments)
        };
        assert_eq!(of("terraform plan -out p"), Operation::Plan);
        assert_eq!(of("terraform -chdir=x apply -auto-approve"), Operation::Apply);
        assert_eq!(of("terraform apply -destroy"), Operation::Destroy);
        assert_eq!(of("/bin/tofu plan --refresh-only"), Operation::Refresh);
        assert_eq!(of("terraform apply -destroy=true"), Operation::Destroy);
        assert_eq!(of("terraform apply -refresh-only=1"), Operation::Refresh);
        assert_eq!(of("terraform apply -refresh-only -refresh-only=false"), Operation::Apply);
        assert_eq!(of("pulumi dn"), Operation::Destroy);
        assert_eq!(of("pulumi up --yes"), Operation::Apply);
        assert_eq!(of("pulumi preview"), Operation::Plan);
        assert_eq!(of("pulumi destroy -y"), Operation::Destroy);
        assert_eq!(of("terraform import a b"), Operation::Unknown);
        let tests = |program, words: &[&str]| {
            is_test_command(program, &words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>())
        };
        assert!(tests("terraform", &["-chdir=x", "test", "-verbose"]) && tests("tofu", &["test"]));
        assert!(tests("opentofu", &["test"]));
        assert!(!tests("terraform", &["plan", "test"]) && !tests("terraform", &[]) && !tests("cargo", &["test"]));
        assert_eq!(of(""), Operation::Unknown);
    }
}
