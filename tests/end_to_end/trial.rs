//! The equivalent of `#[needs]` for test executables that have their own `main`.

use denobridge_test_support::Needs;
use libtest_mimic::{Arguments, Completion, Failed, Trial};

/// Creates a test that is ignored if it lacks a tool, unless the command line includes ignored tests.
pub(crate) fn with_needs(
    name: String,
    needs: &Needs,
    arguments: &Arguments,
    test: impl FnOnce() -> Result<Completion, Failed> + Send + 'static,
) -> Trial {
    let Some(reason) = needs.ignore_reason() else { return Trial::ignorable_test(name, test) };

    if arguments.ignored || arguments.include_ignored {
        return Trial::ignorable_test(name, test).with_ignored_flag(true);
    }

    // libtest-mimic prints a reason only if the test itself returns it.
    Trial::ignorable_test(name, move || Ok(Completion::ignored_with(reason)))
}
