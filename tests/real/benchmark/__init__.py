"""Sets up the stacks for `cargo xtask bench preview`."""
