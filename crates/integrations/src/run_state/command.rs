//! Infers the operation from the host's command line.

use denobridge_hosts::pulumi_command::{self, Subcommand};
use denobridge_hosts::terraform_command;
use denobridge_hosts::tool::{Tool, is_terraform_parent};

use crate::protocol::Operation;

/// Infers the operation from the arguments of `tool`, or of an unknown program.
pub(crate) fn infer_operation(tool: Option<Tool>, arguments: &[String]) -> Operation {
    let operation = match tool {
        Some(Tool::Terraform | Tool::OpenTofu) => terraform_operation(arguments),
        Some(Tool::Pulumi) => pulumi_operation(arguments),
        // A wrapper such as Terragrunt passes its last arguments on to a tool.
        None => (0..arguments.len())
            .map(|start| &arguments[start..])
            .find_map(|tail| pulumi_operation(tail).or_else(|| terraform_operation(tail))),
    };
    operation.unwrap_or(Operation::Unknown)
}

fn terraform_operation(arguments: &[String]) -> Option<Operation> {
    let line = terraform_command::CommandLine::parse(arguments, |name| std::env::var(name).ok())?;

    match line.subcommand.as_str() {
        "plan" | "apply" if line.is_set("destroy") => Some(Operation::Destroy),
        "plan" | "apply" if line.is_set("refresh-only") => Some(Operation::Refresh),
        "plan" => Some(Operation::Plan),
        "apply" => Some(Operation::Apply),
        "refresh" => Some(Operation::Refresh),
        "destroy" => Some(Operation::Destroy),
        _ => None,
    }
}

fn pulumi_operation(arguments: &[String]) -> Option<Operation> {
    match pulumi_command::CommandLine::parse(arguments, |_| None).subcommand()? {
        Subcommand::Preview => Some(Operation::Plan),
        Subcommand::Up => Some(Operation::Apply),
        Subcommand::Refresh => Some(Operation::Refresh),
        Subcommand::Destroy => Some(Operation::Destroy),
        Subcommand::Watch => None,
    }
}

/// Returns `true` if the command is `terraform test` or `tofu test`, which can plan and apply repeatedly.
pub(crate) fn is_test_command(program: &str, arguments: &[String]) -> bool {
    let line = terraform_command::CommandLine::parse(arguments, |_| None);
    is_terraform_parent(program) && line.is_some_and(|line| line.subcommand == "test")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn infers_operation_from_arguments() {
        let of = |line: &str| {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            infer_operation(Tool::from_program(words[0].as_ref()), &words[1..])
        };
        assert_eq!(of("terraform plan -out p"), Operation::Plan);
        assert_eq!(of("terraform -chdir=x apply -auto-approve"), Operation::Apply);
        assert_eq!(of("terraform apply -destroy"), Operation::Destroy);
        assert_eq!(of("/bin/tofu plan --refresh-only"), Operation::Refresh);
        assert_eq!(of("terraform apply -destroy=true"), Operation::Destroy);
        assert_eq!(of("terraform apply -refresh-only=1"), Operation::Refresh);
        assert_eq!(of("terraform apply -refresh-only -refresh-only=false"), Operation::Apply);
        assert_eq!(of("terragrunt run --all apply -destroy"), Operation::Destroy);
        assert_eq!(of("pulumi --stack preview up"), Operation::Apply);
        assert_eq!(of("pulumi dn"), Operation::Destroy);
        assert_eq!(of("pulumi up --yes"), Operation::Apply);
        assert_eq!(of("pulumi preview"), Operation::Plan);
        assert_eq!(of("pulumi destroy -y"), Operation::Destroy);
        assert_eq!(of("terraform import a b"), Operation::Unknown);
        let tests = |program, words: &[&str]| {
            is_test_command(program, &words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>())
        };
        assert!(tests("terraform", &["-chdir=x", "test", "-verbose"]) && tests("tofu", &["test"]));
        assert!(tests("opentofu", &["test"]) && tests("terraform-real", &["test"]));
        assert!(!tests("terraform", &["plan", "test"]) && !tests("terraform", &[]) && !tests("cargo", &["test"]));
        assert_eq!(of(""), Operation::Unknown);
    }
}
